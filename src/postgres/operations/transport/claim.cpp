#include "backend/events.hpp"
#include "backend/heartbeat.hpp"
#include "backend/transport.hpp"
#include "postgres/operations/claim_waiter.hpp"
#include "postgres/operations/transport/transport.hpp"
#include "postgres/sql/transport.hpp"

#include <absl/strings/str_cat.h>

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace skein::postgres {

namespace {

/// Equal for claims with the same filter.
std::string wait_key_of(const std::string& source, const backend::message_claim_request& request)
{
    const core::claim_filter& filter = request.filter;
    std::string key =
        absl::StrCat(source, " ", request.max_attempts, " ", filter.min_priority,
                     filter.or_without_key ? "+" : "", request.batch_size != 0 ? "b" : "");
    if (filter.routing_keys) {
        for (const std::string& routing_key : *filter.routing_keys) {
            key += ' ' + std::to_string(routing_key.size()) + ':' + routing_key;
        }
        key += '.'; // an empty list differs from no list
    }
    return key;
}

/// A fencing token that no other claim has. The part before its last `#` is the worker's name.
std::string new_token(const std::string& worker, const runtime::engine& engine)
{
    static std::atomic<std::uint64_t> last = 0;
    return absl::StrCat(worker, "#", engine.instance_id(), "-", ++last);
}

std::optional<array<std::string_view>> routing_keys_of(const core::claim_filter& filter)
{
    if (!filter.routing_keys) {
        return std::nullopt;
    }
    array<std::string_view> keys;
    for (const std::string& routing_key : *filter.routing_keys) {
        keys.add(routing_key);
    }
    return keys;
}

/// Waits until it can claim at least one message.
class message_claim final : public claim_waiter {
public:
    message_claim(std::shared_ptr<const server_transport> transport,
                  backend::message_claim_request request, runtime::timeout timeout)
        : claim_waiter(transport->statements->schema, timeout), transport_(std::move(transport)),
          request_(std::move(request)),
          wait_key_(wait_key_of(transport_->statements->source, request_))
    {
        result.reserve(1);
        for (std::size_t count = 0; count != request_.max_count; ++count) {
            tokens_.push_back(new_token(request_.worker, *transport_->engine()));
        }
    }

    std::vector<std::string> sources() const override { return {transport_->statements->source}; }
    const std::string& wait_key() const noexcept override { return wait_key_; }
    std::size_t size() const noexcept override { return request_.max_count; }
    call encode(std::span<const std::shared_ptr<waiter>> waiters) const override;
    bool decode(rows row) override;

    /// It skips locked groups. One that may meet crash suspects needs a call of its own.
    bool is_plain_poll(clock::wall_time /*now*/) const noexcept override
    {
        return request_.max_attempts == 0;
    }

    std::optional<duration> poll_interval() const noexcept override
    {
        return message_poll_interval;
    }

    void report(runtime::event_sink& sink) const override;

    std::vector<message> result;

private:
    template <class Parameters>
    [[nodiscard]] Parameters arguments_for(std::span<const std::shared_ptr<waiter>> waiters) const;
    [[nodiscard]] std::shared_ptr<backend::message_lease>
    make_lease(core::claimed_message claimed, const backend::suspect_gate::pass& pass) const;

    const std::shared_ptr<const server_transport> transport_;
    const backend::message_claim_request request_;
    const std::string wait_key_;
    runtime::small_vector<std::string> tokens_; ///< one for each message that it may get
    runtime::small_vector<bool> had_lapsed_;    ///< for each message of `result`
};

template <class Parameters>
Parameters message_claim::arguments_for(std::span<const std::shared_ptr<waiter>> waiters) const
{
    const core::claim_filter& filter = request_.filter;
    Parameters arguments{};
    arguments.min_priority = filter.min_priority;
    arguments.routing_keys = routing_keys_of(filter);
    arguments.or_without_key = filter.or_without_key;
    arguments.clock = transport_->clock_argument();
    for (const std::shared_ptr<waiter>& member : waiters) {
        const auto& claim = static_cast<const message_claim&>(*member);
        for (const std::string& token : claim.tokens_) {
            arguments.tokens.add(token);
            arguments.lease_lengths.add(claim.request_.visibility);
        }
    }
    return arguments;
}

call message_claim::encode(std::span<const std::shared_ptr<waiter>> waiters) const
{
    const transport_statements& statements = *transport_->statements;
    if (request_.batch_size != 0) {
        auto arguments = arguments_for<sql::transport::claim_batches_parameters>(waiters);
        for (const std::shared_ptr<waiter>& member : waiters) {
            const auto& claim = static_cast<const message_claim&>(*member);
            arguments.sizes.add(static_cast<std::int64_t>(claim.request_.batch_size));
        }
        return sql::transport::claim_batches.with(statements.claim_batches, arguments);
    }
    auto arguments = arguments_for<sql::transport::claim_parameters>(waiters);
    arguments.max_attempts = request_.max_attempts;
    arguments.may_take_suspect =
        request_.max_attempts != 0 && reserve_pass(*transport_->engine(), wait_key(), waiters);
    return sql::transport::claim.with(statements.claim, arguments);
}

bool message_claim::decode(rows row)
{
    const backend::suspect_gate::pass pass = take_pass();
    for (sql::transport::claim_row& found : sql::transport::claim.read(std::move(row))) {
        core::claimed_message claimed{
            .fence = {found.seq, std::move(found.group_id), tokens_[found.number]},
            .payload = std::move(found.event),
            .expires_at = found.lease_end,
            .had_lapsed = found.had_lapsed,
            .metadata = {std::move(found.headers), found.attempts},
            .routing_key = std::move(found.routing_key),
            .published_at = found.published_at};
        if (request_.batch_size != 0 && !result.empty()) {
            backend::message_lease::of(result.front())
                ->batch.push_back(backend::to_message_info(std::move(claimed)));
            continue;
        }
        had_lapsed_.push_back(claimed.had_lapsed);
        result.push_back(
            backend::message_lease::make_message(make_lease(std::move(claimed), pass)));
    }
    return !result.empty();
}

std::shared_ptr<backend::message_lease>
message_claim::make_lease(core::claimed_message claimed,
                          const backend::suspect_gate::pass& pass) const
{
    auto lease = std::make_shared<backend::message_lease>(transport_, std::move(claimed),
                                                          request_.visibility);
    if (request_.batch_size != 0) {
        lease->begin_batch();
    }
    lease->note_grant(polled_at, duration(request_.visibility));
    backend::renew_if_wanted(request_, lease);
    lease->held_since = transport_->engine()->observed_now();
    if (lease->is_crash_suspect(request_.max_attempts)) {
        lease->suspect_pass = pass;
    }
    return lease;
}

void message_claim::report(runtime::event_sink& sink) const
{
    const std::string& prefix = transport_->statements->prefix;
    for (std::size_t index = 0; index != result.size(); ++index) {
        if (had_lapsed_[index]) {
            backend::emit_lapsed(sink, prefix, backend::message_lease::of(result[index])->fence);
        }
    }
    for (const message& claimed : result) {
        backend::emit_claimed(sink, prefix, *backend::message_lease::of(claimed), request_.worker);
    }
}

} // namespace

runtime::request<std::vector<message>>
server_transport::claim(backend::message_claim_request request, runtime::timeout timeout) const
{
    return std::make_shared<message_claim>(self(), std::move(request), timeout);
}

} // namespace skein::postgres
