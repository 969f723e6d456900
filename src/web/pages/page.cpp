#include "web/pages/page.hpp"

#include "web/assets.hpp"
#include "web/frame.hpp"
#include "web/html/chart.hpp"
#include "web/html/values.hpp"

#include <array>
#include <filesystem>
#include <utility>

namespace skein::web {

namespace {

markup navigation(std::string_view current)
{
    struct entry {
        std::string_view page;
        std::string_view text;
        std::string_view part; ///< a page below it
    };
    constexpr std::array<entry, 5> entries{{
        {"", "Overview", "queue"},
        {"groups", "Groups", "groups"},
        {"streams", "Streams", "stream"},
        {"schedules", "Schedules", "schedules"},
        {"locks", "Locks and limits", "locks"},
    }};
    markup links;
    for (const entry& each : entries) {
        const bool is_current = current == each.page || current == each.part;
        links += html(R"(<li><a href="{}"{}>{}</a></li>)", url(each.page, {}),
                      is_current ? html(R"( aria-current="page")") : markup(), each.text);
    }
    return links;
}

markup storage_text(const visit& at)
{
    if (!at.here->past.latest() || at.who == access::none) {
        return {};
    }
    const inventory& now = at.latest();
    markup text = html(R"(<span class="path">{}</span> · {} {} · {})", now.place, now.engine,
                       now.version, bytes(now.size));
    if (now.log_size > 0) {
        text += html(" + {} of log", bytes(now.log_size));
    }
    return text;
}

markup notice_text(const visit& at)
{
    const std::vector<std::int64_t> numbers = at.asked.query.numbers("notice");
    const std::string text = numbers.empty() ? "" : at.here->notice(numbers.front());
    return text.empty() ? markup() : html(R"(<p class="notice" role="status">{}</p>)", text);
}

} // namespace

reply in_frame(const visit& at, std::string_view title, const markup& content,
               unsigned short status, const markup& head)
{
    const bool is_known = at.who != access::none;
    const std::string name = is_known && at.here->past.latest()
                                 ? std::filesystem::path(at.latest().place).filename().string()
                                 : "";
    const markup page =
        html(frame, title, head, assets::version, assets::version,
             is_known ? navigation(at.asked.page) : markup(), name,
             at.who == access::read ? html(R"(<span class="badge">read only</span>)") : markup(),
             notice_text(at), content, storage_text(at));
    return {status, "text/html; charset=utf-8", page.text()};
}

reply message_page(const visit& at, unsigned short status, std::string_view heading,
                   std::string_view text)
{
    return in_frame(at, heading, html("<h1>{}</h1>\n<p>{}</p>", heading, text), status);
}

reply back(const visit& at, std::string notice)
{
    const std::int64_t number = at.here->keep_notice(std::move(notice));
    return see_other(url(at.asked.page, at.asked.query.with("notice", std::to_string(number))));
}

markup link(const std::string& address, std::string_view text)
{
    constexpr std::size_t longest_address = 16'000;
    constexpr std::size_t longest_text = 120;
    const std::string_view first = beginning(text, longest_text);
    const markup shown = html("{}{}", first, first.size() < text.size() ? "…" : "");
    return address.size() > longest_address ? shown
                                            : html(R"(<a href="{}">{}</a>)", address, shown);
}

markup queue_link(std::string_view name)
{
    return link(url("queue", {{"name", name}}), name.empty() ? "(no name)" : name);
}

markup job_link(std::string_view queue, std::int64_t id)
{
    const std::string number = std::to_string(id);
    return link(url("job", {{"queue", queue}, {"id", number}}), number);
}

markup table(std::string_view label, const std::vector<column>& columns, const markup& rows)
{
    markup heads;
    for (const column& each : columns) {
        const bool is_silent = each.style == "do" || each.style == "pick";
        heads += html(R"(<th scope="col" class="{}">{}</th>)", each.style,
                      is_silent ? html(R"(<span class="unseen">{}</span>)", each.name)
                                : html("{}", each.name));
    }
    return html(R"(<div class="scroll" tabindex="0" role="region" aria-label="{}"><table>)"
                "<thead><tr>{}</tr></thead>\n<tbody>{}</tbody></table></div>",
                label, heads, rows);
}

markup past_chart(const series* past, float sample::* first, float sample::* second,
                  std::string_view what)
{
    return past == nullptr
               ? markup()
               : chart({{past->minutes(first), "first"}, {past->minutes(second), "second"}},
                       std::string(what) + " in the last hour");
}

markup nothing(std::string_view text)
{
    return html(R"(<p class="nothing">{}</p>)", text);
}

markup button(std::string_view name, std::string_view value, std::string_view text)
{
    return html(R"(<button name="{}" value="{}">{}</button>)", name, value, text);
}

} // namespace skein::web
