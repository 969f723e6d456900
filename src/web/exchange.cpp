#include "web/exchange.hpp"

#include "web/assets.hpp"
#include "web/http/routes.hpp"
#include "web/pages/job_actions.hpp"

#include <asio/bind_cancellation_slot.hpp>
#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>

#include <algorithm>
#include <cctype>
#include <chrono>
#include <string_view>
#include <utility>

namespace skein::web {

namespace {

using request_handle = restinio::request_handle_t;

request read_request(const request_handle& incoming, const std::string& user_header)
{
    const restinio::http_request_header_t& header = incoming->header();
    const auto field = [&](const auto& name) {
        return std::string(header.get_field_or(name, std::string()));
    };
    request result;
    result.method =
        header.method() == restinio::http_method_head() ? "GET" : header.method().c_str();
    result.page = page_in(header.path());
    result.folder = folder_in(header.path());
    result.query = form::parse(header.query());
    result.body = form::parse(incoming->body());
    result.host = field(restinio::http_field::host);
    result.origin = field(restinio::http_field::origin);
    result.cookies = field(restinio::http_field::cookie);
    result.authorization = field(restinio::http_field::authorization);
    result.fetch_site = field("Sec-Fetch-Site");
    // If the user header occurs twice, the client has sent one itself, so neither is trusted.
    const auto user_fields = std::count_if(header.begin(), header.end(), [&](const auto& entry) {
        return std::ranges::equal(entry.name(), user_header, [](unsigned char a, unsigned char b) {
            return std::tolower(a) == std::tolower(b);
        });
    });
    result.user = user_fields == 1 && !user_header.empty() ? field(user_header) : "";
    result.sender = field("X-Forwarded-For");
    result.sender +=
        (result.sender.empty() ? "" : ", ") + incoming->remote_endpoint().address().to_string();
    result.came_over_tls =
        field("X-Forwarded-Proto").starts_with("https") ||
        field("Forwarded").contains("proto=https") ||
        field(restinio::http_field::referer).starts_with("https://" + result.host + '/');
    return result;
}

/// Adds the security headers of every response: only our script may run, and no other site may
/// frame a page or learn its address.
template <class Response>
void append_usual_headers(Response& response, const std::string& type)
{
    response.append_header(restinio::http_field::content_type, type)
        .append_header("Content-Security-Policy",
                       "default-src 'none'; script-src 'self' 'sha256-" +
                           std::string(assets::add_slash_hash) +
                           "'; style-src 'self'; img-src 'self'; connect-src 'self'; "
                           "form-action 'self'; base-uri 'none'; frame-ancestors 'none'")
        .append_header("X-Content-Type-Options", "nosniff")
        .append_header("Referrer-Policy", "same-origin")
        .append_header("Cross-Origin-Opener-Policy", "same-origin")
        .append_header("Cross-Origin-Resource-Policy", "same-origin");
}

bool is_head(const request_handle& incoming)
{
    return incoming->header().method() == restinio::http_method_head();
}

void respond(const request_handle& incoming, reply answer)
{
    auto response = incoming->create_response<restinio::user_controlled_output_t>(
        restinio::http_status_line_t(restinio::http_status_code_t{answer.status}, ""));
    append_usual_headers(response, answer.type);
    bool is_cacheable = false;
    for (const auto& [name, value] : answer.headers) {
        response.append_header(name, value);
        is_cacheable = is_cacheable || name == "Cache-Control";
    }
    if (answer.status == 401) {
        response.append_header(restinio::http_field::www_authenticate, R"(Bearer realm="skein")");
    }
    if (!is_cacheable) {
        response.append_header(restinio::http_field::cache_control, "no-store");
    }
    response.set_content_length(answer.body.size());
    response.set_body(is_head(incoming) ? std::string() : std::move(answer.body)).done();
}

/// A stream keeps its connection, so streams must leave some for other requests. Readers and
/// editors have this many each, so that readers cannot take those of the editors.
constexpr std::size_t max_streams = 25;

/// The state of a connection for server-sent events.
struct event_reader {
    bool is_busy = false; ///< the last event is still being written
    bool is_gone = false;
};

class counted_stream {
public:
    explicit counted_stream(std::size_t& count) : count_(++count) {}
    counted_stream(const counted_stream&) = delete;
    counted_stream& operator=(const counted_stream&) = delete;
    ~counted_stream() { --count_; }

private:
    std::size_t& count_;
};

asio::awaitable<void> send_events(std::shared_ptr<monitor> state, request_handle incoming)
{
    using namespace std::chrono_literals;
    auto response = incoming->create_response<restinio::chunked_output_t>();
    append_usual_headers(response, "text/event-stream");
    response.append_header(restinio::http_field::cache_control, "no-store");
    response.append_header("X-Accel-Buffering", "no"); // or nginx holds the events back
    const auto reader = std::make_shared<event_reader>();
    std::uint64_t seen = state->updates.count();
    while (!reader->is_gone) {
        if (!std::exchange(reader->is_busy, true)) {
            response.append_chunk("data: " + std::to_string(seen) + "\n\n");
            response.flush([reader](const auto& failure) {
                reader->is_gone = static_cast<bool>(failure);
                reader->is_busy = false;
            });
        }
        co_await sleep_for(500ms);
        seen = co_await state->updates.wait(seen, 10s);
    }
    response.done();
}

/// Lets the work on a page be cancelled.
struct page_work {
    asio::cancellation_signal stop;
    bool is_done = false;
};

/// Whether a request changes nothing. The confirmation page of a bulk action only counts jobs.
bool only_looks(const request& wanted)
{
    return wanted.method != "POST" ||
           (wanted.page == "queue" && wanted.body["which"] == "all" && !wanted.body.find("sure") &&
            find_command(wanted.body["do"]) != nullptr);
}

asio::awaitable<void> cancel_if_abandoned(const client_sockets* clients,
                                          asio::ip::tcp::endpoint client,
                                          std::shared_ptr<page_work> work)
{
    const std::chrono::milliseconds interval{250};
    do {
        co_await sleep_for(interval);
    } while (!work->is_done && !clients->has_left(client));
    if (!work->is_done) {
        work->stop.emit(asio::cancellation_type::terminal);
    }
}

asio::awaitable<void> serve(std::shared_ptr<monitor> state, const client_sockets* clients,
                            request_handle incoming, std::shared_ptr<page_work> work)
{
    if (incoming->body().size() > max_form_size) {
        respond(incoming, {413, "text/plain; charset=utf-8", "a form may have up to 1 MiB\n"});
        co_return;
    }
    auto ctx = std::make_shared<page_context>();
    ctx->monitor = state;
    ctx->request = read_request(incoming, state->guard.options().user_header);
    if (state->guard.has_wrong_token(ctx->request)) {
        state->wrong_tokens.add(state->guard.options().audit_log, ctx->request.sender);
    }
    ctx->rights = state->guard.access_of(ctx->request);
    std::optional<reply> asset = find_asset(ctx->request.page);
    const bool wants_events = ctx->request.page == "events" && ctx->rights != access::none &&
                              !is_head(incoming) && !state->guard.refusal_reason(ctx->request);
    if (asset) {
        respond(incoming, std::move(*asset));
    } else if (wants_events && state->open_streams[ctx->rights] >= max_streams) {
        respond(incoming, {503, "text/plain; charset=utf-8", "too many pages are open\n"});
    } else if (wants_events) {
        const counted_stream counted(state->open_streams[ctx->rights]);
        co_await send_events(state, incoming);
    } else {
        if (only_looks(ctx->request)) {
            asio::co_spawn(state->executor(),
                           cancel_if_abandoned(clients, incoming->remote_endpoint(), work),
                           asio::detached);
        }
        reply response = co_await answer(ctx);
        respond(incoming, std::move(response));
    }
}

} // namespace

void begin_exchange(const std::shared_ptr<monitor>& state, const client_sockets& clients,
                    const restinio::request_handle_t& incoming)
{
    const auto work = std::make_shared<page_work>();
    const auto ended = [work](const std::exception_ptr& /*failure*/) { work->is_done = true; };
    asio::co_spawn(state->executor(), serve(state, &clients, incoming, work),
                   asio::bind_cancellation_slot(work->stop.slot(), ended));
}

} // namespace skein::web
