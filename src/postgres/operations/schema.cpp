#include "postgres/operations/schema.hpp"

#include "api/arguments/common.hpp"
#include "core/immortal.hpp"
#include "core/message.hpp"
#include "postgres/operations/transport/transport.hpp"
#include "postgres/sql/functions/interface/enqueue.hpp"
#include "postgres/sql/functions/interface/leases.hpp"
#include "postgres/sql/functions/interface/locks.hpp"
#include "postgres/sql/functions/interface/logs.hpp"
#include "postgres/sql/functions/interface/rate_limits.hpp"
#include "postgres/sql/functions/interface/schedules.hpp"
#include "postgres/sql/functions/interface/settings.hpp"
#include "postgres/sql/functions/interface/states.hpp"
#include "postgres/sql/functions/locks/locks.hpp"
#include "postgres/sql/functions/logs/events.hpp"
#include "postgres/sql/functions/logs/notifications.hpp"
#include "postgres/sql/functions/queues/admission.hpp"
#include "postgres/sql/functions/queues/capacity.hpp"
#include "postgres/sql/functions/queues/claim.hpp"
#include "postgres/sql/functions/queues/control.hpp"
#include "postgres/sql/functions/queues/dead_letters.hpp"
#include "postgres/sql/functions/queues/death_notices.hpp"
#include "postgres/sql/functions/queues/dependencies.hpp"
#include "postgres/sql/functions/queues/due_times.hpp"
#include "postgres/sql/functions/queues/enqueue.hpp"
#include "postgres/sql/functions/queues/finish.hpp"
#include "postgres/sql/functions/queues/forecast.hpp"
#include "postgres/sql/functions/queues/future_times.hpp"
#include "postgres/sql/functions/queues/inspect.hpp"
#include "postgres/sql/functions/queues/keys.hpp"
#include "postgres/sql/functions/queues/leases.hpp"
#include "postgres/sql/functions/queues/low_watermarks.hpp"
#include "postgres/sql/functions/queues/move.hpp"
#include "postgres/sql/functions/queues/newest_rows.hpp"
#include "postgres/sql/functions/queues/passed_jobs.hpp"
#include "postgres/sql/functions/queues/permits.hpp"
#include "postgres/sql/functions/queues/places.hpp"
#include "postgres/sql/functions/queues/plain_claim.hpp"
#include "postgres/sql/functions/queues/preparation.hpp"
#include "postgres/sql/functions/queues/repair.hpp"
#include "postgres/sql/functions/queues/results.hpp"
#include "postgres/sql/functions/queues/reviews.hpp"
#include "postgres/sql/functions/queues/settings.hpp"
#include "postgres/sql/functions/queues/signals.hpp"
#include "postgres/sql/functions/queues/slot_requests.hpp"
#include "postgres/sql/functions/queues/slots.hpp"
#include "postgres/sql/functions/queues/steps.hpp"
#include "postgres/sql/functions/queues/sweep.hpp"
#include "postgres/sql/functions/queues/turns.hpp"
#include "postgres/sql/functions/queues/usage.hpp"
#include "postgres/sql/functions/queues/waiting_lists.hpp"
#include "postgres/sql/functions/rate_limits/rate_limits.hpp"
#include "postgres/sql/functions/schedules/cron.hpp"
#include "postgres/sql/functions/schedules/schedules.hpp"
#include "postgres/sql/functions/transport/claim.hpp"
#include "postgres/sql/functions/transport/finish.hpp"
#include "postgres/sql/functions/transport/low_watermarks.hpp"
#include "postgres/sql/functions/transport/publish.hpp"
#include "postgres/sql/lock.hpp"
#include "postgres/sql/queue/finish.hpp"
#include "postgres/sql/tables/jobs.hpp"
#include "postgres/sql/tables/keys.hpp"
#include "postgres/sql/tables/locks.hpp"
#include "postgres/sql/tables/logs.hpp"
#include "postgres/sql/tables/rate_limits.hpp"
#include "postgres/sql/tables/schedules.hpp"
#include "postgres/sql/tables/settings.hpp"
#include "postgres/sql/tables/transport.hpp"
#include "postgres/sql/tables/workflows.hpp"
#include "postgres/sql/transaction.hpp"
#include "postgres/sql/transport.hpp"

#include <skein/postgres/schema_text.hpp>

#include <string_view>

