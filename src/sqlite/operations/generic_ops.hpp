#pragma once

#include "backend/bulk.hpp"
#include "runtime/await.hpp"
#include "runtime/time.hpp"
#include "sqlite/engine/batch.hpp"
#include "sqlite/engine/operation.hpp"
#include "sqlite/store/slices.hpp"
#include <SQLiteCpp/Database.h>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <skein/transaction.hpp>
#include <span>
#include <type_traits>
#include <typeinfo>
#include <utility>

namespace skein::sqlite::operations {

/// Converts a count from SQLite to the type that the public API uses.
[[nodiscard]] inline std::size_t to_size(std::int64_t count) noexcept
{
    return static_cast<std::size_t>(count);
}

/// A short write. `work(batch)` may be called again after a rollback.
template <class Work>
class lambda_write_op final : public engine::write_op {
public:
    using result_type = std::invoke_result_t<Work&, engine::batch&>;

    explicit lambda_write_op(Work work) : work_(std::move(work)) {}

    void run(engine::batch& batch) override { result = work_(batch); }

    result_type result{};

private:
    Work work_;
};

template <class Work>
[[nodiscard]] std::shared_ptr<lambda_write_op<Work>> make_write_op(Work work)
{
    return std::make_shared<lambda_write_op<Work>>(std::move(work));
}

/// Runs `work(batch)` in a batch and returns what it returns.
template <class Work>
auto write(const std::shared_ptr<runtime::engine>& engine, Work work)
{
    return runtime::await_result(engine, make_write_op(std::move(work)));
}

/// Runs a user's callback in the batch.
class transaction_op final : public engine::write_op {
public:
    explicit transaction_op(std::function<void(transaction&)> work) : work_(std::move(work)) {}

    bool is_callback() const noexcept override { return true; }

    void run(engine::batch& batch) override
    {
        batch.notify_all_waiters();
        batch.run_callback(work_);
    }

private:
    std::function<void(transaction&)> work_;
};

/// A write that runs in a group with adjacent writes, by default those of the same class. Derived
/// classes only define `run_together`.
class grouped_write_op : public engine::write_op {
public:
    void run(engine::batch& batch) final
    {
        engine::write_op* const self = this;
        run_together({&self, 1}, batch);
    }
    const void* kind() const noexcept override { return &typeid(*this); }
    void run_together(std::span<engine::write_op* const> group, engine::batch& batch) override = 0;
};

/// Makes a step whose slices are `work(batch, range)`. A slice may run again after a rollback.
template <class Work>
[[nodiscard]] backend::bulk_step make_bulk_step(Work work)
{
    return {.run_slice = [work = std::move(work)](const backend::slice_range& range) {
        return make_write_op([work, range](engine::batch& batch) { return work(batch, range); });
    }};
}

/// Makes a step whose slices are `work(batch, range)`, up to the bound that `find_last(batch)`
/// returns.
template <class FindLast, class Work>
[[nodiscard]] backend::bulk_step make_bulk_step(FindLast find_last, Work work)
{
    backend::bulk_step step = make_bulk_step(std::move(work));
    step.find_last = [find_last = std::move(find_last)] { return make_write_op(find_last); };
    return step;
}

/// Runs one slice of a removal. `remove(limit)` removes at most `limit` rows and returns their
/// number.
template <class Remove>
[[nodiscard]] backend::slice_result remove_slice(engine::batch& batch,
                                                 const backend::slice_range& range, Remove remove)
{
    const store::slice_outcome slice = store::run_slice(batch.connection(), range.max_rows, remove);
    return {.count = static_cast<std::size_t>(slice.rows), .has_more = slice.may_have_more};
}

/// Makes a step that calls `remove(batch, limit)` until that removes fewer rows than `limit`.
template <class Remove>
[[nodiscard]] backend::bulk_step make_removal(Remove remove)
{
    return make_bulk_step([remove = std::move(remove)](engine::batch& batch,
                                                       const backend::slice_range& range) {
        return remove_slice(batch, range, [&](std::int64_t limit) { return remove(batch, limit); });
    });
}

/// Makes a step that calls `remove(batch, last, limit)` for the rows up to the id that
/// `find_last(batch)` returns, if it returns one.
template <class FindLast, class Remove>
[[nodiscard]] backend::bulk_step make_removal(FindLast find_last, Remove remove)
{
    return make_bulk_step(
        [find_last = std::move(find_last)](engine::batch& batch) {
            const std::optional<std::int64_t> last = find_last(batch);
            return last ? backend::row_position{.time = 0, .id = *last} : backend::row_position();
        },
        [remove = std::move(remove)](engine::batch& batch, const backend::slice_range& range) {
            return remove_slice(batch, range, [&](std::int64_t limit) {
                return remove(batch, range.last.id, limit);
            });
        });
}

/// A read whose result is `read(context)`, for what needs the connection itself.
template <class Read>
class lambda_read_op final : public engine::read_op {
public:
    lambda_read_op(engine::read_length length, Read read) : read_op(length), read_(std::move(read))
    {
    }

