#pragma once

#include "simulation/plain_run.hpp"
#include "simulation/scenario.hpp"
#include "simulation/script.hpp"

#include <skein/job.hpp>

#include <cstddef>
#include <functional>
#include <optional>
#include <string>

namespace skein::simulation {

/// One call of a durable handler. It performs the steps of a script through `skein::job`, chooses
/// their answers, and records their effects.
class workflow_call final : public interpreter {
public:
    workflow_call(const stage& parts, const call& started, job& held, std::size_t script_number);

    /// Runs the script, whose result is then `state()`. It may await `own_work` before one step.
    [[nodiscard]] asio::awaitable<void> run_script(std::function<asio::awaitable<void>()> own_work);

    [[nodiscard]] bool is_suspended() const { return is_suspended_; }
    /// Whether the suspension is that of a step which will be tried again.
    [[nodiscard]] bool has_failed_attempt() const { return has_failed_attempt_; }
    /// Whether a step has thrown an error that must not cost the job an attempt.
    [[nodiscard]] bool is_obstructed() const { return is_obstructed_; }
    /// Checks that a handler which has caught its suspension can run no further step.
    [[nodiscard]] asio::awaitable<void> try_another_step();
    /// Called just before a suspended handler ends.
    void report_suspension();

private:
    [[nodiscard]] asio::awaitable<std::string> perform(scripted_step* step) override;
    [[nodiscard]] asio::awaitable<void> before_step() override;

    // These return the value of the step as a text.
    [[nodiscard]] asio::awaitable<std::string> start(scripted_step& step);
    [[nodiscard]] asio::awaitable<std::string> run_function(scripted_step* step);
    [[nodiscard]] asio::awaitable<std::string> run_transaction(scripted_step* step);
    [[nodiscard]] asio::awaitable<std::string> enqueue_children(const scripted_step* step);
    [[nodiscard]] asio::awaitable<std::string> enqueue_bounded_child(const scripted_step* step);
    [[nodiscard]] asio::awaitable<std::string> wait_with_limit(scripted_step* step);
    [[nodiscard]] asio::awaitable<std::string> wait_for_children(scripted_step* step);

    [[nodiscard]] step_answer choose_answer(const scripted_step& step);
    void on_function_called(const step_answer& answer);
    step_effect& add_effect(const scripted_step& step, const step_answer& answer);
    void on_returned(scripted_step& step, const std::string& value);
    void on_thrown(scripted_step& step, const step_failure& failure);
    void on_suspension(scripted_step& step);
    void on_gone_on();
    void on_stored(scripted_step& step, bool is_new);
    void expect_write();
    void check_error(const scripted_step& step, const std::exception& failure);
    [[nodiscard]] bool may_be_given_back(const scripted_step& step) const;
    [[nodiscard]] bool holds_job() const;

    /// What is known of one call of a step.
    struct step_call {
        scripted_step* step = nullptr;
        instant began_at{};
        std::size_t position = 0; ///< in the history
        bool is_new = false;      ///< no earlier call can have stored it
        step_answer answer = {};  ///< of its function, once that has run or has failed for good
        bool is_in_last_attempt = false; ///< when its function ran
    };

    const stage parts_;
    const call call_;
    process& host_;
    job& held_;
    item_record& record_;
    durable_run& run_;
    const std::size_t claim_index_;
    const std::size_t began_at_; ///< a position in the history
    std::function<asio::awaitable<void>()> own_work_;
    step_call current_;
    std::optional<step_call> failed_; ///< until the handler has gone on from its failure
    job_list children_;
    std::optional<wait_record> wait_;
    bool is_suspended_ = false;
    bool has_failed_attempt_ = false;
    bool has_error_ = false;
    bool is_obstructed_ = false;
};

} // namespace skein::simulation
