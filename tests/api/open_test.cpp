// This suite is not linked with skein::postgres; see also tests/postgres/open_test.cpp.

#include "support/asio.hpp"
#include "support/refusal.hpp"
#include "support/temporary_directory.hpp"

#include <skein/open.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

namespace {

using namespace skein;

TEST(OpenByName, OpensTheFileOfAPath)
{
    const support::temporary_directory directory;
    const std::filesystem::path path = directory / "year=2026.db";
    const database db = skein::open(path.string(), {.durability = durability::off});
    EXPECT_EQ(db.engine(), engine_kind::sqlite);
    EXPECT_TRUE(std::filesystem::equivalent(db.path(), path));
}

TEST(OpenByName, UsesTheExecutorOfTheCaller)
{
    asio::io_context context;
    const asio::any_io_executor executor = context.get_executor();
    EXPECT_EQ(skein::open(executor, ":memory:").get_executor(), executor);
}

TEST(OpenByName, SaysWhatToLinkForAServerWithoutShowingThePassword)
{
    for (const char* const name : {"postgresql://ann:secret@db/app", "host=db password=secret"}) {
        EXPECT_EQ(engine_of(name), engine_kind::postgres);
        EXPECT_THAT(support::refusal_of([&] { return skein::open(name); }),
                    ::testing::AllOf(::testing::HasSubstr("link skein::postgres"),
                                     ::testing::Not(::testing::HasSubstr("secret"))));
        EXPECT_FALSE(std::filesystem::exists(name));
    }
}

TEST(OpenByName, RefusesUriLikeNamesWithoutShowingThePassword)
{
    for (const char* const name : {"file:app.db?mode=ro", "file:app.db", "file:///tmp/app.db",
                                   "file::memory:", "sqlite:app.db", "app.db?mode=ro",
                                   "DATABASE_URL=postgres://ann:secret@db/app", "ann:secret@db/app",
                                   "export URL='postgresql://db/app?password=secret'"}) {
        EXPECT_THAT(support::refusal_of([&] { return skein::open(name); }),
                    ::testing::AllOf(::testing::HasSubstr("begin with ./"),
                                     ::testing::Not(::testing::HasSubstr("secret"))))
            << name;
        EXPECT_FALSE(std::filesystem::exists(name));
    }
}

} // namespace
