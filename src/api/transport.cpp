#include "backend/transport.hpp"
#include "api/arguments/common.hpp"
#include "api/arguments/messages.hpp"
#include "api/bulk.hpp"
#include "api/claim_by_key.hpp"
#include "api/hand_out.hpp"
#include "api/leases.hpp"
#include "backend/local_state.hpp"
#include "runtime/await.hpp"
#include "runtime/operation.hpp"
#include "runtime/time.hpp"
#include "runtime/wait.hpp"

#include <skein/error.hpp>
#include <skein/transport.hpp>

#include <string>
#include <utility>

namespace skein::inline v1_0 {

namespace {

template <class Convert, class MakeRequest>
auto claim_with(const std::shared_ptr<const backend::transport>& source, std::string_view worker,
                std::optional<duration> limit, MakeRequest make_request)
{
    return runtime::await_verb(source->engine(), [&] {
        using hand_out = api::hand_out<backend::message_lease, backend::transport, Convert>;
        backend::message_claim_request request = make_request();
        const auto timeout = limit ? arguments::checked_timeout(*limit) : runtime::timeout();
        if (backend::selects_by_key(request.filter) && !timeout.is_immediate()) {
            return api::claim_by_key(source, std::move(request), timeout,
                                     hand_out(*source, worker));
        }
        auto make_claim = [source, request = std::move(request)](runtime::timeout time_left) {
            return source->claim(request, time_left);
        };
        return runtime::await_wait(source->engine(), timeout, std::move(make_claim),
                                   hand_out(*source, worker));
    });
}

template <class Convert>
auto claim_messages(const std::shared_ptr<const backend::transport>& source, std::size_t max_count,
                    const message_claim_options& options, std::optional<duration> limit)
{
    return claim_with<Convert>(source, options.worker, limit, [&] {
        return arguments::checked_claim(*source, max_count, options);
    });
}

/// A conversion like `runtime::one_or_none` or, if `Result` is no optional, `runtime::only_one`.
template <class Result>
struct to_batch {
    Result operator()(std::vector<message>&& claimed) const noexcept
    {
        return claimed.empty() ? Result()
                               : backend::message_lease::make_batch(std::move(claimed.front()));
    }
};

template <class Result>
auto claim_one_batch(const std::shared_ptr<const backend::transport>& source, std::size_t max_count,
                     const message_claim_options& options, std::optional<duration> limit)
{
    return claim_with<to_batch<Result>>(source, options.worker, limit, [&] {
        backend::message_claim_request request =
            arguments::checked_claim(*source, max_count, options);
        request.batch_size = std::exchange(request.max_count, 1);
        return request;
    });
}

using publication = runtime::request<std::vector<published_message>>;

/// Throws `errc::invalid_argument` and `errc::payload_too_large`.
publication publish_request(const backend::transport& transport, std::string_view group,
                            const new_payload& payload, const publish_options& options)
{
    std::string encoded;
    return transport.publish(arguments::checked_messages(group, payload.text(encoded), options,
                                                         transport.has_fair_turns(),
                                                         transport.engine()->length_limit()));
}

publication publish_request(const backend::transport& transport, range_of<new_message> messages)
{
    return transport.publish(arguments::checked_messages(messages, transport.has_fair_turns(),
                                                         transport.engine()->length_limit()));
}

/// Throws `errc::invalid_argument` for an empty handle or a message of another database.
backend::message_updates acks_of(const backend::transport& transport,
                                 std::span<const message> messages)
{
    backend::message_updates updates;
    updates.reserve(messages.size());
    for (const message& message : messages) {
        const std::shared_ptr<backend::message_lease>& lease = backend::message_lease::of(message);
        if (lease == nullptr || lease->transport->engine() != transport.engine()) {
            throw error(errc::invalid_argument,
                        "messages: element " + std::to_string(updates.size()) +
                            (lease == nullptr ? " is empty" : " belongs to another database") +
                            "; pass only messages that were claimed from this database");
        }
        updates.push_back({lease, arguments::message_actions::ack()});
        updates.back().action.is_holders_decision = true;
    }
    return updates;
}

asio::awaitable<std::optional<message>>
to_handle(asio::awaitable<std::shared_ptr<backend::message_lease>> read)
{
    std::shared_ptr<backend::message_lease> lease = co_await std::move(read);
    if (lease == nullptr) {
        co_return std::nullopt;
    }
    lease->is_attempt_started = true; // the caller that detached it may have started
    lease->adopt_stored_end(lease->engine().read_clocks(),
                            runtime::from_epoch(lease->leased_until));
    backend::loop_workers& loops = backend::local_state::of(lease->engine()).loops;
    lease->take_slot(loops.of(*lease->transport, {}));
    co_return backend::message_lease::make_message(std::move(lease));
}

backend::group_query checked_groups(const runtime::engine& database, const group_filter& filter,
                                    const list_options& options)
{
    const auto routing_key = arguments::checked_key("routing_key", filter.routing_key);
    arguments::require_room(
        database, {},
        {{"after", options.after.value_or("")}, {"routing_key", routing_key.value_or("")}});
    if (filter.state &&
        (*filter.state < group_state::free || *filter.state > group_state::parked)) {
        throw error(errc::invalid_argument, "state: must be free, in_flight or parked");
    }
    return {.limit = arguments::checked_limit(options.limit),
            .after = std::optional<std::string>(options.after),
            .name_prefix = arguments::owned_text(database, "name_prefix", filter.name_prefix),
            .state = filter.state,
            .min_priority = filter.min_priority,
            .routing_key = std::optional<std::string>(routing_key)};
}

} // namespace

transport::transport(std::shared_ptr<const backend::transport> state) noexcept
    : database_handle(*state->engine()), state_(std::move(state))
{
}

asio::awaitable<published_message> transport::publish(std::string_view group,
                                                      const new_payload& payload,
                                                      const publish_options& options) const
{
    return runtime::await_verb(state_->engine(), runtime::only_one(),
                               [&] { return publish_request(*state_, group, payload, options); });
}

published_message transport::publish(transaction& tx, std::string_view group,
                                     const new_payload& payload,
                                     const publish_options& options) const
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        return runtime::run_in(open, *state_->engine(),
                               publish_request(*state_, group, payload, options))
            .front();
    });
}

