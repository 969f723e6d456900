// A user's own statements, in a transaction and in a read.

#include "support/manual_fixture.hpp"
#include "support/refusal.hpp"
#include "support/refused_verbs.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <vector>

namespace {

using namespace skein;

static_assert(!std::convertible_to<char, sql_value>);
static_assert(!std::convertible_to<std::nullptr_t, sql_value>);
static_assert(!std::convertible_to<const int*, sql_value>);

class OwnSql : public support::manual_fixture {
protected:
    using byte_vector = std::vector<std::byte>;

    OwnSql()
    {
        db_.run(db_.database().queue("q").enqueue("1")); // creates the schema on a server
        write("CREATE TABLE orders (id BIGINT PRIMARY KEY, customer TEXT, total DOUBLE PRECISION,"
              " is_paid BOOLEAN, scan BYTEA, price NUMERIC(8, 2))");
    }

    void in_transaction(const std::function<void(transaction&)>& work)
    {
        db_.run(db_.database().transaction(work));
    }

    sql_result write(const std::string& text, const std::vector<sql_value>& values = {})
    {
        sql_result result;
        in_transaction([&](transaction& tx) { result = tx.execute(text, values); });
        return result;
    }

    sql_result read(const std::string& text, const std::vector<sql_value>& values = {})
    {
        const auto look = [&](read_transaction& tx) { return tx.execute(text, values); };
        return db_.run(db_.database().read(look));
    }

    /// Expects a refusal that fails the transaction, and the same refusal in a read.
    void expect_misuse(const char* said, const std::string& text,
                       const std::vector<sql_value>& values = {})
    {
        SCOPED_TRACE(text);
        support::expect_refused_in(db_, said,
                                   {
                                       [&](transaction& tx) { tx.execute(text, values); },
                                   });
        support::expect_refused(said, [&] { read(text, values); });
    }

