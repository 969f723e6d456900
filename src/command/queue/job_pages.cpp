#include "command/queue/job_pages.hpp"

#include "command/queue/job_object.hpp"

#include <algorithm>
#include <iostream>
#include <string>
#include <vector>

namespace skein::command {

asio::awaitable<exit_code> print_pages(output out, std::optional<std::size_t> most,
                                       page_reader read)
{
    constexpr std::size_t usual = 100;
    constexpr std::size_t jobs_of_a_page = 500;
    const std::size_t wanted = most.value_or(usual);
    std::vector<job_info> found;
    std::optional<std::string> next;
    do {
        const list_options options{std::min(wanted - found.size(), jobs_of_a_page), next};
        const list_page<job_info> page = co_await read(options);
        found.insert(found.end(), page.begin(), page.end());
        next = page.next;
    } while (next && found.size() < wanted);
    print_jobs(out, found);
    if (next && !most) {
        std::cerr << "There may be more: see -n\n";
    }
    co_return found.empty() ? exit_code::nothing : exit_code::done;
}

void add_count(CLI::App& command, std::optional<std::size_t>& most)
{
    command.add_option("-n", most, "At most this many (default: 100)")->check(CLI::PositiveNumber);
}

} // namespace skein::command
