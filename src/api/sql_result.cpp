#include "core/format.hpp"
#include "runtime/user_sql.hpp"

#include <skein/error.hpp>
#include <skein/sql.hpp>

#include <absl/strings/match.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>
#include <variant>

namespace skein::inline v1_0 {

namespace {

/// One value of a result, with the name of its column for errors.
struct result_cell {
    const std::string& column;
    const sql_value::variant& value;

    template <class Value>
    [[nodiscard]] const Value& as() const
    {
        constexpr std::array<const char*, std::variant_size_v<sql_value::variant>> advice{
            "NULL; read it as a std::optional", "an integer; read it as an integer type or double",
            "a real number; read it as double", "a string; read it as std::string",
            "bytes; read them as std::vector<std::byte>"};
        if (!std::holds_alternative<Value>(value)) {
            throw refusal(advice.at(value.index()));
        }
        return std::get<Value>(value);
    }

    [[nodiscard]] error refusal(const std::string& content) const
    {
        return {errc::invalid_argument, "column '" + column + "' holds " + content};
    }
};

result_cell cell_at(const runtime::statement_result& result, std::size_t row, std::size_t column)
{
    const std::size_t width = result.columns.size();
    if (column >= width) {
        throw error(
            errc::invalid_argument,
            core::format("column: {} is out of range; expected an index below {}", column, width));
    }
    return {result.columns[column], result.values[(row * width) + column].content()};
}

/// From 2^53 on, a whole number may be the result of rounding.
bool is_exact_integer(double number)
{
    return std::abs(number) < 0x1p53 && std::trunc(number) == number;
}

} // namespace

std::int64_t sql_value::to_signed(std::uint64_t number)
{
    if (!std::in_range<std::int64_t>(number)) {
        throw error(errc::invalid_argument, "values: " + std::to_string(number) +
                                                " is too large; expected an integer below 2^63");
    }
    return static_cast<std::int64_t>(number);
}

sql_row::sql_row(std::shared_ptr<const runtime::statement_result> result,
                 std::size_t index) noexcept
    : result_(std::move(result)), index_(index)
{
}

std::size_t sql_row::find(std::string_view name) const
{
    const std::vector<std::string>& columns = result_->columns;
    const auto has_name = [name](const std::string& column) {
        return absl::EqualsIgnoreCase(column, {name.data(), name.size()});
    };
    if (std::ranges::count_if(columns, has_name) != 1) {
        throw error(errc::invalid_argument, "name: '" + std::string(name) +
                                                "' must match exactly one of these columns: " +
                                                absl::StrJoin(columns, ", "));
    }
    return static_cast<std::size_t>(std::ranges::find_if(columns, has_name) - columns.begin());
}

bool sql_row::is_null(std::size_t column) const
{
    return std::holds_alternative<std::monostate>(cell_at(*result_, index_, column).value);
}

/// The engines disagree about which whole numbers are integers, for example in a NUMERIC column. So
/// the value decides, and not its type.
std::int64_t sql_row::integer(std::size_t column, std::int64_t min, std::uint64_t max) const
{
    const result_cell cell = cell_at(*result_, index_, column);
    const auto* const floating = std::get_if<double>(&cell.value);
    const std::int64_t number = floating != nullptr && is_exact_integer(*floating)
                                    ? static_cast<std::int64_t>(*floating)
                                    : cell.as<std::int64_t>();
    if (number < min || std::cmp_greater(number, max)) {
        throw cell.refusal(
            core::format("{}; the requested type accepts {} to {}", number, min, max));
    }
    return number;
}

double sql_row::real(std::size_t column) const
{
    const result_cell cell = cell_at(*result_, index_, column);
    const auto* const whole = std::get_if<std::int64_t>(&cell.value);
    return whole != nullptr ? static_cast<double>(*whole) : cell.as<double>();
}

std::string sql_row::text(std::size_t column) const
{
    return cell_at(*result_, index_, column).as<std::string>();
}

std::vector<std::byte> sql_row::bytes(std::size_t column) const
{
    return cell_at(*result_, index_, column).as<std::vector<std::byte>>();
}

sql_result::sql_result(runtime::statement_result found) : changed_rows_(found.changed_rows)
{
    const auto shared = std::make_shared<const runtime::statement_result>(std::move(found));
    rows_.reserve(shared->rows);
    for (std::size_t index = 0; index != shared->rows; ++index) {
        rows_.push_back(sql_row(shared, index));
    }
}

sql_row sql_result::one() const
{
    if (size() != 1) {
        throw error(errc::invalid_argument, "one(): the statement has returned " +
                                                std::to_string(size()) +
                                                " rows; expected exactly one");
    }
    return rows_.front();
}

} // namespace skein::inline v1_0
