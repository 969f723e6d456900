#include "postgres/server_engine.hpp"

#include "postgres/answers.hpp"
#include "postgres/transaction/server_transaction.hpp"
#include "runtime/epoch.hpp"
#include "runtime/failure.hpp"
#include "runtime/memory.hpp"

#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <asio/use_awaitable.hpp>

#include <algorithm>
#include <chrono>
#include <span>

namespace skein::postgres {

namespace {

using skein::clock;

// A batch takes its share of the operations that wait, so that all connections work. Below this
// size, dividing costs more than it saves.
constexpr std::size_t smallest_share = 128;
constexpr std::size_t largest_batch = 1000;

// How often an operation is repeated that PostgreSQL ended because of other transactions.
constexpr int most_attempts = 10;

constexpr std::chrono::milliseconds pause_before_listening{50}; // again

/// A wait for time to pass; nothing else ends it.
class pause final : public waiter {
public:
    explicit pause(runtime::patience length) : waiter(nullptr, length) {}

    std::vector<std::string> sources() const override { return {}; }
    const std::string& accepts() const noexcept override { return nothing_; }
    std::size_t size() const noexcept override { return 0; }
    call ask(std::span<const std::shared_ptr<waiter>> /*line*/) const override { return {}; }
    bool take(rows /*found*/) override { return false; }

private:
    const std::string nothing_;
};

bool is_committed(const std::exception_ptr& failure)
{
    try {
        std::rethrow_exception(failure);
    } catch (const unconfirmed_commit&) {
        return true;
    } catch (...) {
        return false;
    }
}

bool can_repeat(const std::exception_ptr& failure, int attempt)
{
    try {
        std::rethrow_exception(failure);
    } catch (const server_error& refusal) {
        return refusal.is_conflict() && attempt < most_attempts;
    } catch (...) {
        return false;
    }
}

} // namespace

std::shared_ptr<server_engine> server_engine::open(const asio::any_io_executor& strand,
                                                   std::string settings, database_options options)
{
    const std::shared_ptr<server_engine> made(
        new server_engine(strand, std::move(settings), std::move(options)));
    runtime::context_life::of(strand.context())->watch(made);
    return made;
}

server_engine::server_engine(asio::any_io_executor strand, std::string settings,
                             database_options options)
    : engine("postgresql", options.clock, options.observer, options.log),
      strand_(std::move(strand)), options_(std::move(options)),
      connector_(std::move(settings), options_), inbox_([this] { wake(); }),
      alarm_(make_alarm(strand_)), schema_(name(), options_),
      lines_(name(), events(), steady_now()), transactions_(*this, options_.connections)
{
    set_length_limit(longest_text);
}

std::shared_ptr<server_engine> server_engine::self()
{
    return std::static_pointer_cast<server_engine>(shared_from_this());
}

void server_engine::submit(std::shared_ptr<runtime::operation> wanted)
{
    if (is_left_behind()) {
        wanted->complete(std::make_exception_ptr(runtime::forked_error(name())));
        return;
    }
    bool is_taken = false;
    runtime::once_there_is_memory([&] { is_taken = inbox_.put(wanted); });
    if (!is_taken) {
        refuse(*wanted);
    }
}

void server_engine::cancel(const std::shared_ptr<runtime::operation>& unwanted)
{
    if (!is_left_behind()) {
        unwanted->request_cancel();
        runtime::once_there_is_memory([&] { inbox_.put_cancellation(unwanted); });
    }
}

void server_engine::close(std::shared_ptr<runtime::operation> closing)
{
    bool is_taken = false;
    if (!is_left_behind()) {
        runtime::once_there_is_memory([&] { is_taken = inbox_.put_closing(closing); });
    }
    if (!is_taken) {
        closing->complete();
    }
}

void server_engine::log_soon(log_level level, std::string text)
{
    asio::post(strand_, [self = self(), level, line = std::move(text)] { self->log(level, line); });
}

std::shared_ptr<runtime::operation> server_engine::make_pause(runtime::patience length,
                                                              std::string warning)
{
    if (!warning.empty()) {
        log_soon(log_level::warning, std::move(warning));
    }
    return std::make_shared<pause>(length);
}

runtime::callback_mode server_engine::running_callback() const noexcept
{
    return server_transaction::is_open_here(*this) ? runtime::callback_mode::writing
                                                   : runtime::callback_mode::off;
}

void server_engine::context_ended() noexcept
{
    if (alarm_ && !is_left_behind()) {
        finish();
    }
}

parameter server_engine::moment() const
{
    return has_system_clock() ? std::nullopt : value_of(runtime::to_epoch(wall_now()));
}

/// Each operation gets its own exception, since it is thrown on its own thread.
void server_engine::refuse(runtime::operation& late) const noexcept
{
    late.complete(std::make_exception_ptr(runtime::closed_error(name())));
}

/// Called under the inbox's lock, so never after the context has ended.
void server_engine::wake()
{
    runtime::once_there_is_memory(
        [this] { asio::post(strand_, [self = self()] { self->drain(); }); });
}

/// Runs on the strand, as does everything below.
void server_engine::drain()
{
    if (!alarm_ || is_left_behind()) {
        return;
    }
    const runtime::inbox::contents news = inbox_.take();
    for (const std::shared_ptr<runtime::operation>& each : news.arrived) {
        const auto arrived = std::static_pointer_cast<step>(each);
        arrived->arrive(*this, arrived);
    }
    for (const std::weak_ptr<runtime::operation>& each : news.cancelled) {
        const std::shared_ptr<runtime::operation> unwanted = each.lock();
        if (const auto waiting = std::dynamic_pointer_cast<waiter>(unwanted)) {
            lines_.cancel(waiting);
        } else if (const auto late = std::dynamic_pointer_cast<verb>(unwanted)) {
            leave_turn(late);
        } else if (const auto tx = std::dynamic_pointer_cast<user_transaction>(unwanted)) {
            transactions_.cancel(tx);
        }
    }
    is_closing_ = news.is_closing;
    if (is_closing_) {
        connector_.stop_trying();
        lines_.close(); // a claim made now could no longer be acknowledged
    }
    work();
}

void server_engine::add(std::shared_ptr<verb> arrived)
{
    if (!arrived->turn().empty()) {
        const auto [turn, is_first] = turns_.try_emplace(arrived->turn());
        if (!is_first) {
            turn->second.push_back(std::move(arrived));
            return;
        }
    }
    arrived_.push_back(std::move(arrived));
}

void server_engine::add(std::shared_ptr<waiter> arrived)
{
    if (arrived->is_met()) {
        arrived->complete();
        return;
    }
    const bool waits_for_others = !arrived->sources().empty();
    lines_.add(std::move(arrived), steady_now());
    if (waits_for_others && !listener_) {
        listener_ = connector_.make(strand_);
        asio::co_spawn(strand_, listen(listener_), asio::detached);
    }
}

/// Begins batches and transactions while there is work and a connection for it.
void server_engine::work()
{
    while (std::shared_ptr<user_transaction> next = transactions_.take_next()) {
        asio::co_spawn(strand_, run(std::move(next)), asio::detached);
    }
    while (running_ < options_.connections) {
        batch next = next_batch();
        if (next.empty()) {
            break;
        }
        begin(std::move(next));
    }
    if (is_closing_ && is_idle()) {
        finish();
    } else {
        set_alarm();
    }
}

server_engine::batch server_engine::next_batch()
{
    batch next;
    take_verbs(next);
    if (!next.empty() && !next.front().turn().empty()) {
        return next;
    }
    for (waiting_lines::waiters& each : lines_.take_due()) {
        next.push_back({{}, std::move(each)});
    }
    return next;
}

/// A turn is a batch of its own.
void server_engine::take_verbs(batch& to)
{
    std::map<const void*, std::size_t> parts;
    const std::size_t share =
        std::clamp(arrived_.size() / options_.connections, smallest_share, largest_batch);
    for (std::size_t count = 0; count != share && !arrived_.empty(); ++count) {
        if (!to.empty() && !arrived_.front()->turn().empty()) {
            return;
        }
        const std::shared_ptr<verb> next = std::move(arrived_.front());
        arrived_.pop_front();
        if (next->is_unwanted()) {
            next->complete(runtime::cancelled_failure());
            end_turn(next->turn());
            continue;
        }
        if (!next->turn().empty()) {
            to.push_back(take_turn(next));
            return;
        }
        const auto [place, is_new] = parts.try_emplace(next->kind(), to.size());
        if (is_new || next->kind() == nullptr) {
            place->second = to.size();
            to.emplace_back();
        }
        to[place->second].verbs.push_back(next);
    }
}

server_engine::part server_engine::take_turn(std::shared_ptr<verb> first)
{
    std::deque<std::shared_ptr<verb>>& others = turns_[first->turn()];
    part taken{{std::move(first)}, {}};
    while (taken.size() != largest_batch && !others.empty()) {
        taken.verbs.push_back(std::move(others.front()));
        others.pop_front();
    }
    return taken;
}

/// Its turn may be long in coming.
void server_engine::leave_turn(const std::shared_ptr<verb>& unwanted)
{
    const auto turn = turns_.find(unwanted->turn());
    if (turn != turns_.end() && std::erase(turn->second, unwanted) != 0) {
        unwanted->complete(runtime::cancelled_failure());
    }
}

/// The next verb of the turn, if there is one, queues up with the others.
void server_engine::end_turn(const std::string& turn)
{
    const auto ended = turns_.find(turn);
    if (ended == turns_.end()) {
        return;
    }
    if (ended->second.empty()) {
        turns_.erase(ended);
    } else {
        arrived_.push_back(std::move(ended->second.front()));
        ended->second.pop_front();
    }
}

call server_engine::part::ask() const
{
    return verbs.empty() ? waiters.front()->ask(waiters) : verbs.front()->ask(verbs);
}

std::vector<std::shared_ptr<const schema_part>>
server_engine::missing_parts(const batch& wanted) const
{
    std::vector<std::shared_ptr<const schema_part>> missing;
    const schema_part* last = nullptr;
    const auto add = [&](const step& each) {
        if (std::exchange(last, each.needed().get()) == each.needed().get()) {
            return; // neighbours mostly need the same
        }
        for (const std::shared_ptr<const schema_part>& one : schema_.missing(each.needed())) {
            if (std::ranges::count(missing, one) == 0) {
                missing.push_back(one);
            }
        }
    };
    for (const part& each : wanted) {
        std::ranges::for_each(each.verbs, [&](const auto& one) { add(*one); });
        std::ranges::for_each(each.waiters, [&](const auto& one) { add(*one); });
    }
    return missing;
}

void server_engine::part::split(batch& to) const
{
    for (const std::shared_ptr<verb>& each : verbs) {
        to.push_back({{each}, {}});
    }
    for (const std::shared_ptr<waiter>& each : waiters) {
        to.push_back({{}, {each}});
    }
}

void server_engine::begin(batch wanted)
{
    if (free_.empty()) {
        connections_.push_back(connector_.make(strand_));
        free_.push_back(connections_.back());
    }
    shared_connection with = std::move(free_.back());
    free_.pop_back();
    ++running_;
    const auto at_end = [self = self(), with,
                         turn = wanted.front().turn()](const std::exception_ptr& /*told*/) {
        --self->running_;
        if (self->alarm_) {
            self->free_.push_back(with);
            self->end_turn(turn);
            self->work();
        }
    };
    asio::co_spawn(strand_, run(with, std::make_shared<batch>(std::move(wanted))), at_end);
}

std::size_t server_engine::count(const batch& all) noexcept
{
    std::size_t count = 0;
    for (const part& each : all) {
        count += each.size();
    }
    return count;
}

/// Runs a batch and settles its operations, whatever happens.
asio::awaitable<void> server_engine::run(shared_connection with, std::shared_ptr<batch> wanted)
{
    const std::shared_ptr<server_engine> here = self();
    std::exception_ptr failure;
    bool has_begun = false;
    try {
        co_await connector_.open(with, session::of_skein);
        const std::vector<std::shared_ptr<const schema_part>> missing = missing_parts(*wanted);
        for (const std::shared_ptr<const schema_part>& each : missing) {
            co_await schema_.make(with, each);
        }
        has_begun = true;
        co_await run_parts(with, wanted);
    } catch (...) {
        failure = std::current_exception();
    }
    if (failure) {
        for (part& each : *wanted) {
            fail(each, failure, has_begun);
        }
        report_failure(*wanted, failure, has_begun);
    }
}

void server_engine::report_failure(const batch& lost, const std::exception_ptr& failure,
                                   bool has_begun) noexcept
{
    events().tell([&](observer& who) {
        try {
            std::rethrow_exception(translated(failure, name(), has_begun));
        } catch (const error& reason) {
            who.on_batch_finished({.operations = count(lost), .failure = &reason});
        }
    });
}

/// Leaves in `wanted` what is not settled when it throws. A part that fails is repeated operation
/// by operation, so that each fails alone.
asio::awaitable<void> server_engine::run_parts(shared_connection with,
                                               std::shared_ptr<batch> wanted)
{
    for (int attempt = 1; !wanted->empty(); ++attempt) {
        std::vector<call> calls;
        for (const part& each : *wanted) {
            calls.push_back(each.ask());
        }
        const clock::steady_time began = steady_now();
        const std::vector<outcome> found = co_await with->run(std::move(calls));
        const clock::steady_time::duration taken = steady_now() - began;
        const batch tried = std::exchange(*wanted, {});
        std::size_t failed = 0;
        for (std::size_t each = 0; each != tried.size(); ++each) {
            part done = tried[each];
            if (!found[each].failure) {
                settle(done, found[each].result);
            } else if (is_committed(found[each].failure)) {
                fail(done, found[each].failure, true);
                failed += done.size();
            } else if (done.size() == 1 && !can_repeat(found[each].failure, attempt)) {
                fail(done, found[each].failure, false);
                ++failed;
            } else {
                done.split(*wanted);
            }
        }
        const std::size_t settled = count(tried) - count(*wanted);
        events().tell([&](observer& who) {
            who.on_batch_finished({.operations = settled, .failed = failed, .duration = taken});
        });
    }
}

/// Runs a user's transaction on a thread of its own, and settles it here.
asio::awaitable<void> server_engine::run(std::shared_ptr<user_transaction> wanted)
{
    const std::shared_ptr<server_engine> here = self();
    co_await transactions_.run(wanted);
    settle(*wanted);
    work();
}

void server_engine::settle(part& done, const shared_result& found)
{
    if (done.verbs.empty()) {
        lines_.settle(done.waiters, found, steady_now());
        return;
    }
    answers all(found);
    runtime::caller_group together;
    for (const std::shared_ptr<verb>& each : done.verbs) {
        std::exception_ptr failure;
        try {
            each->take(each->kind() == nullptr ? all.rest() : all.next(each->size()));
            each->committed();
            announce(*each);
        } catch (...) {
            failure = std::current_exception();
        }
        each->complete(std::move(failure), together);
    }
}

void server_engine::settle(user_transaction& done)
{
    std::exception_ptr failure = done.failure;
    for (const std::shared_ptr<step>& each : done.steps) {
        if (!done.failure) {
            each->committed();
            runtime::once_there_is_memory([&] { announce(*each); });
        }
        each->set_in_transaction(false);
    }
    events().tell([&](observer& who) {
        who.on_batch_finished({.operations = 1, .failed = failure ? 1U : 0U});
    });
    done.complete(std::move(failure));
}

/// Tells the observer and those who wait for it.
void server_engine::announce(const step& done)
{
    if (events().is_heard()) {
        done.report(events());
    }
    for (const std::string& changed : done.changed()) {
        lines_.touch(changed);
    }
}

/// `has_begun`: whether the server may have got the operations.
void server_engine::fail(part& done, const std::exception_ptr& failure, bool has_begun)
{
    for (const std::shared_ptr<verb>& each : done.verbs) {
        each->complete(translated(failure, name(), has_begun));
    }
    if (!done.waiters.empty()) {
        lines_.fail(done.waiters, failure, has_begun);
    }
}

/// Learns what other processes change, and connects again whenever that fails.
asio::awaitable<void> server_engine::listen(shared_connection with)
{
    const std::shared_ptr<server_engine> here = self();
    asio::steady_timer timer(strand_);
    while (!is_closing_ && alarm_) {
        try {
            co_await connector_.open(with, session::of_skein);
            std::vector<call> calls{make_call("LISTEN skein")};
            const std::vector<outcome> found = co_await with->run(std::move(calls));
            require_success(found);
            lines_.touch_all(); // what came before was not announced
            while (alarm_) {
                work();
                const std::vector<connection::notice> notices = co_await with->next_notices();
                note(notices);
            }
        } catch (const connection_error&) { // NOLINT(bugprone-empty-catch)
            // It tries again.
        } catch (const std::exception& failure) {
            log(log_level::warning,
                std::string("cannot listen, so waiters look every 5 s: ") + failure.what());
            co_return;
        }
        if (!is_closing_ && alarm_) { // with a short `timeout`, `open` makes no pause
            timer.expires_after(pause_before_listening);
            co_await timer.async_wait(asio::use_awaitable);
        }
    }
}

void server_engine::note(const std::vector<connection::notice>& notices)
{
    for (const connection::notice& each : notices) {
        const bool is_own = std::ranges::any_of(connections_, [&](const shared_connection& ours) {
            return ours->server_process() == each.sender;
        });
        if (!is_own) {
            lines_.touch(each.payload);
        }
    }
}

void server_engine::set_alarm()
{
    const clock::steady_time next = lines_.next_alarm();
    if (next == clock::steady_time::max()) {
        alarm_->clear();
        return;
    }
    alarm_->set(next - steady_now(), [this] {
        lines_.ring(steady_now());
        work();
    });
}

void server_engine::finish() noexcept
{
    alarm_.reset();
    const runtime::inbox::contents rest = inbox_.finish();
    lines_.close();
    connector_.stop_trying();
    for (const std::shared_ptr<user_transaction>& each : transactions_.finish()) {
        settle(*each);
    }
    for (const std::shared_ptr<verb>& each : arrived_) {
        refuse(*each);
    }
    for (const auto& [turn, others] : turns_) {
        std::ranges::for_each(others, [this](const auto& each) { refuse(*each); });
    }
    for (const std::shared_ptr<runtime::operation>& each : rest.arrived) {
        refuse(*each);
    }
    arrived_.clear();
    turns_.clear();
    for (const shared_connection& each : connections_) {
        each->close();
    }
    if (listener_) {
        listener_->close();
    }
    // Their sockets belong to the context, which this object may outlive.
    connections_.clear();
    free_.clear();
    listener_.reset();
    for (const std::shared_ptr<runtime::operation>& each : rest.closings) {
        each->complete();
    }
}

} // namespace skein::postgres
