#include "sqlite/operations/transport/claim.hpp"

#include "backend/events.hpp"
#include "backend/heartbeat.hpp"
#include "backend/local_state.hpp"
#include "runtime/time.hpp"
#include "sqlite/operations/transport/events.hpp"
#include "sqlite/store/transport/groups.hpp"
#include "sqlite/store/transport/messages.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace skein::sqlite::operations {

namespace {

// Limits the messages claimed in one call, which holds the write lock throughout.
constexpr std::size_t max_messages_per_call = 1000;

/// Returns a wait key that is equal only for claims that take the same messages. The length
/// precedes each key, which may contain any character.
std::string wait_key_of(const std::string& source, const backend::message_claim_request& request)
{
    const core::claim_filter& filter = request.filter;
    std::string text = source;
    if (request.max_attempts != 0) {
        text += '#' + std::to_string(request.max_attempts);
    }
    text += '/';
    text += static_cast<char>('0' + filter.min_priority);
    if (filter.routing_keys) {
        text += filter.or_without_key ? '+' : '/';
        for (const std::string& key : *filter.routing_keys) {
            text += std::to_string(key.size()) + ':' + key;
        }
    }
    return text;
}

} // namespace

claim_waiter::claim_waiter(std::shared_ptr<const file_transport> transport,
                           backend::message_claim_request&& request, runtime::timeout timeout)
    : waiter(kind::taker, timeout), transport_(std::move(transport)), request_(std::move(request)),
      wait_key_(wait_key_of(transport_->name(), request_))
{
    result.reserve(1);
}

engine::poll_result claim_waiter::poll(store::file_tables& file, clock::wall_time now)
{
    const store::schema& schema = transport_->source->schema;
    if (!file.is_current(schema)) {
        return engine::work_if(true); // the claim creates or upgrades the tables
    }
    return engine::work_if(
        store::has_claimable_group(file.to_read(schema), request_.filter, runtime::to_epoch(now)));
}

engine::serve_result claim_waiter::serve(std::span<waiter* const> waiters, engine::batch* tx)
{
    engine::batch& batch = *tx;
    // Together the waiters may ask for more than one call takes; each gets at least one.
    const std::size_t share = std::max<std::size_t>(1, max_messages_per_call / waiters.size());
    std::vector<store::claim_request> requests;
    requests.reserve(waiters.size());
    for (const waiter* member : waiters) {
        static_cast<const claim_waiter*>(member)->add_requests(share, requests);
    }
    backend::suspect_gate& gate = backend::local_state::of(*transport_->engine()).suspects;
    const runtime::steady_time now = transport_->engine()->steady_now();
    store::claim_result claimed = store::claim_messages(
        transport_->tables(batch), request_.filter, requests, runtime::to_epoch(batch.now()),
        {.max_attempts = request_.max_attempts, .may_take_one = gate.is_open(wait_key(), now)});
    if (claimed.has_freed) {
        batch.notify_waiters(*transport_->source);
    }
    emit_lapsed(batch, *transport_, claimed.messages);
    std::span<core::claimed_message> remaining(claimed.messages);
    std::size_t served = 0;
    while (!remaining.empty()) {
        auto& taker = static_cast<claim_waiter&>(*waiters[served++]);
        remaining = taker.take_share(transport_->tables(batch), share, remaining);
        for (const std::shared_ptr<backend::message_lease>& lease : taker.claimed_) {
            if (lease->is_crash_suspect(request_.max_attempts)) {
                // Until the commit, the batch owns the pass, so that a rollback opens the gate
                // again.
                batch.after_commit(
                    [lease, pass = gate.enter(wait_key(), now)] { lease->suspect_pass = pass; });
            }
        }
        if (batch.is_observed()) {
            batch.record_event([&taker](runtime::event_sink& sink) { taker.emit_claimed(sink); });
        }
    }
    return {served, claimed.is_finished};
}

/// Adds this claim's requests, no more than its share.
void claim_waiter::add_requests(std::size_t share,
                                std::vector<store::claim_request>& requests) const
{
    requests.insert(requests.end(), std::min(request_.max_count, share),
                    {request_.worker, request_.visibility});
}

/// Takes this claim's share of the claimed messages, and returns the rest.
std::span<core::claimed_message> claim_waiter::take_share(session& db, std::size_t share,
                                                          std::span<core::claimed_message> claimed)
{
    const auto taken = claimed.first(std::min({request_.max_count, share, claimed.size()}));
    claimed_.clear();
    for (core::claimed_message& message : taken) {
        auto followers = store::list_followers(db, message, request_.batch_size);
        claimed_.push_back(leases_.make(transport_, std::move(message), request_.visibility));
        if (request_.batch_size != 0) {
            claimed_.back()->begin_batch();
        }
        for (core::claimed_message& follower : followers) {
            claimed_.back()->batch.push_back(backend::to_message_info(std::move(follower)));
        }
        backend::renew_if_wanted(request_, claimed_.back());
    }
    result.reserve(claimed_.size());
    return claimed.subspan(taken.size());
}

void claim_waiter::emit_claimed(runtime::event_sink& sink) const
{
    for (const std::shared_ptr<backend::message_lease>& lease : claimed_) {
        backend::emit_claimed(sink, transport_->name(), *lease, request_.worker);
    }
}

void claim_waiter::committed() noexcept
{
    const std::optional<runtime::steady_time> held_since = transport_->engine()->observed_now();
    for (std::shared_ptr<backend::message_lease>& lease : claimed_) {
        lease->held_since = held_since;
        result.push_back(backend::message_lease::make_message(std::move(lease)));
    }
}

} // namespace skein::sqlite::operations
