#include "backend/worker_registry.hpp"

#include "core/saturating.hpp"
#include "runtime/time.hpp"
#include "text/percent_codes.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <tuple>

namespace skein::backend {

namespace {

static_assert(duration_histogram::bounds == core::duration_bounds);

/// Calls `visit(name, member)` for each counter.
template <class Totals, class Visit>
void visit_counters(Totals& totals, const Visit& visit)
{
    const auto visit_histogram = [&](const std::string& name, auto& histogram) {
        for (std::size_t index = 0; index != histogram.counts.size(); ++index) {
            visit(name + core::bucket_name(index), histogram.counts[index]);
        }
        visit(name + "seconds", histogram.sum);
    };
    visit("finished", totals.finished);
    visit("retried", totals.retried);
    visit("dead", totals.dead);
    visit("unregistered", totals.unregistered);
    visit_histogram("waiting_", totals.waiting);
    visit_histogram("running_", totals.running);
}

/// Returns 0 for anything but a count, since any program may have written the row.
double stored_number(const nlohmann::json& object, const std::string& name)
{
    const auto member = object.find(name);
    const bool is_number = member != object.end() && member->is_number();
    return is_number ? std::clamp(member->get<double>(), 0.0, 0x1p53) : 0;
}

/// Throws `nlohmann::json::exception`.
worker_info decode_worker(const core::stored_worker& row)
{
    const nlohmann::json object = nlohmann::json::parse(row.description);
    const auto decoded = [](const nlohmann::json& name) {
        return text::percent_decoded(name.get<std::string>());
    };
    worker_info worker;
    worker.name = decoded(object.at("name"));
    worker.host = decoded(object.at("host"));
    worker.pid = static_cast<std::int64_t>(stored_number(object, "pid"));
    worker.version = object.at("version").get<std::string>();
    for (const nlohmann::json& queue : object.at("queues")) {
        worker.queues.push_back(decoded(queue));
    }
    if (object.contains("transport")) {
        worker.transport = object.at("transport").get<std::string>();
    }
    for (const nlohmann::json& kind : object.value("kinds", nlohmann::json::array())) {
        worker.kinds.push_back(decoded(kind));
    }
    for (const nlohmann::json& entry : object.value("unknown_kinds", nlohmann::json::array())) {
        worker.unknown_kinds[decoded(entry.at(0))].insert(decoded(entry.at(1)));
    }
    worker.slots = static_cast<std::size_t>(stored_number(object, "slots"));
    worker.busy_slots = static_cast<std::size_t>(stored_number(object, "busy_slots"));
    if (object.contains("outage")) {
        worker.outage = decoded(object.at("outage"));
    }
    if (object.contains("hung_handlers")) {
        for (const nlohmann::json& name : object.at("hung_handlers")) {
            worker.hung_handlers.push_back(decoded(name));
        }
    }
    worker.finished = static_cast<std::int64_t>(stored_number(object, "finished"));
    worker.failed = static_cast<std::int64_t>(stored_number(object, "failed"));
    worker.started_at = runtime::from_seconds(row.started_at);
    worker.last_heartbeat = runtime::from_seconds(row.reported_at);
    return worker;
}

void encode_kinds(const worker_info& worker, nlohmann::json& object)
{
    if (!worker.kinds.empty()) {
        object["kinds"] = nlohmann::json::array();
    }
    for (const std::string& kind : worker.kinds) {
        object["kinds"].push_back(text::percent_encoded(kind));
    }
    if (!worker.unknown_kinds.empty()) {
        object["unknown_kinds"] = nlohmann::json::array();
    }
    for (const auto& [source, kinds] : worker.unknown_kinds) {
        for (const std::string& kind : kinds) {
            object["unknown_kinds"].push_back(nlohmann::json::array(
                {text::percent_encoded(source), text::percent_encoded(kind)}));
        }
    }
}

} // namespace

/// Names are percent-encoded, because they may have bytes that JSON cannot hold.
std::string encode_worker(const worker_info& worker)
{
    // Not null: a null value is left corrupt if memory runs out while `[]` makes it an object.
    nlohmann::json object = nlohmann::json::object();
    object["name"] = text::percent_encoded(worker.name);
    object["host"] = text::percent_encoded(worker.host);
    object["pid"] = worker.pid;
    object["version"] = worker.version;
    object["queues"] = nlohmann::json::array();
    for (const std::string& queue : worker.queues) {
        object["queues"].push_back(text::percent_encoded(queue));
    }
    if (worker.transport) {
        object["transport"] = *worker.transport;
    }
    encode_kinds(worker, object);
    object["slots"] = worker.slots;
    object["busy_slots"] = worker.busy_slots;
    if (worker.outage) {
        object["outage"] = text::percent_encoded(*worker.outage);
    }
    if (!worker.hung_handlers.empty()) {
        object["hung_handlers"] = nlohmann::json::array();
        for (const std::string& name : worker.hung_handlers) {
            object["hung_handlers"].push_back(text::percent_encoded(name));
        }
    }
    object["finished"] = worker.finished;
    object["failed"] = worker.failed;
    return object.dump();
}

std::string encode_totals(const work_totals& totals)
{
    nlohmann::json object = nlohmann::json::object();
    visit_counters(totals, [&]<class Counter>(const std::string& name, const Counter& counter) {
        if constexpr (std::is_same_v<Counter, duration>) {
            object[name] = counter.count();
        } else if (counter != 0) {
            object[name] = counter;
        }
    });
    return object.dump();
}

std::vector<worker_info> decode_workers(const core::registry_rows& rows)
{
    std::vector<worker_info> workers;
    for (const core::stored_worker& row : rows.workers) {
        const std::int64_t silence = core::saturating_subtract(rows.now, row.reported_at);
        if (silence > core::worker_retention) {
            continue;
        }
        try {
            workers.push_back(decode_worker(row));
        } catch (const nlohmann::json::exception&) {
            continue;
        }
        workers.back().is_alive = silence <= max_worker_silence.count();
    }
    std::ranges::sort(workers, [](const worker_info& a, const worker_info& b) {
        return std::tie(b.is_alive, a.name, a.started_at, a.queues) <
               std::tie(a.is_alive, b.name, b.started_at, b.queues);
    });
    return workers;
}

work_totals decode_totals(std::string_view counters)
{
    const nlohmann::json object = nlohmann::json::parse(counters, nullptr, false);
    work_totals totals;
    visit_counters(totals, [&]<class Counter>(const std::string& name, Counter& counter) {
        counter = static_cast<Counter>(stored_number(object, name));
    });
    return totals;
}

} // namespace skein::backend
