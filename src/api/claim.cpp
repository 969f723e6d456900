// The claims of a `queue` and of a `queue_choice`.

#include "api/arguments/common.hpp"
#include "api/arguments/jobs.hpp"
#include "api/leases.hpp"
#include "backend/queue.hpp"
#include "runtime/await.hpp"
#include "runtime/operation.hpp"
#include "runtime/time.hpp"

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

template <class Convert>
auto claim_jobs(const std::shared_ptr<const backend::claim_source>& source, std::size_t max_count,
                const claim_options& options, std::optional<duration> limit)
{
    return runtime::await_verb(source->engine(), [&] {
        auto make_claim =
            [source, request = arguments::checked_claim(*source->engine(), max_count, options)](
                runtime::timeout timeout) { return source->claim(request, timeout); };
        return runtime::await_wait(
            source->engine(), limit ? arguments::checked_timeout(*limit) : runtime::timeout(),
            std::move(make_claim), api::hand_out<backend::job_lease, Convert>());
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
