#pragma once

#include "support/paths.hpp"

#include <filesystem>
#include <fstream>
#include <sstream>
#include <stdexcept>
#include <string>

namespace skein::support {

/// The statements of a file in examples/operations/roles, which the guide quotes, for another
/// schema and role.
[[nodiscard]] inline std::string guide_sql(const char* name, const std::string& schema,
                                           const std::string& role)
{
    const auto tests = std::filesystem::path(paths::postgres_server_program).parent_path();
    const std::ifstream file(tests / "../examples/operations/roles" / name);
    if (!file) {
        throw std::runtime_error(std::string(name) + " cannot be read");
    }
    std::ostringstream text;
    text << file.rdbuf();
    std::string statements = text.str();
    const auto replace = [&](const std::string& old, const std::string& replacement) {
        for (std::size_t at = statements.find(old); at != std::string::npos;
             at = statements.find(old, at + replacement.size())) {
            statements.replace(at, old.size(), replacement);
        }
    };
    replace(" work", ' ' + schema);
    replace("TO service", "TO " + role);
    replace("TO web", "TO " + role);
    return statements;
}

} // namespace skein::support
