#pragma once

#include "core/utf8.hpp"
#include "text/estimates.hpp"
#include "text/format.hpp"
#include "text/inventories.hpp"
#include "text/percent_codes.hpp"
#include "text/states.hpp"

#include <skein/inspection/finding.hpp>
#include <skein/inspection/inventory.hpp>

#include <algorithm>
#include <locale>
#include <map>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

namespace skein::text {

/// Writes an inventory in the text format of Prometheus, for `skein metrics` and `/metrics`.
class metrics_writer {
public:
    [[nodiscard]] static std::string format(const inventory& contents,
                                            const std::vector<finding>& findings)
    {
        metrics_writer writer(contents);
        for (const auto& [name, counts] : contents.queues) {
            writer.add_queue(name, counts);
        }
        for (const auto& [name, usage] : contents.bounded_queues) {
            writer.add_capacity(name, usage);
        }
        for (const auto& [prefix, counts] : contents.transports) {
            writer.add_transport(prefix, counts);
        }
        writer.add_consumers();
        writer.add_database();
        writer.add_findings(findings);
        std::string page;
        for (const auto& [name, lines] : writer.families_) {
            page += lines.str();
        }
        return page;
    }

private:
    struct metric {
        std::string_view name; ///< without "skein_"
        std::string_view help;
        std::string_view type = "gauge";
    };

    explicit metrics_writer(const inventory& contents) : contents_(contents) {}

    /// A name may have any bytes, but a label must be UTF-8, and differ for different names.
    static std::string label(std::string_view name, std::string_view value)
    {
        std::string pair = std::string(name) + "=\"";
        while (!value.empty()) {
            const std::size_t length = core::character_length(value);
            const std::string_view first = value.substr(0, std::max<std::size_t>(length, 1));
            if (length == 0 || first == "%" || first == "\x7f" || first < " ") {
                pair += percent_encoded(first);
            } else {
                pair.append(first == "\"" || first == "\\" ? "\\" : "").append(first);
            }
            value.remove_prefix(first.size());
        }
        return pair + '"';
    }

    /// Begins a line. The lines of one metric must stand together.
    std::ostream& line_of(const metric& family)
    {
        const auto [entry, is_new] = families_.try_emplace(family.name);
        std::ostream& lines = entry->second;
        if (is_new) {
            lines.imbue(std::locale::classic());
            lines.precision(15);
            lines << "# HELP skein_" << family.name << ' ' << family.help << "\n# TYPE skein_"
                  << family.name << ' ' << family.type << '\n';
        }
        return lines << "skein_" << family.name;
    }

    template <class Number>
    void add(const metric& family, const std::string& labels, Number value)
    {
        line_of(family) << (labels.empty() ? "" : '{' + labels + '}') << ' ' << value << '\n';
    }

    void add(const metric& family, const std::string& labels, const duration_histogram& histogram)
    {
        const auto& bounds = duration_histogram::bounds;
        std::int64_t count = 0;
        for (std::size_t index = 0; index != bounds.size(); ++index) {
            count += histogram.counts.at(index);
            line_of(family) << "_bucket{" << labels << ",le=\"" << bounds.at(index) << "\"} "
                            << count << '\n';
        }
        count += histogram.counts.back();
        line_of(family) << "_bucket{" << labels << ",le=\"+Inf\"} " << count << '\n';
        line_of(family) << "_sum{" << labels << "} " << histogram.sum.count() << '\n';
        line_of(family) << "_count{" << labels << "} " << count << '\n';
    }

    void add(const metric& family, const std::string& labels, const work_totals& totals)
    {
        add(family, labels + R"(,outcome="finished")", totals.finished);
        add(family, labels + R"(,outcome="retried")", totals.retried);
        add(family, labels + R"(,outcome="dead")", totals.dead);
    }

    [[nodiscard]] std::int64_t seconds_since(const std::optional<clock::wall_time>& time) const
    {
        const duration age = -from_now(time.value_or(contents_.at), contents_.at);
        return static_cast<std::int64_t>(std::max(age.count(), 0.0));
    }

    void add_queue(const std::string& name, const queue_counts& counts)
    {
        const std::string queue = label("queue", name);
        for (const counted_state& entry : counted_states) {
            add({"jobs", "Jobs by state. Each job is in exactly one."},
                queue + ',' + label("state", to_string(entry.state)), counts.*entry.count);
        }
        add({"lapsed_jobs", "Processing jobs whose lease has lapsed."}, queue, counts.lapsed);
        for (const std::string& state : estimated_names(counts.estimated)) {
            add({"jobs_estimated", "1 for each series of skein_jobs that is an estimate."},
                queue + ',' + label("state", state), 1);
        }
        add({"oldest_due_job_age_seconds",
             "How long the oldest job has been due that is pending, or held by a key or a rate."},
            queue, seconds_since(oldest_due(contents_, name)));
        add({"queue_stored_bytes",
             "The estimated size of all payloads, including those of ended jobs."},
            queue, queue_vitals(contents_, name).payload_bytes);
        add({"queue_paused", "1 if the queue is paused."}, queue,
            contents_.paused_queues.count(name));

        const worker_capacity capacity = queue_capacity(contents_.workers, name);
        add({"queue_workers", "Live workers that are registered."}, queue, capacity.workers);
        add({"queue_slots", "Handlers that its workers can run at once."}, queue, capacity.slots);
        add({"queue_busy_slots", "Handlers that its workers run."}, queue, capacity.busy_slots);

        const work_totals totals = find_named(contents_.queue_totals, name).value_or(work_totals());
        add({"job_attempts_total", "Attempts that workers have reported.", "counter"}, queue,
            totals);
        add({"job_waiting_seconds", "The time from when a job was due until its claim.",
             "histogram"},
            queue, totals.waiting);
        add({"job_running_seconds", "The time in the handler.", "histogram"}, queue,
            totals.running);
    }

