// Waits beside transactions that are open or have an old snapshot. None may lose a wake-up.

#include "postgres/postgres_fixture.hpp"

#include <skein/postgres/outbox.hpp>

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class PostgresWorkflows : public support::postgres_fixture {
protected:
    PostgresWorkflows()
    {
        sync_wait(parents_.sweep_expired()); // makes the tables
        for (const auto* const session : {&other_, &third_}) {
            session->sql("SET search_path TO \"" + schema_ + "\"; SET lock_timeout = '1min'");
        }
    }

    void start_parent(const enqueue_options& options = {})
    {
        parent_id_ = sync_wait(parents_.enqueue("1", options)).id;
        parent_ = sync_wait(parents_.claim());
    }

    /// Starts a parent, and claims its children in SQL.
    void start_family(std::size_t count)
    {
        start_parent();
        ids_ = sync_wait(parent_->enqueue_children("children", children_,
                                                   std::vector<new_job>(count, new_job{"1"})));
        other_.sql("SELECT skein_claim('children', 'w', 1000, '{\"visibility_s\":86400}')");
    }

    static std::string ack(std::int64_t id)
    {
        return "SELECT skein_ack(" + std::to_string(id) + ", 'w', 1, '7')";
    }

    /// Drops the handle of a parent whose wait has thrown, and waits for the suspension.
    void suspend_parent()
    {
        parent_.reset();
        support::wait_until([&] {
            return sync_wait(parents_.find(parent_id_)).value().state != job_state::processing;
        });
    }

    [[nodiscard]] bool claim_parent()
    {
        parent_ = sync_wait(parents_.try_claim());
        return parent_.has_value();
    }

    [[nodiscard]] std::string rows_left() const
    {
        return third_.sql(
            "SELECT (SELECT count(*) FROM skein_steps) + (SELECT count(*) FROM skein_dependencies)"
            " + (SELECT count(*) FROM skein_dependency_ends)"
            " + (SELECT count(*) FROM skein_children)"
            " + (SELECT count(*) FROM skein_watch_requests)"
            " + (SELECT count(*) FROM skein_review_requests)"
            " + (SELECT count(*) FROM skein_signal_deliveries)");
    }

    /// The SQLSTATE with which a statement of `other_` fails.
    [[nodiscard]] std::string refusal_of(const std::string& statement) const
    {
        const std::unique_ptr<PGresult, void (*)(PGresult*)> result(
            PQexec(other_.handle(), statement.c_str()), PQclear);
        const char* const state = PQresultErrorField(result.get(), PG_DIAG_SQLSTATE);
        return state != nullptr ? state : "";
    }

    const support::plain_server_connection third_{server_};
    const postgres::outbox outbox_{other_.handle(), {.schema = schema_}};
    const queue parents_ = db_.queue("parents", {.visibility = 24h});
    const queue children_ = db_.queue("children");
    std::int64_t parent_id_ = 0;
    std::optional<job> parent_;
    std::vector<std::int64_t> ids_;
};

/// What happens to a parent, in this order. It then claims, unless its wait has ended at once.
enum class wait_stage { before_look, before_suspension, before_claim, after_claim };

/// The isolation level of the other transaction, when it writes, and when it commits.
using wait_race = std::tuple<std::string, wait_stage, wait_stage>;

std::vector<wait_race> wait_races()
{
    constexpr std::array stages{wait_stage::before_look, wait_stage::before_suspension,
                                wait_stage::before_claim, wait_stage::after_claim};
    std::vector<wait_race> races;
    for (const char* const level : {"READ COMMITTED", "REPEATABLE READ"}) {
        for (const wait_stage write : stages) {
            for (const wait_stage commit : stages) {
                if (write <= commit && commit != wait_stage::before_look) {
                    races.emplace_back(level, write, commit);
                }
            }
        }
    }
    return races;
}

