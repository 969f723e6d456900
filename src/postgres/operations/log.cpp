#include "postgres/operations/log.hpp"

#include "backend/events.hpp"
#include "core/immortal.hpp"
#include "postgres/sql/notifications.hpp"

namespace skein::postgres {

namespace {

// The statements of notifications are called and read with the types of streams.
static_assert(sql::notifications::publish_parameters::signature ==
              sql::stream::publish_parameters::signature);
static_assert(sql::notifications::publish_row::signature == sql::stream::publish_row::signature);
static_assert(sql::notifications::read_parameters::signature ==
              sql::stream::read_parameters::signature);
static_assert(sql::notifications::read_row::signature == sql::stream::read_row::signature);

template <class Parameters, class Result>
std::shared_ptr<const statement> log_statement(const query<Parameters, Result>& original)
{
    return make_statement(statement_name(original), original.text);
}

} // namespace

const log_kind& log_kind::events()
{
    static const core::immortal kind(log_kind{"stream ", log_statement(sql::stream::publish),
                                              log_statement(sql::stream::read),
                                              backend::emit_event_published});
    return *kind;
}

const log_kind& log_kind::notifications()
{
    static const core::immortal kind(
        log_kind{"channel ", log_statement(sql::notifications::publish),
                 log_statement(sql::notifications::read), backend::emit_notification_published});
    return *kind;
}

void add_entry(sql::stream::publish_parameters& arguments, const backend::new_event& entry)
{
    arguments.keys.add_optional(optional_view(entry.key));
    arguments.payloads.add(entry.payload);
    arguments.headers.add_optional(optional_view(entry.headers));
}

log_publish::log_publish(std::shared_ptr<const server_engine> server, const log_kind& kind,
                         std::string log, backend::new_events entries)
    : command(log_schema()), result(entries.size()), server_(std::move(server)), kind_(kind),
      log_(std::move(log)), source_(kind.source_of(log_)), entries_(std::move(entries))
{
}

call log_publish::encode(std::span<const std::shared_ptr<command>> commands) const
{
    sql::stream::publish_parameters arguments{};
    arguments.clock = server_->clock_argument();
    arguments.log = log_;
    for (const std::shared_ptr<command>& member : commands) {
        for (const backend::new_event& entry : static_cast<const log_publish&>(*member).entries_) {
            add_entry(arguments, entry);
        }
    }
    return sql::stream::publish.with(kind_.publish, arguments);
}

void log_publish::decode(rows row)
{
    for (const auto& published : sql::stream::publish.read(std::move(row))) {
        result[published.number] = published.id;
    }
}

void log_publish::report(runtime::event_sink& sink) const
{
    for (std::size_t index = 0; index != entries_.size(); ++index) {
        kind_.emit_published(sink, log_, result[index], entries_[index].headers);
    }
}

} // namespace skein::postgres
