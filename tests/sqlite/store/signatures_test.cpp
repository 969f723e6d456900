// The generated code reads columns by their position. So each query must return the columns that
// its signature declares, in that order.

#include "sqlite/sql/all_queries.hpp"
#include "sqlite/sql/event_log.hpp"
#include "sqlite/store/schema/file_tables.hpp"
#include "support/older_program.hpp"
#include "support/older_queue_program.hpp"
#include "support/plain_connection.hpp"
#include "support/query_signatures.hpp"
#include "support/tables.hpp"

#include <skein/schema.hpp>

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace {

using skein::sqlite::substitute;
using skein::support::declared_query;

void create_every_table(const skein::support::plain_connection& file)
{
    using skein::schema::tables;
    skein::support::create(file, {tables::main, tables::transport});
    file.sql(std::string(skein::sqlite::sql::event_log::create_table));
    file.sql(std::string(skein::sqlite::sql::event_log::create_drops));
    file.sql("ANALYZE");
}

/// Fills in what C++ fills in before it prepares a query.
std::string text_to_prepare(const declared_query& query)
{
    std::string text = query.text;
    if (!query.parameters.empty() && query.parameters.back().type == "int[]") {
        const std::string list = '?' + std::to_string(query.parameters.size());
        text = substitute(text, "IN " + list, "= " + list);
    }
    return substitute(text, "<table>", "_honker_live");
}

TEST(SqliteQueries, AreValidAndReturnTheColumnsThatTheyDeclare)
{
    const skein::support::plain_connection file(":memory:");
    create_every_table(file);
    std::vector<declared_query> queries;
    skein::sqlite::sql::all_queries::for_each(
        [&](const auto& query) { queries.emplace_back(query); });
    ASSERT_FALSE(queries.empty());

    for (const declared_query& query : queries) {
        sqlite3_stmt* prepared = nullptr;
        EXPECT_EQ(sqlite3_prepare_v2(file.handle(), text_to_prepare(query).c_str(), -1, &prepared,
                                     nullptr),
                  SQLITE_OK)
            << query.name << ": " << sqlite3_errmsg(file.handle());
        if (prepared != nullptr && !query.columns.empty()) {
            std::vector<std::string> returned;
            std::vector<std::string> declared;
            for (int column = 0; column != sqlite3_column_count(prepared); ++column) {
                returned.emplace_back(sqlite3_column_name(prepared, column));
            }
            for (const skein::support::field& column : query.columns) {
                declared.push_back(column.name);
            }
            EXPECT_EQ(returned, declared) << query.name;
        }
        sqlite3_finalize(prepared);
    }
}

/// Whether a look may run the query. One that names "main." asks what the file really has.
bool is_for_looks(const skein::support::plain_connection& complete, const std::string& text)
{
    sqlite3_stmt* prepared = nullptr;
    sqlite3_prepare_v2(complete.handle(), text.c_str(), -1, &prepared, nullptr);
    const bool only_reads = sqlite3_stmt_readonly(prepared) != 0;
    sqlite3_finalize(prepared);
    return only_reads && text.find("main.") == std::string::npos;
}

void expect_looks_to_be_valid(const skein::support::plain_connection& file)
{
    namespace store = skein::sqlite::store;
    const skein::support::plain_connection complete(":memory:");
    create_every_table(complete);
    file.sql(std::string(skein::sqlite::sql::event_log::create_table));
    file.sql(std::string(skein::sqlite::sql::event_log::create_drops));
    store::file_tables tables{skein::sqlite::connection(file.handle())};
    const store::schema transport = store::transport_schema("harel");
    std::vector<declared_query> queries;
    skein::sqlite::sql::all_queries::for_each(
        [&](const auto& query) { queries.emplace_back(query); });

    for (const declared_query& query : queries) {
        const std::string text = text_to_prepare(query);
        if (!is_for_looks(complete, text)) {
            continue;
        }
        const bool is_of_transport = text.find("harel_") != std::string::npos;
        const std::string adapted =
            tables.to_read(is_of_transport ? transport : store::main_schema()).adapted(text);
        sqlite3_stmt* prepared = nullptr;
        EXPECT_EQ(sqlite3_prepare_v2(file.handle(), adapted.c_str(), -1, &prepared, nullptr),
                  SQLITE_OK)
            << query.name << ": " << sqlite3_errmsg(file.handle());
        sqlite3_finalize(prepared);
    }
}

TEST(SqliteQueries, ReadsAreValidInAnEmptyFile)
{
    expect_looks_to_be_valid(skein::support::plain_connection(":memory:"));
}

TEST(SqliteQueries, ReadsAreValidInFilesOfOtherPrograms)
{
    using skein::sqlite::store::format_version;
    using skein::sqlite::store::queue_format;
    for (const auto& [queues, transport] :
         {std::pair(queue_format::without_claimed_at, format_version::messages_only),
          std::pair(queue_format::without_scheduled, format_version::no_indexes),
          std::pair(queue_format::newest, format_version::keys)}) {
        const skein::support::plain_connection file(":memory:");
        create_queue_format(file, queues);
        create_format(file, transport);
        expect_looks_to_be_valid(file);
    }
}

} // namespace
