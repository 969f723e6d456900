#pragma once

#include "conformance/rate_limit/either_algorithm.hpp"
#include "support/manual_database.hpp"

#include <skein/skein.hpp>

#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <string>
#include <utility>

/// Each kind of waiting: how to wait, and what ends the wait.
///
/// `wait`, `wait_within` and `try_now` are the three forms of the call. At first there is nothing
/// to get; `serve` commits something for one waiter. After `make_due_at_110`, the wait ends by time
/// alone, at 110 s. If `is_repeated`, a waiter that has got it gets it again. The `suffix` makes
/// the names of one instance differ from those of earlier ones in the same database.
namespace skein::conformance {

struct kind {
    static constexpr bool is_repeated = false;
};

struct a_job : kind {
    static constexpr const char* name = "Job";

    a_job(support::manual_database& db, const std::string& suffix)
        : queue_(db.database().queue("q" + suffix))
    {
        EXPECT_FALSE(db.run(queue_.try_claim())); // the tables exist
    }

    auto wait() { return queue_.claim(); }
    auto wait_within(duration limit) { return queue_.claim_within(limit); }
    auto try_now() { return queue_.try_claim(); }
    auto serve() { return queue_.enqueue("1"); }

    void make_due_at_110(support::manual_database& db)
    {
        db.run(queue_.enqueue("1", {.due = std::chrono::seconds{10}}));
    }

protected:
    queue queue_;
};

struct many_jobs : a_job {
    static constexpr const char* name = "ManyJobs";

    using a_job::a_job;

    auto wait() { return queue_.claim_many(3); }
    auto wait_within(duration limit) { return queue_.claim_many_within(limit, 3); }
    auto try_now() { return queue_.claim_many_within(duration::zero(), 3); }
};

struct a_message : kind {
    static constexpr const char* name = "Message";

    a_message(support::manual_database& db, const std::string& suffix)
        : prefix_("harel" + suffix), transport_(db.database().transport({.prefix = prefix_}))
    {
        EXPECT_FALSE(db.run(transport_.try_claim()));
    }

    auto wait() { return transport_.claim(); }
    auto wait_within(duration limit) { return transport_.claim_within(limit); }
    auto try_now() { return transport_.try_claim(); }

    /// Each message in a group of its own, since a group delivers one at a time.
    auto serve() { return transport_.publish("ours" + std::to_string(++count_), "1"); }

    void make_due_at_110(support::manual_database& db)
    {
        db.run(serve());
        static_cast<void>(
            db.run(transport_.claim({.visibility = std::chrono::seconds{10}})).detach());
    }

private:
    std::string prefix_;
    transport transport_;
    int count_ = 0;
};

/// Each waiter has a reader of its own, since a reader accepts one call at a time. The last one
/// that waited is the one that tries.
template <class Reader>
class readers : public kind {
public:
    explicit readers(std::function<Reader(std::size_t)> make) : make_(std::move(make)) { add(); }

    auto wait() { return one_that_is_free().next(); }
    auto wait_within(duration limit) { return one_that_is_free().next_within(limit); }
    auto try_now() { return all_.back().try_next(); }

private:
    void add() { all_.push_back(make_(all_.size())); }

    Reader& one_that_is_free()
    {
        if (std::exchange(is_used_, true)) {
            add();
        }
        return all_.back();
    }

    std::function<Reader(std::size_t)> make_;
    std::deque<Reader> all_;
    bool is_used_ = false;
};

struct an_event : readers<consumer> {
    static constexpr const char* name = "Event";

    an_event(support::manual_database& db, const std::string& suffix)
        : readers([&db, suffix](std::size_t number) {
              const std::string reader = std::to_string(number);
              return db.run(db.database()
                                .stream("s" + suffix)
                                .consumer(reader, {.start = consumer_start::end}));
          }),
          stream_(db.database().stream("s" + suffix))
    {
        db.run(stream_.publish("1"));
        EXPECT_TRUE(db.run(try_now())); // the tables exist
    }

    auto serve() { return stream_.publish("1"); }

private:
    stream stream_;
};

struct a_notification : readers<listener> {
    static constexpr const char* name = "Notification";

