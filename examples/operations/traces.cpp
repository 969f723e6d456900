// One trace across processes, with opentelemetry-cpp and the semantic conventions for messaging.
// The trace context travels in the headers of a job:
//
//     POST /orders
//     └─ send orders
//        ├─ process orders     attempt 1 fails, and unwinds
//        │  ├─ step charge
//        │  └─ step label      throws
//        ├─ process orders     attempt 2 skips the stored step, and is suspended
//        │  └─ step label
//        └─ process orders     attempt 2 goes on after a signal
//           └─ step ship
//
// Each span gets its parent as an argument. OpenTelemetry keeps the active span for each thread, so
// a `trace::Scope` that lasts across a co_await would also adopt the spans of other jobs.

#include <skein/skein.hpp>
#include <skein/testing/drain.hpp>

#include <opentelemetry/context/propagation/text_map_propagator.h>
#include <opentelemetry/exporters/ostream/span_exporter_factory.h>
#include <opentelemetry/sdk/resource/resource.h>
#include <opentelemetry/sdk/trace/provider.h>
#include <opentelemetry/sdk/trace/simple_processor_factory.h>
#include <opentelemetry/sdk/trace/tracer_provider_factory.h>
#include <opentelemetry/trace/context.h>
#include <opentelemetry/trace/propagation/http_trace_context.h>
#include <opentelemetry/trace/provider.h>

#include <chrono>
#include <exception>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <typeinfo>
#include <utility>
#include <vector>

using namespace std::chrono_literals;

namespace otel = opentelemetry;
namespace trace = opentelemetry::trace;

/// A span ends when the last pointer to it is destroyed.
using span_ptr = otel::nostd::shared_ptr<trace::Span>;

otel::nostd::shared_ptr<trace::Tracer> tracer()
{
    return trace::Provider::GetTracerProvider()->GetTracer("shop");
}

/// Lets a propagator read and write the headers of a job.
struct header_carrier : otel::context::propagation::TextMapCarrier {
    otel::nostd::string_view Get(otel::nostd::string_view name) const noexcept override
    {
        const auto found = headers.find(std::string(name));
        return found == headers.end() ? "" : found->second.c_str();
    }

    void Set(otel::nostd::string_view name, otel::nostd::string_view value) noexcept override
    {
        headers[std::string(name)] = std::string(value);
    }

    skein::headers headers;
};

skein::headers headers_for(const span_ptr& span)
{
    header_carrier carrier;
    otel::context::Context empty;
    trace::propagation::HttpTraceContext().Inject(carrier, trace::SetSpan(empty, span));
    return carrier.headers;
}

/// The result is invalid for a job without a trace. A span with that parent begins a new trace.
trace::SpanContext sender_of(const skein::job& job)
{
    header_carrier carrier;
    carrier.headers = job.headers();
    otel::context::Context empty;
    const auto extracted = trace::propagation::HttpTraceContext().Extract(carrier, empty);
    return trace::GetSpan(extracted)->GetContext();
}

span_ptr start_messaging_span(trace::SpanKind kind, const std::string& queue,
                              const trace::SpanContext& parent)
{
    const bool is_consumer = kind == trace::SpanKind::kConsumer;
    const std::string operation = is_consumer ? "process" : "send";
    // A sampler sees only the attributes and links that a span has from its start.
    using attributes = std::map<std::string, std::string>;
    const attributes messaging{{"messaging.system", "skein"},
                               {"messaging.destination.name", queue},
                               {"messaging.operation.name", operation},
                               {"messaging.operation.type", operation}};
    std::vector<std::pair<trace::SpanContext, attributes>> links;
    if (is_consumer && parent.IsValid()) {
        links.emplace_back(parent, attributes());
    }
    trace::StartSpanOptions options;
    options.kind = kind;
    options.parent = parent;
    return tracer()->StartSpan(operation + ' ' + queue, messaging, links, options);
}

