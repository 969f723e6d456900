#include "postgres/own_server.hpp"
#include "postgres/postgres_fixture.hpp"
#include "support/asio.hpp"
#include "support/temporary_directory.hpp"

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include SKEIN_ASIO_HEADER(ip/tcp.hpp)

namespace {

using namespace std::chrono_literals;
using namespace skein;

/// Binds a port without listening. The system then gives it to nobody else, but a server that names
/// it and sets SO_REUSEADDR can listen there.
class reserved_port {
public:
    reserved_port()
    {
        socket_.set_option(asio::socket_base::reuse_address(true));
        socket_.bind({asio::ip::address_v4::loopback(), 0});
    }

    [[nodiscard]] std::string number() const
    {
        return std::to_string(socket_.local_endpoint().port());
    }

private:
    asio::io_context context_;
    asio::ip::tcp::socket socket_{context_, asio::ip::tcp::v4()};
};

/// A server with a certificate for "localhost", and a role whose password is in a file.
class PostgresTls : public ::testing::Test {
protected:
    PostgresTls()
    {
        admin_.sql("CREATE ROLE app LOGIN PASSWORD 'first'; CREATE SCHEMA app AUTHORIZATION app");
        store_password("first");
    }

    void store_password(const std::string& password) const
    {
        const std::filesystem::path draft = files_ / "draft";
        std::ofstream(draft) << "*:*:*:app:" << password << '\n';
        std::filesystem::permissions(draft, std::filesystem::perms::owner_read);
        std::filesystem::rename(draft, files_ / "passwords");
    }

    [[nodiscard]] database open(const std::string& host, const std::string& port,
                                duration timeout = 10s) const
    {
        return postgres::open("host=" + host + " hostaddr=127.0.0.1 port=" + port +
                                  " dbname=postgres user=app sslmode=verify-full sslrootcert=" +
                                  admin_.sql("SHOW data_directory") +
                                  "/server.crt passfile=" + (files_ / "passwords").string(),
                              {.postgres = {.timeout = timeout}});
    }

    const support::temporary_directory files_;
    const reserved_port reservation_;
    const std::string port_ = reservation_.number();
    const support::own_server server_{support::own_server::started_by{"tls", port_}};
    const support::plain_server_connection admin_{server_.connection()};
};

TEST_F(PostgresTls, VerifiesTheHostNameAndCarriesALargePayload)
{
    const database db = open("localhost", port_);
    const queue jobs = db.queue("q");
    const std::string large = '"' + std::string(9'000'000, 'x') + '"';
    sync_wait(jobs.enqueue(large));
    job claimed = sync_wait(jobs.claim());
    EXPECT_EQ(claimed.payload(), large);
    EXPECT_NO_THROW(sync_wait(db.transaction([&](transaction& tx) { claimed.ack(tx); })));

    const error refusal = support::error_of(open("elsewhere", port_, 0s).queue("q").counts());
    EXPECT_EQ(refusal.code(), errc::unavailable);
    EXPECT_THAT(refusal.what(), ::testing::HasSubstr("does not match host name"));
}

TEST_F(PostgresTls, ReadsTheWholeOfALargeRecord)
{
    const reserved_port reservation;
    const std::string proxy_port = reservation.number();
    const support::own_server proxy(
        support::own_server::started_by{"tls_proxy", server_.file() + ' ' + proxy_port});
    const std::string payload = '"' + std::string(5'000, 'x') + '"';
    sync_wait(open("localhost", port_)
                  .queue("q")
                  .enqueue_many(std::vector<new_job>(60, new_job{payload})));
    for (std::size_t count = 3; count <= 60;
         ++count) { // the buffer of libpq starts small each time
        const database db = open("localhost", proxy_port);
        EXPECT_EQ(sync_wait(db.queue("q").list({}, {.limit = count})).size(), count);
    }
}

TEST_F(PostgresTls, TakesARenewedPasswordFromItsFile)
{
    const database db = open("localhost", port_, 5s);
    const queue jobs = db.queue("q");
    sync_wait(jobs.enqueue("1"));
    admin_.sql("ALTER ROLE app VALID UNTIL '2000-01-01'");
    EXPECT_TRUE(sync_wait(sync_wait(jobs.claim()).ack())) << "open connections stay";

    admin_.sql(
        "SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE usename = 'app'");
    EXPECT_EQ(support::error_of(jobs.counts()).sqlstate(), "28P01");
    admin_.sql("ALTER ROLE app PASSWORD 'second' VALID UNTIL 'infinity'");
    store_password("second");
    EXPECT_TRUE(sync_wait(jobs.enqueue("2")).is_created());
}

} // namespace
