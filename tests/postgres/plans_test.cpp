// A session keeps its plans while the tables grow, and those of a queue are often empty. So a call
// must not depend on what the planner believed about their size.

#include "postgres/page_counter.hpp"
#include "postgres/postgres_fixture.hpp"

#include <skein/postgres/schema_text.hpp>

#include <array>
#include <string>
#include <tuple>
#include <vector>

namespace {

using namespace skein;

/// What the calls work on: jobs 1 to 4 are claimed, 5 is dead, 6 is due and 7 is held. The
/// queue `s` has all kinds of settings, and the permit of its key has come. In the queue `f`, job
/// 11 is held for the claimed jobs 12 and 13, 14 waits for a signal that has come, and 15 is dead.
constexpr const char* few_rows = R"sql(
SELECT _skein_need_new_numbers();
INSERT INTO skein_jobs (queue, state, payload, priority, run_at, attempts, max_attempts, created_at,
    worker, leased_until, limit_key, unique_key, ended_at, last_error)
SELECT 'q', state, '1', 0, 900, 1, 3, 900, CASE state WHEN 2 THEN 'w' END, 2000,
    CASE WHEN n >= 4 THEN 'tenant' END, CASE n WHEN 5 THEN 'dead' END, 900, 'why'
FROM unnest('{2,2,2,2,5,1,3}'::int[]) WITH ORDINALITY AS s (state, n);
INSERT INTO skein_job_limits VALUES ('q', 'tenant', 1, 5000), ('q', 'forgotten', 1, 900);
INSERT INTO skein_jobs (queue, state, payload, priority, run_at, max_attempts, created_at, limit_key)
SELECT 's', 3, '1', 0, 900, 3, 900, 'tenant' FROM generate_series(1, 3);
INSERT INTO skein_job_limits (queue, key, slot_count, look_at) VALUES ('s', 'tenant', 5, 5000);
INSERT INTO skein_queue_settings VALUES ('s', 1, 5, 1, 1000000, 5);
INSERT INTO skein_key_settings VALUES ('s', 'tenant', 5);
INSERT INTO skein_jobs (id, queue, state, payload, priority, run_at, attempts, max_attempts, created_at,
    worker, leased_until, hold_reason, is_in_workflow)
SELECT n + 10, 'f', state, '1', 0, CASE state WHEN 1 THEN 5000 ELSE 900 END, 1, 3, 900,
    CASE state WHEN 2 THEN 'w' END, 2000, CASE state WHEN -1 THEN 'other_jobs' END, true
FROM unnest('{-1,2,2,1,5}'::int[]) WITH ORDINALITY AS s (state, n);
INSERT INTO skein_jobs (id, queue, state, payload, priority, run_at, max_attempts, created_at)
VALUES (19, 'swept', 0, '1', 0, 900, 3, 900);
INSERT INTO skein_sweeps VALUES ('swept', 1000), ('empty', 1000);
SELECT setval('skein_jobs_id_seq', 20);
INSERT INTO skein_steps VALUES (11, 1, 'jobs', 'j', 0, NULL, NULL, NULL, 1),
    (14, 1, 'signal', 'go', 0, NULL, NULL, NULL, 1);
INSERT INTO skein_dependencies SELECT 11, unnest('{12,13,15}'::int[]), 'f', true, true;
INSERT INTO skein_dependency_ends VALUES (11, 15, 1, 'why', 900, false);
INSERT INTO skein_review_requests (queue, job_id) VALUES ('f', 11);
INSERT INTO skein_signals VALUES ('go', '1', 0, 5000), ('old', '1', 0, 900);
INSERT INTO skein_signal_deliveries VALUES ('go', '1', 0, 5000);
INSERT INTO skein_job_keys VALUES ('q', 'forgotten', 0, NULL, 900);
INSERT INTO skein_job_results VALUES (100, '1', 900, 950);
INSERT INTO harel_transport_groups VALUES ('g', 'w', 2000), ('h', 'w', 2000), ('free', NULL, NULL);
INSERT INTO harel_transport_messages (group_id, event) VALUES ('g', '1'), ('h', '1'), ('free', '1');
INSERT INTO skein_locks VALUES ('l', 'w', 2000, 1);
INSERT INTO skein_rate_windows VALUES ('old', 0, 1);
INSERT INTO skein_paced_limits VALUES ('old', 0);
INSERT INTO skein_events (topic, id, payload, created_at) VALUES ('t', 1, '1', 900))sql";

