#include "plain_loop.hpp"

#include "tables.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <stdexcept>
#include <utility>

namespace benchmarks {

namespace {

// As long as those that skein writes, so that rows grow alike.
const std::string worker(15, 'w');
const std::string lock = worker + '#' + std::string(27, '0');

/// A loop that finds nothing would be fast.
void require_rows(std::int64_t found, std::size_t expected)
{
    if (std::cmp_not_equal(found, expected)) {
        throw std::logic_error("the plain loop has not handled as many rows as it should");
    }
}

} // namespace

plain_loop::plain_loop(const std::string& path, skein::durability level, style mode)
    : file_(path, level), style_(mode)
{
}

void plain_loop::create_tables()
{
    create_skein_tables(file_.database.getFilename());
    SQLite::Transaction transaction(file_.database);
    if (style_ == style::format) {
        const std::string drops =
            file_.database
                .execAndGet(
                    "SELECT group_concat('DROP ' || type || ' ' || name, ';') FROM sqlite_schema"
                    " WHERE name GLOB '_skein*' AND type <> 'table'")
                .getString();
        file_.database.exec(drops);
    }
    transaction.commit();
}

template <class Work>
void plain_loop::in_parts(std::size_t count, Work work)
{
    const std::size_t batch_size = style_ == style::rows ? 1 : 64;
    read_.clear();
    file_.run("BEGIN IMMEDIATE");
    for (std::size_t first = 0; first < count; first += batch_size) {
        work(first, std::min(batch_size, count - first));
    }
    file_.run("COMMIT");
    if (committed) {
        committed();
    }
}

void plain_loop::enqueue(std::size_t count)
{
    const std::int64_t now = std::time(nullptr);
    in_parts(count, [&](std::size_t /*first*/, std::size_t size) {
        file_.insert("INSERT INTO _honker_live (run_at, created_at, queue, payload)",
                     "(?1, ?1, 'q', ?)", size, [&](std::size_t row, auto bind) {
                         row == 0 ? bind(now, payload) : bind(payload);
                     });
    });
}

void plain_loop::claim_and_ack_jobs(std::size_t count)
{
    const std::int64_t now = std::time(nullptr);
    std::vector<range> claims;
    in_parts(count, [&](std::size_t /*first*/, std::size_t size) {
        range& jobs = claims.emplace_back();
        SQLite::Statement& found = file_.start(
            "SELECT id, payload FROM _honker_live WHERE state = 'pending' AND queue = 'q'"
            " AND run_at <= ?1 AND attempts < max_attempts AND (expires_at IS NULL"
            " OR expires_at > ?1) ORDER BY priority DESC, run_at, id LIMIT ?2",
            now, size);
        while (found.executeStep()) {
            jobs.add(found.getColumn(0).getInt64());
            read_.push_back(found.getColumn(1).getString());
        }
        file_.run_between(
            "UPDATE _honker_live SET state = 'processing', worker_id = ?4, claimed_at = ?3,"
            " claim_expires_at = ?3 + 300, attempts = attempts + 1 WHERE id BETWEEN ?1 AND ?2",
            jobs.first, jobs.last, now, worker);
    });
    auto next = claims.begin();
    in_parts(count, [&](std::size_t /*first*/, std::size_t size) {
        file_.run_between("DELETE FROM _honker_live WHERE id BETWEEN ?1 AND ?2 AND worker_id = ?3"
                          " AND attempts = 1 AND state = 'processing'",
                          next->first, next->last, worker);
        require_rows(file_.database.getChanges(), size);
        ++next;
    });
}

void plain_loop::publish(std::size_t count)
{
    in_parts(count, [&](std::size_t first, std::size_t size) {
        file_.insert("INSERT OR IGNORE INTO harel_transport_groups (group_id)", "(?)", size,
                     [&](std::size_t row, auto bind) { bind(group(first + row)); });
        file_.insert("INSERT INTO harel_transport_messages (group_id, event)", "(?, ?)", size,
                     [&](std::size_t row, auto bind) { bind(group(first + row), payload); });
    });
}

void plain_loop::claim_and_ack_messages(std::size_t count)
{
    std::vector<claim> claims;
    in_parts(count, [&](std::size_t /*first*/, std::size_t size) {
        claims.push_back(claim_messages(size));
    });
    auto next = claims.begin();
    in_parts(count, [&](std::size_t /*first*/, std::size_t size) {
        ack_messages(*next++);
        require_rows(file_.database.getChanges(), size);
    });
}

plain_loop::claim plain_loop::claim_messages(std::size_t count)
{
    // The format alone has no index of free groups: it walks past those that are leased.
    const char* const choose = style_ == style::format ? R"sql(
SELECT g.rowid, m.seq, m.event FROM harel_transport_groups g CROSS JOIN harel_transport_messages m
WHERE m.seq = (SELECT min(seq) FROM harel_transport_messages WHERE group_id = g.group_id)
    AND m.locked_by IS NULL
ORDER BY last_claimed_at, g.rowid LIMIT ?1)sql"
                                                       : R"sql(
SELECT g.rowid, m.seq, m.event FROM harel_transport_groups g CROSS JOIN harel_transport_messages m
WHERE m.seq = (SELECT min(seq) FROM harel_transport_messages WHERE group_id = g.group_id)
    AND blocked_until IS NULL AND priority >= 0
    AND 2 * min(priority, 4) + (routing_key IS NOT NULL) = 0
ORDER BY last_claimed_at, g.rowid LIMIT ?1)sql";
    const double now = skein::duration(std::chrono::system_clock::now().time_since_epoch()).count();
    claim held;
    SQLite::Statement& found = file_.start(choose, count);
    while (found.executeStep()) {
        held.groups.add(found.getColumn(0).getInt64());
        held.rows.add(found.getColumn(1).getInt64());
        read_.push_back(found.getColumn(2).getString());
    }
    file_.run_between("UPDATE harel_transport_groups SET last_claimed_at = ?3, blocked_until = ?4"
                      " WHERE rowid BETWEEN ?1 AND ?2",
                      held.groups.first, held.groups.last, now, now + 30);
    file_.run_between("UPDATE harel_transport_messages SET locked_by = ?3 || seq, lock_expiry = ?4"
                      " WHERE seq BETWEEN ?1 AND ?2",
                      held.rows.first, held.rows.last, lock, now + 30);
    return held;
}

