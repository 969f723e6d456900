#include "simulation/plain_run.hpp"

#include <skein/retry.hpp>

#include <algorithm>
#include <exception>
#include <vector>

namespace skein::simulation {

namespace {

std::string describe_effect(const scripted_step& step, const std::string& input)
{
    return step.label + " with the input " + input;
}

/// The coroutine of a process that never dies.
class plain_run final : public interpreter {
public:
    explicit plain_run(durable_run& durable) : runs_(durable.effects)
    {
        asio::io_context context;
        asio::co_spawn(context, run(&durable.steps),
                       [this](const std::exception_ptr& failure, bool) {
                           result = failure ? std::nullopt : std::optional(state());
                       });
        context.run();
    }

    std::vector<std::string> effects;
    std::optional<std::string> result;

private:
    struct no_answer_yet {};

    /// A step is a loop of attempts, which get the answers that the durable run has got. A run that
    /// has ended the step but was not stored is left out; see `is_allowed_repetition`.
    asio::awaitable<std::string> perform(scripted_step* step) override
    {
        effects.push_back(describe_effect(*step, state()));
        for (const step_effect& attempt : runs_) {
            if (attempt.step != step || attempt.is_superseded) {
                continue;
            }
            const bool is_stored = attempt.answer == step->answer;
            try {
                const std::string value = attempt.answer.value_or_throw();
                if (is_stored) {
                    co_return value;
                }
            } catch (const std::exception& failure) {
                const bool is_final = attempt.is_in_last_attempt ||
                                      dynamic_cast<const permanent_failure*>(&failure) != nullptr;
                if (is_final && is_stored) {
                    throw step_failure(step->name, failure.what());
                }
            }
        }
        throw no_answer_yet();
    }

    const std::deque<step_effect>& runs_;
};

/// Whether a step may have had this effect beside the one that counts. A failure that has ended
/// its attempt has done nothing. A claim has no outcome if its process has died or lost the lease.
bool is_allowed_repetition(const step_effect& effect, const item_record& job)
{
    const scripted_step& step = *effect.step;
    const bool is_plain = step.kind == step_kind::function && !step.takes_transaction;
    const item_record::claim& claim = job.claims[effect.claim_index];
    const bool is_interrupted =
        effect.is_cut_off || !claim.has_outcome || claim.may_have_dropped_step;
    return effect.call_began_at < step.answered_at &&
           (effect.answer.failure != failure_type::none || (is_plain && is_interrupted));
}

} // namespace

std::optional<std::string> compare_with_plain_run(durable_run& durable)
{
    const plain_run plain(durable);
    auto next = plain.effects.begin();
    for (const step_effect& effect : durable.effects) {
        if (effect.is_superseded) {
            continue;
        }
        const scripted_step& step = *effect.step;
        const std::string text = describe_effect(step, effect.input);
        if (next != plain.effects.end() && *next == text) {
            ++next;
        } else if (std::find(plain.effects.begin(), next, text) == next) {
            return "runs " + text + " where the plain coroutine runs " +
                   (next == plain.effects.end() ? "nothing" : *next);
        }
        if (step.answer == effect.answer && effect.is_cut_off) {
            return "keeps the answer of the cancelled " + step.label;
        }
        if (step.answer && step.answer != effect.answer &&
            !is_allowed_repetition(effect, *durable.job)) {
            return "has both '" + step.answer->text + "' and '" + effect.answer.text + "' from " +
                   step.label + ", which the plain coroutine runs once";
        }
    }
    if (durable.result && (durable.result != plain.result || next != plain.effects.end())) {
        return "returns " + *durable.result + " where the plain coroutine returns " +
               plain.result.value_or("nothing");
    }
    return std::nullopt;
}

} // namespace skein::simulation
