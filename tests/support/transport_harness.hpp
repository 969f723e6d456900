#pragma once

#include "support/manual_database.hpp"

#include <skein/message.hpp>
#include <skein/transport.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::support {

/// The options of a claim of the harness.
struct claim_request {
    std::string worker = "w1";
    int min_priority = 0;
    std::optional<std::vector<std::string>> routing_keys;
    std::optional<double> visibility; ///< seconds
    bool or_without_key = false;
};

[[nodiscard]] inline claim_request at_least(int priority)
{
    claim_request request;
    request.min_priority = priority;
    return request;
}

[[nodiscard]] inline claim_request of_keys(std::vector<std::string> keys, int min_priority = 0)
{
    claim_request request;
    request.routing_keys = std::move(keys);
    request.min_priority = min_priority;
    return request;
}

[[nodiscard]] inline claim_request for_seconds(double visibility)
{
    claim_request request;
    request.visibility = visibility;
    return request;
}

[[nodiscard]] inline claim_request by_worker(std::string worker, double visibility = 30)
{
    claim_request request;
    request.worker = std::move(worker);
    request.visibility = visibility;
    return request;
}

/// A claimed message, and what finishes it. The harness keeps it until its own end, so that no
/// lease is given back because a test dropped it.
struct held {
    std::string payload;
    std::string group;
    double leased_until = 0;
    std::shared_ptr<skein::message> message;
};

/// The ways to use a skein transport; all must behave the same.
enum class usage {
    by_message,         ///< messages are finished by the handles of their claims
    attached,           ///< handles are detached at once, and the claims attached again
    on_foreign_schema,  ///< another program has created the tables, and skein upgrades them
    on_external_schema, ///< the user owns the tables, created with the SQL of skein::schema
};

/// One transport, in one usage. A new one is empty and its clock stands at 100 s; leases last 30 s
/// unless a claim says otherwise.
class transport_harness {
public:
    explicit transport_harness(usage table_usage);

    void publish(std::string_view group, std::string_view payload, int priority = 0,
                 std::optional<std::string_view> routing_key = std::nullopt);

    /// From now on, groups that a publish creates queue up behind the others.
    void take_fair_turns();

    /// Claims without waiting.
    std::optional<held> claim(const claim_request& request = {});

    /// The payloads of a claim of several messages, without waiting.
    std::vector<std::string> claim_payloads(std::size_t max_count,
                                            const claim_request& request = {});

    /// The payload of such a claim, or "none".
    std::string claim_payload(const claim_request& request = {});

    /// Claims and acknowledges this many times: the payloads, "none" where there was no message.
    std::vector<std::string> serve(int count, const claim_request& request = {});

    /// A claim that waits without limit, or for at most `limit` seconds.
    operation<message> start_claim(const claim_request& request = {});
    operation<std::optional<message>> start_claim_within(double limit,
                                                         const claim_request& request = {});

    bool ack(const held& claimed);
    bool nack(const held& claimed, double delay = 0);
    bool extend(const held& claimed, double visibility);

    /// Moves the clock to this second, for the wall clock and for waiters.
    void set_time(double then);

    /// Steps only the wall clock.
    void set_wall(double then);

    /// Closes the transport and opens it again; its clock goes on.
    void reopen();

    /// What another process would have: the same messages and clock, nothing else shared.
    std::unique_ptr<transport_harness> beside();

    [[nodiscard]] manual_database& database() noexcept { return *database_; }
    [[nodiscard]] skein::transport& transport() noexcept { return *transport_; }

private:
    transport_harness(usage table_usage, manual_database& other);
    void make_transport(bool fair_turns = false);
    held hold(skein::message claimed);

    const usage usage_;
    std::unique_ptr<manual_database> database_;
    std::optional<skein::transport> transport_;
    std::vector<held> kept_;
};

/// A transport in the usage of the parameter and, if a test needs one, another beside it.
class harness_fixture : public ::testing::TestWithParam<usage> {
protected:
    /// As from another process.
    transport_harness& other()
    {
        if (!other_) {
            other_ = harness_.beside();
        }
        return *other_;
    }

    transport_harness harness_{GetParam()};
    manual_database& db_ = harness_.database();

private:
    std::unique_ptr<transport_harness> other_;
};

/// The usages of the tested engine: the harness creates the tables of other owners only in a file.
[[nodiscard]] std::vector<usage> usages();

[[nodiscard]] std::string usage_name(const ::testing::TestParamInfo<usage>& parameter);

} // namespace skein::support
