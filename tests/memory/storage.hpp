#pragma once

#include "support/asio.hpp"

#include <skein/skein.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace skein::support {

/// A new file, or a new schema on the server.
class storage {
public:
    virtual ~storage() = default;

    [[nodiscard]] virtual bool is_server() const noexcept = 0;

    /// Runs statements as another program. Returns the value of the last one, if it has one.
    virtual std::string sql(const std::string& statements) = 0;

    /// Absent: on a thread of its own.
    [[nodiscard]] virtual database open(const std::optional<asio::any_io_executor>& executor) = 0;
};

[[nodiscard]] std::unique_ptr<storage> new_file();
[[nodiscard]] std::unique_ptr<storage> new_schema();

} // namespace skein::support
