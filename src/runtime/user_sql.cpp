#include "runtime/user_sql.hpp"

#include "core/format.hpp"
#include "core/utf8.hpp"
#include "runtime/sql_tokens.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <span>
#include <variant>

namespace skein::runtime {

namespace {

using token_span = std::span<const std::string>;

// A user may not begin or end a transaction or a savepoint, which is skein's task, nor use COPY,
// which libpq cannot pipeline. PREPARE TRANSACTION ends a transaction, and other prepared
// statements would outlive it.
constexpr std::array<std::string_view, 10> refused_words{"abort", "begin",   "commit",  "copy",
                                                         "end",   "prepare", "release", "savepoint",
                                                         "start", "rollback"};

/// PostgreSQL's type `text` accepts no other strings.
bool is_utf8_without_nul(std::string_view text)
{
    while (!text.empty()) {
        const std::size_t length = core::character_length(text);
        if (length == 0 || text.front() == '\0') {
            return false;
        }
        text.remove_prefix(length);
    }
    return true;
}

token_span without_outer_semicolons(token_span tokens)
{
    while (!tokens.empty() && tokens.front() == ";") {
        tokens = tokens.subspan(1);
    }
    while (!tokens.empty() && tokens.back() == ";") {
        tokens = tokens.first(tokens.size() - 1);
    }
    return tokens;
}

/// The body of a routine may contain semicolons, and `$1` is the routine's own argument there.
bool creates_routine(token_span tokens)
{
    const auto kind = std::ranges::find_if_not(tokens, [](const std::string& word) {
        return word == "create" || word == "or" || word == "replace" || word == "temp" ||
               word == "temporary";
    });
    return kind != tokens.end() &&
           (*kind == "trigger" || *kind == "function" || *kind == "procedure");
}

bool has_several_statements(token_span tokens)
{
    const bool is_routine = creates_routine(tokens);
    bool is_in_body = false;
    int parentheses = 0; // PostgreSQL's CREATE RULE has statements in them
    std::string_view previous;
    for (const std::string& token : tokens) {
        if (token == "(" || token == ")") {
            parentheses += token == "(" ? 1 : -1;
        } else if (token == "begin") {
            is_in_body = is_routine;
        } else if (token == "end" && previous == ";") {
            is_in_body = false;
        } else if (token == ";" && !is_in_body && parentheses <= 0) {
            return true;
        }
        previous = token;
    }
    return false;
}

void require_matching_placeholders(token_span tokens, std::size_t values)
{
    const auto mismatch = [values](const char* finding, std::size_t number) {
        return error(errc::invalid_argument,
                     core::format("values: {} given, but the statement {} ${}; pass one value for "
                                  "each of $1, $2 and so on",
                                  values, finding, number));
    };
    std::vector<bool> is_used(values + 1);
    for (const std::string& token : tokens) {
        const std::size_t number = placeholder_number(token);
        if (number > values) {
            throw mismatch("uses", number);
        }
        is_used[number] = true;
    }
    for (std::size_t number = 1; number <= values; ++number) {
        if (!is_used[number]) {
            throw mismatch("does not use", number);
        }
    }
}

void require_portable_value(const sql_value& value, std::size_t number)
{
    const auto* const text = std::get_if<std::string>(&value.content());
    if (text != nullptr && !is_utf8_without_nul(*text)) {
        throw error(errc::invalid_argument,
                    "values: $" + std::to_string(number) +
                        " has a NUL byte or is not UTF-8; pass such data as a span of std::byte");
    }
    const auto* const real = std::get_if<double>(&value.content());
    if (real != nullptr && std::isnan(*real)) {
        throw error(errc::invalid_argument,
                    "values: $" + std::to_string(number) +
                        " is NaN, which SQLite would store as NULL; any other number is accepted");
    }
}

} // namespace

std::string check_statement(std::string_view sql, const std::vector<sql_value>& values,
                            sql_dialect dialect)
{
    if (!is_utf8_without_nul(sql)) {
        throw error(errc::invalid_argument, "sql: only UTF-8 without NUL bytes is accepted");
    }
    const std::vector<std::string> all_tokens = sql_tokens(sql, dialect);
    const token_span tokens = without_outer_semicolons(all_tokens);
    if (tokens.empty()) {
        throw error(errc::invalid_argument, "sql: no statement; expected exactly one");
    }
    if (std::ranges::count(refused_words, std::string_view(tokens.front())) != 0) {
        throw error(errc::invalid_argument,
                    "sql: the statement begins with '" + tokens.front() +
                        "'; any statement is accepted, except COPY, PREPARE and those that begin "
                        "or end a transaction or a savepoint");
    }
    if (has_several_statements(tokens)) {
        throw error(errc::invalid_argument, "sql: several statements; expected exactly one");
    }
    require_matching_placeholders(creates_routine(tokens) ? token_span() : tokens, values.size());
    for (std::size_t index = 0; index != values.size(); ++index) {
        require_portable_value(values[index], index + 1);
    }
    return tokens.front();
}

std::size_t placeholder_number(std::string_view token) noexcept
{
    if (!token.starts_with('$')) {
        return 0;
    }
    std::size_t number = 0;
    const char* const end = token.data() + token.size();
    return std::from_chars(token.data() + 1, end, number).ptr == end ? number : 0;
}

error write_in_read_error()
{
    return {errc::invalid_argument,
            "sql: the statement writes, but this is a read; use database::transaction to write"};
}

} // namespace skein::runtime