asio::awaitable<std::vector<published_message>>
transport::publish_many(range_of<new_message> messages) const
{
    return runtime::await_verb(state_->engine(),
                               [&] { return publish_request(*state_, messages); });
}

std::vector<published_message> transport::publish_many(transaction& tx,
                                                       range_of<new_message> messages) const
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        return runtime::run_in(open, *state_->engine(), publish_request(*state_, messages));
    });
}

asio::awaitable<message> transport::claim(const message_claim_options& options) const
{
    return claim_messages<runtime::only_one>(state_, 1, options, std::nullopt);
}

asio::awaitable<message> transport::claim(std::string_view worker) const
{
    return detail::defer_errors(
        [&] { return claim({.worker = std::string(arguments::checked_short("worker", worker))}); });
}

asio::awaitable<std::optional<message>>
transport::try_claim(const message_claim_options& options) const
{
    return claim_within(duration::zero(), options);
}

asio::awaitable<std::optional<message>>
transport::claim_within(duration limit, const message_claim_options& options) const
{
    return claim_messages<runtime::one_or_none>(state_, 1, options, limit);
}

asio::awaitable<std::vector<message>>
transport::claim_many(std::size_t max_count, const message_claim_options& options) const
{
    return claim_messages<runtime::whole_result>(state_, max_count, options, std::nullopt);
}

asio::awaitable<std::vector<message>>
transport::claim_many_within(duration limit, std::size_t max_count,
                             const message_claim_options& options) const
{
    return claim_messages<runtime::whole_result>(state_, max_count, options, limit);
}

asio::awaitable<message_batch> transport::claim_batch(std::size_t max_count,
                                                      const message_claim_options& options) const
{
    return claim_one_batch<message_batch>(state_, max_count, options, std::nullopt);
}

asio::awaitable<std::optional<message_batch>>
transport::claim_batch_within(duration limit, std::size_t max_count,
                              const message_claim_options& options) const
{
    return claim_one_batch<std::optional<message_batch>>(state_, max_count, options, limit);
}

decision<std::vector<bool>> transport::ack_many(std::span<const message> messages) const
{
    return runtime::decision_verb(state_->engine(), [&] {
        return runtime::decide(
            std::make_shared<api::message_decision>(state_, acks_of(*state_, messages)),
            runtime::whole_result());
    });
}

void transport::ack_many(transaction& tx, std::span<const message> messages) const
{
    runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        api::require_leases<backend::message_lease>(
            messages,
            runtime::run_in(open, *state_->engine(), state_->finish(acks_of(*state_, messages))));
    });
}

asio::awaitable<std::optional<message>> transport::attach(const message_fence& fence) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return to_handle(runtime::await_request(
            state_->engine(), state_->attach({fence.seq(), fence.group(), fence.token()})));
    });
}

asio::awaitable<bool> transport::unpark(std::string_view group) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return state_->unpark(arguments::owned_text(*state_->engine(), "group", group));
    });
}

bool transport::unpark(transaction& tx, std::string_view group) const
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        return runtime::run_in(
            open, *state_->engine(),
            state_->unpark(arguments::owned_text(*state_->engine(), "group", group)));
    });
}

asio::awaitable<transport_counts> transport::counts() const
{
    return runtime::await_verb(state_->engine(), [&] { return state_->counts(); });
}

asio::awaitable<list_page<transport_group>> transport::groups(const group_filter& filter,
                                                              const list_options& options) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return state_->groups(checked_groups(*state_->engine(), filter, options));
    });
}

asio::awaitable<std::size_t> transport::repair() const
{
    return runtime::await_verb(state_->engine(),
                               [&] { return api::run_bulk(state_->engine(), state_->repair()); });
}

bool transport::operator==(const transport& other) const noexcept
{
    return state_->is_same_as(*other.state_);
}

} // namespace skein::inline v1_0
