#include "runtime/errors.hpp"

#include "core/format.hpp"
#include "core/immortal.hpp"
#include "runtime/asio.hpp"

#include <skein/error.hpp>
#include <skein/expected.hpp>

#include <algorithm>
#include <cmath>
#include <optional>

namespace skein::inline v1_0 {

namespace {

class skein_category final : public std::error_category {
public:
    [[nodiscard]] const char* name() const noexcept override { return "skein"; }

    [[nodiscard]] std::string message(int value) const override
    {
        switch (static_cast<errc>(value)) {
        case errc::closed:
            return "the database is closed";
        case errc::invalid_argument:
            return "invalid argument";
        case errc::payload_too_large:
            return "payload too large";
        case errc::invalid_payload:
            return "invalid payload";
        case errc::busy:
            return "another connection holds a lock";
        case errc::disk_full:
            return "the disk is full";
        case errc::storage_failure:
            return "the database refused the operation";
        case errc::schema_too_new:
            return "the database was upgraded by a newer skein";
        case errc::file_replaced:
            return "the file was replaced or deleted";
        case errc::forked:
            return "the database belongs to the parent process";
        case errc::lagged:
            return "entries were removed before they were read";
        case errc::lock_lost:
            return "the lock was lost";
        case errc::unavailable:
            return "the database server cannot be reached";
        case errc::outcome_unknown:
            return "the connection was lost before the server answered";
        case errc::lease_lost:
            return "the worker no longer holds the job";
        case errc::queue_full:
            return "the queue is full";
        case errc::damaged:
            return "the database is damaged";
        case errc::key_taken:
            return "another job holds the unique key";
        }
        return "unknown error";
    }
};

} // namespace

const std::error_category& error_category() noexcept
{
    static const core::immortal<skein_category> category;
    return *category;
}

std::error_code make_error_code(errc code) noexcept
{
    return {static_cast<int>(code), error_category()};
}

error::error(errc code, const std::string& message, int sqlite_code)
    : std::system_error(make_error_code(code)), message_(std::make_shared<std::string>(message)),
      sqlite_code_(sqlite_code)
{
}

error::error(errc code, const std::string& message, std::string_view sqlstate)
    : error(code, message)
{
    sqlstate.copy(sqlstate_.data(), sqlstate_.size() - 1);
}

lagged::lagged(const std::string& name, std::int64_t first, std::int64_t last,
               const std::string& advice)
    : error(errc::lagged, "'" + name + "': entries were removed before they were read; " +
                              std::to_string(first) + " to " + std::to_string(last) +
                              " may be missing" + (advice.empty() ? "" : "; " + advice)),
      first_(first), last_(last)
{
}

bool error::is_retryable() const noexcept
{
    // SQLITE_BUSY and SQLITE_INTERRUPT, which never change.
    constexpr int busy = 5;
    constexpr int interrupted = 9;
    const int primary = sqlite_code_ & 0xff;
    return code() == errc::busy || code() == errc::unavailable || code() == errc::queue_full ||
           primary == busy || primary == interrupted;
}

// NOLINTNEXTLINE(misc-no-recursion): as deep as the operators are nested
bool is_cancellation(const std::exception& failure) noexcept
{
    if (const auto* const several = dynamic_cast<const asio::multiple_exceptions*>(&failure)) {
        return is_cancellation(several->first_exception());
    }
    const auto* const with_code = dynamic_cast<const asio_system_error*>(&failure);
    return with_code != nullptr && with_code->code() == asio::error::operation_aborted;
}

bool is_cancellation(const std::exception_ptr& failure) noexcept // NOLINT(misc-no-recursion)
{
    if (!failure) {
        return false;
    }
    try {
        std::rethrow_exception(failure);
    } catch (const std::exception& thrown) {
        return is_cancellation(thrown);
    } catch (...) {
        return false;
    }
}

} // namespace skein::inline v1_0

std::error_code skein::detail::code_of(const std::exception_ptr& failure) noexcept
{
    if (!failure) {
        return {};
    }
    std::error_code code;
    try {
        std::rethrow_exception(failure);
    } catch (const std::system_error& thrown) {
        code = thrown.code();
    } catch (const std::exception& thrown) {
        if (const auto* const of_boost = dynamic_cast<const asio_system_error*>(&thrown)) {
            code = of_boost->code();
        }
    } catch (...) { // NOLINT(bugprone-empty-catch): it has no code
    }
    return code ? code : std::make_error_code(std::errc::state_not_recoverable);
}

