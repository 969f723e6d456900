// Gives workers their leases: by a claim from one queue or from several, or by attaching to a job
// that was claimed earlier.

#include "postgres/sql/queue/claim.hpp"
#include "backend/local_state.hpp"

#include "backend/events.hpp"
#include "backend/heartbeat.hpp"
#include "postgres/engine/op.hpp"
#include "postgres/engine/query.hpp"
#include "postgres/operations/claim_waiter.hpp"
#include "postgres/operations/queue/dead_letters.hpp"
#include "postgres/operations/queue/queue.hpp"
#include "postgres/operations/scheduler.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/operations/workers.hpp"
#include "postgres/wire/escaped_text.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>

namespace skein::postgres {

namespace {

// After a plain claim without a job. Otherwise a queue that is nearly empty, or that has other jobs
// among its plain ones, would often need two claims for one job.
constexpr std::chrono::seconds pause_of_plain_claims{1};

/// Waits until it has leased at least one job.
class job_claim final : public claim_waiter {
public:
    /// `targets` is a member of `owner`.
    job_claim(std::shared_ptr<const backend::claim_source> owner, const claim_targets& targets,
              backend::job_claim_request request, runtime::timeout timeout)
        : claim_waiter(queue_schema(), timeout), owner_(std::move(owner)), targets_(targets),
          request_(std::move(request)), own_key_(request_.own_wait_key(targets_.wait_key))
    {
        result.reserve(1);
    }

    std::vector<std::string> sources() const override
    {
        std::vector<std::string> queue_sources;
        queue_sources.reserve(targets_.queues.size());
        for (const server_queue* const queue : targets_.queues) {
            queue_sources.push_back(queue->source());
        }
        return queue_sources;
    }

    const std::string& wait_key() const noexcept override
    {
        return own_key_.empty() ? targets_.wait_key : own_key_;
    }
    std::size_t size() const noexcept override { return request_.max_count; }

    bool is_plain_poll(clock::wall_time now) const noexcept override
    {
        return may_be_plain() && prepared().contains(first_queue().source(), now);
    }

    call encode(std::span<const std::shared_ptr<waiter>> waiters) const override
    {
        const auto is_plain = [this](const std::shared_ptr<waiter>& member) {
            return member->wait_key() == wait_key() && member->is_plain_poll(polled_at.wall);
        };
        return std::ranges::all_of(waiters, is_plain) ? encode_plain(waiters)
                                                      : encode_full(waiters);
    }

    bool can_share_call() const noexcept override { return targets_.queues.size() == 1; }

    bool can_join(std::span<const std::shared_ptr<waiter>> others) const noexcept override
    {
        const auto* const first = dynamic_cast<const job_claim*>(others.front().get());
        // A transaction does not skip its own locks, so two claims of a queue would get the same
        // jobs.
        const auto has_this_queue = [this](const std::shared_ptr<waiter>& other) {
            return static_cast<const job_claim&>(*other).first_queue().name() ==
                   first_queue().name();
        };
        return first != nullptr && first->request_.prefetch == request_.prefetch &&
               std::ranges::none_of(others, has_this_queue);
    }

    bool decode(rows answer) override
    {
        const backend::suspect_gate::pass pass = take_pass();
        swept_.clear();
        std::vector<sql::queue::claim::claim_row> found =
            sql::queue::claim::claim.read(std::move(answer));
        if (may_be_plain()) {
            remember_preparation(found);
        }
        for (auto& row : found) {
            if (row.dead_letters) {
                add_dead_letters(*row.dead_letters);
            }
            if (const std::optional<std::int64_t> id = row.id) {
                add_job(*id, std::move(row), pass);
            }
        }
        return !result.empty();
    }

    void committed() noexcept override { swept_.log(*owner_->engine()); }

    void report(runtime::event_sink& sink) const override
    {
        swept_.report(sink);
        for (const job& claimed : result) {
            const backend::job_lease& lease = *backend::job_lease::of(claimed);
            if (lease.had_lapsed) {
                backend::emit_lapsed(sink, backend::reported_job(lease), lease.attempt - 1);
            }
        }
        for (const job& claimed : result) {
            backend::emit_claimed(sink, *backend::job_lease::of(claimed));
        }
    }

    std::vector<job> result;

private:
    /// The waiters of one wait queue, which the server serves as one claim, and the numbers of
    /// their requests.
    struct claim_share {
        const job_claim* leader;
        std::span<const std::shared_ptr<waiter>> waiters;
        std::int64_t first_number;
        std::int64_t last_number;
    };

    /// A claim with a timeout might end after a plain claim, which cannot tell that the queue has
    /// no job. And only while a claim waits does the engine hear that a queue is woken.
    bool may_be_plain() const noexcept
    {
        return targets_.queues.size() == 1 && !request_.prefetch && !timeout().limit;
    }

    prepared_queues& prepared() const noexcept
    {
        return static_cast<server_engine&>(*owner_->engine()).prepared();
    }

    std::int64_t lease_length_in(const server_queue& queue) const noexcept
    {
        return request_.visibility.value_or(queue.settings().lease_length(request_.has_heartbeats));
    }

