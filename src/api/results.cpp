#include "backend/results.hpp"
#include "api/arguments/common.hpp"
#include "api/bulk.hpp"
#include "api/read_group.hpp"
#include "core/error.hpp"
#include "core/json.hpp"
#include "runtime/await.hpp"
#include "runtime/operation.hpp"
#include "runtime/wait.hpp"

#include <skein/detail/handler.hpp>
#include <skein/error.hpp>
#include <skein/results.hpp>

#include <nlohmann/json.hpp>

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>
#include <vector>

namespace skein::inline v1_0 {

namespace {

/// Throws `errc::invalid_argument`, `errc::invalid_payload` and `errc::payload_too_large`.
runtime::request<void> save_request(const backend::results& store, std::int64_t job_id,
                                    std::string_view text, time_to_live ttl)
{
    const std::int64_t seconds = arguments::checked_result_ttl("ttl", ttl);
    arguments::require_room(*store.engine(), text);
    arguments::checked([&] { core::require_json(text); });
    return store.save(job_id, std::string(text), seconds);
}

// The beginnings of the objects in which a returned string is kept if it is not JSON text.
constexpr std::string_view text_wrapper = R"({"skein_text":)";
constexpr std::string_view bytes_wrapper = R"({"skein_bytes":)";

/// A string that looks like a wrapper is wrapped, too, so that every string comes back unchanged.
bool needs_wrapper(std::string_view text)
{
    try {
        core::require_json(text);
        return text.starts_with(text_wrapper) || text.starts_with(bytes_wrapper);
    } catch (const core::invalid_payload&) {
        return true;
    }
}

std::string describe_end(const job_end& end)
{
    switch (end.outcome) {
    case job_outcome::finished:
        return "finished without a result, or its result has expired";
    case job_outcome::dead:
        return "has died: " + end.last_error.value_or("");
    case job_outcome::cancelled:
        return "was cancelled";
    case job_outcome::dropped:
        return "was dropped, because its queue was full";
    case job_outcome::gone:
        return "is gone";
    default:
        return "never existed, or had not ended when its wait was ended";
    }
}

asio::awaitable<job_end> expect_end(asio::awaitable<std::optional<job_end>> wait)
{
    std::optional<job_end> end = co_await std::move(wait);
    co_return *std::move(end);
}

using results_handle = std::shared_ptr<const backend::results>;
using job_ends = std::vector<std::optional<job_end>>;

// The most jobs that are looked up together. On a server they share one round trip.
constexpr std::size_t max_window = 128;

asio::awaitable<std::optional<job_end>> wait_for_end(const results_handle& store,
                                                     std::int64_t job_id, runtime::timeout timeout)
{
    return runtime::await_wait(
        store->engine(), timeout,
        [store, job_id](runtime::timeout time_left) { return store->wait(job_id, time_left); });
}

/// Waits for the jobs side by side, each for at most `timeout`. The ids must outlive the coroutine.
asio::awaitable<job_ends> wait_together(results_handle store, std::span<const std::int64_t> job_ids,
                                        runtime::timeout timeout)
{
    if (job_ids.size() == 1) {
        job_ends only(1);
        std::optional<job_end> end = co_await wait_for_end(store, job_ids.front(), timeout);
        only.front() = std::move(end);
        co_return only;
    }
    std::vector<runtime::request<std::optional<job_end>>> waits;
    std::vector<std::shared_ptr<runtime::operation>> reads;
    for (const std::int64_t job_id : job_ids) {
        waits.push_back(store->wait(job_id, timeout));
        reads.push_back(waits.back().op);
    }
    co_await api::await_reads(store->engine(), std::move(reads));
    job_ends ends;
    for (const auto& wait : waits) {
        ends.push_back(std::move(*wait.result));
    }
    co_return ends;
}

/// Goes through the jobs in order, and waits only for the first one that is live, because every
/// watched job is looked up again after each commit of another process.
///
/// Jobs that have ended are passed in windows that double in size. The lookups that a live job
/// wastes are therefore never many more than those that were useful.
asio::awaitable<job_ends> wait_in_order(results_handle store, std::vector<std::int64_t> job_ids,
                                        runtime::timeout timeout)
{
    constexpr runtime::timeout at_once{runtime::steady_time::duration::zero()};
    const runtime::steady_time start = store->engine()->steady_now();
    job_ends ends;
    ends.reserve(job_ids.size());
    std::size_t window = 1;
    while (ends.size() != job_ids.size()) {
        runtime::timeout time_left = timeout;
        if (time_left.limit) {
            *time_left.limit -= std::min(*time_left.limit, store->engine()->steady_now() - start);
        }
        const bool is_over = time_left.is_immediate();
        const std::size_t count =
            std::min(is_over ? max_window : window, job_ids.size() - ends.size());
        const auto next_ids = std::span(job_ids).subspan(ends.size(), count);
        const runtime::timeout patience = count == 1 ? time_left : at_once;
        job_ends next_ends(1); // during an outage, fall back to waiting for the first job
        try {
            next_ends = co_await wait_together(store, next_ids, patience);
        } catch (const error&) {
            if (is_over || count == 1 || !runtime::is_obstacle(std::current_exception())) {
                throw;
            }
        }
        const auto first_live =
            std::ranges::find_if(next_ends, [](const auto& end) { return !end.has_value(); });
        window = first_live == next_ends.end() ? std::min(2 * window, max_window) : 1;
        std::move(next_ends.begin(), is_over ? next_ends.end() : first_live,
                  std::back_inserter(ends));
    }
    co_return ends;
}

asio::awaitable<std::vector<job_end>> expect_ends(asio::awaitable<job_ends> wait)
{
    job_ends reported = co_await std::move(wait);
    std::vector<job_end> ends;
    ends.reserve(reported.size());
    for (std::optional<job_end>& end : reported) {
        ends.push_back(*std::move(end));
    }
    co_return ends;
}

} // namespace

const std::string& job_end::required_result() const
{
    if (!result) {
        throw error(errc::invalid_payload, "no result: the job " + describe_end(*this));
    }
    return *result;
}

std::string job_end::result_as_string() const
{
    const std::string& text = required_result();
    if (text.starts_with(text_wrapper) || text.starts_with(bytes_wrapper)) {
        const nlohmann::json wrapper = nlohmann::json::parse(text, nullptr, false);
        if (wrapper.is_object() && wrapper.size() == 1 && wrapper.front().is_string()) {
            return text.starts_with(text_wrapper)
                       ? wrapper.front().get<std::string>()
                       : detail::from_base64_string(wrapper.front().dump());
        }
    }
    return text;
}

results::results(std::shared_ptr<const backend::results> state) noexcept
    : database_handle(*state->engine()), state_(std::move(state))
{
}

asio::awaitable<void> results::save(std::int64_t job_id, const new_payload& text,
                                    time_to_live ttl) const
{
    return runtime::await_verb(state_->engine(), [&] {
        std::string encoded;
        return save_request(*state_, job_id, text.text(encoded), ttl);
    });
}

void results::save(transaction& tx, std::int64_t job_id, const new_payload& text,
                   time_to_live ttl) const
{
    runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        std::string encoded;
        runtime::run_in(open, *state_->engine(),
                        save_request(*state_, job_id, text.text(encoded), ttl));
    });
}

