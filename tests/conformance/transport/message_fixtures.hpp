#pragma once

#include "conformance/transport_fixture.hpp"
#include "support/transport_harness.hpp"

#include <skein/transport.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace skein::conformance {

class transport_inspection_fixture : public support::harness_fixture {
protected:
    transport_counts counts() { return run(harness_.transport().counts()); }

    std::vector<transport_group> groups(const skein::group_filter& filter = {},
                                        const list_options& options = {})
    {
        return run(harness_.transport().groups(filter, options));
    }

    /// The names of all groups, read in pages.
    std::vector<std::string> names(std::size_t page_size)
    {
        return run(read_names(harness_.transport(), page_size));
    }

    static asio::awaitable<std::vector<std::string>> read_names(skein::transport transport,
                                                                std::size_t page_size)
    {
        std::vector<std::string> all;
        std::optional<std::string> next;
        do {
            const auto page = co_await transport.groups({}, {.limit = page_size, .after = next});
            EXPECT_LE(page.size(), page_size);
            for (const transport_group& listed_group : page) {
                all.push_back(listed_group.name);
            }
            next = page.next;
        } while (next && all.size() < 100);
        co_return all;
    }

    template <class Result>
    Result run(asio::awaitable<Result> look)
    {
        return db_.run(std::move(look));
    }

    /// One group in every state, and messages behind two of the heads.
    void fill()
    {
        harness_.publish("leased", "l1", 3, "key");
        harness_.publish("leased", "l2");
        harness_.publish("parked", "p1");
        harness_.publish("parked", "p2");
        harness_.publish("parked", "p3");
        harness_.publish("free", "f1");
        harness_.publish("free", "f2");
        harness_.claim(support::by_worker("me", 30));
        EXPECT_TRUE(harness_.nack(harness_.claim().value(), 50));
    }
};

/// The headers that an observer gets.
struct header_observer : observer {
    void on_message(const message_event& event) override
    {
        if (const auto* failure = std::get_if<message_event::failed>(&event.what)) {
            seen.push_back("failed: " + std::string(failure->error));
        } else if (const auto* published = std::get_if<message_event::published>(&event.what)) {
            note_tenant(published->headers);
        } else if (const auto* claimed = std::get_if<message_event::claimed>(&event.what)) {
            note_tenant(claimed->headers);
        }
    }

    void note_tenant(const headers* values)
    {
        seen.push_back(values != nullptr ? values->at("tenant") : "none");
    }

    std::vector<std::string> seen;
};

class message_headers_fixture : public ::testing::Test {
protected:
    static database_options observed(std::shared_ptr<header_observer> watch)
    {
        database_options options = support::manual_database::quick();
        options.observer = std::move(watch);
        return options;
    }

    skein::headers claim_headers(const skein::transport& from)
    {
        message claimed = db_.run(from.claim());
        skein::headers found = claimed.headers();
        EXPECT_TRUE(db_.run(claimed.ack()));
        return found;
    }

    std::shared_ptr<header_observer> watch_ = std::make_shared<header_observer>();
    support::manual_database db_{observed(watch_)};
    skein::transport transport_ = db_.database().transport();
    const skein::headers about_{{"tenant", "7"}, {"trace", "\"quoted\" ü"}};
};

class message_fixture : public transport_fixture {
protected:
    /// The payload of a claim, or "none".
    std::string claim_payload()
    {
        const std::optional<message> claimed = db_.run(transport_.try_claim());
        return claimed ? std::string(claimed->payload()) : "none";
    }
};

class message_attempts_fixture : public message_fixture {
protected:
    std::optional<std::int64_t> next_attempt()
    {
        held_ = message();
        db_.settle();
        held_ = claim({.visibility = std::chrono::seconds{10}});
        return held_.attempt();
    }

    message held_;
};

} // namespace skein::conformance
