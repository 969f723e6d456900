// How SQL calls a C++ function: its definition, its arguments, its result and its errors.

#pragma once

#include "core/exact_time.hpp"
#include "sqlite/c_api/api.hpp"

#include <cstdint>
#include <initializer_list>
#include <memory>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace skein::extension {

class host_connection;

/// An argument that a function does not accept. The text names it and what is accepted.
class bad_argument : public std::runtime_error {
    using std::runtime_error::runtime_error;
};

/// The name of a storage class in error messages, such as "Integer" for `SQLITE_INTEGER`.
[[nodiscard]] std::string_view name_of_type(int type);

/// A column of a row that a table function returns; by default NULL.
using column_value = std::variant<std::monostate, std::int64_t, double, std::string>;
using result_rows = std::vector<std::vector<column_value>>;

template <class Value>
[[nodiscard]] column_value nullable(std::optional<Value> value)
{
    return value ? column_value(*std::move(value)) : column_value();
}

/// One call of a function from SQL: its arguments, result and connection. Indexes count from 0.
class function_call {
public:
    /// `context` is null for a table function, which returns its rows instead of calling `result`.
    function_call(sqlite3_context* context, std::string_view function,
                  std::span<const std::string_view> parameters, sqlite3_value** arguments,
                  host_connection& host) noexcept
        : context_(context), function_(function), parameters_(parameters), arguments_(arguments),
          host_(host)
    {
    }

    [[nodiscard]] std::string_view function() const noexcept { return function_; }
    [[nodiscard]] host_connection& host() const noexcept { return host_; }

    /// The number of arguments: functions of one name may have several forms.
    [[nodiscard]] std::size_t count() const noexcept { return parameters_.size(); }

    // These throw `bad_argument` for another type. The only conversion is from a whole REAL to an
    // integer, since some languages have no other numbers. A text is valid until the function
    // returns.

    [[nodiscard]] std::string_view text(std::size_t index) const;
    [[nodiscard]] std::int64_t integer(std::size_t index) const;
    /// Any finite number, with or without a fraction.
    [[nodiscard]] double number(std::size_t index) const;
    /// These return `nullopt` if the argument is NULL.
    [[nodiscard]] std::optional<std::string_view> text_or_null(std::size_t index) const;
    [[nodiscard]] std::optional<std::int64_t> integer_or_null(std::size_t index) const;

    /// The time in epoch seconds, as `unixepoch()` returns it on this connection. It is read once
    /// for each call.
    ///
    /// Functions that write call this only under the write lock, inside `with_write_lock` or
    /// `atomically` of the host, because waiting for the lock may take longer than the lease.
    [[nodiscard]] std::int64_t now();

    /// The time of this call, with microseconds. Call it before `now`: the clock is read only once,
    /// and `now` reads no fraction.
    [[nodiscard]] core::exact_time exact_now();

    void result(std::int64_t value) noexcept { sqlite3_result_int64(context_, value); }
    void result(bool value) noexcept { sqlite3_result_int(context_, value ? 1 : 0); }
    void result(double value) noexcept { sqlite3_result_double(context_, value); }
    /// Copies the text.
    void result(std::string_view text) noexcept;
    void result(const std::string& text) noexcept { result(std::string_view(text)); }
    void result_null() noexcept { sqlite3_result_null(context_); }

private:
    [[nodiscard]] bool is_null(std::size_t index) const noexcept;
    [[nodiscard]] std::int64_t whole_number(std::size_t index) const;
    [[noreturn]] void refuse_type(std::size_t index, std::string_view accepted) const;
    [[noreturn]] void refuse_number(std::size_t index, const std::string& reason) const;

    sqlite3_context* context_;
    std::string_view function_;
    std::span<const std::string_view> parameters_;
    sqlite3_value** arguments_;
    host_connection& host_;
    std::optional<core::exact_time> now_;
};

/// For the store's functions that remove at most a given number of rows.
inline constexpr std::int64_t no_limit = -1;

/// A SQL function that returns one value.
struct function {
    function(const char* function_name, std::initializer_list<std::string_view> parameter_names,
             void (*body)(function_call&))
        : name(function_name), parameters(parameter_names), run(body)
    {
    }

    function(const char* function_name, std::initializer_list<std::string_view> required,
             std::initializer_list<std::string_view> optional, void (*body)(function_call&))
        : name(function_name), parameters(required), optional_count(optional.size()), run(body)
    {
        parameters.insert(parameters.end(), optional);
    }

    const char* name;
    std::vector<std::string_view> parameters;
    std::size_t optional_count = 0; ///< how many of the last parameters a call may leave out
    void (*run)(function_call&);
};

/// The error of the statement whose function has thrown.
struct call_error {
    std::string message;
    int code = SQLITE_ERROR;
};

/// Converts the exception that is being handled.
[[nodiscard]] call_error current_error(std::string_view function) noexcept;

/// Registers the functions on the connection. Whatever they throw becomes the error of the calling
/// statement. Triggers and views may call them, too, unless the program distrusts its schema or
/// `flags` has SQLITE_DIRECTONLY. Throws `sqlite::api_error`.
void define(const std::shared_ptr<host_connection>& host, const std::vector<function>& functions,
            int flags = 0);

} // namespace skein::extension
