// stats: the load of each queue and transport, once or as a live view.

#include "command/format/jobs.hpp"
#include "command/format/values.hpp"
#include "command/subcommands.hpp"
#include "command/terminal/live_view.hpp"
#include "text/capacity.hpp"
#include "text/estimates.hpp"
#include "text/inventories.hpp"
#include "text/states.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>

namespace skein::command {

namespace {

/// The recent values of named gauges, one per second.
class depth_history {
public:
    using steady = std::chrono::steady_clock;

    /// Records a value. The last one of each second is kept.
    void add(const std::string& name, std::size_t depth, steady::time_point now = steady::now());

    /// Returns the change per second, over the last ten seconds.
    [[nodiscard]] double change_of(const std::string& name) const;

    /// Returns a small chart, with a character for each second.
    [[nodiscard]] std::string chart_of(const std::string& name) const;

private:
    struct gauge {
        std::deque<std::size_t> depths; ///< one for each second
        steady::time_point last;        ///< the time of the last one
    };

    std::map<std::string, gauge> gauges_;
};

constexpr std::size_t seconds_kept = 20;
constexpr std::size_t seconds_of_change = 10;

void depth_history::add(const std::string& name, std::size_t depth, steady::time_point now)
{
    gauge& series = gauges_[name];
    if (series.depths.empty()) {
        series.depths.push_back(depth);
        series.last = now;
        return;
    }
    for (; now - series.last >= std::chrono::seconds{1}; series.last += std::chrono::seconds{1}) {
        series.depths.push_back(series.depths.back()); // nothing happened in between
        if (series.depths.size() > seconds_kept) {
            series.depths.pop_front();
        }
    }
    series.depths.back() = depth;
}

double depth_history::change_of(const std::string& name) const
{
    const auto entry = gauges_.find(name);
    if (entry == gauges_.end() || entry->second.depths.size() < 2) {
        return 0;
    }
    const std::deque<std::size_t>& depths = entry->second.depths;
    const std::size_t seconds = std::min(depths.size() - 1, seconds_of_change);
    const auto before = static_cast<double>(depths[depths.size() - 1 - seconds]);
    return (static_cast<double>(depths.back()) - before) / static_cast<double>(seconds);
}

std::string depth_history::chart_of(const std::string& name) const
{
    constexpr std::array heights{"▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"};
    const auto entry = gauges_.find(name);
    if (entry == gauges_.end()) {
        return {};
    }
    const std::deque<std::size_t>& depths = entry->second.depths;
    const std::size_t highest = std::max<std::size_t>(std::ranges::max(depths), 1);
    std::string chart;
    for (const std::size_t depth : depths) {
        chart += heights.at(depth * (heights.size() - 1) / highest);
    }
    return chart;
}

struct stats_arguments {
    bool is_watching = false;
};

/// The counts of a queue, or those of a transport mapped to the states of a job.
struct load {
    std::string kind;
    std::string name;
    std::string label;
    queue_counts counts;
    std::optional<clock::wall_time> oldest;
    std::optional<double> fill_ratio;
    json_object object;
};

load transport_load(const inventory& snapshot, const std::string& prefix)
{
    const transport_counts& messages = snapshot.transports.at(prefix);
    queue_counts counts;
    counts.pending = messages.waiting;
    counts.scheduled = messages.parked;
    counts.processing = messages.in_flight;
    if (messages.is_estimated) {
        counts.estimated = {.pending = true, .scheduled = true, .processing = true};
    }
    const auto oldest = text::transport_vitals(snapshot, prefix).waiting_since;
    json_object object;
    add_counts(object.add("kind", "transport").add("name", prefix), counts);
    object.add("oldest_due_at", json_time(oldest));
    return {"transport",  prefix, text::transport_label(prefix), counts, oldest,
            std::nullopt, object};
}

std::vector<load> loads_of(const inventory& snapshot)
{
    std::vector<load> loads;
    loads.reserve(snapshot.queues.size() + snapshot.transports.size());
    for (const auto& [name, counts] : snapshot.queues) {
        loads.push_back({"queue", name,
                         name + (snapshot.paused_queues.contains(name) ? " (paused)" : ""), counts,
                         text::oldest_due(snapshot, name), text::fill_ratio(snapshot, name),
                         describe_queue(snapshot, name)});
    }
    for (const auto& [prefix, counts] : snapshot.transports) {
        if (!text::is_unused_default(snapshot, prefix)) {
            loads.push_back(transport_load(snapshot, prefix));
        }
    }
    return loads;
}

std::string heading_of(job_state state)
{
    std::string heading = to_string(state);
    for (char& letter : heading) {
        letter = static_cast<char>(std::toupper(static_cast<unsigned char>(letter)));
    }
    return heading;
}

std::string change_text(double change)
{
    const long long rounded = std::llround(change);
    return rounded == 0 ? std::string() : (rounded > 0 ? "+" : "") + std::to_string(rounded) + "/s";
}

/// The table of `skein stats`, with the history that `--watch` keeps between frames.
class load_table {
public:
    explicit load_table(output out) : out_(out) {}

    void take(const inventory& snapshot)
    {
        at_ = snapshot.at;
        last_job_ = static_cast<std::size_t>(snapshot.last_job);
        loads_ = loads_of(snapshot);
        has_bounded_queue_ =
            std::ranges::any_of(loads_, [](const load& row) { return row.fill_ratio.has_value(); });
    }

