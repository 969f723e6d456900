#include "sqlite/operations/queue/results.hpp"

#include "core/error.hpp"
#include "runtime/time.hpp"
#include "sqlite/engine/operation.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/queue/events.hpp"
#include "sqlite/operations/queue/job_info.hpp"
#include "sqlite/store/queue/results.hpp"
#include "sqlite/store/queue/sweep.hpp"

#include <skein/job_info.hpp>

#include <bit>
#include <span>
#include <utility>

namespace skein::sqlite::operations {

namespace {

/// Waits for the end of a job. It only reads, unless the job has expired or its last lease has
/// lapsed and no claim has swept it. Then the waiter dead-letters the job itself.
class job_end_waiter : public engine::waiter {
public:
    /// `key` must begin with `job_end_source::end_key(job_id)`.
    job_end_waiter(std::shared_ptr<const file_results> owner, std::int64_t job_id,
                   runtime::timeout timeout, std::string key)
        : waiter(kind::reader, timeout), owner_(std::move(owner)), job_id_(job_id),
          wait_key_(std::move(key))
    {
    }

    engine::wait_source& origin() const noexcept override { return *owner_->ends; }
    const std::string& wait_key() const noexcept override { return wait_key_; }
    engine::poll_result poll(store::file_tables& file, clock::wall_time now) final
    {
        return look(file.to_read(), now);
    }
    engine::serve_result serve(std::span<waiter* const> waiters, engine::batch* tx) override;

    std::optional<job_end> result;

protected:
    /// What `poll` does, in any session.
    [[nodiscard]] virtual engine::poll_result look(session& db, clock::wall_time now);

    [[nodiscard]] std::int64_t job_id() const noexcept { return job_id_; }

private:
    void sweep(engine::batch& batch) const;

    std::shared_ptr<const file_results> owner_;
    std::int64_t job_id_;
    std::string wait_key_;
};

engine::poll_result job_end_waiter::look(session& db, clock::wall_time now)
{
    using poll_kind = engine::poll_result::kind;
    const std::int64_t second = runtime::to_seconds(now);
    result.reset();
    if (std::optional<store::stored_job_end> end = store::find_job_end(db, job_id_, second)) {
        result = public_end(*std::move(end));
        return {poll_kind::answer};
    }
    const std::optional<std::int64_t> dies_at =
        sql::queue::results::find_time_of_death(db, {.id = job_id_, .now = second});
    if (!dies_at) {
        return {};
    }
    return *dies_at <= second
               ? engine::poll_result{poll_kind::work}
               : engine::poll_result{poll_kind::nothing, runtime::from_seconds(*dies_at)};
}

engine::serve_result job_end_waiter::serve(std::span<waiter* const> waiters, engine::batch* tx)
{
    if (tx != nullptr) {
        sweep(*tx);
        // Since the last poll, the job may have ended in another way or been given more time. A
        // user's trigger may also have prevented the sweep.
        const engine::poll_result polled = look(tx->tables(), tx->now());
        if (polled.what != engine::poll_result::kind::answer) {
            return {.served = 0, .next_poll = polled.next_poll};
        }
    }
    for (waiter* const recipient : waiters) {
        static_cast<job_end_waiter&>(*recipient).result = result;
    }
    return {.served = waiters.size()};
}

void job_end_waiter::sweep(engine::batch& batch) const
{
    if (const auto swept = store::sweep_job(batch.tables(), job_id_, core::lapsed_error,
                                            runtime::to_seconds(batch.now()))) {
        const std::shared_ptr<queue_source> source = queue_source_of(owner_->file(), swept->queue);
        job_end_source::notify_end(batch, job_id_);
        batch.notify_waiters(*source);
        emit_swept(batch, *source, {swept->job});
    }
}

/// Waits until the progress of a job differs from `last`. If the job ends first, `progress` stays
/// empty.
class job_progress_waiter final : public job_end_waiter {
public:
    job_progress_waiter(std::shared_ptr<const file_results> owner, std::int64_t job_id,
                        std::optional<job_progress> last)
        : job_end_waiter(std::move(owner), job_id, {}, make_key(job_id, last)),
          last_(std::move(last))
    {
    }

