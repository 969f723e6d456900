#include "core/error_pattern.hpp"

#include "core/hash.hpp"

#include <algorithm>
#include <array>
#include <cstddef>

namespace skein::core {

namespace {

constexpr std::string_view address_characters =
    "0123456789abcdefABCDEFGHIJKLMNOPQRSTUVWXYZghijklmnopqrstuvwxyz-._+";
constexpr std::string_view decimal_characters = address_characters.substr(0, 10);
constexpr std::string_view hex_characters = address_characters.substr(0, 22);
constexpr std::string_view word_characters = address_characters.substr(0, 62);

std::size_t span_of(std::string_view text, std::string_view characters)
{
    return std::min(text.find_first_not_of(characters), text.size());
}

/// Returns the length of the UUID that the text begins with, or 0. Some of its parts may have only
/// letters, and would pass for words.
std::size_t uuid_length(std::string_view text)
{
    constexpr std::string_view shape = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
    const auto fits = [](char expected, char actual) {
        return expected == '-' ? actual == '-' : hex_characters.contains(actual);
    };
    return std::ranges::equal(shape, text.substr(0, shape.size()), fits) ? shape.size() : 0;
}

/// Returns the length of the mail address that the text begins with, or 0.
std::size_t address_length(std::string_view text)
{
    constexpr std::size_t max_local_part = 64;
    const std::size_t at = span_of(text.substr(0, max_local_part), address_characters);
    return text.substr(at).starts_with('@')
               ? at + 1 + span_of(text.substr(at + 1), address_characters)
               : 0;
}

/// Whether a whole word is an id, such as "9f3ac2", "0x7ffe", or the end of "cus_NffrFeUfNVQHib".
/// In "300ms" and "user17", only the digits vary.
bool is_id(std::string_view word, bool follows_underscore)
{
    constexpr std::size_t min_id = 6;
    constexpr std::size_t min_prefixed_id = 12;
    constexpr std::size_t max_unit = 3;
    const std::size_t first_digit = word.find_first_of(decimal_characters);
    if (word.starts_with("0x") || (span_of(word, hex_characters) == word.size() &&
                                   (first_digit != word.npos || word.size() >= min_id))) {
        return true;
    }
    const auto has_letter = [word](char first, char last) {
        return std::ranges::any_of(word, [=](char c) { return c >= first && c <= last; });
    };
    if (follows_underscore && word.size() >= min_prefixed_id && has_letter('A', 'Z') &&
        has_letter('a', 'z')) {
        return true;
    }
    if (first_digit == word.npos) {
        return false;
    }
    std::string_view tail = word.substr(first_digit);
    tail.remove_prefix(span_of(tail, decimal_characters));
    const bool is_quantity = first_digit == 0 && tail.size() <= max_unit;
    return word.size() >= min_prefixed_id ||
           (word.size() >= min_id && !tail.empty() && !is_quantity);
}

/// Returns the last word of a pattern in lower case. It skips the version in "HTTP/1.1 503".
std::string last_word_of(std::string_view pattern)
{
    pattern = pattern.substr(0, pattern.find_last_not_of(" :=\"'([") + 1);
    if (pattern.ends_with("/#")) {
        pattern.remove_suffix(2);
    }
    std::string word(pattern.substr(pattern.find_last_not_of(word_characters) + 1));
    for (char& letter : word) {
        letter = letter >= 'A' && letter <= 'Z' ? static_cast<char>(letter - 'A' + 'a') : letter;
    }
    return word;
}

/// Whether a word is a status code: a number that has few values, each with a cause of its own.
/// Only the words around it can tell, because the group of an error must not depend on other
/// errors. `before` is the pattern so far, and `rest` is what follows the word.
bool is_status_code(std::string_view before, std::string_view word, std::string_view rest)
{
    constexpr std::size_t max_code = 5;
    static constexpr auto labels = std::to_array<std::string_view>(
        {"code", "errno", "error", "exit", "http", "signal", "status", "statuscode"});
    static constexpr auto reply_labels =
        std::to_array<std::string_view>({"answered", "got", "httperror", "replied", "responded",
                                         "response", "returned", "smtp", "with"});
    if (word.size() > max_code || span_of(word, decimal_characters) == 0) {
        return false;
    }
    const std::string label = last_word_of(before);
    const bool continues = rest.size() >= 2 && span_of(rest, ".,:-/") == 1 &&
                           span_of(rest.substr(1), decimal_characters) != 0;
    if (label == "sqlstate") {
        return true;
    }
    if (continues || rest.starts_with('@') || span_of(word, decimal_characters) != word.size()) {
        return false;
    }
    // "Error: 17 rows are missing" has a count, and "zip code 10115" has many values.
    const bool is_heading = label == "error" && before.ends_with(": ");
    if (word.size() < max_code && !is_heading && std::ranges::count(labels, label) != 0) {
        return true;
    }
    // A failure of HTTP or SMTP: "503 Service Unavailable", "550 5.1.1", "the server returned 410".
    const bool has_phrase = rest.size() >= 2 && rest[0] == ' ' && rest[1] >= 'A' && rest[1] <= 'Z';
    // "A batch with 412 rows" has a count.
    const std::string_view next = rest.substr(0, rest.find_first_not_of(word_characters, 1));
    const bool precedes_plural = next.starts_with(' ') && next.ends_with('s') && next != " status";
    const bool begins_message = before.empty() || before.ends_with(": ");
    return word.size() == 3 && (word[0] == '4' || word[0] == '5') &&
           (begins_message || (has_phrase && !label.empty()) ||
            (!precedes_plural && std::ranges::count(reply_labels, label) != 0));
}

/// Joins the parts of "1,024.5", "10.0.0.7:25" and "2026-12-24" into one mask.
void append_mask(std::string& pattern)
{
    if (pattern.size() >= 2 && pattern[pattern.size() - 2] == '#' &&
        std::string_view(".,:-").contains(pattern.back())) {
        pattern.pop_back();
    }
    if (!pattern.ends_with('#')) {
        pattern += '#';
    }
}

} // namespace

std::string error_pattern(std::string_view error)
{
    std::string pattern;
    while (!error.empty()) {
        const std::string_view word = error.substr(0, span_of(error, word_characters));
        if (word.empty()) {
            pattern += error.front();
            error.remove_prefix(1);
            continue;
        }
        if (is_status_code(pattern, word, error.substr(word.size()))) {
            pattern += word;
            error.remove_prefix(word.size());
            continue;
        }
        const std::size_t id_length = is_id(word, pattern.ends_with('_')) ? word.size() : 0;
        const std::size_t masked = std::max({id_length, uuid_length(error), address_length(error)});
        for (const char character : word) {
            if (masked != 0 || decimal_characters.contains(character)) {
                append_mask(pattern);
            } else {
                pattern += character;
            }
        }
        error.remove_prefix(std::max(masked, word.size()));
    }
    return pattern;
}

std::string error_group_of(std::string_view error)
{
    std::uint64_t hash = stable_hash(error_pattern(error));
    std::string id(12, '0');
    for (char& digit : id) {
        digit = hex_characters[hash % 16];
        hash /= 16;
    }
    return id;
}

} // namespace skein::core