class PostgresWaitRace : public PostgresWorkflows, public ::testing::WithParamInterface<wait_race> {
protected:
    /// Takes the parent through its wait, beside a transaction whose snapshot is older than that.
    template <class Look, class Write>
    void race(Look look, Write write)
    {
        other_.sql("BEGIN ISOLATION LEVEL " + std::get<0>(GetParam()) + "; SELECT 1");
        const auto reach = [&](wait_stage stage) {
            if (stage == std::get<1>(GetParam())) {
                write();
            }
            if (stage == std::get<2>(GetParam())) {
                other_.sql("COMMIT");
            }
        };
        reach(wait_stage::before_look);
        EXPECT_THROW(look(), suspension);
        reach(wait_stage::before_suspension);
        suspend_parent();
        reach(wait_stage::before_claim);
        if (std::get<2>(GetParam()) == wait_stage::after_claim) {
            EXPECT_FALSE(claim_parent());
            reach(wait_stage::after_claim);
        }
    }
};

TEST_P(PostgresWaitRace, LosesNoSignal)
{
    start_parent();
    const auto look = [&] { return sync_wait(parent_->wait_for("go", forever)); };
    race(look, [&] { EXPECT_TRUE(outbox_.signal("go", "7")); });
    ASSERT_TRUE(claim_parent());
    EXPECT_EQ(look(), "7");
    EXPECT_TRUE(sync_wait(parent_->ack()));
    EXPECT_EQ(rows_left(), "0");
}

TEST_P(PostgresWaitRace, LosesNoEndOfTheLastChild)
{
    start_family(2);
    other_.sql(ack(ids_[0]));
    const auto look = [&] { return sync_wait(parent_->wait_all(ids_)); };
    race(look, [&] { EXPECT_EQ(other_.sql(ack(ids_[1])), "t"); });
    ASSERT_TRUE(claim_parent());
    sync_wait(parent_->enqueue_children("children", children_, std::vector<new_job>()));
    EXPECT_EQ(look().at(1).result, "7");
    EXPECT_TRUE(sync_wait(parent_->ack()));
    EXPECT_EQ(rows_left(), "0");
}

TEST_P(PostgresWaitRace, LosesNoEndBeforeTheLimitOfAWait)
{
    start_family(1);
    race([&] { return sync_wait(parent_->wait_all(ids_, 24h)); },
         [&] { other_.sql(ack(ids_[0])); });
    EXPECT_TRUE(claim_parent());
}

INSTANTIATE_TEST_SUITE_P(InEachOrder, PostgresWaitRace, ::testing::ValuesIn(wait_races()));

TEST_F(PostgresWorkflows, WakeAParentWhoseLastChildrenEndInOverlappingTransactions)
{
    start_family(2);
    EXPECT_THROW(sync_wait(parent_->wait_all(ids_)), suspension);
    suspend_parent();
    other_.sql("BEGIN ISOLATION LEVEL REPEATABLE READ;" + ack(ids_[0]));
    third_.sql("BEGIN ISOLATION LEVEL REPEATABLE READ;" + ack(ids_[1]));
    other_.sql("COMMIT");
    EXPECT_FALSE(claim_parent());
    third_.sql("COMMIT");
    EXPECT_TRUE(claim_parent());
}

TEST_F(PostgresWorkflows, LoseNoSignalOfATransactionThatAlsoClaims)
{
    start_parent();
    other_.sql("BEGIN; SELECT skein_signal('go'); SELECT skein_claim('children', 'w')");
    EXPECT_THROW(sync_wait(parent_->wait_for("go", forever)), suspension);
    suspend_parent();
    other_.sql("COMMIT");
    EXPECT_TRUE(claim_parent());
}

TEST_F(PostgresWorkflows, LoseNoEndOfAChildWhoseTransactionAlsoClaims)
{
    start_family(1);
    other_.sql("BEGIN;" + ack(ids_[0]) + "; SELECT skein_claim('parents', 'w')");
    EXPECT_THROW(sync_wait(parent_->wait_all(ids_)), suspension);
    suspend_parent();
    EXPECT_FALSE(claim_parent());
    other_.sql("COMMIT");
    EXPECT_TRUE(claim_parent());
}

