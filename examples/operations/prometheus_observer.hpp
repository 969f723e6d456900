#pragma once

#include <skein/observer.hpp>

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>

#include <string>

/// Exposes what a database does as metrics of prometheus-cpp, with OpenTelemetry's names
/// for messaging where they exist. May observe several databases; can be read on any thread.
class prometheus_observer final : public skein::observer {
public:
    /// The answer to GET /metrics.
    [[nodiscard]] std::string text() const;

    void on_job(const skein::job_event& event) override;
    void on_storage(const skein::storage_event& event) override;

private:
    using counters = prometheus::Family<prometheus::Counter>;
    using histograms = prometheus::Family<prometheus::Histogram>;

    counters& counter(const char* name, const char* help);
    histograms& histogram(const char* name, const char* help);
    void count_end(prometheus::Labels labels, const char* outcome, skein::held_time held);

    prometheus::Registry registry_;
    counters& enqueued_ = counter("messaging_client_sent_messages_total", "Jobs enqueued.");
    counters& ended_ = counter("messaging_client_consumed_messages_total", "Attempts by outcome.");
    counters& lapsed_ = counter("skein_leases_lapsed_total", "Attempts whose workers were lost.");
    counters& failed_batches_ = counter("skein_failed_batches_total", "Batches undone.");
    histograms& waited_ = histogram("skein_job_wait_seconds", "From due to claimed.");
    histograms& handled_ =
        histogram("messaging_process_duration_seconds", "From claimed to ended.");
    histograms& commits_ = histogram("skein_commit_seconds", "What the disk takes.");
    histograms& lock_waits_ = histogram("skein_lock_wait_seconds", "For other processes.");
    histograms& checkpoints_ = histogram("skein_checkpoint_seconds", "Log into file.");
    prometheus::Gauge& last_batch_ = prometheus::BuildGauge()
                                         .Name("skein_batch_operations")
                                         .Help("Operations in the last commit.")
                                         .Register(registry_)
                                         .Add({});
};
