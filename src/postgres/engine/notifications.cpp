#include "postgres/engine/notifications.hpp"

#include "postgres/sql/session.hpp"
#include "postgres/wire/async_wait.hpp"
#include "postgres/wire/errors.hpp"

#include <algorithm>
#include <new>
#include <utility>

namespace skein::postgres {

namespace {

constexpr std::chrono::milliseconds deaf_poll_interval{250};
constexpr std::chrono::milliseconds schema_choice_check{5};

// After the server has refused to listen, or a connection for that.
constexpr std::chrono::seconds pause_after_refusal{5};
constexpr std::chrono::seconds pause_for_other_work{60};

/// Sends NOTIFY for some sources. It is tried once: without it, waiters are only late.
class notify_command final : public command {
public:
    explicit notify_command(call request) : command(nullptr), call_(std::move(request)) {}

    const void* kind() const noexcept override { return nullptr; }
    std::size_t size() const noexcept override { return 1; }
    void decode(rows /*row*/) override {}

    call encode(std::span<const std::shared_ptr<command>> /*commands*/) const override
    {
        return call_;
    }

private:
    const call call_;
};

} // namespace

std::shared_ptr<command> notifier::take_due(real_time now)
{
    if (now < next_due()) {
        return nullptr;
    }
    sql::session::notify_parameters arguments{};
    for (const std::string& source : sources_) {
        arguments.sources.add(source);
    }
    auto sending = std::make_shared<notify_command>(sql::session::notify(arguments));
    sources_.clear();
    sent_at_ = now;
    return sending;
}

bool notifier::is_notification(const op& operation) noexcept
{
    return dynamic_cast<const notify_command*>(&operation) != nullptr;
}

commit_listener::commit_listener(const asio::any_io_executor& strand, const connector& source,
                                 callbacks target)
    : source_(source), target_(std::move(target)), link_(source.make(strand, session::listener)),
      timer_(strand)
{
}

void commit_listener::stop() noexcept
{
    is_stopped_ = true;
    link_->close();
    timer_.cancel();
}

void commit_listener::give_way() noexcept
{
    pause_for(pause_for_other_work);
    link_->close();
}

void commit_listener::pause_for(std::chrono::nanoseconds length) noexcept
{
    next_attempt_ = std::max(next_attempt_, std::chrono::steady_clock::now() + length);
}

void commit_listener::report_once(const std::string& reason)
{
    if (!is_stopped_ && !std::exchange(has_reported_, true)) {
        target_.log("cannot listen, so waiters poll four times a second: " + reason);
    }
}

asio::awaitable<void> commit_listener::run(std::shared_ptr<commit_listener> self)
{
    while (!self->is_stopped_) {
        co_await self->listen_until_lost();
        co_await self->poll_until_next_attempt();
    }
}

asio::awaitable<void> commit_listener::listen_until_lost()
{
    try {
        co_await listen();
    } catch (const connection_error& lost) {
        if (is_refused_connection(std::current_exception())) {
            pause_for(pause_after_refusal);
            report_once(lost.what());
        }
    } catch (const std::bad_alloc&) { // NOLINT(bugprone-empty-catch): it reconnects
    } catch (const std::exception& failure) {
        pause_for(pause_after_refusal);
        report_once(failure.what());
    }
    link_->close();
    is_starting_ = false;
    pause_for(retry_pause(++failures_));
}

asio::awaitable<void> commit_listener::listen()
{
    co_await source_.open(link_, session::listener, source_.new_deadline());
    if (link_->is_pooled()) {
        next_attempt_ = real_time::max();
        report_once(
            "the connection leads through a pooler; see postgres_options::listen_connection");
        co_return;
    }
    std::vector<call> calls{sql::session::listen.unprepared()};
    const std::vector<outcome> outcomes = co_await link_->run(std::move(calls));
    require_success(outcomes);
    // Another connection chooses the schema, since this one may have a different search path.
    while (!is_stopped_ && source_.schema().name.empty()) {
        co_await link_->next_notices(std::chrono::steady_clock::now() + schema_choice_check);
    }
    const std::string schema = source_.schema().name;
    bool has_own_channel = false;
    while (!is_stopped_) {
        if (!has_own_channel) {
            has_own_channel = co_await find_own_channel(schema);
        }
        real_time next_read = real_time::max();
        if (has_own_channel) {
            next_read = co_await read_wakes();
        } else {
            target_.on_any_change();
        }
        is_starting_ = false;
        failures_ = 0;
        has_reported_ = false;
        co_await pass_on_notices(schema, next_read);
    }
}

/// Returns false if the schema has yet to be created or upgraded.
asio::awaitable<bool> commit_listener::find_own_channel(std::string schema)
{
    std::vector<call> calls{sql::session::configure_listener.unprepared({.schema = schema}),
                            sql::session::has_own_channel.unprepared()};
    const std::vector<outcome> outcomes = co_await link_->run(std::move(calls));
    require_success(outcomes);
    co_return sql::session::has_own_channel.read(rows(outcomes.back().result));
}

/// Reports what applications have changed in SQL. Returns when to read again without being
/// notified.
asio::awaitable<real_time> commit_listener::read_wakes()
{
    std::vector<call> calls{sql::session::watch()};
    const std::vector<outcome> outcomes = co_await link_->run(std::move(calls));
    require_success(outcomes);
    const auto wakes = sql::session::watch.read(rows(outcomes.front().result));
    for (const auto& wake : wakes) {
        if (wake.is_new) {
            target_.on_any_change();
        } else if (wake.changed) {
            target_.on_wake(*wake.changed);
        }
    }
    const std::optional<double> pause = wakes.front().pause;
    if (!pause) {
        co_return real_time::max();
    }
    co_return std::chrono::steady_clock::now() +
        std::chrono::ceil<real_time::duration>(duration(*pause));
}

/// Returns at the deadline, after an application has notified, or when the schema has a new
/// channel.
asio::awaitable<void> commit_listener::pass_on_notices(std::string schema, real_time deadline)
{
    const std::string migrated = "schema " + schema;
    while (!is_stopped_ && std::chrono::steady_clock::now() < deadline) {
        const std::vector<connection::notice> notices = co_await link_->next_notices(deadline);
        if (!notices.empty()) {
            target_.on_notices(notices);
        }
        for (const connection::notice& notice : notices) {
            if (notice.payload.empty() || notice.payload == migrated) {
                co_return;
            }
        }
    }
}

asio::awaitable<void> commit_listener::poll_until_next_attempt()
{
    const auto begin = [this](auto handler) { timer_.async_wait(std::move(handler)); };
    while (!is_stopped_ && std::chrono::steady_clock::now() < next_attempt_) {
        timer_.expires_at(std::min<real_time>(next_attempt_, std::chrono::steady_clock::now() +
                                                                 deaf_poll_interval));
        co_await await_event(begin);
        if (!is_stopped_) {
            target_.on_any_change();
        }
    }
}

} // namespace skein::postgres
