#include "prometheus_observer.hpp"

#include <prometheus/text_serializer.h>

#include <variant>

namespace {

void observe(prometheus::Family<prometheus::Histogram>& family, skein::duration time,
             const prometheus::Labels& labels = {})
{
    static const prometheus::Histogram::BucketBoundaries bounds{0.001, 0.01, 0.1, 1, 10, 60, 600};
    family.Add(labels, bounds).Observe(time.count());
}

/// Named as in OpenTelemetry, which has no name for the kind.
prometheus::Labels labels_of(const skein::job_event& event)
{
    return {{"messaging_system", "skein"},
            {"messaging_destination_name", std::string(event.queue)},
            {"skein_job_kind", std::string(event.kind)}};
}

/// Makes one visitor of several functions.
template <class... Functions>
struct overloaded : Functions... {
    using Functions::operator()...;
};
template <class... Functions>
overloaded(Functions...) -> overloaded<Functions...>;

} // namespace

prometheus_observer::counters& prometheus_observer::counter(const char* name, const char* help)
{
    return prometheus::BuildCounter().Name(name).Help(help).Register(registry_);
}

prometheus_observer::histograms& prometheus_observer::histogram(const char* name, const char* help)
{
    return prometheus::BuildHistogram().Name(name).Help(help).Register(registry_);
}

void prometheus_observer::on_job(const skein::job_event& event)
{
    using job = skein::job_event;
    const prometheus::Labels labels = labels_of(event);
    const overloaded count{
        [&](const job::enqueued&) { enqueued_.Add(labels).Increment(); },
        [&](const job::fired&) { enqueued_.Add(labels).Increment(); },
        [&](const job::redriven&) { enqueued_.Add(labels).Increment(); },
        [&](const job::claimed& claim) { observe(waited_, claim.waited, labels); },
        [&](const job::acked& end) { count_end(labels, "acked", end.held); },
        [&](const job::retried& end) { count_end(labels, "retried", end.held); },
        [&](const job::released& end) { count_end(labels, "released", end.held); },
        [&](const job::suspended& end) { count_end(labels, "suspended", end.held); },
        [&](const job::held& end) { count_end(labels, "held", end.held); },
        [&](const job::dropped&) { count_end(labels, "dropped", {}); },
        [&](const job::failed& end) { count_end(labels, "dead", end.held); },
        [&](const job::exhausted& end) { count_end(labels, "dead", end.held); },
        [&](const job::abandoned&) { count_end(labels, "dead", {}); },
        [&](const job::expired&) { count_end(labels, "dead", {}); },
        [&](const job::dependency_failed&) { count_end(labels, "dead", {}); },
        [&](const job::lease_lapsed&) { lapsed_.Add(labels).Increment(); },
        [&](const job::lease_lost& end) { count_end(labels, "lost", end.held); },
        [](const auto& /*other*/) {}};
    std::visit(count, event.what);
}

void prometheus_observer::on_storage(const skein::storage_event& event)
{
    using storage = skein::storage_event;
    const overloaded count{
        [&](const storage::commit_failed&) { failed_batches_.Add({}).Increment(); },
        [&](const storage::commit_finished& batch) {
            last_batch_.Set(static_cast<double>(batch.operations));
            if (batch.commit) {
                observe(commits_, *batch.commit);
            }
        },
        [&](const storage::lock_awaited& wait) { observe(lock_waits_, wait.duration); },
        [&](const storage::checkpoint_finished& checkpoint) {
            observe(checkpoints_, checkpoint.duration);
        },
        [](const auto& /*other*/) {}};
    std::visit(count, event.what);
}

void prometheus_observer::count_end(prometheus::Labels labels, const char* outcome,
                                    skein::held_time held)
{
    if (held) {
        observe(handled_, *held, labels);
    }
    labels.emplace("outcome", outcome);
    ended_.Add(labels).Increment();
}

std::string prometheus_observer::text() const
{
    return prometheus::TextSerializer().Serialize(registry_.Collect());
}