TEST_F(PostgresWorkflows, LetChildrenEndWhileTheirParentIsLocked)
{
    start_family(600); // more than one slice of requests
    EXPECT_THROW(sync_wait(parent_->wait_all(ids_)), suspension);
    suspend_parent();
    third_.sql("BEGIN; SELECT FROM skein_jobs WHERE queue = 'parents' FOR UPDATE");
    other_.sql("SELECT skein_ack(id, 'w', 1) FROM skein_jobs WHERE queue = 'children'");
    EXPECT_FALSE(claim_parent());
    EXPECT_EQ(other_.sql("SELECT count(*) FROM skein_review_requests"), "1");
    third_.sql("ROLLBACK"); // wakes nobody
    parent_ = sync_wait(parents_.claim());
}

TEST_F(PostgresWorkflows, KeepASignalForAJobThatIsLocked)
{
    start_parent();
    EXPECT_THROW(sync_wait(parent_->wait_for("go", forever)), suspension);
    suspend_parent();
    third_.sql("BEGIN; SELECT FROM skein_jobs FOR UPDATE");
    EXPECT_TRUE(outbox_.signal("go"));
    EXPECT_FALSE(claim_parent());
    third_.sql("ROLLBACK");
    EXPECT_TRUE(claim_parent());
}

TEST_F(PostgresWorkflows, LeaveNothingOfAParentThatEndsTogetherWithItsChild)
{
    start_family(1);
    other_.sql("BEGIN;" + ack(ids_[0]));
    EXPECT_TRUE(sync_wait(parent_->ack()));
    EXPECT_FALSE(claim_parent());
    other_.sql("COMMIT");
    EXPECT_FALSE(claim_parent());
    EXPECT_EQ(rows_left(), "0");
}

TEST_F(PostgresWorkflows, UseTheDefaultIsolationLevelOnlyForStatementsOfTheUser)
{
    other_.sql("ALTER TABLE skein_steps ADD level TEXT"
               " DEFAULT current_setting('transaction_isolation')");
    database_options options;
    support::allow_slow_server(options);
    options.postgres.schema = schema_;
    const database strict =
        postgres::open(server_ + " options=-cdefault_transaction_isolation=serializable", options);
    const queue jobs = strict.queue("parents");
    sync_wait(jobs.enqueue("1"));
    job held = sync_wait(jobs.claim());
    sync_wait(held.enqueue_children("children", jobs, std::vector<new_job>(1, new_job{"1"})));
    sync_wait(held.step("own", [](transaction&) {}));
    EXPECT_EQ(other_.sql("SELECT string_agg(level, ', ' ORDER BY number) FROM skein_steps"),
              "read committed, serializable");
}

TEST_F(PostgresWorkflows, ReplaceTheUndeliveredCopyOfASignalFromSql)
{
    start_parent();
    EXPECT_THROW(sync_wait(parent_->wait_for("go", forever)), suspension);
    suspend_parent();
    other_.sql("SELECT skein_signal('go')");
    EXPECT_EQ(other_.sql("SELECT (expires_at - sent_at / 1000000) / 86400 FROM skein_signals"),
              "400");
    sync_wait(db_.replace_signal("go", "7"));
    ASSERT_TRUE(claim_parent());
    EXPECT_EQ(sync_wait(parent_->wait_for("go", forever)), "7");
}

