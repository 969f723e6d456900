#include "api/arguments/common.hpp"
#include "api/arguments/jobs.hpp"
#include "api/bulk.hpp"
#include "backend/queue.hpp"
#include "runtime/await.hpp"
#include "runtime/operation.hpp"

#include <skein/dead_letters.hpp>

#include <utility>

namespace skein::inline v1_0 {

dead_letters::dead_letters(std::shared_ptr<const backend::queue> state) noexcept
    : database_handle(*state->engine()), state_(std::move(state))
{
}

asio::awaitable<std::optional<job_info>> dead_letters::find(std::int64_t id) const
{
    return runtime::await_verb(state_->engine(), [&] { return state_->find_dead_letter(id); });
}

asio::awaitable<list_page<job_info>> dead_letters::list(const dead_letter_filter& filter,
                                                        const list_options& options,
                                                        dead_letter_order order) const
{
    return runtime::await_verb(state_->engine(), [&] {
        const std::int64_t limit = arguments::checked_limit(options.limit);
        core::dead_letter_filter checked = arguments::checked_filter(*state_, filter);
        checked.newest_first = order == dead_letter_order::newest_first;
        return state_->list_dead_letters(std::move(checked),
                                         backend::job_cursor::from(options.after), limit);
    });
}

asio::awaitable<bool> dead_letters::redrive(std::int64_t id) const
{
    return runtime::await_verb(state_->engine(), [&] { return state_->redrive(id, std::nullopt); });
}

asio::awaitable<bool> dead_letters::redrive(std::int64_t id, const new_payload& payload) const
{
    return runtime::await_verb(state_->engine(), [&] {
        std::string encoded;
        const std::string_view text = payload.text(encoded);
        return state_->redrive(id, arguments::checked_change(*state_, {.payload = text}).payload);
    });
}

bool dead_letters::redrive(transaction& tx, std::int64_t id) const
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        return runtime::run_in(open, *state_->engine(), state_->redrive(id, std::nullopt));
    });
}

asio::awaitable<std::size_t> dead_letters::redrive_many(const dead_letter_filter& filter,
                                                        const progress_callback& on_progress) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return api::run_bulk(state_->engine(),
                             state_->redrive_many(arguments::checked_selection(*state_, filter)),
                             on_progress);
    });
}

asio::awaitable<bool> dead_letters::purge(std::int64_t id) const
{
    return runtime::await_verb(state_->engine(), [&] { return state_->remove_dead_letter(id); });
}

asio::awaitable<std::size_t> dead_letters::purge_many(const dead_letter_filter& filter,
                                                      const progress_callback& on_progress) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return api::run_bulk(
            state_->engine(),
            state_->remove_dead_letters(arguments::checked_selection(*state_, filter), {}),
            on_progress);
    });
}

asio::awaitable<std::size_t> dead_letters::prune(retention limits) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return api::run_bulk(state_->engine(),
                             state_->remove_dead_letters({}, arguments::checked_limits(limits)));
    });
}

bool dead_letters::operator==(const dead_letters& other) const noexcept
{
    return state_->is_same_as(*other.state_);
}

} // namespace skein::inline v1_0
