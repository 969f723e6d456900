#include "command/shell.hpp"

namespace {

using skein::support::script_end;

class CommandTransfer : public skein::support::shell {};

TEST_F(CommandTransfer, CopiesJobsEventsAndSchedules)
{
    EXPECT_EQ(output_of(R"sh(
skein enqueue q '{ "n": 1.10, "big": 123456789012345678901234567890 }' --priority 4 \
    --header a=b --at 2100-01-01 > /dev/null
skein stream publish t '"payload"' --key '"payload":"}' > /dev/null
skein schedule add s q '0 0 1 1 *' '[7]' > /dev/null
skein export > first 2> notes
skein --db copy.db import < first
skein --db copy.db export 2> notes | sed 's/"created_at":"[^"]*"//' > second
sed 's/"created_at":"[^"]*"//' first | diff - second && wc -l < second
grep -c '"payload":{ "n": 1.10, "big": 123456789012345678901234567890 }' second)sh"),
              "3\n1\n");
}

TEST_F(CommandTransfer, CopiesMessagesWithoutTakingThem)
{
    // The first one is leased, so that nobody could claim it or the next of its group.
    EXPECT_EQ(output_of(R"sh(
skein publish a 'any "text"' second --priority 2 --routing-key k --header h=1
skein publish b 3
skein publish c 4 --transport other
sqlite3 app.db "UPDATE harel_transport_messages SET locked_by = 'w',
    lock_expiry = strftime('%s', 'now') + 3600 WHERE seq = 1"
mkdir rest
TMPDIR=rest skein export > lines
ls rest
skein --db copy.db import < lines
grep -c '"group":"a","transport":"harel","priority":2,"routing_key":"k","headers":{"h":"1"}' lines
skein --db copy.db group work --until-empty -- sh -c 'echo "$SKEIN_GROUP $(cat)"' | sort -s -k 1,1
skein --db copy.db group ls --transport other --json | grep -o '"name":"c","messages":1'
skein group ls --json | grep -o '"messages":.')sh"),
              "2\na any \"text\"\na second\nb 3\n\"name\":\"c\",\"messages\":1\n\"messages\":2\n"
              "\"messages\":1\n");
}

TEST_F(CommandTransfer, CopiesDeadLettersWithTheirErrors)
{
    EXPECT_EQ(
        output_of(R"sh(
skein enqueue q '"to ann"' --priority 5 > /dev/null
skein fail $(skein claim q | head -n 1) --error 'no such address'
skein export 2> notes | skein --db second.db import
skein --db second.db export --queue q 2> notes | skein --db third.db import
skein --db third.db find q || echo 'none is alive'
skein --db third.db dead ls q --json |
    grep -o '"priority":5\|"attempts":1\|"last_error":"[a-z ]*"')sh"),
        "none is alive\n\"priority\":5\n\"attempts\":1\n\"last_error\":\"no such address\"\n");
}

TEST_F(CommandTransfer, KeepsOffsetsPausesAndLineBreaksAndSaysWhatItLeavesOut)
{
    EXPECT_THAT(output_of(R"sh(
seq 5 | skein stream publish t
skein stream tail t --consumer c -n 3 > /dev/null
skein stream trim t --keep 4 --yes > /dev/null
skein enqueue q "$(printf '[1,\n2]')" > /dev/null
skein pause q
skein export 2> notes | skein --db copy.db import
export SKEIN_DB=copy.db
skein stream tail t --consumer c -n 1
skein claim q || skein resume q
skein claim q | tail -n 2
cat notes)sh"),
                ::testing::StartsWith("4\n[1,\n2]\nskein: note: left out are results"));
}

TEST_F(CommandTransfer, TakesWhatOtherCommandsPrint)
{
    EXPECT_EQ(output_of(R"sh(
seq 2500 | skein enqueue q
skein find q -n 10000 --json | sed 's/"queue":"q"/"queue":"r"/' | skein import
skein find r -n 10000 --json | wc -l
echo '{"group":"g","payload":"any text"}' | skein import)sh"),
              "2500\n");
}

TEST_F(CommandTransfer, ImportsAJobThatExpiredCenturiesAgoAsExpired)
{
    output_of(R"(echo '{"queue":"q","payload":1,"expires_at":"1700-01-01"}' | skein import)");
    EXPECT_EQ(run("skein claim q").code, 1);
}

TEST_F(CommandTransfer, ImportsWhatComesBeforeABadLine)
{
    EXPECT_EQ(
        run("printf '%s\\n' '{\"queue\":\"q\",\"payload\":1}' '{\"queue\":\"q\",\"payload\":2}' "
            "'{\"queue\":\"q\"}' '{\"queue\":\"q\",\"payload\":4}' | skein import; skein find "
            "q --json | wc -l"),
        (script_end{0, "skein: stopped after 2 lines\n"
                       "skein: the next line has no \"payload\"\n2\n"}));
}

TEST_F(CommandTransfer, ImportsThePayloadThatAParserWouldFind)
{
    EXPECT_EQ(output_of(R"sh(
printf '\357\273\277%s\n' '{"queue":"q","payload":1,"p\u0061yload":2}' | skein import >/dev/null 2>&1
skein claim q | tail -n 1)sh"),
              "2\n");
}

} // namespace
