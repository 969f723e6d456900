// Files as people save them, values as people type them, and the limits of both.

#include "command/shell.hpp"

#include <gmock/gmock.h>

#include <string>

namespace {

using skein::support::script_end;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

class CommandInput : public skein::support::shell {
protected:
    /// Returns the payloads that a command stores in the queue q, each followed by "|".
    std::string stored_by(const std::string& command) const
    {
        output_of(command);
        return printed_by("skein work q");
    }

    std::string printed_by(const std::string& worker) const
    {
        const std::string line =
            output_of(worker + " --until-empty -- sh -c 'cat; printf \"|\"'; echo");
        return line.substr(0, line.size() - 1);
    }

    /// Tries a text both as a file and as a pipe. `bytes` is a format for printf.
    std::string stored_from(const std::string& bytes, const std::string& options = "") const
    {
        output_of("printf '" + bytes + "' > input");
        std::string from_file = stored_by("skein enqueue q " + options + " < input");
        EXPECT_EQ(stored_by("cat input | skein enqueue q " + options), from_file);
        return from_file;
    }

    /// Returns the error for a file, of which nothing may be stored.
    std::string refusal_of(const std::string& bytes, const std::string& command) const
    {
        const script_end end = run("printf '" + bytes + "' > input; skein " + command + " < input");
        EXPECT_EQ(end.code, 2) << end.text;
        EXPECT_THAT(run("skein ls --json").text, Not(HasSubstr("\"q\"")));
        return end.text;
    }
};

TEST_F(CommandInput, TextFromWindowsIsTheSameText)
{
    const std::string windows = R"(\357\273\277a.jpg\r\n\r\nb \303\251.jpg\r\n \r\n)";
    EXPECT_EQ(stored_from(windows, "--text"), "\"a.jpg\"|\"b \303\251.jpg\"|");
    output_of("skein publish g < input");
    EXPECT_EQ(printed_by("skein group work"), "a.jpg|b \303\251.jpg|");
    EXPECT_EQ(stored_from(R"(a\rb)", "--text"), R"("a"|"b"|)");
}

TEST_F(CommandInput, JsonIsTheSameHoweverItIsBrokenIntoLines)
{
    const std::string clean = R"({"n":1.0e2}|{"a b":["\" {",3]}|7|)";
    for (const char* const bytes : {
             R"({"n":1.0e2}\n{"a b":["\\" {",3]}\n7\n)",
             R"(\357\273\277{"n":1.0e2}\r\n\r\n\357\273\277{"a b":["\\" {",3]}\r\n7)",
             R"({\r\n  "n": 1.0e2\r\n}\r\n{\n\t"a b": [\n"\\" {",\n\n 3]}\n  7 \n\n)",
             R"({"n":1.0e2} {"a b":["\\" {",3]}\n7)",
         }) {
        EXPECT_EQ(stored_from(bytes), clean) << bytes;
    }
}

TEST_F(CommandInput, ACommentOrAFenceAmongJsonIsNamed)
{
    for (const char* const bytes : {R"(# jobs\n{"a":1}\n)", R"({"a":1} // first\n)",
                                    R"({\n/* why */ "a":1}\n)", R"(1 # one\n)"}) {
        EXPECT_THAT(refusal_of(bytes, "enqueue q"),
                    AllOf(HasSubstr("comments"), Not(HasSubstr("--text"))));
    }
    EXPECT_THAT(refusal_of(R"(```json\n{"a":1}\n```\n)", "enqueue q"), HasSubstr("Markdown"));
}

TEST_F(CommandInput, BlankLinesCountAgainstTheLimitOfAValue)
{
    const auto end = run(R"sh((echo [; yes "$(printf %999s)" | head -n 101000) > input
                             skein enqueue q < input)sh");
    EXPECT_EQ(end.code, 2);
    EXPECT_THAT(end.text, HasSubstr("line 1 begins a value of more than 100 MB"));
}

TEST_F(CommandInput, ALayoutMakesNoSecondUniqueJob)
{
    EXPECT_EQ(stored_from(R"({"n":1}\n{"n":1}\r\n{\n "n": 1\n})", "--unique-payload"),
              R"({"n":1}|)");
}

TEST_F(CommandInput, AValueMayArriveInPieces)
{
    EXPECT_EQ(stored_by(R"((printf '{"a":\r'; sleep 0.2; printf '\n[1,\n'; sleep 0.2; echo '2]}';
                            until skein jobs q > /dev/null 2>&1; do sleep 0.1; done) |
                           skein enqueue q)"),
              R"({"a":[1,2]}|)");
}

TEST_F(CommandInput, JsonOfSeveralLinesIsNotSplitIntoMessages)
{
    for (const char* const document : {R"({\n"a": 1\n}\n)", R"(\357\273\277\r\n [1,\r\n2]\r\n)"}) {
        EXPECT_THAT(refusal_of(document, "publish q"), HasSubstr("jq -c"));
    }
    output_of(R"(printf '[info] a\n{"a":1}\n' | skein publish g)");
    EXPECT_EQ(printed_by("skein group work"), R"([info] a|{"a":1}|)");
}

TEST_F(CommandInput, SeveralMessagesCannotShareAUniqueKey)
{
    for (const char* const command : {"publish q --unique-key k", "publish q a b --unique-key k"}) {
        EXPECT_THAT(refusal_of(R"(x\ny\n)", command), HasSubstr("exactly one payload"));
    }
    EXPECT_THAT(output_of("echo x | skein publish g --unique-key k; "
                          "echo y | skein publish g --unique-key k"),
                HasSubstr("not published: message 1"));
    EXPECT_EQ(printed_by("skein group work"), "x|");
}

