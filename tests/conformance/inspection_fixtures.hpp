#pragma once

#include "conformance/findings.hpp"
#include "support/manual_database.hpp"
#include "support/operation.hpp"

#include <skein/skein.hpp>

#include <gtest/gtest.h>

#include <cstdint>
#include <string_view>
#include <type_traits>
#include <vector>

namespace skein::conformance {

/// Lets a registered worker finish one job of an empty queue, or one message, and stop.
template <class Source>
void let_worker_come_and_go(support::manual_database& db, const Source& source)
{
    const auto handler = [](std::string_view) -> asio::awaitable<void> { co_return; };
    if constexpr (std::is_same_v<Source, transport>) {
        db.run(source.publish("first", "0"));
    } else {
        db.run(source.enqueue("0"));
    }
    auto worker = db.launch(skein::run(source, handler));
    worker.cancel();
    db.settle();
    worker.result();
}

class check_fixture : public ::testing::Test {
protected:
    std::vector<skein::finding> check()
    {
        std::vector<skein::finding> all = skein::support::findings_of(db_);
        // Depends on the machine's SQLite.
        std::erase_if(all, [](const auto& problem) {
            return problem.what.find("WAL-reset") != problem.what.npos;
        });
        return all;
    }

    support::manual_database db_;
    const skein::queue mails_ = db_.database().queue("mails");
};

class changes_fixture : public ::testing::Test {
protected:
    changes_fixture() { db_.run(mails_.enqueue("1")); }

    std::int64_t present() { return db_.run(db_.database().changed(0)); }

    support::operation<std::int64_t> wait(std::int64_t seen)
    {
        support::operation<std::int64_t> started = db_.start(db_.database().changed(seen));
        db_.settle();
        return started;
    }

    support::manual_database db_;
    const skein::queue mails_ = db_.database().queue("mails");
};

} // namespace skein::conformance
