#include "process/verbs.hpp"

#include "process/sqlite/commit_if_ours.hpp"

#include <skein/skein.hpp>

#include <SQLiteCpp/Column.h>
#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>

#include <filesystem>
#include <fstream>

namespace skein::process {

namespace {

using namespace std::chrono_literals;

/// A folder that only one holder in the whole machine can have created: two holders of one group
/// would collide here.
bool enter_group(const std::filesystem::path& group)
{
    return std::filesystem::create_directory(group.string() + ".held");
}

void leave(const std::filesystem::path& group)
{
    std::filesystem::remove(group.string() + ".held");
}

/// Acknowledges, and stops every worker if this was the last message.
void finish_message(transaction& tx, const transport& from, message& done, int workers)
{
    from.ack_many(tx, {&done, 1});
    SQLite::Statement left(tx.sqlite(), "SELECT count(*) FROM harel_transport_messages");
    left.executeStep();
    if (left.getColumn(0).getInt() == 0) {
        for (int index = 0; index < workers; ++index) {
            from.publish(tx, "stop" + std::to_string(index), "stop");
        }
    }
}

/// One of several workers, which record in a directory what they get.
asio::awaitable<void> work_on_messages(arguments args)
{
    const database db(args.at(0), patient());
    const std::filesystem::path directory = args.at(1);
    const int workers = std::stoi(args.at(2));
    const transport from = db.transport();
    while (true) {
        message taken = co_await from.claim("one name for all");
        if (taken.payload() == "stop") {
            const bool is_ours = co_await taken.ack();
            say(is_ours ? "stopped" : "stale");
            co_return;
        }
        const std::filesystem::path group = directory / std::string(taken.group());
        if (!enter_group(group)) {
            say("two in ", taken.group());
        }
        std::ofstream(group.string() + ".log", std::ios::app) << taken.payload() << '\n';
        co_await pause(2ms);
        leave(group);
        const auto done = [&](transaction& tx) { finish_message(tx, from, taken, workers); };
        const bool is_ours = co_await commit_if_ours(db, done);
        say(is_ours ? "done" : "stale");
    }
}

/// Holds a message until it is killed, or until its input ends.
asio::awaitable<void> hold_message(arguments args)
{
    const database db(args.at(0), patient());
    const transport from = db.transport();
    message_claim_options options;
    options.visibility = 1h;
    const message held = co_await from.claim(options);
    say(held.payload());
    std::string line;
    std::getline(std::cin, line);
}

asio::awaitable<void> publish(arguments args)
{
    const database db(args.at(0), patient());
    const transport to = db.transport();
    for (int index = 0; index < std::stoi(args.at(1)); ++index) {
        const std::string payload = std::to_string(index);
        co_await to.publish("g", payload);
        say(payload);
    }
}

/// Opens the file together with other processes, and may find tables of an older shape.
asio::awaitable<void> claim_messages(arguments args)
{
    wait_for_the_others();
    const database db(args.at(0), patient());
    const transport from = db.transport();
    const auto claimed = co_await from.try_claim();
    say(claimed ? "claimed" : "none");
}

/// After a message with a number, publishes one with the next smaller number.
void count_down(transaction& tx, const transport& from, message& done)
{
    done.ack(tx);
    const int left = std::stoi(std::string(done.payload()));
    if (left > 0) {
        from.publish(tx, done.group(), std::to_string(left - 1));
    }
}

/// A worker with a name and a lease length, beside those that use the extension: see
/// extension/hosts/kills.py.
asio::awaitable<void> count_down(arguments args)
{
    const database db(args.at(0), patient());
    const std::string name = args.at(1);
    const transport from = db.transport({.visibility = duration{std::stod(args.at(2))}});
    while (true) {
        message taken = co_await from.claim(name);
        co_await pause(5ms);
        const auto end = [&](transaction& tx) { count_down(tx, from, taken); };
        bool is_ours = true;
        try {
            co_await db.transaction(end);
        } catch (const error& failure) {
            if (failure.code() != errc::lease_lost) {
                throw;
            }
            is_ours = false;
        }
        say(is_ours ? "done " : "stale ", taken.seq());
    }
}

} // namespace

verbs transport_verbs()
{
    return {{"transport.work", work_on_messages},
            {"transport.hold", hold_message},
            {"transport.publish", publish},
            {"transport.claim", claim_messages},
            {"transport.count_down", count_down}};
}

} // namespace skein::process