TEST_F(CommandInput, OtherEncodingsAreRefusedWithTheirLine)
{
    for (const char* const command : {"enqueue q", "enqueue q --text", "publish q", "notify q"}) {
        for (const char* const utf16 : {R"(\377\3761\000\n\000)", R"(1\000\n\000)"}) {
            EXPECT_THAT(refusal_of(utf16, command),
                        AllOf(HasSubstr("line 1 is not UTF-8"), HasSubstr("iconv")));
        }
        EXPECT_THAT(refusal_of(R"(1\r\n"\351"\r\n)", command), HasSubstr("line 2 is not UTF-8"));
    }
}

TEST_F(CommandInput, BadJsonIsRefusedWithItsLine)
{
    EXPECT_THAT(refusal_of(R"(1\n\n{\n"a" 1}\n)", "enqueue q"),
                AllOf(HasSubstr("line 4 is not valid JSON, in the value that begins in line 3"),
                      Not(HasSubstr("--text"))));
    EXPECT_THAT(refusal_of(R"(1\n[2,\n)", "enqueue q"),
                HasSubstr("line 2 is not valid JSON: its value never ends"));
    for (const char* const text : {"12 apples", "1-2", "1 2", "a.jpg"}) {
        EXPECT_THAT(refusal_of(text, "enqueue q"), AllOf(HasSubstr("line 1"), HasSubstr("--text")));
    }
}

TEST_F(CommandInput, EndlessInputIsRefused)
{
    EXPECT_THAT(run("yes | tr -d '\\n' | skein enqueue q --text").text,
                HasSubstr("line 1 is longer than 100 MB"));
    EXPECT_THAT(
        run("line=\\\"$(printf %0100000d 0)\\\",; (echo [; yes $line) | skein enqueue q").text,
        HasSubstr("line 1 begins a value of more than 100 MB"));
    output_of("skein enqueue q 1; skein work q --until-empty --result -- yes");
    EXPECT_THAT(output_of("skein dead errors q"), HasSubstr("more than 100 MB"));
    EXPECT_EQ(run("skein cron @daily -n 1000000000").code, 2);
    EXPECT_EQ(run("skein schedule next -n 10001").code, 2);
}

TEST_F(CommandInput, ValuesAreAcceptedAsPeopleTypeThem)
{
    EXPECT_THAT(output_of("skein configure q --rate '100 / sec' --max-bytes 1.5GB --max-jobs None "
                          "--when-full Drop_Oldest --keep-finished '1w 1h 30sec' --json"),
                AllOf(HasSubstr(R"("permits":100,"per_s":1)"), HasSubstr("1500000000"),
                      HasSubstr("drop_oldest"), HasSubstr("608430")));
    output_of("skein enqueue q 1 --at '2037-3-5 9:00 UTC'");
    EXPECT_THAT(output_of("skein jobs q --state Scheduled --json"), HasSubstr("2037-03-05T09:00"));
    output_of("skein show '1 '; skein group ls --state In_Flight || true");
    for (const char* const unclear : {"--keep-finished 1M", "--max-bytes 50M", "--max-bytes 1.5"}) {
        EXPECT_EQ(run(std::string("skein configure q ") + unclear).code, 2) << unclear;
    }
}

TEST_F(CommandInput, SchedulesAreStoredInTheCommonSpelling)
{
    const auto stored = [&](const std::string& typed) {
        return output_of("skein schedule add s q " + typed +
                         R"sh( > /dev/null 2>&1; skein schedule ls --json |
                             sed 's/.*"expression":"\([^"]*\)".*/\1/')sh");
    };
    EXPECT_EQ(stored("'@every 5min'"), "@every 5m\n");
    EXPECT_EQ(stored("'@Every 1h 30m'"), "@every 90m\n");
    EXPECT_EQ(stored("'@every 120s'"), "@every 120s\n");
    EXPECT_EQ(stored("@DAILY --zone utc"), "CRON_TZ=UTC 0 0 * * *\n");
    EXPECT_EQ(stored("'CRON_TZ=europe/berlin 0 9 * March Mon, Wednesday'"),
              "CRON_TZ=Europe/Berlin 0 9 * 3 1,3\n");
}

TEST_F(CommandInput, AStepThatIsNoIntervalIsSpelledOutOrRefused)
{
    EXPECT_THAT(output_of("skein cron '*/45 * * * *'"),
                HasSubstr("at minute 0 and 45 of every hour"));
    EXPECT_THAT(run("skein schedule add s q '0 */36 * * *'").text, HasSubstr("@every"));
    EXPECT_EQ(run("skein schedule ls").code, 1);
}

TEST_F(CommandInput, APayloadIsSetForOneJobOnly)
{
    output_of("skein enqueue q 1 2");
    EXPECT_EQ(run("skein change --queue q --all --set-payload {} --yes").code, 2);
    EXPECT_EQ(run("skein change 1 2 --set-payload {}").code, 2);
    EXPECT_EQ(stored_by("skein change 2 --set-payload {}"), "1|{}|");
}

TEST_F(CommandInput, ARemovedScheduleIsPrinted)
{
    EXPECT_THAT(output_of("skein schedule add s q @daily '[7]' > /dev/null; skein schedule rm s"),
                AllOf(HasSubstr("0 0 * * *"), HasSubstr("[7]")));
}

} // namespace
