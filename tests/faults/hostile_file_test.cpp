#include "support/effort.hpp"
#include "support/plain_connection.hpp"
#include "support/refusal.hpp"
#include "support/temporary_directory.hpp"

#include <skein/skein.hpp>
#include <skein/testing/drain.hpp>

#include <SQLiteCpp/Database.h>
#include <gtest/gtest.h>
#include <sqlite3.h>

#include <endian.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <random>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using skein::sync_wait;
using skein::support::plain_connection;

constexpr std::size_t page_size = 4096;

int refusals = 0;

/// Calls a function that may be refused, but only with the library's own errors.
template <class Work>
void try_to(Work work)
{
    try {
        work();
    } catch (const skein::error& refusal) {
        ++refusals;
        EXPECT_NE(refusal.code(), skein::errc::invalid_argument) << refusal.what();
    }
}

void use_jobs(const skein::database& db)
{
    const skein::headers about{{"from", "ann"}};
    const skein::queue queue = db.queue("q");
    try_to([&] { sync_wait(queue.replace_settings({.keep_finished = 60s})); });
    try_to([&] { sync_wait(queue.enqueue("1", {.headers = about})); });
    try_to([&] { sync_wait(queue.enqueue("2", {.unique = {.key = "u", .period = 60s}})); });
    try_to([&] { sync_wait(queue.enqueue("3", {.concurrency = {.key = "l", .limit = 2}})); });
    try_to([&] { sync_wait(queue.enqueue("4", {.due = 60s, .expires_in = 90s})); });
    try_to([&] {
        if (std::optional<skein::job> held = sync_wait(queue.try_claim())) {
            static_cast<void>(sync_wait(held->save_checkpoint("{}")));
            static_cast<void>(sync_wait(held->ack()));
        }
    });
    try_to([&] {
        if (std::optional<skein::job> held = sync_wait(queue.try_claim())) {
            static_cast<void>(sync_wait(held->fail("why")));
        }
    });
    try_to([&] { static_cast<void>(sync_wait(queue.list())); });
    try_to([&] { static_cast<void>(sync_wait(queue.dead_letters().list())); });
    try_to([&] { static_cast<void>(sync_wait(queue.counts())); });
    try_to([&] { sync_wait(db.results().save(1, "{}")); });
}

void use_everything_else(const skein::database& db)
{
    const skein::transport orders = db.transport();
    try_to([&] { sync_wait(orders.publish("a", "1")); });
    try_to([&] { sync_wait(orders.publish("b", "2", {.priority = 2, .routing_key = "k"})); });
    try_to([&] {
        if (std::optional<skein::message> held = sync_wait(orders.try_claim())) {
            static_cast<void>(sync_wait(held->nack(60s)));
        }
    });
    try_to([&] { static_cast<void>(sync_wait(orders.groups())); });
    try_to([&] { sync_wait(db.stream("s").publish("1")); });
    try_to([&] {
        skein::consumer reader = sync_wait(db.stream("s").consumer("c"));
        static_cast<void>(sync_wait(reader.try_next()));
    });
    try_to([&] { sync_wait(db.channel("c").notify("1")); });
    try_to([&] { sync_wait(db.scheduler().add("n", "q", "0 0 * * *", "1")); });
    try_to([&] { static_cast<void>(sync_wait(db.scheduler().list())); });
    try_to([&] { static_cast<void>(sync_wait(db.lock("l").try_acquire())); });
    try_to([&] {
        static_cast<void>(sync_wait(db.rate_limit("r", skein::fixed_window(9, 60s)).try_take()));
    });
    try_to([&] { static_cast<void>(sync_wait(db.inspect())); });
    try_to([&] { static_cast<void>(sync_wait(db.check())); });
}

asio::awaitable<void> do_nothing(std::string_view /*payload*/)
{
    co_return;
}

/// These go on until nothing is left, so each shows a row that comes back forever.
void work_off(const skein::database& db)
{
    try_to([&] { static_cast<void>(sync_wait(skein::testing::drain(db.queue("q"), do_nothing))); });
    try_to(
        [&] { static_cast<void>(sync_wait(skein::testing::drain(db.transport(), do_nothing))); });
    try_to([&] { static_cast<void>(sync_wait(db.maintain_once())); });
}

skein::database open_quickly(const std::filesystem::path& path)
{
    return skein::database(path, {.durability = skein::durability::off});
}

void fill(const skein::database& db)
{
    use_jobs(db);
    use_everything_else(db);
}

