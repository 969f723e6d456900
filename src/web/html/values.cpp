#include "web/html/values.hpp"

#include "text/estimates.hpp"
#include "text/excerpt.hpp"
#include "text/format.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>
#include <utility>

namespace skein::web {

namespace {

/// Breaks the lines of valid JSON. It works on the text, so that numbers stay as they are written
/// and no nesting is too deep.
class indenter {
public:
    std::string indent(std::string_view json)
    {
        for (std::size_t i = 0; i < json.size(); ++i) {
            const char c = json[i];
            if (c == '"') {
                const std::size_t begin = i;
                for (++i; json[i] != '"'; ++i) {
                    i += json[i] == '\\' ? 1 : 0;
                }
                text_ += json.substr(begin, i - begin + 1);
            } else if (!std::string_view(" \t\r\n").contains(c)) {
                add(c, json.find_first_not_of(" \t\r\n", i + 1), json);
            }
        }
        return std::move(text_);
    }

private:
    void add(char c, std::size_t next, std::string_view json)
    {
        const auto break_line = [this] {
            text_ += '\n' + std::string(2 * std::min(depth_, deepest), ' ');
        };
        if (c == '{' || c == '[') {
            ++depth_;
            text_ += c;
            is_empty_ = json[next] == '}' || json[next] == ']';
            if (!is_empty_) {
                break_line();
            }
        } else if (c == '}' || c == ']') {
            --depth_;
            if (!std::exchange(is_empty_, false)) {
                break_line();
            }
            text_ += c;
        } else {
            text_ += c;
            if (c == ',') {
                break_line();
            } else if (c == ':') {
                text_ += ' ';
            }
        }
    }

    static constexpr std::size_t deepest = 16; // limits the size of the output

    std::string text_;
    std::size_t depth_ = 0;
    bool is_empty_ = false;
};

} // namespace

std::string capitalized(std::string text)
{
    if (!text.empty() && text.front() >= 'a' && text.front() <= 'z') {
        text.front() = static_cast<char>(text.front() - 'a' + 'A');
    }
    return text;
}

std::string sentence(std::string text)
{
    return text.empty() ? text : capitalized(std::move(text)) + '.';
}

markup estimate_cell(std::size_t count, bool is_estimated)
{
    return is_estimated ? html(R"(<td class="n" title="{}">{}</td>)",
                               std::string_view(text::estimate_legend), text::marked(count, true))
                        : number_cell(count);
}

markup lower_bound_cell(std::size_t count, bool is_lower_bound)
{
    return is_lower_bound ? html(R"(<td class="n">{}</td>)", text::or_more(count, true))
                          : number_cell(count);
}

markup number_cell(std::size_t number, std::string_view style)
{
    return html(R"(<td class="n {} {}">{}</td>)", number == 0 ? "zero" : "", style,
                grouped(number));
}

markup time_element(clock::wall_time time)
{
    return html(R"(<time datetime="{}" title="{}">{}</time>)", text::utc(time),
                text::utc(time, "%Y-%m-%d %H:%M:%S UTC"), text::distance(time));
}

markup time_element(const std::optional<clock::wall_time>& time)
{
    return time ? time_element(*time) : markup();
}

markup date_element(clock::wall_time time)
{
    return html(R"(<time class="later date" datetime="{}">{}</time>)", text::utc(time),
                text::utc(time, "%Y-%m-%d %H:%M:%S UTC"));
}

markup shortened(std::string_view text, std::size_t limit)
{
    const std::string_view first = beginning(text, limit);
    return html("{}{}", first, first.size() < text.size() ? "…" : "");
}

markup preview(std::string_view text)
{
    return html(R"(<span class="cut">{}</span>)", shortened(text, 160));
}

markup payload_block(std::string_view payload)
{
    constexpr std::size_t longest = 100'000;
    if (payload.size() > longest) {
        return html("<pre tabindex=\"0\">{}…</pre>\n<p>These are the first 100 kB of {}.</p>",
                    text::readable_json(beginning(payload, longest)),
                    size_in_words(payload.size()));
    }
    const std::string formatted =
        nlohmann::json::accept(payload) ? indenter().indent(payload) : std::string(payload);
    return html("<pre tabindex=\"0\">{}</pre>", text::readable_json(formatted));
}

} // namespace skein::web
