#pragma once

#include "conformance/transport_fixture.hpp"
#include "support/asio.hpp"

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

namespace skein::conformance {

using cancelled_verb = std::tuple<const char*, asio::cancellation_type>;

/// Each verb with each type of cancellation.
inline auto every_cancelled_verb()
{
    return ::testing::Combine(::testing::Values("publish", "transaction", "ack", "nack", "extend",
                                                "claim", "try_claim", "claim_within"),
                              ::testing::Values(asio::cancellation_type::terminal,
                                                asio::cancellation_type::partial,
                                                asio::cancellation_type::total));
}

inline std::string cancelled_verb_name(const ::testing::TestParamInfo<cancelled_verb>& parameter)
{
    const auto [verb, type] = parameter.param;
    const char* type_name = type == asio::cancellation_type::terminal  ? "terminal"
                            : type == asio::cancellation_type::partial ? "partial"
                                                                       : "total";
    return std::string(verb) + "_" + type_name;
}

class cancellation_fixture : public transport_fixture,
                             public ::testing::WithParamInterface<cancelled_verb> {
protected:
    /// One operation, and a check whether the database has its effect.
    struct trial {
        std::function<asio::awaitable<void>()> start;
        std::function<bool()> has_happened;
        bool is_decision = false; ///< if so, it happens despite a cancellation
    };

    trial make(std::string_view verb)
    {
        using namespace std::chrono_literals;
        const auto has_message = [this] { return stored() == 1; };
        if (verb == "publish") {
            return {[this] { return expect_new(transport_.publish("g", "m")); }, has_message};
        }
        if (verb == "transaction") {
            const auto work = [this](transaction& tx) { transport_.publish(tx, "g", "m"); };
            return {[this, work] { return db_.database().transaction(work); }, has_message};
        }
        publish("g", "m");
        const auto is_leased = [this] { return leased() == 1; };
        if (verb == "claim") {
            return {[this] { return keep(transport_.claim()); }, is_leased};
        }
        if (verb == "try_claim") {
            return {[this] { return keep(transport_.try_claim()); }, is_leased};
        }
        if (verb == "claim_within") {
            return {[this] { return keep(transport_.claim_within(10s)); }, is_leased};
        }
        kept_ = claim();
        if (verb == "ack") {
            return {[this] { return expect_true(kept_->ack()); }, [this] { return stored() == 0; },
                    true};
        }
        if (verb == "nack") {
            return {[this] { return expect_true(kept_->nack()); }, [this] { return leased() == 0; },
                    true};
        }
        return {[this] { return expect_true(kept_->extend(1000s)); },
                [this] { return db_.run(transport_.groups()).at(0).until > db_.now() + 500s; }};
    }

    /// Either cancelled with no effect, or done with a result; never both, and never neither.
    static void expect_one_or_the_other(const support::operation<void>& tried, const trial& attempt)
    {
        ASSERT_TRUE(tried.is_done());
        EXPECT_EQ(attempt.has_happened(), attempt.is_decision || !tried.has_failed());
        if (tried.has_failed()) {
            EXPECT_EQ(tried.error(), support::operation_aborted);
        }
    }

    /// Empties the transport.
    void clear()
    {
        kept_.reset();
        db_.settle();
        db_.advance(std::chrono::hours{1});
        serve();
    }

private:
    template <class Claimed>
    asio::awaitable<void> keep(asio::awaitable<Claimed> claiming)
    {
        Claimed claimed = co_await std::move(claiming);
        kept_ = std::move(claimed);
    }

    static asio::awaitable<void> expect_true(asio::awaitable<bool> answer)
    {
        const bool is_true = co_await std::move(answer);
        EXPECT_TRUE(is_true);
    }

    static asio::awaitable<void> expect_new(asio::awaitable<published_message> answer)
    {
        EXPECT_TRUE((co_await std::move(answer)).is_new);
    }

    std::optional<message> kept_;
};

} // namespace skein::conformance
