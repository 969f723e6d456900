#pragma once

#include <skein/export.hpp>

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace skein::inline v0_3 {

/// An integer type of up to 64 bits. `bool` and characters do not count as integers.
template <class Type>
concept sql_integer =
    std::integral<Type> && sizeof(Type) <= sizeof(std::int64_t) && !std::same_as<Type, bool> &&
    !std::same_as<Type, char> && !std::same_as<Type, wchar_t> && !std::same_as<Type, char8_t> &&
    !std::same_as<Type, char16_t> && !std::same_as<Type, char32_t>;

/// A value for a placeholder of `transaction::execute`, which converts its arguments to this type.
/// The value travels beside the statement, so it cannot change what the statement does.
class SKEIN_EXPORT sql_value {
public:
    /// NULL, an integer, a real number, a string or bytes. A `bool` is the integer 0 or 1.
    using variant =
        std::variant<std::monostate, std::int64_t, double, std::string, std::vector<std::byte>>;

    // NOLINTBEGIN(google-explicit-constructor)

    /// Copies a value. NULL is `std::nullopt` or an empty `std::optional`. Bytes are for columns of
    /// the types BLOB and BYTEA.
    ///
    /// Throws: `errc::invalid_argument` for an unsigned integer of 2^63 or more.
    sql_value(std::nullopt_t /*null*/) noexcept {}
    sql_value(std::nullptr_t) = delete;
    template <class Value>
        requires(sql_integer<Value> || std::same_as<Value, bool> || std::floating_point<Value> ||
                 std::convertible_to<const Value&, std::string_view> ||
                 std::convertible_to<const Value&, std::span<const std::byte>>)
    sql_value(const Value& value)
    {
        if constexpr (std::unsigned_integral<Value>) {
            content_.emplace<std::int64_t>(to_signed(value));
        } else if constexpr (std::integral<Value>) {
            content_.emplace<std::int64_t>(value);
        } else if constexpr (std::floating_point<Value>) {
            content_.emplace<double>(static_cast<double>(value));
        } else if constexpr (std::convertible_to<const Value&, std::string_view>) {
            content_.emplace<std::string>(std::string_view(value));
        } else {
            const std::span<const std::byte> bytes(value);
            content_.emplace<std::vector<std::byte>>(bytes.begin(), bytes.end());
        }
    }
    template <class Value>
    sql_value(const std::optional<Value>& value)
        : sql_value(value ? sql_value(*value) : sql_value(std::nullopt))
    {
    }

    // NOLINTEND(google-explicit-constructor)

    /// Returns the value as the database receives it.
    [[nodiscard]] const variant& content() const noexcept { return content_; }

private:
    [[nodiscard]] static std::int64_t to_signed(std::uint64_t number);

    variant content_;
};

} // namespace skein::inline v0_3
