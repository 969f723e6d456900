#include "command/shell.hpp"
#include "command/terminal.hpp"

namespace {

using skein::support::terminal;
using ::testing::HasSubstr;

/// In the shells themselves, with a queue whose name has to be quoted.
class CommandCompletion : public skein::support::shell {
protected:
    CommandCompletion() { output_of("skein enqueue 'my mail: new' 1; touch a_file"); }
};

TEST_F(CommandCompletion, WorksInBash)
{
    terminal bash(arguments_for("export HOME=$PWD; exec bash --norc --noprofile -i"));
    bash.type("source <(skein completion bash)\n"
              "skein job\tmy\t--json | grep -o '\"queue.*\"state\"'; exit\n");
    EXPECT_THAT(bash.read_until("\"queue\":\"my mail: new\""), HasSubstr("my mail: new\""));
    EXPECT_EQ(bash.wait(), 0);
}

TEST_F(CommandCompletion, WorksInFish)
{
    const auto completed = [&](const std::string& line) {
        return output_of("export HOME=$PWD; fish --no-config -c 'skein completion fish | source; "
                         "complete -C $argv' -- \"" +
                         line + '"');
    };
    EXPECT_EQ(completed("skein sched"), "schedule\tJobs at set times\n");
    EXPECT_EQ(completed("skein jobs "), "my mail: new\n") << "no files beside it";
    EXPECT_EQ(completed("skein jobs 'my m"), "my mail: new\n");
    EXPECT_EQ(completed("skein backup a_"), "a_file\n");
}

TEST_F(CommandCompletion, WorksInZsh)
{
    terminal zsh(arguments_for("export HOME=$PWD; exec zsh -f -i"));
    zsh.type(
        "autoload -U compinit; compinit -D -u; source <(skein completion zsh)\n"
        "skein job\tmy\t--json | grep -o '\"queue.*\"state\"'\n"
        "skein --db copy.db ini\t; skein --db copy.db enqueue q --text < a_\t; ls copy*; exit\n");
    EXPECT_THAT(zsh.read_until("\"queue\":\"my mail: new\""), HasSubstr("my mail: new\""));
    EXPECT_THAT(zsh.read_until("\ncopy.db"), HasSubstr("\ncopy.db"));
    EXPECT_EQ(zsh.wait(), 0);
}

} // namespace
