#include "command/search.hpp"

#include "command/format/jobs.hpp"
#include "command/terminal/progress.hpp"
#include "text/format.hpp"

#include <skein/inspection/job_search.hpp>
#include <skein/job_filter.hpp>

#include <exception>
#include <iostream>
#include <utility>
#include <vector>

namespace skein::command {

asio::awaitable<exit_code> print_search(session ctx, search_arguments args, std::size_t limit)
{
    const skein::database db = ctx.open(intent::read);
    const job_search wanted{.text = args.text,
                            .queue = args.queue,
                            .kind = args.kind,
                            .key_contains = args.key,
                            .header_contains = args.header,
                            .error_contains = args.error,
                            .payload_contains = args.payload};
    std::vector<job_info> rows;
    std::size_t found = 0;
    std::size_t searched = 0;
    std::optional<std::string> next = args.after;
    std::exception_ptr thrown;
    std::optional<progress> counter;
    try {
        do {
            const list_options options{.limit = limit - found, .after = next};
            search_page page = co_await db.search_jobs(wanted, options);
            found += page.size();
            searched += page.searched;
            next = page.next;
            print_or_collect(ctx.out, std::move(page), rows);
            constexpr std::size_t long_search = 100'000;
            if (searched >= long_search && !ctx.out.is_json()) {
                (counter ? *counter : counter.emplace("jobs")).reach(searched, 0);
            }
        } while (next && found < limit);
    } catch (...) {
        thrown = std::current_exception();
    }
    counter.reset();
    print_jobs(ctx.out, rows, args.queue ? queue_column::hidden : queue_column::shown);
    const std::string extent = "Searched " + text::counted(searched, "job");
    if (next && next != args.after) {
        std::cerr << extent + ". To search older ones, add --after " + *next + '\n';
    } else if (!thrown && !ctx.out.is_json()) {
        std::cerr << extent + ". None is left.\n";
    }
    if (thrown) {
        std::rethrow_exception(thrown);
    }
    co_return found == 0 ? exit_code::nothing : exit_code::done;
}

} // namespace skein::command
