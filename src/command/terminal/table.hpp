#pragma once

#include <concepts>
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::command {

/// What a text looks like on a terminal.
enum class colour { plain, bold, dim, red, green, yellow };

using painter = std::function<std::string(colour, std::string_view)>;

/// A column of a table. Columns of numbers are right-aligned.
struct column {
    std::string heading;
    bool is_right_aligned = false;
};

/// A text or a number in a table. Control characters, which a terminal would obey, become spaces.
class cell {
public:
    // NOLINTNEXTLINE(google-explicit-constructor)
    cell(std::string_view content, colour style = colour::plain);
    template <class Text>
        requires std::convertible_to<const Text&, std::string_view>
    cell(const Text& content, colour style = colour::plain) // NOLINT(google-explicit-constructor)
        : cell(std::string_view(content), style)
    {
    }
    template <std::integral Number>
    cell(Number number, colour style = colour::plain) // NOLINT(google-explicit-constructor)
        : cell(std::string_view(std::to_string(number)), style)
    {
    }

    std::string text;
    colour tint;
};

/// Rows in aligned columns.
///
///     table queues({{"QUEUE"}, {"WAITING", true}});
///     queues.add({name, counts.pending});
///     ctx.out.print(queues);
class table {
public:
    explicit table(std::vector<column> columns) : columns_(std::move(columns)) {}

    /// Adds a row with a cell for each column.
    void add(std::vector<cell> cells) { rows_.push_back(std::move(cells)); }

    [[nodiscard]] bool empty() const noexcept { return rows_.empty(); }

    /// Returns a line for the headings, and one for each row.
    ///
    /// `width`: that of the terminal, into which the lines fit; 0: no limit.
    [[nodiscard]] std::vector<std::string> lines(std::size_t width, const painter& paint) const;

private:
    [[nodiscard]] std::vector<std::size_t> widths() const;

    std::vector<column> columns_;
    std::vector<std::vector<cell>> rows_;
};

} // namespace skein::command
