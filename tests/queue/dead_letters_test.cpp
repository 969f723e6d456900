#include "queue/dead_letter_fixture.hpp"
#include "support/fence_text.hpp"

#include <limits>
#include <optional>
#include <type_traits>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::at;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

// As arguments of a `co_await` these are safe with every compiler.
static_assert(std::is_trivially_destructible_v<dead_letter_filter> &&
              std::is_trivially_destructible_v<list_options> &&
              std::is_trivially_destructible_v<retention> &&
              std::is_trivially_destructible_v<job_filter> &&
              std::is_trivially_destructible_v<skein::group_filter>);

asio::awaitable<std::vector<std::int64_t>> read_letter_pages(skein::dead_letters letters,
                                                             std::size_t page_size,
                                                             dead_letter_filter filter = {})
{
    std::vector<std::int64_t> all;
    std::optional<std::string> next;
    do {
        const auto page = co_await letters.list(filter, {.limit = page_size, .after = next});
        for (const job_info& each : page) {
            all.push_back(each.id);
        }
        next = page.next;
    } while (next && all.size() < 1000);
    co_return all;
}

class DeadLetters : public support::dead_letter_fixture {};

TEST_F(DeadLetters, AreFoundByTheirNumber)
{
    const std::int64_t id = die("no such address");
    const job_info letter = db_.run(letters_.find(id)).value();
    EXPECT_EQ(letter.id, id);
    EXPECT_EQ(letter.queue, "q");
    EXPECT_EQ(letter.payload, "[1]");
    EXPECT_EQ(letter.state, job_state::dead);
    EXPECT_EQ(letter.priority, 2);
    EXPECT_EQ(letter.attempts, 1);
    EXPECT_EQ(letter.max_attempts, 5);
    EXPECT_EQ(letter.created_at, at(100));
    EXPECT_EQ(letter.last_error, "no such address");
    EXPECT_EQ(letter.died_at, at(100));
}

TEST_F(DeadLetters, AreFoundBehindALiveJobWithTheirNumber)
{
    const std::int64_t id = die();
    other_.sql("INSERT INTO _honker_live (id, queue, payload, state, run_at) VALUES (" +
               std::to_string(id) + ", 'q', '2', 'pending', 1)");
    EXPECT_EQ(db_.run(queue_.find(id)).value().state, job_state::pending);
    EXPECT_EQ(db_.run(letters_.find(id)).value().state, job_state::dead);
}

TEST_F(DeadLetters, OfOtherQueuesAndLiveJobsAreNotFound)
{
    const std::int64_t dead = die();
    const std::int64_t live = enqueue();
    using limits = std::numeric_limits<std::int64_t>;
    for (const std::int64_t each : {live, live + 1, limits::min(), limits::max()}) {
        EXPECT_FALSE(db_.run(letters_.find(each)));
        EXPECT_FALSE(db_.run(letters_.redrive(each)));
    }
    const skein::dead_letters others = db_.database().queue("another").dead_letters();
    EXPECT_FALSE(db_.run(others.find(dead)));
    EXPECT_FALSE(db_.run(others.redrive(dead)));
    EXPECT_THAT(db_.run(others.list()), IsEmpty());
    EXPECT_THAT(db_.run(others.redrive_many({.all = true})), IsEmpty());
    EXPECT_EQ(db_.run(others.purge_many({.all = true})), 0U);
    EXPECT_EQ(db_.run(others.prune({.older_than = 0s, .keep = 0})), 0U);
    EXPECT_THAT(left(), ElementsAre(dead));
}

TEST_F(DeadLetters, AreListedInTheOrderOfTheirDeaths)
{
    enqueue();
    job first_made = claim();
    const std::int64_t first = die();
    const std::int64_t second = die();
    db_.advance(1s);
    EXPECT_TRUE(db_.run(first_made.fail("e")));
    const auto letters = db_.run(letters_.list());
    EXPECT_THAT(ids(letters), ElementsAre(first, second, first_made.id()));
    EXPECT_EQ(letters[2].died_at, at(101));
    EXPECT_EQ(letters[2].state, job_state::dead);
}

TEST_F(DeadLetters, AreListedPageByPageWhateverHappensToThoseBefore)
{
    write_letters(200);
    const ids_type all = left();
    ASSERT_EQ(all.size(), 200U);
    EXPECT_EQ(db_.run(letters_.list()).size(), 100U) << "unless more are asked for";
    for (const std::size_t page_size : {1U, 7U, 200U, 201U}) {
        EXPECT_EQ(db_.run(read_letter_pages(letters_, page_size)), all);
    }
    const auto page = db_.run(letters_.list({}, {.limit = 10}));
    EXPECT_TRUE(db_.run(letters_.redrive(all[9])));
    EXPECT_TRUE(db_.run(letters_.redrive(all[11])));
    const auto next = ids(db_.run(letters_.list({}, {.limit = 2, .after = page.back().cursor})));
    EXPECT_THAT(next, ElementsAre(all[10], all[12]));
    EXPECT_EQ(db_.run(letters_.list({}, {.limit = static_cast<std::size_t>(-1)})).size(), 198U);
}

