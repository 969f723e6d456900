#pragma once

#include "simulation/records.hpp"
#include "support/asio.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

// The programs of workflows, and the one interpreter that runs them, durably or in memory.

namespace skein::simulation {

enum class failure_type { none, passing, permanent };

/// What the outside world has answered to a step or a wait.
struct step_answer {
    std::string text; ///< the value, or the message of the failure
    failure_type failure = failure_type::none;

    [[nodiscard]] std::string value_or_throw() const;
    bool operator==(const step_answer&) const = default;
};

/// Begins the value of a wait whose signal has not come, or whose jobs have not all finished.
inline const std::string in_vain = "in vain";

/// Waits decode their signals as numbers, so they cannot decode this value.
inline const std::string wrong_signal_value = "null";

struct signal_record {
    std::string name;
    std::vector<scripted_step*> waits = {};
    bool may_be_sent = false;              ///< a sender has begun
    bool may_be_wrong = false;             ///< likewise, with `wrong_signal_value`
    std::optional<std::string> value = {}; ///< a sender has learned that it was the first
};

/// One step or wait of a workflow, and what has become of it. Loops are unrolled, so that each
/// round has records of its own.
struct scripted_step {
    step_kind kind = step_kind::function;
    std::string name;                   ///< as the library knows it; it may repeat
    std::optional<instant> length = {}; ///< of a function or a sleep, or the limit of a wait
    bool takes_transaction = false;
    signal_record* signal = nullptr;      ///< what it waits for, or sends in its transaction
    std::vector<job_order> children = {}; ///< if empty, it has one child in the bounded queue

    /// Runs after a failure, or after a wait in vain. If it is empty, a failure is not caught.
    std::vector<scripted_step> compensation;
    bool catches_any_exception = false; ///< otherwise only `step_failure`
    bool returns_after_compensation = false;

    std::string label = {};                 ///< unique in the run; it marks values and effects
    std::optional<step_answer> answer = {}; ///< the first one with which a handler has gone on
    std::size_t answered_at = 0;            ///< a position in the history
    bool was_called = false;
    bool is_stored = false; ///< surely

    // A wait begins between its first call and its first suspension.
    std::optional<countdown> since_call = {};
    std::optional<countdown> since_suspension = {};
    bool is_signalled = false; ///< surely in time
    bool is_ended_by_operator = false;
    instant ended_by_operator_at{};
};

using script = std::vector<scripted_step>;

/// Runs a script as a user would write it, with `try` and `catch`. It knows nothing of claims,
/// suspensions or the errors of a database.
class interpreter {
public:
    interpreter() = default;
    interpreter(const interpreter&) = delete;
    interpreter& operator=(const interpreter&) = delete;
    virtual ~interpreter() = default;

    /// Returns false if the script has returned early.
    [[nodiscard]] asio::awaitable<bool> run(script* steps);

    /// Stands for the local variables of a handler: it depends on every value, message and `catch`
    /// clause so far. It is the input of the next step, and finally the result.
    [[nodiscard]] const std::string& state() const { return state_; }

private:
    [[nodiscard]] virtual asio::awaitable<std::string> perform(scripted_step* step) = 0;
    /// The code of a handler between its steps. The script does not catch what it throws.
    [[nodiscard]] virtual asio::awaitable<void> before_step() { co_return; }

    [[nodiscard]] asio::awaitable<std::string> try_step(scripted_step* step);

    std::string state_ = "0";
};

} // namespace skein::simulation
