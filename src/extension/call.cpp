#include "extension/call.hpp"

#include "core/error.hpp"
#include "core/format.hpp"
#include "extension/host.hpp"

#include <cmath>
#include <new>
#include <utility>

namespace skein::extension {

std::string_view name_of_type(int type)
{
    switch (type) {
    case SQLITE_INTEGER:
        return "Integer";
    case SQLITE_FLOAT:
        return "Real";
    case SQLITE_TEXT:
        return "Text";
    case SQLITE_BLOB:
        return "Blob";
    default:
        return "Null";
    }
}

namespace {

std::string readable(double number)
{
    return core::format("{:.17g}", number);
}

} // namespace

std::string_view function_call::text(std::size_t index) const
{
    if (sqlite3_value_type(arguments_[index]) != SQLITE_TEXT) {
        refuse_type(index, "a TEXT");
    }
    // The text must be read before its length, because reading it may convert its encoding.
    const unsigned char* const bytes = sqlite3_value_text(arguments_[index]);
    if (bytes == nullptr) {
        throw std::bad_alloc();
    }
    const int length = sqlite3_value_bytes(arguments_[index]);
    return {reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(length)};
}

std::int64_t function_call::integer(std::size_t index) const
{
    switch (sqlite3_value_type(arguments_[index])) {
    case SQLITE_INTEGER:
        return sqlite3_value_int64(arguments_[index]);
    case SQLITE_FLOAT:
        return whole_number(index);
    default:
        refuse_type(index, "an INTEGER");
    }
}

double function_call::number(std::size_t index) const
{
    const int type = sqlite3_value_type(arguments_[index]);
    if (type != SQLITE_INTEGER && type != SQLITE_FLOAT) {
        refuse_type(index, "an INTEGER or a REAL");
    }
    const double number = sqlite3_value_double(arguments_[index]);
    if (!std::isfinite(number)) {
        throw bad_argument(core::format("{}: {} at index {} must be finite", function_,
                                        parameters_[index], index));
    }
    return number;
}

std::int64_t function_call::whole_number(std::size_t index) const
{
    const double number = sqlite3_value_double(arguments_[index]);
    if (!std::isfinite(number)) {
        refuse_number(index, readable(number) + " is not finite");
    }
    if (std::trunc(number) != number) {
        refuse_number(index, readable(number) + " has a fractional part");
    }
    constexpr double limit = 9223372036854775808.0; // the first value that is too large
    if (number < -limit || number >= limit) {
        refuse_number(index, readable(number) + " is out of range");
    }
    return static_cast<std::int64_t>(number);
}

std::optional<std::string_view> function_call::text_or_null(std::size_t index) const
{
    return is_null(index) ? std::nullopt : std::optional(text(index));
}

std::optional<std::int64_t> function_call::integer_or_null(std::size_t index) const
{
    return is_null(index) ? std::nullopt : std::optional(integer(index));
}

bool function_call::is_null(std::size_t index) const noexcept
{
    return sqlite3_value_type(arguments_[index]) == SQLITE_NULL;
}

std::int64_t function_call::now()
{
    if (!now_) {
        now_ = host_.read_clock();
    }
    return now_->second;
}

core::exact_time function_call::exact_now()
{
    if (!now_) {
        now_ = host_.read_exact_time();
    }
    return *now_;
}

void function_call::result(std::string_view text) noexcept
{
    const char* const bytes = text.data() == nullptr ? "" : text.data();
    sqlite3_result_text64(context_, bytes, text.size(), SQLITE_TRANSIENT, SQLITE_UTF8);
}

void function_call::refuse_type(std::size_t index, std::string_view accepted) const
{
    const int type = sqlite3_value_type(arguments_[index]);
    throw bad_argument(
        core::format("Invalid function parameter type {} at index {}: {} accepts {} as {}",
                     name_of_type(type), index, function_, accepted, parameters_[index]));
}

void function_call::refuse_number(std::size_t index, const std::string& reason) const
{
    throw bad_argument(core::format("{}: {} at index {} must be a whole number; {}", function_,
                                    parameters_[index], index, reason));
}

namespace {

/// A function on one connection. SQLite owns it.
struct definition {
    function signature;
    std::shared_ptr<host_connection> host;
};

/// Preserves the error codes that the program acts on: a lock tells it to retry, an interrupt is
/// its own request, and after a full or failing disk, SQLite has rolled back its whole transaction.
int code_to_report(const sqlite::api_error& failure)
{
    const int code = failure.primary_code();
    const bool keeps_code = code == SQLITE_BUSY || code == SQLITE_LOCKED ||
                            code == SQLITE_INTERRUPT || code == SQLITE_FULL || code == SQLITE_IOERR;
    return keeps_code ? failure.extended_code() : SQLITE_ERROR;
}

void call_function(sqlite3_context* context, int count, sqlite3_value** arguments) noexcept
{
    const auto& target = *static_cast<const definition*>(sqlite3_user_data(context));
    const function& signature = target.signature;
    try {
        function_call call(context, signature.name,
                           std::span(signature.parameters).first(static_cast<std::size_t>(count)),
                           arguments, *target.host);
        const sqlite::last_rowid_guard users_rowid(target.host->connection());
        target.host->run_call([&] { signature.run(call); });
    } catch (...) {
        const call_error error = current_error(signature.name);
        if (error.code == SQLITE_NOMEM) {
            sqlite3_result_error_nomem(context);
            return;
        }
        sqlite3_result_error(context, error.message.data(), static_cast<int>(error.message.size()));
        sqlite3_result_error_code(context, error.code);
    }
}

void destroy_definition(void* data)
{
    delete static_cast<definition*>(data);
}

} // namespace

call_error current_error(std::string_view function) noexcept
{
    try {
        throw;
    } catch (const store::reserve_reached& refusal) {
        return {refusal.what()}; // SQLITE_FULL would make SQLite roll back the caller's transaction
    } catch (const sqlite::api_error& failure) {
        return {failure.what(), code_to_report(failure)};
    } catch (const core::invalid_argument& failure) {
        return {std::string(function) + ": " + failure.what()};
    } catch (const core::invalid_payload& failure) {
        return {"honker: " + std::string(failure.what())};
    } catch (const std::bad_alloc&) {
        return {{}, SQLITE_NOMEM};
    } catch (const std::exception& failure) {
        return {failure.what()};
    }
}

void define(const std::shared_ptr<host_connection>& host, const std::vector<function>& functions,
            int flags)
{
    const sqlite::connection connection = host->connection();
    for (const function& signature : functions) {
        for (std::size_t omitted = 0; omitted <= signature.optional_count; ++omitted) {
            // SQLite frees the definition, even when it refuses the function.
            auto owned = std::make_unique<definition>(definition{signature, host});
            const int code = sqlite3_create_function_v2(
                connection.handle(), signature.name,
                static_cast<int>(signature.parameters.size() - omitted), SQLITE_UTF8 | flags,
                owned.release(), call_function, nullptr, nullptr, destroy_definition);
            if (code != SQLITE_OK) {
                throw connection.last_error();
            }
        }
    }
}

} // namespace skein::extension
