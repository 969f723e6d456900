// Sends requests to the dashboard of a small database, and checks each page that comes back.
//
// An input is an HTTP request. CHANGE and READ in it stand for the secrets, which nobody can guess.

#include "fuzz/page_check.hpp"
#include "support/asio.hpp"
#include "web/http/routes.hpp"

#include <skein/skein.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <exception>
#include <iostream>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

namespace {

using namespace skein::web;

/// A bit of everything.
asio::awaitable<void> fill(skein::database db)
{
    const skein::queue emails = db.queue("emails");
    const skein::transport orders = db.transport();
    const skein::stream events = db.stream("orders");
    const skein::channel prices = db.channel("prices");
    const skein::scheduler schedules = db.scheduler();
    co_await emails.enqueue(R"({"to":"ann"})");
    std::optional<skein::job> first = co_await emails.try_claim();
    [[maybe_unused]] const bool has_died = co_await first->fail("no such customer");
    co_await emails.enqueue(R"({"to":"ben"})");
    co_await emails.enqueue(R"({"to":"cid"})");
    co_await orders.publish("customer-7", "1");
    co_await events.publish("2");
    co_await prices.notify("3");
    co_await schedules.add("nightly", "reports", "0 3 * * *", "{}");
}

asio::awaitable<void> answer_into(context_ptr ctx, reply& result)
{
    result = co_await answer(ctx);
}

class small_dashboard {
public:
    small_dashboard() : db_(io_.get_executor(), ":memory:")
    {
        monitor_ = std::make_shared<monitor>(
            io_.get_executor(), db_,
            dashboard_options{.audit_log = [](skein::log_level, std::string_view) {}});
        run(fill(db_));
        run(monitor_->refresh());
    }

    /// Answers as `dashboard` does.
    reply answer_to(request incoming)
    {
        std::optional<reply> asset = find_asset(incoming.page);
        if (asset) {
            return *asset;
        }
        const auto ctx = std::make_shared<page_context>();
        ctx->monitor = monitor_;
        ctx->rights = monitor_->guard.access_of(incoming);
        ctx->request = std::move(incoming);
        reply result;
        run(answer_into(ctx, result));
        io_.poll(); // what it has begun with many jobs
        return result;
    }

    [[nodiscard]] const guard& access_guard() const { return monitor_->guard; }

private:
    void run(asio::awaitable<void> work)
    {
        bool is_done = false;
        asio::co_spawn(io_, std::move(work), [&](const std::exception_ptr& thrown) {
            is_done = true;
            if (thrown) {
                std::rethrow_exception(thrown);
            }
        });
        while (!is_done) {
            if (io_.run_one_for(std::chrono::seconds{10}) == 0) {
                throw std::logic_error("there is no answer");
            }
        }
    }

    asio::io_context io_;
    asio::executor_work_guard<asio::io_context::executor_type> open_{io_.get_executor()};
    skein::database db_;
    std::shared_ptr<monitor> monitor_;
};

std::string_view take(std::string_view& text, char end)
{
    const std::string_view first = text.substr(0, text.find(end));
    text.remove_prefix(std::min(text.size(), first.size() + 1));
    return first;
}

void replace_all(std::string& text, std::string_view pattern, std::string_view with)
{
    for (std::size_t place = 0; (place = text.find(pattern, place)) != std::string::npos;) {
        text.replace(place, pattern.size(), with);
        place += with.size();
    }
}

/// Splits it as the HTTP library does, which has fuzzers of its own.
request request_of(std::string_view text)
{
    request incoming;
    std::string_view line = take(text, '\n');
    incoming.method = take(line, ' ');
    std::string_view target = take(line, ' ');
    const std::string_view path = take(target, '?');
    incoming.page = page_in(path);
    incoming.folder = folder_in(path);
    incoming.query = form::parse(target);
    while (!(line = take(text, '\n')).empty()) {
        const std::string_view name = take(line, ':');
        line.remove_prefix(std::min(line.size(), line.find_first_not_of(' ')));
        (name == "Host"     ? incoming.host
         : name == "Origin" ? incoming.origin
                            : incoming.cookies) = line;
    }
    incoming.body = form::parse(text);
    return incoming;
}

void check(const reply& response)
{
    if (response.status == 500) {
        throw std::logic_error("a page has failed: " + response.body);
    }
    for (const auto& [name, value] : response.headers) {
        if (std::ranges::any_of(value, [](unsigned char c) { return c < ' ' || c > '~'; })) {
            throw std::logic_error("the header " + name + " has " + value);
        }
    }
    if (response.type.starts_with("text/html")) {
        skein::support::check_page(response.body);
    }
}

void try_request(std::string text)
{
    static std::unique_ptr<small_dashboard> server;
    if (!server) {
        server = std::make_unique<small_dashboard>();
    }
    replace_all(text, "CHANGE", server->access_guard().secret(access::change));
    replace_all(text, "READ", server->access_guard().secret(access::read));
    request incoming = request_of(text);
    const reply response = server->answer_to(incoming);
    check(response);
    if (response.status == 303) {
        // A browser reads the page that it is sent to.
        std::string_view target = response.headers.front().second;
        incoming.method = "GET";
        incoming.page = page_in(take(target, '?'));
        incoming.query = form::parse(target);
        check(server->answer_to(incoming));
        server.reset(); // it has changed something, and each input finds the same
    }
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size)
{
    try {
        try_request(std::string(bytes, bytes + size));
    } catch (const std::exception& failure) {
        std::cerr << failure.what() << '\n';
        std::abort();
    }
    return 0;
}
