// What a worker does with a job that it has leased: it ends the job, extends or checks the lease,
// or saves a checkpoint.

#include "postgres/sql/queue/finish.hpp"

#include "backend/events.hpp"
#include "core/error.hpp"
#include "postgres/engine/op.hpp"
#include "postgres/engine/query.hpp"
#include "postgres/operations/lease_command.hpp"
#include "postgres/operations/queue/queue.hpp"
#include "postgres/operations/schema.hpp"
#include "runtime/operation.hpp"

#include <skein/observer.hpp>

#include <algorithm>
#include <concepts>
#include <set>
#include <span>
#include <utility>

namespace skein::postgres {

namespace {

using action_kind = backend::job_action::kind;

using parameters_with_waits = sql::queue::finish::finish_with_waits_parameters;

/// Whether the job waits in a list or for other jobs afterwards, and so keeps its due time.
bool holds_job(const backend::job_action& action) noexcept
{
    return action.permit_wait || (action.wait && action.wait->kind == step_kind::jobs);
}

/// Adds the waiting list and the step in which an update leaves its job, or NULLs.
void add_wait(parameters_with_waits& arguments, const backend::job_update& update)
{
    const bool is_held = update.action.permit_wait != nullptr;
    const core::permit_wait wait = is_held ? *update.action.permit_wait : core::permit_wait();
    arguments.queues.add_if(is_held, update.lease->queue->name());
    arguments.lists.add_if(is_held, wait.list);
    arguments.limit_names.add_if(is_held, wait.rate.limit);
    arguments.spacings.add_if(is_held, wait.rate.rule.spacing);
    arguments.batches.add_if(is_held, wait.rate.rule.batch);
    arguments.slacks.add_if(is_held, wait.rate.rule.slack);
    arguments.until_permits.add_optional(wait.until_permit);
    arguments.step_numbers.add_optional(
        update.action.wait ? std::optional(update.action.wait->step_number) : std::nullopt);
}

/// Adds an update to the arrays of a call.
template <class Parameters>
void add_update(Parameters& arguments, const backend::job_update& update,
                const backend::pending_progress::value& progress)
{
    const backend::job_action& action = update.action;
    const core::job_fence& fence = update.lease->fence;
    const bool is_ack = action.what == action_kind::ack;
    arguments.ids.add(fence.id);
    arguments.workers.add(fence.worker_id);
    arguments.attempts.add(*fence.attempts);
    arguments.actions.add(holds_job(action) ? "hold" : backend::name_of(action.what));
    arguments.seconds.add_if(!is_ack, action.seconds);
    arguments.reasons.add_if(!is_ack, core::storable_error_text(action.error));
    const backend::retry_backoff backoff = action.backoff.value_or(backend::retry_backoff());
    arguments.delays.add_if(!is_ack,
                            (action.backoff ? backoff.policy.initial : action.delay).count());
    arguments.max_delays.add_if(action.backoff.has_value(), backoff.policy.max.count());
    arguments.randoms.add_if(action.backoff.has_value(), backoff.random);
    arguments.acked_queues.add_if(is_ack, update.lease->queue->name());
    arguments.results.add_optional(optional_view(action.result));
    arguments.result_ttls.add_if(action.result.has_value(), action.result_ttl);
    arguments.progresses.add_optional(progress ? std::optional(progress->fraction) : std::nullopt);
    arguments.progress_texts.add_optional(progress ? std::optional<std::string_view>(progress->text)
                                                   : std::nullopt);
    if constexpr (std::same_as<Parameters, parameters_with_waits>) {
        add_wait(arguments, update);
    }
}

/// Ends jobs or extends their leases. The jobs may belong to different queues.
class job_finish final : public backend::finish_operation<lease_command, backend::job_update> {
public:
    job_finish(const server_engine& engine, backend::job_updates updates,
               backend::lock_wait waiting)
        : finish_operation(std::move(updates), queue_schema(), waiting),
          result(updates_.size(), retry_outcome::stale), engine_(engine),
          extensions_(updates_.size())
    {
        for (const auto& [lease, action] : updates_) {
            progress_.push_back(lease->progress.get());
            has_waits_ = has_waits_ || action.permit_wait != nullptr || action.wait != nullptr;
            is_plain_ack_ = is_plain_ack_ && action.what == action_kind::ack && !action.result &&
                            lease->is_plain && lease->steps == nullptr;
        }
    }

    bool is_plain_ack() const noexcept override { return is_plain_ack_; }

    /// Extensions never share a call with other actions, as `_skein_finish` requires.
    const void* kind() const noexcept override
    {
        static constexpr char extension_kind = 0;
        if (!updates_.empty() && updates_.front().action.what == action_kind::extend) {
            return &extension_kind;
        }
        return &sql::queue::finish::finish;
    }

    std::size_t size() const noexcept override { return updates_.size(); }

    std::size_t bytes() const noexcept override
    {
        std::size_t sum = 0;
        for (const backend::job_update& update : updates_) {
            sum += update.action.result ? update.action.result->size() : 0;
        }
        return sum;
    }

    call encode(std::span<const std::shared_ptr<command>> commands) const override
    {
        const auto has_waits = [](const std::shared_ptr<command>& member) {
            return static_cast<const job_finish&>(*member).has_waits_;
        };
        call request;
        if (std::ranges::any_of(commands, has_waits)) {
            request = sql::queue::finish::finish_with_waits(
                arguments_for<parameters_with_waits>(commands));
        } else {
            request = sql::queue::finish::finish(
                arguments_for<sql::queue::finish::finish_parameters>(commands));
        }
        request.sources = sources_of(commands);
        return request;
    }

