#include "web/pages/fields.hpp"

#include "core/immortal.hpp"
#include "text/durations.hpp"
#include "text/percent_codes.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <functional>

namespace skein::web {

namespace {

std::string digest_name(std::string_view name)
{
    return "shown_" + std::string(name);
}

std::string digest_of(std::string_view value)
{
    return std::to_string(std::hash<std::string>()(with_line_feeds(value)));
}

} // namespace

void expect_fields(const form& fields, std::initializer_list<std::string_view> names,
                   std::optional<std::string_view> list)
{
    fields.refuse_repeats(list);
    for (const auto& field : fields.fields()) {
        const std::string& name = field.first;
        const auto matches = [&](std::string_view known) {
            return name == known || name == digest_name(known);
        };
        if (name != "do" && name != "sure" && name != "stamp" && name != list &&
            std::ranges::none_of(names, matches)) {
            throw error(errc::invalid_argument, name + ": this form has no such field");
        }
    }
}

void refuse_action()
{
    throw error(errc::invalid_argument, "this page has no such button");
}

markup post_form(const page_context& ctx, const std::string& address, const markup& content,
                 const markup& attributes)
{
    return html(R"(<form method="post" action="{}"{}>)"
                R"(<input type="hidden" name="stamp" value="{}">{}</form>)",
                address, attributes, ctx.monitor->forms.make_stamp(), content);
}

markup edit_form(const page_context& ctx, const markup& fields, const markup& buttons,
                 const markup& attributes)
{
    // Otherwise a browser may restore old input beside new digests when it reloads the page.
    return post_form(ctx, ctx.address(), html("{}<p>{}</p>", fields, buttons),
                     html(R"( class="change{}" autocomplete="off"{})",
                          ctx.request.method == "POST" ? " returned" : "", attributes));
}

markup repeated_fields(const form& fields)
{
    markup inputs;
    for (const auto& [name, value] : fields.fields()) {
        inputs += html(R"(<input type="hidden" name="{}*" value="{}">)", name,
                       text::percent_encoded(value));
    }
    return inputs;
}

std::string_view sent_value(const form& sent, std::string_view name, std::string_view stored)
{
    return sent.values(name).empty() ? stored : sent[name];
}

const form& sent_by(const page_context& ctx, std::string_view action)
{
    static const core::immortal<form> no_fields;
    return ctx.request.body["do"] == action ? ctx.request.body : *no_fields;
}

markup digest_field(const form& sent, std::string_view name, std::string_view stored)
{
    const std::string digest = digest_of(stored);
    return html(R"(<input type="hidden" name="{}" value="{}">)", digest_name(name),
                sent_value(sent, digest_name(name), digest));
}

markup edit_field(const form& sent, std::string_view name, std::string_view label,
                  std::string_view stored, std::string_view placeholder)
{
    return html(R"(<label>{} <input name="{}" value="{}" size="10" placeholder="{}"></label>{})",
                label, name, sent_value(sent, name, stored), placeholder,
                digest_field(sent, name, stored));
}

bool is_control_field(std::string_view name)
{
    return name == "do" || name == "sure" || name == "stamp" || name.starts_with(digest_name(""));
}

bool is_edited(const form& fields, std::string_view name)
{
    return !fields.values(name).empty() && digest_of(fields[name]) != fields[digest_name(name)];
}

std::string with_line_feeds(std::string_view text)
{
    std::string plain;
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (!text.substr(i).starts_with("\r\n")) {
            plain += text[i] == '\r' ? '\n' : text[i];
        }
    }
    return plain;
}

std::optional<duration> duration_in(const form& fields, std::string_view name)
{
    if (!fields.find(name)) {
        return std::nullopt;
    }
    const std::optional<duration> length = text::parse_duration(fields[name]);
    if (!length) {
        throw error(errc::invalid_argument,
                    std::string(name) + ": give a duration with a unit, such as 30s, 5min or 7d");
    }
    return length;
}

} // namespace skein::web
