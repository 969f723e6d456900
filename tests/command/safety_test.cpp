#include "command/shell.hpp"
#include "command/terminal.hpp"

#include <algorithm>
#include <sstream>

namespace {

using skein::support::script_end;
using skein::support::terminal;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

/// What a mistyped name, a mere look or hostile text must not cause.
class CommandSafety : public skein::support::shell {
protected:
    /// What a script prints in a terminal.
    std::string shown_by(std::string_view script) const
    {
        terminal window(arguments_for(script));
        window.wait();
        return window.rest();
    }
};

TEST_F(CommandSafety, ConnectionStringCreatesNoFileAndShowsNoPassword)
{
    for (const std::string name :
         {"sslmode=disable host=/nowhere password=s3cret", "password=s3cret host=/nowhere",
          "mysql://ann:s3cret@db/app", "postgresql+psycopg://ann:s3cret@db/app",
          "host=/nowhere password=top s3cret", "\"host=h password=s3cret\"",
          "postgres:/ann:s3cret@db/app", " postgresql://ann:s3cret@db/app",
          "DATABASE_URL=postgres://ann:s3cret@db/app", "ann:s3cret@db", "file:app.db?mode=ro"}) {
        for (const std::string& command :
             {"--db '" + name + "' enqueue q 1", "--db '" + name + "' ls"}) {
            const script_end end = run("skein --timeout 10ms " + command);
            EXPECT_NE(end.code, 0) << command;
            EXPECT_THAT(end.text, Not(HasSubstr("s3cret")));
        }
    }
    EXPECT_EQ(output_of("ls"), "app.db\n");
    EXPECT_EQ(run("skein init; skein backup 'host=db dbname=app'").code, 2);
}

TEST_F(CommandSafety, WarnsOfAQueueThatIsNotInUse)
{
    EXPECT_EQ(output_of("skein enqueue email 1; skein pause email"), "1\n");
    for (const std::string command : {"configure a", "configure b --concurrency 1", "pause c",
                                      "work d --until-empty -- true"}) {
        EXPECT_THAT(output_of("skein " + command), HasSubstr("may never have been used"))
            << command;
    }
    EXPECT_EQ(run("skein group repair --transport hrael").code, 1);
}

TEST_F(CommandSafety, RefusesAPatternUnlessAQueueHasThatName)
{
    EXPECT_EQ(output_of("skein enqueue mail 1"), "1\n");
    for (const std::string command : {"pause '*'", "resume '*'", "configure 'm*' --concurrency 1",
                                      "cancel --queue '*' --all --yes"}) {
        EXPECT_THAT(output_of("skein " + command + "; echo $?"),
                    ::testing::AllOf(HasSubstr("not a pattern"), ::testing::EndsWith("\n2\n")))
            << command;
    }
    EXPECT_THAT(output_of("skein ls"), ::testing::Not(HasSubstr("*")));
    EXPECT_EQ(output_of("skein enqueue '*' 2 && skein pause '*' && skein resume '*'"), "2\n");
}

TEST_F(CommandSafety, ChangesNothingInAFileThatItLooksAt)
{
    EXPECT_EQ(output_of(R"sh(
sqlite3 app.db 'PRAGMA journal_mode = DELETE' 'DROP INDEX _skein_dead_by_time' > /dev/null
cp app.db before
for look in ls info stats check 'jobs q' 'dead ls q' 'group ls' 'stream read t' \
    'stream consumers t' 'schedule ls' 'schedule next' 'result 1' \
    'prune --dry-run' 'cancel --queue q --all --dry-run' 'backup copy'; do
    skein $look > /dev/null 2>&1 || [ $? = 1 ] || echo "$look has failed"
    cmp -s app.db before || echo "$look has changed it"
done
ls)sh"),
              "app.db\nbefore\ncopy\n");
}

TEST_F(CommandSafety, FitsTablesIntoTheTerminal)
{
    output_of(R"sh(
queue=$(printf 'q%.0s' $(seq 90))
skein enqueue "$queue" "\"$(seq -s , 200)\""
skein fail $(skein claim "$queue" | head -n 1) --error "$(seq -s ' ' 100)")sh");
    for (const std::string command : {"dead ls $(printf 'q%.0s' $(seq 90))", "stats", "ls"}) {
        std::istringstream lines(shown_by("stty cols 80; NO_COLOR=1 skein " + command));
        int count = 0;
        for (std::string line; std::getline(lines, line); ++count) {
            const auto begins_character = [](unsigned char c) { return c >= ' ' && c >> 6U != 2; };
            EXPECT_LE(std::ranges::count_if(line, begins_character), 80) << line;
        }
        EXPECT_GE(count, 2) << command;
    }
}

TEST_F(CommandSafety, LetsNoStoredNameControlTheTerminalThroughJsonOrCompletion)
{
    // JSON does not escape U+009B, which terminals take for the start of a command.
    output_of(
        R"sh(name=$(printf 'evil\302\2332J'); skein enqueue "$name" 1; skein pause "$name")sh");
    for (const std::string command : {"stats --json", "ls --json", "check"}) {
        EXPECT_THAT(shown_by("skein " + command),
                    AllOf(HasSubstr("evil"), Not(HasSubstr("\u009b"))))
            << command;
    }
    terminal watching(arguments_for("exec skein stats --watch --json"));
    EXPECT_THAT(watching.read_until("2J"), AllOf(HasSubstr("evil"), Not(HasSubstr("\u009b"))));
    EXPECT_EQ(output_of("skein enqueue even 1 > /dev/null; skein complete -- jobs ev"), "even\n");
}

TEST_F(CommandSafety, LetsNoStoredTextControlTheTerminal)
{
    output_of(R"sh(
attack=$(printf 'evil\033]0;title\007')
skein enqueue q 1 2
skein fail $(skein claim q | head -n 1) --error "$attack"
skein work q --until-empty --result -- printf "$attack"
skein enqueue "$attack" 3)sh");
    for (const std::string command : {"result 1", "show 1", "dead ls q", "ls", "stats"}) {
        EXPECT_THAT(shown_by("NO_COLOR=1 skein " + command),
                    AllOf(HasSubstr("evil"), Not(HasSubstr("\033]")), Not(HasSubstr("\a"))))
            << command;
    }
}

} // namespace
