#include "raw_server.hpp"

#include "plain_loop.hpp"

#include <stdexcept>

namespace benchmarks {

namespace {

/// As PostgreSQL writes an array: {1,2,3}.
template <class Element>
std::string array_of(std::size_t count, Element element)
{
    std::string all;
    for (std::size_t i = 0; i != count; ++i) {
        all.append(i == 0 ? "{" : ",").append(element(i));
    }
    return all + '}';
}

std::string column(const PGresult* of, int which)
{
    return array_of(static_cast<std::size_t>(PQntuples(of)),
                    [&](std::size_t row) { return PQgetvalue(of, static_cast<int>(row), which); });
}

std::string payloads(std::size_t count)
{
    return array_of(count, [](std::size_t /*row*/) { return plain_loop::payload.c_str(); });
}

} // namespace

const char* const raw_server::bare_tables = R"sql(
CREATE TABLE skein_jobs (id BIGSERIAL PRIMARY KEY, queue TEXT, state SMALLINT, payload TEXT,
    priority BIGINT, run_at BIGINT, attempts BIGINT DEFAULT 0, max_attempts BIGINT,
    created_at BIGINT, worker TEXT, leased_until BIGINT);
CREATE FUNCTION _skein_ready_position(job skein_jobs) RETURNS BIGINT IMMUTABLE RETURN job.run_at;
CREATE INDEX ON skein_jobs (run_at, id) WHERE state = 0;
CREATE TABLE harel_transport_messages (seq BIGSERIAL PRIMARY KEY, group_id TEXT COLLATE "C",
    event TEXT);
CREATE INDEX ON harel_transport_messages (group_id, seq);
CREATE SEQUENCE skein_harel_turns;
CREATE TABLE harel_transport_groups (group_id TEXT COLLATE "C" PRIMARY KEY, locked_by TEXT,
    lock_expiry FLOAT8, priority INT DEFAULT 0, turn BIGINT DEFAULT 0) WITH (fillfactor = 50);
CREATE INDEX ON harel_transport_groups (turn) WHERE locked_by IS NULL)sql";

raw_server::raw_server(const std::string& connection, const std::string& schema)
    : handle_(PQconnectdb(connection.c_str()), PQfinish), schema_(schema)
{
    const std::string settings =
        "SET client_min_messages = warning; SET plan_cache_mode = force_generic_plan; SET jit = "
        "off;"
        "SET enable_seqscan = off; SET enable_bitmapscan = off; SET enable_hashjoin = off;"
        "SET enable_mergejoin = off; SET search_path = " +
        schema;
    checked(PQexec(handle_.get(), settings.c_str()));
}

void raw_server::create(const std::string& script)
{
    const std::string all =
        "DROP SCHEMA IF EXISTS " + schema_ + " CASCADE; CREATE SCHEMA " + schema_ + ';' + script;
    checked(PQexec(handle_.get(), all.c_str()));
}

raw_server::result raw_server::checked(PGresult* found) const
{
    result owned(found, PQclear);
    const ExecStatusType status = PQresultStatus(found);
    if (status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK) {
        throw std::runtime_error(PQerrorMessage(handle_.get()));
    }
    return owned;
}

raw_server::result raw_server::run(const char* sql, std::size_t count,
                                   const std::vector<std::string>& parameters)
{
    const auto [name, is_new] = names_.try_emplace(sql, std::to_string(names_.size()));
    if (is_new) {
        checked(PQprepare(handle_.get(), name->second.c_str(), sql, 0, nullptr));
    }
    std::vector<const char*> values;
    for (const std::string& parameter : parameters) {
        values.push_back(parameter.c_str());
    }
    result found =
        checked(PQexecPrepared(handle_.get(), name->second.c_str(), static_cast<int>(values.size()),
                               values.data(), nullptr, nullptr, 0));
    if (PQcmdTuples(found.get()) != std::to_string(count)) {
        throw std::logic_error(std::string("not as many rows as expected:") + sql);
    }
    return found;
}

void raw_server::enqueue(std::size_t count)
{
    run(R"sql(
INSERT INTO skein_jobs (queue, state, payload, priority, run_at, max_attempts, created_at)
SELECT 'q', 0, unnest($1::text[]), 0, 1, 3, 1 RETURNING id)sql",
        count, {payloads(count)});
}

void raw_server::claim_and_ack_jobs(std::size_t count)
{
    const result claimed = run(R"sql(
UPDATE skein_jobs SET state = 2, worker = 'w', attempts = attempts + 1, leased_until = 300
WHERE ctid = ANY (ARRAY(SELECT ctid FROM skein_jobs j
    WHERE queue = 'q' AND state = 0 AND priority = 0
    ORDER BY _skein_ready_position(j) LIMIT $1 FOR UPDATE SKIP LOCKED))
RETURNING id, attempts, payload)sql",
                               count, {std::to_string(count)});
    run(R"sql(
DELETE FROM skein_jobs j USING unnest($1::bigint[], $2::bigint[]) AS done (id, attempts)
WHERE j.id = done.id AND j.attempts = done.attempts AND j.worker = 'w')sql",
        count, {column(claimed.get(), 0), column(claimed.get(), 1)});
}

void raw_server::publish(std::size_t count)
{
    run(R"sql(
WITH locked AS (
    INSERT INTO harel_transport_groups (group_id) SELECT unnest($1::text[])
    ON CONFLICT (group_id) DO UPDATE SET priority = 0 WHERE false
)
INSERT INTO harel_transport_messages (group_id, event) SELECT unnest($1), unnest($2::text[]))sql",
        count, {array_of(count, plain_loop::group), payloads(count)});
}

/// Groups stay when they are drained, which is cheaper than what the format asks for.
void raw_server::claim_and_ack_messages(std::size_t count)
{
    const result claimed = run(R"sql(
WITH leased AS (
    UPDATE harel_transport_groups
    SET locked_by = 'w', lock_expiry = 9e9, turn = nextval('skein_harel_turns')
    WHERE ctid = ANY (ARRAY(SELECT ctid FROM harel_transport_groups
        WHERE locked_by IS NULL AND priority >= 0 AND least(priority, 4) = 0
        ORDER BY turn LIMIT $1 FOR UPDATE SKIP LOCKED))
    RETURNING group_id
)
SELECT m.* FROM leased g CROSS JOIN LATERAL (SELECT seq, group_id, event
    FROM harel_transport_messages WHERE group_id = g.group_id ORDER BY seq LIMIT 1) AS m)sql",
                               count, {std::to_string(count)});
    run(R"sql(
WITH freed AS (
    UPDATE harel_transport_groups g SET locked_by = NULL
    FROM unnest($1::bigint[], $2::text[]) AS done (seq, group_id)
    WHERE g.group_id = done.group_id AND g.locked_by IS NOT DISTINCT FROM 'w' RETURNING done.seq
)
DELETE FROM harel_transport_messages m USING freed WHERE m.seq = freed.seq)sql",
        count, {column(claimed.get(), 0), column(claimed.get(), 1)});
}

} // namespace benchmarks
