#include "simulation/script.hpp"

#include <skein/retry.hpp>

#include <functional>
#include <stdexcept>

namespace skein::simulation {

namespace {

struct service_down : std::runtime_error {
    using std::runtime_error::runtime_error;
};

} // namespace

std::string step_answer::value_or_throw() const
{
    switch (failure) {
    case failure_type::passing:
        throw service_down(text);
    case failure_type::permanent:
        throw permanent_failure(text);
    case failure_type::none:
        break;
    }
    return text;
}

asio::awaitable<bool> interpreter::run(script* steps)
{
    for (scripted_step& step : *steps) {
        co_await before_step();
        const std::string outcome = co_await try_step(&step);
        // With its leading zero, the result is not JSON text.
        state_ = '0' + std::to_string(std::hash<std::string>()(state_ + outcome) % 1'000'000);
        if (outcome.starts_with(in_vain)) {
            const bool goes_on = co_await run(&step.compensation);
            if (!goes_on || step.returns_after_compensation) {
                co_return false;
            }
        }
    }
    co_return true;
}

asio::awaitable<std::string> interpreter::try_step(scripted_step* step)
{
    try {
        co_return co_await perform(step);
    } catch (const step_failure& failure) {
        if (step->compensation.empty()) {
            throw;
        }
        co_return in_vain + ", " + failure.step() + ": " + failure.message();
    } catch (const std::exception& failure) {
        if (step->compensation.empty() || !step->catches_any_exception) {
            throw;
        }
        co_return in_vain + ", other: " + failure.what();
    }
}

} // namespace skein::simulation
