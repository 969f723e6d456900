// An input is something that the program `skein` reads: a length of time, a moment or a claim.

#include "command/failure.hpp"
#include "command/format/claim_token.hpp"
#include "command/format/values.hpp"
#include "fuzz/check.hpp"

#include <CLI/CLI.hpp>

using namespace skein::command;
using namespace skein::fuzz;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size)
{
    const std::string text(bytes, bytes + size);
    is_accepted<CLI::ValidationError>(
        [&] { check(parse_duration(text).count() >= 0, "no length is negative"); });
    is_accepted<CLI::ValidationError>([&] {
        const std::optional parsed_time = parse_time(text);
        check(json_time(parsed_time) && !distance(parsed_time).empty(), "a moment can be shown");
    });
    is_accepted<failure>([&] {
        const std::string printed = text_of(parse_claim(text));
        check(text_of(parse_claim(printed)) == printed, "a printed claim can be read");
    });
    return 0;
}
