#pragma once

#include "crash/killer.hpp"
#include "crash/ledger.hpp"
#include "crash/life.hpp"
#include "postgres/postgres_fixture.hpp"
#include "support/child_process.hpp"
#include "support/paths.hpp"
#include "support/plain_connection.hpp"
#include "support/temporary_directory.hpp"

#include <algorithm>
#include <fstream>
#include <string>
#include <vector>

namespace skein::crash {

class file_place {
public:
    [[nodiscard]] database open(int life) const
    {
        return database(path_, {.durability = durability::off, .clock = clock_of(life)});
    }
    [[nodiscard]] database open_now() const
    {
        return database(path_, {.durability = durability::off});
    }
    [[nodiscard]] std::vector<std::string> arguments() const { return {path_}; }
    [[nodiscard]] std::string address() const { return path_; }

    std::string sql(const std::string& statement) const
    {
        const std::vector<std::string> rows = support::plain_connection(path_).sql(statement);
        return rows.empty() ? "" : rows.front();
    }

    void wait_for_the_dead() const {}
    void close() const { EXPECT_EQ(sql("PRAGMA integrity_check"), "ok"); }

private:
    support::temporary_directory directory_;
    const std::string path_ = directory_ / "test.db";
};

class server_place {
public:
    explicit server_place(std::string connection = support::postgres_connection())
        : connection_(std::move(connection))
    {
        std::ranges::replace(schema_, ' ', '_');
    }

    [[nodiscard]] database open(int life) const
    {
        return postgres::open(connection_,
                              {.clock = clock_of(life), .postgres = {.schema = schema_}});
    }
    [[nodiscard]] database open_now() const
    {
        return postgres::open(connection_, {.postgres = {.schema = schema_}});
    }
    [[nodiscard]] std::vector<std::string> arguments() const { return {address(), schema_}; }
    [[nodiscard]] std::string address() const
    {
        return connection_ + " application_name=" + schema_ + " options=-csearch_path=" + schema_;
    }

    std::string sql(const std::string& statement) const
    {
        return support::plain_server_connection(connection_)
            .sql("SET search_path = " + schema_ + ';' + statement);
    }

    /// The server still does what a killed client has sent.
    void wait_for_the_dead() const
    {
        while (sql("SELECT count(*) FROM pg_stat_activity"
                   " WHERE application_name = current_schema()") != "0") {
        }
    }

    void close() const { sql("DROP SCHEMA " + schema_ + " CASCADE"); }

private:
    const std::string connection_;
    std::string schema_ = support::new_schema_name();
};

/// A new database, on which services live and die.
template <class Place>
class scene {
public:
    template <class... Arguments>
    explicit scene(const Arguments&... place_arguments) : place(place_arguments...)
    {
        const auto db = place.open(0);
        sync_wait(db.scheduler().add("tick", "ticks", "@every 1h", "1"));
        place.sql("CREATE TABLE orders (n INTEGER)");
    }

    /// The command line of a service of the present life.
    [[nodiscard]] std::vector<std::string> service(int seat) const
    {
        std::vector<std::string> words{support::paths::crash_service, ledger_,
                                       std::to_string(life_), std::to_string(seat)};
        std::ranges::copy(place.arguments(), std::back_inserter(words));
        return words;
    }

    void next_life()
    {
        place.wait_for_the_dead();
        ++life_;
    }

    /// Lets services live to their end, and then checks the ledger and the database.
    void expect_sound()
    {
        for (const int seat : {1, 0}) {
            next_life();
            const std::vector<std::string> words = service(seat);
            ASSERT_EQ(
                support::child_process(words.front(), {words.begin() + 1, words.end()}).wait(), 0);
        }
        std::ifstream lines(ledger_);
        const ledger told(lines);
        EXPECT_THAT(told.faults, ::testing::IsEmpty());
        expect_nothing_left(place.open(life_), told);
        place.close();
    }

    const Place place;

private:
    void expect_nothing_left(const auto& db, const ledger& told) const
    {
        const queue_counts jobs = sync_wait(db.queue("jobs").counts());
        EXPECT_EQ(jobs.live() + jobs.dead, 0U);
        EXPECT_TRUE(
            sync_wait(db.queue("jobs").enqueue("1", {.unique = {.key = "100"}})).is_created())
            << "the key of the first job is free";
        const transport_counts messages = sync_wait(db.transport().counts());
        EXPECT_EQ(messages.messages + messages.groups + messages.orphans + messages.ghosts, 0U);
        EXPECT_FALSE(sync_wait(db.lock("lock").holder()));
        EXPECT_EQ(sync_wait(db.queue("ticks").counts()).pending, static_cast<std::size_t>(life_));
        EXPECT_EQ(std::to_string(sync_wait(db.queue("orders").counts()).pending),
                  place.sql("SELECT count(*) FROM orders"));
        EXPECT_GE(told.calls.size(), 2U);
        for (const std::int64_t call : told.calls) {
            EXPECT_TRUE(sync_wait(db.results().get(call))) << "the result of job " << call;
        }
    }

    support::temporary_directory directory_;
    const std::string ledger_ = directory_ / "ledger";
    int life_ = 1;
};

} // namespace skein::crash
