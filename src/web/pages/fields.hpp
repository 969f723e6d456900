#pragma once

#include "web/pages/page.hpp"

#include <skein/clock.hpp>

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

// The fields of forms. A field that shows a stored value also sends a digest of that value. So an
// action can write only what was edited, and keeps what others have changed meanwhile.

namespace skein::web {

/// Throws `errc::invalid_argument` for a field that is repeated or unknown. The fields `do` and
/// `sure`, and the digests of `names`, are always known.
///
/// `list`: a further field, which may have several values.
void expect_fields(const form& fields, std::initializer_list<std::string_view> names = {},
                   std::optional<std::string_view> list = {});

/// Throws `errc::invalid_argument` for a button that the page does not have.
[[noreturn]] void refuse_action();

/// Returns a form that is posted to this page. If it has digests, it must stand outside the live
/// parts of the page, since an update would replace them.
[[nodiscard]] markup edit_form(const page_context& ctx, const markup& fields,
                               const markup& buttons);

/// Returns the hidden digest for a field that shows `value`.
[[nodiscard]] markup digest_field(std::string_view name, std::string_view value);

/// Returns a labelled input with its digest.
[[nodiscard]] markup edit_field(std::string_view name, std::string_view label,
                                std::string_view value, std::string_view placeholder = {});

/// Returns whether a field is a button, an answer or a digest, rather than input.
[[nodiscard]] bool is_control_field(std::string_view name);

/// Returns whether a field was sent, and differs from what its form has shown.
[[nodiscard]] bool is_edited(const form& fields, std::string_view name);

/// Restores the line breaks of a text area, which browsers send as CRLF.
[[nodiscard]] std::string with_line_feeds(std::string_view text);

/// Reads a duration as the command does. Returns nothing if the field is missing or empty.
///
/// Throws: `errc::invalid_argument` for any other text, such as a number without a unit.
[[nodiscard]] std::optional<duration> duration_in(const form& fields, std::string_view name);

} // namespace skein::web