    /// Returns the lines for now. `has_history`: whether `--watch` is on.
    [[nodiscard]] std::vector<std::string> lines(bool has_history)
    {
        const std::vector<text::counted_state> states = shown_states(has_history);
        std::vector<column> columns{{"KIND"}, {"NAME"}};
        for (const text::counted_state& entry : states) {
            columns.push_back({heading_of(entry.state), true});
        }
        columns.push_back({"OLDEST", true});
        if (has_bounded_queue_) {
            columns.push_back({"FULL", true});
        }
        if (has_history) {
            columns.push_back({"CHANGE", true});
            columns.push_back({"LAST 20 S"});
        }
        table rows(columns);
        for (const load& load : loads_) {
            rows.add(cells_of(load, states, has_history));
        }
        std::vector<std::string> result = out_.format(rows);
        if (std::ranges::any_of(loads_,
                                [](const load& row) { return row.counts.estimated.any(); })) {
            result.push_back(out_.paint(colour::dim, text::estimate_legend));
        }
        if (has_history) {
            result.push_back(throughput());
        }
        return result;
    }

    [[nodiscard]] std::vector<std::string> objects() const
    {
        std::vector<std::string> result;
        for (const load& load : loads_) {
            json_object object = load.object;
            result.push_back(object.add("counted_at", json_time(at_)).text());
        }
        return result;
    }

private:
    /// On a narrow terminal, leaves out the states without jobs, so that the last columns still
    /// fit.
    [[nodiscard]] std::vector<text::counted_state> shown_states(bool has_history) const
    {
        const bool is_narrow = out_.width() != 0 && out_.width() < (has_history ? 130U : 100U);
        std::vector<text::counted_state> states;
        for (const text::counted_state& entry : text::counted_states) {
            const auto has_jobs = [&](const load& row) { return row.counts.*entry.count != 0; };
            if (!is_narrow || entry.state == job_state::pending ||
                entry.state == job_state::processing || std::ranges::any_of(loads_, has_jobs)) {
                states.push_back(entry);
            }
        }
        return states;
    }

    /// Estimates the rates from the highest job id: a job that is no longer live has ended.
    std::string throughput()
    {
        std::size_t live = 0;
        for (const load& load : loads_) {
            live += load.kind == "queue" ? load.counts.live() : 0;
        }
        history_.add("created", last_job_);
        history_.add("live", live);
        const double created = history_.change_of("created");
        const double ended = std::max(created - history_.change_of("live"), 0.0);
        return out_.paint(colour::dim, std::to_string(std::llround(created)) + " new jobs and " +
                                           std::to_string(std::llround(ended)) +
                                           " ended per second");
    }

    std::vector<cell> cells_of(const load& row, const std::vector<text::counted_state>& states,
                               bool has_history)
    {
        std::vector<cell> cells{{row.kind, colour::dim}, row.label};
        for (const text::counted_state& entry : states) {
            const std::size_t count = row.counts.*entry.count;
            cells.emplace_back(text::marked(count, row.counts.estimated.*entry.is_estimated),
                               entry.state == job_state::dead && count != 0 ? colour::red
                                                                            : colour::plain);
        }
        cells.emplace_back(distance(row.oldest));
        if (has_bounded_queue_) {
            cells.emplace_back(row.fill_ratio ? text::percent(*row.fill_ratio) : "",
                               row.fill_ratio >= 1.0 ? colour::red : colour::plain);
        }
        if (has_history) {
            const std::string key = row.kind + ' ' + row.name;
            history_.add(key, row.counts.live());
            const double change = history_.change_of(key);
            cells.emplace_back(change_text(change), change > 0 ? colour::yellow : colour::green);
            cells.emplace_back(history_.chart_of(key));
        }
        return cells;
    }

    output out_;
    clock::wall_time at_;
    std::size_t last_job_ = 0;
    std::vector<load> loads_;
    bool has_bounded_queue_ = false;
    depth_history history_;
};

asio::awaitable<std::vector<std::string>>
draw_loads(output out, skein::database db, std::shared_ptr<load_table> view, bool has_changed)
{
    if (has_changed) {
        const inventory snapshot = co_await db.inspect();
        view->take(snapshot);
    }
    co_return out.is_json() ? view->objects() : view->lines(true);
}

asio::awaitable<exit_code> print_stats(session ctx, stats_arguments args)
{
    const on_outage reaction = args.is_watching ? on_outage::wait : on_outage::fail;
    const skein::database db = co_await ctx.open(intent::read, reaction);
    const auto view = std::make_shared<load_table>(ctx.out);
    if (args.is_watching) {
        const frame_source draw = [out = ctx.out, db, view](bool has_changed) {
            return draw_loads(out, db, view, has_changed);
        };
        co_await show_live(ctx, db, draw);
        co_return exit_code::done;
    }
    const inventory snapshot = co_await db.inspect();
    view->take(snapshot);
    if (ctx.out.is_json()) {
        for (const std::string& object : view->objects()) {
            ctx.out.write_stored(object + '\n');
        }
    } else {
        for (const std::string& line : view->lines(false)) {
            ctx.out.print(line);
        }
    }
    co_return exit_code::done;
}

} // namespace

void add_stats(const command_group& program)
{
    const auto args = std::make_shared<stats_arguments>();
    CLI::App& command =
        program.add("stats", "Count the jobs of each queue by state", args, print_stats);
    command.group("Database");
    command.add_flag("-w,--watch", args->is_watching, "Keep the table up to date, until Ctrl-C");
    command.footer(
        R"text(OLDEST is when the oldest job fell due that is pending, or that a key or a rate
holds. FULL is how much of its capacity a bounded queue uses. The waiting messages
of a transport count as pending, those in flight as processing, and parked ones
as scheduled. With --watch and --json, all are printed again after each change.)text");
}

} // namespace skein::command
