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

protected:
    rate_limit(std::shared_ptr<runtime::engine> engine, rate_limit_settings settings);

private:
    const std::shared_ptr<runtime::engine> engine_;
    const rate_limit_settings settings_;
    const std::string key_;
};

} // namespace skein::backend
