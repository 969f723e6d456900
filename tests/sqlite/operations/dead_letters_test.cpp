#include "sqlite/operations/fixtures.hpp"
#include "support/asio.hpp"
#include "support/plain_connection.hpp"
#include "support/run_coroutine.hpp"
#include "support/statement_counter.hpp"

#include <optional>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using conformance::read_letter_pages;
using support::at;
using ::testing::ElementsAre;

class DeadLetters : public on_file::dead_letter_fixture {};

TEST_F(DeadLetters, AreFoundBehindALiveJobWithTheirId)
{
    const std::int64_t id = die();
    other_.sql("INSERT INTO _honker_live (id, queue, payload, state, run_at) VALUES (" +
               std::to_string(id) + ", 'q', '2', 'pending', 1)");
    EXPECT_EQ(db_.run(queue_.find(id)).value().state, job_state::pending);
    EXPECT_EQ(db_.run(letters_.find(id)).value().state, job_state::dead);
}

TEST_F(DeadLetters, RowsWithExtremeTimesAreListedOnceEach)
{
    other_.sql("INSERT INTO _honker_dead (queue, payload, died_at) VALUES"
               " ('q', '1', 9223372036854775807), ('q', '1', 9223372036854775807),"
               " ('q', '1', -9223372036854775808), ('q', '1', -9223372036854775808)");
    EXPECT_EQ(db_.run(read_letter_pages(letters_, 1)).size(), 4U);
    const dead_letter_filter dated{.died_before = clock::wall_time::max()};
    EXPECT_EQ(db_.run(letters_.list(dated)).size(), 2U);
    EXPECT_EQ(db_.run(letters_.purge_many({.died_before = clock::wall_time::max()})), 2U);
    EXPECT_EQ(db_.run(letters_.purge_many({.all = true})), 2U);
}

TEST_F(DeadLetters, RowsWhoseTimeOfDeathIsAStringSortAsNewest)
{
    const std::int64_t dead = die();
    other_.sql("INSERT INTO _honker_dead (id, queue, payload, died_at) VALUES"
               " (77, 'q', '1', 'just now'), (78, 'q', '1', 50.5)");
    const auto letters = db_.run(letters_.list());
    EXPECT_THAT(conformance::ids_of(letters), ElementsAre(78, dead, 77));
    EXPECT_EQ(letters[0].died_at, at(50));
    EXPECT_EQ(letters[2].died_at, clock::wall_time::max());
    EXPECT_THAT(db_.run(read_letter_pages(letters_, 1)), ElementsAre(78, dead, 77));
    EXPECT_EQ(db_.run(letters_.prune({.keep = 1})), 2U);
    EXPECT_THAT(left(), ElementsAre(77));
    EXPECT_EQ(db_.run(letters_.redrive_many({.all = true})), 1U);
}

TEST_F(DeadLetters, RowsWrittenByAnotherProgramAreRedrivenAsTheyAre)
{
    other_.sql("INSERT INTO _honker_dead (id, queue, payload, max_attempts) VALUES"
               " (-5, 'q', x'5b00', 0), (9223372036854775000, 'q', 'no json', -7)");
    EXPECT_TRUE(db_.run(letters_.redrive(-5)));
    EXPECT_EQ(db_.run(letters_.redrive_many({.all = true})), 1U);
    const auto jobs = db_.run(queue_.list({.state = live_state::pending}));
    ASSERT_EQ(jobs.size(), 2U);
    EXPECT_EQ(jobs[0].payload, std::string("[\0", 2));
    EXPECT_EQ(jobs[0].max_attempts, 1);
    EXPECT_EQ(jobs[1].payload, "no json");
}

TEST_F(DeadLetters, AreRedrivenUnderANewIdIfAnotherProgramHasRequeuedTheirJob)
{
    const std::int64_t id = die();
    other_.sql("INSERT INTO _honker_live (id, queue, payload, run_at)"
               " SELECT id, queue, '2', 0 FROM _honker_dead");
    EXPECT_TRUE(db_.run(letters_.redrive(id)));
    EXPECT_EQ(left().size(), 0U);
    EXPECT_EQ(db_.run(queue_.find(id))->payload, "2");
    EXPECT_EQ(db_.run(queue_.find(id + 1))->payload, "[1]");
}

