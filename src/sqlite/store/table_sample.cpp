#include "sqlite/store/table_sample.hpp"

#include "sqlite/c_api/session.hpp"
#include "sqlite/sql/census.hpp"

#include <bit>
#include <cstddef>
#include <limits>
#include <queue>
#include <utility>

namespace skein::sqlite::store {

namespace {

constexpr std::int64_t sample_window_rows = 32;

/// The rowids from `first` to `last`.
struct rowid_stretch {
    std::int64_t first = 0;
    std::int64_t last = 0;

    [[nodiscard]] std::uint64_t width() const noexcept
    {
        return static_cast<std::uint64_t>(last) - static_cast<std::uint64_t>(first);
    }

    /// Splits at a round rowid, so that the split stays in place when the ends move a little.
    [[nodiscard]] std::int64_t middle() const noexcept
    {
        const std::uint64_t bit = std::bit_floor(static_cast<std::uint64_t>(first ^ last));
        return static_cast<std::int64_t>(static_cast<std::uint64_t>(last) & ~(bit - 1));
    }

    bool operator<(const rowid_stretch& other) const noexcept
    {
        return std::pair(width(), other.first) < std::pair(other.width(), first);
    }
};

/// A window at the start of each stretch would miss most of the queues that are filled in turn.
sample_window window_in(session& db, const rowid_stretch& stretch)
{
    constexpr std::uint64_t golden_ratio = 0x9E37'79B9'7F4A'7C15;
    const auto start = static_cast<std::uint64_t>(stretch.first);
    const std::uint64_t scatter = std::rotl(start * golden_ratio, 32) * golden_ratio >> 16U;
    const auto first = static_cast<std::int64_t>(start + scatter % stretch.width());
    const auto end = sql::census::rowid_after(
        db, {.first = first, .last = stretch.last, .skipped = sample_window_rows});
    const rowid_stretch window{first, end ? *end - 1 : stretch.last};
    return {window.first, window.last,
            (static_cast<double>(stretch.width()) + 1) / (static_cast<double>(window.width()) + 1)};
}

} // namespace

std::vector<sample_window> sample_table(sqlite::connection connection, const std::string& table,
                                        std::size_t max_windows)
{
    session db(connection, filling_in("<table>", table));
    std::vector<sample_window> windows;
    std::priority_queue<rowid_stretch> crowded;
    const auto add = [&](std::int64_t from, std::int64_t to) {
        const auto rowid_after = [&](std::int64_t skipped) {
            return sql::census::rowid_after(db, {.first = from, .last = to, .skipped = skipped});
        };
        const rowid_stretch rows{rowid_after(0).value_or(to),
                                 sql::census::last_rowid(db, {.last = to}).value_or(from)};
        if (rows.first < rows.last && rowid_after(sample_window_rows)) {
            crowded.push(rows);
        } else {
            windows.push_back({from, to});
        }
    };
    add(std::numeric_limits<std::int64_t>::min(), std::numeric_limits<std::int64_t>::max());
    while (!crowded.empty()) {
        const bool has_room = windows.size() + crowded.size() < max_windows;
        const rowid_stretch widest = crowded.top();
        crowded.pop();
        if (has_room) {
            add(widest.first, widest.middle() - 1);
            add(widest.middle(), widest.last);
        } else {
            windows.push_back(window_in(db, widest));
        }
    }
    return windows;
}

} // namespace skein::sqlite::store
