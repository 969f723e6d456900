#include "transfer/endpoint.hpp"

#include <skein/error.hpp>

#include <absl/strings/match.h>
#include <absl/strings/str_replace.h>

namespace skein::transfer {

void endpoint::execute(std::string_view statement, const parameter_values& values)
{
    const std::unique_ptr<row_reader> rows = read(statement, values);
    for (text_row ignored; rows->next(ignored);) {
    }
}

std::vector<std::string> endpoint::read_column(std::string_view query,
                                               const parameter_values& values)
{
    const std::unique_ptr<row_reader> rows = read(query, values);
    std::vector<std::string> column;
    for (text_row row; rows->next(row);) {
        column.emplace_back(row.front().value_or(""));
    }
    return column;
}

std::string endpoint::read_value(std::string_view query, const parameter_values& values)
{
    const std::vector<std::string> column = read_column(query, values);
    return column.empty() ? std::string() : column.front();
}

bool endpoint::has_table(std::string_view table)
{
    return !read_value(sql_.find_table, {std::string(table)}).empty();
}

bool endpoint::has_rows(const std::string& table)
{
    return has_table(table) && !read_value(fill(sql_.any_row, {{"<table>", table}})).empty();
}

std::int64_t endpoint::count_leases(const std::vector<std::string>& prefixes)
{
    std::int64_t leases = std::stoll(read_value(sql_.count_leased_jobs));
    for (const std::string& prefix : prefixes) {
        leases += std::stoll(read_value(fill(sql_.count_leased_messages, {{"<prefix>", prefix}})));
    }
    return leases;
}

std::optional<transfer_record> endpoint::last_transfer()
{
    enum column : std::uint8_t { id, is_source, moved, is_over }; // the same on both engines
    if (!has_table(sql_.record_table)) {
        return std::nullopt;
    }
    const std::unique_ptr<row_reader> rows = read(sql_.read_record, {});
    std::optional<transfer_record> record;
    for (text_row row; rows->next(row);) {
        record = {.id = std::string(*row[column::id]),
                  .is_source = row[column::is_source] == "1",
                  .moved = std::stoull(std::string(*row[column::moved])),
                  .is_over = row[column::is_over] == "1"};
    }
    return record;
}

void endpoint::record_transfer(const transfer_record& record)
{
    execute(sql_.create_record);
    execute(sql_.clear_record);
    execute(sql_.insert_record, {record.id, record.is_source ? "1" : "0",
                                 std::to_string(record.moved), record.is_over ? "1" : "0"});
}

endpoint_transaction::~endpoint_transaction()
{
    if (!is_committed_) {
        try {
            database_.execute("ROLLBACK");
        } catch (...) { // NOLINT(bugprone-empty-catch): closing the connection rolls back, too
        }
    }
}

void endpoint_transaction::commit()
{
    database_.execute("COMMIT");
    is_committed_ = true;
    database_.after_commit();
}

std::string fill(std::string_view text,
                 std::initializer_list<std::pair<std::string_view, std::string_view>> placeholders)
{
    // Abseil's string_view may be a type of its own.
    std::vector<std::pair<std::string, std::string>> replacements;
    for (const auto& [placeholder, value] : placeholders) {
        replacements.emplace_back(placeholder, value);
    }
    return absl::StrReplaceAll(std::string(text), replacements);
}

std::string quote_literal(std::string_view text)
{
    return '\'' + fill(text, {{"'", "''"}}) + '\'';
}

void endpoint::refuse_newer_schema() const
{
    throw error(errc::schema_too_new,
                name() + ": a newer skein has upgraded this database, and this version could lose"
                         " data in a move");
}

std::vector<std::string> endpoint::other_tables()
{
    std::vector<std::string> tables = read_column(sql_.list_other_tables);
    for (const std::string& prefix : transport_prefixes()) {
        std::erase_if(tables, [&](const std::string& table) {
            return absl::EqualsIgnoreCase(table, prefix + "_transport_messages") ||
                   absl::EqualsIgnoreCase(table, prefix + "_transport_groups");
        });
    }
    return tables;
}

} // namespace skein::transfer
