#pragma once

#include "support/test_storage.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace skein::conformance {

/// A database of the tested engine that a test reads with plain SQL, beside skein.
class stored_database {
public:
    stored_database() = default;
    stored_database(const stored_database&) = delete;
    stored_database& operator=(const stored_database&) = delete;
    virtual ~stored_database() = default;

    [[nodiscard]] virtual support::test_storage storage() const = 0;

    /// Runs the dump that the release has left for this engine, see README.md.
    virtual void restore(std::string_view release) = 0;

    /// Runs statements, to change what a dump has restored.
    virtual void change(const std::string& statements) = 0;

    /// One line for each object of the schema and for each recorded version, sorted. Comments and
    /// the layout of definitions are left out.
    [[nodiscard]] virtual std::vector<std::string> schema() const = 0;

    /// One line for each row of each table.
    [[nodiscard]] virtual std::vector<std::string> rows() const = 0;
};

/// The stored releases from `first` on. 0.1 had only SQLite.
[[nodiscard]] std::vector<const char*> releases_since(std::string_view first);

[[nodiscard]] std::unique_ptr<stored_database> make_empty_database();

} // namespace skein::conformance
