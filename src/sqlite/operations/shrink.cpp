#include "sqlite/operations/shrink.hpp"

#include "sqlite/engine/engine.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/store/free_pages.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace skein::sqlite::operations {

namespace {

constexpr std::chrono::milliseconds max_shrink_slice_duration{10};

backend::slice_result remove_some_free_pages(engine::batch& batch,
                                             const backend::slice_range& range)
{
    engine::file_engine& file = batch.engine();
    // Moving a page also changes its parent and pointer maps. On a full disk, a slice that does not
    // fit into the log would fail the other operations of its batch.
    const std::int64_t limit = std::clamp<std::int64_t>(
        file.checkpoints().pages_between_checkpoints() / 4, 1, range.max_rows);
    const runtime::steady_time deadline = file.steady_now() + max_shrink_slice_duration;
    const store::slice_outcome slice = store::remove_free_pages(
        batch.connection(), limit, [&] { return file.steady_now() < deadline; });
    return {.count = to_size(slice.rows), .has_more = slice.may_have_more};
}

backend::slice_result run_shrink_slice(engine::batch& batch, const backend::slice_range& range)
{
    backend::slice_result slice;
    if (!store::is_shrinkable(batch.connection())) {
        return slice;
    }
    // Beside a long reader, every page that moves would stay in the log and could fill the disk.
    // The first slice moves none, so that its checkpoint can find such a reader.
    engine::checkpointer& checkpoints = batch.engine().checkpoints();
    if (range.is_first) {
        slice.has_more = store::has_many_free_pages(batch.connection());
    } else if (!checkpoints.is_held_back()) {
        slice = remove_some_free_pages(batch, range);
    }
    if (range.is_first || !slice.has_more) {
        checkpoints.shorten_files_after_batch();
    }
    return slice;
}

/// Callers resume before the checkpoint that follows their batch. So only one more batch ensures
/// that the files are shorter when maintenance returns.
backend::slice_result wait_for_shortened_files(engine::batch& /*batch*/,
                                               const backend::slice_range& /*range*/)
{
    return {};
}

} // namespace

backend::bulk_operation shrink_file()
{
    return {make_bulk_step(run_shrink_slice), make_bulk_step(wait_for_shortened_files)};
}

} // namespace skein::sqlite::operations