TEST_F(PostgresWorkflows, AreServedByClaimsInSql)
{
    const std::vector first{outbox_.enqueue("children", "1").id};
    const std::vector second{outbox_.enqueue("parents", "2", {.after = first}).id};
    const std::int64_t third = outbox_.enqueue("parents", "3", {.after = second}).id;
    EXPECT_EQ(other_.sql("SELECT count(*) FROM skein_claim('parents', 'w')"), "0");
    other_.sql("SELECT skein_ack(id, 'w', claim_number) FROM skein_claim('children', 'w')");
    EXPECT_EQ(other_.sql("SELECT skein_fail(id, 'w', claim_number, 'no')"
                         " FROM skein_claim('parents', 'w', 5)"),
              "t");
    EXPECT_EQ(other_.sql("SELECT error FROM skein_result(" + std::to_string(third) + ')'),
              "dependency failed: job " + std::to_string(second[0]) + " has died");
}

TEST_F(PostgresWorkflows, OpenClaimOfAnotherQueueDoesNotDelayASignal)
{
    start_parent();
    EXPECT_THROW(sync_wait(parent_->wait_for("go", forever)), suspension);
    suspend_parent();
    EXPECT_TRUE(outbox_.signal("go"));
    third_.sql("BEGIN; SELECT skein_claim('unrelated', 'w')");
    EXPECT_EQ(other_.sql("SELECT count(*) FROM skein_claim('parents', 'w')"), "1");
}

TEST_F(PostgresWorkflows, TakeSignalsAndDependenciesOfAnOutboxOnlyWithItsCommit)
{
    other_.sql("BEGIN");
    EXPECT_TRUE(outbox_.signal("go", "1"));
    EXPECT_FALSE(outbox_.signal("go", "2"));
    other_.sql("ROLLBACK; BEGIN");
    EXPECT_TRUE(postgres::outbox(other_.handle()).signal("go", "3"));
    const std::vector first{outbox_.enqueue("children", "1").id};
    const std::vector unknown{first[0] + 1000};
    EXPECT_THROW(outbox_.enqueue("parents", "2", {.after = unknown}), error);
    outbox_.enqueue("parents", "2", {.after = first});
    EXPECT_EQ(support::error_of(parents_.enqueue("3", {.after = first})).code(),
              errc::invalid_argument);
    other_.sql("COMMIT");

    EXPECT_FALSE(claim_parent());
    EXPECT_TRUE(sync_wait(sync_wait(children_.claim()).ack()));
    ASSERT_TRUE(claim_parent());
    EXPECT_EQ(sync_wait(parent_->wait_for("go", 0s)), "3");
}