    const bool is_file_ = db_.database().engine() == engine_kind::sqlite;
};

TEST_F(OwnSql, StoresAndReturnsValuesOfAllTypes)
{
    const std::int64_t least = std::numeric_limits<std::int64_t>::min();
    const std::string hostile = "Zoë\\'); DROP TABLE orders; -- $1";
    const byte_vector scan{std::byte{0}, std::byte{0xFF}, std::byte{'\\'}};
    in_transaction([&](transaction& tx) {
        tx.execute("INSERT INTO orders VALUES ($1, $2, $3, $4, $5, $6)", least, hostile, 1.0 / 3,
                   true, scan, std::optional(2.5F));
    });
    const sql_row order = read("SELECT * FROM orders WHERE is_paid").one();
    EXPECT_EQ(order.get<std::int64_t>(0), least);
    EXPECT_EQ(order.get<std::string>("Customer"), hostile);
    EXPECT_EQ(order.get<double>("total"), 1.0 / 3);
    EXPECT_TRUE(order.get<bool>("is_paid"));
    EXPECT_TRUE(order.get<byte_vector>("scan") == scan);
    EXPECT_EQ(order.get<std::optional<double>>("price"), 2.5);
}

TEST_F(OwnSql, DistinguishesNullFromEmptyValues)
{
    write("INSERT INTO orders VALUES (1, $1, $2, $3, $4, $5)",
          {"", std::nullopt, false, byte_vector(), std::optional<int>()});
    const sql_row order = read("SELECT * FROM orders").one();
    EXPECT_EQ(order.get<std::string>("customer"), "");
    EXPECT_TRUE(order.get<byte_vector>("scan").empty());
    EXPECT_EQ(order.get<std::optional<bool>>("is_paid"), false);
    EXPECT_FALSE(order.get<std::optional<double>>("total"));
    EXPECT_FALSE(order.get<std::optional<int>>("price"));
    support::expect_refused("'total' holds NULL", [&] { return order.get<double>("total"); });
}

TEST_F(OwnSql, BindsPlaceholdersByNumber)
{
    const sql_row joined = read("SELECT $2 || $1 || $3 || $2", {"a", "b", "c"}).one();
    EXPECT_EQ(joined.get<std::string>(0), "bacb");
}

TEST_F(OwnSql, IgnoresPlaceholdersAndSemicolonsInQuotesAndComments)
{
    const sql_row found =
        read("; SELECT 'it''s; $2\\' || $1 AS \"$3;\", 1 AS a$4 /* ; $5 */; -- ; $6", {"!"}).one();
    EXPECT_EQ(found.get<std::string>("$3;"), "it's; $2\\!");
    const char* const in_dialect =
        is_file_
            ? "SELECT 1 AS [;$2], 2 AS `;$3` /* /* */, $1 AS v"
            : "SELECT $$;$2$$, $a$ $$; $3 $a$, E'''\\';$4' /* /* */ ;$5 */, (ARRAY[$1])[1] AS v";
    EXPECT_EQ(read(in_dialect, {"x"}).one().get<std::string>("v"), "x");
}

TEST_F(OwnSql, TakesTheBodyOfARoutineAsPartOfOneStatement)
{
    const std::string routine =
        is_file_
            ? "CREATE TRIGGER t AFTER INSERT ON orders BEGIN SELECT CASE 1 WHEN 1 THEN 2 END; END"
            : "CREATE FUNCTION f(INT) RETURNS INT BEGIN ATOMIC SELECT CASE $1 WHEN 1 THEN 2 END; "
              "END";
    expect_misuse("several statements", routine + "; SELECT 1");
    EXPECT_NO_THROW(write(routine));
}

TEST_F(OwnSql, CountsOnlyTheRowsThatTheStatementChanges)
{
    EXPECT_EQ(write("INSERT INTO orders (id) VALUES (1), (2), (3)").changed_rows(), 3U);
    EXPECT_EQ(write("WITH o AS (SELECT id FROM orders) SELECT id FROM o").changed_rows(), 0U);
    EXPECT_EQ(write("CREATE TABLE copied AS SELECT id FROM orders").changed_rows(), 0U);
    EXPECT_EQ(write("INSERT INTO orders (id) VALUES (1) ON CONFLICT DO NOTHING").changed_rows(),
              0U);
    EXPECT_EQ(write("UPDATE orders SET total = 1 WHERE id > $1", {1}).changed_rows(), 2U);
    const sql_result removed = write("WITH o AS (SELECT 1) DELETE FROM orders RETURNING id");
    EXPECT_EQ(removed.changed_rows(), 3U);
    std::vector<int> removed_ids;
    for (const sql_row& order : removed) {
        removed_ids.push_back(order.get<int>("id"));
    }
    EXPECT_THAT(removed_ids, ::testing::UnorderedElementsAre(1, 2, 3));
}

TEST_F(OwnSql, ReadsNumbersByTheirValue)
{
    const double endless = std::numeric_limits<double>::infinity();
    write("INSERT INTO orders (id, price, total) VALUES (1, 2, $1), (2, 2, 0)", {endless});
    const sql_row sums =
        read("SELECT sum(id), avg(id), sum(price), count(*) > 1, max(total) FROM orders").one();
    EXPECT_EQ(sums.get<std::size_t>(0), 3U);
    EXPECT_EQ(sums.get<double>(0), 3.0);
    EXPECT_EQ(sums.get<double>(1), 1.5);
    EXPECT_EQ(sums.get<int>(2), 4);
    EXPECT_EQ(sums.get<int>(3), 1);
    EXPECT_EQ(sums.get<double>(4), endless);
}

TEST_F(OwnSql, RefusesATypeThatCannotHoldTheValue)
{
    const sql_row found = read("SELECT '7' AS digit, 300, -1, 1.5, 1e30").one();
    support::expect_refused("'digit' holds a string", [&] { return found.get<int>(0); });
    support::expect_refused("a string", [&] { return found.get<byte_vector>(0); });
    support::expect_refused("an integer", [&] { return found.get<std::string>(1); });
    support::expect_refused("0 to 255", [&] { return found.get<std::uint8_t>(1); });
    support::expect_refused("0 to 1", [&] { return found.get<bool>(1); });
    support::expect_refused("holds -1", [&] { return found.get<std::size_t>(2); });
    support::expect_refused("a real number", [&] { return found.get<int>(3); });
    support::expect_refused("a real number", [&] { return found.get<std::int64_t>(4); });
}

TEST_F(OwnSql, RefusesAMissingOrAmbiguousColumnOrRow)
{
    const sql_row found = read("SELECT 1 AS a, 2 AS a").one();
    support::expect_refused("below 2", [&] { return found.get<int>(2); });
    support::expect_refused("name: 'b'", [&] { return found.get<int>("b"); });
    support::expect_refused("a, a", [&] { return found.get<int>("a"); });
    support::expect_refused("0 rows", [&] { return read("SELECT id FROM orders").one(); });
    support::expect_refused("2 rows", [&] { return read("VALUES (1), (2)").one(); });
}

TEST_F(OwnSql, RefusesValuesThatDoNotMatchThePlaceholders)
{
    expect_misuse("uses $2", "SELECT $1, $2", {1});
    expect_misuse("does not use $2", "SELECT $1", {1, 2});
    expect_misuse("does not use $1", "SELECT $2", {1, 2});
    expect_misuse("does not use $1", "SELECT ?", {1});
    EXPECT_THROW(write("SELECT $1, ?", {1}), error);
}

TEST_F(OwnSql, RefusesValuesThatAnEngineCannotStore)
{
    expect_misuse("NUL", "SELECT $1", {std::string(1, '\0')});
    expect_misuse("UTF-8", "SELECT $1", {"\xFF"});
    expect_misuse("NaN", "SELECT $1", {std::numeric_limits<double>::quiet_NaN()});
    support::expect_refused("2^63", [&] { write("SELECT $1", {std::uint64_t{1} << 63U}); });
}

TEST_F(OwnSql, RefusesAnythingButOneStatement)
{
    expect_misuse("several statements", "INSERT INTO orders (id) VALUES (1); COMMIT");
    expect_misuse("no statement", " ; -- nothing");
    expect_misuse("NUL", std::string("DELETE FROM orders") + '\0' + " WHERE id = 1");
}

TEST_F(OwnSql, RefusesTransactionControl)
{
    for (const char* const text :
         {"COMMIT", "  rollback", "; End", "-- a\n--b\r\nabort", "/* a */ BEGIN", "/**/SAVEPOINT a",
          "release a", "START TRANSACTION", "PREPARE TRANSACTION 'a'", "COPY orders FROM STDIN"}) {
        expect_misuse("begins with", text);
    }
}

TEST_F(OwnSql, RefusesAWriteInARead)
{
    for (const char* const text : {"INSERT INTO orders (id) VALUES (1)", "DROP TABLE orders",
                                   "WITH o AS (SELECT 1) DELETE FROM orders"}) {
        support::expect_refused("this is a read", [&] { read(text); });
        const auto look = [&](read_transaction& tx) { tx.execute(text); };
        support::expect_refused("this is a read", [&] { db_.run(db_.database().read_long(look)); });
    }
    EXPECT_THROW(read("SET TRANSACTION READ WRITE"), error);
    EXPECT_EQ(write("INSERT INTO orders (id) VALUES (1)").changed_rows(), 1U);
}

TEST_F(OwnSql, RollsBackRowsAndJobsWhenAStatementFails)
{
    const queue receipts = db_.database().queue("receipts");
    const auto work = [&](transaction& tx) {
        tx.execute("INSERT INTO orders (id) VALUES ($1)", 1);
        receipts.enqueue(tx, "1");
        tx.execute("INSERT INTO orders (id) VALUES ($1)", 1);
    };
    support::expect_refused(errc::storage_failure, "orders", [&] { in_transaction(work); });
    EXPECT_TRUE(read("SELECT id FROM orders").empty());
    EXPECT_EQ(db_.run(receipts.counts()).pending, 0U);
}

TEST_F(OwnSql, CommitsNothingAfterAFailedStatementEvenIfItsErrorIsCaught)
{
    for (const char* const refused :
         {"INSERT INTO orders (id) VALUES (1)", "SELECT * FROM nowhere", "UPDATE orders SET"}) {
        const auto work = [&](transaction& tx) {
            tx.execute("INSERT INTO orders (id) VALUES (1)");
            EXPECT_THROW(tx.execute(refused), error);
        };
        EXPECT_THROW(in_transaction(work), error) << refused;
        EXPECT_TRUE(read("SELECT id FROM orders").empty()) << refused;
    }
}

TEST_F(OwnSql, CommitsAfterADuplicateThatItsStatementExpects)
{
    in_transaction([](transaction& tx) {
        for (int count = 0; count != 2; ++count) {
            tx.execute("INSERT INTO orders (id) VALUES (1) ON CONFLICT DO NOTHING");
        }
    });
    EXPECT_EQ(read("SELECT id FROM orders").size(), 1U);
}

} // namespace
