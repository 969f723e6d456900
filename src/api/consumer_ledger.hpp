#pragma once

#include <skein/stream_event.hpp>

#include <cstdint>
#include <deque>
#include <limits>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>

namespace skein::api {

/// What one consumer has returned and saved. It decides whether a transaction that saves an offset
/// would book an event twice, or pass over one. Safe from any thread.
class consumer_ledger : public std::enable_shared_from_this<consumer_ledger> {
public:
    enum class save_kind {
        declared, ///< outside a transaction, where it says that all earlier events are done
        booked,   ///< in a transaction
    };

    /// One of the consumer's own saves. It counts from its call until it is destroyed, and for good
    /// once it is confirmed.
    class own_save;

    /// `saved` is the stored offset when the consumer starts.
    explicit consumer_ledger(std::int64_t saved) noexcept : saved_at_start_(saved) {}

    /// Notes the events that one call of `next` is about to return; at least one.
    void note_returned(std::span<const stream_event> events) noexcept;

    [[nodiscard]] std::shared_ptr<own_save> begin_save(std::int64_t offset, save_kind kind);

    /// Returns why a transaction that has found `stored` must not save `offset`; nothing if it may.
    [[nodiscard]] std::optional<std::string> find_objection(std::optional<std::int64_t> stored,
                                                            std::int64_t offset) const;

private:
    struct pending_save {
        std::int64_t offset = 0;
        save_kind kind = save_kind::declared;
    };

    static constexpr std::int64_t none = std::numeric_limits<std::int64_t>::min();

    [[nodiscard]] std::optional<std::int64_t> find_skipped(std::int64_t done,
                                                           std::int64_t offset) const noexcept;

    const std::int64_t saved_at_start_;

    mutable std::mutex mutex_;
    std::int64_t confirmed_ = none; ///< the highest own save that is committed
    std::list<pending_save> pending_;
    /// The last event that was returned although it was saved before the start.
    std::int64_t repeated_ = none;
    // The last offsets of the calls of `next`, in their order.
    std::int64_t forgotten_call_ = none; ///< stands for all that have not fitted into the list
    std::deque<std::int64_t> earlier_calls_;
    std::int64_t latest_call_ = none;
};

class consumer_ledger::own_save {
public:
    own_save(std::shared_ptr<consumer_ledger> ledger, std::int64_t offset, save_kind kind);
    own_save(const own_save&) = delete;
    own_save& operator=(const own_save&) = delete;
    ~own_save();

    /// Called after the commit.
    void confirm() noexcept;

private:
    const std::shared_ptr<consumer_ledger> ledger_;
    std::list<pending_save>::iterator entry_;
};

} // namespace skein::api
