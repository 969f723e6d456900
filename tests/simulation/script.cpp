#include "simulation/script.hpp"

#include <functional>

namespace skein::simulation {

namespace {

struct undeclared_failure : std::runtime_error {
    using std::runtime_error::runtime_error;
};

} // namespace

std::string step_answer::value_or_throw() const
{
    switch (failure) {
    case failure_type::standard:
        throw std::out_of_range(text);
    case failure_type::declared:
        throw declared_failure(text);
    case failure_type::undeclared:
        throw undeclared_failure(text);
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
    const auto give_up = [&](const char* clause, const std::exception& failure) {
        if (step->compensation.empty() || (step->uses_all_attempts && !is_last_attempt())) {
            throw;
        }
        return in_vain + clause + failure.what();
    };
    try {
        co_return co_await perform(step);
    } catch (const declared_failure& failure) {
        co_return give_up(", declared: ", failure);
    } catch (const std::out_of_range& failure) {
        co_return give_up(", out of range: ", failure);
    } catch (const std::exception& failure) {
        co_return give_up(", other: ", failure);
    }
}

} // namespace skein::simulation
