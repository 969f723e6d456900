#include "process/verbs.hpp"

#include <skein/postgres/database.hpp>
#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <asio/use_future.hpp>

#include <atomic>
#include <memory>
#include <thread>
#include <utility>

namespace skein::process {

namespace {

using namespace std::chrono_literals;
using wall_time = clock::wall_time;

wall_time at(const std::string& second)
{
    return wall_time(std::chrono::seconds{std::stoll(second)});
}

/// The machine's clock, except that the wall clock stands still until it is set.
class told_clock final : public clock {
public:
    explicit told_clock(wall_time now) : now_(now) {}

    void put(wall_time now) { now_ = now; }

    wall_time wall_now() const noexcept override { return now_; }
    std::chrono::steady_clock::time_point steady_now() const noexcept override
    {
        return machine_->steady_now();
    }
    std::unique_ptr<alarm> make_alarm(asio::any_io_executor executor) override
    {
        return machine_->make_alarm(std::move(executor));
    }

private:
    std::shared_ptr<clock> machine_ = system_clock();
    std::atomic<wall_time> now_;
};

/// Returns when everything due has been served, by whichever process.
asio::awaitable<void> wait_until_served(scheduler running, wall_time now)
{
    auto next_due = co_await running.next_due();
    while (next_due && *next_due <= now) {
        co_await pause(1ms);
        next_due = co_await running.next_due();
    }
}

/// Runs the scheduler, starting at the given second. Each line of the input is a second to set the
/// wall clock to; the answer is "served". After "run <name>" it enqueues the job of that schedule,
/// and answers with the job's id.
void serve(const scheduler& schedules, told_clock& wall)
{
    asio::io_context context; // of another thread, while this one reads
    asio::co_spawn(context, schedules.run(), rethrow);
    const auto working = asio::make_work_guard(context);
    const std::jthread worker([&] { context.run(); });

    for (std::string line; std::getline(std::cin, line);) {
        if (line.starts_with("run ")) {
            const auto made =
                asio::co_spawn(context, schedules.run_now(line.substr(4)), asio::use_future).get();
            say(made.value().id);
            continue;
        }
        wall.put(at(line));
        asio::co_spawn(context, wait_until_served(schedules, at(line)), asio::use_future).get();
        say("served");
    }
    context.stop();
}

asio::awaitable<void> serve_file(arguments given)
{
    const auto wall = std::make_shared<told_clock>(at(given.at(1)));
    const database db(given.at(0), {.durability = durability::off, .clock = wall});
    serve(db.scheduler(), *wall);
    co_return;
}

/// After the connection comes the schema.
asio::awaitable<void> serve_on_server(arguments given)
{
    const auto wall = std::make_shared<told_clock>(at(given.at(2)));
    const postgres::database db(given.at(0), {.schema = given.at(1), .clock = wall});
    serve(db.scheduler(), *wall);
    co_return;
}

} // namespace

verbs schedule_verbs()
{
    return {{"schedule.serve", serve_file}, {"schedule.serve_on_server", serve_on_server}};
}

} // namespace skein::process