    void run(const engine::read_context& context) override { result = read_(context); }

    std::invoke_result_t<Read&, const engine::read_context&> result;

private:
    Read read_;
};

template <class Read>
[[nodiscard]] auto make_file_read_op(engine::read_length length, Read read)
{
    return std::make_shared<lambda_read_op<Read>>(length, std::move(read));
}

/// Reads the tables of a schema, which it never creates or upgrades.
template <class Read>
class table_read_op final : public engine::read_op {
public:
    table_read_op(std::shared_ptr<runtime::engine> engine, const store::schema& target,
                  engine::read_length length, Read read)
        : read_op(length), engine_(std::move(engine)), schema_(target), read_(std::move(read))
    {
    }

    void run(const engine::read_context& context) override
    {
        result = read_at(context.tables.to_read(schema_), engine_->wall_now());
    }

    void run_inside(engine::batch& batch) override
    {
        result = read_at(batch.tables_to_read(schema_), batch.now());
    }

    std::invoke_result_t<Read&, session&, std::int64_t> result{};

private:
    decltype(result) read_at(session& db, clock::wall_time now)
    {
        if constexpr (std::is_invocable_v<Read&, session&, core::exact_time>) {
            return read_(db, runtime::to_exact_time(now));
        } else {
            return read_(db, runtime::to_seconds(now));
        }
    }

    std::shared_ptr<runtime::engine> engine_;
    const store::schema& schema_;
    Read read_;
};

/// Reads from one snapshot of the file. The result is that of `read(db, now)`, with `now` in epoch
/// seconds or as a `core::exact_time`, whichever it takes. Tables that the file lacks are empty.
/// `read` is copied, and must keep `target` alive.
///
/// It runs on the strand, so its cost must not depend on the amount of data.
template <class Read>
[[nodiscard]] auto make_read_op(const std::shared_ptr<runtime::engine>& engine, Read read,
                                const store::schema& target = store::main_schema())
{
    return std::make_shared<table_read_op<Read>>(engine, target, engine::read_length::lookup,
                                                 std::move(read));
}

/// Like `make_read_op`, for counts and lists, which may take long. It runs off the strand if
/// possible, so `read` must not use any state of the strand.
template <class Read>
[[nodiscard]] auto make_scan_op(const std::shared_ptr<runtime::engine>& engine, Read read,
                                const store::schema& target = store::main_schema())
{
    return std::make_shared<table_read_op<Read>>(engine, target, engine::read_length::scan,
                                                 std::move(read));
}

/// Creates the leases of one claim, on the strand. The first lease is allocated by the thread that
/// constructs this object, which usually also frees it. Freeing another thread's memory takes that
/// thread's allocator lock, which SQLite needs constantly.
template <class Lease>
class lease_allocator {
public:
    template <class... Arguments>
    [[nodiscard]] std::shared_ptr<Lease> make(Arguments&&... arguments)
    {
        slot_handle slot = first_ ? std::move(first_) : make_slot();
        Lease& lease = slot->emplace(std::forward<Arguments>(arguments)...);
        return {std::move(slot), &lease};
    }

private:
    using slot_handle = std::shared_ptr<std::optional<Lease>>;

    static slot_handle make_slot() { return std::make_shared<std::optional<Lease>>(std::nullopt); }

    slot_handle first_ = make_slot();
};

} // namespace skein::sqlite::operations