    engine::poll_result look(session& db, clock::wall_time now) override
    {
        const engine::poll_result polled = job_end_waiter::look(db, now);
        progress.reset();
        if (!result) {
            std::optional<job_progress> latest =
                progress_of(store::find_job_metadata(db, job_id()));
            if (latest && latest != last_) {
                progress = std::move(latest);
                return {engine::poll_result::kind::answer};
            }
        }
        return polled;
    }

    engine::serve_result serve(std::span<waiter* const> waiters, engine::batch* tx) override
    {
        const engine::serve_result outcome = job_end_waiter::serve(waiters, tx);
        for (waiter* const recipient : waiters.first(outcome.served)) {
            static_cast<job_progress_waiter&>(*recipient).progress = progress;
        }
        return outcome;
    }

    std::optional<job_progress> progress;

private:
    /// Waiters that know the same progress share a wait queue.
    static std::string make_key(std::int64_t job_id, const std::optional<job_progress>& last)
    {
        std::string key = job_end_source::progress_key(job_id);
        if (last) {
            key += std::to_string(std::bit_cast<std::uint64_t>(last->fraction)) + ' ' + last->text;
        }
        return key;
    }

    std::optional<job_progress> last_;
};

} // namespace

job_end public_end(store::stored_job_end stored)
{
    job_end end;
    end.outcome = stored.outcome;
    end.result = std::move(stored.result);
    if (stored.death) {
        end.last_error = std::move(stored.death->last_error);
        end.died_at = runtime::from_seconds(stored.death->died_at.second);
    }
    return end;
}

file_results::file_results(const std::shared_ptr<engine::file_engine>& engine)
    : results(engine), ends(job_end_source_of(*engine))
{
}

runtime::request<void> file_results::save(std::int64_t job_id, std::string text,
                                          std::int64_t ttl) const
{
    return make_write_op([job_id, text = std::move(text), ttl](engine::batch& batch) {
        store::save_job_result_and_prune(batch.tables(), job_id, text, ttl,
                                         runtime::to_seconds(batch.now()));
        job_end_source::notify_end(batch, job_id);
        return true; // a write operation must have a result
    });
}

runtime::request<std::optional<std::string>> file_results::get(std::int64_t job_id) const
{
    return make_read_op(engine(), [job_id](session& db, std::int64_t now) {
        return store::find_job_result(db, job_id, now);
    });
}

runtime::request<std::optional<job_end>> file_results::wait(std::int64_t job_id,
                                                            runtime::timeout timeout) const
{
    return std::make_shared<job_end_waiter>(self(), job_id, timeout,
                                            job_end_source::end_key(job_id));
}

runtime::request<std::optional<job_progress>>
file_results::next_progress(std::int64_t job_id, std::optional<job_progress> last) const
{
    const auto waiter = std::make_shared<job_progress_waiter>(self(), job_id, std::move(last));
    return {waiter, waiter->progress};
}

backend::bulk_operation file_results::prune(std::optional<std::int64_t> older_than,
                                            std::optional<std::int64_t> keep) const
{
    backend::bulk_operation steps;
    if (older_than) {
        steps.push_back(make_removal([age = *older_than](engine::batch& batch, std::int64_t limit) {
            return store::prune_old_job_results(batch.tables(), age, limit,
                                                runtime::to_seconds(batch.now()));
        }));
    }
    if (keep) {
        steps.push_back(make_removal([kept = *keep](engine::batch& batch, std::int64_t limit) {
            return sql::queue::results::prune_results_beyond(
                batch.tables(),
                {.keep = kept, .now = runtime::to_seconds(batch.now()), .limit = limit});
        }));
    }
    steps.push_back(make_removal([](engine::batch& batch, std::int64_t limit) {
        return sql::queue::results::prune_expired_results(
            batch.tables(), {.now = runtime::to_seconds(batch.now()), .limit = limit});
    }));
    return steps;
}

} // namespace skein::sqlite::operations
