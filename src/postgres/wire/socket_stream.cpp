#include "postgres/wire/socket_stream.hpp"

#include "platform/process.hpp"
#include "platform/sockets.hpp"
#include "postgres/wire/async_wait.hpp"
#include "postgres/wire/errors.hpp"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <system_error>
#include <utility>

namespace skein::postgres {

namespace {

// A record may arrive between the two steps of `read_input`, and leave bytes that nobody announces.
constexpr std::chrono::milliseconds encrypted_input_check{50};

constexpr std::chrono::milliseconds sender_check{1};

} // namespace

socket_stream::socket_stream(const asio::any_io_executor& strand)
    : socket_(strand), watchdog_(system_clock()->make_alarm(strand))
{
}

void socket_stream::close() noexcept
{
    if (sender_.joinable()) {
        platform::shut_down_socket(socket_.native_handle());
        sender_.join();
    }
    asio_error_code ignored;
    static_cast<void>(socket_.close(ignored)); // this also cancels pending waits
    watchdog_->clear();
    handle_.reset();
    fatal_state_.clear();
    may_have_buffered_input_ = false;
}

void socket_stream::attach_socket()
{
    asio_error_code failure;
    static_cast<void>(socket_.close(failure));
    const int duplicate = platform::duplicate_socket(PQsocket(handle()));
    if (duplicate < 0) {
        const std::string reason = std::generic_category().message(errno);
        close();
        throw connection_error("could not duplicate the socket: " + reason);
    }
    static_cast<void>(socket_.assign(duplicate, failure));
    if (failure) {
        platform::close_socket(duplicate);
        close();
        throw connection_error("could not watch the socket: " + failure.message());
    }
}

void socket_stream::cancel_waits()
{
    if (socket_.is_open()) {
        socket_.cancel();
    }
}

void socket_stream::require(bool has_succeeded)
{
    if (!has_succeeded) {
        const connection_error lost(handle(), fatal_state_);
        close();
        throw connection_error(lost);
    }
}

void socket_stream::expect_answer_within(length limit) noexcept
{
    silence_limit_ = limit;
    last_heard_ = std::chrono::steady_clock::now();
}

socket_stream::length socket_stream::time_left() const noexcept
{
    return silence_limit_ - (std::chrono::steady_clock::now() - last_heard_);
}

void socket_stream::require_time_left()
{
    if (time_left() <= length::zero()) {
        close();
        throw silent_server(silence_limit_);
    }
}

asio::awaitable<void> socket_stream::wait(readiness condition, length limit)
{
    if (limit != length::max()) {
        watchdog_->set(limit, [this] { cancel_waits(); });
    }
    const auto begin = [this, condition](auto handler) {
        socket_.async_wait(condition, std::move(handler));
    };
    co_await await_event(begin);
    watchdog_->clear();
    if (handle() == nullptr) {
        throw connection_error("the connection was closed");
    }
}

/// A server whose output is full stops reading, so this also reads while it waits to write.
asio::awaitable<void> socket_stream::flush()
{
    int left = PQflush(handle());
    while (left == 1) {
        const auto is_waiting = std::make_shared<bool>(true);
        socket_.async_wait(readiness::wait_read, [this, waiting = std::weak_ptr(is_waiting)](
                                                     const asio_error_code& failure) {
            if (!failure && !waiting.expired()) {
                cancel_waits();
            }
        });
        co_await wait(readiness::wait_write, time_left());
        cancel_waits();
        if (platform::is_writable(socket_.native_handle())) {
            last_heard_ = std::chrono::steady_clock::now();
        }
        read_input();
        require_time_left();
        left = PQflush(handle());
    }
    require(left == 0);
}

asio::awaitable<void> socket_stream::send_blocking(std::function<bool()> send)
{
    enum class progress { sending, sent, failed };
    co_await flush();
    require(PQsetnonblocking(handle(), 0) == 0);
    const auto state = std::make_shared<std::atomic<progress>>(progress::sending);
    sender_ = platform::start_background_thread(
        "skein send", [state, connection = handle(), send = std::move(send)] {
            *state = send() && PQflush(connection) == 0 ? progress::sent : progress::failed;
        });
    // The thread posts nothing, since the executor may end before it does.
    while (*state == progress::sending) {
        require_time_left();
        co_await sleep_for(sender_check);
    }
    if (handle() == nullptr) {
        throw connection_error("the connection was closed");
    }
    sender_.join();
    require(*state == progress::sent && PQsetnonblocking(handle(), 1) == 0);
    last_heard_ = std::chrono::steady_clock::now();
}

bool socket_stream::is_encrypted() const noexcept
{
    return PQsslInUse(handle()) == 1 || PQgssEncInUse(handle()) == 1;
}

/// libpq may take only a part of an encrypted record. The rest then waits in the TLS library, where
/// no wait for the socket notices it. So after each read from the socket there is one more.
void socket_stream::read_input()
{
    const bool has_arrived = platform::is_readable(socket_.native_handle());
    if (has_arrived) {
        last_heard_ = std::chrono::steady_clock::now();
    }
    may_have_buffered_input_ = has_arrived && is_encrypted();
    require(PQconsumeInput(handle()) == 1);
}

asio::awaitable<void> socket_stream::receive()
{
    if (!may_have_buffered_input_) {
        const length limit =
            is_encrypted() ? std::min<length>(time_left(), encrypted_input_check) : time_left();
        co_await wait(readiness::wait_read, limit);
    }
    read_input();
    if (PQisBusy(handle()) == 1) {
        require_time_left();
    }
}

asio::awaitable<void> socket_stream::receive_unasked(length limit)
{
    if (!may_have_buffered_input_) {
        co_await wait(readiness::wait_read, limit);
    }
    read_input();
}

} // namespace skein::postgres
