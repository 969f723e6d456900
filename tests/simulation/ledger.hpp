#pragma once

#include "simulation/process.hpp"
#include "simulation/world.hpp"

#include <skein/observer.hpp>

#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

namespace skein::simulation {

/// One call of `skein::run`.
struct worker {
    process* host = nullptr;
    std::string name;
    std::string queue; ///< empty for a worker on messages
    std::size_t concurrency = 1;
    std::optional<instant> time_limit;
    std::stop_source stopper = {};
    instant stopped_at = long_ago;
    std::size_t running = 0;    ///< handlers
    instant full_at = long_ago; ///< the last time at which it had no free slot, or had not started
};

/// One call of a handler.
struct call {
    worker* runner = nullptr;
    std::string item; ///< such as "job 3"
    /// What only a limited number of calls may have at once: a key, a group, and the item itself.
    std::vector<std::string> places;
    std::stop_token stop;
    std::optional<instant> time_limit;
    instant began_at{};
};

/// How a handler ends.
enum class ending { succeeds, fails, fails_for_good, snoozes, is_interrupted, is_killed };

/// What is known of one job or message.
struct item_record {
    struct claim {
        process* holder = nullptr;
        instant at{};
        bool has_outcome = false;
    };

    std::vector<claim> claims;
    int own_failures = 0;     ///< of its handlers
    int charged_failures = 0; ///< according to the observer
    bool has_succeeded = false;
    bool has_failed_for_good = false;
    bool has_lapsed = false;
    bool is_acknowledged = false;
    bool is_dead = false;
    bool is_cancelled = false;
    bool is_asked_to_stop = false;

    [[nodiscard]] bool has_ended() const { return is_acknowledged || is_dead || is_cancelled; }
    /// Whether `holder`, or any holder if that is null, was impaired after it had claimed the item.
    [[nodiscard]] bool had_impaired_holder(const process* holder = nullptr) const;
};

[[nodiscard]] std::string name_of_job(std::int64_t id);
[[nodiscard]] std::string name_of_message(std::int64_t seq);

/// Follows what handlers do and what observers are told, and checks the safety invariants.
class ledger {
public:
    using running_call = std::list<call>::iterator;

    explicit ledger(world& surroundings) : world_(surroundings) {}

    [[nodiscard]] std::shared_ptr<observer> make_observer(process& host);

    [[nodiscard]] running_call begin(call started);
    void end(running_call ended, ending how);

    /// Checks that a message comes in the order of its group.
    void check_order(const std::string& group, std::int64_t seq);
    /// Checks that no more than `allowed` handlers have begun within a second.
    void check_rate(std::size_t allowed);
    /// Checks that a relay skips no event.
    void on_relayed(std::int64_t offset);
    /// Checks that no place has more calls than its limit. Called at the end of each tick.
    void check_places();

    /// A lower limit stops no job that has its place already, so only the highest one is checked.
    void set_limit(const std::string& place, std::size_t limit);
    /// A step of the wall clock refills a rate limit.
    void forget_rate() { throttled_starts_.clear(); }

    [[nodiscard]] bool is_running(const std::string& item) const;
    [[nodiscard]] item_record& job(std::int64_t id) { return items_[name_of_job(id)]; }
    [[nodiscard]] const std::map<std::string, item_record>& items() const { return items_; }

    std::vector<std::int64_t> job_ids; ///< of all jobs whose commit was reported
    std::size_t published_messages = 0;
    std::size_t scheduled_jobs = 0;
    std::int64_t published_offset = 0;
    std::int64_t relayed_offset = 0;
    /// The last time at which a job was claimed for its last attempt after a lapse.
    instant suspect_claimed_at = long_ago;

private:
    class process_observer;

    void on_job(process& host, const job_event& event);
    void on_message(process& host, const message_event& event);
    void on_event(process& host, const std::string& item, const std::string& what);
    [[nodiscard]] bool is_true(const std::string& what, item_record& item, const process& host);
    [[nodiscard]] bool had_reason_to_cancel(const call& ended);
    [[nodiscard]] bool is_beyond_control(const call& running);

    world& world_;
    std::map<std::string, item_record> items_;
    std::list<call> calls_;
    std::map<std::string, std::size_t> limits_;    ///< of places; 1 if absent
    std::map<std::string, std::int64_t> last_seq_; ///< by group
    std::deque<instant> throttled_starts_;
};

} // namespace skein::simulation
