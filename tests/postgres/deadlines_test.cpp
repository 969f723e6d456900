// Servers that stop answering, or stop being the primary.

#include "postgres/own_server.hpp"
#include "postgres/postgres_fixture.hpp"
#include "support/asio.hpp"
#include "support/operation.hpp"
#include "support/run_coroutine.hpp"

#include <skein/testing/manual_clock.hpp>

#include <atomic>
#include <csignal>
#include <future>
#include <sstream>
#include <stop_token>

namespace {

using namespace std::chrono_literals;
using namespace skein;

/// Stops the server processes of a database's connections, until it is destroyed.
class frozen_backends {
public:
    frozen_backends(const support::plain_server_connection& observer,
                    const std::string& application)
    {
        std::istringstream list(
            observer.sql("SELECT string_agg(pid::text, ' ') FROM pg_stat_activity"
                         " WHERE application_name = '" +
                         application + "'"));
        for (int process = 0; list >> process;) {
            processes_.push_back(process);
            ::kill(process, SIGSTOP);
        }
    }
    frozen_backends(const frozen_backends&) = delete;
    frozen_backends& operator=(const frozen_backends&) = delete;

    ~frozen_backends()
    {
        for (const int process : processes_) {
            ::kill(process, SIGCONT);
        }
    }

private:
    std::vector<int> processes_;
};

/// On a server of its own, since a stopped process may hold a lock that all others need.
class PostgresSilence : protected support::own_server, public support::postgres_fixture {
protected:
    PostgresSilence() : postgres_fixture(connection()) { sync_wait(db_.queue("q").enqueue("0")); }

    [[nodiscard]] database open_with(duration timeout) const
    {
        return postgres::open(server_ + " application_name=frozen",
                              {.postgres = {.schema = schema_, .timeout = timeout}});
    }
};

TEST_F(PostgresSilence, EndsACallAndTheNextOneConnectsAgain)
{
    const database db = open_with(5s);
    const queue jobs = db.queue("q");
    sync_wait(jobs.counts());
    const frozen_backends frozen(other_, "frozen");
    const error failure = support::error_of(jobs.enqueue("1"));
    EXPECT_THAT(failure.what(), ::testing::HasSubstr("silent"));
    EXPECT_TRUE(failure.code() == errc::outcome_unknown || failure.code() == errc::unavailable);
    EXPECT_TRUE(sync_wait(jobs.enqueue("2")).is_created());
}

TEST_F(PostgresSilence, EndsATransaction)
{
    const database db = open_with(5s);
    std::optional<frozen_backends> frozen;
    const auto work = [&](transaction& tx) {
        db.queue("q").enqueue(tx, "1");
        frozen.emplace(other_, "frozen");
    };
    EXPECT_EQ(support::error_of(db.transaction(work)).code(), errc::outcome_unknown);
}

/// The timeout is longer than the test may take.
TEST_F(PostgresSilence, KeepsNoWorkerFromStopping)
{
    const database db = open_with(1h);
    const queue jobs = db.queue("q");
    std::stop_source stopper;
    std::optional<frozen_backends> frozen;
    const auto handle = [&](job&) -> asio::awaitable<void> {
        frozen.emplace(other_, "frozen");
        stopper.request_stop();
        co_return;
    };
    sync_wait(run(jobs, handle, {.concurrency = 2, .soft_deadline = 0.1s, .hard_deadline = 0.2s},
                  stopper.get_token()));
    frozen.reset();
}

TEST_F(PostgresSilence, LetsAClaimBeCancelledAndLosesNoJob)
{
    const database db = open_with(1h);
    const queue jobs = db.queue("q");
    sync_wait(jobs.counts());
    sync_wait(jobs.sweep_expired());
    {
        const frozen_backends frozen(other_, "frozen");
        asio::io_context context;
        support::operation claim(context, jobs.claim());
        context.poll();
        std::this_thread::sleep_for(100ms); // most likely it is sent by now; nothing shows that
        claim.cancel();
        support::run_until(context, [&] { return claim.is_done(); });
        EXPECT_EQ(claim.error(), support::operation_aborted);
    }
    EXPECT_EQ(sync_wait(db_.queue("q").claim()).payload(), "0");
}

TEST_F(PostgresSilence, ServerThatIsDownDelaysNeitherAStopNorClosing)
{
    const database db = open_with(1h);
    kill();
    std::stop_source stopper;
    const auto handle = [](job&) -> asio::awaitable<void> { co_return; };
    std::jthread worker([&] { sync_wait(run(db.queue("q"), handle, {}, stopper.get_token())); });
    EXPECT_EQ(support::error_of(db.ping(100ms)).code(), errc::unavailable);
    stopper.request_stop();
    worker.join();
    sync_wait(db.close());
}

/// A primary with a standby.
class PostgresSwitchover : public ::testing::Test {
protected:
    PostgresSwitchover()
    {
        const database db = postgres::open(primary_.connection());
        sync_wait(db.queue("q").enqueue("0"));
        sync_wait(db.stream("t").publish("0"));
        standby_.emplace(support::own_server::started_by{"standby", primary_.file()});
    }

