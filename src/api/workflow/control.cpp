// The functions of `database` that inspect, signal and cancel workflows.

#include "api/arguments/jobs.hpp"
#include "backend/driver.hpp"
#include "backend/workflows.hpp"
#include "runtime/await.hpp"

#include <skein/database.hpp>
#include <skein/error.hpp>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace skein::inline v1_0 {

using backend::driver;

namespace {

runtime::request<bool> signal_request(const driver& impl, std::string_view name,
                                      const new_payload& value, time_to_live ttl)
{
    return impl.make_workflows()->signal(
        arguments::checked_signal(impl.engine()->length_limit(), name, value, ttl));
}

/// Cancels a tree of jobs. It looks for the children of a job only after it has cancelled that job,
/// which then cannot have any more.
class tree_cancellation {
public:
    static asio::awaitable<std::size_t> run(database db, std::int64_t root_id)
    {
        const std::optional<job_info> root = co_await db.find_job(root_id);
        tree_cancellation tree(std::move(db));
        tree.open_jobs_.emplace(root_id, root ? std::optional(root->queue) : std::nullopt);
        try {
            while (!tree.open_jobs_.empty()) {
                co_await tree.cancel_slice();
            }
        } catch (const error& failure) {
            throw failure.with_completed(tree.count_);
        }
        co_return tree.count_;
    }

private:
    /// The queue of each job by its id; absent for a job that is gone.
    using queues_of_jobs = std::map<std::int64_t, std::optional<std::string>>;

    explicit tree_cancellation(database db) : db_(std::move(db)) {}

    std::size_t cancel_all(skein::transaction& tx, const queues_of_jobs& jobs) const
    {
        std::size_t count = 0;
        for (const auto& [id, queue_name] : jobs) {
            count += queue_name && db_.queue(*queue_name).cancel(tx, id) ? 1U : 0U;
        }
        return count;
    }

    asio::awaitable<void> cancel_slice()
    {
        queues_of_jobs slice;
        std::vector<std::int64_t> ids;
        while (!open_jobs_.empty() && std::ssize(ids) < backend::slice_size) {
            ids.push_back(open_jobs_.begin()->first);
            slice.insert(open_jobs_.extract(open_jobs_.begin()));
        }
        const driver& impl = driver::of(db_);
        const auto workflows = impl.make_workflows();
        std::size_t count = 0;
        const auto commit = workflows->transaction(
            [&](skein::transaction& tx) { count = cancel_all(tx, slice); }, false);
        co_await runtime::await_request(impl.engine(), commit);
        count_ += count;

        const auto read = workflows->descendants_of(std::move(ids));
        std::vector<backend::descendant> children =
            co_await runtime::await_request(impl.engine(), read);
        for (backend::descendant& child : children) {
            if (seen_ids_.insert(child.id).second) {
                open_jobs_.emplace(child.id, std::move(child.queue));
            }
        }
    }

    const database db_;
    queues_of_jobs open_jobs_; ///< a parent has a lower id than its children, and so comes first
    std::set<std::int64_t> seen_ids_;
    std::size_t count_ = 0;
};

/// Visits each job of a graph once, in slices.
class job_traversal {
public:
    explicit job_traversal(const std::vector<std::int64_t>& roots)
    {
        for (const std::int64_t id : roots) {
            add(id);
        }
    }

    void add(std::int64_t id)
    {
        if (known_ids_.insert(id).second) {
            open_ids_.insert(id);
        }
    }

    [[nodiscard]] bool is_done() const noexcept { return open_ids_.empty(); }
    [[nodiscard]] std::vector<std::int64_t> ids() const
    {
        return {known_ids_.begin(), known_ids_.end()};
    }