std::string bytes_of(const std::filesystem::path& path)
{
    std::ifstream file(path, std::ios::binary);
    return {std::istreambuf_iterator<char>(file), {}};
}

std::vector<std::string> tables_of(const plain_connection& file)
{
    return file.sql(
        "SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite%'");
}

/// Returns, whatever the file contains.
void use(const std::filesystem::path& path)
{
    try_to([&] {
        const skein::database db = open_quickly(path);
        fill(db);
        work_off(db);
    });
}

class HostileFile : public ::testing::Test {
protected:
    HostileFile()
    {
        fill(open_quickly(path_));
        sound_ = bytes_of(path_);
    }

    [[nodiscard]] std::size_t pages() const { return sound_.size() / page_size; }

    /// Uses a copy of the file that `change(bytes)` has damaged.
    template <class Change>
    void use_damaged(Change change)
    {
        std::string bytes = sound_;
        change(bytes);
        const std::filesystem::path path = directory_ / "damaged.db";
        std::ofstream(path, std::ios::binary) << bytes;
        use(path);
        for (const char* const ending : {"", "-wal", "-shm"}) {
            std::filesystem::remove(path.string() + ending);
        }
    }

    /// `tables`: a pattern of LIKE.
    skein::database open_with_destroyed(const std::string& tables)
    {
        for (const std::string& root : plain_connection(path_).sql(
                 "SELECT rootpage FROM sqlite_schema WHERE rootpage > 0 AND tbl_name LIKE '" +
                 tables + "'")) {
            sound_.replace((std::stoul(root) - 1) * page_size, page_size, page_size, '\0');
        }
        std::ofstream(path_, std::ios::binary) << sound_;
        return open_quickly(path_);
    }

    skein::support::temporary_directory directory_;
    const std::filesystem::path path_ = directory_ / "sound.db";
    std::string sound_;
};

/// A sweep tries every third place; with more effort, all.
std::size_t sweep_stride()
{
    return skein::support::effort(1) == 1 ? 3 : 1;
}

TEST_F(HostileFile, MayLackAnyPage)
{
    for (std::size_t page = 0; page < pages(); page += sweep_stride()) {
        SCOPED_TRACE(page);
        use_damaged([&](std::string& bytes) {
            bytes.replace(page * page_size, page_size, page_size, '\0');
        });
    }
}

TEST_F(HostileFile, MayHaveBitsFlippedInAnyPage)
{
    std::mt19937 random(7);
    for (std::size_t round = 0; round < pages() * skein::support::effort(1);
         round += sweep_stride()) {
        SCOPED_TRACE(round);
        const std::size_t page = round % pages();
        use_damaged([&](std::string& bytes) {
            for (int iteration = 0; iteration < 40; ++iteration) {
                bytes[page * page_size + random() % page_size] ^=
                    static_cast<char>(1 + random() % 255);
            }
        });
    }
}

TEST_F(HostileFile, MayHaveAnyTwoPagesSwapped)
{
    for (std::size_t page = 1; page < pages(); page += sweep_stride()) {
        SCOPED_TRACE(page);
        use_damaged([&](std::string& bytes) {
            const std::size_t other = 1 + (page * 7) % (pages() - 1);
            std::swap_ranges(bytes.begin() + static_cast<std::ptrdiff_t>(page * page_size),
                             bytes.begin() + static_cast<std::ptrdiff_t>((page + 1) * page_size),
                             bytes.begin() + static_cast<std::ptrdiff_t>(other * page_size));
        });
    }
}

TEST_F(HostileFile, MayEndAtAnyPage)
{
    for (std::size_t page = 0; page < pages(); ++page) {
        SCOPED_TRACE(page);
        use_damaged([&](std::string& bytes) { bytes.resize(page * page_size + page % 2 * 100); });
    }
}

/// Replaces each table of the file in turn by what `make(name)` creates.
template <class Make>
void replace_each_table(const std::filesystem::path& path, Make make)
{
    const plain_connection file(path);
    const std::vector<std::string> tables = tables_of(file);
    EXPECT_GT(tables.size(), 10U);
    for (const std::string& name : tables) {
        SCOPED_TRACE(name);
        const std::filesystem::path copy = path.string() + '.' + name;
        file.sql("VACUUM INTO '" + copy.string() + "'");
        {
            const plain_connection changed(copy);
            changed.sql("DROP TABLE " + name);
            changed.sql(make(name));
        }
        use(copy);
    }
}

