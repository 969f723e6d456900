#include "sqlite/store/transport/listed_rows.hpp"

#include <absl/strings/str_join.h>

#include <algorithm>
#include <string>

namespace skein::sqlite::store {

namespace {

namespace listed_sql = sql::transport::listed_rows;

bool is_range(std::span<const std::int64_t> numbers) noexcept
{
    // The first comparison keeps the subtraction from overflowing.
    const auto is_gap = [](std::int64_t left, std::int64_t right) {
        return left >= right || left != right - 1;
    };
    return !numbers.empty() && std::ranges::adjacent_find(numbers, is_gap) == numbers.end();
}

std::string json_array_of(std::span<const std::int64_t> numbers)
{
    return '[' + absl::StrJoin(numbers.begin(), numbers.end(), ",") + ']';
}

} // namespace

cursor<group_head> read_heads(session& db, std::span<const std::int64_t> rowids, double now)
{
    if (rowids.size() == 1) {
        return listed_sql::head_of_one.open(db, {.rowid = rowids.front(), .now = now});
    }
    if (is_range(rowids)) {
        return listed_sql::heads_of_range.open(
            db, {.first = rowids.front(), .last = rowids.back(), .now = now});
    }
    return listed_sql::heads_of_list.open(db, {.rowids = json_array_of(rowids), .now = now});
}

cursor<locked_message> read_locked_messages(session& db, std::span<const std::int64_t> seqs)
{
    if (seqs.size() == 1) {
        return listed_sql::locked_of_one.open(db, {.seq = seqs.front()});
    }
    if (is_range(seqs)) {
        return listed_sql::locked_of_range.open(db, {.first = seqs.front(), .last = seqs.back()});
    }
    return listed_sql::locked_of_list.open(db, {.seqs = json_array_of(seqs)});
}

} // namespace skein::sqlite::store
