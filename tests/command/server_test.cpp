#include "command/shell.hpp"
#include "postgres/own_server.hpp"
#include "support/postgres_server.hpp"

#include <array>
#include <memory>

namespace {

using skein::support::child_process;
using skein::support::script_end;
using ::testing::AllOf;
using ::testing::HasSubstr;

/// The same commands on a schema of the test's own.
class CommandOnPostgres : public skein::support::empty_shell {
protected:
    CommandOnPostgres()
    {
        const std::string server = skein::support::postgres_connection();
        const std::string schema = skein::support::new_schema_name('_');
        output_of("psql -q '" + server + "' -c 'CREATE SCHEMA " + schema + "'");
        database_ = server + " options=-csearch_path=" + schema;
    }
};

TEST_F(CommandOnPostgres, TheConnectionStringsOfOtherDriversAreMistakesWithACause)
{
    const std::string server = skein::support::postgres_connection();
    const std::string url = "postgresql:///app?host=/nowhere&";
    for (const auto& [name, cause] : std::to_array<std::array<std::string, 2>>({
             {url + "schema=public", "\"schema\" is for another driver"},
             {url + "sslmode=require&pgbouncer=true", "notices a pooler"},
             {url + "password=a&secret=b", "malformed"},
             {url + "sslmode=no-verify", "invalid sslmode value"},
             {server + " target_session_attrs=main", "invalid target_session_attrs value"},
             {server + " port=a", "invalid integer value"},
             {"jdbc:sqlite:other.db", "JDBC"},
             {"Data Source=other.db", ".NET"},
         })) {
        for (const char* const command :
             {"enqueue q 1", "work q -- true", "--json web --listen 0"}) {
            const script_end end = run("timeout 60 skein --db '" + name + "' " + command);
            EXPECT_EQ(end.code, 2) << name << ' ' << command;
            EXPECT_THAT(end.text, AllOf(HasSubstr(cause), testing::Not(HasSubstr("secret"))));
        }
    }
    EXPECT_EQ(run("PGSSLMODE=no-verify skein ls").code, 2);
    EXPECT_THAT(output_of("ls"), testing::Not(HasSubstr("other.db")));
}

TEST_F(CommandOnPostgres, JobAndMessageCommandsWork)
{
    output_of("skein init");
    EXPECT_EQ(output_of(R"sh(
seq 50 | skein enqueue numbers
skein work numbers --until-empty --concurrency 4 -- true 2>&1 | head -n 3
skein jobs numbers || echo "all done"
id=$(skein enqueue words '"a b"' --attempts 1)
skein work words --until-empty --text --result -- tr a-z A-Z
skein result $id
skein enqueue words 1 --attempts 1 > /dev/null
skein fail $(skein claim words | head -n 1) --error broken
skein dead ls words --json | grep -o '"last_error":"broken"'
skein dead purge --queue words --all --yes
skein publish group 1 2
skein ls | grep -c harel)sh"),
              "all done\n\"A B\"\n\"last_error\":\"broken\"\n1 removed\n1\n");
}

TEST_F(CommandOnPostgres, UseTheSchemaThatAnOptionNames)
{
    output_of("skein init");
    EXPECT_EQ(output_of("skein --schema 'a\"b' schema | sed -n 1p"),
              "SET search_path = \"a\"\"b\";\n");
    EXPECT_EQ(output_of(R"sh(
skein --db "${SKEIN_DB% options=*}" --schema "${SKEIN_DB##*=}" enqueue q 7
skein work q --until-empty -- cat; echo)sh"),
              "1\n7\n");
}

TEST_F(CommandOnPostgres, PrintASchemaThatPsqlCanRunTwiceAndThatIsComplete)
{
    output_of(R"sh(set -e
sql() { psql -qAt -v ON_ERROR_STOP=1 "$SKEIN_DB" "$@"; }
skein schema | sql --single-transaction --file=-
skein --db app.db schema postgres | sql --single-transaction --file=-
sql -c 'SELECT xmin, * FROM skein_parts ORDER BY 2' > before
skein enqueue q 1 && skein publish g 1 && skein stream publish t 1
skein schedule add s q @daily --zone UTC && skein lock run l -- true
sql -c 'SELECT xmin, * FROM skein_parts ORDER BY 2' | diff before -)sh");
}

TEST_F(CommandOnPostgres, CreateEveryModuleWithInitAndLeaveNothingInThem)
{
    EXPECT_EQ(output_of(R"sh(set -e
skein init 2> /dev/null
psql -qAt "$SKEIN_DB" -c 'SELECT name FROM skein_parts ORDER BY 1' \
    -c 'TABLE skein_locks' -c 'TABLE skein_paced_limits')sh"),
              "common\nlocks\nlogs\nqueues\nrate limits\nschedules\ntransport harel_\n");
}

TEST_F(CommandOnPostgres, PublishAndFollowEvents)
{
    output_of("skein init");
    EXPECT_EQ(output_of(R"sh(
seq 3 | skein stream publish numbers --event-key small
skein stream tail numbers --consumer c -n 2
skein stream tail numbers --consumer c -n 1
skein stream read numbers --event-key small --after-offset 2
skein stream prune numbers --passed --yes
skein stream forget numbers c)sh"),
              "1\n2\n3\n3\n3 removed\n");
    child_process listener("/bin/sh", arguments_for("exec skein listen news -n 1"));
    child_process sender("/bin/sh", arguments_for("while skein notify news '\"x\"' > /dev/null; do "
                                                  "sleep 0.05; done"));
    EXPECT_EQ(listener.read_line(), "\"x\"");
    EXPECT_EQ(listener.wait(), 0);
    sender.kill();
}

TEST_F(CommandOnPostgres, FireSchedulesAndHoldLocks)
{
    output_of("skein init");
    EXPECT_EQ(output_of(R"sh(
skein schedule add night reports '@every 24h' '{"a":1}' > /dev/null
skein schedule next -n 2 --json | grep -c night
skein schedule fire night > /dev/null
skein claim reports | tail -n 1
skein schedule pause night
skein schedule ls | grep -o paused
skein schedule rm night 2> /dev/null
skein lock run nightly -- sh -c 'skein lock run nightly --wait 0 -- echo never; echo $?'
skein lock run nightly -- echo free)sh"),
              "2\n{\"a\":1}\npaused\nskein: somebody else holds the lock 'nightly'\n75\nfree\n");
}

TEST_F(CommandOnPostgres, ASchemaWithoutTablesIsNotHealthy)
{
    EXPECT_EQ(run("skein enqueue q 1 --after 7").code, 2);
    for (const std::string command : {"signal s", "pause q", "notify c 1", "work q -- true",
                                      "lock run l -- true", "check --repair", "check", "metrics"}) {
        EXPECT_EQ(run("skein " + command).code, 3) << command;
        EXPECT_EQ(run("skein --schema mistyped " + command).code, 3) << command;
    }
    EXPECT_THAT(output_of("skein enqueue q 1"), HasSubstr("creating a new database"));
}

TEST_F(CommandOnPostgres, DryRunOfPruneNeedsNoFile)
{
    output_of("skein enqueue mail 1");
    EXPECT_EQ(output_of("skein prune --dry-run 2> /dev/null"), "nothing to remove\n");
}

TEST_F(CommandOnPostgres, MoveEverythingFromAFileAndBack)
{
    EXPECT_EQ(output_of(R"sh(
server="${SKEIN_DB}_moved"
psql -q "$SKEIN_DB" -c "CREATE SCHEMA ${server##*=}"
export SKEIN_DB=app.db
skein enqueue q 1 2 > /dev/null 2>&1
claim=$(skein claim q --lease 1h | head -n 1)
skein move "$server" || echo $?
skein release "$claim"
skein move "$server" --dry-run | tail -n 1
skein move "$server" --json | grep -o '"jobs":2'
skein enqueue q 3 2>&1 | grep -o 'everything was moved'
skein --db "$server" move back.db --yes 2> /dev/null | tail -n 1
skein --db back.db claim q | tail -n 1
skein move --undo
skein enqueue q 3)sh"),
              "skein: app.db: workers hold 1 jobs or messages; stop them, or wait for them: --wait "
              "1min\n75\njobs     2\n\"jobs\":2\neverything was moved\njobs   2\n1\n3\n");
    EXPECT_EQ(run("skein move").code, 2);
}

TEST_F(CommandOnPostgres, MoveAsksAboutTheTablesThatStayBehind)
{
    const std::string text = output_of(R"sh(
skein --db app.db publish g 1 2> /dev/null
sqlite3 app.db 'CREATE TABLE balances (cents)'
skein --db app.db move "$SKEIN_DB" || echo "code $?"
skein --db app.db move "$SKEIN_DB" --yes 2> /dev/null
psql -q "$SKEIN_DB" -c 'CREATE TABLE orders ()'
skein move back.db || echo "code $?")sh");
    EXPECT_THAT(text, ::testing::ContainsRegex("behind: balances\\..*--yes\ncode 2\nMOVED.*"
                                               "behind: orders[.,].*--yes\ncode 2"));
}

TEST_F(CommandOnPostgres, ReportsAnUnreachableServerAsRetryable)
{
    const script_end end = run("skein --db 'host=/nowhere dbname=app' --timeout 10ms enqueue q 1");
    EXPECT_EQ(end.code, 75);
    EXPECT_THAT(end.text, HasSubstr("/nowhere"));
}

TEST_F(CommandOnPostgres, LongRunningCommandsSurviveAnOutage)
{
    const skein::support::own_server server;
    database_ = server.connection();
    output_of("skein stream publish t 1; skein notify news 1");
    const auto start = [this](const std::string& command) {
        return std::make_unique<child_process>(
            "/bin/sh", arguments_for("exec skein --timeout 100ms " + command + " 2>&1"));
    };
    const auto read_until = [](child_process& process, std::string_view text) {
        std::optional<std::string> line = process.read_line();
        while (line && line->find(text) == std::string::npos) {
            line = process.read_line();
        }
        return line.has_value();
    };
    server.kill();
    const std::array commands{start("stream tail t --after-offset 1"), start("listen news"),
                              start("stream tail t --consumer c"), start("stats --watch")};
    for (const auto& command : commands) {
        EXPECT_TRUE(read_until(*command, "trying again"));
    }
    server.crash();
    child_process sender("/bin/sh", arguments_for(R"sh(skein enqueue back 1 > /dev/null
while skein stream publish t '"back"' && skein notify news '"back"'; do sleep 0.1; done > /dev/null)sh"));
    for (const auto& command : commands) {
        EXPECT_TRUE(read_until(*command, "back"));
        command->kill();
    }
    sender.kill();
}

TEST_F(CommandOnPostgres, InspectionCommandsWork)
{
    output_of(
        "skein enqueue mail 1; skein publish ann 2; skein stream publish orders 3; skein notify "
        "news 4");
    EXPECT_THAT(
        output_of("skein ls"),
        AllOf(HasSubstr("queue      mail                 1  1 pending"),
              HasSubstr(
                  "transport  harel (default)      1  1 group, 1 waiting, the first published "),
              HasSubstr("stream     orders                  offsets 1 to 1\n"),
              HasSubstr("channel    news                 1  \n")));
    EXPECT_THAT(output_of("skein lock run reindex --owner me -- skein ls"),
                HasSubstr("held by me#"));
    EXPECT_EQ(output_of("skein check"), "all is well\n");
    EXPECT_EQ(output_of("skein prune --passed-events --yes"), "nothing to remove\n");
    EXPECT_EQ(run("skein backup copy.db").code, 2);
}

class CommandWithoutSchema : public skein::support::empty_shell {
protected:
    CommandWithoutSchema() { database_ = server_.connection(); }

    const skein::support::own_server server_;
};

TEST_F(CommandWithoutSchema, InstallsASecondSkeinOnlyByInit)
{
    output_of("skein --schema work init");
    EXPECT_THAT(output_of("skein enqueue mail 1 2>&1 || echo \"exit $?\""),
                AllOf(HasSubstr("installed in work already"), HasSubstr("exit 2")));
    EXPECT_EQ(output_of("skein init 2> /dev/null; skein enqueue mail 1"), "1\n");
}

TEST_F(CommandWithoutSchema, MoveAsksAboutTheTablesOfOtherSchemas)
{
    output_of("skein --schema work init; psql -q \"$SKEIN_DB\" -c 'CREATE TABLE orders (id INT)'");
    EXPECT_THAT(output_of("skein --schema work move new.db 2>&1 || echo \"exit $?\""),
                AllOf(HasSubstr("stay behind: public.orders."), HasSubstr("exit 2")));
}

} // namespace