namespace skein::postgres {

namespace {

// The module of a transport is named like "transport harel_".
constexpr std::string_view transport_module_start = "transport ";

constexpr double renewal_seconds = duration(runtime::lease_grace::length).count();

/// Appends statements to a block of PL/pgSQL, where a query whose rows are unused is a PERFORM.
void append_statements(std::string& block, std::vector<std::string> statements)
{
    constexpr std::string_view select = "SELECT ";
    for (std::string& text : statements) {
        if (text.starts_with(select)) {
            text.replace(0, select.size(), "PERFORM ");
        }
        block.append(text).append(";\n\n");
    }
}

call encode_job_renewal(const schema_module& /*self*/, std::optional<double> clock,
                        const runtime::lease_renewal& renewal)
{
    return sql::queue::finish::renew_lapsed.unprepared({.clock = clock,
                                                        .look_back = renewal.look_back.count(),
                                                        .length = renewal_seconds,
                                                        .step = renewal.step.count()});
}

call encode_lock_renewal(const schema_module& /*self*/, std::optional<double> clock,
                         const runtime::lease_renewal& renewal)
{
    return sql::lock::renew_lapsed.unprepared({.clock = clock,
                                               .look_back = renewal.look_back.count(),
                                               .length = renewal_seconds,
                                               .step = renewal.step.count(),
                                               .includes_locks = renewal.includes_locks});
}

call encode_message_renewal(const schema_module& self, std::optional<double> clock,
                            const runtime::lease_renewal& renewal)
{
    return prefixed_call(sql::transport::renew_lapsed, self.prefix,
                         {.clock = clock,
                          .look_back = renewal.look_back.count(),
                          .length = renewal_seconds,
                          .step = renewal.step.count()});
}

} // namespace

const shared_module& queue_schema()
{
    namespace functions = sql::functions::queues;
    static const core::immortal queues(make_module(
        {.name = "queues",
         .tables = {sql::tables::jobs::statements, sql::tables::keys::statements,
                    sql::tables::settings::statements, sql::tables::workflows::statements},
         // A function in the language SQL must come after those that it calls.
         .functions = {functions::newest_rows::statements,
                       functions::admission::statements,
                       functions::capacity::statements,
                       functions::claim::statements,
                       functions::control::statements,
                       functions::dead_letters::statements,
                       functions::death_notices::statements,
                       functions::dependencies::statements,
                       functions::due_times::statements,
                       functions::enqueue::statements,
                       functions::finish::statements,
                       functions::inspect::statements,
                       functions::keys::statements,
                       functions::leases::statements,
                       functions::low_watermarks::statements,
                       functions::move::statements,
                       functions::passed_jobs::statements,
                       functions::permits::statements,
                       functions::places::statements,
                       functions::plain_claim::statements,
                       functions::preparation::statements,
                       functions::repair::statements,
                       functions::results::statements,
                       functions::reviews::statements,
                       functions::settings::statements,
                       functions::signals::statements,
                       functions::slot_requests::statements,
                       functions::slots::statements,
                       functions::steps::statements,
                       functions::sweep::statements,
                       functions::turns::statements,
                       functions::usage::statements,
                       functions::waiting_lists::statements,
                       functions::forecast::statements,
                       functions::future_times::statements,
                       sql::functions::interface::enqueue::statements,
                       sql::functions::interface::leases::statements,
                       sql::functions::interface::settings::statements,
                       sql::functions::interface::states::statements},
         .encode_renewal = encode_job_renewal}));
    return *queues;
}

const shared_module& lock_schema()
{
    static const core::immortal locks(
        make_module({.name = "locks",
                     .tables = {sql::tables::locks::statements},
                     .functions = {sql::functions::locks::locks::statements,
                                   sql::functions::interface::locks::statements},
                     .encode_renewal = encode_lock_renewal}));
    return *locks;
}

const shared_module& rate_limit_schema()
{
    static const core::immortal rate_limits(
        make_module({.name = "rate limits",
                     .tables = {sql::tables::rate_limits::statements},
                     .functions = {sql::functions::rate_limits::rate_limits::statements,
                                   sql::functions::interface::rate_limits::statements}}));
    return *rate_limits;
}

const shared_module& schedule_schema()
{
    static const core::immortal schedules(
        make_module({.name = "schedules",
                     .tables = {sql::tables::schedules::statements},
                     .functions = {sql::functions::schedules::cron::statements,
                                   sql::functions::schedules::schedules::statements,
                                   sql::functions::interface::schedules::statements},
                     .base = queue_schema()}));
    return *schedules;
}

const shared_module& log_schema()
{
    namespace functions = sql::functions::logs;
    static const core::immortal logs(make_module(
        {.name = "logs",
         .tables = {sql::tables::logs::statements},
         .functions = {functions::events::statements, functions::notifications::statements,
                       sql::functions::interface::logs::statements}}));
    return *logs;
}

shared_module transport_schema(const std::string& prefix)
{
    namespace functions = sql::functions::transport;
    return make_module(
        {.name = std::string(transport_module_start) + prefix + '_',
         .tables = {sql::tables::transport::statements},
         .functions = {functions::claim::statements, functions::finish::statements,
                       functions::low_watermarks::statements, functions::publish::statements},
         .prefix = prefix,
         .encode_renewal = encode_message_renewal});
}

std::vector<shared_module> schema_modules(const std::vector<std::string>& prefixes)
{
    std::vector<shared_module> modules{common_schema(),     queue_schema(),    lock_schema(),
                                       rate_limit_schema(), schedule_schema(), log_schema()};
    for (const std::string& prefix : prefixes) {
        modules.push_back(transport_schema(prefix));
    }
    return modules;
}

shared_module find_schema_module(const std::string& name)
{
    if (name.starts_with(transport_module_start) && name.ends_with('_')) {
        const std::size_t start = transport_module_start.size();
        const std::string prefix = name.substr(start, name.size() - start - 1);
        // The name is stored data, and the prefix becomes a part of SQL statements.
        return core::is_prefix(prefix) ? transport_schema(prefix) : nullptr;
    }
    for (const shared_module& candidate : schema_modules({})) {
        if (candidate->name == name) {
            return candidate;
        }
    }
    return nullptr;
}

std::string v1_0::schema_text(const std::vector<std::string_view>& prefixes)
{
    std::vector<std::string> checked;
    checked.reserve(prefixes.size());
    for (const std::string_view prefix : prefixes) {
        checked.push_back(arguments::checked([&] { return core::checked_prefix(prefix); }));
    }
    // As one statement, the script is atomic even in a tool that goes on after an error.
    std::string text = "DO $skein$\nBEGIN\n\n";
    append_statements(text, installation_prologue());
    append_statements(text, installation_statements(schema_modules(checked)));
    // The user's own migrations may follow in the same transaction.
    append_statements(text, {std::string(sql::transaction::restore_user_path.text)});
    return text + "END $skein$;\n";
}

} // namespace skein::postgres
