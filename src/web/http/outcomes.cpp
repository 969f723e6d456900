#include "web/http/outcomes.hpp"

#include "text/partial_work.hpp"
#include "web/html/values.hpp"
#include "web/pages/fields.hpp"
#include "web/pages/typed_names.hpp"

#include <skein/error.hpp>

#include <chrono>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace skein::web {

namespace {

/// Why a request has failed.
struct mishap {
    unsigned short status = 200;
    std::string heading = {};
    std::string text = {};
};

mishap mishap_of(const error& thrown)
{
    const std::string reason = text::reason_for_operator(thrown) + text::completed_work(thrown);
    const std::error_code code = thrown.code();
    if (code == errc::queue_full) {
        return {409, "The queue is full", reason};
    }
    if (code == errc::key_taken) {
        return {409, "The unique key is taken", reason};
    }
    if (code == errc::invalid_argument || code == errc::invalid_payload ||
        code == errc::payload_too_large) {
        return {400, "That is not possible", reason};
    }
    return {503, "The database cannot be used", reason};
}

/// Runs a handler. Returns nothing if it throws, and then sets `*failure`.
asio::awaitable<std::optional<reply>> try_handler(context_ptr ctx, page_maker make, mishap* failure)
{
    try {
        co_await ctx->monitor->ready();
        ctx->request.query.refuse_repeats();
        const context_ptr trimmed = co_await with_trimmed_names(ctx);
        co_return co_await make(trimmed);
    } catch (const outdated_form& refusal) {
        *failure = {409, "Nothing was done", refusal.what()};
    } catch (const error& thrown) {
        *failure = mishap_of(thrown);
    } catch (const std::exception& other) {
        *failure = {500, "That failed", other.what()};
    }
    co_return std::nullopt;
}

/// `form`: what the viewer can do next.
reply failure_page(const page_context& ctx, const mishap& failure, const markup& form = {})
{
    // The script reloads the page of an outage once that is over.
    const bool recovers = failure.status == 503 && form.empty();
    return in_frame(ctx, failure.heading,
                    html(R"(<div id="failure"{}><h1>{}</h1><p>{}</p></div>{})",
                         recovers ? html(" data-live") : markup(), failure.heading, failure.text,
                         form),
                    failure.status);
}

/// Shows the page of a form again. Its fields have what was sent; see `sent_value`.
asio::awaitable<reply> return_form(context_ptr ctx, page_maker show, mishap failure)
{
    const auto again = std::make_shared<page_context>(*ctx);
    again->complaint = failure.text.empty() ? "" : failure.heading + ": " + failure.text;
    mishap ignored;
    std::optional<reply> page = co_await try_handler(again, show, &ignored);
    if (!page) {
        const markup retry = html(R"({}<button>Try again</button> <a href="{}">Back</a>)",
                                  repeated_fields(ctx->request.body), ctx->address());
        co_return failure_page(*ctx, failure.text.empty() ? ignored : failure,
                               html(R"(<form method="post" action="{}" class="ask">{}</form>)",
                                    ctx->address(), retry));
    }
    page->status = failure.status;
    co_return std::move(*page);
}

/// A part of the change may have been committed.
void log_failure(const page_context& ctx)
{
    const form query = ctx.request.query.with("payload", "").with("unique", "").with("token", "");
    describe_change(ctx, ctx.request.body.find("do").value_or("change"),
                    url(ctx.request.page, query))
        .write(ctx.monitor->guard.options().audit_log, 0, "failed");
}

asio::awaitable<reply> act(context_ptr ctx, page_maker change, page_maker show)
{
    const form& fields = ctx->request.body;
    mishap failure;
    std::optional<reply> result;
    if (fields.find("stamp") && !ctx->monitor->forms.is_current(fields["stamp"])) {
        failure = {409, "Nothing was done",
                   "the page was made before the database was replaced or unreachable, or before "
                   "the dashboard was restarted. Check what it shows now, and try again"};
    } else if (!fields.find("declined")) {
        result = co_await try_handler(ctx, change, &failure);
        if (!result) {
            log_failure(*ctx);
        }
    }
    if (!result) {
        result = co_await return_form(ctx, show, failure);
    } else if (result->status == 303) {
        co_await ctx->monitor->refresh();
    }
    co_return std::move(*result);
}

} // namespace

asio::awaitable<reply> show_page(context_ptr ctx, page_maker show)
{
    mishap failure;
    std::optional<reply> page = co_await try_handler(ctx, show, &failure);
    co_return page ? std::move(*page) : failure_page(*ctx, failure);
}

asio::awaitable<reply> submit_form(context_ptr ctx, page_maker change, page_maker show)
{
    using submission = sent_forms::submission;
    // A script sends no stamp, and means each of its requests.
    const std::shared_ptr<submission> sent = ctx->request.body.find("stamp")
                                                 ? ctx->monitor->forms.submission_of(ctx->request)
                                                 : std::make_shared<submission>();
    while (sent->is_running) {
        co_await sleep_for(std::chrono::milliseconds{20});
    }
    if (sent->result) {
        co_return *sent->result;
    }
    sent->is_running = true;
    const auto stop_running = [](submission* ended) { ended->is_running = false; };
    const std::unique_ptr<submission, decltype(stop_running)> running(sent.get(), stop_running);
    reply result = co_await act(ctx, change, show);
    if (result.status == 303) {
        sent->result = result;
    }
    co_return result;
}

} // namespace skein::web
