#include "ledger.hpp"

#include <algorithm>
#include <iterator>

namespace package_log::ledger {
namespace {

std::size_t index_of(const std::string& worker)
{
    const auto found = std::ranges::find(workers, worker);
    return static_cast<std::size_t>(std::distance(workers.begin(), found));
}

std::size_t one_number(skein::read_transaction& tx, const char* statement)
{
    return tx.execute(statement).one().get<std::size_t>(0);
}

shares shares_in(const skein::sql_result& rows)
{
    shares result{};
    for (const skein::sql_row& row : rows) {
        result.at(index_of(row.get<std::string>(0))) = row.get<std::size_t>(1);
    }
    return result;
}

} // namespace

void create(skein::transaction& tx)
{
    // No unique constraints: the tables would show a repeated delivery. `place` counts the events
    // of a package.
    for (const char* const statement :
         {"CREATE TABLE package_log_signed_in (worker TEXT)",
          "CREATE TABLE package_log_deliveries (seq BIGINT, worker TEXT)",
          "CREATE TABLE package_log_processed (seq BIGINT, worker TEXT, package TEXT, line BIGINT,"
          " place BIGINT)",
          "CREATE INDEX package_log_processed_seq ON package_log_processed (seq)",
          "CREATE INDEX package_log_processed_package ON package_log_processed (package)",
          "CREATE TABLE package_log_packages (package TEXT PRIMARY KEY, state TEXT, version "
          "TEXT)"}) {
        tx.execute(statement);
    }
}

void sign_in(skein::transaction& tx, const std::string& worker)
{
    tx.execute("INSERT INTO package_log_signed_in (worker) VALUES ($1)", worker);
}

std::size_t count_signed_in(skein::read_transaction& tx)
{
    return one_number(tx, "SELECT COUNT(DISTINCT worker) FROM package_log_signed_in");
}

void note_delivery(skein::transaction& tx, std::int64_t seq, const std::string& worker)
{
    tx.execute("INSERT INTO package_log_deliveries (seq, worker) VALUES ($1, $2)", seq, worker);
}

void process(skein::transaction& tx, std::int64_t seq, const std::string& worker,
             const std::string& package, const package_event& event)
{
    tx.execute(
        "INSERT INTO package_log_processed (seq, worker, package, line, place)"
        " VALUES ($1, $2, $3, $4, (SELECT COUNT(*) FROM package_log_processed WHERE package = $3))",
        seq, worker, package, event.line);
    if (event.action == "status") {
        tx.execute("INSERT INTO package_log_packages VALUES ($1, $2, $3) ON CONFLICT (package)"
                   " DO UPDATE SET state = EXCLUDED.state, version = EXCLUDED.version",
                   package, event.state, event.version);
    }
}

progress measure(skein::read_transaction& tx)
{
    return {shares_in(
        tx.execute("SELECT worker, COUNT(*) FROM package_log_processed GROUP BY worker"))};
}

shares in_hand(skein::read_transaction& tx)
{
    return shares_in(
        tx.execute("SELECT worker, COUNT(DISTINCT seq) FROM package_log_deliveries"
                   " WHERE seq NOT IN (SELECT seq FROM package_log_processed) GROUP BY worker"));
}

totals count(skein::read_transaction& tx)
{
    totals result;
    result.processed = one_number(tx, "SELECT COUNT(DISTINCT line) FROM package_log_processed");
    result.repeated =
        one_number(tx, "SELECT COUNT(*) - COUNT(DISTINCT line) FROM package_log_processed");
    result.out_of_order =
        one_number(tx, "SELECT COUNT(*) FROM (SELECT line <= MAX(line) OVER (PARTITION BY package"
                       " ORDER BY place ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS late"
                       " FROM package_log_processed) AS lines WHERE late");
    result.redelivered =
        one_number(tx, "SELECT COUNT(*) - COUNT(DISTINCT seq) FROM package_log_deliveries");
    return result;
}

package_states states(skein::read_transaction& tx)
{
    package_states result;
    for (const skein::sql_row& row :
         tx.execute("SELECT package, state, version FROM package_log_packages")) {
        result[row.get<std::string>(0)] = {.state = row.get<std::string>(1),
                                           .version = row.get<std::string>(2)};
    }
    return result;
}

} // namespace package_log::ledger
