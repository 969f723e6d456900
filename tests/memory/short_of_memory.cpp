#include "memory/short_of_memory.hpp"

#include "support/plain_connection.hpp"

#include <skein/error.hpp>

#include <gtest/gtest.h>

#include <chrono>
#include <stdexcept>

// Copies of an error share their text, so that a copy needs no memory. libstdc++ counts them with
// atomic operations that ThreadSanitizer cannot see, so the last one's end looks like a race.
extern "C" const char* __tsan_default_suppressions() // NOLINT(bugprone-reserved-identifier)
{
    return "race:^std::runtime_error::~runtime_error()$";
}

namespace skein::support {

void short_of_memory::open()
{
    try {
        const skein_code here;
        const database_options quick{.durability = durability::off};
        if (home_ == home::thread_of_its_own) {
            database_.emplace(directory_ / "app.db", quick);
        } else {
            database_.emplace(context_.get_executor(), directory_ / "app.db", quick);
        }
    } catch (const std::bad_alloc&) {
    } catch (const error&) {
    }
}

void short_of_memory::end()
{
    const skein_code here;
    database_.reset();
}

void short_of_memory::wait_for(const std::function<bool()>& is_over)
{
    context_.restart();
    while (!is_over()) {
        if (context_.run_one_for(std::chrono::minutes{2}) == 0) {
            throw std::runtime_error("an operation does not end");
        }
    }
}

void short_of_memory::expect_all_is_well()
{
    if (!is_open()) {
        open();
    }
    ASSERT_TRUE(is_open());
    const plain_connection other(directory_ / "app.db");
    EXPECT_NO_THROW(other.sql("BEGIN IMMEDIATE; COMMIT"));

    const skein::transport transport = db().transport();
    EXPECT_TRUE(run([&] { return transport.publish("afterwards", "1"); }));
    const auto is_last = [&](const std::optional<message>& found) {
        return found->group() == "afterwards";
    };
    std::optional<message> found;
    do {
        found = run([&] { return transport.claim(); });
        ASSERT_TRUE(found);
        EXPECT_EQ(run([&] { return found->ack(); }), true);
    } while (!is_last(found));
    EXPECT_TRUE(run([&] { return db().close(); }));
}

} // namespace skein::support
