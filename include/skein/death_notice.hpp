#pragma once

#include <skein/export.hpp>
#include <skein/payload_codec.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skein::inline v1_0 {

/// The payload of a job that tells of another job's death; see `queue_settings::on_death`. It is
/// stored as a JSON object with these four members.
///
/// The job may have been redriven by the time that its notice is handled, and then gets another
/// notice if it dies again.
struct death_notice {
    std::int64_t id = 0; ///< of the dead job, and so of its dead letter
    std::string queue;   ///< the queue in which it has died
    std::string error;   ///< see `job_info::last_error`

    /// The dead job's payload, for `decode_payload`. It is absent if that has over 4 KiB, is not
    /// JSON, or is `null`. The dead letter still has it.
    std::optional<std::string> payload = {};

    friend bool operator==(const death_notice&, const death_notice&) = default;
};

/// Lets a handler take a `death_notice`, and a test enqueue one.
template <>
struct SKEIN_EXPORT payload_codec<death_notice> {
    static constexpr payload_format format = payload_format::json;

    /// Returns the notice's JSON text.
    static std::string encode(const death_notice& notice);

    /// Reads a notice; throws `errc::invalid_payload` for any other text.
    static death_notice decode(std::string_view text);
};

} // namespace skein::inline v1_0
