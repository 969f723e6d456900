#include "sqlite/store/transport/lease_tokens.hpp"

#include "sqlite/c_api/connection.hpp"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>

namespace skein::sqlite::store {

namespace {

constexpr std::size_t token_length = 32;
constexpr std::size_t number_length = 10;
constexpr std::string_view token_digits = "0123456789abcdef";

} // namespace

std::string lease_tokens::of(std::int64_t seq) const
{
    std::string name(prefix.size() + number_length, '0');
    char* const number = std::ranges::copy(prefix, name.data()).out;
    std::to_chars(number, number + number_length, 1'000'000'000 + (seq & 0xffffffff));
    return name;
}

/// SQLite seeds its generator from the system, and again when a forked process opens a file.
lease_tokens make_lease_tokens(std::string_view worker)
{
    std::array<std::uint64_t, 2> bits{};
    sqlite3_randomness(static_cast<int>(sizeof bits), bits.data());
    // These are 22 digits; the message's number supplies the remaining 10.
    return {absl::StrCat(std::string(worker), "#", absl::Hex(bits[0], absl::kZeroPad16),
                         absl::Hex(bits[1] & 0xffffffU, absl::kZeroPad6))};
}

std::string worker_of(std::string_view locked_by)
{
    const std::size_t separator = locked_by.rfind('#');
    const bool is_ours = separator != locked_by.npos &&
                         locked_by.size() - separator - 1 == token_length &&
                         locked_by.find_first_not_of(token_digits, separator + 1) == locked_by.npos;
    return std::string(is_ours ? locked_by.substr(0, separator) : locked_by);
}

} // namespace skein::sqlite::store
