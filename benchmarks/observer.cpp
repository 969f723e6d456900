// The cost of an observer: publish, claim and ack by 1 and by 64 coroutines at once, in three
// databases in turns: without an observer, with one that overrides nothing, and with one that
// counts. Nothing is synced, so that only the processor's work counts.
//
// The time is that without an observer; `empty` and `counting` are the other two, divided by it.

#include "support/quantile.hpp"
#include "support/rethrow.hpp"
#include "support/scratch_file.hpp"

#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <benchmark/benchmark.h>

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace {

using namespace benchmarks;

constexpr int rounds = 2000;
constexpr int rounds_before = 100;

class idle_observer final : public skein::observer {};

/// Counts by the transport's name, as metrics do.
class counting_observer final : public skein::observer {
public:
    void on_message(const skein::message_event& event) override
    {
        counters& kind = messages_[event.what.index()];
        const auto found = kind.find(event.transport);
        ++(found != kind.end() ? found->second : kind[std::string(event.transport)]);
        if (const auto* ack = std::get_if<skein::message_event::acked>(&event.what)) {
            held_ += ack->held.value_or(held_.zero());
        }
    }
    void on_storage(const skein::storage_event& event) override
    {
        if (const auto* batch = std::get_if<skein::storage_event::commit_finished>(&event.what)) {
            operations_ += batch->operations;
        }
    }

private:
    using counters = std::map<std::string, long, std::less<>>;

    std::map<std::size_t, counters> messages_;
    std::chrono::nanoseconds held_{};
    std::size_t operations_ = 0;
};

asio::awaitable<void> publish_claim_and_ack(skein::transport transport, std::string group)
{
    co_await transport.publish(group, "a payload of some forty bytes, as they are");
    skein::message message = co_await transport.claim();
    const bool is_ours = co_await message.ack();
    benchmark::DoNotOptimize(is_ours);
}

/// A transport in a file of its own.
class subject {
public:
    subject(std::shared_ptr<skein::observer> observer, std::size_t coroutines)
        : coroutines_(coroutines), database_(open(io_, file_.path(), std::move(observer))),
          transport_(database_.transport())
    {
    }

    /// Returns the microseconds of one round.
    double run()
    {
        using clock = std::chrono::steady_clock;
        const clock::time_point start = clock::now();
        for (std::size_t i = 0; i != coroutines_; ++i) {
            asio::co_spawn(io_, publish_claim_and_ack(transport_, std::to_string(i)), rethrow);
        }
        io_.restart();
        io_.run();
        return std::chrono::duration<double, std::micro>(clock::now() - start).count();
    }

private:
    static skein::database open(asio::io_context& io, const std::string& path,
                                std::shared_ptr<skein::observer> observer)
    {
        skein::database_options options;
        options.durability = skein::durability::off;
        options.observer = std::move(observer);
        return skein::database(io.get_executor(), path, options);
    }

    std::size_t coroutines_;
    asio::io_context io_;
    scratch_file file_;
    skein::database database_;
    skein::transport transport_;
};

void observing(benchmark::State& state)
{
    const auto coroutines = static_cast<std::size_t>(state.range(0));
    subject without(nullptr, coroutines);
    subject empty(std::make_shared<idle_observer>(), coroutines);
    subject counting(std::make_shared<counting_observer>(), coroutines);
    for (int i = 0; i != rounds_before; ++i) {
        without.run();
        empty.run();
        counting.run();
    }
    std::vector<double> base;
    std::vector<double> with_empty;
    std::vector<double> with_counting;
    for (auto _ : state) {
        base.push_back(without.run());
        with_empty.push_back(empty.run());
        with_counting.push_back(counting.run());
        state.SetIterationTime(base.back() / 1e6);
    }
    const double median = quantile(base, 0.5);
    state.counters["p50_us"] = median;
    state.counters["empty"] = quantile(with_empty, 0.5) / median;
    state.counters["counting"] = quantile(with_counting, 0.5) / median;
}

BENCHMARK(observing)->Arg(1)->Arg(64)->Iterations(rounds)->UseManualTime()->Unit(
    benchmark::kMicrosecond);

} // namespace