/// Rows that no call is about, in each state and in front of the others where an index allows it.
constexpr const char* crowd = R"sql(
CREATE TEMPORARY TABLE crowd AS SELECT n, 'a' || n AS name FROM generate_series(1000, 21000) AS n;
INSERT INTO skein_jobs (id, queue, state, payload, priority, run_at, max_attempts, created_at,
    leased_until, kept_until, ended_at, limit_key)
SELECT -(n * 6 + state), 'q', state, '1', -1, 5000, 3, 900, 1300, 5000, 0,
    CASE WHEN state IN (1, 3) THEN 'tenant' END
FROM crowd, generate_series(0, 5) AS state;
INSERT INTO skein_job_limits SELECT 'q', name, 1, 5000 FROM crowd;
INSERT INTO skein_jobs (id, queue, state, payload, priority, run_at, max_attempts, created_at,
    limit_key)
SELECT -(n * 6 + state) - 1000000, 's', state, '1', -1, 900, 3, 900, name
FROM crowd, unnest('{0,3}'::int[]) AS state;
INSERT INTO skein_job_limits (queue, key, slot_count, look_at)
SELECT 's', name, 1, 5000 FROM crowd;
INSERT INTO skein_sweeps SELECT name, 1000 FROM crowd;
INSERT INTO skein_paused_queues SELECT name FROM crowd;
INSERT INTO skein_queue_settings SELECT name, 1 FROM crowd;
INSERT INTO skein_key_settings SELECT 's', name, 1 FROM crowd;
INSERT INTO skein_job_keys SELECT 'q', name, 0, NULL, 5000 FROM crowd;
INSERT INTO skein_job_results SELECT -n, '1', 0, 5000 FROM crowd;
INSERT INTO skein_steps SELECT -n, 1, 'signal', name, 0 FROM crowd;
INSERT INTO skein_dependencies SELECT side * n, side * n, 'a', true, true
FROM crowd, unnest('{-1,1}'::int[]) AS side;
INSERT INTO skein_dependency_ends SELECT job_id, job_id, 1, NULL, 0, true FROM skein_dependencies
WHERE queue = 'a';
INSERT INTO skein_review_requests (queue, job_id) SELECT name, -n FROM crowd;
INSERT INTO skein_signals SELECT name, '1', 0, 5000 FROM crowd;
INSERT INTO skein_watermarks (list) SELECT name FROM crowd;
INSERT INTO skein_watermark_requests (list, generation, range) SELECT name, 0, '(,)' FROM crowd;
INSERT INTO skein_slot_requests (queue, key, is_for_claims) SELECT name, name, true FROM crowd;
INSERT INTO harel_transport_groups SELECT name, 'w', 5000 FROM crowd;
INSERT INTO harel_transport_messages (seq, group_id, event) SELECT -n, name, '1' FROM crowd;
INSERT INTO skein_locks SELECT name, 'w', 5000, 1 FROM crowd;
INSERT INTO skein_rate_windows SELECT name, 1000, 1 FROM crowd;
INSERT INTO skein_paced_limits SELECT name, 5000000000 FROM crowd;
INSERT INTO skein_events (topic, id, payload, created_at) SELECT 'a', n, '1', 900 FROM crowd)sql";