TEST_F(DeadLetters, OfTheEndsOfTimeAreListedOnceEach)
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

TEST_F(DeadLetters, AreListedFromTheNewestOnToo)
{
    write_letters(200);
    const ids_type all = left();
    const ids_type reversed(all.rbegin(), all.rend());
    for (const std::size_t page_size : {1U, 7U, 200U, 201U}) {
        EXPECT_EQ(db_.run(read_letter_pages(letters_, page_size, {.newest_first = true})),
                  reversed);
    }
}

TEST_F(DeadLetters, WhoseTimeOfDeathIsATextAreTheNewest)
{
    const std::int64_t dead = die();
    other_.sql("INSERT INTO _honker_dead (id, queue, payload, died_at) VALUES"
               " (77, 'q', '1', 'just now'), (78, 'q', '1', 50.5)");
    const auto letters = db_.run(letters_.list());
    EXPECT_THAT(ids(letters), ElementsAre(78, dead, 77));
    EXPECT_EQ(letters[0].died_at, at(50));
    EXPECT_EQ(letters[2].died_at, clock::wall_time::max());
    EXPECT_THAT(db_.run(read_letter_pages(letters_, 1)), ElementsAre(78, dead, 77));
    EXPECT_EQ(db_.run(letters_.prune({.keep = 1})), 2U);
    EXPECT_THAT(left(), ElementsAre(77));
    EXPECT_EQ(db_.run(letters_.redrive_many({.all = true})).size(), 1U);
}

TEST_F(DeadLetters, AreListedAsAFilterSelectsThem)
{
    const std::int64_t old_timeout = die("timeout after 5 s", "[\"ann\"]");
    const std::int64_t old_rejected = die("rejected", "[\"bob\"]");
    db_.advance(10s);
    const std::int64_t new_timeout = die("timeout after 5 s", "[\"bob\"]");
    const auto listed = [&](dead_letter_filter filter) {
        return ids(db_.run(letters_.list(filter, {.limit = 10})));
    };
    EXPECT_THAT(listed({.last_error = "timeout after 5 s"}), ElementsAre(old_timeout, new_timeout));
    EXPECT_THAT(listed({.last_error = "time"}), IsEmpty());
    EXPECT_THAT(listed({.last_error = ""}), IsEmpty());
    EXPECT_THAT(listed({.error_contains = "time"}), ElementsAre(old_timeout, new_timeout));
    EXPECT_THAT(listed({.payload_contains = "\"bob\""}), ElementsAre(old_rejected, new_timeout));
    EXPECT_THAT(listed({.error_contains = "time", .payload_contains = "bob"}),
                ElementsAre(new_timeout));
    EXPECT_THAT(listed({.died_before = at(110)}), ElementsAre(old_timeout, old_rejected));
    EXPECT_THAT(listed({.died_before = at(100)}), IsEmpty());
    EXPECT_THAT(listed({.died_before = at(100) + 1ms}), ElementsAre(old_timeout, old_rejected));
    EXPECT_THAT(listed({.died_since = at(110)}), ElementsAre(new_timeout));
    EXPECT_THAT(listed({.died_since = at(111)}), IsEmpty());
    EXPECT_THAT(listed({.died_before = at(110), .died_since = at(100)}),
                ElementsAre(old_timeout, old_rejected));
    EXPECT_THAT(listed({.died_before = clock::wall_time::min()}), IsEmpty());
    EXPECT_EQ(listed({.died_before = clock::wall_time::max()}).size(), 3U);
    EXPECT_THROW(static_cast<void>(letters_.list({.error_contains = ""})), error);
}

TEST_F(DeadLetters, BecomeNewJobsWithAllTheirAttempts)
{
    const std::int64_t dead = die();
    db_.advance(7s);
    const std::int64_t id = db_.run(letters_.redrive(dead)).value();
    EXPECT_GT(id, dead);
    EXPECT_EQ(state_of(dead), "gone");
    const job_info made = db_.run(queue_.find(id)).value();
    EXPECT_EQ(made.state, job_state::pending);
    EXPECT_EQ(made.payload, "[1]");
    EXPECT_EQ(made.priority, 2);
    EXPECT_EQ(made.attempts, 0);
    EXPECT_EQ(made.max_attempts, 5);
    EXPECT_EQ(made.run_at, at(107));
    EXPECT_EQ(made.created_at, at(107));
    EXPECT_FALSE(made.expires_at);
    EXPECT_FALSE(db_.run(letters_.redrive(dead))) << "once";
    EXPECT_EQ(claim().id(), id);
}

