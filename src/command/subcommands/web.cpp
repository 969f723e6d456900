// web: serves the dashboard.

#include "command/failure.hpp"
#include "command/process/descriptors.hpp"
#include "command/process/service_manager.hpp"
#include "command/process/stop_signals.hpp"
#include "command/subcommands.hpp"
#include "text/format.hpp"

#include <skein/web/server.hpp>

#include <asio/buffer.hpp>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>
#include <asio/this_coro.hpp>
#include <asio/use_awaitable.hpp>

#include <array>
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace skein::command {

namespace {

struct web_arguments {
    std::string listen = "127.0.0.1:8080";
    web::dashboard_options options;
};

/// Returns the address of a host, preferably of IPv4.
std::string resolved(const std::string& host)
{
    asio::io_context context;
    asio::error_code ignored;
    std::string address;
    for (const auto& entry : asio::ip::tcp::resolver(context).resolve(
             host, "0", asio::ip::resolver_base::flags(), ignored)) {
        if (address.empty() || entry.endpoint().address().is_v4()) {
            address = entry.endpoint().address().to_string();
        }
    }
    if (address.empty()) {
        throw failure(exit_code::misuse,
                      "--listen: '" + host + "' is neither an IP address nor a known host name");
    }
    return address;
}

/// Reads "localhost:8080", "127.0.0.1:8080", "[::1]:8080" or "8080".
web::server_options address_of(const std::string& listen)
{
    web::server_options options;
    const std::size_t colon = listen.rfind(':');
    if (colon != listen.npos) {
        options.address = listen.substr(0, colon);
        if (options.address.starts_with('[') && options.address.ends_with(']')) {
            options.address = options.address.substr(1, options.address.size() - 2);
        }
    }
    const std::optional<std::uint16_t> port =
        text::parse_number<std::uint16_t>(colon == listen.npos ? listen : listen.substr(colon + 1));
    if (!port || listen.substr(colon + 1) != std::to_string(*port)) {
        throw failure(exit_code::misuse,
                      "--listen: expected an address and a port, such as 127.0.0.1:8080");
    }
    options.address = resolved(options.address);
    options.port = *port;
    return options;
}

bool is_loopback(const std::string& address)
{
    return address.starts_with("127.") || address == "::1";
}

bool has_configured_access(const web::dashboard_options& options)
{
    return !options.token.empty() || !options.read_token.empty() || !options.user_header.empty();
}

/// The output of a service goes to a log. So a secret that was configured is never printed, and a
/// random one only where a person or a program reads it.
void print_links(const output& out, const web::server& server,
                 const web::dashboard_options& options)
{
    const bool is_configured = has_configured_access(options);
    if (!is_configured && !out.is_terminal() && !out.is_json()) {
        throw failure(exit_code::misuse,
                      "the output is no terminal, so a random token could end up in a log. Set "
                      "SKEIN_WEB_TOKEN, for the unit skein-web in /etc/default/skein-web. A "
                      "program that reads the links can give --json");
    }
    const auto link = [&](web::access rights) {
        const std::string address = server.link(rights);
        return is_configured ? address.substr(0, address.find('?')) : address;
    };
    const std::string reading = link(web::access::read);
    const std::string changing = link(web::access::change);
    if (out.is_json()) {
        json_object object;
        out.print(object.add("url", changing).add("read_only_url", reading));
        return;
    }
    out.print("Open " + changing);
    if (reading != changing) {
        out.print("Read-only link: " + reading);
    }
    if (!options.read_token.empty() && options.token.empty() && options.user_header.empty()) {
        out.print("Only reading is possible. To allow changes, also set SKEIN_WEB_TOKEN.");
    }
}

/// Only the link has the port that the system has chosen, and an address that can be reached.
asio::ip::tcp::endpoint endpoint_of(const web::server& server)
{
    const std::string link = server.link(web::access::read);
    const std::size_t begin = link.find("//") + 2;
    const web::server_options bound = address_of(link.substr(begin, link.find('/', begin) - begin));
    return {asio::ip::make_address(bound.address), bound.port};
}

/// Sends a request, and waits for the beginning of any response.
asio::awaitable<void> await_http_response(asio::ip::tcp::endpoint server)
{
    constexpr std::string_view request = "GET /healthz HTTP/1.0\r\n\r\n";
    asio::ip::tcp::socket client(co_await asio::this_coro::executor);
    co_await client.async_connect(server, asio::use_awaitable);
    co_await client.async_send(asio::buffer(request), asio::use_awaitable);
    std::array<char, 1024> response{};
    co_await client.async_receive(asio::buffer(response), asio::use_awaitable);
}

asio::awaitable<void> wait_forever()
{
    asio::steady_timer timer(co_await asio::this_coro::executor,
                             asio::steady_timer::time_point::max());
    co_await timer.async_wait(asio::use_awaitable);
}

/// The dashboard itself reports a database that cannot be read, so only a missing or misnamed one
/// ends it.
asio::awaitable<skein::database> open_despite_outage(session ctx, intent access)
{
    try {
        co_return co_await ctx.open(access);
    } catch (const error& thrown) {
        if (thrown.code() == errc::invalid_argument) {
            throw;
        }
        print_error("warning: " + std::string(thrown.what()));
    }
    co_return ctx.connect(access);
}

skein::database open_again(const session& ctx, intent access)
{
    try {
        skein::database db = ctx.connect(access);
        log_without_blocking("skein: warning: the file has been opened again");
        return db;
    } catch (const failure& missing) {
        throw error(errc::unavailable, missing.what());
    }
}

void write_audit_line(log_level /*level*/, std::string_view line)
{
    log_without_blocking("time=" + text::utc(std::chrono::system_clock::now()) + ' ' +
                         std::string(line));
}

/// Tokens have no options, because other users of the host can see a command line.
std::string token_in(const char* variable)
{
    const char* const token = std::getenv(variable); // NOLINT(concurrency-mt-unsafe)
    return token == nullptr ? "" : token;
}

asio::awaitable<exit_code> serve_pages(session ctx, web_arguments args)
{
    args.options.token = token_in("SKEIN_WEB_TOKEN");
    args.options.read_token = token_in("SKEIN_WEB_READ_TOKEN");
    const service_manager manager;
    const web::server_options endpoint = address_of(args.listen);
    if (!is_loopback(endpoint.address)) {
        std::cerr << "skein: warning: others on the network can read what your browser sends, the "
                     "secret in the link included. Put a proxy with TLS in front\n";
    }
    if (!is_loopback(endpoint.address) && !args.options.user_header.empty()) {
        print_error("warning: whoever reaches this address can claim to be any user. Let only the "
                    "proxy reach it");
    }
    const intent access = args.options.read_only ? intent::read : intent::change;
    const skein::database db = co_await open_despite_outage(ctx, access);
    args.options.reopen = [ctx, access] { return open_again(ctx, access); };
    args.options.audit_log = write_audit_line;
    const web::server server(db, endpoint, args.options);
    print_links(ctx.out, server, args.options);
    const service_manager::probe ask_server = [own = endpoint_of(server)] {
        return await_http_response(own);
    };
    co_await manager.report_ready(db, ask_server);
    co_await until_stopped(wait_forever());
    co_return exit_code::done;
}

} // namespace

void add_web(const command_group& program)
{
    const auto args = std::make_shared<web_arguments>();
    CLI::App& command =
        program.add("web", "Serve a dashboard for the browser, until Ctrl-C", args, serve_pages);
    command.group("Database");
    command
        .add_option("--listen", args->listen, "The address to listen on (default: 127.0.0.1:8080)")
        ->type_name("ADDRESS:PORT");
    command.add_option("--host", args->options.hosts,
                       "A name that browsers use for this host; can be repeated");
    command.add_flag("--read-only", args->options.read_only, "Refuse all changes");
    command.add_option("--user-header", args->options.user_header,
                       "Trust this header of an authenticating proxy, such as X-Forwarded-User");
    command
        .add_option("--editor", args->options.editors,
                    "A user of that proxy who may change things (default: all); can be repeated")
        ->needs("--user-header")
        ->excludes("--read-only");
    command.add_flag("--hide-payloads", args->options.hides_payloads,
                     "Show payloads, results and headers only to those who may change things");
    add_thresholds(command, args->options.thresholds);
    command.footer(
        R"text(SKEIN_WEB_TOKEN is the secret for changes, and SKEIN_WEB_READ_TOKEN the one for
read-only access. Each has 16 characters or more. If neither is set, random
tokens are made. They are printed only to a terminal, or with --json.

A browser adds ?token=TOKEN to the address. /metrics takes a token as
"Authorization: Bearer TOKEN"; /healthz needs none. Every change is logged on
standard error.)text");
}

} // namespace skein::command
