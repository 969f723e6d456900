#include "support/postgres/service_storage.hpp"

#include "support/postgres/guide_sql.hpp"
#include "support/postgres_storage.hpp"

#include <skein/postgres/schema_text.hpp>

#include <libpq-fe.h>

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

namespace skein::support {

namespace {

// Each entry of these lists is a part of the full names of tests.

/// These get an empty schema, as its owner.
constexpr auto tests_of_the_owner = std::to_array<std::string_view>({
    // They create or change tables.
    "ForeignTransport.",
    "OwnSql.",
    "RefusedHeartbeat.",
    // They create transports with other prefixes.
    "CallForms.",
    "Delivery.TransportsAreIndependent",
    "Inventory.HasEachTransportAndWhatWasPublished",
    "LoopWorker.IsOneForEachTransport",
    "MessageWaiting.WaitsOnTwoTransportsAreIndependent",
    "ObservedMessages.AreReportedWhenTheyArePublished",
    "TransportPrefix.",
    "CancelledWait/Message.LosesNothingAtAnyCancellationPoint",
    "CancelledWait/Message.TakesNothingWhenCancelledAtItsTimeout",
    "CancelledExclusiveWait/Message.PassesItsWakeUpToTheNextWaiterAtAnyCancellationPoint",
    "RacingWait/Message.LosesNothingToATimer",
    // They are about a database without tables.
    "NoTables",
    "ANewDatabase",
    "StreamHeaders.ReachAnotherDatabaseThatHasSeenTheFileWithoutTheirTable",
    "StreamWaiting.MayBeginBeforeThereAreTables",
});

/// These name their schema in the options, since `check` would report the second installation.
constexpr auto tests_that_name_the_schema = std::to_array<std::string_view>({
    "Check.",
    "Thresholds.",
});

// All test programs on a server share the role and the second installation.
constexpr const char* service_role = "service";
constexpr const char* bystander = "bystander";

// An installation takes longer to create than most tests take to run, so it serves one after the
// other. Its role cannot change more than this restores. Tables with triggers are emptied first,
// because deleting events and notifications records their last ids in other tables.
constexpr const char* empty_installation = R"sql(
DO $$
DECLARE
    item RECORD;
BEGIN
    FOR item IN SELECT c.oid::regclass AS name, c.relkind FROM pg_depend d
        JOIN pg_class c ON d.classid = 'pg_class'::regclass AND c.oid = d.objid
        WHERE d.refclassid = 'pg_namespace'::regclass
            AND d.refobjid = quote_ident(current_schema())::regnamespace
            AND c.relkind IN ('r', 'S') AND c.relname NOT IN ('skein_parts', 'skein_wake_secret')
        ORDER BY c.relhastriggers DESC, c.relname
    LOOP
        EXECUTE format(CASE item.relkind WHEN 'r' THEN 'DELETE FROM %s'
            ELSE 'SELECT setval(%L, 1, false)' END, item.name);
    END LOOP;
END $$)sql";

// Rids empty tables of their dead rows and statistics, on which the plans of queries depend.
constexpr const char* renew_tables = R"sql(
DO $$
DECLARE
    item regclass;
BEGIN
    FOR item IN SELECT oid FROM pg_class
        WHERE relnamespace = quote_ident(current_schema())::regnamespace
            AND relkind = 'r' AND relname NOT IN ('skein_parts', 'skein_wake_secret')
    LOOP
        CONTINUE WHEN pg_relation_size(item) = 0;
        EXECUTE format('TRUNCATE %s CASCADE', item);
        DELETE FROM pg_statistic WHERE starelid = item
            OR starelid IN (SELECT indexrelid FROM pg_index WHERE indrelid = item);
    END LOOP;
END $$)sql";

constexpr const char* fill_bystander = R"sql(
SELECT skein_enqueue('q', '"bystander"'), skein_publish_message('g', 'bystander'),
    skein_publish_event('t', '"bystander"'), skein_notify('c', '"bystander"'))sql";

// Returns a query for the versions of all definitions and rows, and the values of all sequences.
constexpr const char* make_contents_query = R"sql(
WITH relations AS (SELECT * FROM pg_class WHERE relnamespace = 'bystander'::regnamespace)
SELECT $$SELECT string_agg(line, E'\n' ORDER BY line) FROM (
    SELECT concat_ws(' ', relname, xmin) FROM pg_class WHERE relnamespace = 'bystander'::regnamespace
    UNION ALL
    SELECT concat_ws(' ', proname, xmin) FROM pg_proc WHERE pronamespace = 'bystander'::regnamespace
    UNION ALL $$ || string_agg(format(CASE relkind
        WHEN 'r' THEN $$SELECT concat_ws(' ', %1$L, xmin, xmax, t) FROM bystander.%1$I t$$
        ELSE $$SELECT concat_ws(' ', %1$L, last_value, is_called) FROM bystander.%1$I$$ END, relname),
    ' UNION ALL ') || ') AS contents (line)'
FROM relations WHERE relkind IN ('r', 'S'))sql";

bool is_current_test_among(std::span<const std::string_view> parts)
{
    const ::testing::TestInfo* const test = ::testing::UnitTest::GetInstance()->current_test_info();
    const std::string name =
        test != nullptr ? std::string(test->test_suite_name()) + '.' + test->name() : "";
    return std::ranges::any_of(
        parts, [&](std::string_view part) { return name.find(part) != std::string::npos; });
}

