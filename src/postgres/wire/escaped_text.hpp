#pragma once

#include <cstddef>
#include <string>
#include <string_view>

// PostgreSQL's type `text` takes only UTF-8 without NUL, while payloads and names may have any
// bytes. Each other byte is therefore stored as the private-use character U+10FE00 plus its value.
// Text that PostgreSQL takes is stored as it is, unless it would be mistaken for such an escaped
// text: then the bytes of its escape characters are escaped in turn.
//
// The mapping is one to one in both directions. Whatever another program has stored can therefore
// be read, and found again by the name that was read.

namespace skein::postgres {

/// Whether `escaped(bytes)` differs from `bytes`.
[[nodiscard]] bool needs_escapes(std::string_view bytes);

/// Returns the text that is stored for these bytes.
[[nodiscard]] std::string escaped(std::string_view bytes);

/// Returns the length of that text without making it.
[[nodiscard]] std::size_t escaped_length(std::string_view bytes);

/// Whether `unescaped(stored)` differs from `stored`.
[[nodiscard]] bool has_escapes(std::string_view stored);

/// Returns the bytes for which this text is stored.
[[nodiscard]] std::string unescaped(std::string_view stored);

/// Removes the escapes from a stored JSON value, whose strings are valid UTF-8 but may have NUL.
[[nodiscard]] std::string unescaped_json(std::string_view stored);

} // namespace skein::postgres