TEST_F(PostgresWorkflows, FailAnAckWhoseSnapshotIsOlderThanADependency)
{
    start_family(1); // the child has a dependent already
    other_.sql("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
    sync_wait(parents_.enqueue("2", {.after = ids_}));
    EXPECT_EQ(refusal_of(ack(ids_[0])), "40001");
    other_.sql("ROLLBACK;" + ack(ids_[0]));
    EXPECT_TRUE(sync_wait(parents_.try_claim()));
}

TEST_F(PostgresWorkflows, DependencyOnAJobNewerThanTheSnapshotFailsWithBusy)
{
    for (const bool is_cancelled : {false, true}) {
        other_.sql("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
        const std::vector unseen{sync_wait(children_.enqueue("1")).id};
        if (is_cancelled) {
            EXPECT_TRUE(sync_wait(children_.cancel(unseen[0])));
        }
        EXPECT_THAT([&] { outbox_.enqueue("parents", "2", {.after = unseen}); },
                    ::testing::Throws<error>(::testing::Property(&error::code, errc::busy)));
        other_.sql("ROLLBACK");
    }
}

TEST_F(PostgresWorkflows, WaitForALockedJobThatIsNewerThanTheSnapshot)
{
    other_.sql("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
    const std::vector unseen{sync_wait(children_.enqueue("1")).id};
    third_.sql("BEGIN; SELECT skein_claim('children', 'w')");
    outbox_.enqueue("parents", "2", {.after = unseen});
    other_.sql("COMMIT");
    EXPECT_FALSE(claim_parent());
    third_.sql(ack(unseen[0]) + "; COMMIT");
    EXPECT_TRUE(claim_parent());
}

TEST_F(PostgresWorkflows, DoNotRefuseAFinishedJobBecauseOfALargeOpenTransaction)
{
    const std::vector finished{sync_wait(children_.enqueue("1")).id};
    EXPECT_TRUE(sync_wait(sync_wait(children_.claim()).ack()));
    third_.sql("BEGIN; SELECT skein_enqueue('children', '1') FROM generate_series(1, 20)");
    for (const std::string level : {"READ COMMITTED", "REPEATABLE READ"}) {
        other_.sql("BEGIN ISOLATION LEVEL " + level);
        outbox_.enqueue("parents", "2", {.after = finished});
        other_.sql("COMMIT");
        ASSERT_TRUE(claim_parent());
        EXPECT_TRUE(sync_wait(parent_->ack()));
    }
}

TEST_F(PostgresWorkflows, WaitForAJobOfALargeOpenTransaction)
{
    third_.sql("BEGIN; SELECT skein_enqueue('children', '1', n) FROM generate_series(1, 20) AS n");
    other_.sql(R"(SELECT skein_enqueue('parents', '2', '{"after":[20]}'))");
    EXPECT_FALSE(claim_parent());
    third_.sql("COMMIT");
    EXPECT_FALSE(claim_parent());
    EXPECT_TRUE(sync_wait(sync_wait(children_.claim()).ack()));
    EXPECT_TRUE(claim_parent());
}

/// Each order in which the enqueue (E), its commit (e), the end (A) and its commit (a) can come.
TEST_F(PostgresWorkflows, LoseNoEndOfAJobThatAnOpenEnqueueWaitsFor)
{
    const auto race = [&](const std::string& level, std::string_view order, bool is_cancelled) {
        const std::vector awaited{sync_wait(children_.enqueue("1")).id};
        const std::string cancel = "SELECT skein_cancel_job(" + std::to_string(awaited[0]) + ')';
        third_.sql("SELECT skein_claim('children', 'w')");
        for (const char event : order) {
            EXPECT_FALSE(claim_parent());
            if (event == 'E') {
                other_.sql("BEGIN ISOLATION LEVEL " + level);
                parent_id_ = outbox_.enqueue("parents", "2", {.after = awaited}).id;
            } else if (event == 'A') {
                third_.sql("BEGIN;" + (is_cancelled ? cancel : ack(awaited[0])));
            } else {
                (event == 'e' ? other_ : third_).sql("COMMIT");
            }
        }
        other_.sql("SELECT skein_ack(id, 'w', 1) FROM skein_claim('parents', 'w')");
        return other_.sql("SELECT outcome FROM skein_result(" + std::to_string(parent_id_) + ')');
    };
    for (const char* const level : {"READ COMMITTED", "REPEATABLE READ"}) {
        for (const char* const order : {"EeAa", "EAea", "EAae", "AEea", "AEae", "AaEe"}) {
            EXPECT_EQ(race(level, order, false), "finished") << level << ' ' << order;
            EXPECT_EQ(race(level, order, true), "dead") << level << ' ' << order;
        }
    }
}

TEST_F(PostgresWorkflows, ResultReachesTheParentIfItsChildEndsWhileItIsBeingSaved)
{
    start_family(1);
    // This stands for an ack that commits while the save waits for it.
    other_.sql(R"sql(
        CREATE FUNCTION end_child() RETURNS TRIGGER LANGUAGE plpgsql AS $$ BEGIN
            PERFORM skein_ack(NEW.id, 'w', 1);
            RETURN NEW;
        END $$;
        CREATE TRIGGER end_child BEFORE INSERT ON skein_job_results
        FOR EACH ROW EXECUTE FUNCTION end_child())sql");
    sync_wait(db_.results().save(ids_.front(), "8"));
    EXPECT_EQ(other_.sql("SELECT result FROM skein_dependency_ends"), "8");
}

} // namespace