namespace skein::runtime {

namespace {

/// Constructed once, because copying it does not allocate its text again.
const asio_system_error& cancellation()
{
    static const core::immortal instance{asio_system_error(asio::error::operation_aborted)};
    return *instance;
}

// The first cancellation may come when no memory is left.
[[maybe_unused]] const asio_system_error& prepared_cancellation = cancellation();

std::optional<error> own_error_of(const std::exception_ptr& failure)
{
    try {
        std::rethrow_exception(failure);
    } catch (const error& thrown) {
        return thrown;
    } catch (...) {
        return std::nullopt;
    }
}

/// SQLite's primary result codes, which never change.
enum class sqlite_result { io_error = 10, constraint = 19 };

bool has_result(const std::exception_ptr& failure, sqlite_result result)
{
    const std::optional<error> own = own_error_of(failure);
    return own && (own->sqlite_code() & 0xff) == static_cast<int>(result);
}

bool has_sqlstate(const std::exception_ptr& failure, std::string_view prefix)
{
    const std::optional<error> own = own_error_of(failure);
    return own && own->sqlstate().starts_with(prefix);
}

bool has_code(const std::exception_ptr& failure, errc code)
{
    return detail::code_of(failure) == code;
}

} // namespace

error closed_error(const std::string& database)
{
    return {errc::closed, database + ": the database is closed"};
}

error forked_error(const std::string& database)
{
    return {errc::forked,
            database + ": opened before a fork, so only the parent process can use it"};
}

std::exception_ptr cancelled_failure() noexcept
{
    return std::make_exception_ptr(cancellation());
}

std::string text_of(const std::exception_ptr& failure)
{
    try {
        std::rethrow_exception(failure);
    } catch (const std::exception& thrown) {
        const char* const text = thrown.what(); // may be null for a user's type
        return text != nullptr && *text != '\0' ? text : "an exception without a message";
    } catch (...) {
        return "unknown exception";
    }
}

bool is_busy(const std::exception_ptr& failure)
{
    return has_code(failure, errc::busy);
}

bool is_queue_full(const std::exception_ptr& failure)
{
    return has_code(failure, errc::queue_full);
}

bool is_outage(const std::exception_ptr& failure)
{
    return has_code(failure, errc::unavailable) || has_code(failure, errc::outcome_unknown);
}

bool is_obstacle(const std::exception_ptr& failure)
{
    return is_busy(failure) || is_outage(failure);
}

bool is_disk_full(const std::exception_ptr& failure)
{
    return has_code(failure, errc::disk_full);
}

bool is_disk_failure(const std::exception_ptr& failure)
{
    return has_code(failure, errc::disk_full) || (has_code(failure, errc::storage_failure) &&
                                                  has_result(failure, sqlite_result::io_error));
}

bool is_transient(const std::exception_ptr& failure)
{
    return is_obstacle(failure) || is_disk_failure(failure) ||
           has_sqlstate(failure, "08") ||    // a pooler has no connection to its server
           has_sqlstate(failure, "57014") || // an administrator or a timeout has cancelled the call
           has_sqlstate(failure, "58030");   // the server's disk has failed
}

bool is_damage(const std::exception_ptr& failure)
{
    return has_code(failure, errc::damaged);
}

bool violates_constraint(const std::exception_ptr& failure)
{
    return has_sqlstate(failure, "23") || has_result(failure, sqlite_result::constraint);
}

bool is_final(const std::exception_ptr& failure)
{
    try {
        std::rethrow_exception(failure);
    } catch (const error& thrown) {
        return thrown.code() == errc::closed || thrown.code() == errc::file_replaced ||
               thrown.code() == errc::forked || thrown.code() == errc::schema_too_new;
    } catch (...) {
        return is_cancellation(failure);
    }
}

bool is_final_or_corrupt(const std::exception_ptr& failure)
{
    return is_final(failure) || is_damage(failure);
}

std::string seconds_text(std::chrono::duration<double> length)
{
    const double seconds = length.count();
    return std::abs(seconds) >= 100 ? core::format("{:.12g} s", std::round(seconds))
                                    : core::format("{:.3g} s", seconds);
}

std::string one_line_of(const std::exception_ptr& failure)
{
    return in_one_line(text_of(failure));
}

std::string in_one_line(std::string text)
{
    const auto is_control = [](char character) {
        return static_cast<unsigned char>(character) < ' ' || character == '\x7F';
    };
    std::ranges::replace_if(text, is_control, ' ');
    return text;
}

} // namespace skein::runtime