    [[nodiscard]] std::vector<std::int64_t> next_slice()
    {
        std::vector<std::int64_t> slice;
        while (!is_done() && std::ssize(slice) < backend::slice_size) {
            slice.push_back(open_ids_.extract(open_ids_.begin()).value());
        }
        return slice;
    }

private:
    std::set<std::int64_t> known_ids_;
    std::set<std::int64_t> open_ids_;
};

/// Returns these jobs with their live and dead descendants, ordered by id.
asio::awaitable<std::vector<std::int64_t>> list_trees(database db, std::vector<std::int64_t> roots)
{
    const driver& impl = driver::of(db);
    job_traversal trees(roots);
    while (!trees.is_done()) {
        const auto read = impl.make_workflows()->descendants_of(trees.next_slice());
        const auto children = co_await runtime::await_request(impl.engine(), read);
        for (const backend::descendant& child : children) {
            trees.add(child.id);
        }
    }
    co_return trees.ids();
}

asio::awaitable<removal_effects> find_effects(database db, std::vector<std::int64_t> roots,
                                              removal_scope scope)
{
    const driver& impl = driver::of(db);
    std::ranges::sort(roots);
    std::vector<std::int64_t> targets = roots;
    if (scope == removal_scope::with_descendants) {
        targets = co_await list_trees(db, roots);
    }
    removal_effects effects;
    job_traversal jobs(targets);
    while (!jobs.is_done()) {
        const auto read = impl.make_workflows()->stakes_of(jobs.next_slice());
        const auto stakes = co_await runtime::await_request(impl.engine(), read);
        std::optional<std::int64_t> previous_id;
        for (const backend::job_stake& job : stakes) {
            const bool is_target = std::ranges::binary_search(targets, job.id);
            if (is_target && !job.is_live && scope == removal_scope::with_descendants) {
                continue;
            }
            if (job.dependent) {
                jobs.add(*job.dependent);
            }
            if (std::exchange(previous_id, job.id) == job.id) {
                continue;
            }
            effects.dependents += is_target ? 0U : 1U;
            effects.steps += is_target ? static_cast<std::size_t>(job.steps) : 0U;
            if (is_target && !std::ranges::binary_search(roots, job.id)) {
                effects.descendants.push_back(job.id);
            }
        }
    }
    co_return effects;
}

} // namespace

asio::awaitable<workflow_info> database::find_workflow(std::int64_t id) const
{
    const driver& impl = driver::of(*this);
    return runtime::await_verb(impl.engine(), [&] { return impl.make_workflows()->find(id); });
}

asio::awaitable<bool> database::signal(std::string_view name, const new_payload& value,
                                       time_to_live ttl) const
{
    const driver& impl = driver::of(*this);
    return runtime::await_verb(impl.engine(),
                               [&] { return signal_request(impl, name, value, ttl); });
}

bool database::signal(skein::transaction& tx, std::string_view name, const new_payload& value,
                      time_to_live ttl) const
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        const driver& impl = driver::of(*this);
        return runtime::run_in(open, *impl.engine(), signal_request(impl, name, value, ttl));
    });
}

asio::awaitable<void> database::replace_signal(std::string_view name, const new_payload& value,
                                               time_to_live ttl) const
{
    const driver& impl = driver::of(*this);
    return runtime::await_verb(impl.engine(), [&] {
        core::new_signal replacement =
            arguments::checked_signal(impl.engine()->length_limit(), name, value, ttl);
        replacement.replaces = true;
        return runtime::request<void>(impl.make_workflows()->signal(std::move(replacement)).op);
    });
}

asio::awaitable<std::optional<std::string>> database::find_signal(std::string_view name) const
{
    const driver& impl = driver::of(*this);
    return runtime::await_verb(
        impl.engine(), [&] { return impl.make_workflows()->find_signal(std::string(name)); });
}

asio::awaitable<bool> database::end_wait(std::int64_t id) const
{
    const driver& impl = driver::of(*this);
    return runtime::await_verb(impl.engine(), [&] { return impl.make_workflows()->end_wait(id); });
}

asio::awaitable<std::size_t> database::cancel_with_descendants(std::int64_t id) const
{
    return runtime::await_verb(driver::of(*this).engine(),
                               [&] { return tree_cancellation::run(*this, id); });
}

asio::awaitable<removal_effects> database::preview_removal(std::span<const std::int64_t> ids,
                                                           removal_scope scope) const
{
    return runtime::await_verb(driver::of(*this).engine(), [&] {
        return find_effects(*this, {ids.begin(), ids.end()}, scope);
    });
}

} // namespace skein::inline v1_0