TEST_F(DeadLetters, AreRenumberedWhenAJobWithTheirIdDies)
{
    const auto put_back_beside_its_letter = [&](std::int64_t id) {
        const std::string number = std::to_string(id);
        other_.sql("INSERT INTO _honker_dead (id, queue, payload, last_error) VALUES (" + number +
                   ", 'q', '\"old\"', 'old')");
    };
    const std::int64_t lapsed = enqueue("1", {.max_attempts = 1});
    (void)claim({.visibility = 1s}).detach();
    const std::int64_t expired = enqueue("2", {.expires_in = 1s});
    const std::int64_t failed = enqueue("3");
    const std::int64_t retried = enqueue("4", {.max_attempts = 1});
    for (const std::int64_t id : {lapsed, expired, failed, retried}) {
        put_back_beside_its_letter(id);
    }
    db_.advance(2s);
    auto waiting = db_.start(db_.database().results().wait(lapsed));
    job first = claim();
    job second = claim();
    EXPECT_TRUE(db_.run(first.fail("no route")));
    EXPECT_EQ(db_.run(second.retry(0s)), retry_outcome::dead);
    EXPECT_EQ(state_of(lapsed), "dead: max attempts exceeded: its worker died, or lost its lease");
    EXPECT_EQ(state_of(expired), "dead: expired");
    EXPECT_EQ(state_of(failed), "dead: no route");
    EXPECT_EQ(state_of(retried), "dead: max attempts exceeded");
    EXPECT_EQ(waiting.result().last_error,
              "max attempts exceeded: its worker died, or lost its lease");
    EXPECT_EQ(value("SELECT count(*) FROM _honker_dead WHERE last_error = 'old'"), "4");

    const std::int64_t next = enqueue();
    EXPECT_EQ(value("SELECT max(id) < " + std::to_string(next) + " FROM _honker_dead"), "1");
}

class DeadLetterRemoval : public on_file::dead_letter_fixture {};

TEST_F(DeadLetterRemoval, EmptyErrorFilterDoesNotMatchANullError)
{
    write_letters(1, "NULL");
    EXPECT_EQ(db_.run(letters_.purge_many({.last_error = ""})), 0U);
    die("");
    EXPECT_EQ(db_.run(letters_.purge_many({.last_error = ""})), 1U);
    EXPECT_EQ(db_.run(letters_.purge_many({.all = true})), 1U);
}

class DeadLetterSlices : public on_file::dead_letter_fixture {
protected:
    /// Runs until this many batches are committed, and no further.
    void run_until_commits(const support::statement_counter& statements, std::size_t count)
    {
        support::run_until(db_.context(), [&] { return statements.count("COMMIT") == count; });
    }
};

TEST_F(DeadLetterSlices, PurgeLetsOtherWritesRunBetweenSlices)
{
    write_letters(2300);
    const support::plain_connection between(db_.path());
    between.sql("PRAGMA busy_timeout = 0");
    support::statement_counter statements(db_.handle());
    int written = 0;
    statements.when_finished("COMMIT", [&] {
        between.sql("INSERT INTO _honker_dead (queue, payload, died_at) VALUES ('q', '1', 200)");
        ++written;
    });
    EXPECT_EQ(db_.run(letters_.purge_many({.all = true})), 2300U);
    EXPECT_EQ(statements.count("COMMIT"), 6U) << "the bound, and five slices";
    EXPECT_EQ(written, 6);
    EXPECT_EQ(left().size(), 6U) << "what has died meanwhile";
}

TEST_F(DeadLetterSlices, FilteredPurgeScansNonMatchingRowsInSlices)
{
    write_letters(2300, "iif(i % 100 = 7, 'rare', 'e')");
    support::statement_counter statements(db_.handle());
    EXPECT_EQ(db_.run(letters_.purge_many({.last_error = "rare"})), 23U);
    EXPECT_EQ(statements.count("COMMIT"), 6U) << "the bound, and five slices";
    EXPECT_EQ(left().size(), 2277U);
}

TEST_F(DeadLetterSlices, AreRedrivenInSlices)
{
    write_letters(1200);
    support::statement_counter statements(db_.handle());
    EXPECT_EQ(db_.run(letters_.redrive_many({.all = true})), 1200U);
    EXPECT_EQ(statements.count("COMMIT"), 4U) << "the bound, and three slices";
}

