#pragma once

#include <skein/detail/step.hpp>

#include <cstdint>
#include <exception>
#include <span>
#include <string>

// Stores the exception of a step, and makes it again in another process.
//
// C++ cannot construct a type from its name. So an exception comes back as one of the types that
// its step declares, or else as its nearest standard base. A handler that catches such a stand-in
// may take another path, which step_call.cpp detects.

namespace skein::api {

/// The value of a step that has failed.
struct stored_failure {
    std::string message;
    std::string type;          ///< the name of the dynamic type
    std::string declared_type; ///< the name of the type that `details` belongs to; may be empty
    std::string details;       ///< see `detail::failure_codec`
    std::string base;          ///< the nearest standard type; empty if it has none
    std::string category;      ///< of an error code
    int code = 0;
    int sqlite_code = 0;
    std::string sqlstate;
    bool is_exact = false; ///< whether the exception comes back with its type and all its data

    std::int64_t attempt = 0;
    std::string next_step;     ///< the name of the step or wait to which the handler went on
    bool is_rehearsed = false; ///< whether the handler was called again with the stand-in

    [[nodiscard]] std::string text() const;
    [[nodiscard]] static stored_failure parse(const std::string& text);
};

struct rebuilt_failure {
    std::exception_ptr exception = {};
    std::string type = {}; ///< the name of the type that it can replace, if any
};

using failure_codecs = std::span<const detail::failure_codec>;

[[nodiscard]] stored_failure describe_failure(const std::exception_ptr& failure,
                                              failure_codecs codecs);
[[nodiscard]] rebuilt_failure rebuild_failure(const stored_failure& stored, failure_codecs codecs);

} // namespace skein::api
