// One type for both engines.

#include "postgres/postgres_fixture.hpp"
#include "support/refusal.hpp"

#include <skein/open.hpp>
#include <skein/sync_wait.hpp>

#include <gtest/gtest.h>

#include <string>

namespace {

using namespace skein;

using PostgresOpen = support::postgres_fixture;

TEST_F(PostgresOpen, OpensAFileOrAServerWithTheSameOptions)
{
    const database_options options{.postgres = {.schema = schema_}};
    for (const std::string& name : {server_, std::string(":memory:")}) {
        const database db = skein::open(name, options);
        EXPECT_EQ(db.engine(), name == server_ ? engine_kind::postgres : engine_kind::sqlite);
        const auto enqueue = [&](transaction& tx) { return db.queue("q").enqueue(tx, "1").id; };
        EXPECT_TRUE(sync_wait(db.find_job(sync_wait(db.transaction(enqueue)))));
    }
    EXPECT_EQ(sync_wait(db_.queue("q").counts()).pending, 1U);
}

TEST_F(PostgresOpen, RefusesWhatOnlyAFileHas)
{
    support::expect_refused("pg_dump", [&] { return db_.backup("copy.db"); });
    EXPECT_TRUE(db_.path().empty());
}

} // namespace
