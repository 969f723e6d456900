#pragma once

#include "core/pace.hpp"
#include "runtime/engine.hpp"
#include "runtime/operation.hpp"
#include "runtime/time.hpp"

#include <skein/rate_limit.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace skein::backend {

/// The checked arguments of `database::rate_limit`.
struct rate_limit_settings {
    std::string name;
    // A limit without a pace allows `permits` in each fixed window of `per` seconds.
    std::int64_t permits = 0;
    std::int64_t per = 0; ///< seconds

    std::optional<core::pace> pace; ///< set if the limit is paced
};

[[nodiscard]] paced public_pace(const core::pace& pace);
[[nodiscard]] core::pace stored_pace(const paced& rate);

/// What `rate_limit::read_turn_times` has found, in epoch microseconds. A missing row is absent.
struct turn_times {
    std::int64_t now = 0;
    std::optional<std::int64_t> ticket;
    std::optional<std::int64_t> line;
    std::optional<std::int64_t> lifeline;
};

/// Where a slot may begin, and its length, in microseconds. `earliest` is not after `latest`.
struct slot_range {
    std::int64_t earliest = 0;
    std::int64_t latest = 0;
    std::int64_t spacing = 0;
};

/// The object behind a `rate_limit` handle.
class rate_limit : public std::enable_shared_from_this<rate_limit> {
public:
    rate_limit(const rate_limit&) = delete;
    rate_limit& operator=(const rate_limit&) = delete;
    virtual ~rate_limit() = default;

    [[nodiscard]] static const std::shared_ptr<const rate_limit>&
    of(const skein::rate_limit& handle) noexcept
    {
        return handle.state_;
    }

    [[nodiscard]] const std::shared_ptr<runtime::engine>& engine() const noexcept
    {
        return engine_;
    }
    [[nodiscard]] const rate_limit_settings& settings() const noexcept { return settings_; }

    /// Two limits have the same key exactly if they share their permits and their waiters.
    [[nodiscard]] const std::string& key() const noexcept { return key_; }

    /// Whether both are the same limit of one database object.
    [[nodiscard]] bool is_same_as(const rate_limit& other) const noexcept
    {
        return engine_ == other.engine_ && key_ == other.key_;
    }

    /// Returns another limit of the same database.
    [[nodiscard]] virtual std::shared_ptr<const rate_limit>
    sibling(rate_limit_settings settings) const = 0;

    /// Waits for a permit and takes it; on timeout, none is taken. Inside a transaction it does not
    /// wait. The result has its `retry_after` only if it has not waited.
    [[nodiscard]] virtual runtime::request<permit_outcome> take(runtime::timeout timeout) const = 0;

    [[nodiscard]] runtime::request<permit_outcome> try_take() const
    {
        return take({runtime::steady_time::duration::zero()});
    }

    // The turns of throttled jobs; see worker/throttle.cpp. Each row has a label of digits and
    // slashes, and a time in epoch microseconds. It is stored among the paced limits, so it is
    // moved with them, and pruned once its time has passed.

    /// Reads the rows with these labels from one snapshot.
    [[nodiscard]] virtual runtime::request<turn_times>
    read_turn_times(std::string_view ticket, std::string_view line,
                    std::string_view lifeline) const = 0;

    /// Sets a row, or removes it if `time` is absent. The result says whether it is set.
    [[nodiscard]] virtual runtime::request<bool>
    write_turn_time(std::string_view label, std::optional<std::int64_t> time) const = 0;

    /// Books the slot that begins at the row's time, or at `slots.earliest` if that is later, and
    /// sets the row to its end. The result is its beginning. If that would be after `slots.latest`,
    /// it is absent and nothing is written.
    [[nodiscard]] virtual runtime::request<std::optional<std::int64_t>>
    book_slot(std::string_view label, slot_range slots) const = 0;

protected:
    rate_limit(std::shared_ptr<runtime::engine> engine, rate_limit_settings settings);

    /// What a row of turns has in its key where a paced limit has its pace. It begins with "0/",
    /// which no pace does.
    [[nodiscard]] std::string turn_tag(std::string_view label) const;

private:
    const std::shared_ptr<runtime::engine> engine_;
    const rate_limit_settings settings_;
    const std::string key_;
};

} // namespace skein::backend
