// What others do with workflows: they read them, send signals, and undo mistakes.

#include "api/arguments/jobs.hpp"
#include "backend/driver.hpp"
#include "backend/workflows.hpp"
#include "runtime/await.hpp"

#include <skein/database.hpp>
#include <skein/error.hpp>

#include <map>
#include <optional>
#include <set>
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

} // namespace

asio::awaitable<workflow_info> database::find_workflow(std::int64_t id) const
{
    const driver& impl = driver::of(*this);
    return runtime::await_verb(impl.engine(), [&] { return impl.make_workflows()->find(id); });
}

asio::awaitable<bool> database::signal(std::string_view name, const awaited_payload& value,
                                       time_to_live ttl) const
{
    const driver& impl = driver::of(*this);
    return runtime::await_verb(impl.engine(),
                               [&] { return signal_request(impl, name, value, ttl); });
}

bool database::signal(skein::transaction& tx, std::string_view name, const new_payload& value,
                      time_to_live ttl) const
{
    const driver& impl = driver::of(*this);
    return runtime::run_in(tx.open_, *impl.engine(), signal_request(impl, name, value, ttl));
}

asio::awaitable<void> database::replace_signal(std::string_view name, const awaited_payload& value,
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

} // namespace skein::inline v1_0
