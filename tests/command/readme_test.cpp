#include "command/shell.hpp"
#include "support/paths.hpp"

#include <fstream>
#include <sstream>

namespace {

class CommandReadme : public skein::support::empty_shell {
protected:
    /// Returns the commands that the document shows.
    static std::string commands()
    {
        std::ifstream file(skein::support::paths::command_readme);
        std::stringstream text;
        text << file.rdbuf();
        const std::string all = text.str();
        const std::size_t begin = all.find("```sh\n") + 6;
        return all.substr(begin, all.find("```", begin) - begin);
    }
};

TEST_F(CommandReadme, ShowsCommandsThatRun)
{
    EXPECT_THAT(commands(), ::testing::HasSubstr("skein init"));
    output_of("set -e\n" + commands());
}

} // namespace
