#include "postgres/engine/transaction_pool.hpp"

#include "postgres/engine/engine.hpp"
#include "postgres/engine/transaction.hpp"
#include "postgres/wire/async_wait.hpp"
#include "postgres/wire/errors.hpp"
#include "runtime/asio.hpp"
#include "runtime/await.hpp"
#include "runtime/engine.hpp"
#include "runtime/errors.hpp"
#include "runtime/io_thread.hpp"

#include <algorithm>
#include <exception>
#include <utility>

namespace skein::postgres {

void user_transaction::add_to(server_engine& engine, std::shared_ptr<op> self)
{
    engine.add(std::static_pointer_cast<user_transaction>(std::move(self)));
}

void user_transaction::call(server_transaction& tx)
{
    if (is_abandoned()) {
        std::rethrow_exception(runtime::cancelled_failure());
    }
    run_for_caller([&] { tx.run_callback(work_); });
}

/// A thread with a connection.
class transaction_thread {
public:
    explicit transaction_thread(server_engine& owner) : transaction_(owner) {}

    /// Runs a transaction, which must live until `continuation` is resumed.
    void start(user_transaction& request, std::unique_ptr<runtime::caller> continuation)
    {
        continuation_ = std::move(continuation);
        asio::post(thread_.executor(), [this, &request] { run(request); });
    }

    void close_connection()
    {
        asio::post(thread_.executor(), [this] { transaction_.close_connection(); });
    }

private:
    void run(user_transaction& request)
    {
        try {
            transaction_.run_and_commit(request);
        } catch (...) {
            request.failure = std::current_exception();
        }
        // Once it is resumed, the next transaction may set the member again.
        const std::unique_ptr<runtime::caller> continuation = std::move(continuation_);
        continuation->resume(nullptr);
    }

    server_transaction transaction_;
    std::unique_ptr<runtime::caller> continuation_;
    runtime::io_thread thread_; ///< destroyed first: it uses the others
};

namespace {

/// For `await_run`.
struct transaction_run {
    void start(std::unique_ptr<runtime::caller> continuation)
    {
        thread.start(request, std::move(continuation));
    }
    void cancel() noexcept {} // a transaction that has begun runs to its end

    transaction_thread& thread;
    user_transaction& request;
};

} // namespace

transaction_pool::transaction_pool(server_engine& owner, std::size_t max_running)
    : owner_(owner), limit_(max_running)
{
}

transaction_pool::~transaction_pool() = default;

void transaction_pool::cancel(const std::shared_ptr<user_transaction>& cancelled)
{
    if (std::erase(waiting_, cancelled) + std::erase(pausing_, cancelled) != 0) {
        cancelled->complete(runtime::cancelled_failure());
    }
}

std::shared_ptr<user_transaction> transaction_pool::take_next()
{
    if (waiting_.empty() || running_.size() >= limit_.get()) {
        return nullptr;
    }
    running_.push_back(std::move(waiting_.front()));
    waiting_.pop_front();
    return running_.back();
}

asio::awaitable<void> transaction_pool::run(std::shared_ptr<user_transaction> request)
{
    try {
        // The strand has nothing to do meanwhile, so its context could run out of work.
        const auto work_guard = asio::make_work_guard(owner_.strand());
        transaction_thread& thread = idle_thread();
        const auto running = std::make_shared<transaction_run>(transaction_run{thread, *request});
        asio::awaitable<void> work = runtime::await_run(running);
        idle_threads_.pop_back();
        co_await std::move(work);
        // The last thread is taken first, so one without a connection goes to the front.
        idle_threads_.insert(
            request->connection_failure ? idle_threads_.begin() : idle_threads_.end(), &thread);
    } catch (...) {
        request->failure = std::current_exception(); // no thread could be started
    }
    std::erase(running_, request);
}

asio::awaitable<void> transaction_pool::retry(std::shared_ptr<user_transaction> request)
{
    request->failure = nullptr;
    request->connection_failure = nullptr;
    if (request->is_abandoned()) {
        request->complete(runtime::cancelled_failure());
        co_return;
    }
    pausing_.push_back(request);
    co_await sleep_for(retry_pause(++request->attempts));
    if (std::erase(pausing_, request) != 0) {
        waiting_.push_front(request);
    }
}

bool transaction_pool::shrink() noexcept
{
    limit_.reduce_to(running_.size());
    return !running_.empty();
}

void transaction_pool::close_idle() noexcept
{
    try {
        for (transaction_thread* const thread : idle_threads_) {
            thread->close_connection();
        }
    } catch (const std::bad_alloc&) { // NOLINT(bugprone-empty-catch): they stay open
    }
}

/// The last idle thread. Starts one if there is none.
transaction_thread& transaction_pool::idle_thread()
{
    if (idle_threads_.empty()) {
        // A thread returns to this list after a commit, when nothing may fail.
        idle_threads_.reserve(threads_.size() + 1);
        threads_.push_back(std::make_unique<transaction_thread>(owner_));
        idle_threads_.push_back(threads_.back().get());
    }
    return *idle_threads_.back();
}

std::vector<std::shared_ptr<user_transaction>> transaction_pool::finish() noexcept
{
    threads_.clear();
    idle_threads_.clear();
    waiting_.insert(waiting_.end(), pausing_.begin(), pausing_.end());
    pausing_.clear();
    for (const std::shared_ptr<user_transaction>& request : waiting_) {
        request->failure = closed_failure(owner_.name());
    }
    running_.insert(running_.end(), waiting_.begin(), waiting_.end());
    waiting_.clear();
    return std::exchange(running_, {});
}

} // namespace skein::postgres
