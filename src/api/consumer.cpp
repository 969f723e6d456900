#include "api/consumer.hpp"

#include "api/arguments/common.hpp"
#include "api/arguments/streams.hpp"
#include "runtime/await.hpp"
#include "runtime/decision.hpp"
#include "runtime/operation.hpp"

#include <skein/consumer.hpp>

#include <algorithm>
#include <tuple>
#include <utility>

namespace skein::api {

namespace {

// The number of events that a consumer reads at once and buffers, unless the caller asks for more.
constexpr std::size_t min_page_size = 100;

// While a consumer is behind, its reads double in size up to this. Each read wakes two threads or
// makes a round trip, which costs as much as a few hundred events.
constexpr std::size_t max_page_size = 2048;

using save_kind = consumer_ledger::save_kind;

/// A save outside a transaction.
class offset_save final : public runtime::decision {
public:
    /// `counted` is null if there is no offset.
    offset_save(std::shared_ptr<const backend::topic> topic, std::string name,
                std::optional<std::int64_t> offset,
                std::shared_ptr<consumer_ledger::own_save> counted)
        : decision(*topic->engine()), topic_(std::move(topic)), name_(std::move(name)),
          offset_(offset), counted_(std::move(counted))
    {
    }

    bool result = false; ///< whether the saved offset has moved

private:
    std::shared_ptr<runtime::operation> make_attempt() override
    {
        runtime::request<bool> attempt = topic_->save_offset(name_, offset_);
        attempt_result_ = attempt.result;
        return std::move(attempt.op);
    }

    void on_end(bool is_committed) noexcept override
    {
        result = is_committed && *attempt_result_;
        if (const auto counted = std::move(counted_); counted && is_committed) {
            counted->confirm();
        }
    }

    [[nodiscard]] std::string subject() const override
    {
        return "the offset of the consumer '" + name_ + "'";
    }

    const std::shared_ptr<const backend::topic> topic_;
    const std::string name_;
    const std::optional<std::int64_t> offset_;
    std::shared_ptr<consumer_ledger::own_save> counted_;
    const bool* attempt_result_ = nullptr;
};

} // namespace

asio::awaitable<consumer> consumer_state::make(std::shared_ptr<const backend::topic> topic,
                                               std::string name, consumer_options options)
{
    const backend::consumer_origin origin = arguments::checked_origin(options);
    const backend::consumer_position position = co_await topic->open_consumer(name, origin);
    co_return consumer(std::make_shared<consumer_state>(topic, std::move(name), options, position));
}

asio::awaitable<bool> consumer_state::decide_to_save(std::optional<std::int64_t> offset) const
{
    topic_->engine()->require_not_forked();
    offset = offset ? offset : handed_out();
    auto counted = offset ? ledger_->begin_save(*offset, save_kind::declared) : nullptr;
    return runtime::decide(
        std::make_shared<offset_save>(topic_, name_, offset, std::move(counted)));
}

void consumer_state::save_in(runtime::open_transaction& tx,
                             std::optional<std::int64_t> offset) const
{
    runtime::require_own(tx, *topic_->engine());
    offset = offset ? offset : handed_out();
    if (!offset) {
        return;
    }
    const std::optional<std::int64_t> stored =
        runtime::run_in(tx, *topic_->engine(), topic_->exchange_offset(name_, *offset));
    if (const auto objection = ledger_->find_objection(stored, *offset)) {
        throw runtime::lost_right("the consumer '" + name_ + "' of '" + topic_->name() +
                                  "' cannot save the offset " + std::to_string(*offset) +
                                  ", because " + *objection);
    }
    tx.after_commit(
        [counted = ledger_->begin_save(*offset, save_kind::booked)] { counted->confirm(); });
}

/// With automatic saving, saves the events that were handed out before a call of `next`, if that
/// call is cancelled or never awaited. Otherwise a stop in the middle of a page would repeat them.
class consumer_state::parting_save {
public:
    explicit parting_save(const std::shared_ptr<consumer_state>& reader)
        : offset_(reader->offset()),
          reader_(reader->auto_save_ && reader->handed_out() ? reader : nullptr)
    {
    }
    parting_save(parting_save&&) noexcept = default;
    parting_save& operator=(parting_save&&) = delete;

    ~parting_save()
    {
        try {
            if (reader_ && offset_ > reader_->saved_ &&
                !reader_->topic_->engine()->is_forked_child()) {
                std::ignore = reader_->decide_to_save(offset_);
            }
        } catch (...) { // NOLINT(bugprone-empty-catch): the events are delivered again
        }
    }

