#include "core/json.hpp"

#include "core/error.hpp"
#include "core/format.hpp"
#include "core/utf8.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>

namespace skein::core {

namespace {

// A number within these limits always fits into a double.
constexpr std::size_t max_number_length = 100;
constexpr std::size_t max_exponent_digits = 2;

/// The bytes that may appear unescaped in a string and are complete characters.
constexpr auto plain_bytes = [] {
    std::array<bool, 256> are_plain{};
    for (std::size_t byte = 0x20; byte < 0x80; ++byte) {
        are_plain[byte] = byte != '"' && byte != '\\';
    }
    return are_plain;
}();

// A lambda rather than a function, so that the compiler inlines it into `std::find_if_not`.
constexpr auto is_plain = [](unsigned char byte) { return plain_bytes[byte]; };

/// Skips plain bytes, eight at a time where possible.
const char* skip_plain(const char* next, const char* end) noexcept
{
    constexpr std::uint64_t ones = 0x0101010101010101;
    std::uint64_t bytes = 0;
    for (; end - next >= 8; next += 8) {
        std::memcpy(&bytes, next, 8);
        // Subtracting from a byte that is too small sets its highest bit.
        const std::uint64_t controls = bytes - ones * ' ';
        const std::uint64_t quotes = (bytes ^ (ones * '"')) - ones;
        const std::uint64_t backslashes = (bytes ^ (ones * '\\')) - ones;
        if (((bytes | controls | quotes | backslashes) & (ones * 0x80)) != 0) {
            break;
        }
    }
    return std::find_if_not(next, end, is_plain);
}

/// A recursive-descent recognizer, in front of nlohmann's parser: with that parser alone, batched
/// enqueues of small payloads on a file are about 30 % slower.
///
/// Each function that is named after a grammar rule consumes its
/// match, and returns false if the input does not match or needs the full parser.
class scanner {
public:
    explicit scanner(std::string_view text) noexcept
        : next_(text.data()), end_(text.data() + text.size())
    {
    }

    bool document() noexcept { return value(0) && next_ == end_; }

private:
    /// Consumes a value and the white space around it. `depth` counts the enclosing containers.
    bool value(int depth) noexcept
    {
        skip_space();
        const bool is_value = bare_value(depth);
        skip_space();
        return is_value;
    }

    bool bare_value(int depth) noexcept
    {
        switch (peek()) {
        case '"':
            return string();
        case '{':
            return depth < max_json_depth && elements('}', [&] { return member(depth + 1); });
        case '[':
            return depth < max_json_depth && elements(']', [&] { return value(depth + 1); });
        case 't':
            return word("true");
        case 'f':
            return word("false");
        case 'n':
            return word("null");
        default:
            return number();
        }
    }

    /// Consumes an array or an object.
    template <class Element>
    bool elements(char end, const Element& element) noexcept
    {
        ++next_;
        skip_space();
        if (take(end)) {
            return true;
        }
        bool is_element = element();
        while (is_element && take(',')) {
            is_element = element();
        }
        return is_element && take(end);
    }

    bool member(int depth) noexcept
    {
        skip_space();
        if (peek() != '"' || !string()) {
            return false;
        }
        skip_space();
        return take(':') && value(depth);
    }

    bool string() noexcept
    {
        ++next_;
        while (true) {
            next_ = skip_plain(next_, end_);
            if (take('"')) {
                return true;
            }
            const std::size_t length =
                peek() == '\\' ? escape_length() : character_length(remaining());
            if (length < 2) { // the end, a control character or an invalid byte
                return false;
            }
            next_ += length;
        }
    }

    /// Returns 0 for an invalid escape sequence or half of a surrogate pair.
    [[nodiscard]] std::size_t escape_length() const noexcept
    {
        const std::string_view escape = remaining();
        if (!escape.starts_with("\\u")) {
            constexpr std::string_view letters = "\"\\/bfnrt";
            return escape.size() > 1 && letters.contains(escape[1]) ? 2 : 0;
        }
        unsigned unit = 0;
        const bool is_whole =
            escape.size() >= 6 && std::from_chars(next_ + 2, next_ + 6, unit, 16).ptr == next_ + 6;
        return is_whole && (unit & 0xF800U) != 0xD800U ? 6 : 0;
    }

    bool number() noexcept
    {
        const char* const start = next_;
        take('-');
        if ((!take('0') && digits() == 0) || (take('.') && digits() == 0)) {
            return false;
        }
        if (take('e') || take('E')) {
            take('+') || take('-');
            const std::size_t length = digits();
            if (length == 0 || length > max_exponent_digits) {
                return false;
            }
        }
        return static_cast<std::size_t>(next_ - start) <= max_number_length;
    }

    /// Consumes digits and returns their number.
    std::size_t digits() noexcept
    {
        const char* const start = next_;
        while (peek() >= '0' && peek() <= '9') {
            ++next_;
        }
        return static_cast<std::size_t>(next_ - start);
    }