/// These also run in sessions of users, which plan as they like.
constexpr std::array calls_in_transactions{
    "_skein_enqueue_batch(1000, '{q}', '{1}', '{0}', '{}', '{}', '{3}', '{}', '{}', '{key}', "
    "'{true}',"
    " '{}', '{skip}', '{tenant}', '{1}')",
    "_skein_finish(1000, '{1,4}', '{w,w}', '{1,1}', '{ack,ack}', '{}', '{}', '{}', '{}', '{}',"
    " '{}', '{}', '{}', '{}', '{}')",
    "_skein_finish(1000, '{1,2,3}', '{w,w,w}', '{1,1,1}', '{ack,retry,fail}', '{0,5,0}', '{}',"
    " '{}', '{}', '{}', '{}', '{1}', '{60}', '{}', '{}')",
    "_skein_finish(1000, '{1}', '{w}', '{1}', '{extend}', '{60}', '{}', '{}', '{}', '{}', '{}',"
    " '{}', '{}', '{}', '{}')",
    "_skein_harel_finish(1000, '{1}', '{g}', '{w}', '{extend}', '{60}', '{}', '{}', '{}', '{}',"
    " '{}', '{}', '{}')",
    "_skein_change('q', 6, 1000, '2', NULL, 1005)",
    "_skein_cancel('q', '{6}', 1000)",
    "_skein_redrive(1000, 'q', 5, NULL)",
    "_skein_finish(1000, '{12}', '{w}', '{1}', '{ack}', '{}', '{}', '{}', '{}', '{}', '{}', '{}',"
    " '{}', '{}', '{}')",
    "_skein_enqueue_batch(1000, '{f}', '{1}', '{0}', '{}', '{}', '{3}', '{}', '{}', '{}', '{}',"
    " '{}', '{}', '{}', '{}', after_numbers => '{1,1,1}', after_ids => '{12,15,16}')",
    ("_skein_save_steps(1000, '{12,12}', '{w,w}', '{1,1}', '{1,1}', '{children,children}',"
     " '{c,c}', '{v,v}', '{0,0}', '{}', '{f,t}', '{1}', '{13}', '{t}')"),
    "_skein_send_signal(1000, 'new', '1', 60)",
    "_skein_send_signals(1000, '{new,go,old}', '{1,1,1}', '{60,60,60}')",
    "_skein_change('f', 11, 1000, '2', NULL, NULL, starts_over => true)",
    "_skein_pass_on_result(13, '1')",
    "_skein_cancel('f', '{11}', 1000)",
    "_skein_redrive(1000, 'f', 15, NULL)",
    "_skein_serve_all_reviews('f', 1000, 500)",
    "_skein_harel_publish(NULL, '{g}', '{1}', '{0}', '{}', '{true}', '{}')",
    "_skein_harel_finish(1000, '{1,2}', '{g,h}', '{w,w}', '{ack,release}', '{}', '{false,true}',"
    " '{}', '{}', '{}', '{}', '{}', '{}')",
    "_skein_harel_finish(1000, '{1,2}', '{g,h}', '{w,w}', '{shelve,shelve}', '{}', '{}', '{}',"
    " '{}', '{1,1}', '{}', '{q,q}', '{why,why}')",
    "_skein_harel_finish(1000, '{1}', '{g}', '{w}', '{extend}', '{0}', '{true}', '{}', '{}', '{}',"
    " '{}', '{}', '{}')",
    "skein_ack_message('harel/1/w')",
    "skein_ack_batch('harel/1/w', '[1,3]')",
    "skein_nack_batch('harel/1/w', '[1,3]')",
    "_skein_harel_publish_once(NULL, '{new}', '{1}', '{0}', '{}', '{false}', '{}', '{key}', '{9}')",
    "_skein_renew_locks(1000, '{l}', '{w}', '{60}')",
    "_skein_take_in_window(1000, 'r', 5, 10, 1)",
    "_skein_take_paced(1000, 'r', 5, 10, 1)",
};

