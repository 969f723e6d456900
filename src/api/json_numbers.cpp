#include <skein/detail/json_numbers.hpp>
#include <skein/error.hpp>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <functional>
#include <limits>
#include <string>
#include <utility>

namespace skein::detail {

namespace {

std::uint64_t extend_hash(std::uint64_t path, std::uint64_t part) noexcept
{
    constexpr std::uint64_t odd_multiplier = 0x9e3779b97f4a7c15;
    return (path + 1) * odd_multiplier ^ part;
}

std::pair<std::uint64_t, long double> order_of(const json_number& number) noexcept
{
    return {number.place.hash, number.value};
}

/// The numbers that a value has kept in one place.
class kept_numbers {
public:
    kept_numbers(std::span<const json_number> sorted, const json_place& place) noexcept
        : sorted_(sorted), place_(place.hash)
    {
    }

    [[nodiscard]] bool has(long double value, bool is_float) const noexcept
    {
        const auto equal =
            std::ranges::equal_range(sorted_, std::pair(place_, value), {}, order_of);
        return std::ranges::contains(equal, is_float, &json_number::is_float);
    }

    /// Whether it has the number itself, or what a floating type makes of it.
    [[nodiscard]] bool has_rounded(long double value) const noexcept
    {
        const bool fits_float = std::abs(value) <= std::numeric_limits<float>::max();
        return has(value, false) || has(static_cast<double>(value), true) ||
               (fits_float && has(static_cast<float>(value), true));
    }

    [[nodiscard]] bool has_cast(const json_number& sent) const noexcept
    {
        return has_cast_to<std::int8_t, std::uint8_t, std::int16_t, std::uint16_t, std::int32_t,
                           std::uint32_t, std::int64_t, std::uint64_t>(sent);
    }

private:
    /// A cast drops the fraction, and then the high bits. For a floating number beyond the range of
    /// the type, processors return zero or one of the ends instead.
    template <class... Integers>
    [[nodiscard]] bool has_cast_to(const json_number& sent) const noexcept
    {
        const long double low_bits = std::fmod(std::trunc(sent.value), 0x1p64L);
        const auto bits = static_cast<std::uint64_t>(low_bits < 0 ? low_bits + 0x1p64L : low_bits);
        if ((has(static_cast<Integers>(bits), false) || ...)) {
            return true;
        }
        return sent.is_float && (sent.value <= -1 || sent.value >= 0x1p31L) &&
               ((has(std::numeric_limits<Integers>::min(), false) ||
                 has(std::numeric_limits<Integers>::max(), false)) ||
                ...);
    }

    std::span<const json_number> sorted_;
    std::uint64_t place_;
};

} // namespace

json_place json_place::member(std::string_view key) const noexcept
{
    return {extend_hash(hash, std::hash<std::string_view>()(key)), key};
}

json_place json_place::element() const noexcept
{
    return {extend_hash(hash, 0), name};
}

bool fit_every_type(std::span<const json_number> numbers) noexcept
{
    return std::ranges::all_of(numbers, [](const json_number& number) {
        return !number.is_float && number.value >= 0 &&
               number.value <= std::numeric_limits<std::int8_t>::max();
    });
}

void require_no_cast(std::span<const json_number> sent, std::span<json_number> kept)
{
    if (std::ranges::equal(sent, kept, {}, order_of, order_of)) {
        return;
    }
    std::ranges::sort(kept, {}, order_of);
    for (const json_number& number : sent) {
        const kept_numbers in_place(kept, number.place);
        if (!in_place.has_rounded(number.value) && in_place.has_cast(number)) {
            const std::string name(number.place.name);
            throw error(errc::invalid_payload,
                        "payload: " + (name.empty() ? "it" : "the member '" + name + "'") +
                            " has a number that its integer type cannot hold");
        }
    }
}

} // namespace skein::detail
