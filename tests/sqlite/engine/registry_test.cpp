#include "sqlite/engine/registry.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace {

using skein::sqlite::engine::object_registry;

class counted_source final : public skein::sqlite::engine::wait_source,
                             public skein::sqlite::engine::statement_cache {
public:
    counted_source() { ++living; }
    ~counted_source() override { --living; }

    void disconnect() noexcept override { ++disconnected; }

    static inline int living = 0;
    static inline int disconnected = 0;
};

TEST(SourceBook, ReturnsTheSameSourceForTheSameName)
{
    object_registry book;
    const auto kept = book.get_named<counted_source>("a");
    const auto shared = book.share<counted_source>("b");
    EXPECT_EQ(book.get_named<counted_source>("a"), kept);
    EXPECT_EQ(book.share<counted_source>("b"), shared);
    EXPECT_EQ(counted_source::living, 2);
}

TEST(SourceBook, ForgetsTheNamesThatNobodyUses)
{
    object_registry book;
    const auto used = book.share<counted_source>("used");
    for (int index = 0; index < 60'000; ++index) {
        static_cast<void>(book.share<counted_source>(std::to_string(index)));
        ASSERT_EQ(counted_source::living, 1);
        ASSERT_LE(book.size(), 64U);
    }
    EXPECT_EQ(book.share<counted_source>("used"), used);
}

TEST(SourceBook, KeepsANamedSourceAndDisconnectsItOnClosing)
{
    object_registry book;
    static_cast<void>(book.get_named<counted_source>("a"));
    EXPECT_EQ(counted_source::living, 1);
    const int before = counted_source::disconnected;
    book.disconnect_all();
    EXPECT_EQ(counted_source::disconnected, before + 1);
}

} // namespace
