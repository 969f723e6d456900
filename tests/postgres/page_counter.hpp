#pragma once

#include "postgres/postgres_fixture.hpp"

#include <algorithm>
#include <limits>
#include <string>

namespace skein::support {

/// A session that counts what calls read, in pages of 8 kB: time would depend on the machine.
class page_counter {
public:
    /// How skein's own sessions plan.
    static constexpr const char* by_index =
        "SET enable_seqscan = off; SET enable_bitmapscan = off; SET enable_hashjoin = off;"
        "SET enable_mergejoin = off; SET jit = off";

    page_counter(const std::string& server, const std::string& schema,
                 const std::string& settings = by_index)
        : session_(server)
    {
        session_.sql("SET search_path TO \"" + schema + "\"; SET statement_timeout = 120000;" +
                     "SET plan_cache_mode = force_generic_plan;" + settings);
    }

    /// The least of several calls, which are undone: some also do what is due once a second, and
    /// the first ones of a connection read the system's tables.
    [[nodiscard]] int of(const std::string& call) const
    {
        int least = std::numeric_limits<int>::max();
        for (int each = 0; each != 10; ++each) {
            const std::string plan = session_.sql(
                "BEGIN; EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON) SELECT * FROM " + call);
            session_.sql("ROLLBACK");
            const std::string name = "\"Shared Hit Blocks\": ";
            least = std::min(least, std::stoi(plan.substr(plan.find(name) + name.size())));
        }
        return least;
    }

    void plan_again() const { session_.sql("DISCARD PLANS"); }

private:
    const plain_server_connection session_;
};

} // namespace skein::support
