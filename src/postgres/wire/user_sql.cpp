#include "postgres/wire/user_sql.hpp"

#include <absl/strings/escaping.h>
#include <libpq-fe.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <memory>
#include <new>
#include <span>
#include <variant>

namespace skein::postgres {

namespace {

constexpr Oid bytea_oid = 17;
constexpr std::array<Oid, 4> exact_number_oids{20, 21, 23, 1700}; // the integers and NUMERIC
constexpr std::array<Oid, 3> real_number_oids{700, 701, 1700};    // the floats and NUMERIC

parameter encode_user_value(const sql_value::variant& value)
{
    if (const auto* const integer = std::get_if<std::int64_t>(&value)) {
        return std::to_string(*integer); // a boolean may be 1 or 0, too
    }
    if (const auto* const real = std::get_if<double>(&value)) {
        std::array<char, 32> digits{};
        char* const begin = digits.data();
        return std::string(begin, std::to_chars(begin, begin + digits.size(), *real).ptr);
    }
    if (const auto* const text = std::get_if<std::string>(&value)) {
        return *text;
    }
    if (const auto* const bytes = std::get_if<std::vector<std::byte>>(&value)) {
        return "\\x" + absl::BytesToHexString(
                           {reinterpret_cast<const char*>(bytes->data()), bytes->size()});
    }
    return std::nullopt;
}

sql_value decode_bytea(const char* text)
{
    std::size_t size = 0;
    const std::unique_ptr<unsigned char, void (*)(void*)> bytes(
        PQunescapeBytea(reinterpret_cast<const unsigned char*>(text), &size), PQfreemem);
    if (bytes == nullptr) {
        throw std::bad_alloc();
    }
    return std::as_bytes(std::span(bytes.get(), size));
}

sql_value decode_user_value(const PGresult* answer, int row, int column)
{
    if (PQgetisnull(answer, row, column) != 0) {
        return std::nullopt;
    }
    const char* const text = PQgetvalue(answer, row, column);
    const Oid type = PQftype(answer, column);
    if (type == binary::type_oid<bool>) {
        return *text == 't';
    }
    if (type == bytea_oid) {
        return decode_bytea(text);
    }
    if (std::int64_t integer = 0;
        std::ranges::count(exact_number_oids, type) != 0 && parse_number(text, integer)) {
        return integer;
    }
    if (double real = 0;
        std::ranges::count(real_number_oids, type) != 0 && parse_number(text, real)) {
        return real;
    }
    return text;
}

} // namespace

call make_user_call(std::string_view text, const std::vector<sql_value>& values)
{
    const std::string verb = runtime::check_statement(text, values, runtime::sql_dialect::postgres);
    call request = make_call(text);
    request.is_user_sql = true;
    request.precedes_settings = verb == "set";
    for (const sql_value& value : values) {
        request.parameters.push_back(encode_user_value(value.content()));
    }
    return request;
}

runtime::statement_result read_user_result(const shared_result& answer)
{
    runtime::statement_result result;
    const int width = PQnfields(answer.get());
    for (int column = 0; column != width; ++column) {
        result.columns.emplace_back(PQfname(answer.get(), column));
    }
    for (int row = 0; row != PQntuples(answer.get()); ++row) {
        for (int column = 0; column != width; ++column) {
            result.values.push_back(decode_user_value(answer.get(), row, column));
        }
        ++result.rows;
    }
    const std::string_view status = PQcmdStatus(answer.get());
    if (status.starts_with("INSERT") || status.starts_with("UPDATE") ||
        status.starts_with("DELETE") || status.starts_with("MERGE")) {
        parse_number(PQcmdTuples(answer.get()), result.changed_rows);
    }
    return result;
}

} // namespace skein::postgres
