#include "command/table.hpp"

#include <algorithm>

namespace skein::command {

namespace {

constexpr std::size_t gap = 2;

bool continues_a_character(char byte)
{
    return (static_cast<unsigned char>(byte) & 0xc0U) == 0x80;
}

std::size_t width_of(std::string_view text)
{
    const auto continuing = std::ranges::count_if(text, continues_a_character);
    return text.size() - static_cast<std::size_t>(continuing);
}

/// At most `width` characters; the last one says that there were more.
std::string shortened(std::string_view text, std::size_t width)
{
    if (width_of(text) <= width) {
        return std::string(text);
    }
    std::size_t end = 0;
    for (std::size_t begun = 0; end < text.size(); ++end) {
        if (!continues_a_character(text[end]) && ++begun >= width) {
            break;
        }
    }
    return std::string(text.substr(0, end)) + "…";
}

// Of the last cell, however narrow the terminal is.
constexpr std::size_t least_room = 8;

/// The cells side by side. Only what is in front of another cell is filled up.
std::string line_of(const std::vector<cell>& cells, const std::vector<column>& columns,
                    const std::vector<std::size_t>& widths, std::size_t width, const painter& paint)
{
    std::string line;
    std::size_t used = 0;
    for (std::size_t i = 0; i < cells.size(); ++i) {
        const bool is_last = i + 1 == cells.size();
        const std::size_t room = width > used + least_room ? width - used : least_room;
        const std::string text =
            is_last && width != 0 ? shortened(cells[i].text, room) : cells[i].text;
        const std::string filling(widths[i] - std::min(widths[i], width_of(text)), ' ');
        if (columns[i].to_the_right) {
            line += filling;
        }
        line += paint(cells[i].in, text);
        if (!is_last) {
            line += columns[i].to_the_right ? "" : filling;
            line.append(gap, ' ');
        }
        used += widths[i] + gap;
    }
    return line;
}

} // namespace

cell::cell(std::string_view given, colour how) : text(given), in(how)
{
    std::ranges::replace_if(
        text, [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; }, ' ');
    // Terminals also obey the control characters U+0080 to U+009F.
    for (std::size_t i = 0; i + 1 < text.size(); ++i) {
        if (text[i] == '\xc2' && continues_a_character(text[i + 1]) &&
            static_cast<unsigned char>(text[i + 1]) < 0xa0) {
            text.replace(i, 2, " ");
        }
    }
}

std::vector<std::size_t> table::widths() const
{
    std::vector<std::size_t> widest;
    for (std::size_t i = 0; i < columns_.size(); ++i) {
        std::size_t width = width_of(columns_[i].heading);
        for (const std::vector<cell>& cells : rows_) {
            width = std::max(width, width_of(cells.at(i).text));
        }
        widest.push_back(width);
    }
    return widest;
}

std::vector<std::string> table::lines(std::size_t width, const painter& paint) const
{
    const std::vector<std::size_t> widest = widths();
    std::vector<cell> headings;
    headings.reserve(columns_.size());
    for (const column& each : columns_) {
        headings.emplace_back(each.heading, colour::bold);
    }
    std::vector<std::string> result{line_of(headings, columns_, widest, width, paint)};
    for (const std::vector<cell>& cells : rows_) {
        result.push_back(line_of(cells, columns_, widest, width, paint));
    }
    return result;
}

} // namespace skein::command
