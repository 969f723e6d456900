#include "memory/short_of_memory.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <stdexcept>

namespace skein::support {

asio::awaitable<void> short_of_memory::add_row_and(const std::function<void(transaction&)>& work)
{
    return db().transaction([&work](transaction& tx) {
        tx.execute("INSERT INTO own VALUES (1)");
        work(tx);
    });
}

void short_of_memory::open()
{
    if (is_open()) {
        return;
    }
    std::optional<asio::any_io_executor> executor;
    if (home_ == home::callers_executor) {
        executor = context_.get_executor();
    }
    try {
        const skein_code skein_scope;
        database_ = storage_.open(executor);
    } catch (const std::bad_alloc&) {
    } catch (const error&) {
    }
}

void short_of_memory::end()
{
    const skein_code skein_scope;
    database_.reset();
}

void short_of_memory::note_failure(const std::function<void()>& rethrow)
{
    try {
        rethrow();
    } catch (const error& failure) {
        has_doubts_ = has_doubts_ || failure.code() == errc::outcome_unknown;
    } catch (const std::exception&) {
    }
}

void short_of_memory::wait_for(const std::function<bool()>& is_over)
{
    context_.restart();
    // A database's thread that is about to terminate the program first destroys the handler that
    // it could not post. Without other work, the context would stop, and that is not a hang.
    const auto work = asio::make_work_guard(context_);
    while (!is_over()) {
        // The limit only turns a hang into a failure.
        if (context_.run_one_for(std::chrono::minutes{2}) == 0) {
            throw std::runtime_error("an operation does not end");
        }
    }
}

void short_of_memory::expect_all_is_well()
{
    open();
    ASSERT_TRUE(is_open());
    if (check_) {
        check_();
    }
    // No transaction is left open: others can write to a file, and see what is written to a server.
    if (!storage_.is_server()) {
        EXPECT_NO_THROW(storage_.sql("BEGIN IMMEDIATE; COMMIT"));
    }
    const std::string group = "afterwards";
    const skein::transport transport = db().transport({});
    EXPECT_TRUE(run([&] { return transport.publish(group, "1"); }));
    if (storage_.is_server()) {
        const std::string of_group = " WHERE group_id = '" + group + "'";
        EXPECT_EQ(storage_.sql("SELECT count(*) FROM harel_transport_messages" + of_group), "1");
    }
    std::optional<message> found;
    do {
        found = run([&] { return transport.claim(); });
        ASSERT_TRUE(found);
        EXPECT_EQ(run([&] { return found->ack(); }), true);
    } while (found->group() != group);
    if (!storage_.is_server()) {
        EXPECT_TRUE(run([&] { return db().close(); }));
    }
}

} // namespace skein::support
