// JSON in the results of functions, and in their argument `options`.

#pragma once

#include "core/exact_time.hpp"
#include "extension/call.hpp"

#include <nlohmann/json.hpp>

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::extension {

/// Objects have their keys in alphabetical order.
using json = nlohmann::json;

/// Without white space. Replaces bytes that are not UTF-8, which other programs may have stored.
[[nodiscard]] inline std::string text_of(const json& value)
{
    return value.dump(-1, ' ', false, json::error_handler_t::replace);
}

template <class Value>
[[nodiscard]] json or_null(const std::optional<Value>& value)
{
    return value ? json(*value) : json();
}

/// Adds the headers that are stored with a payload, if any.
inline void add_headers(json& object, const std::optional<std::string>& stored)
{
    json headers = stored ? json::parse(*stored, nullptr, false) : json();
    if (headers.is_object()) {
        object["headers"] = std::move(headers);
    }
}

/// The form in which headers are stored; nothing if there are none. Throws
/// `core::invalid_argument`.
[[nodiscard]] std::optional<std::string> stored_headers(const json& headers);

/// An argument that is a JSON object of options, for functions where these are many and optional.
/// It may be missing if the function has a form without it; there are no options then. An option
/// that is null counts as absent. Check `has` before reading an option, unless the result is
/// optional. Throws `bad_argument` for unknown options and wrong types.
class json_options {
public:
    json_options(const function_call& call, std::size_t index,
                 std::span<const char* const> accepted_names);
    /// For options that are only a part of an argument.
    json_options(const function_call& call, std::string_view text,
                 std::span<const char* const> accepted_names);

    [[nodiscard]] bool has(const char* name) const { return !value(name).is_null(); }
    [[nodiscard]] const json& value(const char* name) const;

    [[nodiscard]] std::int64_t number(const char* name) const;
    [[nodiscard]] std::optional<std::int64_t>
    number_or_null(const char* name,
                   std::int64_t lowest = std::numeric_limits<std::int64_t>::min()) const;
    /// The whole numbers of an array; none if it is absent.
    [[nodiscard]] std::vector<std::int64_t> numbers(const char* name) const;
    /// A time or a length, as a number of seconds that may have a fraction.
    [[nodiscard]] std::optional<core::exact_time> seconds(const char* name) const;
    [[nodiscard]] std::optional<core::exact_time> positive_seconds(const char* name) const;
    [[nodiscard]] std::optional<core::exact_time> nonnegative_seconds(const char* name) const;
    /// Valid as long as this object.
    [[nodiscard]] const std::string& text(const char* name) const;
    [[nodiscard]] std::optional<std::string_view> text_or_null(const char* name) const;
    [[nodiscard]] std::optional<std::vector<std::string>> texts_or_null(const char* name) const;
    /// False if it is absent.
    [[nodiscard]] bool flag(const char* name) const;

    /// Returns the choice whose `text_of(choice)` is given.
    template <class Choices, class TextOf>
    [[nodiscard]] typename Choices::value_type choice(const char* name, const Choices& choices,
                                                      TextOf text_of,
                                                      const std::string& accepted) const
    {
        for (const auto candidate : choices) {
            if (values_.at(name) == text_of(candidate)) {
                return candidate;
            }
        }
        refuse(name, "must be " + accepted);
    }

    /// Assigns the number to `target` if the option is given.
    template <class Target>
    void read_number(const char* name, Target& target) const
    {
        if (has(name)) {
            target = number(name);
        }
    }

    /// Refuses the options `names` unless the option `needed` is given.
    void require_with(const char* needed, std::initializer_list<const char*> names) const;

    /// Refuses two options that set the same thing.
    void refuse_together(const char* name, const char* other) const;

    [[noreturn]] void refuse(const std::string& name, const std::string& reason) const;

private:
    std::string function_;
    json values_;
};

} // namespace skein::extension
