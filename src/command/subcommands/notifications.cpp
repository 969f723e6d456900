// notify and listen: the notifications of a channel.

#include "command/format/records.hpp"
#include "command/payloads.hpp"
#include "command/process/stop_signals.hpp"
#include "command/session.hpp"
#include "command/subcommands.hpp"

#include <limits>
#include <memory>

namespace skein::command {

namespace {

struct notify_arguments {
    std::string channel;
    payload_options payloads;
    skein::headers headers;
};

struct listen_arguments {
    std::string channel;
    std::size_t count = std::numeric_limits<std::size_t>::max();
};

asio::awaitable<std::vector<sent_payload>>
notify_batch(skein::database db, std::shared_ptr<const notify_arguments> args,
             std::vector<std::string> payloads)
{
    const notification_options options{.headers = args->headers};
    const skein::channel channel = db.channel(args->channel);
    const auto notify_all = [&](transaction& tx) {
        std::vector<sent_payload> receipts;
        for (const std::string& payload : payloads) {
            const std::int64_t id = channel.notify(tx, payload, options);
            receipts.push_back({std::to_string(id), json_object().add("id", id)});
        }
        return receipts;
    };
    co_return co_await db.transaction(notify_all);
}

asio::awaitable<exit_code> notify(session ctx, notify_arguments args)
{
    co_await ctx.open(intent::change); // a new database would have no listeners
    const auto shared_args = std::make_shared<const notify_arguments>(args);
    const payload_sender send = [shared_args](const skein::database& db,
                                              const std::vector<std::string>& payloads) {
        return notify_batch(db, shared_args, payloads);
    };
    co_return co_await send_payloads(ctx, args.payloads, send);
}

asio::awaitable<void> print_notifications(session ctx, skein::database db, listen_arguments args)
{
    listener inbox = co_await retry_transient([&] { return db.channel(args.channel).listen(); });
    for (std::size_t i = 0; i < args.count; ++i) {
        const notification note = co_await inbox.next();
        ctx.out.write_stored(line_of(ctx.out, note) + '\n');
    }
}

asio::awaitable<exit_code> listen(session ctx, listen_arguments args)
{
    const skein::database db = co_await ctx.open(intent::change, on_outage::wait);
    co_await until_stopped(print_notifications(ctx, db, args));
    co_return exit_code::done;
}

} // namespace

void add_notifications(const command_group& program)
{
    const auto sent = std::make_shared<notify_arguments>();
    CLI::App& notifying = program.add(
        "notify", "Send notifications to the current listeners of a channel", sent, notify);
    notifying.group("Events");
    notifying.add_option("CHANNEL", sent->channel, "The channel")->required();
    add_payloads(notifying, sent->payloads);
    add_headers(notifying, sent->headers);

    const auto listen_args = std::make_shared<listen_arguments>();
    CLI::App& listening = program.add(
        "listen", "Print the notifications of a channel as they arrive", listen_args, listen);
    listening.group("Events");
    listening.add_option("CHANNEL", listen_args->channel, "The channel")->required();
    listening.add_option("-n", listen_args->count, "Exit after printing this many")
        ->type_name("COUNT");
}

} // namespace skein::command
