#pragma once

#include <skein/asio.hpp>
#include <skein/claim_options.hpp>
#include <skein/clock.hpp>
#include <skein/export.hpp>
#include <skein/job.hpp>

#include <cstddef>
#include <initializer_list>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace skein::backend {
class claim_source;
}

namespace skein::inline v1_0 {

class queue;

/// Claims jobs from several queues in one wait, by preference: a job of a later queue is claimed
/// only when none of the earlier ones has one due.
///
///     const skein::queue_choice work{urgent, normal};
///     skein::job job = co_await work.claim();
///
/// The queues must belong to the same `database` object. If you spread queues over several files or
/// servers, use one `run` for each database.
///
/// A job is leased for the `visibility` of its queue's handle unless the claim says otherwise.
///
/// This class is a handle like `queue`. What that class says of all operations also applies here.
class SKEIN_EXPORT queue_choice {
public:
    /// Combines queues, the preferred one first.
    ///
    /// Throws: `errc::invalid_argument` for an empty list, more than 100 queues, duplicates, and
    /// queues of different databases.
    explicit queue_choice(std::span<const queue> queues);
    queue_choice(std::initializer_list<queue> queues);

    /// Makes a choice of one queue, so that a function that takes a choice also takes a queue.
    queue_choice(const queue& only) noexcept; // NOLINT(google-explicit-constructor)

    /// Leases the first job that is due, of the first queue that has one. In all other respects, it
    /// works like the function of `queue` with the same name.
    [[nodiscard]] asio::awaitable<job> claim(const claim_options& options = {}) const;
    [[nodiscard]] asio::awaitable<job> claim(std::string_view worker) const;
    [[nodiscard]] asio::awaitable<std::optional<job>>
    try_claim(const claim_options& options = {}) const;
    [[nodiscard]] asio::awaitable<std::optional<job>>
    claim_within(duration limit, const claim_options& options = {}) const;

    /// Leases up to `max_count` jobs, like the functions of `queue` with these names. If the jobs
    /// of the first queue are not enough, it takes those of the next queues.
    [[nodiscard]] asio::awaitable<std::vector<job>>
    claim_many(std::size_t max_count, const claim_options& options = {}) const;
    [[nodiscard]] asio::awaitable<std::vector<job>>
    claim_many_within(duration limit, std::size_t max_count,
                      const claim_options& options = {}) const;

private:
    friend class backend::claim_source;

    std::shared_ptr<const backend::claim_source> claims_;
};

} // namespace skein::inline v1_0
