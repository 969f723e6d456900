#include "model/memory/plain_queue.hpp"

#include "backend/queue.hpp"
#include "model/memory/job_claim.hpp"
#include "model/memory/job_finish.hpp"
#include "runtime/await.hpp"
#include "runtime/time.hpp"

#include <utility>

namespace skein::memory {

bool plain_queue::is_same_as(const backend::queue& other) const noexcept
{
    return engine() == other.engine() && name_ == other.name();
}

std::shared_ptr<const backend::claim_source>
plain_queue::choice(std::vector<std::shared_ptr<const backend::queue>> all) const
{
    return std::make_shared<plain_choice>(std::move(all));
}

runtime::request<std::vector<job>> plain_queue::claim(backend::job_claim_request wish,
                                                      runtime::timeout timeout) const
{
    return std::make_shared<job_claim>(std::vector{self()}, std::move(wish), timeout);
}

runtime::request<std::vector<backend::lease_status>>
plain_queue::check(std::vector<std::shared_ptr<backend::job_lease>> leases) const
{
    return make_step([of = self(), leases = std::move(leases)] {
        std::vector<backend::lease_status> statuses;
        for (const std::shared_ptr<backend::job_lease>& lease : leases) {
            const kept_job* const job = of->jobs().find_held(lease->fence);
            statuses.push_back(job == nullptr ? backend::lease_status::lost
                               : job->stopping_attempt == job->attempts
                                   ? backend::lease_status::stop_requested
                                   : backend::lease_status::held);
        }
        return statuses;
    });
}

runtime::request<std::vector<enqueued_job>> plain_queue::enqueue(backend::new_jobs&& jobs) const
{
    return make_step([to = self(), all = std::move(jobs)] {
        std::vector<enqueued_job> done;
        done.reserve(all.jobs.size());
        for (const backend::job_request& job : all.jobs) {
            const clock::wall_time now = to->engine()->wall_now();
            backend::job_request timed = job;
            timed.count_from(now);
            done.push_back(to->jobs().enqueue(timed, runtime::to_seconds(now)));
        }
        return done;
    });
}

runtime::request<std::vector<retry_outcome>>
plain_queue::finish(backend::job_updates&& ended, backend::lock_wait /*waiting*/) const
{
    return std::make_shared<job_finish>(std::move(ended));
}

runtime::request<std::shared_ptr<backend::job_lease>>
plain_queue::attach(core::job_fence fence) const
{
    return make_step([of = self(), held = std::move(fence)] {
        const kept_job* const job = of->jobs().find_held(held);
        return job != nullptr && job->queue == of->name()
                   ? std::make_shared<backend::job_lease>(of, job->claimed(),
                                                          of->settings().lease_length())
                   : nullptr;
    });
}

runtime::request<bool> plain_queue::save_checkpoint(std::shared_ptr<backend::job_lease> lease,
                                                    std::string state) const
{
    return make_step([of = self(), held = std::move(lease), text = std::move(state)] {
        kept_job* const job = of->jobs().find_held(held->fence);
        if (job != nullptr) {
            job->checkpoint = text;
            write_progress(*job, *held);
        }
        return job != nullptr;
    });
}

runtime::request<std::optional<job_info>> plain_queue::find(std::int64_t id) const
{
    return make_step([of = self(), id] { return of->jobs().find(of->name(), id, of->now()); });
}

runtime::request<list_page<job_info>>
plain_queue::list(core::job_filter filter, const std::optional<backend::job_cursor>& after,
                  std::int64_t limit) const
{
    return make_step([of = self(), criteria = std::move(filter), after, limit] {
        return of->jobs().list(of->name(), criteria, after, limit, of->now());
    });
}

runtime::request<list_page<job_info>>
plain_queue::list_finished(const std::optional<backend::job_cursor>& after,
                           std::int64_t limit) const
{
    return make_step(
        [of = self(), after, limit] { return of->jobs().list_finished(of->name(), after, limit); });
}

runtime::request<queue_counts> plain_queue::counts() const
{
    return make_step([of = self()] { return of->jobs().counts(of->name(), of->now()); });
}

runtime::request<std::vector<key_count>> plain_queue::key_counts(std::int64_t limit) const
{
    return make_step([of = self(), limit] { return of->jobs().key_counts(of->name(), limit); });
}

runtime::request<bool> plain_queue::is_paused() const
{
    return make_step([of = self()] { return of->jobs().is_paused(of->name()); });
}

runtime::request<std::optional<clock::wall_time>> plain_queue::next_due() const
{
    return make_step([of = self()] {
        const auto next = of->jobs().next_due(of->name(), of->now());
        return next ? std::optional(runtime::from_exact_time(*next)) : std::nullopt;
    });
}

runtime::request<bool> plain_queue::cancel(std::int64_t id) const
{
    return make_step([of = self(), id] { return of->jobs().cancel(of->name(), id); });
}

backend::bulk_operation plain_queue::cancel_many(core::job_filter filter) const
{
    return all_at_once([of = self(), criteria = std::move(filter)] {
        std::size_t count = 0;
        for (const std::int64_t id : of->jobs().select(of->name(), criteria, of->now())) {
            count += of->jobs().cancel(of->name(), id) ? 1U : 0U;
        }
        return count;
    });
}

runtime::request<bool> plain_queue::change(std::int64_t id, core::job_change requested) const
{
    return make_step([of = self(), id, different = std::move(requested)] {
        return of->jobs().change(of->name(), id, different, of->now());
    });
}

backend::bulk_operation plain_queue::change_many(core::job_filter filter,
                                                 core::job_change requested) const
{
    return all_at_once([of = self(), chosen = std::move(filter), different = std::move(requested)] {
        std::size_t count = 0;
        for (const std::int64_t id : of->jobs().select(of->name(), chosen, of->now())) {
            count += of->jobs().change(of->name(), id, different, of->now()) ? 1U : 0U;
        }
        return count;
    });
}

runtime::request<bool> plain_queue::request_stop(std::int64_t id) const
{
    return make_step(
        [of = self(), id] { return of->jobs().request_stop(of->name(), id, of->now()); });
}

backend::bulk_operation plain_queue::set_paused(bool is_paused) const
{
    return all_at_once([of = self(), is_paused] {
        return (is_paused ? of->jobs().pause(of->name()) : of->jobs().resume(of->name())) ? 1U : 0U;
    });
}

runtime::request<bool> plain_queue::replace_settings(queue_settings stored) const
{
    if (stored.concurrency || stored.rate || backend::capacity_of(stored).is_set()) {
        refuse_settings();
    }
    const auto seconds = stored.keep_finished
                             ? std::optional(runtime::whole_seconds(*stored.keep_finished))
                             : std::nullopt;
    return make_step([of = self(), slots = stored.key_concurrency, seconds] {
        const bool has_new_retention = of->jobs().store_keep_finished(of->name(), seconds);
        return of->jobs().store_limit(of->name(), std::nullopt, slots) || has_new_retention;
    });
}

runtime::request<bool> plain_queue::replace_key_settings(std::string key, key_settings stored) const
{
    return make_step([of = self(), key = std::move(key), slots = stored.concurrency] {
        return of->jobs().store_limit(of->name(), key, slots);
    });
}

backend::bulk_operation plain_queue::sweep() const
{
    return all_at_once([of = self()] { return of->jobs().bury_all(of->name(), of->now()); });
}

runtime::request<std::optional<job_info>> plain_queue::find_dead_letter(std::int64_t id) const
{
    return make_step([of = self(), id] { return of->jobs().find_dead_letter(of->name(), id); });
}

runtime::request<list_page<job_info>>
plain_queue::list_dead_letters(core::dead_letter_filter filter,
                               const std::optional<backend::job_cursor>& after,
                               std::int64_t limit) const
{
    filter.queue = name_;
    return make_step([of = self(), criteria = std::move(filter), after, limit] {
        return of->jobs().list_dead_letters(criteria, after, limit);
    });
}

runtime::request<bool> plain_queue::redrive(std::int64_t id,
                                            std::optional<std::string> new_payload) const
{
    if (new_payload) {
        throw std::logic_error("the model redrives only unchanged payloads");
    }
    return make_step([of = self(), id] {
        if (const auto rival = of->jobs().rival_of(of->name(), id, of->now())) {
            throw backend::key_taken_error(*of->engine(), id, *rival);
        }
        return of->jobs().redrive(of->name(), id, of->now());
    });
}

backend::bulk_operation plain_queue::redrive_many(core::dead_letter_filter filter) const
{
    filter.queue = name_;
    return all_at_once([of = self(), criteria = std::move(filter)] {
        backend::slice_result done;
        for (const std::int64_t id : of->jobs().select_letters(criteria, {}, of->now())) {
            if (!of->jobs().rival_of(of->name(), id, of->now())) {
                of->jobs().redrive(of->name(), id, of->now());
                ++done.count;
            }
        }
        return done;
    });
}

runtime::request<bool> plain_queue::remove_dead_letter(std::int64_t id) const
{
    return make_step([of = self(), id] {
        const bool is_there = of->jobs().find_dead_letter(of->name(), id).has_value();
        if (is_there) {
            of->jobs().remove_dead_letter(id);
        }
        return is_there;
    });
}

backend::bulk_operation plain_queue::remove_dead_letters(core::dead_letter_filter filter,
                                                         core::retention_limits limits) const
{
    filter.queue = name_;
    return all_at_once([of = self(), criteria = std::move(filter), limits] {
        const std::vector<std::int64_t> ids =
            of->jobs().select_letters(criteria, limits, of->now());
        for (const std::int64_t id : ids) {
            of->jobs().remove_dead_letter(id);
        }
        return ids.size();
    });
}

} // namespace skein::memory
