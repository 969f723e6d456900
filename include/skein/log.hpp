#pragma once

#include <skein/detail/enum_formatter.hpp>
#include <skein/detail/plain_callback.hpp>
#include <skein/export.hpp>

#include <concepts>
#include <functional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace skein::inline v1_0 {

/// The severity of a log message or a `finding`.
enum class log_level {
    /// Worth knowing: a database was opened or closed, or a check has found a paused queue.
    info,
    /// Something is stuck, or may go wrong later. skein keeps running, but you should look into it.
    warning,
    /// Data is damaged, or work is far behind. Only findings have this level.
    error,
};

/// Returns the name of the enumerator, such as "warning".
[[nodiscard]] SKEIN_EXPORT std::string to_string(log_level level);

/// The default log. It writes warnings and errors to standard error, one line each, and ignores
/// other messages.
SKEIN_EXPORT void log_to_stderr(log_level level, std::string_view text);

/// Receives log messages: whole sentences without a newline. skein puts no payload and no header
/// into them. They contain the names of queues, topics and schedules, and the messages of the
/// exceptions that your handlers and sinks throw.
///
/// Repeated warnings are summarized. Of those that differ only in their numbers and ids, the
/// function receives five in a minute. One more line then counts the others, when the database is
/// next used after that minute, or is closed.
///
/// Called on the thread that opens the database, and then on its strand, one call at a time. It
/// must stay valid until the last copy of the `database` is destroyed or, on your own executor,
/// until that executor has closed the database. Later warnings, about handles that outlive the
/// database, go to standard error. It should return quickly and must not throw.
class log_function : public std::function<void(log_level, std::string_view)> {
public:
    /// Makes an empty function, which logs nothing, or one that calls `callback`.
    log_function() = default;
    template <class Function>
        requires(!std::same_as<std::remove_cvref_t<Function>, log_function> &&
                 std::constructible_from<function, Function>)
    log_function(Function&& callback) // NOLINT(google-explicit-constructor)
        : function(std::forward<Function>(callback))
    {
        detail::require_plain_callback<std::decay_t<Function>, log_level, std::string_view>();
    }
};

} // namespace skein::inline v1_0
