#pragma once

#include "simulation/scenario.hpp"
#include "simulation/workflow_ledger.hpp"

#include <skein/job.hpp>

#include <cstddef>
#include <optional>
#include <string>

namespace skein::simulation {

/// Takes one call of a handler through the script of its job, and tells the ledger what happens.
class workflow_call {
public:
    workflow_call(const stage& parts, const call& started, job& held, std::size_t script_number);

    [[nodiscard]] std::size_t step_count() const { return script_.size(); }

    /// Goes on until that many steps have returned. It passes on what a step throws.
    [[nodiscard]] asio::awaitable<void> run_until(std::size_t count);

    [[nodiscard]] bool is_suspended() const { return wait_.has_value(); }
    /// Checks that a handler which has caught its suspension can run no further step.
    [[nodiscard]] asio::awaitable<void> try_another_step();
    /// Called just before a suspended handler ends.
    void report_suspension();

private:
    // These return the value of the step as a text.
    [[nodiscard]] asio::awaitable<std::string> start(scripted_step& step);
    [[nodiscard]] asio::awaitable<std::string> run_function(const scripted_step* step);
    [[nodiscard]] asio::awaitable<std::string> run_transaction(const scripted_step* step);
    [[nodiscard]] asio::awaitable<std::string> enqueue_children(const scripted_step* step);
    [[nodiscard]] asio::awaitable<std::string> wait_with_limit(scripted_step* step);
    [[nodiscard]] asio::awaitable<std::string> wait_for_children(const scripted_step* step);

    void check_run(const scripted_step& step);
    void check_error(const error& failure);

    const stage parts_;
    const call call_;
    process& host_;
    job& held_;
    item_record& record_;
    script& script_;
    const std::size_t claim_index_;
    const std::size_t began_at_; ///< a position in the history
    std::size_t passed_count_ = 0;
    job_list children_;
    std::optional<wait_record> wait_;
};

} // namespace skein::simulation
