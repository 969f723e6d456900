#pragma once

#include "web/pages/page.hpp"

#include <skein/clock.hpp>

#include <initializer_list>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>

// The fields of forms. A field that shows a stored value also sends a digest of that value. So an
// action can write only what was edited, and keeps what others have changed meanwhile.

namespace skein::web {

/// Thrown by an action whose page has shown something that is no longer so.
class outdated_form : public std::runtime_error {
public:
    using runtime_error::runtime_error;
};

/// Throws `errc::invalid_argument` for a field that is repeated or unknown. Control fields, and the
/// digests of `names`, are always known.
///
/// `list`: a further field, which may have several values.
void expect_fields(const form& fields, std::initializer_list<std::string_view> names = {},
                   std::optional<std::string_view> list = {});

/// Throws `errc::invalid_argument` for a button that the page does not have.
[[noreturn]] void refuse_action();

/// Returns a form that changes something. All such forms are made here, so that each has a stamp;
/// see `sent_forms`.
[[nodiscard]] markup post_form(const page_context& ctx, const std::string& address,
                               const markup& content, const markup& attributes = {});

/// Returns a form with inputs that is posted to this page. If it has digests, an update
/// replaces it as a whole, and only while the viewer has not touched it.
[[nodiscard]] markup edit_form(const page_context& ctx, const markup& fields, const markup& buttons,
                               const markup& attributes = {});

/// Returns hidden fields that send these again.
[[nodiscard]] markup repeated_fields(const form& fields);

/// A form that has failed comes back with its input. This returns what a field has sent in that
/// case, and otherwise `stored`.
[[nodiscard]] std::string_view sent_value(const form& sent, std::string_view name,
                                          std::string_view stored = {});

/// Returns the fields of this request if the button `action` has sent it; otherwise none.
[[nodiscard]] const form& sent_by(const page_context& ctx, std::string_view action);

/// Returns the hidden digest for a field that shows `stored`.
[[nodiscard]] markup digest_field(const form& sent, std::string_view name, std::string_view stored);

/// Returns a labelled input with its digest.
[[nodiscard]] markup edit_field(const form& sent, std::string_view name, std::string_view label,
                                std::string_view stored, std::string_view placeholder = {});

/// Returns whether a field is a button, an answer, a stamp or a digest, rather than input.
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
