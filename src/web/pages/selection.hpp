#pragma once

#include "web/pages/page.hpp"

#include <skein/inspection/workflow_info.hpp>

#include <cstddef>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

namespace skein::web {

/// The cell in front of a row that can be selected; empty for read-only viewers.
///
/// `field`, `value`: the form field that a selected row sends.
[[nodiscard]] markup pick_cell(const page_context& ctx, std::string_view field,
                               std::string_view value, std::string_view label);

/// Returns the form around a table whose rows can be selected. Enter presses none of its buttons,
/// unless that button or its own field has the focus.
[[nodiscard]] markup selection_form(const page_context& ctx, const markup& bar, const markup& table,
                                    const markup& attributes = {});

/// A button for one row of a table, and those for all selected rows. Both kinds stand in one form
/// whose cells have the field `picked_names`.
[[nodiscard]] markup row_button(std::string_view command, std::string_view name,
                                std::string_view text);
[[nodiscard]] markup selection_bar(std::string_view label, const markup& buttons);
inline constexpr std::string_view picked_names = "picked*";

/// Throws `errc::invalid_argument` unless the form was sent by exactly one button of these
/// commands.
void expect_selection(const form& fields, std::initializer_list<std::string_view> commands);

/// Returns the names of the rows that a command applies to; none if another button was pressed.
[[nodiscard]] std::vector<std::string> names_for(std::string_view command, const form& fields);

/// The answer that refers to no particular question.
inline constexpr std::string_view plain_yes = "1";

/// Returns a confirmation page, which posts the same form again with the field `sure`.
///
/// `action`: what will be done, such as "Cancel 3 jobs". It is both the question and its button.
/// `answer`: the value of `sure`.
[[nodiscard]] reply confirmation(const page_context& ctx, const std::string& action,
                                 const markup& details, bool is_destructive,
                                 std::string_view answer = plain_yes);

/// Returns the answer to a question that names these counts of what would be lost.
[[nodiscard]] std::string answer_for(std::initializer_list<std::size_t> counts);

/// Returns whether nothing would be lost, or the request agrees to about these counts. They may
/// have grown a little, because a busy queue would otherwise ask again and again.
[[nodiscard]] bool accepts_loss(const page_context& ctx, std::initializer_list<std::size_t> counts);

/// `answer_for` and `accepts_loss` for a removal of jobs, which needs an answer even if nothing
/// else is lost.
[[nodiscard]] std::string answer_for_removal(const removal_effects& effects);
[[nodiscard]] bool accepts_removal(const page_context& ctx, const removal_effects& effects);

/// Says what was done: "3 jobs cancelled; 1 had changed meanwhile."
///
/// `rest`: why nothing was done with the others.
[[nodiscard]] std::string done_text(std::size_t changed, std::size_t tried, std::string_view noun,
                                    std::string_view done, std::string_view rest);

} // namespace skein::web
