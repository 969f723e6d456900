#include "web/monitor/history.hpp"

#include "text/inventories.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <utility>

namespace skein::web {

namespace {

/// Limits the number of queues with a history, which takes about 7 kB each.
constexpr std::size_t max_series = 1000;

std::size_t live(const queue_counts& counts)
{
    return counts.pending + counts.scheduled + counts.processing;
}

/// Makes a sample. Arrivals follow from the growth of the newest id; departures from that and the
/// change in the number of live rows.
sample change(double pending, double processing, double newest, double live_now,
              double newest_before, double live_before)
{
    const double added = std::max(0.0, newest - newest_before);
    const double ended = std::max(0.0, live_before + added - live_now);
    return {static_cast<float>(pending), static_cast<float>(processing), static_cast<float>(added),
            static_cast<float>(ended)};
}

/// What workers have reported of one queue or transport between two inventories.
struct reported_work {
    using totals = std::map<std::string, work_totals>;

    reported_work(const std::string& name, const totals& current, const totals& before)
    {
        const work_totals now = text::find_named(current, name).value_or(work_totals());
        const work_totals then = text::find_named(before, name).value_or(work_totals());
        const auto increase = [&](std::int64_t work_totals::* counter) {
            return static_cast<float>(std::max<std::int64_t>(now.*counter - then.*counter, 0));
        };
        ended = increase(&work_totals::finished) + increase(&work_totals::dead);
        failed = increase(&work_totals::retried) + increase(&work_totals::dead);
    }

    float ended = 0;
    float failed = 0;
};

sample jobs_since(const inventory& current, const inventory& before)
{
    const queue_counts counts = text::sum_of(current.queues);
    sample load =
        change(static_cast<double>(counts.pending), static_cast<double>(counts.processing),
               static_cast<double>(current.last_job), static_cast<double>(live(counts)),
               static_cast<double>(before.last_job),
               static_cast<double>(live(text::sum_of(before.queues))));
    load.failed = 0;
    for (const auto& [name, totals] : current.queue_totals) {
        load.failed += reported_work(name, current.queue_totals, before.queue_totals).failed;
    }
    return load;
}

sample messages_since(const std::string& prefix, const inventory& current, const inventory& before)
{
    const transport_counts& counts = current.transports.at(prefix);
    const auto last = before.transports.find(prefix);
    const bool is_new = last == before.transports.end();
    sample load = change(static_cast<double>(counts.waiting), static_cast<double>(counts.in_flight),
                         static_cast<double>(current.last_seqs.at(prefix)),
                         static_cast<double>(counts.messages),
                         is_new ? 0 : static_cast<double>(before.last_seqs.at(prefix)),
                         is_new ? 0 : static_cast<double>(last->second.messages));
    load.failed = reported_work(prefix, current.transport_totals, before.transport_totals).failed;
    return load;
}

/// Nothing counts the arrivals in a single queue, so they are derived: a job that has arrived is
/// either still live or has ended. A worker reports a job a moment after it has left the queue, so
/// one sample can be negative. A later one makes up for it.
sample jobs_since(const std::string& queue, const inventory& current, const inventory& before)
{
    const queue_counts& counts = current.queues.at(queue);
    const queue_counts earlier = text::find_named(before.queues, queue).value_or(queue_counts());
    const double growth = static_cast<double>(live(counts)) - static_cast<double>(live(earlier));
    const reported_work work(queue, current.queue_totals, before.queue_totals);
    return {static_cast<float>(counts.pending), static_cast<float>(counts.processing),
            static_cast<float>(growth) + work.ended, work.ended, work.failed};
}

float sum_of_known(float a, float b)
{
    return std::isnan(a) ? b : std::isnan(b) ? a : a + b;
}

const series* found_in(const std::map<std::string, series>& by_name, const std::string& name)
{
    const auto entry = by_name.find(name);
    return entry == by_name.end() ? nullptr : &entry->second;
}

} // namespace

void series::add(clock::wall_time time, const sample& current)
{
    const std::int64_t step =
        std::chrono::floor<std::chrono::seconds>(time.time_since_epoch()).count() / length;
    const sample old = before(0);
    if (last_ == 0 || step - last_ >= steps) {
        samples_.fill({});
        last_ = step;
    }
    // Nothing has happened in the steps between. A clock that was set back adds to the same step.
    while (last_ < step) {
        ++last_;
        samples_.at(static_cast<std::size_t>(last_ % steps)) = {old.pending, old.processing, 0, 0,
                                                                0};
    }
    sample& slot = samples_.at(static_cast<std::size_t>(last_ % steps));
    slot = {current.pending, current.processing, sum_of_known(slot.added, current.added),
            sum_of_known(slot.ended, current.ended), sum_of_known(slot.failed, current.failed)};
}

bool series::is_quiet() const
{
    return std::ranges::none_of(samples_, [](const sample& entry) {
        return entry.pending > 0 || entry.processing > 0 || entry.added > 0 || entry.ended > 0 ||
               entry.failed > 0; // not NaN
    });
}

std::vector<float> series::minutes(float sample::* metric) const
{
    constexpr std::int64_t in_a_minute = 60 / length;
    const bool is_sum = metric != &sample::pending && metric != &sample::processing;
    std::vector<float> result;
    for (std::int64_t ago = steps; ago > 0; ago -= in_a_minute) {
        float value = sample::unknown;
        for (std::int64_t i = 1; i <= in_a_minute; ++i) {
            const float reading = before(ago - i).*metric;
            if (!std::isnan(reading)) {
                value = std::isnan(value) ? reading
                        : is_sum          ? value + reading
                                          : std::max(value, reading);
            }
        }
        result.push_back(value < 0 ? 0 : value); // an unknown value stays unknown
    }
    return result;
}

std::size_t series::last_minute(float sample::* metric) const
{
    float total = 0;
    for (std::int64_t ago = 0; ago < 60 / length; ++ago) {
        total = sum_of_known(total, before(ago).*metric);
    }
    return static_cast<std::size_t>(std::max(total, 0.0F));
}

void history::add_queues(inventory& current)
{
    std::erase_if(queues_, [](const auto& entry) { return entry.second.is_quiet(); });
    for (const auto& [name, samples] : queues_) {
        current.queues.try_emplace(name);
    }
    const inventory& last = latest_ ? *latest_ : current;
    for (const auto& [name, counts] : current.queues) {
        const auto entry = queues_.find(name);
        if (entry == queues_.end() && queues_.size() >= max_series) {
            continue;
        }
        series& samples = queues_[name];
        if (entry == queues_.end()) {
            // The queue is new, so it was empty since monitoring began.
            samples.add(std::max(begin_, current.at - std::chrono::minutes{59}), {0, 0});
        }
        samples.add(current.at, jobs_since(name, current, last));
    }
}

void history::add(inventory current)
{
    begin_ = latest_ ? begin_ : current.at;
    add_queues(current);
    const inventory& before = latest_ ? *latest_ : current;
    jobs_.add(current.at, jobs_since(current, before));
    for (const auto& [prefix, counts] : current.transports) {
        transports_[prefix].add(current.at, messages_since(prefix, current, before));
    }
    latest_ = std::move(current);
}

const series* history::queue(const std::string& name) const
{
    return found_in(queues_, name);
}

const series* history::transport(const std::string& prefix) const
{
    return found_in(transports_, prefix);
}

} // namespace skein::web
