#pragma once

#include <functional>
#include <map>
#include <string>

namespace skein::inline v0_3 {

/// Short named texts that travel with a payload, such as a trace context, a tenant or an origin.
/// The publisher gives them in its options:
///
///     const skein::headers about{{"traceparent", trace}, {"tenant", "7"}};
///     co_await emails.enqueue(mail, {.headers = &about});
///
/// They are stored apart from the payload, as a JSON object.
///
/// Names are not empty; names and values are UTF-8. Their JSON is at most 8 KiB long.
using headers = std::map<std::string, std::string, std::less<>>;

} // namespace skein::inline v0_3