asio::awaitable<std::optional<std::string>> results::get(std::int64_t job_id) const
{
    return runtime::await_verb(state_->engine(), [&] { return state_->get(job_id); });
}

std::optional<std::string> results::get(transaction& tx, std::int64_t job_id) const
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        return runtime::run_in(open, *state_->engine(), state_->get(job_id));
    });
}

asio::awaitable<job_end> results::wait(std::int64_t job_id) const
{
    return runtime::await_verb(state_->engine(),
                               [&] { return expect_end(wait_for_end(state_, job_id, {})); });
}

asio::awaitable<std::optional<job_end>> results::wait_within(duration limit,
                                                             std::int64_t job_id) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return wait_for_end(state_, job_id, arguments::checked_timeout(limit));
    });
}

asio::awaitable<std::vector<job_end>>
results::wait_many(std::span<const std::int64_t> job_ids) const
{
    return expect_ends(wait_many_within(forever, job_ids));
}

asio::awaitable<std::vector<std::optional<job_end>>>
results::wait_many_within(duration limit, std::span<const std::int64_t> job_ids) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return wait_in_order(state_, {job_ids.begin(), job_ids.end()},
                             arguments::checked_timeout(limit));
    });
}

asio::awaitable<std::optional<job_progress>>
results::next_progress(std::int64_t job_id, const std::optional<job_progress>& last) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return runtime::await_wait(state_->engine(), {},
                                   [store = state_, job_id, last](runtime::timeout /*none*/) {
                                       return store->next_progress(job_id, last);
                                   });
    });
}

asio::awaitable<std::size_t> results::prune(retention limits) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return api::run_bulk(state_->engine(),
                             state_->prune(arguments::checked_age(limits.older_than),
                                           arguments::checked_keep(limits.keep)));
    });
}

bool results::operator==(const results& other) const noexcept
{
    return state_->engine() == other.state_->engine();
}

} // namespace skein::inline v1_0

std::string skein::detail::encode_string_result(std::string_view text)
{
    if (!needs_wrapper(text)) {
        return std::string(text);
    }
    // PostgreSQL's jsonb cannot hold a NUL.
    const std::string quoted = json_string(text);
    const bool is_text =
        !text.contains('\0') && nlohmann::json::parse(quoted).get<std::string>() == text;
    return (is_text ? std::string(text_wrapper) + quoted
                    : std::string(bytes_wrapper) + to_base64_string(text)) +
           '}';
}