    void add_capacity(const std::string& name, const queue_usage& usage)
    {
        const std::string queue = label("queue", name);
        const queue_settings settings =
            find_named(contents_.configured_queues, name).value_or(queue_settings());
        if (settings.max_jobs) {
            add({"queue_max_jobs", "The capacity in live jobs."}, queue, *settings.max_jobs);
        }
        if (settings.max_bytes) {
            add({"queue_max_bytes", "The capacity in bytes of payloads."}, queue,
                *settings.max_bytes);
        }
        add({"queue_used_bytes", "The bytes that count against skein_queue_max_bytes."}, queue,
            usage.bytes);
        add({"jobs_dropped_total", "Jobs that a full queue has dropped.", "counter"}, queue,
            usage.dropped_jobs);
        add({"dead_letters_dropped_total", "Dead letters that newer ones have replaced.",
             "counter"},
            queue, usage.dropped_dead_letters);
    }

    void add_transport(const std::string& prefix, const transport_counts& counts)
    {
        const std::string transport = label("transport", prefix);
        constexpr metric messages{"messages", "Messages by state."};
        add(messages, transport + R"(,state="waiting")", counts.waiting);
        add(messages, transport + R"(,state="in_flight")", counts.in_flight);
        add(messages, transport + R"(,state="parked")", counts.parked);
        if (counts.is_estimated) {
            add({"messages_estimated", "1 if the series of skein_messages are estimates."},
                transport, 1);
        }
        const message_vitals vitals = transport_vitals(contents_, prefix);
        if (vitals.waiting_since || counts.waiting == 0) {
            add({"oldest_message_age_seconds", "The age of the oldest waiting message, if known."},
                transport, seconds_since(vitals.waiting_since));
        }
        add({"transport_stored_bytes", "The estimated size of all payloads."}, transport,
            vitals.payload_bytes);
        add({"transport_workers", "Live workers that are registered."}, transport,
            transport_capacity(contents_.workers, prefix).workers);

        const work_totals totals =
            find_named(contents_.transport_totals, prefix).value_or(work_totals());
        add({"message_attempts_total", "Attempts that workers have reported.", "counter"},
            transport, totals);
        add({"message_running_seconds", "The time in the handler.", "histogram"}, transport,
            totals.running);
    }

    void add_consumers()
    {
        for (const auto& [topic, stream] : contents_.streams) {
            for (const auto& [consumer, backlog] : stream.backlogs) {
                const std::string labels =
                    label("topic", topic) + ',' + label("consumer", consumer);
                add({"consumer_lag_events", "Unread events, up to 100,000."}, labels,
                    backlog.events);
                add({"consumer_lag_seconds", "The age of the first unread event."}, labels,
                    backlog.age.count());
            }
        }
    }

    void add_database()
    {
        constexpr metric workers{"workers", "Registered workers. Dead ones count for an hour."};
        const auto alive = std::ranges::count(contents_.workers, true, &worker_info::is_alive);
        add(workers, R"(state="alive")", alive);
        add(workers, R"(state="dead")", std::ssize(contents_.workers) - alive);
        for (const auto& [name, due_at] : contents_.overdue_schedules) {
            add({"schedule_overdue_seconds", "How long an overdue schedule has been due."},
                label("schedule", name), seconds_since(due_at));
        }
        add({"database_size_bytes", "The size of the database, with the log of a file."}, "",
            contents_.size + contents_.log_size);
    }

    /// Findings can share all labels, for example those about two consumers of one stream.
    /// The name of a worker is left out, since each restart would make a new series.
    void add_findings(const std::vector<finding>& findings)
    {
        std::map<std::string, int> counts;
        for (const finding& problem : findings) {
            ++counts[label("kind", to_string(problem.kind)) + ',' +
                     label("severity", name_of(problem.level)) + ',' +
                     label("subject", name_of(problem.subject)) + ',' +
                     label("name", problem.subject == finding_subject::worker ? "" : problem.name)];
        }
        for (const auto& [labels, count] : counts) {
            add({"findings", "What skein check finds."}, labels, count);
        }
    }

    const inventory& contents_;
    std::map<std::string_view, std::ostringstream> families_;
};

} // namespace skein::text
