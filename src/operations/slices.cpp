#include "operations/slices.hpp"

#include "operations/small_unit.hpp"
#include "store/slice.hpp"

#include <optional>
#include <utility>

namespace skein::operations {

removal
removal_up_to(std::function<std::optional<std::int64_t>(engine::batch&)> find_last,
              std::function<std::int64_t(engine::batch&, std::int64_t, std::int64_t)> remove)
{
    // Shared by the copies that the slices run. Set only after the commit, since the rows that the
    // number was found among may be rolled back. Until then, a slice's own copy keeps the number.
    const auto known = std::make_shared<std::optional<std::int64_t>>();
    return [find_last = std::move(find_last), remove = std::move(remove), known,
            last = std::optional<std::int64_t>()](engine::batch& batch,
                                                  std::int64_t most) mutable -> std::int64_t {
        if (!last) {
            last = *known ? *known : find_last(batch);
            batch.after_commit([known, found = last] { *known = found; });
        }
        return last ? remove(batch, *last, most) : 0;
    };
}

namespace {

asio::awaitable<std::size_t> remove_each(std::shared_ptr<runtime::engine> engine,
                                         std::vector<removal> removals)
{
    std::size_t removed = 0;
    for (const removal& remove : removals) {
        const auto next_slice = [remove](engine::batch& batch) {
            return store::run_slice(
                batch.connection(), most_in_slice,
                [&batch, own = remove](std::int64_t most) { return own(batch, most); });
        };
        store::slice_outcome slice{0, true};
        while (slice.may_have_more) {
            slice = co_await write(engine, next_slice);
            removed += static_cast<std::size_t>(slice.rows);
        }
    }
    co_return removed;
}

} // namespace

asio::awaitable<std::size_t> remove_in_slices(std::shared_ptr<runtime::engine> engine,
                                              std::vector<removal> removals)
{
    engine->require_outside_callback();
    return remove_each(std::move(engine), std::move(removals));
}

} // namespace skein::operations