/// Awaits `work`, and records in the span how it has failed. A job that waits has not failed. If a
/// step will be tried again, only the span of that step has the error.
template <class Value>
asio::awaitable<Value> in_span(span_ptr span, asio::awaitable<Value> work)
{
    try {
        co_return co_await std::move(work);
    } catch (const skein::suspension&) {
        span->AddEvent("suspended");
        throw;
    } catch (const skein::snooze&) {
        span->AddEvent("snoozed");
        throw;
    } catch (const std::exception& failure) {
        span->SetAttribute("error.type", typeid(failure).name());
        span->SetStatus(trace::StatusCode::kError, failure.what());
        throw;
    }
}

asio::awaitable<void> traced_enqueue(skein::queue queue, span_ptr parent, std::string payload)
{
    const span_ptr span = start_messaging_span(trace::SpanKind::kProducer,
                                               std::string(queue.name()), parent->GetContext());
    const skein::enqueued_job job =
        co_await in_span(span, queue.enqueue(payload, {.headers = headers_for(span)}));
    span->SetAttribute("messaging.message.id", std::to_string(job.id));
}

/// Returns a handler that calls `handler(job, span)`, with a new span for each call.
template <class Handler>
auto traced(Handler handler)
{
    return [handler](skein::job& job) {
        const span_ptr span = start_messaging_span(trace::SpanKind::kConsumer,
                                                   std::string(job.queue()), sender_of(job));
        span->SetAttribute("messaging.message.id", std::to_string(job.id()));
        span->SetAttribute("messaging.skein.attempt", job.attempt());
        return in_span(span, handler(job, span));
    };
}

/// `job.step` for a coroutine. The span begins inside the step, so a skipped step has none.
template <class Function>
auto traced_step(skein::job& job, const span_ptr& parent, const std::string& name,
                 Function function)
{
    trace::StartSpanOptions options;
    options.parent = parent->GetContext();
    return job.step(name, [options, name, function] {
        return in_span(tracer()->StartSpan("step " + name, options), function());
    });
}

asio::awaitable<void> call_service(bool is_up)
{
    if (!is_up) {
        throw std::runtime_error("the service is down");
    }
    co_return;
}

asio::awaitable<void> fulfil(skein::job& job, span_ptr span)
{
    co_await traced_step(job, span, "charge", [] { return call_service(true); });
    co_await traced_step(job, span, "label", [&] { return call_service(job.attempt() > 1); });
    co_await job.wait_for<std::string>("truck", 24h);
    co_await traced_step(job, span, "ship", [] { return call_service(true); });
}

/// Handles a request, in one process.
asio::awaitable<void> take_order(skein::database db)
{
    const span_ptr request = tracer()->StartSpan("POST /orders");
    co_await traced_enqueue(db.queue("orders"), request, R"({"order":7})");
}

/// Works on the jobs, in another process. A service calls `skein::run` instead of `drain`.
asio::awaitable<void> work(skein::database db)
{
    const skein::queue orders = db.queue("orders");
    const auto handler = traced(fulfil);
    const skein::worker_options options{.backoff = {.initial = 0s}};
    co_await skein::testing::drain(orders, handler, options);
    co_await db.signal("truck", "true");
    co_await skein::testing::drain(orders, handler, options);
}

/// Prints each span. A service uses an OTLP exporter, with a batch processor that does not block.
void print_spans()
{
    namespace sdk = otel::sdk::trace;
    auto exporter = otel::exporter::trace::OStreamSpanExporterFactory::Create();
    const std::shared_ptr<trace::TracerProvider> provider = sdk::TracerProviderFactory::Create(
        sdk::SimpleSpanProcessorFactory::Create(std::move(exporter)),
        otel::sdk::resource::Resource::Create({{"service.name", "shop"}}));
    sdk::Provider::SetTracerProvider(provider);
}

int main()
{
    print_spans();
    for (const auto part : {take_order, work}) { // they share nothing but the file
        const skein::database db("traces.db");
        skein::sync_wait(part(db));
    }
}
