#include <skein/postgres/outbox.hpp>

#include "api/arguments/common.hpp"
#include "api/arguments/jobs.hpp"
#include "api/arguments/messages.hpp"
#include "api/arguments/streams.hpp"
#include "core/message.hpp"
#include "postgres/operations/log.hpp"
#include "postgres/operations/queue/enqueue.hpp"
#include "postgres/operations/transport/publish.hpp"
#include "postgres/operations/transport/transport.hpp"
#include "postgres/sql/queue/workflows.hpp"
#include "postgres/sql/session.hpp"
#include "postgres/wire/call.hpp"
#include "postgres/wire/errors.hpp"

#include <skein/error.hpp>

#include <absl/strings/str_replace.h>

#include <libpq-fe.h>

// Writes on the user's own libpq connection, with the statements that a `database` uses.

namespace skein::postgres {

namespace {

/// Where and how an outbox writes.
struct outbox_target {
    PGconn* connection;
    std::string_view qualifier; ///< empty, or skein's schema with a dot
    bool wakes_waiters;
};

/// Runs a call of one of skein's functions, and blocks. The user's search path may lack skein's
/// schema, so the function's name is qualified.
shared_result run_qualified(const outbox_target& target, const call& request)
{
    PGconn* const connection = target.connection;
    std::string text = request.prepared->sql + ' ' +
                       absl::StrReplaceAll(std::string(sql::session::outbox_condition),
                                           {{"<wakes>", target.wakes_waiters ? "on" : "off"}});
    const std::size_t function = text.find("_skein_");
    if (target.qualifier.empty()) {
        text.insert(text.find(')', function), sql::session::outbox_anchor);
    }
    text.insert(function, target.qualifier);
    const parameter_arrays arrays(request.parameters);
    std::unique_ptr<PGresult, void (*)(PGresult*)> result(
        PQexecParams(connection, text.c_str(), arrays.count, nullptr, arrays.values.data(),
                     arrays.lengths.data(), arrays.formats.data(), 0),
        PQclear);
    if (PQresultStatus(result.get()) == PGRES_TUPLES_OK) {
        return result;
    }
    const std::exception_ptr failure =
        is_refusal(connection, result.get())
            ? std::make_exception_ptr(server_error(result.get()))
            : std::make_exception_ptr(connection_error(connection, state_of(result.get())));
    std::rethrow_exception(to_public_error(failure, "postgresql", true));
}

std::vector<enqueued_job> store_jobs(const outbox_target& target,
                                     std::span<const backend::job_request> requests)
{
    return read_enqueued(rows(run_qualified(target, enqueue_call(std::nullopt, requests))));
}

std::vector<published_message> store_messages(const outbox_target& target,
                                              const std::string& prefix,
                                              const backend::new_messages& messages)
{
    require_room_for_escapes(messages);
    const auto store =
        [&]<class Parameters, class Result>(const query<Parameters, Result>& publish) {
            Parameters parameters{};
            add_messages(parameters, messages);
            return read_published(
                rows(run_qualified(target, prefixed_call(publish, prefix, parameters))));
        };
    return has_unique_key(messages) ? store(sql::transport::publish_once)
                                    : store(sql::transport::publish);
}

/// Stores events or notifications, and returns their ids.
std::vector<std::int64_t> store_entries(const outbox_target& target, const log_kind& kind,
                                        std::string_view log, const backend::new_events& entries)
{
    sql::stream::publish_parameters parameters{};
    parameters.log = log;
    for (const backend::new_event& entry : entries) {
        add_entry(parameters, entry);
    }
    const rows result(run_qualified(target, sql::stream::publish.with(kind.publish, parameters)));
    std::vector<std::int64_t> ids;
    for (const auto& published : sql::stream::publish.read(result)) {
        ids.push_back(published.id);
    }
    return ids;
}

} // namespace

outbox::outbox(PGconn* connection, const outbox_options& options)
    : connection_(connection),
      schema_(options.schema.empty() ? "" : quote_identifier(options.schema) + '.'),
      prefix_(arguments::checked([&] { return core::checked_prefix(options.prefix); })),
      fair_turns_(options.fair_turns), wakes_waiters_(options.wakes_waiters)
{
    if (connection_ == nullptr) {
        throw error(errc::invalid_argument, "connection: null; pass an open connection");
    }
}

enqueued_job outbox::enqueue(std::string_view queue, const new_payload& payload,
                             enqueue_options options) const
{
    detail::apply_defaults(payload.kind(), options);
    std::string encoded;
    const backend::new_jobs checked =
        arguments::checked_jobs({queue, max_text_bytes}, payload.text(encoded), options);
    return store_jobs({connection_, schema_, wakes_waiters_}, checked.jobs).front();
}

std::vector<enqueued_job> outbox::enqueue_many(std::string_view queue, range_of<new_job> jobs) const
{
    const backend::new_jobs checked = arguments::checked_jobs({queue, max_text_bytes}, jobs);
    return store_jobs({connection_, schema_, wakes_waiters_}, checked.jobs);
}

bool outbox::signal(std::string_view name, const new_payload& value, time_to_live ttl) const
{
    const core::new_signal sent = arguments::checked_signal(max_text_bytes, name, value, ttl);
    const auto& send = sql::queue::workflows::send_signal;
    const rows result(run_qualified(
        {connection_, schema_, wakes_waiters_},
        send({.clock = std::nullopt, .name = sent.name, .value = sent.value, .ttl = sent.ttl})));
    return send.read(result).value_or(false);
}

published_message outbox::publish(std::string_view group, const new_payload& payload,
                                  const publish_options& options) const
{
    std::string encoded;
    return store_messages({connection_, schema_, wakes_waiters_}, prefix_,
                          arguments::checked_messages(group, payload.text(encoded), options,
                                                      fair_turns_, max_text_bytes))
        .front();
}

std::vector<published_message> outbox::publish_many(range_of<new_message> messages) const
{
    return store_messages({connection_, schema_, wakes_waiters_}, prefix_,
                          arguments::checked_messages(messages, fair_turns_, max_text_bytes));
}

std::int64_t outbox::notify(std::string_view channel, const new_payload& payload,
                            const notification_options& options) const
{
    std::string encoded;
    backend::new_events checked;
    checked.push_back(
        arguments::checked_notification(channel, payload.text(encoded), options, max_text_bytes));
    return store_entries({connection_, schema_, wakes_waiters_}, log_kind::notifications(), channel,
                         checked)
        .front();
}

std::int64_t outbox::publish_event(std::string_view topic, const new_payload& payload,
                                   const event_options& options) const
{
    std::string encoded;
    const backend::new_events checked =
        arguments::checked_events(topic, payload.text(encoded), options, max_text_bytes);
    return store_entries({connection_, schema_, wakes_waiters_}, log_kind::events(), topic, checked)
        .front();
}

std::vector<std::int64_t> outbox::publish_events(std::string_view topic,
                                                 range_of<new_event> events) const
{
    return store_entries({connection_, schema_, wakes_waiters_}, log_kind::events(), topic,
                         arguments::checked_events(topic, events, max_text_bytes));
}

} // namespace skein::postgres
