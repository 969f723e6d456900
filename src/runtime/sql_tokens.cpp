#include "runtime/sql_tokens.hpp"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <cstddef>

// Each function that returns a length looks at the start of `sql`, and returns 0 if something else
// is there.

namespace skein::runtime {

namespace {

std::size_t word_length(std::string_view sql)
{
    const auto is_in_word = [](char character) {
        const auto code = static_cast<unsigned char>(character);
        return absl::ascii_isalnum(code) || code == '_' || code == '$' || code >= 0x80U;
    };
    return static_cast<std::size_t>(std::ranges::find_if_not(sql, is_in_word) - sql.begin());
}

/// Returns the position after the first `closing` from `start` on, or else the end.
std::size_t position_after(std::string_view sql, std::string_view closing, std::size_t start)
{
    const std::size_t position = sql.find(closing, start);
    return position == std::string_view::npos ? sql.size() : position + closing.size();
}

std::size_t comment_length(std::string_view sql, sql_dialect dialect)
{
    const bool is_postgres = dialect == sql_dialect::postgres;
    if (sql.starts_with("--")) {
        return std::min(sql.find_first_of(is_postgres ? "\r\n" : "\n"), sql.size());
    }
    if (!sql.starts_with("/*")) {
        return 0;
    }
    std::size_t length = 2;
    for (int depth = 1; depth != 0 && length < sql.size();) {
        const std::string_view next = sql.substr(length, 2);
        if (next == "*/" || (is_postgres && next == "/*")) {
            depth += next == "*/" ? -1 : 1;
            ++length;
        }
        ++length;
    }
    return length;
}

/// For E'it\'s', $$text$$ and $tag$text$tag$.
std::size_t postgres_quote_length(std::string_view sql)
{
    if (sql.starts_with("E'") || sql.starts_with("e'")) {
        for (std::size_t position = 2; position < sql.size(); ++position) {
            if (sql[position] == '\\' || sql.substr(position, 2) == "''") {
                ++position;
            } else if (sql[position] == '\'') {
                return position + 1;
            }
        }
        return sql.size();
    }
    const std::size_t tag_end = sql.substr(0, word_length(sql)).find('$', 1);
    if (!sql.starts_with('$') || tag_end == std::string_view::npos) {
        return 0;
    }
    return position_after(sql, sql.substr(0, tag_end + 1), tag_end + 1);
}

/// A doubled quotation mark needs no care: it ends one quote and begins the next.
std::size_t quote_length(std::string_view sql, sql_dialect dialect)
{
    if (sql.starts_with('\'') || sql.starts_with('"')) {
        return position_after(sql, sql.substr(0, 1), 1);
    }
    if (dialect == sql_dialect::postgres) {
        return postgres_quote_length(sql);
    }
    if (sql.starts_with('`')) {
        return position_after(sql, "`", 1);
    }
    return sql.starts_with('[') ? position_after(sql, "]", 1) : 0;
}

} // namespace

std::vector<std::string> sql_tokens(std::string_view sql, sql_dialect dialect)
{
    constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF"; // SQLite takes it for a blank
    std::vector<std::string> tokens;
    while (!sql.empty()) {
        if (absl::ascii_isspace(static_cast<unsigned char>(sql.front()))) {
            sql.remove_prefix(1);
        } else if (sql.starts_with(byte_order_mark)) {
            sql.remove_prefix(byte_order_mark.size());
        } else if (const std::size_t comment = comment_length(sql, dialect); comment != 0) {
            sql.remove_prefix(comment);
        } else if (const std::size_t quote = quote_length(sql, dialect); quote != 0) {
            tokens.emplace_back("'");
            sql.remove_prefix(quote);
        } else {
            const std::size_t length = std::max<std::size_t>(word_length(sql), 1);
            absl::AsciiStrToLower(&tokens.emplace_back(sql.substr(0, length)));
            sql.remove_prefix(length);
        }
    }
    return tokens;
}

} // namespace skein::runtime
