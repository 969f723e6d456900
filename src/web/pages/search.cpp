// The search through all queues and states.

#include "text/typed_values.hpp"
#include "web/html/values.hpp"
#include "web/pages/job_actions.hpp"

#include <skein/error.hpp>
#include <skein/inspection/job_search.hpp>
#include <skein/job_filter.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <iterator>

namespace skein::web {

namespace {

/// A choice of the field "in".
struct search_field {
    std::string_view name;
    std::string_view label;
    std::optional<std::string> job_search::* condition;
    bool is_content = false; ///< whether it is hidden together with payloads
};

constexpr std::array<search_field, 6> search_fields{{
    {"", "Anywhere", &job_search::text},
    {"kind", "Kind, exactly", &job_search::kind},
    {"key", "Keys", &job_search::key_contains},
    {"header", "Headers, as name=value", &job_search::header_contains, true},
    {"error", "Errors", &job_search::error_contains},
    {"payload", "Payload", &job_search::payload_contains, true},
}};

/// The result holds a view into the request.
job_search requested_search(const page_context& ctx)
{
    const auto field =
        std::ranges::find(search_fields, ctx.request.query["in"], &search_field::name);
    if (field == search_fields.end()) {
        throw error(errc::invalid_argument, "in: kind, key, header, error or payload is accepted");
    }
    if (field->is_content && !ctx.sees_payloads()) {
        throw error(errc::invalid_argument, "in: payloads and headers are hidden from readers");
    }
    job_search wanted{.ignores_contents = !ctx.sees_payloads()};
    if (const std::string_view part = text::trimmed(ctx.request.query["q"]); !part.empty()) {
        wanted.*(field->condition) = part;
    }
    if (const text::counted_state* const entry = requested_state(ctx.request.query)) {
        wanted.state = entry->state;
    }
    return wanted;
}

/// Runs steps until the page is full, or its time is up.
asio::awaitable<search_page> search_for_a_page(context_ptr ctx)
{
    constexpr std::size_t max_matches = 50;
    const auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds{700};
    const job_search wanted = requested_search(*ctx);
    search_page found;
    found.next = ctx->request.query.find("after");
    do {
        const list_options options{.limit = max_matches - found.size(), .after = found.next};
        search_page step = co_await ctx->monitor->db.search_jobs(wanted, options);
        std::ranges::move(step, std::back_inserter(found));
        found.searched += step.searched;
        found.next = step.next;
    } while (found.next && found.size() < max_matches && std::chrono::steady_clock::now() < end);
    co_return found;
}

markup search_form(const page_context& ctx)
{
    markup choices;
    for (const search_field& field : search_fields) {
        if (!field.is_content || ctx.sees_payloads()) {
            choices += html(R"(<option value="{}"{}>{}</option>)", field.name,
                            field.name == ctx.request.query["in"] ? " selected" : "", field.label);
        }
    }
    markup states;
    for (const text::counted_state& entry : text::counted_states) {
        const std::string name = to_string(entry.state);
        states += html("<option{}>{}</option>",
                       name == ctx.request.query["state"] ? " selected" : "", name);
    }
    return html(R"(<h1>Search</h1><form class="filter" role="search"><label>Id or text )"
                R"(<input type="search" name="q" size="40" value="{}"></label> )"
                R"(<label>Where <select name="in">{}</select></label> <label>State )"
                R"(<select name="state"><option value="">Any</option>{}</select></label> )"
                R"(<button>Search</button></form><p class="later">All queues, the newest jobs )"
                "first. Case matters.{}</p>",
                ctx.request.query["q"], choices, states,
                ctx.sees_payloads()
                    ? ""
                    : " Payloads, headers and unique keys are hidden, and not searched.");
}

markup match_table(const page_context& ctx, const search_page& found)
{
    if (found.empty() && found.next) {
        return nothing("No match so far.");
    }
    if (found.empty()) {
        return nothing(ctx.request.query.find("after") ? "Nothing more was found."
                                                       : "Nothing was found.");
    }
    markup rows;
    for (const job_info& job : found) {
        const markup kind =
            job.kind.empty() ? markup()
                             : html(R"(<span class="badge">{}</span> )", shortened(job.kind, 40));
        rows += html(R"(<tr><th scope="row" class="n">{}</th><td>{}</td><td>{}</td>)"
                     R"(<td class="wide">{}</td><td class="rest">{}{}{}{}</td></tr>)",
                     job_link(job.id), queue_link(job.queue), state_badge(job),
                     time_element(job.created_at), obstacle_line(job), error_line(job), kind,
                     payload_line(ctx, job.payload));
    }
    return table("Matches", {{"Job", "n"}, {"Queue"}, {"State"}, {"Enqueued", "wide"}, {"Details"}},
                 rows);
}

/// Says how far the search has come, including its earlier pages.
markup search_extent(const page_context& ctx, const search_page& found)
{
    const form& query = ctx.request.query;
    const auto earlier = std::max<std::int64_t>(query.number("searched").value_or(0), 0);
    const std::uint64_t searched = static_cast<std::uint64_t>(earlier) + found.searched;
    if (!found.next) {
        return html(R"(<p id="extent">Searched {}. None is left.</p>)", counted(searched, "job"));
    }
    const form onward = query.with("after", *found.next).with("searched", std::to_string(searched));
    return html(R"(<p id="extent" class="pages">Searched {}. Job {} and older ones are left. )"
                R"(<a rel="next" href="{}">Continue searching</a></p>)",
                counted(searched, "job"), *found.next, url("search", onward));
}

/// The page of a job that is no longer stored may still tell how it has ended.
markup missing_job_note(const page_context& ctx, const search_page& found)
{
    const form& query = ctx.request.query;
    const std::optional<std::int64_t> id = text::parse_integer(query["q"]);
    if (!id || query.find("in") || query.find("state") || query.find("after") ||
        (!found.empty() && found.front().id == *id)) {
        return {};
    }
    return html("<p>No stored job has this id. See what is known about job {}.</p>", job_link(*id));
}

} // namespace

asio::awaitable<reply> show_search(context_ptr ctx)
{
    markup content = search_form(*ctx);
    if (!text::trimmed(ctx->request.query["q"]).empty() || ctx->request.query.find("state")) {
        const search_page found = co_await search_for_a_page(ctx);
        content += html(R"({}<div id="matches">{}{}</div>)", missing_job_note(*ctx, found),
                        match_table(*ctx, found), search_extent(*ctx, found));
    }
    co_return in_frame(*ctx, "Search", content);
}

} // namespace skein::web