constexpr std::array other_calls{
    "_skein_claim_jobs(1000, '{q}', '{300}', '{1}', '{1}', '{w}')",
    "_skein_claim_jobs(1000, '{s}', '{300}', '{1}', '{2}', '{w,w}')",
    "_skein_claim_jobs(1000, '{f}', '{300}', '{1}', '{1}', '{w}')",
    "_skein_claim_jobs(1000, '{q,s,f}', '{300,300,300}', '{1,2,3}', '{1,1,1}', '{w,w,w}')",
    "_skein_claim_jobs(1000, '{swept,empty}', '{9,9}', '{1,2}', '{1,1}', '{w,w}', '{}', '{0,0}')",
    "_skein_claim_plain_jobs(1000, 'swept', '{w,w}', '{300,300}')",
    "_skein_poll_wait(1000, 12, 'w', 1, 1, 'signal', 'go', NULL)",
    "_skein_await_jobs(1000, 12, 'w', 1, 1, 'j', NULL, '{15,16}')",
    "_skein_end_wait(1000, 11)",
    "_skein_replace_signal(1000, 'go', '1', 60)",
    "_skein_suspend(1000, 11, 1, 1)",
    "_skein_set_key_settings(1000, 's', 'tenant', 2)",
    "_skein_remove_dead_letters('{5}')",
    "_skein_find_end(1000, 1)",
    "_skein_first_claimable_second('q', 1000)",
    "_skein_first_claimable_second('f', 1000)",
    "_skein_first_lapse('q', 1000, false)",
    "_skein_harel_claim(0, NULL, false, 1000, '{w}', '{300}')",
    "_skein_harel_claim_batches(0, NULL, false, 1000, '{w}', '{300}', '{3}')",
    "_skein_prune_rate_limits(1000, 500)",
    "_skein_prune_events('t', 0, 1, NULL, false)",
};

int with_deeper_indexes(int pages)
{
    return 2 * pages + 25;
}

struct belief {
    const char* name;
    const char* statement; ///< for each table, whose name replaces %s
};

class PostgresPlans : public support::page_count_fixture,
                      public ::testing::WithParamInterface<belief> {
protected:
    PostgresPlans()
    {
        other_.sql("CREATE SCHEMA \"" + schema_ + "\"; SET search_path TO \"" + schema_ + "\";" +
                   postgres::schema_text());
        other_.sql(few_rows);
    }

    void for_each_table(const std::string& statement) const
    {
        other_.sql("DO $$ DECLARE name TEXT; BEGIN FOR name IN SELECT tablename FROM pg_tables"
                   " WHERE schemaname = current_schema() LOOP EXECUTE format($s$" +
                   statement + "$s$, name); END LOOP; END $$");
    }
};

TEST_P(PostgresPlans, PageReadsStayBoundedWhenTheTablesGrow)
{
    for_each_table(GetParam().statement);
    const support::page_counter of_skein(server(), schema_);
    const support::page_counter of_user(server(), schema_, "");
    std::vector<std::tuple<const support::page_counter*, const char*, int>> before;
    for (const char* const calls_in_transaction : calls_in_transactions) {
        before.emplace_back(&of_user, calls_in_transaction, of_user.of(calls_in_transaction));
    }
    for (const char* const other_call : other_calls) {
        before.emplace_back(&of_skein, other_call, of_skein.of(other_call));
    }
    other_.sql(crowd);
    for (const auto& [session, call, pages] : before) {
        EXPECT_LT(session->of(call), with_deeper_indexes(pages)) << call;
    }
    // New plans know the size of the tables, but nothing of their new rows.
    of_skein.plan_again();
    of_user.plan_again();
    for (const auto& [session, call, pages] : before) {
        EXPECT_LT(session->of(call), with_deeper_indexes(pages)) << "planned again: " << call;
    }
}

INSTANTIATE_TEST_SUITE_P(OfTables, PostgresPlans,
                         ::testing::Values(belief{"ThatAreNew", "SELECT '%s'"},
                                           belief{"ThatAreSmall", "ANALYZE %s"},
                                           belief{"ThatWereDrained",
                                                  "UPDATE pg_class SET relpages = 1, reltuples = 0"
                                                  " WHERE oid = '%s'::regclass"}),
                         [](const auto& test_info) { return test_info.param.name; });

} // namespace
