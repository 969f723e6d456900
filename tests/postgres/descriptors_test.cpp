// When libpq closes a lost connection, the program's next socket gets the number of its descriptor.
// These tests force that instant: they stand in for `close`.

#include "postgres/postgres_fixture.hpp"
#include "support/asio.hpp"
#include "support/operation.hpp"
#include "support/run_coroutine.hpp"

#include <dlfcn.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <chrono>
#include <functional>
#include <list>
#include <string_view>

#include SKEIN_ASIO_HEADER(local/connect_pair.hpp)
#include SKEIN_ASIO_HEADER(local/stream_protocol.hpp)

namespace descriptors_test {

namespace {

using namespace std::chrono_literals;
using namespace skein;

thread_local const std::function<void()>* after_closing_connection = nullptr;

bool leads_to_server(int descriptor)
{
    sockaddr_un peer{};
    socklen_t length = sizeof peer - 1;
    return ::getpeername(descriptor, reinterpret_cast<sockaddr*>(&peer), &length) == 0 &&
           peer.sun_family == AF_UNIX && std::string_view(&peer.sun_path[0]).contains(".s.PGSQL.");
}

/// A socket of the program, which waits for its peer.
struct own_socket {
    explicit own_socket(asio::io_context& context) : reader(context), writer(context)
    {
        asio::local::connect_pair(reader, writer);
        reader.async_wait(asio::socket_base::wait_read, [this](auto) { has_woken = true; });
    }

    asio::local::stream_protocol::socket reader;
    asio::local::stream_protocol::socket writer;
    bool has_woken = false;
};

TEST(PostgresDescriptors, LostConnectionLeavesTheSocketsOfTheProgramAlone)
{
    asio::io_context context;
    const database db = postgres::open(context.get_executor(), support::postgres_connection(),
                                       {.postgres = {.schema = support::new_schema_name()}});
    support::run_coroutine(context, db.queue("q").sweep_expired());
    std::list<own_socket> sockets;
    const std::function<void()> open_socket = [&] { sockets.emplace_back(context); };
    const support::operation waiting(context, db.queue("q").claim());

    after_closing_connection = &open_socket;
    for (int round = 0; round != 3; ++round) { // an idle connection would be closed by skein
        context.restart();
        context.run_for(200ms);
        for (int descriptor = 0; descriptor != 1024; ++descriptor) {
            if (leads_to_server(descriptor)) {
                ::shutdown(descriptor, SHUT_RD);
            }
        }
    }
    support::run_until(context, [&] { return !sockets.empty(); });
    after_closing_connection = nullptr;

    for (own_socket& socket : sockets) {
        socket.writer.close();
    }
    context.restart();
    context.run_for(200ms);
    for (const own_socket& socket : sockets) {
        EXPECT_TRUE(socket.has_woken);
    }
    support::run_coroutine(context, db.close());
}

} // namespace

extern "C" [[gnu::visibility("default")]] int close(int descriptor)
{
    static const auto original = reinterpret_cast<int (*)(int)>(::dlsym(RTLD_NEXT, "close"));
    const bool is_watched = after_closing_connection != nullptr && leads_to_server(descriptor);
    const int result = original(descriptor);
    if (is_watched) {
        (*after_closing_connection)();
    }
    return result;
}

} // namespace descriptors_test