TEST_F(DeadLetterSlices, JobsThatDieAgainAreNotRedrivenForever)
{
    write_letters(1200);
    support::statement_counter statements(db_.handle());
    // Another program moves each redriven job back to the dead letters at once.
    statements.when_finished("COMMIT", [&] {
        other_.sql("INSERT INTO _honker_dead (id, queue, payload, max_attempts, died_at)"
                   " SELECT id, queue, payload, max_attempts, 100 FROM _honker_live;"
                   "DELETE FROM _honker_live");
    });
    EXPECT_EQ(db_.run(letters_.redrive_many({.all = true})), 1200U);
    EXPECT_EQ(left().size(), 1200U);
    EXPECT_EQ(db_.run(letters_.redrive_many({.all = true})), 1200U) << "all died in this second";
    EXPECT_EQ(left().size(), 1200U);
}

TEST_F(DeadLetterSlices, ArePrunedInSlices)
{
    write_letters(2300);
    const ids_type all = left();
    support::statement_counter statements(db_.handle());
    EXPECT_EQ(db_.run(letters_.prune({.keep = 800})), 1500U);
    EXPECT_EQ(statements.count("COMMIT"), 4U) << "the bound, and three slices";
    EXPECT_EQ(left(), ids_type(all.begin() + 1500, all.end()));
}

TEST_F(DeadLetterSlices, StayRemovedWhenTheRestIsCancelledBetweenTwoSlices)
{
    write_letters(2300);
    const support::statement_counter statements(db_.handle());
    auto purging = db_.start(letters_.purge_many({.all = true}));
    run_until_commits(statements, 3); // the bound, and two slices
    purging.cancel();
    db_.settle();
    EXPECT_EQ(purging.error(), support::operation_aborted);
    EXPECT_EQ(left().size(), 1300U);
    EXPECT_EQ(db_.run(letters_.purge_many({.all = true})), 1300U);
}

TEST_F(DeadLetterSlices, StayRedrivenWhenTheDatabaseIsClosedBetweenTwoSlices)
{
    write_letters(2300);
    std::optional<support::statement_counter> statements(std::in_place, db_.handle());
    auto redriving = db_.start(letters_.redrive_many({.all = true}));
    run_until_commits(*statements, 2); // the bound, and one slice
    statements.reset();
    db_.poll(2); // resumes the caller, which submits the next slice
    db_.run(db_.database().close());
    EXPECT_EQ(redriving.error(), errc::closed);
    // A slice that began before the closing is finished, too.
    EXPECT_EQ(value("SELECT count(*) FROM _honker_live"), "1000");
    EXPECT_EQ(value("SELECT count(*) FROM _honker_dead"), "1300");
}

class NoticesInFile : public on_file::queue_fixture {
protected:
    NoticesInFile() { db_.run(queue_.replace_settings({.on_death = "deaths"})); }

    std::string next_notice()
    {
        job notice = db_.run(db_.database().queue("deaths").try_claim()).value();
        db_.run(notice.ack());
        return std::string(notice.payload());
    }
};

TEST_F(NoticesInFile, TellOfTheDeadLettersOfOtherPrograms)
{
    other_.sql("PRAGMA trusted_schema = 0; PRAGMA recursive_triggers = 1;"
               "INSERT INTO _honker_dead (id, queue, payload, last_error, died_at) VALUES"
               " (90, 'q', ' [1]', 'a\"' || char(10), 5), (91, 'q', 'text', NULL, 5),"
               " (92, 'other', '1', NULL, 5)");
    EXPECT_EQ(next_notice(), R"({"id":90,"queue":"q","error":"a\"\u000a","payload": [1]})");
    EXPECT_EQ(next_notice(), R"({"id":91,"queue":"q","error":"","payload":null})");
    EXPECT_EQ(value("SELECT count(*) FROM _honker_live"), "0");
}

TEST_F(NoticesInFile, LeaveOutAPayloadThatOnlyLooksLikeJson)
{
    other_.sql("INSERT INTO _honker_live (queue, payload, run_at) VALUES ('q', '{''a'': 1}', 0)");
    db_.run(claim().fail("no"));
    EXPECT_EQ(next_notice(), R"({"id":1,"queue":"q","error":"no","payload":null})");
}

} // namespace
