#pragma once

#include "web/pages/page.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace skein::web {

/// The cell in front of a row that can be selected; empty for read-only viewers.
///
/// `field`, `value`: the form field that a selected row sends.
[[nodiscard]] markup pick_cell(const page_context& ctx, std::string_view field,
                               std::string_view value, std::string_view label);

/// A button for one row of a table, and those for all selected rows. Both kinds stand in one form
/// whose cells have the field `picked_names`.
[[nodiscard]] markup row_button(std::string_view command, std::string_view name,
                                std::string_view text);
[[nodiscard]] markup selection_bar(std::string_view label, const markup& buttons);
inline constexpr std::string_view picked_names = "picked*";

/// Returns the names that such a form gives to a command; none if another button was pressed.
[[nodiscard]] std::vector<std::string> names_for(std::string_view command, const form& fields);

/// The answer that refers to no particular question.
inline constexpr std::string_view plain_yes = "1";

/// Returns a confirmation page, which posts the same form again with the field `sure`.
///
/// `answer`: the value of that field.
[[nodiscard]] reply confirmation(const page_context& ctx, std::string_view question,
                                 const markup& details, std::string_view command,
                                 bool is_destructive, std::string_view answer = plain_yes);

/// Says what was done: "3 jobs cancelled; 1 had changed meanwhile."
///
/// `rest`: why nothing was done with the others.
[[nodiscard]] std::string done_text(std::size_t changed, std::size_t tried, std::string_view noun,
                                    std::string_view done, std::string_view rest);

} // namespace skein::web
