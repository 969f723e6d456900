// Mistakes with lifetimes, handles and fences. Those that have a message are in tests/refusals.

#include "support/refusal.hpp"

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <gtest/gtest.h>

#include <concepts>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lifetime_mistakes {

using namespace skein;

template <class Range>
concept is_enqueued = requires(const queue& jobs, Range& range) { jobs.enqueue_many(range); };

static_assert(is_enqueued<std::vector<new_job>> && is_enqueued<const std::vector<int>> &&
              is_enqueued<std::vector<std::string>>);
static_assert(!is_enqueued<std::string> && !is_enqueued<std::string_view> &&
              !is_enqueued<decltype("[1]")>);
static_assert(!is_enqueued<std::vector<new_event>> && !is_enqueued<std::vector<new_message>>);
static_assert(!is_enqueued<std::vector<new_payload>>); // its elements would dangle

static_assert(std::convertible_to<const queue&, queue_choice>);
static_assert(!std::convertible_to<queue&, queue_choice&> &&
              !std::assignable_from<queue&, queue_choice>);
static_assert(!std::assignable_from<database_handle&, const queue&>);

template <class Source, class Fence>
concept attaches = requires(const Source& source, const Fence& fence) { source.attach(fence); };

static_assert(attaches<queue, job_fence> && attaches<transport, message_fence>);
static_assert(!attaches<queue, message_fence> && !attaches<transport, job_fence>);
static_assert(!attaches<queue, std::string> && !attaches<transport, std::string> &&
              !attaches<queue, lock_fence>);
static_assert(!std::convertible_to<lock_fence, std::int64_t> &&
              !std::convertible_to<std::int64_t, lock_fence>);

TEST(FenceText, IsReadBackWhateverItsBytesAre)
{
    const std::string odd("a:%3A\0\xFF", 7);
    const job_fence of_job(std::numeric_limits<std::int64_t>::min(), odd, 2);
    const message_fence of_message(7, odd, odd + '#');
    EXPECT_EQ(job_fence::parse(to_string(of_job)), of_job);
    EXPECT_EQ(message_fence::parse(to_string(of_message)), of_message);
    EXPECT_EQ(lock_fence::parse(to_string(lock_fence(17))), lock_fence(17));
}

TEST(FenceText, HasTheDocumentedFormat)
{
    EXPECT_EQ(to_string(job_fence(17, "mailer", 1)), "17:1:mailer");
    EXPECT_EQ(to_string(message_fence(17, "a:b", "w:1%")), "17:w%3A1%25:a:b");
    EXPECT_EQ(to_string(lock_fence(17)), "17");
}

TEST(FenceText, LockFenceIsAPlainNumber)
{
    for (const std::string_view text : {"", "1:1:w", "+1", "1 ", "9223372036854775808"}) {
        SCOPED_TRACE(text);
        support::expect_refused("fence: malformed; expected <number>,",
                                [&] { return lock_fence::parse(text); });
    }
    EXPECT_LT(lock_fence::parse("9"), lock_fence::parse("10"));
}

} // namespace lifetime_mistakes
