// The messages of ordered groups. A token is `<prefix>/<seq>/<locked_by>`.

#include "extension/interface/interface.hpp"

#include "core/error.hpp"
#include "extension/functions/functions.hpp"
#include "extension/host.hpp"
#include "extension/interface/arguments.hpp"
#include "sqlite/sql/transport/groups.hpp"
#include "sqlite/sql/transport/messages.hpp"
#include "sqlite/store/transport/claim.hpp"
#include "sqlite/store/transport/messages.hpp"
#include "sqlite/store/transport/publish.hpp"

#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <vector>

namespace skein::extension {

namespace {

int priority_of(const json_options& options, const char* name)
{
    const std::int64_t priority = options.number_or_null(name).value_or(0);
    core::require_priority(name, priority);
    return static_cast<int>(priority);
}

double lease_seconds_of(const json_options& options)
{
    constexpr std::int64_t default_seconds = 30;
    return core::seconds_of_length(
        options.nonnegative_seconds("visibility_s").value_or(default_seconds));
}

void publish_message(function_call& call)
{
    const json_options options(call, 2,
                               std::array{"priority", "routing_key", "fair_turns", "headers",
                                          "unique_key", "unique_period_s", "prefix"});
    const std::optional<std::string> headers = stored_headers(options.value("headers"));
    store::new_message message{.group_id =
                                   checked_name("group_id", call.text(0), core::max_group_bytes),
                               .payload = call.text(1),
                               .priority = priority_of(options, "priority"),
                               .takes_last_turn = options.flag("fair_turns"),
                               .headers = headers};
    if (options.has("routing_key")) {
        message.routing_key = checked_name("routing_key", options.text("routing_key"));
    }
    if (options.has("unique_key")) {
        message.unique_key = checked_name("unique_key", options.text("unique_key"));
    }
    if (const auto period = options.positive_seconds("unique_period_s")) {
        if (!message.unique_key) {
            throw core::invalid_argument("unique_period_s needs unique_key");
        }
        message.unique_period = core::seconds_of_length(*period);
    }
    host_connection& host = call.host();
    call.result(host.atomically_anywhere([&] {
        host.require_room(message.payload.size());
        sqlite::session& db = transport_to_write(host, prefix_of(options));
        return store::publish_message(db, message, host.read_exact_clock()).is_new;
    }));
}

/// When a lease or a delay next ends, in epoch seconds. It still holds at its very end, so the
/// result is one tick of SQLite's clock later.
std::optional<double> next_lapse(sqlite::session& db, double now)
{
    constexpr double clock_step = 0.001;
    const std::optional<double> end = sqlite::sql::transport::groups::next_lapse(db, {.now = now});
    return end ? std::optional(*end + clock_step) : std::nullopt;
}

/// Claims the first messages of `group_count` groups, each with its batch.
result_rows claim(function_call& call, std::size_t group_count, std::size_t batch_size)
{
    const json_options options(
        call, 2,
        std::array{"visibility_s", "min_priority", "routing_keys", "or_without_key", "prefix"});
    const std::vector<store::claim_request> requests(group_count,
                                                     {call.text(0), lease_seconds_of(options)});
    const core::claim_filter filter{.min_priority = priority_of(options, "min_priority"),
                                    .routing_keys = options.texts_or_null("routing_keys"),
                                    .or_without_key = options.flag("or_without_key")};
    const std::string prefix = core::checked_prefix(prefix_of(options));
    host_connection& host = call.host();
    return host.atomically(call, [&] {
        sqlite::session& db = transport_to_write(host, prefix);
        const double now = host.read_exact_clock();
        store::claim_result claimed = store::claim_messages(db, filter, requests, now);
        const bool is_drained = claimed.is_finished && claimed.messages.size() < requests.size();
        host.next_claim_at = is_drained ? next_lapse(db, now) : 0.0;
        result_rows rows;
        for (core::claimed_message& message : claimed.messages) {
            const core::message_fence& fence = message.fence;
            const std::string token =
                prefix + '/' + std::to_string(fence.seq) + '/' + fence.locked_by;
            const auto add = [&](core::claimed_message& member) {
                rows.push_back({token, fence.group_id, member.fence.seq, std::move(member.payload),
                                nullable(member.metadata.headers)});
            };
            auto followers = store::list_followers(db, message, batch_size);
            add(message);
            std::ranges::for_each(followers, add);
        }
        return rows;
    });
}

result_rows claim_messages(function_call& call)
{
    return claim(call, static_cast<std::size_t>(max_count_of(call, 1, 1)), 1);
}

result_rows claim_batch(function_call& call)
{
    return claim(call, 1, static_cast<std::size_t>(max_count_of(call, 1, 1)));
}

struct message_token {
    std::string prefix;
    std::int64_t seq = 0;
    std::string locked_by;
};

message_token parse_token(std::string_view text)
{
    const std::string token(text);
    const std::vector<std::string> parts = absl::StrSplit(token, absl::MaxSplits('/', 2));
    std::int64_t seq = 0;
    if (parts.size() != 3 || parts[2].empty() || !absl::SimpleAtoi(parts[1], &seq)) {
        throw core::invalid_argument("token must be one that skein_claim_messages has returned");
    }
    return {parts[0], seq, parts[2]};
}

/// Calls `work` with the session and the fence of the first argument, unless the message is gone.
template <class Work>
void with_token(function_call& call, Work work)
{
    const message_token token = parse_token(call.text(0));
    call.result(call.host().atomically_anywhere([&] {
        sqlite::session& db = transport_to_write(call.host(), token.prefix);
        const auto group = sqlite::sql::transport::messages::find_group_id(db, {.seq = token.seq});
        return group && work(db, core::message_fence{token.seq, *group, token.locked_by});
    }));
}

void ack_message(function_call& call)
{
    with_token(call, store::ack_message);
}

constexpr std::array nack_options{"delay_s", "error"};

/// The result refers to `options`.
store::message_failure failure_of(const json_options& options)
{
    return {core::seconds_of_length(options.seconds("delay_s").value_or(0)),
            options.has("error") ? std::string_view(options.text("error")) : ""};
}

void nack_message(function_call& call)
{
    const json_options options(call, 1, nack_options);
    const store::message_failure failure = failure_of(options);
    with_token(call, [&](sqlite::session& db, const core::message_fence& fence) {
        return store::nack_message(db, fence, failure, call.host().read_exact_clock());
    });
}

/// Reads the JSON array in the second argument, and returns the messages behind that of the token.
std::vector<std::int64_t> listed_followers(function_call& call)
{
    const std::string_view token = call.text(0);
    const json list = json::parse(call.text(1), nullptr, false);
    if (!list.is_array() || list.empty() || !std::ranges::all_of(list, &json::is_number_integer)) {
        throw core::invalid_argument("seqs must be a JSON array of the numbers of messages");
    }
    auto seqs = list.get<std::vector<std::int64_t>>();
    if (seqs.front() != parse_token(token).seq) {
        throw core::invalid_argument("seqs must begin with the first message of the batch");
    }
    seqs.erase(seqs.begin());
    return seqs;
}

void ack_batch(function_call& call)
{
    const std::vector<std::int64_t> followers = listed_followers(call);
    with_token(call, [&](sqlite::session& db, const core::message_fence& fence) {
        return store::ack_batch(db, fence, followers);
    });
}

/// The last of the listed messages is given back, and those before it are finished.
void nack_batch(function_call& call)
{
    const json_options options(call, 2, nack_options);
    const store::message_failure failure = failure_of(options);
    const std::vector<std::int64_t> followers = listed_followers(call);
    with_token(call, [&](sqlite::session& db, const core::message_fence& fence) {
        const double now = call.host().read_exact_clock();
        return followers.empty()
                   ? store::nack_message(db, fence, failure, now)
                   : store::nack_in_batch(db, fence,
                                          std::span(followers).first(followers.size() - 1),
                                          followers.back(), failure, now);
    });
}

void extend_message(function_call& call)
{
    const double seconds = lease_seconds_of({call, 1, std::array{"visibility_s"}});
    with_token(call, [&](sqlite::session& db, const core::message_fence& fence) {
        return store::extend_message(db, fence, call.host().read_exact_clock() + seconds);
    });
}

} // namespace

interface_functions message_interface()
{
    return {
        .values = {{"skein_publish_message", {"group_id", "payload"}, {"options"}, publish_message},
                   {"skein_ack_message", {"token"}, ack_message},
                   {"skein_nack_message", {"token"}, {"options"}, nack_message},
                   {"skein_ack_batch", {"token", "seqs"}, ack_batch},
                   {"skein_nack_batch", {"token", "seqs"}, {"options"}, nack_batch},
                   {"skein_extend_message", {"token"}, {"options"}, extend_message}},
        .tables = {{.name = "skein_claim_messages",
                    .parameters = {"worker", "max_count", "options"},
                    .optional_count = 2,
                    .columns = {"token", "group_id", "seq", "payload", "headers"},
                    .writes = true,
                    .run = claim_messages},
                   {.name = "skein_claim_batch",
                    .parameters = {"worker", "max_count", "options"},
                    .optional_count = 2,
                    .columns = {"token", "group_id", "seq", "payload", "headers"},
                    .writes = true,
                    .run = claim_batch}}};
}

} // namespace skein::extension
