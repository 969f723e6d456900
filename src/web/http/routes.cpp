#include "web/http/routes.hpp"

#include "text/metrics.hpp"
#include "web/assets.hpp"
#include "web/http/outcomes.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <array>

namespace skein::web {

namespace {

struct route {
    std::string_view page;
    page_maker show;
    page_maker change = nullptr; ///< null if its page has no form that changes something
};

/// The inventory is at most some seconds old, so scrapes cost the database nothing.
asio::awaitable<reply> show_metrics(context_ptr ctx)
{
    co_return reply{200, "text/plain; version=0.0.4; charset=utf-8",
                    text::metrics_writer::format(ctx->latest(), ctx->monitor->findings())};
}

/// Anybody may ask, so the answer does not say what is wrong.
asio::awaitable<reply> show_health(context_ptr ctx)
{
    reply health{200, "text/plain; charset=utf-8", "ok\n"};
    try {
        co_await ctx->monitor->db.ping(std::chrono::seconds{2});
    } catch (const error&) {
        health.status = 503;
        health.body = "the database does not answer\n";
    }
    co_return health;
}

constexpr std::array<route, 17> routes{{
    {"", show_overview},
    {"queue", show_queue, change_queue},
    {"settings", show_settings, change_settings},
    {"job", show_job, change_job},
    {"search", show_search},
    {"payload", show_payload},
    {"groups", show_groups, change_groups},
    {"group", show_group, change_group},
    {"errors", show_errors},
    {"history", show_history},
    {"workers", show_workers},
    {"metrics", show_metrics},
    {"streams", show_streams},
    {"stream", show_stream},
    {"schedules", show_schedules, change_schedules},
    {"locks", show_locks},
    {"task", show_task, change_task},
}};

/// The browser goes to the folder for its access, gets a cookie there, and goes on to the page
/// itself. HTTP redirects would not work: after a link from another site, browsers withhold a
/// strict cookie until one of our pages starts the request. `matched`: null for an unknown page,
/// whose name must not be repeated because it could be a foreign address.
reply sign_in(const page_context& ctx, const route* matched)
{
    const web::guard& guard = ctx.monitor->guard;
    const access rights = guard.access_by(ctx.request.query["token"]);
    if (rights == access::none) {
        return message_page(ctx, 401, "This link is no longer valid",
                            "Unless a token is configured, the dashboard creates a new link each "
                            "time it starts. Look for that link in the output of its program.");
    }
    const std::string_view page = matched != nullptr ? matched->page : "";
    const bool is_in_folder = ctx.request.folder == guard.folder(rights);
    const std::string folder =
        (looks_like_secret(ctx.request.folder) ? "../" : "") + guard.folder(rights) + '/';
    const std::string next = is_in_folder ? url(page, ctx.request.query.with("token", ""))
                                          : url(folder + std::string(page), ctx.request.query);
    reply result = in_frame(ctx, "Welcome",
                            html(R"(<p>Continue to <a href="{}">the dashboard</a>.</p>)", next),
                            200, html(R"(<meta http-equiv="refresh" content="0;url={}">)", next));
    if (is_in_folder) {
        result.headers.emplace_back("Set-Cookie", guard.cookie(ctx.request));
    }
    return result;
}

/// Redirects to the same page in the folder of a ticket, or in this folder if the ticket is
/// unknown. Our script has started the request, so the browser sends its strict cookie there.
reply redeem_ticket(const page_context& ctx, const route& matched)
{
    std::string folder = ctx.monitor->tickets.folder_of(ctx.request.query["ticket"]);
    if (!folder.empty()) {
        folder = (looks_like_secret(ctx.request.folder) ? "../" : "") + folder + '/';
    }
    return see_other(url(folder + std::string(matched.page), ctx.request.query.with("ticket", "")));
}

/// `accepts_ticket`: whether the script may repeat the request with its ticket.
reply ask_to_sign_in(const page_context& ctx, bool accepts_ticket)
{
    return in_frame(ctx, "Please sign in",
                    html("<h1>Please sign in</h1>\n<p>Open the dashboard with the link that its "
                         "program has printed, or with your token. Then try again.</p><noscript>"
                         "<p>If another site has sent you here, reload this page.</p></noscript>"),
                    401, accepts_ticket ? html(R"(<meta name="ticket" content="">)") : markup());
}

/// Whether an unknown page may be the dashboard's own path without its last slash. A browser has no
/// cookie there, since that belongs to a secret folder below it.
bool may_be_folder(const page_context& ctx)
{
    const request& incoming = ctx.request;
    const web::guard& guard = ctx.monitor->guard;
    const bool is_plain_name = text::percent_encoded(incoming.page) == incoming.page &&
                               incoming.page.find_first_of("./") == std::string::npos;
    const bool has_secret = incoming.user.empty() && guard.access_of(incoming) != access::none;
    return incoming.method == "GET" && is_plain_name && incoming.page != "events" &&
           !guard.is_folder(incoming.folder) && (!has_secret || guard.is_folder(incoming.page));
}

/// Returns the response to a request that is refused or signs in; nothing if it may see its page.
std::optional<reply> intercept(const page_context& ctx, const route* matched)
{
    const std::optional<std::string> refusal_reason =
        ctx.monitor->guard.refusal_reason(ctx.request);
    if (refusal_reason) {
        return message_page(ctx, 403, "Refused", *refusal_reason);
    }
    if (matched == nullptr && may_be_folder(ctx)) {
        return see_other(url("./" + ctx.request.page + '/', ctx.request.query));
    }
    if (ctx.request.method == "GET" && ctx.request.query.find("token")) {
        return sign_in(ctx, matched);
    }
    const bool reads_page = ctx.request.method == "GET" && matched != nullptr;
    if (reads_page && ctx.request.query.find("ticket")) {
        return redeem_ticket(ctx, *matched);
    }
    if (ctx.rights == access::none) {
        return ask_to_sign_in(ctx, reads_page);
    }
    if (matched == nullptr) {
        return message_page(ctx, 404, "No such page", "The address is wrong.");
    }
    if (ctx.request.method == "GET") {
        return std::nullopt;
    }
    if (ctx.request.method != "POST" || matched->change == nullptr) {
        reply refusal = message_page(ctx, 405, "Not possible", "This page can only be read.");
        refusal.headers.emplace_back("Allow",
                                     matched->change == nullptr ? "GET, HEAD" : "GET, HEAD, POST");
        return refusal;
    }
    if (!ctx.may_change()) {
        return message_page(ctx, 403, "Refused", "You have read-only access.");
    }
    return std::nullopt;
}

} // namespace

std::optional<reply> find_asset(std::string_view name)
{
    const auto asset = [](const char* type, std::string_view text) {
        return reply{
            200, type, std::string(text), {{"Cache-Control", "max-age=31536000, immutable"}}};
    };
    if (name == "style.css") {
        return asset("text/css; charset=utf-8", assets::style);
    }
    if (name == "live.js") {
        return asset("text/javascript; charset=utf-8", assets::script);
    }
    if (name == "icon.svg") {
        return asset("image/svg+xml", assets::icon);
    }
    return std::nullopt;
}

asio::awaitable<reply> answer(context_ptr ctx)
{
    if (ctx->request.page == "healthz") {
        co_return co_await show_health(ctx);
    }
    const auto entry = std::ranges::find(routes, std::string_view(ctx->request.page), &route::page);
    const route* const matched = entry == routes.end() ? nullptr : &*entry;
    std::optional<reply> refusal = intercept(*ctx, matched);
    if (refusal) {
        co_return std::move(*refusal);
    }
    auto making = ctx->request.method == "POST" ? submit_form(ctx, matched->change, matched->show)
                                                : show_page(ctx, matched->show);
    co_return co_await std::move(making);
}

} // namespace skein::web
