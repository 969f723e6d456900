#pragma once

#include <skein/export.hpp>

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace skein::inline v1_0 {

/// Identifies one claim of one job. `job::detach` returns it, and `queue::attach` takes it back.
/// The claims of a job are numbered from 1 for its whole life, so fences of earlier claims are
/// stale. That number is not `job::attempt`: it also counts the claims that were given back, and
/// those before a redrive.
///
/// Its string form can be stored or sent: `<id>:<claim number>:<worker>`, such as `17:1:mailer`.
/// The numbers are decimal; the worker's name is the rest, whatever its bytes are.
class SKEIN_EXPORT job_fence {
public:
    /// Makes a fence that matches no claim.
    job_fence() = default;

    /// Makes the fence of a claim that was made in SQL, from the three parts that the SQL functions
    /// take and return. Those functions call the claim number `attempt` or `attempts`.
    job_fence(std::int64_t id, std::string worker, std::int64_t claim_number) noexcept
        : id_(id), worker_(std::move(worker)), claim_number_(claim_number)
    {
    }

    /// Parses a string that `to_string` has written.
    ///
    /// Throws: `errc::invalid_argument` for a string in any other format.
    [[nodiscard]] static job_fence parse(std::string_view text);

    /// Returns the parts: `job::id`, the name of the worker that claimed, and the claim's number.
    [[nodiscard]] std::int64_t id() const noexcept { return id_; }
    [[nodiscard]] const std::string& worker() const noexcept { return worker_; }
    [[nodiscard]] std::int64_t claim_number() const noexcept { return claim_number_; }

    /// Returns whether both name the same claim.
    [[nodiscard]] bool operator==(const job_fence& other) const = default;

private:
    std::int64_t id_ = 0;
    std::string worker_;
    std::int64_t claim_number_ = 0;
};

/// Identifies one claim of one message. `message::detach` returns it, and `transport::attach` takes
/// it back. Each claim makes a new token, so fences of earlier claims are stale.
///
/// Its string form can be stored or sent: `<seq>:<token>:<group>`. The number is decimal. The token
/// contains the worker's name, so each `%` in it is written as `%25`, and each `:` as `%3A`. The
/// group is the rest, whatever its bytes are.
class SKEIN_EXPORT message_fence {
public:
    /// Makes a fence that matches no claim.
    message_fence() = default;

    /// Makes the fence of a claim that was made in SQL, from the three parts that the SQL functions
    /// take and return.
    message_fence(std::int64_t seq, std::string group, std::string token) noexcept
        : seq_(seq), group_(std::move(group)), token_(std::move(token))
    {
    }

    /// Parses a string that `to_string` has written.
    ///
    /// Throws: `errc::invalid_argument` for a string in any other format.
    [[nodiscard]] static message_fence parse(std::string_view text);

    /// Returns the parts: `message::seq`, `message::group`, and the token of the claim.
    [[nodiscard]] std::int64_t seq() const noexcept { return seq_; }
    [[nodiscard]] const std::string& group() const noexcept { return group_; }
    [[nodiscard]] const std::string& token() const noexcept { return token_; }

    /// Returns whether both name the same claim.
    [[nodiscard]] bool operator==(const message_fence& other) const = default;

private:
    std::int64_t seq_ = 0;
    std::string group_;
    std::string token_;
};

/// Identifies one holder of a lock; see `lock_guard::fence`. A later holder of the same lock has a
/// greater fence. Its string form is its number in decimal.
class SKEIN_EXPORT lock_fence {
public:
    /// Makes a fence that is less than that of every holder.
    lock_fence() = default;

    /// Makes a fence from its number, as an external resource stores it or the SQL functions return
    /// it.
    explicit lock_fence(std::int64_t number) noexcept : number_(number) {}

    /// Parses a string that `to_string` has written.
    ///
    /// Throws: `errc::invalid_argument` for a string in any other format.
    [[nodiscard]] static lock_fence parse(std::string_view text);

    /// Returns the number, for a resource that stores and compares it.
    [[nodiscard]] std::int64_t number() const noexcept { return number_; }

    /// Compares the numbers: a later holder of a lock has the greater fence.
    [[nodiscard]] std::strong_ordering operator<=>(const lock_fence& other) const = default;

private:
    std::int64_t number_ = 0;
};

/// Returns the string form of a fence, which the `parse` function of its class reads.
[[nodiscard]] SKEIN_EXPORT std::string to_string(const job_fence& fence);
[[nodiscard]] SKEIN_EXPORT std::string to_string(const message_fence& fence);
[[nodiscard]] SKEIN_EXPORT std::string to_string(lock_fence fence);

} // namespace skein::inline v1_0
