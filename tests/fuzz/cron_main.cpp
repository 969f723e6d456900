// An input is a cron expression.

#include "core/cron_occurrence.hpp"
#include "core/error.hpp"
#include "fuzz/check.hpp"
#include "text/cron_words.hpp"

using namespace skein::core;
using namespace skein::fuzz;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size)
{
    const std::string text(bytes, bytes + size);
    for (const auto grammar :
         {cron_grammar::shared, cron_grammar::extended, cron_grammar::registered}) {
        is_accepted<invalid_argument>([&] {
            const cron_expression read = parse_cron(text, grammar);
            const time_zone zone = find_time_zone(read.zone);
            const auto after = static_cast<std::int64_t>(std::hash<std::string>()(text) >> 31U);
            const std::optional<std::int64_t> next = next_occurrence(read, zone, after);
            check(!next || *next > after, "the next moment comes later");
            check(!next || read.interval != 0 || next_occurrence(read, zone, *next - 1) == next,
                  "it is also the next one a second before");
            const cron_expression stored = parse_cron(read.text, cron_grammar::extended);
            check(next_occurrence(stored, zone, after) == next, "what is stored means the same");
            check(grammar != cron_grammar::registered || !skein::text::cron_words(text).empty(),
                  "it can be put in words");
        });
    }
    return 0;
}