    a_notification(support::manual_database& db, const std::string& suffix)
        : readers([&db, suffix](std::size_t) {
              return db.run(db.database().channel("c" + suffix).listen());
          }),
          channel_(db.database().channel("c" + suffix))
    {
    }

    auto serve() { return channel_.notify("1"); }

private:
    channel channel_;
};

/// A lock that is held until it is served, which can happen once.
struct a_lock : kind {
    static constexpr const char* name = "Lock";

    a_lock(support::manual_database& db, const std::string& suffix)
        : lock_(db.database().lock("l" + suffix)),
          guard_(db.run(db.database().lock("l" + suffix, std::chrono::seconds::max()).acquire()))
    {
    }

    auto wait() { return lock_.acquire(); }
    auto wait_within(duration limit) { return lock_.acquire_within(limit); }
    auto try_now() { return lock_.try_acquire(); }
    auto serve() { return guard_.release(); }

    void make_due_at_110(support::manual_database& db)
    {
        db.run(guard_.release());
        support::manual_database holder = db.beside();
        guard_ =
            holder.run(holder.database().lock(lock_.name(), std::chrono::seconds{10}).acquire());
    }

private:
    named_lock lock_;
    lock_guard guard_;
};

/// One permit every ten seconds; the first is taken.
template <bool IsPaced>
struct a_permit : kind {
    static constexpr const char* name = IsPaced ? "PacedPermit" : "WindowedPermit";
    static constexpr std::chrono::seconds per{10};

    a_permit(support::manual_database& db, const std::string& suffix)
        : db_(&db), limit_(db.database().rate_limit("r" + suffix,
                                                    conformance::either_algorithm(IsPaced, 1, per)))
    {
        EXPECT_TRUE(db.run(limit_.try_take()));
    }

    auto wait() { return limit_.take(); }
    auto wait_within(duration limit) { return limit_.take_within(limit); }
    auto try_now() { return limit_.try_take(); }

    /// A step of the wall clock wakes nobody; the commit that removes the old count does.
    auto serve()
    {
        db_->clock().set_wall(db_->now() + per);
        return db_->database().maintain_once({.rate_limits = std::chrono::seconds{0}});
    }

    void make_due_at_110(support::manual_database& /*db*/) {}

private:
    support::manual_database* db_;
    rate_limit limit_;
};

struct an_end_of_a_job : kind {
    static constexpr const char* name = "Result";

    static constexpr bool is_repeated = true;

    an_end_of_a_job(support::manual_database& db, const std::string& suffix)
        : results_(db.database().results())
    {
        id_ = db.run(db.database().queue("q" + suffix).enqueue("1")).id;
    }

    auto wait() { return results_.wait(id_); }
    auto wait_within(duration limit) { return results_.wait_within(limit, id_); }
    auto try_now() { return results_.wait_within(duration{0}, id_); }
    auto serve() { return results_.save(id_, "1"); }

    void make_due_at_110(support::manual_database& db)
    {
        id_ =
            db.run(db.database().queue("q").enqueue("1", {.expires_in = std::chrono::seconds{10}}))
                .id;
    }

private:
    results results_;
    std::int64_t id_ = 0;
};

using windowed_permit = a_permit<false>;
using paced_permit = a_permit<true>;

/// All kinds; those that time can end; those that serve one waiter at a time; those that serve all
/// waiters; and those whose result stays or goes back if nobody takes it.
using every_kind = ::testing::Types<a_job, many_jobs, a_message, an_event, a_notification, a_lock,
                                    windowed_permit, paced_permit, an_end_of_a_job>;
using timed_kinds = ::testing::Types<a_job, many_jobs, a_message, a_lock, windowed_permit,
                                     paced_permit, an_end_of_a_job>;
using exclusive_kinds =
    ::testing::Types<a_job, many_jobs, a_message, a_lock, windowed_permit, paced_permit>;
using shared_kinds = ::testing::Types<an_event, a_notification, an_end_of_a_job>;
using kept_kinds = ::testing::Types<a_job, many_jobs, a_message, an_event, a_notification, a_lock,
                                    an_end_of_a_job>;

struct kind_names {
    template <class Kind>
    static std::string GetName(int /*index*/)
    {
        return Kind::name;
    }
};

} // namespace skein::conformance
