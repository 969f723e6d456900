// A service whose handlers run in a random order, and whose context may end after any of them.

#include "postgres/postgres_fixture.hpp"
#include "support/asio.hpp"
#include "support/effort.hpp"
#include "support/random_executor.hpp"
#include "support/temporary_directory.hpp"

#include <algorithm>
#include <any>
#include <array>
#include <limits>
#include <memory>
#include <set>
#include <stop_token>
#include <string>

namespace {

using namespace skein;

/// What a service uses, under a name of its own, and what it was told.
struct service {
    static constexpr std::size_t job_count = 3;

    template <class Database>
    service(const Database& db, const std::string& its_name)
        : owner(db), name(its_name), jobs(db.queue(name)), messages(db.transport()),
          events(db.stream(name)), lock(db.lock(name))
    {
    }

    std::any owner; ///< keeps the database open
    std::string name;
    queue jobs;
    transport messages;
    stream events;
    named_lock lock;
    std::set<std::string> enqueued;
    std::multiset<std::string> handled;
    std::stop_source stopper;
    int ended = 0;
};

asio::awaitable<void> produce(service* at)
{
    for (std::size_t index = 0; index != service::job_count; ++index) {
        const std::string payload = std::to_string(index);
        co_await at->jobs.enqueue(payload);
        at->enqueued.insert(payload);
    }
    const publish_options routed{.routing_key = at->name};
    co_await at->messages.publish(at->name, "1", routed);
}

asio::awaitable<void> handle_job(service* at, std::string payload)
{
    co_await at->events.publish(payload);
    at->handled.insert(payload);
    if (at->handled.size() == service::job_count) {
        at->stopper.request_stop();
    }
}

asio::awaitable<void> work_on_jobs(service* at)
{
    const auto handler = [at](std::string_view text) { return handle_job(at, std::string(text)); };
    const worker_options two{.concurrency = 2};
    return skein::run(at->jobs, handler, two, at->stopper.get_token());
}

asio::awaitable<void> take_message_under_lock(service* at)
{
    const lock_guard guard = co_await at->lock.acquire();
    const message_claim_options routed{.routing = {.keys = {at->name}}};
    message held = co_await at->messages.claim(routed);
    const bool is_ours = co_await held.ack();
    EXPECT_TRUE(is_ours);
}

asio::awaitable<void> follow_events(service* at)
{
    consumer reader = co_await at->events.consumer("reader");
    for (std::size_t iteration = 0; iteration != service::job_count; ++iteration) {
        const stream_event event = co_await reader.next();
        EXPECT_EQ(event.payload.size(), 1U);
    }
}

enum class home { own_thread, callers_executor, server };

class AnyOrder : public ::testing::TestWithParam<home> {
protected:
    static constexpr int all_handlers = std::numeric_limits<int>::max();

    /// Ends the context after `max_handlers` handlers at the latest. Returns whether the service
    /// was done.
    bool serve(unsigned seed, int max_handlers)
    {
        const std::string name = "run " + std::to_string(++runs_);
        auto context = std::make_unique<asio::io_context>();
        const asio::any_io_executor any = support::random_executor(*context, seed);
        service at = GetParam() == home::server       ? service(open_server(any), name)
                     : GetParam() == home::own_thread ? service(database(path_, quick_), name)
                                                      : service(database(any, path_, quick_), name);
        const auto parts = {produce, work_on_jobs, take_message_under_lock, follow_events};
        for (const auto part : parts) {
            asio::co_spawn(any, part(&at), [&at](const std::exception_ptr& failure) {
                EXPECT_FALSE(failure);
                ++at.ended;
            });
        }
        {
            const auto open = asio::make_work_guard(*context);
            for (int count = 0; count != max_handlers && at.ended != std::ssize(parts); ++count) {
                context->run_one();
            }
        }
        if (seed % 2 == 0) {
            at.owner.reset(); // or else the database outlives its context
        }
        context.reset();
        expect_no_job_lost(at);
        return at.ended == std::ssize(parts);
    }

private:
    void expect_no_job_lost(const service& at) const
    {
        const service again =
            GetParam() == home::server
                ? service(postgres::open(server_, {.postgres = {.schema = schema_}}), at.name)
                : service(database(path_, quick_), at.name);
        std::multiset<std::string> known = at.handled;
        for (const job_info& info : sync_wait(again.jobs.list())) {
            known.insert(info.payload);
        }
        EXPECT_THAT(known, ::testing::IsSupersetOf(at.enqueued));
        EXPECT_EQ(std::ranges::adjacent_find(at.handled), at.handled.end()) << "one ran twice";
    }

    [[nodiscard]] database open_server(const asio::any_io_executor& on) const
    {
        return postgres::open(on, server_, {.postgres = {.schema = schema_}});
    }

    const support::temporary_directory directory_;
    const std::filesystem::path path_ = directory_ / "test.db";
    const database_options quick_{.durability = durability::off};
    const std::string server_ = support::postgres_connection();
    const std::string schema_ = support::new_schema_name();
    int runs_ = 0;
};

TEST_P(AnyOrder, ShuffledHandlersGetAllWorkDone)
{
    for (unsigned seed = 1; seed <= support::effort(10) && !HasFailure(); ++seed) {
        SCOPED_TRACE(seed);
        EXPECT_TRUE(serve(seed, all_handlers));
    }
}

/// With enough effort, after each handler in turn.
TEST_P(AnyOrder, LosesNoJobWhereverTheContextIsDestroyed)
{
    ASSERT_TRUE(serve(1, all_handlers)); // makes the tables
    const auto patience = static_cast<int>(support::effort(8));
    for (int max_handlers = 0; !HasFailure(); max_handlers += 1 + max_handlers / patience) {
        SCOPED_TRACE(max_handlers);
        if (serve(static_cast<unsigned>(max_handlers), max_handlers)) {
            break;
        }
    }
}

INSTANTIATE_TEST_SUITE_P(, AnyOrder,
                         ::testing::Values(home::own_thread, home::callers_executor, home::server),
                         [](const auto& which) {
                             return (
                                 std::array{"OwnThread", "CallersExecutor", "Server"})[which.index];
                         });

} // namespace