TEST_F(HostileFile, MayHaveAViewInPlaceOfAnyTable)
{
    replace_each_table(path_, [](const std::string& name) {
        return "CREATE VIEW " + name + " AS SELECT 1 AS id, 'q' AS queue";
    });
}

TEST_F(HostileFile, MayHaveOtherColumnsInAnyTable)
{
    replace_each_table(path_, [](const std::string& name) {
        return "CREATE TABLE " + name + " (id TEXT, payload REAL, surprise BLOB)";
    });
}

/// Neither constraints nor triggers keep the file sound.
void run_unchecked(const std::filesystem::path& path, const std::string& change)
{
    SQLite::Database file(path.string(), SQLite::OPEN_READWRITE);
    sqlite3_db_config(file.getHandle(), SQLITE_DBCONFIG_ENABLE_TRIGGER, 0, nullptr);
    file.exec("PRAGMA synchronous = off; PRAGMA ignore_check_constraints = on;" + change);
}

TEST_F(HostileFile, MayHaveOddValuesInEveryColumn)
{
    constexpr std::array values{
        "x'00ff'", "'text'", "9223372036854775807", "-9223372036854775808", "1e999",
        "-0.5",    "NULL"};
    const plain_connection file(path_);
    const std::vector<std::string> changes =
        file.sql("SELECT 'UPDATE OR IGNORE ' || m.name || ' SET ' || c.name || ' = '"
                 " FROM sqlite_schema m, pragma_table_info(m.name) c"
                 " WHERE m.type = 'table' AND m.name NOT LIKE 'sqlite%' AND c.pk = 0");
    const std::size_t rounds = std::min<std::size_t>(values.size(), skein::support::effort(1));
    for (std::size_t index = 0; index < rounds * changes.size(); index += sweep_stride()) {
        const std::string change = changes[index / rounds] + values[index % values.size()];
        SCOPED_TRACE(change);
        const std::filesystem::path copy = directory_ / "odd.db";
        std::ofstream(copy, std::ios::binary) << sound_;
        run_unchecked(copy, change);
        use(copy);
    }
}

