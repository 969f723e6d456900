#pragma once

#include "postgres/postgres_fixture.hpp"

#include <string>

namespace skein::support {

/// A session that counts what calls read, in pages of 8 kB: time would depend on the machine.
class page_counter {
public:
    /// How skein's own sessions plan.
    static constexpr const char* by_index =
        "SET enable_seqscan = off; SET enable_bitmapscan = off; SET enable_hashjoin = off;"
        "SET enable_mergejoin = off; SET jit = off; SET skein.commits_at_once = on";

    page_counter(const std::string& server, const std::string& schema,
                 const std::string& settings = by_index)
        : session_(server)
    {
        session_.sql("SET search_path TO \"" + schema + "\"; SET statement_timeout = 120000;" +
                     "SET plan_cache_mode = force_generic_plan;" + settings);
    }

    /// The pages of skein's tables and indexes that one call reads; it is undone. The system's
    /// tables do not count: a session reads them again whenever other tests create many tables.
    /// Planning reads some pages, too, so the same call comes once before.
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
