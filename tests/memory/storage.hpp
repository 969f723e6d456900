#pragma once

#include <skein/skein.hpp>

#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace skein::support {

/// A new file, or a new schema on the server, and a database on it.
class storage {
public:
    virtual ~storage() = default;

    [[nodiscard]] virtual bool is_server() const noexcept = 0;

    /// Runs statements as another program. Returns the value of the last one, if it has one.
    virtual std::string sql(const std::string& statements) = 0;

    /// Absent: on a thread of its own.
    virtual void open(const std::optional<asio::any_io_executor>& executor) = 0;
    virtual void drop() noexcept = 0;
    [[nodiscard]] virtual bool is_open() const noexcept = 0;

    // Those of the database.
    [[nodiscard]] virtual skein::transport transport(const transport_options& options) = 0;
    [[nodiscard]] virtual skein::queue queue(std::string_view name,
                                             const queue_options& options = {}) = 0;
    [[nodiscard]] virtual skein::channel channel(std::string_view name) = 0;
    [[nodiscard]] virtual skein::stream stream(std::string_view name) = 0;
    [[nodiscard]] virtual named_lock lock(std::string_view name, duration ttl) = 0;
    [[nodiscard]] virtual skein::rate_limit rate_limit(std::string_view name,
                                                       const rate_limit_options& options) = 0;
    [[nodiscard]] virtual skein::scheduler scheduler() = 0;
    [[nodiscard]] virtual asio::awaitable<void> close() = 0;

    /// A transaction that adds a row to a table `own`, and then calls `work`, which must outlive
    /// it.
    [[nodiscard]] virtual asio::awaitable<void>
    add_row_and(const std::function<void(transaction&)>& work) = 0;

    /// Reads `own` through the database, where it has a way to.
    [[nodiscard]] virtual asio::awaitable<void> read_rows() = 0;
};

[[nodiscard]] std::unique_ptr<storage> new_file();
[[nodiscard]] std::unique_ptr<storage> new_schema();

} // namespace skein::support
