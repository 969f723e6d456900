#include "command/terminal/plain_text.hpp"

#include <algorithm>
#include <clocale>
#include <cwchar>

namespace skein::command {

namespace {

/// Makes this thread decode UTF-8, whatever the user's locale is.
class utf8_scope {
public:
    utf8_scope() : before_(::uselocale(utf8())) {}
    utf8_scope(const utf8_scope&) = delete;
    utf8_scope& operator=(const utf8_scope&) = delete;
    ~utf8_scope() { ::uselocale(before_); }

private:
    static ::locale_t utf8()
    {
        static const ::locale_t locale = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
        return locale;
    }

    ::locale_t before_;
};

/// Calls `visit(character, its bytes)` for each character until that returns false.
template <class Visit>
void for_each_character(std::string_view text, Visit visit)
{
    const utf8_scope scope;
    for (bool goes_on = true; goes_on && !text.empty();) {
        wchar_t character = 0;
        std::mbstate_t state{};
        // NOLINTNEXTLINE(concurrency-mt-unsafe): it is safe with a state of its own
        const std::size_t read = std::mbrtowc(&character, text.data(), text.size(), &state);
        const std::size_t length = std::max<std::size_t>(read, 1);
        const bool is_valid = length <= text.size();
        goes_on = is_valid ? visit(character, text.substr(0, length)) : visit(L'\uFFFD', "\uFFFD");
        text.remove_prefix(is_valid ? length : 1);
    }
}

std::size_t columns_of(wchar_t character)
{
    const int columns = ::wcwidth(character);
    return columns < 0 ? 1 : static_cast<std::size_t>(columns);
}

} // namespace

std::string without_controls(std::string_view text, std::string_view allowed)
{
    std::string plain;
    for_each_character(text, [&](wchar_t character, std::string_view bytes) {
        const bool is_control = character < L' ' || (character >= 0x7f && character < 0xa0);
        plain += is_control && !allowed.contains(bytes) ? " " : bytes;
        return true;
    });
    return plain;
}

std::size_t width_of(std::string_view text)
{
    std::size_t width = 0;
    for_each_character(text, [&](wchar_t character, std::string_view /*bytes*/) {
        width += columns_of(character);
        return true;
    });
    return width;
}

std::string shortened(std::string_view text, std::size_t width)
{
    if (width_of(text) <= width) {
        return std::string(text);
    }
    std::string beginning;
    std::size_t used = 0;
    for_each_character(text, [&](wchar_t character, std::string_view bytes) {
        used += columns_of(character);
        beginning += used < width ? bytes : "";
        return used < width;
    });
    return beginning + "…";
}

} // namespace skein::command
