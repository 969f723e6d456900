#pragma once

#include <skein/detail/await_argument.hpp>
#include <skein/text_copy.hpp>

#include <concepts>
#include <cstddef>
#include <functional>
#include <optional>
#include <ranges>
#include <span>
#include <string_view>
#include <type_traits>
#include <utility>

// Lets clang and MSVC warn about options that outlive a variable which they refer to.
#if __has_cpp_attribute(clang::lifetimebound)
#define SKEIN_DETAIL_LIFETIMEBOUND [[clang::lifetimebound]]
#elif __has_cpp_attribute(msvc::lifetimebound)
#define SKEIN_DETAIL_LIFETIMEBOUND [[msvc::lifetimebound]]
#else
#define SKEIN_DETAIL_LIFETIMEBOUND
#endif

namespace skein::detail {

/// The value of a `required` member while its whole group of options is left out.
struct left_out_t {};
inline constexpr left_out_t left_out;

/// A string, an array or a vector that is passed by name, as opposed to a view or a temporary.
template <class Argument>
concept named_container =
    std::is_lvalue_reference_v<Argument> && std::ranges::contiguous_range<Argument> &&
    !std::ranges::borrowed_range<std::remove_cvref_t<Argument>> &&
    requires(Argument container) { container.max_size(); } &&
    !std::derived_from<std::remove_cvref_t<Argument>, std::string_view>;

} // namespace skein::detail

namespace skein::inline v1_0 {

/// A `Value` that an initializer cannot leave out.
///
/// Options that mean something only together with another one are grouped in a struct, whose first
/// member has this type. So `{.unique = {.key = "k", .period = 1h}}` compiles, and
/// `{.unique = {.period = 1h}}` does not. Neither does `.key = std::nullopt`: leave out the whole
/// group instead. A `std::optional` that is only known at run time is accepted. Otherwise it is
/// used like the `Value` itself.
template <class Value>
struct required : Value {
    using Value::Value;

    required() = delete; // This member cannot be left out: give it a value.

    required(std::nullopt_t) = delete; // Give it a value, or leave out the options that it is in.

    /// Copies `value`.
    constexpr required(const Value& value) : Value(value) {} // NOLINT(google-explicit-constructor)

    /// Refers to a named string or list.
    template <detail::named_container Container>
        requires(std::convertible_to<Container, Value> && !std::same_as<Value, optional_key>)
    // NOLINTNEXTLINE(google-explicit-constructor, bugprone-forwarding-reference-overload)
    constexpr required(Container&& container SKEIN_DETAIL_LIFETIMEBOUND) : Value(container)
    {
    }

    /// Not for users: skein makes empty options with it.
    // NOLINTNEXTLINE(google-explicit-constructor)
    constexpr required(detail::left_out_t /*unused*/) : Value() {}
};

} // namespace skein::inline v1_0

namespace skein::detail {

/// Whether a view of this argument stays valid after the statement that passes it: the argument has
/// a name, or is itself only a view of a string.
template <class Argument>
concept outlives_statement =
    std::is_lvalue_reference_v<Argument> ||
    std::convertible_to<std::remove_cvref_t<Argument>*, const char* const*> ||
    std::derived_from<std::remove_cvref_t<Argument>, std::string_view>;

} // namespace skein::detail

namespace skein::inline v1_0 {

/// A group, a queue, an expression or a search text in options or in a filter: a `std::string_view`
/// that cannot be made from a temporary string, so that options which you keep in a variable do not
/// dangle. Store such a string in a variable first:
///
///     const std::string prefix = "tenant-" + id;
///     const skein::group_filter filter{.name_prefix = prefix};
///
/// The string must live until the function that takes the options returns; that call copies it.
/// Keys and the names of workers are copies instead; see `text_copy`.
///
/// Options have no destructors, because g++ 12 would destroy them twice inside a `co_await`
/// expression. Rely only on making this type from a string, and on converting it to a
/// `std::string_view` that does not outlive it.
///
/// Stability: what you can pass is stable, but the type itself is provisional.
class text_ref : public std::string_view {
public:
    /// Refers to an empty string.
    constexpr text_ref() noexcept = default;

