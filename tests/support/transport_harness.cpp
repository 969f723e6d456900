#include "support/transport_harness.hpp"

#include "support/plain_connection.hpp"
#include "support/tables.hpp"

#include <skein/schema.hpp>

#include <array>
#include <chrono>
#include <utility>

namespace skein::support {

namespace {

constexpr const char* foreign_schema =
    "CREATE TABLE harel_transport_messages (seq INTEGER PRIMARY KEY AUTOINCREMENT,"
    " group_id TEXT NOT NULL, event TEXT NOT NULL, locked_by TEXT, lock_expiry REAL);"
    "CREATE TABLE harel_transport_groups (group_id TEXT PRIMARY KEY,"
    " last_claimed_at REAL NOT NULL DEFAULT 0.0, priority INT NOT NULL DEFAULT 0,"
    " routing_key TEXT);"
    "CREATE INDEX harel_transport_groups_by_last_claimed"
    " ON harel_transport_groups (last_claimed_at);"
    "CREATE INDEX harel_transport_messages_by_group ON harel_transport_messages (group_id, seq);"
    "CREATE INDEX harel_transport_groups_by_routing_key"
    " ON harel_transport_groups (routing_key, last_claimed_at)";

double seconds(clock::wall_time time)
{
    return duration(time.time_since_epoch()).count();
}

clock::wall_time wall(double time)
{
    const auto whole = std::chrono::round<clock::wall_time::duration>(duration(time));
    return clock::wall_time(whole);
}

database_options database_options_for(usage table_usage)
{
    return table_usage == usage::on_external_schema ? manual_database::leaving_schema()
                                                    : manual_database::quick();
}

message_claim_options options_of(const claim_request& request)
{
    return {.worker = request.worker,
            .min_priority = request.min_priority,
            .routing = {.keys = request.routing_keys, .or_without_key = request.or_without_key},
            .visibility =
                request.visibility.transform([](double length) { return duration(length); })};
}

} // namespace

transport_harness::transport_harness(usage table_usage)
    : usage_(table_usage),
      database_(std::make_unique<manual_database>(database_options_for(table_usage)))
{
    if (usage_ == usage::on_foreign_schema) {
        plain_connection(database_->path()).sql(foreign_schema);
    }
    if (usage_ == usage::on_external_schema) {
        const plain_connection owner(database_->path());
        create(owner, {schema::tables::transport});
    }
    make_transport();
}

transport_harness::transport_harness(usage table_usage, manual_database& other)
    : usage_(table_usage),
      database_(std::make_unique<manual_database>(
          other.storage(), database_options_for(table_usage), other.clock_to_share()))
{
    make_transport();
}

void transport_harness::make_transport(bool fair_turns)
{
    transport_ = database_->database().transport({.fair_turns = fair_turns});
}

void transport_harness::take_fair_turns()
{
    make_transport(true);
}

void transport_harness::publish(std::string_view group, std::string_view payload, int priority,
                                std::optional<std::string_view> routing_key)
{
    database_->run(transport_->publish(
        group, payload,
        {.priority = priority, .routing_key = std::optional<std::string>(routing_key)}));
}

held transport_harness::hold(skein::message claimed)
{
    if (usage_ == usage::attached) {
        claimed = database_->run(transport_->attach(claimed.detach())).value();
    }
    held result;
    result.payload = claimed.payload();
    result.group = claimed.group();
    result.leased_until = seconds(claimed.leased_until());
    result.message = std::make_shared<skein::message>(std::move(claimed));
    kept_.push_back(result);
    return result;
}

std::optional<held> transport_harness::claim(const claim_request& request)
{
    std::optional<skein::message> claimed =
        database_->run(transport_->try_claim(options_of(request)));
    return claimed ? std::optional<held>(hold(*std::move(claimed))) : std::nullopt;
}

std::vector<std::string> transport_harness::claim_payloads(std::size_t max_count,
                                                           const claim_request& request)
{
    std::vector<message> claimed = database_->run(
        transport_->claim_many_within(duration::zero(), max_count, options_of(request)));
    std::vector<std::string> payloads;
    for (message& claimed_message : claimed) {
        payloads.push_back(hold(std::move(claimed_message)).payload);
    }
    return payloads;
}

std::string transport_harness::claim_payload(const claim_request& request)
{
    const std::optional<held> claimed = claim(request);
    return claimed ? claimed->payload : "none";
}

std::vector<std::string> transport_harness::serve(int count, const claim_request& request)
{
    std::vector<std::string> served;
    for (int iteration = 0; iteration < count; ++iteration) {
        const std::optional<held> claimed = claim(request);
        served.push_back(claimed ? claimed->payload : "none");
        if (claimed) {
            EXPECT_TRUE(ack(*claimed));
        }
    }
    return served;
}

operation<message> transport_harness::start_claim(const claim_request& request)
{
    auto started = database_->start(transport_->claim(options_of(request)));
    database_->settle();
    return started;
}

operation<std::optional<message>>
transport_harness::start_claim_within(double limit, const claim_request& request)
{
    auto started = database_->start(transport_->claim_within(duration(limit), options_of(request)));
    database_->settle();
    return started;
}

bool transport_harness::ack(const held& claimed)
{
    return database_->run(claimed.message->ack());
}

bool transport_harness::nack(const held& claimed, double delay)
{
    return database_->run(claimed.message->nack(duration(delay)));
}

bool transport_harness::extend(const held& claimed, double visibility)
{
    return database_->run(claimed.message->extend(duration(visibility)));
}

void transport_harness::set_time(double then)
{
    database_->clock().advance(wall(then) - database_->clock().wall_now());
    database_->settle();
}

void transport_harness::set_wall(double then)
{
    database_->clock().set_wall(wall(then));
    database_->settle();
}

void transport_harness::reopen()
{
    database_->reopen();
    make_transport();
}

std::unique_ptr<transport_harness> transport_harness::beside()
{
    return std::unique_ptr<transport_harness>(new transport_harness(usage_, *database_));
}

std::vector<usage> usages()
{
    if (tested_engine() == engine_kind::postgres) {
        return {usage::by_message, usage::attached};
    }
    return {usage::by_message, usage::attached, usage::on_foreign_schema,
            usage::on_external_schema};
}

std::string usage_name(const ::testing::TestParamInfo<usage>& parameter)
{
    constexpr std::array names{"ByMessage", "Attached", "OnForeignSchema", "OnExternalSchema"};
    return names.at(static_cast<std::size_t>(parameter.param));
}

} // namespace skein::support
