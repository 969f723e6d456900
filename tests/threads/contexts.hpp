#pragma once

#include "support/asio.hpp"

#include <skein/database.hpp>

#include <exception>
#include <iterator>
#include <list>
#include <thread>

namespace skein::threads {

/// No test cuts the power.
inline database_options quick()
{
    return {.durability = durability::off};
}

/// Several contexts, each with a thread of its own.
class contexts {
public:
    explicit contexts(int count)
    {
        for (int iteration = 0; iteration < count; ++iteration) {
            contexts_.emplace_back(1);
        }
    }

    asio::io_context& operator[](int number) { return *std::next(contexts_.begin(), number); }

    void run()
    {
        std::list<std::thread> threads;
        for (asio::io_context& context : contexts_) {
            threads.emplace_back([&context] { context.run(); });
        }
        for (std::thread& thread : threads) {
            thread.join();
        }
    }

private:
    std::list<asio::io_context> contexts_;
};

inline void rethrow(const std::exception_ptr& failure)
{
    if (failure) {
        std::rethrow_exception(failure);
    }
}

} // namespace skein::threads
