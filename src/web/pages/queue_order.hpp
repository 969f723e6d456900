#pragma once

#include "web/pages/page.hpp"

#include <cstddef>
#include <string>
#include <vector>

// The overview cannot show all queues, so the server sorts its table. The field `sort` names a
// column, and `reverse` reverses its usual order: names ascend, and numbers descend.

namespace skein::web {

/// How many queues the overview shows. If there are more, the fullest come first by default.
inline constexpr std::size_t max_shown_queues = 100;

/// Returns the names of all queues that match the request's filter, in the requested order.
///
/// Throws: `errc::invalid_argument` for an unknown column.
[[nodiscard]] std::vector<std::string> sorted_queue_names(const page_context& ctx);

/// Turns the headings of the columns that can be sorted into links.
[[nodiscard]] std::vector<column> with_sort_links(const page_context& ctx,
                                                  std::vector<column> columns);

} // namespace skein::web
