#pragma once

#include <skein/payload.hpp>

#include <concepts>
#include <initializer_list>
#include <memory>
#include <ranges>
#include <span>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace skein::detail {

/// A range whose elements each make an `Item`. A string is one payload, not a range of characters.
/// A `new_payload` owns nothing, so a container of them would dangle.
template <class Range, class Item>
concept range_of_items =
    std::ranges::input_range<Range> && !std::convertible_to<Range, std::string_view> &&
    !std::derived_from<std::ranges::range_value_t<Range>, new_payload> &&
    std::constructible_from<Item, std::ranges::range_reference_t<Range>>;

} // namespace skein::detail

namespace skein::inline v1_0 {

/// The parameter of `enqueue_many` and `publish_many`: any range of `Item`s, such as a vector of
/// `new_job`. For jobs and events, a range of values or of strings of JSON works, too:
///
///     co_await emails.enqueue_many(unsent_mails());
///     co_await chat.publish_many({{"ann", "hello"}, {"bob", "bye"}});
///
/// It only refers to the range, which must live until the function that takes it returns. That call
/// reads the range and encodes its values, once. If the range or a codec throws, the operation
/// fails with that exception, and nothing was done.
template <class Item>
class range_of {
public:
    /// Refers to no items.
    range_of() = default;

    /// Refers to a container or a view.
    template <detail::range_of_items<Item> Range>
    range_of(Range&& range) // NOLINT(google-explicit-constructor,bugprone-forwarding-reference-*)
    {
        if constexpr (std::convertible_to<Range&, std::span<const Item>>) {
            items_ = range;
        } else {
            range_ = std::addressof(range);
            collect_ = &collect<std::remove_reference_t<Range>>;
        }
    }

    /// Refers to items in braces.
    range_of(const std::initializer_list<Item>& items) : items_(items) {}

    /// Refers to values or strings in braces.
    template <class Value>
        requires detail::range_of_items<std::initializer_list<Value>, Item>
    range_of(const std::initializer_list<Value>& values)
        : range_(std::addressof(values)), collect_(&collect<const std::initializer_list<Value>>)
    {
    }

    /// Returns the items. Those of an array or a vector are not copied; all others are made in
    /// `buffer`, which must be empty.
    ///
    /// Throws: what the range or a codec throws.
    [[nodiscard]] std::span<const Item> items(std::vector<Item>& buffer) const
    {
        if (collect_ == nullptr) {
            return items_;
        }
        collect_(range_, buffer);
        return buffer;
    }

private:
    template <class Range>
    static void collect(const void* address, std::vector<Item>& buffer)
    {
        // `Range` is const if the argument was. Some views can be read only if they are not.
        Range& range = *static_cast<Range*>(const_cast<void*>(address)); // NOLINT(*-const-cast)
        if constexpr (std::ranges::sized_range<Range>) {
            buffer.reserve(std::ranges::size(range));
        }
        for (auto&& element : range) {
            buffer.emplace_back(std::forward<decltype(element)>(element));
        }
    }

    std::span<const Item> items_;
    const void* range_ = nullptr;
    void (*collect_)(const void*, std::vector<Item>&) = nullptr;
};

} // namespace skein::inline v1_0