    /// Refers to a named string.
    template <std::convertible_to<std::string_view> Text>
        requires detail::named_container<Text>
    // NOLINTNEXTLINE(google-explicit-constructor)
    constexpr text_ref(Text&& text SKEIN_DETAIL_LIFETIMEBOUND) : std::string_view(text)
    {
    }

    /// Refers to a literal, or to the text of a view.
    template <std::convertible_to<std::string_view> Text>
        requires(!detail::named_container<Text> &&
                 !std::same_as<std::remove_cvref_t<Text>, text_ref> &&
                 !std::same_as<std::remove_cvref_t<Text>, std::nullptr_t>)
    constexpr text_ref(Text&& text) // NOLINT(google-explicit-constructor)
        : std::string_view(std::forward<Text>(text))
    {
        static_assert(detail::outlives_statement<Text>,
                      "options only refer to their strings, and this one is a temporary. Name the "
                      "string first: const std::string text = ...; and then pass text");
    }
};

/// A list in options or in a filter: a `std::span` that cannot be made from a temporary container.
/// As with `text_ref`, the list and its elements must live until the function that takes it
/// returns.
///
/// Stability: what you can pass is stable, but the type itself is provisional.
template <class Element>
class list_ref : public std::span<const Element> {
public:
    /// Refers to an empty list.
    constexpr list_ref() noexcept = default;

    /// Refers to a named array or vector.
    template <std::convertible_to<std::span<const Element>> List>
        requires detail::named_container<List>
    // NOLINTNEXTLINE(google-explicit-constructor)
    constexpr list_ref(List&& list SKEIN_DETAIL_LIFETIMEBOUND) : std::span<const Element>(list)
    {
    }

    /// Refers to the elements of a span.
    template <std::convertible_to<std::span<const Element>> List>
        requires(!detail::named_container<List> &&
                 !std::same_as<std::remove_cvref_t<List>, list_ref>)
    constexpr list_ref(List&& list) // NOLINT(google-explicit-constructor)
        : std::span<const Element>(std::forward<List>(list))
    {
        static_assert(std::ranges::borrowed_range<List>,
                      "options only refer to their lists, and this one is a temporary. Name the "
                      "list first: const std::array<std::string_view, 2> keys{...};");
    }
};

/// Reports the progress of an operation that works in slices, such as `queue::cancel_many`.
///
///     auto show = [&](std::size_t count) { bar.set(count); };
///     co_await queue.cancel_many({.all = true}, show);
///
/// The function is copied. It is called after the commit of each slice, on the executor of the
/// awaiting coroutine, with the number that the operation would return if it ended there. So after
/// a cancellation or an error, the last call tells what was done; only after
/// `errc::outcome_unknown` may one more slice have been committed. If the function throws, the
/// operation ends with that exception.
class progress_callback {
public:
    /// Makes a callback that does nothing.
    progress_callback() = default;

    /// Copies `function`.
    template <std::invocable<std::size_t> Function>
        requires(!std::same_as<std::remove_cvref_t<Function>, progress_callback>)
    progress_callback(Function&& function) // NOLINT(google-explicit-constructor)
        : function_(std::forward<Function>(function))
    {
        static_assert(
            detail::is_safe_await_argument<Function>,
            SKEIN_DETAIL_REFUSED_TEMPORARY("Name the callback first, and pass that variable: auto "
                                           "show = [...](std::size_t count) {...};"));
    }

    /// Calls the function, if there is one.
    void operator()(std::size_t count) const
    {
        if (function_) {
            function_(count);
        }
    }

private:
    std::function<void(std::size_t)> function_;
};

} // namespace skein::inline v1_0
