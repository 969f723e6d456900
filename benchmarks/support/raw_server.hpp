#pragma once

#include <libpq-fe.h>

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace benchmarks {

/// What PostgreSQL can do without skein: one connection, and one prepared statement for `count`
/// rows. It wakes nobody, and knows no keys, limits, pauses or lapsed leases.
class raw_server {
public:
    /// `schema` has tables with the names of skein's.
    raw_server(const std::string& connection, const std::string& schema);

    /// Replaces the schema by one with what `script` creates.
    void create(const std::string& script);

    /// Only the columns and indexes that these functions need.
    static const char* const bare_tables;

    void enqueue(std::size_t count);
    void claim_and_ack_jobs(std::size_t count);
    /// Each to a group of its own.
    void publish(std::size_t count);
    void claim_and_ack_messages(std::size_t count);

private:
    using result = std::unique_ptr<PGresult, void (*)(PGresult*)>;

    result checked(PGresult* found) const;
    /// `sql` is a literal. It must handle `count` rows.
    result run(const char* sql, std::size_t count, const std::vector<std::string>& parameters);

    std::unique_ptr<PGconn, void (*)(PGconn*)> handle_;
    const std::string schema_;
    std::map<const char*, std::string> names_;
};

} // namespace benchmarks
