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
        session_.sql("SET skein.wakes = off"); // one wake in 256, at random, also removes old ones
    }

    /// The pages of skein's tables and indexes that one call reads; it is undone.
    ///
    /// Planning reads some of those pages, too, so the same call comes once before. But when other
    /// tests create many tables, every session forgets its plans. A call that has read the
    /// definitions of indexes again is therefore repeated.
    [[nodiscard]] int of(const std::string& call) const
    {
        constexpr int max_tries = 100;
        const std::string with_commit_work =
            "SELECT count(*) FROM " + call + "; SET CONSTRAINTS ALL IMMEDIATE";
        for (int tries = 1;; ++tries) {
            session_.sql("BEGIN;" + with_commit_work + "; ROLLBACK; BEGIN");
            const int before = fetched();
            const std::string definitions_before = session_.sql(fetched_definitions);
            session_.sql(with_commit_work);
            const bool has_planned = session_.sql(fetched_definitions) != definitions_before;
            const int pages = fetched() - before;
            session_.sql("ROLLBACK");
            if (!has_planned || tries == max_tries) {
                return pages;
            }
        }
    }

    void plan_again() const { session_.sql("DISCARD PLANS"); }

private:
    static constexpr const char* fetched_definitions =
        "SELECT pg_stat_get_xact_blocks_fetched('pg_index'::regclass)";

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