TEST_F(HostileFile, MayHaveManyRowsInEveryTable)
{
    const std::string rows = std::to_string(skein::support::effort(10'000));
    const plain_connection file(path_);
    for (const std::string& table : tables_of(file)) {
        const std::vector<std::string> values = file.sql(
            "SELECT group_concat(CASE WHEN pk THEN 'n' WHEN name = 'queue' THEN '''q'''"
            " WHEN name = 'topic' THEN '''s''' WHEN name = 'state' THEN '''pending''' ELSE 'n' END)"
            " FROM pragma_table_info('" +
            table + "')");
        run_unchecked(
            path_,
            "WITH RECURSIVE crowd (n) AS (VALUES (100) UNION ALL SELECT n + 1 FROM crowd LIMIT " +
                rows + ") INSERT OR IGNORE INTO " + table + " SELECT " + values.at(0) +
                " FROM crowd");
        EXPECT_EQ(file.sql("SELECT count(*) >= " + rows + " FROM " + table).at(0), "1") << table;
    }
    const skein::database db = open_quickly(path_);
    fill(db);
    sync_wait(db.queue("q").enqueue("5", {.priority = 1'000'000'000}));
    EXPECT_EQ(sync_wait(db.queue("q").claim()).payload(), "5");
}

TEST_F(HostileFile, MayBeInUtf16OfEitherByteOrder)
{
    for (const std::string encoding : {"UTF-16le", "UTF-16be"}) {
        plain_connection(directory_ / encoding)
            .sql("PRAGMA encoding = '" + encoding + "'; CREATE TABLE first (x)");
        const skein::database db = open_quickly(directory_ / encoding);
        refusals = 0;
        fill(db);
        work_off(db);
        EXPECT_EQ(refusals, 0);
        const std::string text = "\"żółć 🧶\"";
        sync_wait(db.queue(text).enqueue(text, {.unique = {.key = text}}));
        EXPECT_EQ(sync_wait(db.queue(text).claim()).payload(), text);
        sync_wait(db.transport().publish(text, text));
        skein::message held = sync_wait(db.transport().claim());
        EXPECT_EQ(held.group(), text);
        EXPECT_EQ(held.payload(), text);
        EXPECT_TRUE(sync_wait(held.ack()));
        sync_wait(db.stream(text).publish(text));
        EXPECT_EQ(sync_wait(sync_wait(db.stream(text).consumer(text)).next()).payload, text);
    }
}

/// A write-ahead log as a big-endian machine writes it: only the checksums differ. The database
/// itself is the same on all machines.
std::string big_endian_log(std::string log)
{
    using words = std::array<std::uint32_t, 2>;
    words sum{};
    const auto add = [&](std::size_t from, std::size_t size) {
        for (words next; size != 0; from += sizeof next, size -= sizeof next) {
            std::memcpy(next.data(), &log[from], sizeof next);
            sum[0] += be32toh(next[0]) + sum[1];
            sum[1] += be32toh(next[1]) + sum[0];
        }
    };
    const auto store = [&](std::size_t at) {
        const words stored{htobe32(sum[0]), htobe32(sum[1])};
        std::memcpy(&log[at], stored.data(), sizeof stored);
    };
    log.at(3) |= 1; // the last bit of the magic number
    add(0, 24);
    store(24);
    for (std::size_t frame = 32; frame + 24 + page_size <= log.size(); frame += 24 + page_size) {
        add(frame, 8);
        add(frame + 24, page_size);
        store(frame + 16);
    }
    return log;
}

TEST_F(HostileFile, MayComeFromACrashOfABigEndianMachine)
{
    const skein::database source_db = open_quickly(path_);
    sync_wait(source_db.queue("only in the log").enqueue("5"));
    std::ofstream(directory_ / "moved.db", std::ios::binary) << sound_;
    std::ofstream(directory_ / "moved.db-wal", std::ios::binary)
        << big_endian_log(bytes_of(path_.string() + "-wal"));
    const skein::database target_db = open_quickly(directory_ / "moved.db");
    EXPECT_EQ(sync_wait(target_db.queue("only in the log").try_claim()).value().payload(), "5");
}

int ending_of(asio::awaitable<void> run)
{
    try {
        sync_wait(std::move(run));
    } catch (const skein::error& end) {
        EXPECT_EQ(end.code(), skein::errc::damaged);
        return end.sqlite_code();
    }
    return SQLITE_OK;
}

TEST_F(HostileFile, KeepsAJobWhoseResultCannotBeStored)
{
    const skein::database db = open_with_destroyed("_honker_results");
    const skein::queue jobs = db.queue("with results");
    const std::int64_t id = sync_wait(jobs.enqueue("1")).id;
    const auto answer = [](std::string_view) -> asio::awaitable<std::string> { co_return "42"; };
    EXPECT_EQ(ending_of(skein::run(jobs, answer, {.soft_deadline = 1s, .hard_deadline = 2s})),
              SQLITE_CORRUPT);
    EXPECT_TRUE(sync_wait(jobs.find(id)));
}

TEST_F(HostileFile, EndsARunAndCostsNoAttemptIfAHandlerMeetsTheDamage)
{
    const skein::database db = open_with_destroyed("_honker_results");
    const skein::queue jobs = db.queue("innocent");
    const std::int64_t id = sync_wait(jobs.enqueue("1")).id;
    const auto save = [&db](std::string_view) -> asio::awaitable<void> {
        co_await db.results().save(1, "1", std::chrono::hours{1});
    };
    EXPECT_EQ(ending_of(skein::run(jobs, save)), SQLITE_CORRUPT);
    EXPECT_EQ(sync_wait(jobs.find(id)).value().attempts, 0);
}

TEST_F(HostileFile, IsDamagedWithoutItsFirstPageOrItsEnd)
{
    for (const std::string& bytes : {std::string(page_size, '\0') + sound_.substr(page_size),
                                     sound_.substr(0, sound_.size() / 2)}) {
        std::ofstream(directory_ / "cut.db", std::ios::binary) << bytes;
        skein::support::expect_refused(skein::errc::damaged, "",
                                       [&] { (void)open_quickly(directory_ / "cut.db"); });
    }
}

TEST_F(HostileFile, EndsEveryRunIfItIsCorrupt)
{
    const skein::database db = open_with_destroyed("%");
    const auto sink = [](std::string_view /*id*/, const skein::stream_event& /*event*/) {
        return do_nothing("");
    };
    EXPECT_EQ(ending_of(skein::run(db.queue("q"), do_nothing)), SQLITE_CORRUPT);
    EXPECT_EQ(ending_of(skein::run(db.transport(), do_nothing)), SQLITE_CORRUPT);
    EXPECT_EQ(ending_of(db.scheduler().run()), SQLITE_CORRUPT);
    EXPECT_EQ(ending_of(db.stream("s").relay("r", sink)), SQLITE_CORRUPT);
    EXPECT_EQ(ending_of(db.maintain()), SQLITE_CORRUPT);
}

} // namespace
