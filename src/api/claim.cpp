// The claims of a `queue` and of a `queue_choice`.

#include "api/arguments/common.hpp"
#include "api/arguments/jobs.hpp"
#include "api/hand_out.hpp"
#include "backend/local_state.hpp"
#include "backend/queue.hpp"
#include "runtime/await.hpp"
#include "runtime/operation.hpp"
#include "runtime/time.hpp"
#include "runtime/wait.hpp"

#include <skein/clock.hpp>
#include <skein/job.hpp>
#include <skein/queue.hpp>
#include <skein/queue_choice.hpp>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::inline v1_0 {

namespace {

backend::job_claim_request checked_loop_claim(const backend::claim_source& source,
                                              std::size_t max_count, const claim_options& options)
{
    backend::job_claim_request request =
        arguments::checked_claim(*source.engine(), max_count, options);
    request.keeps_suspects_apart = !request.visibility && source.has_renewed_leases();
    return request;
}

template <class Result>
asio::awaitable<Result> claim_after_suspects(std::shared_ptr<runtime::engine> engine,
                                             asio::awaitable<Result> claiming)
{
    engine->require_not_forked();
    co_await runtime::await_operation(
        engine, backend::local_state::of(*engine).decided_suspects.make_wait(*engine));
    co_return co_await std::move(claiming);
}

template <class Convert>
auto claim_jobs(const std::shared_ptr<const backend::claim_source>& source, std::size_t max_count,
                const claim_options& options, std::optional<duration> limit)
{
    const std::shared_ptr<runtime::engine>& engine = source->engine();
    return runtime::await_verb(engine, [&] {
        using hand_out = api::hand_out<backend::job_lease, backend::claim_source, Convert>;
        auto make_claim = [source, request = checked_loop_claim(*source, max_count, options)](
                              runtime::timeout timeout) { return source->claim(request, timeout); };
        auto claiming = runtime::await_wait(
            engine, limit ? arguments::checked_timeout(*limit) : runtime::timeout(),
            std::move(make_claim), hand_out(*source, options.worker));
        if (backend::local_state::of(*engine).decided_suspects.is_any_under_way()) {
            return claim_after_suspects(engine, std::move(claiming));
        }
        return claiming;
    });
}

} // namespace

asio::awaitable<job> queue::claim(const claim_options& options) const
{
    return claim_jobs<runtime::only_one>(state_, 1, options, std::nullopt);
}

asio::awaitable<job> queue::claim(std::string_view worker) const
{
    return detail::defer_errors(
        [&] { return claim({.worker = std::string(arguments::checked_short("worker", worker))}); });
}

asio::awaitable<std::optional<job>> queue::try_claim(const claim_options& options) const
{
    return claim_within(duration::zero(), options);
}

asio::awaitable<std::optional<job>> queue::claim_within(duration limit,
                                                        const claim_options& options) const
{
    return claim_jobs<runtime::one_or_none>(state_, 1, options, limit);
}

asio::awaitable<std::vector<job>> queue::claim_many(std::size_t max_count,
                                                    const claim_options& options) const
{
    return claim_jobs<runtime::whole_result>(state_, max_count, options, std::nullopt);
}

asio::awaitable<std::vector<job>> queue::claim_many_within(duration limit, std::size_t max_count,
                                                           const claim_options& options) const
{
    return claim_jobs<runtime::whole_result>(state_, max_count, options, limit);
}

asio::awaitable<job> queue_choice::claim(const claim_options& options) const
{
    return claim_jobs<runtime::only_one>(claims_, 1, options, std::nullopt);
}

asio::awaitable<job> queue_choice::claim(std::string_view worker) const
{
    return detail::defer_errors(
        [&] { return claim({.worker = std::string(arguments::checked_short("worker", worker))}); });
}

asio::awaitable<std::optional<job>> queue_choice::try_claim(const claim_options& options) const
{
    return claim_within(duration::zero(), options);
}

asio::awaitable<std::optional<job>> queue_choice::claim_within(duration limit,
                                                               const claim_options& options) const
{
    return claim_jobs<runtime::one_or_none>(claims_, 1, options, limit);
}

asio::awaitable<std::vector<job>> queue_choice::claim_many(std::size_t max_count,
                                                           const claim_options& options) const
{
    return claim_jobs<runtime::whole_result>(claims_, max_count, options, std::nullopt);
}

asio::awaitable<std::vector<job>>
queue_choice::claim_many_within(duration limit, std::size_t max_count,
                                const claim_options& options) const
{
    return claim_jobs<runtime::whole_result>(claims_, max_count, options, limit);
}

} // namespace skein::inline v1_0
