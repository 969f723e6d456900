#pragma once

#include "conformance/queue_fixture.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::conformance {

/// A queue whose jobs die.
class dead_letter_fixture : public queue_fixture {
protected:
    using ids_type = std::vector<std::int64_t>;
    using queue_fixture::queue_fixture;

    /// A job that fails now.
    std::int64_t die(std::string_view reason = "rejected", std::string_view payload = "[1]")
    {
        enqueue(payload, {.priority = 2, .max_attempts = 5});
        job failing = claim();
        EXPECT_TRUE(db_.run(failing.fail(reason)));
        return failing.id();
    }

    /// The ids of the dead letters, the oldest first.
    ids_type left(const list_options& options = {.limit = 10'000})
    {
        return ids_of(db_.run(letters_.list({}, options)));
    }

    skein::dead_letters letters_ = queue_.dead_letters();
};

inline asio::awaitable<std::vector<std::int64_t>>
read_letter_pages(skein::dead_letters letters, std::size_t page_size,
                  dead_letter_filter filter = {},
                  dead_letter_order order = dead_letter_order::oldest_first)
{
    std::vector<std::int64_t> all;
    std::optional<std::string> next;
    do {
        const auto page = co_await letters.list(filter, {.limit = page_size, .after = next}, order);
        for (const job_info& info : page) {
            all.push_back(info.id);
        }
        next = page.next;
    } while (next && all.size() < 1000);
    co_return all;
}

class attempt_errors_fixture : public dead_letter_fixture {
protected:
    /// The attempts with their times in seconds and their errors.
    std::vector<std::string> errors(std::int64_t id)
    {
        const std::optional<job_info> found = db_.run(queue_.find(id));
        std::vector<std::string> lines;
        for (const attempt_error& error : found->errors) {
            const auto second = std::chrono::floor<std::chrono::seconds>(error.at);
            lines.push_back(std::to_string(error.attempt) + " at " +
                            std::to_string(second.time_since_epoch().count()) + ": " + error.text);
        }
        return lines;
    }

    void retry(std::string_view text)
    {
        EXPECT_EQ(db_.run(claim().retry(std::chrono::seconds{0}, text)), retry_outcome::waiting);
        db_.advance(std::chrono::seconds{1});
    }
};

/// What a redriven job keeps of its dead letter.
class redrive_fixture : public dead_letter_fixture {
protected:
    std::int64_t die_with(const enqueue_options& options)
    {
        const std::int64_t id = enqueue("1", options);
        EXPECT_TRUE(db_.run(claim().fail("no")));
        return id;
    }

    enqueued_job add(const unique_options& unique)
    {
        return db_.run(queue_.enqueue("2", {.unique = unique}));
    }

    /// Returns the id.
    std::int64_t redrive(std::int64_t id)
    {
        EXPECT_TRUE(db_.run(letters_.redrive(id)));
        return id;
    }
};

} // namespace skein::conformance
