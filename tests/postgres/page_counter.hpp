#pragma once

#include "postgres/own_server.hpp"
#include "postgres/postgres_fixture.hpp"

#include <string>

namespace skein::support {

/// A test on a server of its own, whose tables no automatic vacuum changes between two counts.
class page_count_fixture : protected own_server, public postgres_fixture {
protected:
    page_count_fixture() : postgres_fixture(connection())
    {
        other_.sql("ALTER SYSTEM SET autovacuum = off");
        other_.sql("SELECT pg_reload_conf()");
    }

    [[nodiscard]] const own_server& server() const { return *this; }
};

/// A session that counts what calls read, in pages of 8 kB: time would depend on the machine.
///
/// It needs a server of its own. Every session forgets its plans when another test creates or drops
/// a schema, and planning reads pages, too.
class page_counter {
public:
    /// How skein's own sessions plan.
    static constexpr const char* by_index =
        "SET enable_seqscan = off; SET enable_bitmapscan = off; SET enable_hashjoin = off;"
        "SET enable_mergejoin = off; SET jit = off; SET skein.commits_at_once = on";

    page_counter(const own_server& server, const std::string& schema,
                 const std::string& settings = by_index)
        : session_(server.connection())
    {
        session_.sql("SET search_path TO \"" + schema + "\"; SET statement_timeout = 120000;" +
                     "SET plan_cache_mode = force_generic_plan;" + settings);
        session_.sql("SET skein.wakes = off"); // one wake in 256, at random, also removes old ones
    }

    /// The pages of skein's tables and indexes that one call reads; it is undone.
    ///
    /// The same call comes once before, so that its plans exist.
    [[nodiscard]] int of(const std::string& call) const
    {
        const std::string with_commit_work =
            "SELECT count(*) FROM " + call + "; SET CONSTRAINTS ALL IMMEDIATE";
        session_.sql("BEGIN;" + with_commit_work + "; ROLLBACK; BEGIN");
        const int before = fetched();
        session_.sql(with_commit_work);
        const int pages = fetched() - before;
        session_.sql("ROLLBACK");
        return pages;
    }

    void plan_again() const { session_.sql("DISCARD PLANS"); }

private:
    [[nodiscard]] int fetched() const
    {
        return std::stoi(
            session_.sql("SELECT sum(pg_stat_get_xact_blocks_fetched(oid)) FROM pg_class"
                         " WHERE relnamespace = (SELECT oid FROM pg_namespace WHERE nspname = "
                         "current_schema())"));
    }

    plain_server_connection session_;
};

} // namespace skein::support
