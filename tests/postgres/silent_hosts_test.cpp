// A connection string may lead to several servers, and some of them may never answer.

#include "postgres/postgres_fixture.hpp"
#include "support/asio.hpp"
#include "support/platform/process.hpp"
#include "support/temporary_directory.hpp"

#include <sched.h>
#include <sys/mount.h>

#include <chrono>
#include <fstream>
#include <string>

#include SKEIN_ASIO_HEADER(ip/tcp.hpp)
#include SKEIN_ASIO_HEADER(local/stream_protocol.hpp)

namespace {

using namespace std::chrono_literals;
using namespace skein;

TEST(SilentHosts, ArePassedOverInAUrlWithoutPorts)
{
    const support::temporary_directory silent;
    asio::io_context context;
    const asio::local::stream_protocol::acceptor socket(
        context, asio::local::stream_protocol::endpoint((silent / ".s.PGSQL.5432").string()));
    const std::string server = support::postgres_connection();
    const std::size_t first = server.find("host=") + 5;
    std::string hosts;
    for (const char character :
         silent.path().string() + ',' + server.substr(first, server.find(' ', first) - first)) {
        hosts += character == '/' ? std::string("%2F") : std::string(1, character);
    }
    const database db =
        postgres::open("postgresql://skein@" + hosts + "/postgres?connect_timeout=1",
                       {.postgres = {.schema = support::new_schema_name(), .timeout = 20s}});
    EXPECT_TRUE(sync_wait(db.queue("q").enqueue("1")).is_created());
}

/// Whether a database tries both addresses of the name "db", neither of which answers.
bool tries_both_addresses(const std::string& settings)
{
    using asio::ip::tcp;
    asio::io_context context;
    tcp::acceptor first(context, {asio::ip::make_address("127.0.0.2"), 0});
    const auto port = first.local_endpoint().port();
    tcp::acceptor second(context, {asio::ip::make_address("127.0.0.3"), port});
    const database db = postgres::open("host=db port=" + std::to_string(port) + settings,
                                       {.log = {}, .postgres = {.timeout = 3s}});
    EXPECT_THROW(sync_wait(db.queue("q").enqueue("1")), error);
    const auto was_called = [](tcp::acceptor& door) {
        asio_error_code failure;
        door.non_blocking(true);
        return door.accept(failure).is_open();
    };
    return was_called(first) && was_called(second);
}

TEST(SilentHosts, ArePassedOverAmongTheAddressesOfOneName)
{
    const support::temporary_directory folder;
    const std::string hosts = (folder / "hosts").string();
    std::ofstream(hosts) << "127.0.0.2 db\n127.0.0.3 db\n";
    constexpr int cannot_mount = 2;
    for (const char* const settings : {"", " connect_timeout=1"}) {
        const int result = support::in_child([&] {
            if (::unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0 ||
                ::mount(hosts.c_str(), "/etc/hosts", nullptr, MS_BIND, nullptr) != 0) {
                return cannot_mount;
            }
            return tries_both_addresses(settings) ? 0 : 1;
        });
        if (result == cannot_mount) {
            GTEST_SKIP() << "this system lets no process have mounts of its own";
        }
        EXPECT_EQ(result, 0) << settings;
    }
}

} // namespace
