#pragma once

#include "postgres/wire/connection.hpp"
#include "postgres/wire/schema_choice.hpp"

#include <skein/asio.hpp>
#include <skein/database_options.hpp>
#include <skein/error.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace skein::postgres {

/// How long the engine's calls wait for a lock. They then give up their connection, and try again.
inline constexpr std::chrono::milliseconds usual_lock_timeout{200};

/// What a session is for.
enum class session { internal, user, listener };

/// Creates and opens the connections of a database, with their session settings. Thread-safe.
class connector {
public:
    /// `settings`: see `connection`. `options` must outlive this. `warn` logs a warning, from any
    /// thread.
    connector(std::string settings, const database_options& options,
              std::function<void(std::string)> warn);

    /// Returns a closed connection, to be used on `strand`.
    [[nodiscard]] shared_connection make(const asio::any_io_executor& strand, session kind) const;

    /// Opens a connection unless it is open. It tries once, and during an outage only until
    /// `deadline`.
    [[nodiscard]] asio::awaitable<void> open(shared_connection link, session kind,
                                             std::chrono::steady_clock::time_point deadline) const;

    /// The deadline of an operation that begins now; see `postgres_options::timeout`.
    [[nodiscard]] std::chrono::steady_clock::time_point new_deadline() const noexcept
    {
        return std::chrono::steady_clock::now() + timeout_;
    }

    /// Why the latest attempt to open a connection has failed; nothing if it has succeeded.
    [[nodiscard]] std::optional<error> last_failure() const;

    /// The schema of the options, or else the one that the first connection has chosen.
    [[nodiscard]] schema_choice schema() const;

private:
    [[nodiscard]] asio::awaitable<void> choose_schema_once(shared_connection link) const;
    void warn_of_leading_tables() const;
    void set_last_failure(std::optional<error> failure) const;
    [[nodiscard]] std::chrono::milliseconds silence_limit() const noexcept;
    [[nodiscard]] call configure_call(session kind, bool is_local) const;
    [[nodiscard]] asio::awaitable<void> set_up(shared_connection link, session kind) const;

    const std::string settings_;
    const database_options& options_;
    const std::chrono::milliseconds timeout_;
    const std::function<void(std::string)> warn_;
    mutable std::mutex mutex_; ///< guards what follows
    mutable schema_choice schema_;
    mutable bool has_chosen_ = false;
    mutable bool has_warned_of_tables_ = false;
    mutable std::optional<error> last_failure_;
};

/// The pause before another attempt, after this many have failed.
[[nodiscard]] std::chrono::milliseconds retry_pause(int failures) noexcept;

} // namespace skein::postgres
