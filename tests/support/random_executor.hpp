#pragma once

#include "support/asio.hpp"

#include <functional>
#include <memory>
#include <mutex>
#include <random>
#include <utility>
#include <vector>

namespace skein::support {

/// Runs functions on a context in a random order, as a pool of threads may. The context owns them,
/// so that its end destroys those that are left.
class random_executor {
public:
    random_executor(asio::io_context& context, unsigned seed)
        : context_(&context), bag_(std::make_shared<bag>(seed))
    {
    }

    template <class Function>
    void execute(Function function) const
    {
        const auto kept = std::make_shared<Function>(std::move(function));
        const auto place = std::make_shared<work>([kept] { (*kept)(); });
        bag_->add(place);
        asio::post(*context_, [all = bag_, place] { all->exchange (*place)(); });
    }

    [[nodiscard]] asio::execution_context& query(asio::execution::context_t /*what*/) const noexcept
    {
        return *context_;
    }

    static constexpr asio::execution::blocking_t
    query(asio::execution::blocking_t /*what*/) noexcept
    {
        return asio::execution::blocking.never;
    }

    bool operator==(const random_executor&) const noexcept = default;

private:
    using work = std::function<void()>;

    class bag {
    public:
        explicit bag(unsigned seed) : random_(seed) {}

        void add(const std::shared_ptr<work>& place)
        {
            const std::scoped_lock lock(mutex_);
            places_.push_back(place);
        }

        /// Empties a place whose turn has come. Returns its function, or that of another place.
        work exchange(work& due)
        {
            const std::scoped_lock lock(mutex_);
            std::erase_if(places_, [](const auto& slot) {
                const std::shared_ptr<work> place = slot.lock();
                return !place || !*place;
            });
            std::swap(due, *places_[random_() % places_.size()].lock());
            return std::exchange(due, nullptr);
        }

    private:
        std::mutex mutex_;
        std::minstd_rand random_;
        std::vector<std::weak_ptr<work>> places_;
    };

    asio::io_context* context_;
    std::shared_ptr<bag> bag_;
};

} // namespace skein::support