void plain_loop::ack_messages(const claim& held)
{
    file_.run_between(
        "DELETE FROM harel_transport_groups AS g WHERE rowid BETWEEN ?1 AND ?2 AND NOT EXISTS"
        " (SELECT 1 FROM harel_transport_messages WHERE group_id = g.group_id AND seq > ?3)",
        held.groups.first, held.groups.last, held.rows.last);
    if (style_ != style::format) {
        file_.run_between("UPDATE harel_transport_groups SET blocked_until = NULL"
                          " WHERE rowid BETWEEN ?1 AND ?2",
                          held.groups.first, held.groups.last);
    }
    file_.run_between("DELETE FROM harel_transport_messages WHERE seq BETWEEN ?1 AND ?2"
                      " AND locked_by = ?3 || seq",
                      held.rows.first, held.rows.last, lock);
}

void plain_loop::publish_events(std::size_t count)
{
    const std::int64_t now = std::time(nullptr);
    in_parts(count, [&](std::size_t /*first*/, std::size_t size) {
        file_.insert(
            "INSERT INTO _honker_stream (created_at, topic, payload)", "(?1, 't', ?)", size,
            [&](std::size_t row, auto bind) { row == 0 ? bind(now, payload) : bind(payload); });
    });
}

void plain_loop::read_events(std::size_t count)
{
    read_.clear();
    SQLite::Statement& found =
        file_.start("SELECT offset, payload, key, created_at FROM _honker_stream"
                    " WHERE topic = 't' AND offset > ?1 ORDER BY offset LIMIT ?2",
                    offset_, count);
    while (found.executeStep()) {
        offset_ = found.getColumn(0).getInt64();
        read_.push_back(found.getColumn(1).getString());
        static_cast<void>(found.getColumn(2).getString());
        static_cast<void>(found.getColumn(3).getInt64());
    }
    require_rows(std::ssize(read_), count);
}

} // namespace benchmarks
