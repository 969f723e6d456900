#include "command/payload_reader.hpp"

#include "command/failure.hpp"
#include "text/typed_values.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <istream>
#include <streambuf>
#include <utility>

namespace skein::command {

namespace {

/// Lets nlohmann/json find where the first value of a text ends.
class value_scanner : private std::streambuf {
public:
    enum class outcome { whole, unfinished, invalid };

    outcome scan(std::string_view text)
    {
        // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): the stream only reads
        char* const begin = const_cast<char*>(text.data());
        setg(begin, begin, begin);
        text_ = text;
        stream_.clear();
        nlohmann::detail::json_sax_acceptor<nlohmann::json> builds_nothing;
        const bool is_whole = nlohmann::json::sax_parse(
            stream_, &builds_nothing, nlohmann::json::input_format_t::json, /*strict=*/false);
        return is_whole ? outcome::whole : stream_.eof() ? outcome::unfinished : outcome::invalid;
    }

    /// Returns what `scan` has read. After a number, that includes one more character.
    [[nodiscard]] std::string_view scanned() const { return {eback(), gptr()}; }

private:
    /// Hands over a line at a time, and skips the blank ones. The parser would keep them for its
    /// error text, with eight bytes for each line break.
    int_type underflow() override
    {
        constexpr std::size_t largest_piece = 4096; // a line may have many values
        std::size_t next = scanned().size();
        if (scanned().ends_with('\n')) {
            next = std::min(text_.find_first_not_of(text::white_space, next), text_.size());
        }
        const std::string_view piece = text_.substr(next, largest_piece);
        const std::size_t size = piece.contains('\n') ? piece.find('\n') + 1 : piece.size();
        setg(eback(), eback() + next, eback() + next + size);
        return size == 0 ? traits_type::eof() : traits_type::to_int_type(*gptr());
    }

    std::string_view text_;
    std::istream stream_{this};
};

std::size_t count_line_breaks(std::string_view text)
{
    return static_cast<std::size_t>(std::ranges::count(text, '\n'));
}

bool begins_container(std::string_view text)
{
    return text.starts_with('{') || text.starts_with('[');
}

/// Works on the text of a valid value, because parsing it would round its numbers.
std::string without_layout(std::string_view value)
{
    std::string result;
    bool is_in_string = false;
    bool is_escaped = false;
    for (const char character : value) {
        is_in_string = is_in_string != (character == '"' && !is_escaped);
        is_escaped = character == '\\' && !is_escaped;
        if (is_in_string || !text::white_space.contains(character)) {
            result += character;
        }
    }
    return result;
}

/// Names what people paste among JSON; empty for anything else.
std::string_view advice_for_remark(std::string_view text)
{
    if (text.starts_with("```")) {
        return ": it is a fence of Markdown. Remove it";
    }
    return text.starts_with('#') || text.starts_with("//") || text.starts_with("/*")
               ? ": JSON cannot have comments. Remove it"
               : "";
}

/// Each line would become a message, although the input is probably one document.
void refuse_json_over_lines(const std::string& first_line, std::size_t number)
{
    const std::string beginning = std::string(text::trimmed(first_line)) + '\n';
    if (begins_container(beginning) &&
        value_scanner().scan(beginning) == value_scanner::outcome::unfinished) {
        throw failure(exit_code::misuse,
                      "line " + std::to_string(number) +
                          " begins JSON that spans lines, but each line would be a message. Pass "
                          "the document as PAYLOAD, as in \"$(cat FILE)\", or put it on one line "
                          "with `jq -c .`");
    }
}

} // namespace

std::string_view advice_for_plain_text(std::string_view text)
{
    return begins_container(text::trimmed(text)) ? "" : ". To store any text, give --text";
}

asio::awaitable<std::vector<input_text>> payload_reader::next()
{
    return format_ == payload_format::json ? next_values() : next_lines();
}

asio::awaitable<std::vector<input_text>> payload_reader::next_lines()
{
    std::vector<input_text> texts;
    std::vector<std::string> lines;
    do {
        std::size_t number = source_.line_count();
        lines = co_await source_.next_lines();
        for (std::string& line : lines) {
            ++number;
            if (!text::trimmed(line).empty()) {
                if (!std::exchange(has_begun_, true) && format_ == payload_format::any) {
                    refuse_json_over_lines(line, number);
                }
                texts.push_back({std::move(line), number});
            }
        }
    } while (texts.empty() && !lines.empty());
    co_return texts;
}

asio::awaitable<std::vector<input_text>> payload_reader::next_values()
{
    constexpr std::chrono::nanoseconds time_per_byte{20}; // about that of a scan
    std::vector<input_text> values;
    std::vector<std::string> lines;
    do {
        lines = co_await source_.next_lines();
        for (const std::string& line : lines) {
            json_.append(line).push_back('\n');
        }
        // A scan cannot be resumed. So an unfinished value is scanned again only when it has
        // doubled or the input pauses, which keeps the time linear.
        bool should_wait =
            !lines.empty() && json_.size() < std::min(2 * tried_size_, max_text_size);
        if (should_wait) {
            should_wait = co_await input::has_more_within(time_per_byte * std::ssize(json_));
        }
        values = should_wait ? std::vector<input_text>() : take_values();
    } while (values.empty() && !lines.empty());
    if (lines.empty() && !json_.empty()) {
        throw failure(exit_code::misuse,
                      "line " + std::to_string(line_) + " is not valid JSON: its value never ends");
    }
    co_return values;
}

std::vector<input_text> payload_reader::take_values()
{
    std::vector<input_text> values;
    value_scanner scanner;
    std::string_view rest = json_;
    while (true) {
        const std::string_view gap = rest.substr(0, rest.find_first_not_of(text::white_space));
        line_ += count_line_breaks(gap);
        rest.remove_prefix(gap.size());
        const value_scanner::outcome outcome = scanner.scan(rest);
        const std::string_view value = text::trimmed(scanner.scanned());
        if (scanner.scanned().size() > max_text_size + 1) { // it may end with a line break
            throw failure(exit_code::misuse,
                          "line " + std::to_string(line_) + " begins a value of more than 100 MB");
        }
        if (outcome == value_scanner::outcome::unfinished) {
            break;
        }
        // "12 apples" and "1-2" are not two values, so only objects and arrays may share a line.
        const bool is_container = begins_container(value);
        if (outcome == value_scanner::outcome::invalid) {
            refuse_value(value, rest.substr(std::max<std::size_t>(value.size(), 1) - 1));
        }
        if (!is_container && !nlohmann::json::accept(rest.substr(0, rest.find('\n')))) {
            refuse_value(value, text::trimmed(rest.substr(value.size())));
        }
        const std::size_t breaks = count_line_breaks(value);
        line_ += breaks;
        values.push_back({breaks == 0 ? std::string(value) : without_layout(value), line_});
        rest.remove_prefix(value.size());
    }
    json_.erase(0, json_.size() - rest.size());
    tried_size_ = json_.size();
    return values;
}

/// `value`: the text up to the mistake. `mistake`: the text from there on.
void payload_reader::refuse_value(std::string_view value, std::string_view mistake) const
{
    const std::size_t last_line = line_ + count_line_breaks(value);
    std::string complaint = "line " + std::to_string(last_line) + " is not valid JSON";
    if (last_line != line_) {
        complaint += ", in the value that begins in line " + std::to_string(line_);
    }
    const std::string_view remark = advice_for_remark(mistake);
    complaint += remark.empty() ? advice_for_plain_text(value) : remark;
    throw failure(exit_code::misuse, complaint);
}

} // namespace skein::command