    void decode(rows answer) override
    {
        for (const auto& row : sql::queue::finish::finish.read(std::move(answer))) {
            result[row.number] = row.is_dead ? retry_outcome::dead : retry_outcome::waiting;
            extensions_[row.number] = {row.lease_end, row.is_stopping};
        }
    }

    void set_in_transaction(bool is_inside) noexcept override
    {
        for (const backend::job_update& update : updates_) {
            update.lease->is_in_transaction = is_inside;
        }
    }

    void committed() noexcept override
    {
        for (std::size_t index = 0; index != updates_.size(); ++index) {
            const bool is_extended = was_extended(index);
            apply_commit(updates_[index],
                         is_extended ? std::optional(extensions_[index].lease_end) : std::nullopt,
                         result[index]);
            if (is_extended) {
                backend::job_lease& lease = *updates_[index].lease;
                lease.is_stop_requested = lease.is_stop_requested || extensions_[index].is_stopping;
                lease.progress.mark_written(progress_[index]);
            }
        }
    }

    void report(runtime::event_sink& sink) const override
    {
        for (std::size_t index = 0; index != updates_.size(); ++index) {
            if (was_extended(index)) {
                continue; // heartbeats are not reported
            }
            backend::emit_outcome(sink, backend::reported_claim(*updates_[index].lease),
                                  updates_[index].action, result[index]);
        }
    }

    std::vector<retry_outcome> result;

private:
    struct extension {
        std::int64_t lease_end = 0; ///< epoch seconds
        bool is_stopping = false;
    };

    template <class Parameters>
    Parameters arguments_for(std::span<const std::shared_ptr<command>> commands) const
    {
        Parameters arguments{};
        arguments.clock = engine_.clock_argument();
        for (const std::shared_ptr<command>& member : commands) {
            const auto& finish = static_cast<const job_finish&>(*member);
            for (std::size_t index = 0; index != finish.updates_.size(); ++index) {
                add_update(arguments, finish.updates_[index], finish.progress_[index]);
            }
        }
        return arguments;
    }

    /// The sources of those who wait for the end of one of the jobs, or for room in its queue.
    static std::vector<std::string> sources_of(std::span<const std::shared_ptr<command>> commands)
    {
        std::set<std::string_view> queues;
        std::vector<std::string> sources;
        for (const std::shared_ptr<command>& member : commands) {
            for (const auto& [lease, action] : static_cast<const job_finish&>(*member).updates_) {
                const std::string& queue = lease->queue->name();
                if (action.what != action_kind::extend && queues.insert(queue).second) {
                    sources.push_back("jobs of " + queue);
                }
            }
        }
        return sources;
    }

    [[nodiscard]] bool was_extended(std::size_t index) const noexcept
    {
        return updates_[index].action.what == action_kind::extend &&
               result[index] != retry_outcome::stale;
    }

    const server_engine& engine_; ///< used only by `encode`, which the engine itself calls
    bool has_waits_ = false;
    bool is_plain_ack_ = true;
    // Both have one element for each update.
    runtime::small_vector<backend::pending_progress::value> progress_;
    runtime::small_vector<extension> extensions_;
};

} // namespace

runtime::request<std::vector<retry_outcome>> server_queue::finish(backend::job_updates&& updates,
                                                                  backend::lock_wait waiting) const
{
    return std::make_shared<job_finish>(static_cast<const server_engine&>(*engine()),
                                        std::move(updates), waiting);
}

runtime::request<std::vector<backend::lease_status>>
server_queue::check(std::vector<std::shared_ptr<backend::job_lease>> leases) const
{
    sql::queue::finish::check_leases_parameters arguments{};
    for (const std::shared_ptr<backend::job_lease>& lease : leases) {
        arguments.ids.add(lease->fence.id);
        arguments.workers.add(lease->fence.worker_id);
        arguments.attempts.add(*lease->fence.attempts);
    }
    const auto to_statuses =
        [count = leases.size()](const std::vector<sql::queue::finish::check_leases_row>& held) {
            std::vector statuses(count, backend::lease_status::lost);
            for (const auto& row : held) {
                statuses[row.number] = row.is_stopping ? backend::lease_status::stop_requested
                                                       : backend::lease_status::held;
            }
            return statuses;
        };
    const auto checking =
        make_query(queue_schema(), sql::queue::finish::check_leases(arguments), to_statuses);
    checking->checks_leases = true;
    return checking;
}

runtime::request<bool> server_queue::save_checkpoint(std::shared_ptr<backend::job_lease> lease,
                                                     std::string state) const
{
    const core::job_fence& fence = lease->fence;
    const backend::pending_progress::value progress = lease->progress.get();
    const auto save =
        make_query(queue_schema(),
                   sql::queue::finish::save_checkpoint(
                       {.id = fence.id,
                        .worker = fence.worker_id,
                        .attempt = fence.attempts,
                        .checkpoint = state,
                        .progress = progress ? std::optional(progress->fraction) : std::nullopt,
                        .progress_text = progress ? std::optional<std::string_view>(progress->text)
                                                  : std::nullopt}));
    save->on_report = [lease](runtime::event_sink& sink, bool is_saved) {
        if (!is_saved) {
            backend::emit_lease_lost(sink, backend::reported_claim(*lease), "save_checkpoint");
        }
    };
    return save;
}

} // namespace skein::postgres
