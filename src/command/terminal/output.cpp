#include "command/terminal/output.hpp"

#include "command/failure.hpp"
#include "command/format/values.hpp"
#include "command/process/own_process.hpp"
#include "command/terminal/plain_text.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>

namespace skein::command {

namespace {

/// Returns an environment variable; empty if it is not set.
std::string_view environment(const char* name)
{
    const char* const value = std::getenv(name); // NOLINT(concurrency-mt-unsafe): nobody sets any
    return value == nullptr ? "" : value;
}

} // namespace

output::output(bool is_json, int signals)
    : signals_(signals), is_json_(is_json), is_terminal_(leads_to_terminal(standard_output)),
      has_colours_(is_terminal_ && environment("NO_COLOR").empty() &&
                   !environment("TERM").empty() && environment("TERM") != "dumb")
{
}

std::size_t output::width() const noexcept
{
    return is_terminal_ ? output_window().columns : 0;
}

std::string output::paint(colour tint, std::string_view text) const
{
    constexpr std::array codes{"0", "1", "2", "31", "32", "33"};
    if (!has_colours_ || tint == colour::plain) {
        return std::string(text);
    }
    return std::string("\x1b[") + codes.at(static_cast<std::size_t>(tint)) + 'm' +
           std::string(text) + "\x1b[0m";
}

std::vector<std::string> output::format(const table& rows) const
{
    return rows.lines(width(),
                      [this](colour tint, std::string_view text) { return paint(tint, text); });
}

void output::write(std::string_view text) const
{
    write_output(text, signals_);
}

void output::write_stored(std::string_view text) const
{
    write(is_terminal_ ? without_controls(text, "\n\t") : text);
}

void output::print(std::string_view line) const
{
    write(std::string(line) + '\n');
}

void output::print(const json_object& object) const
{
    write_stored(object.text() + '\n');
}

void output::print(const table& rows) const
{
    std::string text;
    for (const std::string& line : format(rows)) {
        text += line + '\n';
    }
    write(text);
}

exit_code output::print_count(std::size_t count, std::string_view label) const
{
    if (is_json_) {
        std::string member(label);
        std::ranges::replace(member, ' ', '_');
        print(json_object().add(member, count));
    } else {
        print(grouped(count) + ' ' + std::string(label));
    }
    return count > 0 ? exit_code::done : exit_code::nothing;
}

} // namespace skein::command
