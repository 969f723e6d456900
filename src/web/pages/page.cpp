#include "web/pages/page.hpp"

#include "text/excerpt.hpp"
#include "web/assets.hpp"
#include "web/frame.hpp"
#include "web/html/values.hpp"

#include <array>
#include <chrono>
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
    constexpr std::array<entry, 6> entries{{
        {"", "Overview", "queue"},
        {"workers", "Workers", "workers"},
        {"groups", "Groups", "group"},
        {"streams", "Streams", "stream"},
        {"schedules", "Schedules", "schedules"},
        {"locks", "Locks and limits", "locks"},
    }};
    markup links;
    for (const entry& entry : entries) {
        const bool is_current = current == entry.page || current == entry.part;
        links += html(R"(<li><a href="{}"{}>{}</a></li>)", url(entry.page, {}),
                      is_current ? html(R"( aria-current="page")") : markup(), entry.text);
    }
    return links;
}

markup search_box()
{
    return html(R"(<form class="lookup" action="search" role="search" aria-label="All jobs">)"
                R"(<input type="search" name="q" required placeholder="Search jobs")"
                R"( aria-label="Search jobs"></form>)");
}

/// The script stores the ticket; see `folder_tickets`.
markup ticket_element(const page_context& ctx)
{
    const std::string ticket =
        ctx.rights == access::none
            ? ""
            : ctx.monitor->tickets.issue(ctx.request.folder, ctx.may_change());
    return ticket.empty() ? markup() : html(R"(<meta name="ticket" content="{}">)", ticket);
}

markup storage_text(const page_context& ctx)
{
    if (!ctx.monitor->latest || ctx.rights == access::none) {
        return {};
    }
    const inventory& snapshot = ctx.latest();
    markup text = html(R"(<span class="path">{}</span> · {} {} · {})", snapshot.place,
                       snapshot.engine, snapshot.version, size_in_words(snapshot.size));
    if (snapshot.log_size > 0) {
        text += html(" + {} of log", size_in_words(snapshot.log_size));
    }
    return text;
}

/// Says what has happened to the database. The script puts its own news there.
markup trouble_text(const page_context& ctx)
{
    const finding* const lock = ctx.monitor->lock();
    if (lock != nullptr && ctx.rights != access::none) {
        return html(R"(<p id="trouble" role="status">{} Workers and schedulers can neither work )"
                    "nor report meanwhile.</p>",
                    sentence(lock->what));
    }
    const std::optional<clock::wall_time>& reopened = ctx.monitor->reopened_at;
    const bool is_news = ctx.rights != access::none && reopened &&
                         -text::from_now(*reopened) < std::chrono::minutes(10);
    return html(R"(<p id="trouble" role="status">{}</p>)",
                is_news
                    ? html("The file has been replaced, for example by a restore. The dashboard "
                           "has opened the new one {}.",
                           time_element(*reopened))
                    : markup());
}

markup notice_text(const page_context& ctx)
{
    if (!ctx.complaint.empty()) {
        return html(R"(<p class="notice complaint" role="alert">{}</p>)", ctx.complaint);
    }
    const std::optional<std::int64_t> number = text::parse_number(ctx.request.query["notice"]);
    const std::string text = number && ctx.may_change() ? ctx.monitor->notice(*number) : "";
    return text.empty() ? markup() : html(R"(<p class="notice" role="status">{}</p>)", text);
}

} // namespace

reply in_frame(const page_context& ctx, std::string_view title, const markup& content,
               unsigned short status, const markup& head)
{
    const bool is_known = ctx.rights != access::none;
    const std::string name = is_known && ctx.monitor->latest
                                 ? std::filesystem::path(ctx.latest().place).filename().string()
                                 : "";
    const bool may_lack_slash =
        ctx.request.page.empty() && !ctx.monitor->guard.is_folder(ctx.request.folder);
    const markup page = html(
        frame, title,
        html("{}{}{}", may_lack_slash ? html(assets::add_slash) : markup(), ticket_element(ctx),
             head),
        assets::version, assets::version, is_known ? navigation(ctx.request.page) : markup(),
        is_known && ctx.request.page != "search" ? search_box() : markup(), name,
        ctx.rights == access::read ? html(R"(<span class="badge">read only</span>)") : markup(),
        html("{}{}", trouble_text(ctx), notice_text(ctx)), content, storage_text(ctx));
    return {status, "text/html; charset=utf-8", page.text()};
}

