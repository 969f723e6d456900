#pragma once

#include <skein/asio.hpp>
#include <skein/clock.hpp>

#include <libpq-fe.h>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include SKEIN_ASIO_HEADER(posix/stream_descriptor.hpp)

namespace skein::postgres {

/// The bytes of a libpq connection, moved by Asio. It knows no statements.
///
/// Its functions throw `connection_error` when the connection is lost, or when the server has been
/// silent for too long. It is closed then. Its owner must outlive their coroutines.
class socket_stream {
public:
    using length = std::chrono::nanoseconds;
    using readiness = asio::posix::stream_descriptor::wait_type;

    explicit socket_stream(const asio::any_io_executor& strand);
    socket_stream(const socket_stream&) = delete;
    socket_stream& operator=(const socket_stream&) = delete;
    ~socket_stream() { close(); }

    /// Takes ownership of a connection that libpq has begun to open.
    void adopt(PGconn* connecting) noexcept { handle_.reset(connecting); }

    /// Null while it is closed.
    [[nodiscard]] PGconn* handle() const noexcept { return handle_.get(); }

    /// Closes the connection. A coroutine that waits on it gets a `connection_error`.
    void close() noexcept;

    /// Call it after each step of connecting: libpq may replace its socket, even under the same
    /// descriptor.
    void attach_socket();

    /// Closes the connection and throws, unless a call of libpq has succeeded.
    void require(bool has_succeeded);

    /// Remembers the SQLSTATE with which the server is ending the session, for that exception.
    void set_fatal_state(std::string_view state) { fatal_state_ = state; }

    /// Begins an exchange in which the server may be silent for `limit` at a time.
    void expect_answer_within(length limit) noexcept;

    /// Waits for the socket, for at most `limit`. May return spuriously.
    [[nodiscard]] asio::awaitable<void> wait(readiness condition, length limit);

    /// Sends what libpq has buffered.
    [[nodiscard]] asio::awaitable<void> flush();

    /// Calls `send`, which returns whether it has succeeded, on another thread on which libpq
    /// blocks. Otherwise libpq moves the rest of its buffer after each write, so the time for a
    /// large call would grow with the square of its size.
    [[nodiscard]] asio::awaitable<void> send_blocking(std::function<bool()> send);

    /// Gives libpq more of the answer. May return without any.
    [[nodiscard]] asio::awaitable<void> receive();

    /// Gives libpq what the server sends within `limit`. Silence is not a failure here.
    [[nodiscard]] asio::awaitable<void> receive_unasked(length limit);

private:
    struct closer {
        void operator()(PGconn* connection) const noexcept { PQfinish(connection); }
    };

    void cancel_waits();
    void read_input();
    [[nodiscard]] bool is_encrypted() const noexcept;
    [[nodiscard]] length time_left() const noexcept;
    void require_time_left();

    /// A duplicate. libpq closes its own descriptor when the connection is lost, and the program's
    /// next socket gets that number.
    asio::posix::stream_descriptor socket_;
    const std::unique_ptr<alarm> watchdog_;
    std::unique_ptr<PGconn, closer> handle_;
    std::thread sender_; ///< while it runs, it alone uses `handle_`
    std::string fatal_state_;
    length silence_limit_{};
    std::chrono::steady_clock::time_point last_heard_;
    bool may_have_buffered_input_ = false; ///< see `read_input`
};

} // namespace skein::postgres