    [[nodiscard]] std::string both_hosts() const
    {
        const std::string first = primary_.connection();
        return first.substr(0, first.find(' ')) + ',' + standby_->connection().substr(5) +
               " target_session_attrs=read-write";
    }

    [[nodiscard]] bool has_listener(const support::own_server& server) const
    {
        return support::plain_server_connection(server.connection())
                   .sql("SELECT count(*) FROM pg_stat_activity"
                        " WHERE query ~ '_skein_watch_wakes' AND state = 'idle'") != "0";
    }

    const support::own_server primary_;
    std::optional<support::own_server> standby_;
};

TEST_F(PostgresSwitchover, LeavesAPrimaryThatIsDemoted)
{
    const database db = postgres::open(both_hosts());
    const queue jobs = db.queue("q");
    const auto enqueue = [&](transaction& tx) { jobs.enqueue(tx, "1"); };
    sync_wait(db.transaction(enqueue));
    EXPECT_FALSE(sync_wait(db.queue("empty").claim_within(1ms)));
    support::wait_until([&] { return has_listener(primary_); });

    const support::plain_server_connection admin(primary_.connection());
    admin.sql("ALTER SYSTEM SET default_transaction_read_only = on");
    admin.sql("SELECT pg_reload_conf()");
    support::wait_until([&] { return admin.sql("SHOW default_transaction_read_only") == "on"; });
    standby_->promote();

    sync_wait(db.transaction(enqueue));
    const std::int64_t id = sync_wait(jobs.enqueue("2")).id;
    EXPECT_TRUE(sync_wait(postgres::open(standby_->connection()).find_job(id)));
    support::wait_until([&] { return has_listener(*standby_); });
}

TEST_F(PostgresSwitchover, ListensOnceItsStandbyIsPromoted)
{
    std::atomic<bool> was_refused = false;
    const auto log = [&](log_level, std::string_view line) {
        was_refused = was_refused || line.starts_with("cannot listen") ||
                      line.find(" cannot listen") != std::string_view::npos;
    };
    const database db = postgres::open(standby_->connection(), {.log = log});
    const error refusal = support::error_of(db.queue("q").try_claim());
    EXPECT_EQ(refusal.code(), errc::unavailable);
    EXPECT_EQ(refusal.sqlstate(), "25006");
    asio::thread_pool thread(1);
    auto claiming = asio::co_spawn(thread, db.queue("q").claim_within(forever), asio::use_future);
    support::wait_until([&] { return was_refused.load(); });
    standby_->promote();
    support::wait_until([&] { return has_listener(*standby_); });
    EXPECT_TRUE(claiming.get());
}

TEST_F(PostgresSwitchover, PlainLoopOutlastsAServerThatIsReadOnlyForAWhile)
{
    std::atomic<int> retries = 0;
    const auto log = [&](log_level, std::string_view line) {
        retries += line.find("tried again") != line.npos || line.find("trying again") != line.npos;
    };
    const database db =
        postgres::open(primary_.connection(), {.log = log, .postgres = {.timeout = 500ms}});
    sync_wait(db.transport().publish("g", "1"));
    job held = sync_wait(db.queue("q").claim());
    const support::plain_server_connection admin(primary_.connection());
    const auto set_read_only = [&](const std::string& value) {
        admin.sql("ALTER SYSTEM SET default_transaction_read_only = " + value);
        admin.sql("SELECT pg_reload_conf()");
        support::wait_until(
            [&] { return admin.sql("SHOW default_transaction_read_only") == value; });
    };
    set_read_only("on");
    const auto enqueue = [&](transaction& tx) { db.queue("q").enqueue(tx, "1"); };
    EXPECT_EQ(support::error_of(db.transaction(enqueue)).code(), errc::unavailable);

    asio::thread_pool thread(1);
    auto acking = asio::co_spawn(thread, held.ack(), asio::use_future);
    auto claiming = asio::co_spawn(thread, db.transport().claim(), asio::use_future);
    support::wait_until(
        [&] { return retries >= 4 || claiming.wait_for(0s) == std::future_status::ready; });
    set_read_only("off");
    EXPECT_TRUE(acking.get());
    EXPECT_EQ(claiming.get().payload(), "1");
}

} // namespace
