#include "sqlite/store/insert_rows.hpp"

#include "sqlite/sql/sequence.hpp"

#include <algorithm>
#include <string>

namespace skein::sqlite::store {

namespace {

/// The forms in which an INSERT is prepared.
enum class insert_form : std::uint8_t {
    single,
    small,
    large,
    large_uniform, ///< all rows share the parameters of all columns but the last
};

constexpr std::size_t small_form_rows = 8;
constexpr std::size_t large_form_rows = 64;

/// How many of the remaining rows the next statement inserts.
std::size_t next_row_count(std::size_t remaining) noexcept
{
    if (remaining >= large_form_rows) {
        return large_form_rows;
    }
    return remaining >= small_form_rows ? small_form_rows : 1;
}

/// "(?1, ?2, ?, ?)" for two numbered parameters out of four.
std::string row_of_parameters(std::size_t columns, std::size_t numbered)
{
    std::string row;
    for (std::size_t column = 1; column <= columns; ++column) {
        row += column == 1 ? "(?" : ", ?";
        row += column <= numbered ? std::to_string(column) : "";
    }
    return row + ')';
}

std::string text_for_rows(std::string_view text, std::size_t rows, std::size_t columns,
                          std::size_t shared_columns)
{
    const std::string row = row_of_parameters(columns, shared_columns);
    std::string list = row;
    while (--rows != 0) {
        list += ", " + row;
    }
    return substitute(text, row_of_parameters(columns, columns), list);
}

/// If the rows differ only in their last column, returns the first row followed by the last column
/// of each other row. Otherwise returns nothing.
std::vector<parameter> without_repetitions(std::span<const parameter> values, std::size_t columns)
{
    const std::span<const parameter> shared = values.first(columns - 1);
    std::vector<parameter> distinct;
    distinct.reserve(shared.size() + values.size() / columns);
    distinct.assign(shared.begin(), shared.end());
    for (; !values.empty(); values = values.subspan(columns)) {
        if (!std::equal(shared.begin(), shared.end(), values.begin())) {
            return {};
        }
        distinct.push_back(values[columns - 1]);
    }
    return distinct;
}

/// Runs one statement. Returns the number of rows that it has inserted.
std::size_t insert_slice(session& db, const core::query_text& insert, const row_values& all,
                         std::size_t first, std::size_t rows)
{
    std::span<const parameter> values = all.slice(first, rows);
    insert_form form = rows == 1 ? insert_form::single : insert_form::small;
    std::vector<parameter> distinct;
    if (rows == large_form_rows) {
        distinct = without_repetitions(values, all.columns());
        form = distinct.empty() ? insert_form::large : insert_form::large_uniform;
        values = distinct.empty() ? values : distinct;
    }
    statement& prepared = db.prepared(insert, static_cast<std::size_t>(form), [&] {
        const std::size_t shared = form == insert_form::large_uniform ? all.columns() - 1 : 0;
        return text_for_rows(insert.text, rows, all.columns(), shared);
    });
    start(prepared, values).step();
    return static_cast<std::size_t>(db.connection().changes());
}

std::string table_of(const session& db, const core::query_text& insert)
{
    constexpr std::string_view keywords = "INSERT INTO ";
    const std::string rest = db.adapted(insert.text).substr(keywords.size());
    return rest.substr(0, rest.find(' '));
}

/// Inserts the first `rows` rows. Returns false if they did not get the numbers after `last`,
/// because a trigger has added others in between or ignores some.
bool insert_consecutively(session& db, const core::query_text& insert, const row_values& values,
                          std::size_t rows, std::int64_t last)
{
    for (std::size_t first = 0; first != rows;) {
        const std::size_t count = next_row_count(rows - first);
        last += static_cast<std::int64_t>(count);
        if (insert_slice(db, insert, values, first, count) != count ||
            db.connection().last_insert_rowid() != last) {
            return false;
        }
        first += count;
    }
    return true;
}

} // namespace

void insert_rows(session& db, const core::query_text& insert, const row_values& values)
{
    for (std::size_t first = 0; first != values.rows();) {
        const std::size_t count = next_row_count(values.rows() - first);
        insert_slice(db, insert, values, first, count);
        first += count;
    }
}

std::int64_t insert_numbered(session& db, const core::query_text& insert,
                             std::span<const parameter> values)
{
    if (run(db, insert, values) == 0) {
        throw sqlite::api_error(SQLITE_CONSTRAINT_TRIGGER,
                                "a trigger on " + table_of(db, insert) + " ignores the new row");
    }
    return db.connection().last_insert_rowid(); // unaffected by what triggers insert
}

/// The numbers are derived from the sequence, since RETURNING would cost half as much as the insert
/// itself.
std::vector<std::int64_t> insert_numbered(session& db, const core::query_text& insert,
                                          const row_values& values)
{
    std::vector<std::int64_t> numbers;
    numbers.reserve(values.rows());
    if (const std::size_t bulk = values.rows() - values.rows() % small_form_rows; bulk != 0) {
        std::int64_t last =
            sql::sequence::last_number(db, {.table = table_of(db, insert)}).value_or(0);
        if (db.savepoint().attempt(
                [&] { return insert_consecutively(db, insert, values, bulk, last); })) {
            while (numbers.size() != bulk) {
                numbers.push_back(++last);
            }
        }
    }
    while (numbers.size() != values.rows()) {
        numbers.push_back(insert_numbered(db, insert, values.slice(numbers.size(), 1)));
    }
    return numbers;
}

} // namespace skein::sqlite::store
