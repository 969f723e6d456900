#include "web/pages/selection.hpp"

#include "text/percent_codes.hpp"
#include "web/html/values.hpp"
#include "web/pages/fields.hpp"

#include <algorithm>

namespace skein::web {

markup pick_cell(const page_context& ctx, std::string_view field, std::string_view value,
                 std::string_view label)
{
    const std::string_view name = field.substr(0, field.find('*'));
    const std::string sent = name == field ? std::string(value) : text::percent_decoded(value);
    const bool was_picked = std::ranges::count(ctx.request.body.values(name), sent) != 0;
    return ctx.may_change() ? html(R"(<td class="pick"><input type="checkbox" name="{}" value="{}")"
                                   R"( aria-label="{}"{}></td>)",
                                   field, value, label, was_picked ? " checked" : "")
                            : html(R"(<td class="pick"></td>)");
}

markup selection_form(const page_context& ctx, const markup& bar, const markup& table,
                      const markup& attributes)
{
    // Browsers press the first button for Enter. Outside a dialog, this one does nothing. They
    // would pass over a disabled one when a checkbox has the focus.
    return post_form(ctx, ctx.address(),
                     html(R"(<button formmethod="dialog" hidden></button>{}{})", bar, table),
                     attributes);
}

markup row_button(std::string_view command, std::string_view name, std::string_view text)
{
    return button(std::string(command) + '*', text::percent_encoded(name), text);
}

markup selection_bar(std::string_view label, const markup& buttons)
{
    return html(R"(<p class="bar">{} {}</p>)", label, buttons);
}

void expect_selection(const form& fields, std::initializer_list<std::string_view> commands)
{
    expect_fields(fields, commands, "picked");
    std::vector<std::string> pressed = fields.values("do");
    for (const std::string_view command : commands) {
        if (!fields.values(command).empty()) {
            pressed.emplace_back(command);
        }
    }
    if (pressed.size() != 1 || std::ranges::count(commands, pressed.front()) == 0) {
        refuse_action();
    }
}

std::vector<std::string> names_for(std::string_view command, const form& fields)
{
    std::vector<std::string> names = fields.values(command);
    return names.empty() && fields["do"] == command ? fields.values("picked") : names;
}

reply confirmation(const page_context& ctx, const std::string& action, const markup& details,
                   bool is_destructive, std::string_view answer)
{
    const markup fields =
        html(R"({}<input type="hidden" name="sure" value="{}"><button class="{}">{}</button> {})",
             repeated_fields(ctx.request.body.with("sure", "").with("stamp", "")), answer,
             is_destructive ? "danger" : "", action, button("declined", "1", "Go back"));
    return in_frame(ctx, action + '?',
                    html("<h1>{}?</h1>{}{}", action, details,
                         post_form(ctx, ctx.address(), fields, html(R"( class="ask")"))));
}

std::string answer_for(std::initializer_list<std::size_t> counts)
{
    std::string answer;
    for (const std::size_t count : counts) {
        answer.append(answer.empty() ? "" : ",").append(std::to_string(count));
    }
    return answer;
}

bool accepts_loss(const page_context& ctx, std::initializer_list<std::size_t> counts)
{
    std::string_view answer = ctx.request.body["sure"];
    for (const std::size_t count : counts) {
        const std::string_view digits = answer.substr(0, answer.find(','));
        const std::size_t agreed = text::parse_number<std::size_t>(digits).value_or(0);
        const std::size_t margin = std::max(agreed / 10, std::min<std::size_t>(agreed, 10));
        if (count > agreed + margin) {
            return false;
        }
        answer.remove_prefix(std::min(answer.size(), digits.size() + 1));
    }
    return true;
}

std::string answer_for_removal(const removal_effects& effects)
{
    return answer_for({1, effects.descendants.size(), effects.steps, effects.dependents});
}

bool accepts_removal(const page_context& ctx, const removal_effects& effects)
{
    return accepts_loss(ctx, {1, effects.descendants.size(), effects.steps, effects.dependents});
}

std::string done_text(std::size_t changed, std::size_t tried, std::string_view noun,
                      std::string_view done, std::string_view rest)
{
    const std::string text = counted(changed, noun) + ' ' + std::string(done);
    return changed == tried
               ? text + '.'
               : text + "; " + grouped(tried - changed) + ' ' + std::string(rest) + '.';
}

} // namespace skein::web