reply message_page(const page_context& ctx, unsigned short status, std::string_view heading,
                   std::string_view text)
{
    return in_frame(ctx, heading, html("<h1>{}</h1>\n<p>{}</p>", heading, text), status);
}

reply back(const page_context& ctx, std::string notice)
{
    const std::int64_t number = ctx.monitor->keep_notice(std::move(notice));
    return see_other(
        url(ctx.request.page, ctx.request.query.with("notice", std::to_string(number))));
}

audit_entry describe_change(const page_context& ctx, std::string_view action, std::string target)
{
    return {ctx.request.user.empty() ? "anonymous" : ctx.request.user, ctx.request.sender,
            std::string(action), std::move(target)};
}

void log_change(const page_context& ctx, std::string_view action, std::string target,
                std::size_t count)
{
    describe_change(ctx, action, std::move(target))
        .write(ctx.monitor->guard.options().audit_log, count);
}

markup payload_line(const page_context& ctx, std::string_view payload)
{
    constexpr std::size_t longest = 2000; // fills a preview even if every character is escaped
    return ctx.sees_payloads() ? preview(text::readable_json(beginning(payload, longest)))
                               : html(R"(<span class="later">hidden</span>)");
}

markup payload_section(const page_context& ctx, std::string_view heading, std::string_view payload)
{
    return html("<h2>{}</h2>{}", heading,
                ctx.sees_payloads() ? payload_block(payload) : nothing("Hidden from readers."));
}

markup header_section(const page_context& ctx, const skein::headers& headers)
{
    if (headers.empty() || !ctx.sees_payloads()) {
        return {};
    }
    markup rows;
    for (const auto& [name, value] : headers) {
        rows +=
            html(R"(<tr><th scope="row">{}</th><td class="rest text">{}</td></tr>)", name, value);
    }
    return html("<h2>Headers</h2>{}", table("Headers", {{"Header"}, {"Value"}}, rows));
}

markup link(const std::string& address, std::string_view text)
{
    constexpr std::size_t longest_address = 16'000;
    constexpr std::size_t longest_text = 120;
    const markup label = shortened(text, longest_text);
    return address.size() > longest_address ? label
                                            : html(R"(<a href="{}">{}</a>)", address, label);
}

markup queue_link(std::string_view name)
{
    return link(url("queue", {{"name", name}}), name.empty() ? "(no name)" : name);
}

markup job_link(std::int64_t id)
{
    const std::string number = std::to_string(id);
    return link(url("job", {{"id", number}}), number);
}

markup next_page_link(const page_context& ctx, const std::optional<std::string>& next,
                      bool is_search)
{
    if (!next) {
        return {};
    }
    const std::string address =
        url(ctx.request.page, ctx.request.query.with("notice", "").with("after", *next));
    return is_search
               ? html(R"(<p id="extent" class="pages">{}</p>)", link(address, "Continue searching"))
               : html(R"(<p class="pages">{}</p>)", link(address, "Next page"));
}

markup table(std::string_view label, const std::vector<column>& columns, const markup& rows)
{
    markup heads;
    for (const column& column : columns) {
        const bool is_silent = column.style == "do" || column.style == "pick";
        const markup name = column.sort_address.empty() ? html("{}", column.name)
                                                        : link(column.sort_address, column.name);
        heads += html(R"(<th scope="col" class="{}"{}>{}</th>)", column.style,
                      column.order.empty() ? markup() : html(R"( aria-sort="{}")", column.order),
                      is_silent ? html(R"(<span class="unseen">{}</span>)", name) : name);
    }
    return html(R"(<div class="scroll" tabindex="0" role="region" aria-label="{}"><table>)"
                "<thead><tr>{}</tr></thead>\n<tbody>{}</tbody></table></div>",
                label, heads, rows);
}

markup nothing(std::string_view text)
{
    return html(R"(<p class="nothing">{}</p>)", text);
}

markup button(std::string_view name, std::string_view value, std::string_view text,
              bool is_destructive)
{
    return html(R"(<button name="{}" value="{}"{}>{}</button>)", name, value,
                is_destructive ? html(R"( class="danger")") : markup(), text);
}

} // namespace skein::web
