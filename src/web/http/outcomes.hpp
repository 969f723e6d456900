#pragma once

#include "web/pages/page.hpp"

#include <asio/awaitable.hpp>

// Runs the handlers of pages and forms, and answers for those that fail.

namespace skein::web {

using page_maker = asio::awaitable<reply> (*)(context_ptr);

/// Returns a page, or one that says why it cannot be shown.
[[nodiscard]] asio::awaitable<reply> show_page(context_ptr ctx, page_maker show);

/// Lets a form act, unless it has acted before or is outdated; see `sent_forms`. If it fails, or
/// its question is declined, its page comes back with its input.
[[nodiscard]] asio::awaitable<reply> submit_form(context_ptr ctx, page_maker change,
                                                 page_maker show);

} // namespace skein::web