    void dismiss() noexcept { reader_.reset(); }

private:
    std::int64_t offset_;
    std::shared_ptr<consumer_state> reader_;
};

/// If the save fails or its caller is cancelled, the next call tries again.
asio::awaitable<void> consumer_state::save_automatically(std::shared_ptr<consumer_state> self,
                                                         runtime::timeout timeout)
{
    const std::int64_t last = self->offset();
    if (self->auto_save_ && last > self->saved_ && self->handed_out()) {
        if (timeout.is_immediate()) { // a decision would wait until an outage ends
            const auto counted = self->ledger_->begin_save(last, save_kind::declared);
            const auto write = self->topic_->save_offset(self->name_, last);
            co_await runtime::await_request(self->topic_->engine(), write);
            counted->confirm();
        } else {
            auto saving = self->decide_to_save(last);
            co_await std::move(saving);
        }
        self->saved_ = last;
    }
}

asio::awaitable<std::vector<stream_event>>
consumer_state::next(std::shared_ptr<consumer_state> self, std::size_t max_count,
                     runtime::timeout timeout)
{
    parting_save if_interrupted(self);
    return take_next(std::move(self), max_count, timeout, std::move(if_interrupted));
}

asio::awaitable<std::vector<stream_event>>
consumer_state::take_next(std::shared_ptr<consumer_state> self, std::size_t max_count,
                          runtime::timeout timeout, parting_save if_interrupted)
{
    log_follower<stream_event>& follower = self->follower_;
    const log_follower<stream_event>::call_guard guard(follower);
    if (follower.is_empty()) {
        if_interrupted.dismiss();
        co_await save_automatically(self, timeout);
        self->hold_.end();
        const std::size_t ahead = self->read_ahead_ / max_count * max_count; // whole calls only
        const std::size_t page_size = std::max(std::max(max_count, min_page_size), ahead);
        co_await follower.fetch(page_size, timeout);
        // A crash repeats the unsaved page, so automatic saving keeps pages small.
        const bool reads_ahead = follower.remaining() >= min_page_size && !self->auto_save_;
        self->read_ahead_ = reads_ahead ? std::min(2 * follower.remaining(), max_page_size) : 0;
    } else {
        co_await follower.suspend_once();
        if_interrupted.dismiss();
    }
    std::vector<stream_event> events = follower.take(max_count);
    if (!events.empty()) {
        self->ledger_->note_returned(events);
        self->handed_out_ = events.back().offset;
        self->hold_.begin(*self->topic_->engine());
    }
    co_return events;
}

} // namespace skein::api

namespace skein::inline v1_0 {

namespace {

using event_list = std::vector<stream_event>;

asio::awaitable<std::optional<stream_event>> first_of(asio::awaitable<event_list> wait)
{
    event_list events = co_await std::move(wait);
    std::optional<stream_event> first;
    if (!events.empty()) {
        first = std::move(events.front());
    }
    co_return first;
}

asio::awaitable<stream_event> expect_first(asio::awaitable<event_list> wait)
{
    event_list events = co_await std::move(wait);
    co_return std::move(events.front());
}

} // namespace

consumer::consumer(std::shared_ptr<api::consumer_state> state) noexcept : state_(std::move(state))
{
}

consumer::consumer(consumer&& other) noexcept = default;
consumer& consumer::operator=(consumer&& other) noexcept = default;
consumer::~consumer() = default;

std::string_view consumer::topic() const noexcept
{
    return state_->topic().name();
}

std::string_view consumer::name() const noexcept
{
    return state_->name();
}

std::int64_t consumer::offset() const noexcept
{
    return state_->offset();
}

asio::awaitable<stream_event> consumer::next()
{
    return runtime::await_verb(state_->topic().engine(), [&] {
        return expect_first(api::consumer_state::next(state_, 1, {}));
    });
}

asio::awaitable<std::optional<stream_event>> consumer::try_next()
{
    return next_within(duration::zero());
}

asio::awaitable<std::optional<stream_event>> consumer::next_within(duration limit)
{
    return runtime::await_verb(state_->topic().engine(), [&] {
        return first_of(api::consumer_state::next(state_, 1, arguments::checked_timeout(limit)));
    });
}

asio::awaitable<std::vector<stream_event>> consumer::next_many(std::size_t max_count)
{
    return runtime::await_verb(state_->topic().engine(), [&] {
        return api::consumer_state::next(state_, arguments::checked_max_count(max_count), {});
    });
}

asio::awaitable<std::vector<stream_event>> consumer::next_many_within(duration limit,
                                                                      std::size_t max_count)
{
    return runtime::await_verb(state_->topic().engine(), [&] {
        return api::consumer_state::next(state_, arguments::checked_max_count(max_count),
                                         arguments::checked_timeout(limit));
    });
}

decision<bool> consumer::save(std::optional<std::int64_t> offset)
{
    return runtime::decision_verb(state_->topic().engine(),
                                  [&] { return state_->decide_to_save(offset); });
}

void consumer::save(transaction& tx, std::optional<std::int64_t> offset)
{
    runtime::verb_in(tx, [&](runtime::open_transaction& open) { state_->save_in(open, offset); });
}

} // namespace skein::inline v1_0
