#include "command/shell.hpp"
#include "command/terminal.hpp"

namespace {

using skein::support::script_end;
using skein::support::terminal;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::MatchesRegex;
using ::testing::Not;
using ::testing::StartsWith;

class CommandInspection : public skein::support::shell {};

TEST_F(CommandInspection, ListsTheContentsOfTheDatabase)
{
    EXPECT_EQ(run("skein init; skein ls"), (script_end{1, ""}));
    EXPECT_THAT(output_of("skein stats"), ::testing::Not(HasSubstr("harel")));
    output_of("skein enqueue mail 1 2; skein pause rest; skein publish customer 3; skein stream "
              "publish orders 4; skein notify news 5; skein schedule add daily mail '@every 24h'");
    const std::string listing = output_of("skein ls");
    EXPECT_THAT(listing, HasSubstr("queue      mail                 2  2 pending, the first due"));
    EXPECT_THAT(listing, HasSubstr("queue      rest                 0  paused\n"));
    EXPECT_THAT(
        listing,
        HasSubstr("transport  harel (default)      1  1 group, 1 waiting, the first published "));
    EXPECT_THAT(listing, HasSubstr("stream     orders                  offsets 1 to 1\n"));
    EXPECT_THAT(listing, HasSubstr("channel    news                 1  \n"));
    EXPECT_THAT(listing, HasSubstr("schedules                       1  the next in"));
}

TEST_F(CommandInspection, ListsObjectsOfOneShapeForScripts)
{
    output_of("skein enqueue mail 1 --delay 1h; skein publish customer 3");
    EXPECT_THAT(
        output_of("skein ls --json"),
        MatchesRegex(
            R"(\{"kind":"queue","name":"mail","is_paused":false,"pending":0,"scheduled":1,"held":0,"suspended":0,"processing":0,"finished":0,"dead":0,"estimated":\[\],"lapsed":0,"next_due_at":"20[-0-9T:]+Z","bytes":[1-9][0-9]*\}
\{"kind":"transport","name":"harel","messages":1,"groups":1,"waiting":1,"in_flight":0,"parked":0,"lost_groups":0,"last_seq":1,"oldest_due_at":"20[-0-9T:]+Z","bytes":[1-9][0-9]*,"estimated":\[\]\}
)"));
}

TEST_F(CommandInspection, JsonOutputKeepsPayloadsByteForByte)
{
    const std::string payload = R"({ "n": 1.10, "big": 123456789012345678901234567890 })";
    EXPECT_THAT(output_of("skein enqueue q '" + payload + "'; skein jobs q --json"),
                HasSubstr("\"payload\":" + payload + "}\n"));
}

TEST_F(CommandInspection, UnknownFormsAreNotTakenForOtherCommands)
{
    output_of("skein enqueue q 1");
    for (const std::string form : {"lock ls", "limit ls", "dead show q 1", "upgrade", "find q",
                                   "show q 1", "bench", "init --dry-run", "metrics --json"}) {
        EXPECT_EQ(run("skein " + form).code, 2) << form;
    }
}

TEST_F(CommandInspection, ListsLocksThatAreHeld)
{
    EXPECT_THAT(output_of("skein lock run reindex --owner me -- skein ls"),
                HasSubstr("lock  reindex         held by me#"));
    EXPECT_EQ(run("skein ls"), (script_end{1, ""}));
}

TEST_F(CommandInspection, ShowsTheDatabaseAQueueAndAJob)
{
    output_of("skein enqueue mail '{\"to\":\"ann\"}'");
    EXPECT_THAT(output_of("skein info"),
                AllOf(HasSubstr("place       " + database_), HasSubstr("engine      SQLite")));
    EXPECT_THAT(output_of("skein info mail"), HasSubstr("pending        1\n"));
    EXPECT_THAT(output_of("skein show 1 --json"), HasSubstr("\"payload\":{\"to\":\"ann\"}"));
    EXPECT_EQ(run("skein show 2"),
              (script_end{1, "skein: no job 2 is stored: there has never been such a job\n"}));
    EXPECT_EQ(run("skein info mali").code, 1);
}

TEST_F(CommandInspection, FollowsTheLoadForAScriptAfterEachChange)
{
    output_of("skein enqueue mail 1");
    skein::support::child_process watching("/bin/sh",
                                           arguments_for("exec skein stats --watch --json"));
    EXPECT_THAT(*watching.read_line(),
                HasSubstr("\"name\":\"mail\",\"is_paused\":false,\"pending\":1"));
    output_of("skein enqueue mail 2");
    EXPECT_THAT(*watching.read_line(),
                HasSubstr("\"name\":\"mail\",\"is_paused\":false,\"pending\":2"));
    ::kill(watching.id(), SIGTERM);
    EXPECT_EQ(watching.wait(), 0);
}

TEST_F(CommandInspection, DrawsTheLoadLiveOnATerminal)
{
    output_of("skein enqueue mail 1");
    terminal watching(arguments_for("exec skein stats --watch"));
    EXPECT_THAT(watching.read_until("█"), AllOf(HasSubstr("\x1b[?1049h"), HasSubstr("LAST 20 S"),
                                                HasSubstr("mail"), HasSubstr("█")));
    output_of("seq 2 12000 | skein enqueue mail --json > /dev/null");
    watching.read_until("12,000");
    watching.type("\x03");
    EXPECT_EQ(watching.wait(), 0);
    EXPECT_THAT(watching.rest(), HasSubstr("\x1b[?1049l")) << "the shell's text comes back";
}

TEST_F(CommandInspection, ChecksAndRepairs)
{
    EXPECT_EQ(output_of("skein init; skein check --json | grep -v WAL-reset | wc -l"), "0\n");
    output_of("skein publish customer 1; sqlite3 app.db 'DELETE FROM harel_transport_groups'");
    const script_end found = run("skein check");
    EXPECT_EQ(found.code, 1);
    EXPECT_THAT(
        found.text,
        HasSubstr(
            "warning: claims cannot find 1 group of the transport "
            "\"harel\", because rows are missing from its table of groups.\n    To do: repair"));
    EXPECT_THAT(run("skein check --repair").text,
                AllOf(HasSubstr("repaired 1 groups of the transport 'harel'"),
                      Not(HasSubstr("cannot find"))));
}

TEST_F(CommandInspection, PruneNeedsARetentionAndAConfirmationToRemoveData)
{
    output_of("skein stream publish orders 1; skein enqueue mail 1 --attempts 1; skein work mail "
              "--until-empty -- false");
    EXPECT_EQ(run("skein prune"), (script_end{0, "nothing to remove\n"}));
    EXPECT_EQ(run("skein prune --dead-older-than 0s").code, 2)
        << "without a terminal, nobody says yes";
    const std::string counts = "{\"dead_letters\":0,\"results\":0,\"finished_jobs\":0,"
                               "\"unique_keys\":0,\"notifications\":0,\"events\":1,"
                               "\"rate_limits\":0,\"signals\":0,\"free_pages\":0}\n";
    EXPECT_EQ(output_of("sqlite3 app.db 'UPDATE _honker_stream SET created_at = created_at - 7200';"
                        " skein prune --events-older-than 1h --dry-run --json;"
                        " skein prune --events-older-than 1h --dry-run"),
              counts + "TO REMOVE   \nevents     1\n");
    EXPECT_EQ(output_of("skein prune --events-older-than 1h --yes --json"), counts);
}

TEST_F(CommandInspection, SkipsLongNamesOfOtherProgramsWithAWarning)
{
    output_of(R"sh(skein enqueue mail 1; skein stream publish orders 1; sqlite3 app.db "
        UPDATE _honker_live SET expires_at = unixepoch() - 1;
        INSERT INTO _honker_live (queue, payload) VALUES (hex(zeroblob(501)), '1');
        INSERT INTO _honker_stream (topic, payload) VALUES (hex(zeroblob(501)), '1');
        INSERT INTO _honker_stream_consumers (name, topic)
        VALUES (hex(zeroblob(501)), 'orders'), ('billing', 'orders')")sh");
    EXPECT_THAT(
        run("skein check --repair").text,
        AllOf(HasSubstr("warning: skipped the queue '000"), HasSubstr("moved 1 jobs of 'mail'")));
    EXPECT_THAT(run("skein prune --dead-older-than 1h --events-older-than 1h").text,
                AllOf(HasSubstr("warning: skipped the queue '000"),
                      HasSubstr("warning: skipped the stream '000"), HasSubstr("--yes")));
    EXPECT_THAT(output_of("skein stream consumers orders"),
                AllOf(HasSubstr("warning: skipped the consumer '000"), HasSubstr("billing")));
}

TEST_F(CommandInspection, BacksUpWhileWorkGoesOn)
{
    output_of("seq 1000 | skein enqueue mail --json > /dev/null");
    EXPECT_THAT(output_of("skein backup copy.db; skein --db copy.db stats"),
                AllOf(StartsWith("copy.db: "), HasSubstr("1,000")));
    EXPECT_THAT(output_of("skein backup copy.db --yes --json"),
                MatchesRegex(R"(\{"copy":"copy.db","size":[0-9]+\})"
                             "\n"));
    EXPECT_EQ(run("skein backup app.db").code, 2);
}

TEST_F(CommandInspection, ListsAndFreesGroups)
{
    output_of("skein publish ann 1; skein publish ben 2; skein publish ben 3");
    EXPECT_EQ(output_of("skein group ls --name-prefix b"), "GROUP  MESSAGES  STATE  UNTIL  WORKER\n"
                                                           "ben           2  free          \n");
    EXPECT_EQ(output_of("skein group ls --json -n 1"),
              "{\"name\":\"ann\",\"messages\":1,\"is_partial\":false,"
              "\"state\":\"free\",\"priority\":0}\n");
    output_of("sqlite3 app.db \"UPDATE harel_transport_messages SET locked_by = '__parked__', "
              "lock_expiry = 9999999999 WHERE group_id = 'ann'\"");
    EXPECT_THAT(output_of("skein group ls --state parked"), HasSubstr("ann"));
    EXPECT_EQ(output_of("skein group unpark ann"), "1 unparked\n");
    EXPECT_EQ(run("skein group unpark ann ben"), (script_end{0, "0 unparked\n"}));
    EXPECT_EQ(run("skein group unpark ann nobody").code, 1);
    EXPECT_EQ(output_of("skein group repair --json"), "{\"repaired\":0}\n");
    output_of("sqlite3 app.db \"DELETE FROM harel_transport_groups; "
              "INSERT INTO harel_transport_groups (group_id) VALUES ('ghost')\"");
    EXPECT_EQ(output_of("skein group repair"), "3 repaired\n");
}

TEST_F(CommandInspection, JobsListsAllProcessingJobsDespiteLargePayloads)
{
    EXPECT_EQ(output_of(R"sh(
for job in 1 2 3; do printf '"%01200000d"\n' $job; done | skein enqueue q
for job in 1 2 3; do skein claim q > /dev/null; done
skein jobs q --state processing --json | wc -l)sh"),
              "3\n");
}

} // namespace