TEST_F(DeadLetters, ThatAreRedrivenCannotBeFinishedByTheOldWorker)
{
    enqueue();
    job failing = claim({.worker = "w"});
    const std::int64_t id = failing.id();
    EXPECT_TRUE(db_.run(failing.fail("e")));
    const std::int64_t made = db_.run(letters_.redrive(id)).value();
    const job again = claim({.worker = "w"});
    EXPECT_EQ(again.id(), made);
    EXPECT_FALSE(db_.run(queue_.attach(support::fence_of_job(id, "w", 1))));
    EXPECT_EQ(state_of(made), "processing");
}

TEST_F(DeadLetters, ThatAreRedrivenWakeAClaimThatWaits)
{
    const std::int64_t first = die();
    const std::int64_t second = die();
    auto waiting = db_.start(queue_.claim());
    auto another = db_.start(queue_choice{db_.database().queue("other"), queue_}.claim());
    db_.settle();
    EXPECT_FALSE(waiting.is_done());
    const auto made = db_.run(letters_.redrive(first));
    ASSERT_TRUE(waiting.is_done());
    const job claimed = waiting.result();
    EXPECT_EQ(claimed.id(), made);
    EXPECT_FALSE(another.is_done());
    const auto more = db_.run(letters_.redrive_many({.all = true}));
    ASSERT_TRUE(another.is_done());
    EXPECT_THAT(more, ElementsAre(::testing::Pair(second, another.result().id())));
}

TEST_F(DeadLetters, AreRedrivenIfAndWhenTheTransactionCommits)
{
    const std::int64_t dead = die();
    auto waiting = db_.start(queue_.claim());
    auto undone = [&](transaction& tx) {
        EXPECT_TRUE(letters_.redrive(tx, dead));
        EXPECT_FALSE(letters_.redrive(tx, dead));
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(undone)), std::runtime_error);
    EXPECT_THAT(left(), ElementsAre(dead));
    EXPECT_FALSE(waiting.is_done());

    std::optional<std::int64_t> made;
    auto done = [&](transaction& tx) { made = letters_.redrive(tx, dead); };
    db_.run(db_.database().transaction(done));
    EXPECT_EQ(waiting.result().id(), made);
    EXPECT_THAT(left(), IsEmpty());
}

TEST_F(DeadLetters, AreRedrivenManyAtATimeByAgeAndError)
{
    const std::int64_t first = die("timeout");
    const std::int64_t rejected = die("rejected");
    const std::int64_t second = die("timeout");
    db_.advance(5s);
    const std::int64_t last = die("timeout");
    const auto made =
        db_.run(letters_.redrive_many({.died_before = at(105), .last_error = "timeout"}));
    ASSERT_EQ(made.size(), 2U);
    EXPECT_LT(made.at(first), made.at(second));
    EXPECT_EQ(claim().id(), made.at(first));
    EXPECT_THAT(left(), ElementsAre(rejected, last));
    EXPECT_EQ(db_.run(letters_.redrive_many({.all = true})).size(), 2U);
    EXPECT_THAT(db_.run(letters_.redrive_many({.all = true})), IsEmpty());
}

TEST_F(DeadLetters, WrittenByAnotherProgramAreRedrivenAsTheyAre)
{
    other_.sql("INSERT INTO _honker_dead (id, queue, payload, max_attempts) VALUES"
               " (-5, 'q', x'5b00', 0), (9223372036854775000, 'q', 'no json', -7)");
    EXPECT_TRUE(db_.run(letters_.redrive(-5)));
    EXPECT_EQ(db_.run(letters_.redrive_many({.all = true})).size(), 1U);
    const auto jobs = db_.run(queue_.list({.state = job_state::pending}));
    ASSERT_EQ(jobs.size(), 2U);
    EXPECT_EQ(jobs[0].payload, std::string("[\0", 2));
    EXPECT_EQ(jobs[0].max_attempts, 1);
    EXPECT_EQ(jobs[1].payload, "no json");
}

TEST_F(DeadLetters, OwnTheTextOfTheirFilter)
{
    die("timeout");
    std::string reason = "timeout";
    auto look = letters_.list({.last_error = reason});
    auto purge = letters_.purge_many({.last_error = reason});
    reason = "another";
    EXPECT_EQ(db_.run(std::move(look)).size(), 1U);
    EXPECT_EQ(db_.run(std::move(purge)), 1U);
}

TEST_F(DeadLetters, HandlesOfOneQueueAreEqual)
{
    EXPECT_EQ(letters_, db_.database().queue("q").dead_letters());
    EXPECT_NE(letters_, db_.database().queue("another").dead_letters());
}

TEST_F(DeadLetters, GiveTheirNumberToAJobThatDiesWithIt)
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
    EXPECT_EQ(db_.run(second.retry()), retry_outcome::dead);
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

TEST_F(DeadLetters, KeepTheirNumberWhenAWorkerComesTooLate)
{
    const std::int64_t id = enqueue();
    job held = claim();
    EXPECT_TRUE(db_.run(held.fail("no route")));
    EXPECT_FALSE(db_.run(held.fail("again")));
    EXPECT_EQ(state_of(id), "dead: no route");
}

} // namespace
