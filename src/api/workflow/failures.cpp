#include "api/workflow/failures.hpp"

#include "core/immortal.hpp"
#include "platform/type_name.hpp"
#include "runtime/asio.hpp"
#include "runtime/errors.hpp"

#include <skein/error.hpp>
#include <skein/retry.hpp>

#include <nlohmann/json.hpp>

#include <array>
#include <optional>
#include <stdexcept>
#include <string_view>
#include <system_error>
#include <typeinfo>

namespace skein::api {

// NOLINTNEXTLINE(misc-use-internal-linkage): argument-dependent lookup must find them
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(stored_failure, message, type, declared_type, details, base,
                                   category, code, sqlite_code, sqlstate, is_exact, attempt,
                                   next_step, is_rehearsed)

namespace {

using detail::with_message;

/// Stands in for the category of an error code, if skein cannot find the original by its name.
class foreign_category final : public std::error_category {
public:
    [[nodiscard]] const char* name() const noexcept override { return "stored"; }
    [[nodiscard]] std::string message(int code) const override
    {
        return "error " + std::to_string(code);
    }
};

/// Returns the name of an exception's dynamic type.
std::string type_name_of(const std::exception_ptr& failure)
{
    try {
        std::rethrow_exception(failure);
    } catch (const std::exception& thrown) {
        return platform::readable_name_of(typeid(thrown));
    } catch (...) {
        return "a type that does not derive from std::exception";
    }
}

/// Stands in for what only `catch (...)` can catch.
struct foreign_failure {};

/// A standard type that consists of its message.
struct message_type {
    std::string_view name;
    bool (*catches)(const std::exception_ptr&);
    std::exception_ptr (*make)(const std::string&);
};

template <class Exception>
constexpr message_type message_type_of(std::string_view name)
{
    return {name, &runtime::is_caught_as<Exception>,
            [](const std::string& message) { return std::make_exception_ptr(Exception(message)); }};
}

/// Derived types precede their bases.
constexpr std::array message_types{
    message_type_of<permanent_failure>("permanent_failure"),
    message_type_of<std::range_error>("range_error"),
    message_type_of<std::overflow_error>("overflow_error"),
    message_type_of<std::underflow_error>("underflow_error"),
    message_type_of<std::runtime_error>("runtime_error"),
    message_type_of<std::invalid_argument>("invalid_argument"),
    message_type_of<std::domain_error>("domain_error"),
    message_type_of<std::length_error>("length_error"),
    message_type_of<std::out_of_range>("out_of_range"),
    message_type_of<std::logic_error>("logic_error"),
};

template <class Error, class Category>
rebuilt_failure rebuild_system_error(const stored_failure& stored,
                                     std::initializer_list<const Category*> categories)
{
    for (const Category* const category : categories) {
        if (category->name() == stored.category) {
            return {std::make_exception_ptr(
                        with_message(Error(stored.code, *category), stored.message)),
                    platform::readable_name_of(typeid(Error))};
        }
    }
    static const core::immortal<foreign_category> foreign;
    return {std::make_exception_ptr(
        with_message(Error(std::error_code(stored.code, *foreign)), stored.message))};
}

rebuilt_failure with_type(const std::exception_ptr& failure)
{
    return {failure, type_name_of(failure)};
}

rebuilt_failure rebuild_base(const stored_failure& stored)
{
    if (stored.base == "skein_error") {
        const auto code = static_cast<errc>(stored.code);
        return with_type(std::make_exception_ptr(
            stored.sqlstate.empty() ? error(code, stored.message, stored.sqlite_code)
                                    : error(code, stored.message, stored.sqlstate)));
    }
    if (stored.base == "system_error") {
        return rebuild_system_error<std::system_error>(
            stored, {&std::generic_category(), &std::system_category()});
    }
    if (stored.base == "asio_error") {
        return rebuild_system_error<asio_system_error>(
            stored, {&asio::error::get_system_category(), &asio::error::get_misc_category(),
                     &asio::error::get_netdb_category(), &asio::error::get_addrinfo_category()});
    }
    for (const message_type& type : message_types) {
        if (type.name == stored.base) {
            return with_type(type.make(stored.message));
        }
    }
    return {stored.base.empty()
                ? std::make_exception_ptr(foreign_failure())
                : std::make_exception_ptr(with_message(std::exception(), stored.message))};
}

/// Returns false for an exception without an error code.
bool describe_code(const std::exception& thrown, stored_failure& stored)
{
    const auto* const standard = dynamic_cast<const std::system_error*>(&thrown);
    const auto* const of_asio = dynamic_cast<const asio_system_error*>(&thrown);
    if (standard == nullptr && of_asio == nullptr) {
        return false;
    }
    const std::error_code code =
        standard != nullptr ? standard->code() : std::error_code(of_asio->code());
    stored.category = code.category().name();
    stored.code = code.value();
    stored.base =
        standard == nullptr || stored.category.starts_with("asio.") ? "asio_error" : "system_error";
    if (const auto* const own = dynamic_cast<const error*>(&thrown)) {
        stored.base = "skein_error";
        stored.sqlite_code = own->sqlite_code();
        stored.sqlstate = own->sqlstate();
    }
    return true;
}

void describe_base(const std::exception_ptr& failure, stored_failure& stored)
{
    try {
        std::rethrow_exception(failure);
    } catch (const std::exception& thrown) {
        if (describe_code(thrown, stored)) {
            return;
        }
    } catch (...) {
        return;
    }
    stored.base = "exception";
    for (const message_type& type : message_types) {
        if (type.catches(failure)) {
            stored.base = type.name;
            return;
        }
    }
}

/// The result is empty if the stored details do not fit the codec's type.
rebuilt_failure rebuild_declared(const detail::failure_codec& codec, const stored_failure& stored)
{
    try {
        const std::exception_ptr failure = codec.decode(stored.message, stored.details);
        const bool has_message = runtime::text_of(failure) == stored.message;
        return {has_message ? failure : codec.restore_message(failure, stored.message),
                type_name_of(failure)};
    } catch (const std::exception&) {
        return {};
    }
}

} // namespace

std::string stored_failure::text() const
{
    return nlohmann::json(*this).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

stored_failure stored_failure::parse(const std::string& text)
{
    return nlohmann::json::parse(text).get<stored_failure>();
}

stored_failure describe_failure(const std::exception_ptr& failure, failure_codecs codecs)
{
    stored_failure stored;
    stored.message = runtime::text_of(failure);
    stored.type = type_name_of(failure);
    describe_base(failure, stored);
    stored.is_exact = rebuild_base(stored).type == stored.type;
    for (const detail::failure_codec& codec : codecs) {
        const std::optional<std::string> details = codec.encode(failure);
        if (!details || stored.is_exact) {
            continue;
        }
        // Unless the type itself is declared, the first base counts, as among `catch` clauses.
        const std::string type = type_name_of(codec.decode(stored.message, *details));
        stored.is_exact = type == stored.type;
        if (stored.is_exact || stored.declared_type.empty()) {
            stored.details = *details;
            stored.declared_type = type;
        }
    }
    return stored;
}

/// A new version of the handler may declare the type that an earlier version did not.
rebuilt_failure rebuild_failure(const stored_failure& stored, failure_codecs codecs)
{
    for (const std::string* const type : {&stored.type, &stored.declared_type}) {
        for (const detail::failure_codec& codec : codecs) {
            rebuilt_failure declared = rebuild_declared(codec, stored);
            if (declared.exception && declared.type == *type) {
                return declared;
            }
        }
    }
    return rebuild_base(stored);
}

} // namespace skein::api