    bool word(std::string_view text) noexcept
    {
        const bool matches = remaining().starts_with(text);
        next_ += matches ? text.size() : 0;
        return matches;
    }

    void skip_space() noexcept
    {
        while (peek() == ' ' || peek() == '\n' || peek() == '\r' || peek() == '\t') {
            ++next_;
        }
    }

    bool take(char part) noexcept
    {
        const bool matches = next_ != end_ && *next_ == part;
        next_ += matches ? 1 : 0;
        return matches;
    }

    /// Returns the next byte, or NUL at the end.
    [[nodiscard]] char peek() const noexcept { return next_ == end_ ? '\0' : *next_; }

    [[nodiscard]] std::string_view remaining() const noexcept { return {next_, end_}; }

    const char* next_;
    const char* const end_;
};

using nlohmann::json;

std::string position_text(std::string_view text, std::size_t byte)
{
    const std::string_view before = text.substr(0, byte);
    const auto line = std::count(before.begin(), before.end(), '\n') + 1;
    const std::size_t line_start = before.rfind('\n');
    const std::size_t column = line_start == std::string_view::npos ? byte + 1 : byte - line_start;
    return core::format(" at line {} column {}", line, column);
}

bool is_utf8(std::string_view text) noexcept
{
    while (!text.empty()) {
        const std::size_t length = character_length(text);
        if (length == 0) {
            return false;
        }
        text.remove_prefix(length);
    }
    return true;
}

[[noreturn]] void refuse_as_json(std::string_view text, std::size_t byte, const char* reason)
{
    const bool is_binary = text.contains('\0') || !is_utf8(text);
    throw invalid_payload(std::string("payload must be valid JSON: ") + reason +
                              position_text(text, byte),
                          is_binary);
}

[[noreturn]] void refuse_to_decode(std::string_view text, std::size_t byte, const char* reason)
{
    throw invalid_payload(std::string("payload is valid JSON but cannot be decoded: ") + reason +
                          position_text(text, byte));
}

/// Whether the parser stopped at half of a surrogate pair. Only its message reveals that, in the
/// part before it quotes the input.
bool is_lone_surrogate(const std::exception& failure)
{
    const std::string_view message(failure.what());
    return message.substr(0, message.find("last read")).contains("surrogate");
}

/// A SAX handler that discards all values, limits the depth, and translates syntax errors.
class checker {
public:
    explicit checker(std::string_view text) : text_(text) {}

    static bool null() { return true; }
    static bool boolean(bool) { return true; }
    static bool number_integer(json::number_integer_t) { return true; }
    static bool number_unsigned(json::number_unsigned_t) { return true; }
    static bool number_float(json::number_float_t, const std::string&) { return true; }
    static bool string(std::string&) { return true; }
    static bool binary(json::binary_t&) { return true; }
    static bool key(std::string&) { return true; }

    bool start_object(std::size_t) { return enter(); }
    bool start_array(std::size_t) { return enter(); }
    bool end_object() { return leave(); }
    bool end_array() { return leave(); }

    /// `position` counts the bytes read, including the invalid one.
    [[nodiscard]] bool parse_error(std::size_t position, const std::string&,
                                   const json::exception& failure) const
    {
        const std::size_t byte = std::min(position == 0 ? 0 : position - 1, text_.size());
        if (is_lone_surrogate(failure)) {
            refuse_to_decode(text_, byte, "half of a surrogate pair");
        }
        if (dynamic_cast<const json::out_of_range*>(&failure) != nullptr) {
            refuse_to_decode(text_, byte, "a number beyond the range of a double");
        }
        refuse_as_json(text_, byte, byte == text_.size() ? "it ends too early" : "syntax error");
    }

private:
    bool enter() { return ++depth_ <= max_json_depth; }

    bool leave()
    {
        --depth_;
        return true;
    }

    std::string_view text_;
    int depth_ = 0;
};

} // namespace

bool is_plain_json(std::string_view text) noexcept
{
    return scanner(text).document();
}

void require_json(std::string_view text)
{
    if (is_plain_json(text)) {
        return;
    }
    // The parser would skip a byte order mark and stop at a NUL.
    if (text.starts_with("\xEF\xBB\xBF")) {
        refuse_as_json(text, 0, "a byte order mark");
    }
    if (const std::size_t nul = text.find('\0'); nul != std::string_view::npos) {
        refuse_as_json(text, nul, "a NUL byte");
    }
    checker check(text);
    if (!json::sax_parse(text.begin(), text.end(), &check)) {
        throw invalid_payload("payload is valid JSON but cannot be decoded: nesting deeper than " +
                              std::to_string(max_json_depth));
    }
}

bool is_json(std::string_view text)
{
    try {
        require_json(text);
        return true;
    } catch (const invalid_payload&) {
        return false;
    }
}

} // namespace skein::core
