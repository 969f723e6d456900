#include "operations/lease_keeper.hpp"

#include "engine/source.hpp"
#include "runtime/failure.hpp"
#include "runtime/memory.hpp"
#include "runtime/one_line.hpp"

#include <algorithm>
#include <cstdint>
#include <vector>

namespace skein::operations {

namespace {

// The longest pause before a retry after a failure; shorter if the leases are short.
constexpr std::chrono::nanoseconds pause_after_failure = std::chrono::seconds{1};

/// Heartbeats do not depend on any table: only time makes them due.
class heartbeats final : public engine::source {
public:
    std::optional<clock::wall_time> next_due(sqlite::connection /*connection*/,
                                             clock::wall_time /*since*/) override
    {
        return std::nullopt;
    }
    void disconnect() noexcept override {}
};

} // namespace

lease_keeper::lease_keeper(std::shared_ptr<engine::file_engine> engine,
                           std::shared_ptr<port::lease_book> book, std::chrono::nanoseconds pause,
                           extend_function how)
    : waiter(kind::timer, {}), engine_(std::move(engine)),
      origin_(engine_->sources().share<heartbeats>("heartbeats of workers")),
      book_(std::move(book)),
      // Each worker has its own book.
      accepts_("heartbeat " + std::to_string(reinterpret_cast<std::uintptr_t>(book_.get()))),
      pause_(pause), extend_(how),
      next_(std::make_shared<beat>(beat{engine_->steady_now() + pause}))
{
}

/// Ends when there is nothing left to extend.
engine::finding lease_keeper::look(sqlite::connection /*connection*/, clock::wall_time /*now*/)
{
    if (engine_->steady_now() < next_->due) {
        return {.look_again = engine_->on_the_wall(next_->due)};
    }
    return {book_->end_if_empty() ? engine::finding::kind::answer : engine::finding::kind::work};
}

engine::serving lease_keeper::serve(std::span<waiter* const> /*line*/, engine::batch* tx)
{
    if (tx == nullptr) {
        return {.served = 1};
    }
    extend_all(*tx);
    const beat later{engine_->steady_now() + pause_};
    tx->after_commit([next = next_, later] { *next = later; });
    return {.served = 0, .look_again = engine_->on_the_wall(later.due)};
}

void lease_keeper::extend_all(engine::batch& batch) const
{
    std::vector<std::shared_ptr<port::lease>> held = book_->entries();
    std::erase_if(held, [](const auto& each) { return !each->needs_extending(); });
    const std::vector<port::heartbeat> found = extend(batch, held);
    std::vector<port::lease_news> news;
    for (std::size_t each = 0; each != held.size(); ++each) {
        const bool is_news =
            found[each] == port::heartbeat::lost ||
            (found[each] == port::heartbeat::stop_requested && !held[each]->is_asked_to_stop);
        if (is_news && held[each]->is_in_hand()) {
            news.push_back({held[each], found[each]});
        }
    }
    if (!news.empty()) {
        batch.after_commit([book = book_, told = std::move(news)] { book->tell(told); });
    }
}

/// A failed statement undoes only itself, so the other leases are still extended, one by one.
std::vector<port::heartbeat> lease_keeper::extend(engine::batch& batch, leases held) const
{
    try {
        return extend_(batch, held);
    } catch (const sqlite::error&) {
        if (!batch.connection().in_transaction()) {
            throw;
        }
    }
    std::vector<port::heartbeat> found(held.size(), port::heartbeat::failed);
    for (std::size_t each = 0; held.size() > 1 && each != held.size(); ++each) {
        found[each] = extend(batch, held.subspan(each, 1)).front();
    }
    return found;
}

void lease_keeper::failed(const std::exception_ptr& failure) noexcept
{
    if (runtime::is_final(failure)) {
        book_->tell_failure(failure); // there may be no claim under way that would report it
        return;
    }
    try {
        if (!next_->follows_failure) {
            engine_->log(log_level::warning, "the leases of a worker were not extended: " +
                                                 runtime::one_line_of(failure));
        }
    } catch (...) { // NOLINT(bugprone-empty-catch): it is not said, then
    }
    // Otherwise the leases would end.
    runtime::once_there_is_memory([&] {
        auto next = std::make_shared<lease_keeper>(engine_, book_, pause_, extend_);
        *next->next_ = {engine_->steady_now() + std::min(pause_, pause_after_failure), true};
        if (book_->set_keeper(next)) {
            engine_->submit(std::move(next));
        }
    });
}

} // namespace skein::operations