    call encode_plain(std::span<const std::shared_ptr<waiter>> waiters) const
    {
        sql::queue::claim::claim_plain_parameters arguments{};
        arguments.clock = first_queue().clock_argument();
        arguments.queue = first_queue().name();
        for (const std::shared_ptr<waiter>& member : waiters) {
            const auto& claim = static_cast<const job_claim&>(*member);
            claim.period_.reset();
            for (std::size_t count = 0; count != claim.size(); ++count) {
                arguments.workers.add(claim.request_.worker);
                arguments.lease_lengths.add(claim.lease_length_in(first_queue()));
            }
        }
        return sql::queue::claim::claim_plain(arguments);
    }

    call encode_full(std::span<const std::shared_ptr<waiter>> waiters) const
    {
        sql::queue::claim::claim_parameters arguments{};
        arguments.clock = first_queue().clock_argument();
        arguments.is_observed = owner_->engine()->has_observer();
        if (request_.prefetch) {
            arguments.max_bytes = request_.prefetch->max_bytes;
            arguments.spare_attempts = request_.prefetch->spare_attempts;
        }
        for (const std::shared_ptr<waiter>& member : waiters) {
            const auto& claim = static_cast<const job_claim&>(*member);
            if (claim.may_be_plain()) {
                claim.period_ = prepared().watch(claim.first_queue().source());
            }
            for (std::size_t count = 0; count != claim.size(); ++count) {
                arguments.workers.add(claim.request_.worker);
                arguments.lease_lengths.add_optional(claim.request_.visibility);
            }
        }
        for (const claim_share& share : shares_of(waiters)) {
            share.leader->add_queues(arguments, share);
        }
        return sql::queue::claim::claim(arguments);
    }

    /// Plain claims go on only while each claim gets all the jobs that it asks for, and plain ones.
    void remember_preparation(std::span<const sql::queue::claim::claim_row> found) const
    {
        const auto is_plain = [](const auto& row) { return row.id && row.plain_for; };
        if (!found.empty() && !found.front().id && found.front().plain_for) {
            prepared().exclude(first_queue().source(), polled_at.wall + pause_of_plain_claims);
        }
        if (found.size() != size() || !std::ranges::all_of(found, is_plain)) {
            prepared().forget(first_queue().source());
        } else if (const auto period = period_.lock()) {
            const auto length = std::chrono::floor<clock::wall_time::duration>(
                duration(found.front().plain_for.value_or(0)));
            *period = {polled_at.wall, polled_at.wall + length};
        }
    }

    /// The shares are sorted by queue, which is the order in which calls lock concurrency keys.
    static std::vector<claim_share> shares_of(std::span<const std::shared_ptr<waiter>> waiters)
    {
        std::vector<claim_share> shares;
        std::int64_t last_number = 0;
        for (const std::shared_ptr<waiter>& member : waiters) {
            if (shares.empty() || shares.back().leader->wait_key() != member->wait_key()) {
                shares.push_back({static_cast<const job_claim*>(member.get()),
                                  {&member, 1},
                                  last_number + 1,
                                  0});
            }
            last_number += static_cast<std::int64_t>(member->size());
            shares.back().waiters = {shares.back().waiters.data(), &member + 1};
            shares.back().last_number = last_number;
        }
        std::ranges::sort(shares, {}, [](const claim_share& share) -> const std::string& {
            return share.leader->first_queue().name();
        });
        return shares;
    }

    void add_queues(sql::queue::claim::claim_parameters& arguments, const claim_share& share) const
    {
        const std::optional<std::int64_t> max_suspects = reserve_suspects(share.waiters);
        for (const server_queue* const queue : targets_.queues) {
            arguments.queues.add(queue->name());
            arguments.visibilities.add(queue->settings().lease_length(request_.has_heartbeats));
            arguments.first_numbers.add(share.first_number);
            arguments.counts.add(share.last_number - share.first_number + 1);
            arguments.max_suspects.add_optional(max_suspects);
        }
    }

    /// How many crash suspects the waiters of one wait queue may take; `nullopt` for any number.
    std::optional<std::int64_t>
    reserve_suspects(std::span<const std::shared_ptr<waiter>> waiters) const
    {
        if (!request_.keeps_suspects_apart) {
            return std::nullopt;
        }
        // A prefetch stops before a suspect, and so needs no pass.
        runtime::engine& database = *owner_->engine();
        const bool is_open = request_.prefetch
                                 ? backend::local_state::of(database).suspects.is_open(
                                       targets_.wait_key, database.steady_now())
                                 : reserve_pass(database, targets_.wait_key, waiters);
        return is_open ? 1 : 0;
    }

    const server_queue& first_queue() const noexcept { return *targets_.queues.front(); }

    void add_dead_letters(const std::string& report)
    {
        for (const nlohmann::json& letter : nlohmann::json::parse(report)) {
            const auto text_of = [&](const char* name) {
                return unescaped(letter.at(name).get_ref<const std::string&>());
            };
            swept_.add({text_of("queue"), letter.at("id").get<std::int64_t>(), text_of("payload")},
                       letter.at("lapsed_attempt").get<std::int64_t>(), text_of("error"));
        }
    }

