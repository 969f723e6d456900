#include "api/bulk.hpp"

#include "runtime/await.hpp"

#include <skein/error.hpp>

#include <algorithm>

namespace skein::api {

asio::awaitable<std::size_t> run_bulk(std::shared_ptr<runtime::engine> engine,
                                      backend::bulk_operation steps, progress_callback on_progress)
{
    std::size_t count = 0;
    for (const backend::bulk_step& step : steps) {
        backend::slice_range range;
        bool has_more = true;
        if (step.find_last) {
            const runtime::request<backend::row_position> bound = step.find_last();
            try {
                range.last = co_await runtime::await_request(engine, bound);
            } catch (const error& failure) {
                throw failure.with_completed(count);
            }
            has_more = range.last != range.after;
        }
        while (has_more) {
            const runtime::request<backend::slice_result> next = step.run_slice(range);
            backend::slice_result slice;
            try {
                slice = co_await runtime::await_request(engine, next);
            } catch (const error& failure) {
                // A smaller slice may succeed: it needs less space on a full disk, and a bounded
                // queue may have room for part of a redrive.
                const bool lacks_room =
                    failure.code() == errc::disk_full || failure.code() == errc::queue_full;
                if (!lacks_room || range.max_rows == 1) {
                    throw failure.with_completed(count);
                }
                range.max_rows = (range.max_rows + 3) / 4;
                continue;
            }
            count += slice.count;
            on_progress(count);
            // Slices grow again only slowly, since a failing slice fails its whole group commit.
            if (slice.count != 0 || slice.end != range.after) {
                range.max_rows =
                    std::min(range.max_rows + range.max_rows / 8 + 1, backend::slice_size);
            }
            range.after = slice.end;
            range.is_first = false;
            has_more = slice.has_more;
        }
    }
    co_return count;
}

} // namespace skein::api
