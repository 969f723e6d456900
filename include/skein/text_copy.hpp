#pragma once

#include <skein/export.hpp>

#include <array>
#include <concepts>
#include <cstddef>
#include <optional>
#include <string_view>
#include <type_traits>

namespace skein::detail {

/// Throws `errc::invalid_argument` for a `text_copy` of this size.
[[noreturn]] SKEIN_EXPORT void refuse_long_key(std::string_view argument, std::size_t size);

} // namespace skein::detail

namespace skein::inline v1_0 {

/// A key or a worker's name in options. It is a copy, so a function may return such options:
///
///     skein::enqueue_options once_for(int customer)
///     {
///         return {.unique = {.key = "customer-" + std::to_string(customer)}};
///     }
///
/// The text is inside the object, which needs no destructor, because g++ 12 destroys options twice
/// inside a `co_await` expression. Rely only on making this type from a string, on comparing it,
/// and on converting it to a `std::string` or a `std::string_view`.
///
/// Stability: what you can pass is stable, but the type itself is provisional.
class text_copy {
public:
    /// The length of the longest text, in bytes. Every call refuses options with a longer one.
    static constexpr std::size_t max_size = 1000;

    // NOLINTBEGIN(cppcoreguidelines-pro-type-member-init): clearing the unused bytes would be slow

    /// Makes an empty text.
    constexpr text_copy() noexcept { assign(nullptr, 0); }

    /// Copies a string, a view or a literal.
    template <class Text>
        requires(std::convertible_to<const Text&, std::string_view> &&
                 !std::same_as<Text, text_copy> && !std::same_as<Text, std::nullptr_t>)
    constexpr text_copy(const Text& text) // NOLINT(google-explicit-constructor)
    {
        const std::string_view view = text;
        assign(view.data(), view.size());
    }

    /// Copies only the bytes that are in use.
    constexpr text_copy(const text_copy& other) noexcept
    {
        assign(other.bytes_.data(), other.size_);
    }
    // NOLINTEND(cppcoreguidelines-pro-type-member-init)

    /// Copies only the bytes that are in use.
    constexpr text_copy& operator=(const text_copy& other) noexcept
    {
        if (this != &other) {
            assign(other.bytes_.data(), other.size_);
        }
        return *this;
    }
    ~text_copy() = default;

    /// Returns the length of the text that was given, even if that is more than `max_size`.
    [[nodiscard]] constexpr std::size_t size() const noexcept { return size_; }
    [[nodiscard]] constexpr bool empty() const noexcept { return size_ == 0; }

    /// Returns a view, which is valid as long as this object. That of a temporary does not compile.
    ///
    /// Throws: `errc::invalid_argument` if the text is longer than `max_size`.
    constexpr operator std::string_view() const& // NOLINT(google-explicit-constructor)
    {
        if (size_ > max_size) {
            detail::refuse_long_key("key", size_);
        }
        return {bytes_.data(), size_};
    }
    operator std::string_view() const&& = delete; // Name the options first, or copy the key.

    /// Compares the texts.
    template <std::convertible_to<std::string_view> Text>
    [[nodiscard]] constexpr bool operator==(const Text& other) const
    {
        return std::string_view(*this) == std::string_view(other);
    }
    [[nodiscard]] constexpr bool operator==(const text_copy& other) const
    {
        return std::string_view(*this) == std::string_view(other);
    }

private:
    constexpr void assign(const char* text, std::size_t size) noexcept
    {
        if (std::is_constant_evaluated()) {
            bytes_ = {}; // a constant has no bytes without a value
        }
        size_ = size;
        if (size != 0 && size <= max_size) {
            std::string_view::traits_type::copy(bytes_.data(), text, size);
        }
    }

    std::size_t size_ = 0;
    std::array<char, max_size> bytes_; // NOLINT(cppcoreguidelines-pro-type-member-init)
};

/// A key in options that may be absent. It is used like a `std::optional` of a string.
///
/// Stability: what you can pass is stable, but the type itself is provisional.
class optional_key : public std::optional<text_copy> {
public:
    using std::optional<text_copy>::optional;

    /// Makes an absent key. A defaulted constructor would let `= {}` clear the room of the text.
    constexpr optional_key() noexcept {} // NOLINT(modernize-use-equals-default)

    /// Copies a key.
    constexpr optional_key( // NOLINT(google-explicit-constructor)
        const std::optional<text_copy>& key) noexcept
        : std::optional<text_copy>(key)
    {
    }

    /// A view of a temporary's key does not compile. Name the options first, or copy the key.
    operator std::optional<std::string_view>() const&& = delete;
};

} // namespace skein::inline v1_0