    void add_job(std::int64_t id, sql::queue::claim::claim_row&& row,
                 const backend::suspect_gate::pass& pass)
    {
        const server_queue& queue =
            **std::ranges::find(targets_.queues, row.queue, &server_queue::name);
        core::claimed_job claimed{.fence = {id, request_.worker, row.attempts},
                                  .payload = std::move(row.payload),
                                  .max_attempts = row.max_attempts,
                                  .claimed_at = row.claimed_at,
                                  .claim_expires_at = row.leased_until,
                                  .run_at = row.run_at,
                                  .had_lapsed = row.had_lapsed,
                                  .metadata = {std::move(row.headers), std::move(row.checkpoint),
                                               std::move(row.unique_key), std::move(row.limit_key)},
                                  .history = {row.uncounted, row.lapses}};
        const std::int64_t length = lease_length_in(queue);
        auto lease = std::make_shared<backend::job_lease>(queue.self(), std::move(claimed), length);
        lease->note_grant(polled_at, duration(length));
        backend::renew_if_wanted(request_, lease);
        lease->is_plain = row.plain_for.has_value();
        lease->held_since = queue.engine()->observed_now();
        if (lease->is_crash_suspect()) {
            lease->suspect_pass = pass;
        }
        result.push_back(backend::job_lease::make_job(std::move(lease)));
    }

    const std::shared_ptr<const backend::claim_source> owner_;
    const claim_targets& targets_;
    const backend::job_claim_request request_;
    /// Only claims with the same default length of a lease, and the same rule to stop, share a
    /// call.
    const std::string own_key_;
    swept_jobs swept_;
    /// Where the answer of the full claim that is under way is remembered.
    mutable std::weak_ptr<prepared_queues::period> period_;
};

/// Several queues of one database, in order of preference.
class server_choice final : public backend::claim_source {
public:
    explicit server_choice(std::vector<std::shared_ptr<const backend::queue>> queues)
        : claim_source(queues.front()->engine()), queues_(std::move(queues))
    {
        for (const std::shared_ptr<const backend::queue>& queue : queues_) {
            targets_.add(static_cast<const server_queue&>(*queue));
        }
    }

    std::vector<const backend::queue*> queues() const override
    {
        std::vector<const backend::queue*> members(queues_.size());
        std::ranges::transform(queues_, members.begin(),
                               [](const auto& queue) { return queue.get(); });
        return members;
    }

    runtime::request<std::vector<job>> claim(backend::job_claim_request request,
                                             runtime::timeout timeout) const override
    {
        return std::make_shared<job_claim>(shared_from_this(), targets_, std::move(request),
                                           timeout);
    }

private:
    const std::vector<std::shared_ptr<const backend::queue>> queues_;
    claim_targets targets_;
};

} // namespace

void claim_targets::add(const server_queue& queue)
{
    queues.push_back(&queue);
    // The key includes the visibility, since two handles of one queue may differ in it.
    wait_key += ' ' + std::to_string(queue.settings().visibility.value_or(-1)) + ' ' +
                std::to_string(queue.name().size()) + ':' + queue.name();
}

std::shared_ptr<const backend::worker_registry> server_queue::make_registry() const
{
    return make_worker_registry(std::static_pointer_cast<server_engine>(engine()));
}

std::shared_ptr<const backend::scheduler> server_queue::make_scheduler() const
{
    return std::make_shared<server_scheduler>(std::static_pointer_cast<server_engine>(engine()));
}

runtime::request<std::vector<job>> server_queue::claim(backend::job_claim_request request,
                                                       runtime::timeout timeout) const
{
    return std::make_shared<job_claim>(shared_from_this(), targets_, std::move(request), timeout);
}

std::shared_ptr<const backend::claim_source>
server_queue::choice(std::vector<std::shared_ptr<const backend::queue>> queues) const
{
    return std::make_shared<server_choice>(std::move(queues));
}

runtime::request<std::shared_ptr<backend::job_lease>>
server_queue::attach(core::job_fence fence) const
{
    auto lookup = sql::queue::claim::attach(
        {.queue = name_, .id = fence.id, .worker = fence.worker_id, .attempt = fence.attempts});
    const auto to_lease = [owner = self(), job_fence = std::move(fence)](
                              std::optional<sql::queue::claim::attach_row> row) {
        if (!row) {
            return std::shared_ptr<backend::job_lease>();
        }
        core::claimed_job claimed{.fence = job_fence,
                                  .payload = std::move(row->payload),
                                  .max_attempts = row->max_attempts,
                                  .claimed_at = row->claimed_at,
                                  .claim_expires_at = row->leased_until,
                                  .run_at = row->run_at,
                                  .metadata = {std::move(row->headers), std::move(row->checkpoint),
                                               std::move(row->unique_key),
                                               std::move(row->limit_key)},
                                  .history = {.uncounted = row->uncounted}};
        return std::make_shared<backend::job_lease>(owner, std::move(claimed),
                                                    owner->settings().lease_length());
    };
    return make_query(queue_schema(), std::move(lookup), to_lease);
}

} // namespace skein::postgres