/// The installations of this process. It leaves the first one on the server for a later process.
class installation_pool {
public:
    /// Returns the schema of an empty installation, which is taken until `release_all`.
    std::string take()
    {
        const std::lock_guard lock(mutex_);
        if (owner_ == nullptr) {
            connect();
        }
        if (taken_ == schemas_.size()) {
            schemas_.push_back(adopt_or_install());
        } else {
            clear(schemas_[taken_]);
        }
        return schemas_[taken_++];
    }

    void release_all()
    {
        const std::lock_guard lock(mutex_);
        taken_ = 0;
    }

    void check_bystander_and_leave()
    {
        const std::lock_guard lock(mutex_);
        if (owner_ == nullptr) {
            return;
        }
        EXPECT_EQ(sql(sql(make_contents_query)), bystander_contents_)
            << "a test has changed the second installation of its search path";
        for (; schemas_.size() > 1; schemas_.pop_back()) {
            end_sessions(schemas_.back());
            sql("DROP SCHEMA \"" + schemas_.back() + "\" CASCADE");
        }
        schemas_.clear();
        owner_.reset();
    }

private:
    static std::string install(const std::string& schema)
    {
        return "CREATE SCHEMA " + schema + "; SET search_path = " + schema + ';' +
               postgres::schema_text() + guide_sql("grants.sql", schema, service_role);
    }

    /// Returns a name that no other process uses for as long as this one is connected.
    std::string reserve_name()
    {
        // A server may outlive a change of the schema. The capital letter needs quotes.
        const std::size_t version = std::hash<std::string>()(install(bystander)) % 1'000'000'000;
        const std::string prefix =
            "Service_" + std::to_string(version) + '_' + std::to_string(taken_) + '_';
        for (int number = 0;; ++number) {
            std::string name = prefix + std::to_string(number);
            if (sql("SELECT pg_try_advisory_lock(hashtext('reserved " + name + "'))") == "t") {
                return name;
            }
        }
    }

    std::string adopt_or_install()
    {
        std::string schema = reserve_name();
        if (sql("SELECT count(*) FROM pg_namespace WHERE nspname = '" + schema + "'") == "0") {
            sql(install('"' + schema + '"'));
        } else {
            clear(schema);
            sql(renew_tables);
        }
        return schema;
    }

    void clear(const std::string& schema)
    {
        end_sessions(schema);
        sql("SET search_path = \"" + schema + "\";" + empty_installation);
    }

    void connect()
    {
        owner_.reset(PQconnectdb(postgres_connection().c_str()));
        sql("SET client_min_messages = error; BEGIN; SELECT "
            "pg_advisory_xact_lock(hashtext('bystander'))");
        if (sql("SELECT count(*) FROM pg_namespace WHERE nspname = 'bystander'") == "0") {
            sql(std::string("CREATE ROLE ") + service_role + " LOGIN;" + install(bystander) +
                fill_bystander);
        }
        sql("COMMIT");
        bystander_contents_ = sql(sql(make_contents_query));
    }

    /// The server may still be running a call of a database that is closed.
    void end_sessions(const std::string& schema)
    {
        while (sql("SELECT count(pg_terminate_backend(pid)) FROM pg_stat_get_activity(NULL)"
                   " WHERE application_name = '" +
                   schema + "'") != "0") {
            std::this_thread::sleep_for(std::chrono::milliseconds(1));
        }
    }

    /// Returns the first value of the last statement.
    std::string sql(const std::string& statements)
    {
        const std::unique_ptr<PGresult, decltype(&PQclear)> result(
            PQexec(owner_.get(), statements.c_str()), PQclear);
        if (PQresultStatus(result.get()) == PGRES_FATAL_ERROR) {
            throw std::runtime_error(PQerrorMessage(owner_.get()));
        }
        return PQntuples(result.get()) > 0 ? PQgetvalue(result.get(), 0, 0) : "";
    }

    std::mutex mutex_;
    std::unique_ptr<PGconn, decltype(&PQfinish)> owner_{nullptr, PQfinish};
    std::string bystander_contents_;
    std::vector<std::string> schemas_;
    std::size_t taken_ = 0; ///< how many of them the current test has
};

installation_pool installations;

class release_after_test final : public ::testing::EmptyTestEventListener {
    void OnTestEnd(const ::testing::TestInfo& /*test*/) override { installations.release_all(); }
};

class check_after_all_tests final : public ::testing::Environment {
    void TearDown() override { installations.check_bystander_and_leave(); }
};

/// Leaves out the warning about the second installation.
log_function without_bystander(log_function log)
{
    if (!log) {
        return log;
    }
    return [log = std::move(log)](log_level level, std::string_view text) {
        if (text.find("ignores the one in \"bystander\"") == std::string_view::npos) {
            log(level, text);
        }
    };
}

test_storage service_storage()
{
    if (is_current_test_among(tests_of_the_owner)) {
        return postgres_storage();
    }
    const std::string schema = installations.take();
    const std::string named_schema =
        is_current_test_among(tests_that_name_the_schema) ? schema : "";
    const std::string connection = postgres_connection() + " user=" + service_role +
                                   " application_name=" + schema + " options=-csearch_path=\"" +
                                   schema + "\"," + bystander;
    return test_storage([connection, named_schema](const asio::any_io_executor* executor,
                                                   database_options options) {
        options.postgres.schema = named_schema;
        allow_slow_server(options);
        options.log = without_bystander(std::move(options.log));
        return executor != nullptr ? postgres::open(*executor, connection, std::move(options))
                                   : postgres::open(connection, std::move(options));
    });
}

} // namespace

void use_service_storages()
{
    test_storage::make_on_server = service_storage;
    ::testing::UnitTest::GetInstance()->listeners().Append(new release_after_test);
    ::testing::AddGlobalTestEnvironment(new check_after_all_tests);
}

} // namespace skein::support
