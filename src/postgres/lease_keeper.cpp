#include "postgres/lease_keeper.hpp"

#include "postgres/coroutines.hpp"
#include "runtime/awaiting.hpp"

#include <new>
#include <utility>

namespace skein::postgres {

lease_keeper::lease_keeper(std::shared_ptr<port::lease_book> book, std::chrono::nanoseconds pause,
                           extend_function extend)
    : step(nullptr), book_(std::move(book)), pause_(pause), extend_(std::move(extend))
{
}

void lease_keeper::arrive(server_engine& here, std::shared_ptr<step> self)
{
    const auto keeper = std::static_pointer_cast<lease_keeper>(std::move(self));
    spawn(here.strand(),
          [engine = here.shared_from_this(), keeper] { return keep(engine, keeper); });
}

asio::awaitable<void> lease_keeper::keep(std::shared_ptr<runtime::engine> here,
                                         std::shared_ptr<lease_keeper> self)
{
    std::exception_ptr failure;
    while (!failure) {
        try {
            const std::shared_ptr<runtime::operation> pause = here->make_pause({self->pause_}, {});
            co_await runtime::await_operation(here, pause);
            if (self->is_unwanted() || self->book_->end_if_empty()) {
                break;
            }
            co_await self->extend_all();
        } catch (const std::bad_alloc&) { // NOLINT(bugprone-empty-catch): see `extend_all`
        } catch (...) {
            failure = std::current_exception();
        }
    }
    self->complete(std::move(failure));
}

/// A failure of the server, or a lack of memory, is not the end: the next heartbeat tries again.
asio::awaitable<void> lease_keeper::extend_all()
{
    leases held;
    for (const std::shared_ptr<port::lease>& each : book_->entries()) {
        if (each->needs_extending()) {
            held.push_back(each);
        }
    }
    if (held.empty()) {
        co_return;
    }
    const std::vector<port::heartbeat> found = co_await extend_(held);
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
        book_->tell(news);
    }
}

void lease_keeper::failed(const std::exception_ptr& failure) noexcept
{
    book_->tell_failure(failure); // there may be no claim to report it
}

} // namespace skein::postgres
