#include "postgres/wire/connection.hpp"

#include "platform/sockets.hpp"
#include "postgres/sql/session.hpp"
#include "postgres/wire/connection_string.hpp"
#include "postgres/wire/errors.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <new>
#include <string_view>
#include <utility>

namespace skein::postgres {

namespace {

constexpr int text_format = 0;

constexpr std::size_t megabyte = 1'000'000;

// Up to this size, libpq's quadratic cost of sending without blocking stays below 10 ms.
constexpr std::size_t max_unblocked_bytes = 8 * megabyte;

constexpr std::chrono::minutes slow_call_limit{10};

// The notices that skein's functions raise.
constexpr std::string_view log_line_state = "SK001";
constexpr std::string_view wake_state = "SK002";
constexpr std::string_view warning_state = "SK003";
constexpr std::string_view drop_state = "SK004";

/// `text` has the id, a space and the queue; see `_skein_report_drops`.
dropped_job read_drop(const PGresult* notice, std::string_view text)
{
    const char* const payload = PQresultErrorField(notice, PG_DIAG_MESSAGE_DETAIL);
    dropped_job job{.queue = unescaped(text.substr(text.find(' ') + 1)),
                    .payload = unescaped(payload == nullptr ? "" : payload)};
    std::from_chars(text.data(), text.data() + text.size(), job.id);
    return job;
}

/// Whether a commit has stopped waiting for its synchronous standby. The text of this warning is
/// translated, so the server function that raises it identifies it.
bool is_about_replication(const PGresult* notice) noexcept
{
    const char* const function = PQresultErrorField(notice, PG_DIAG_SOURCE_FUNCTION);
    return function != nullptr && std::string_view(function) == "SyncRepWaitForLSN";
}

/// The server may still raise an error after this tag, for example if it was cancelled meanwhile.
bool has_committed(const outcome& answer) noexcept
{
    return answer.result != nullptr &&
           std::string_view(PQcmdStatus(answer.result.get())) == "COMMIT";
}

/// How long the server may be silent while it works on these calls.
std::chrono::nanoseconds silence_limit_for(std::span<const call> calls,
                                           std::chrono::nanoseconds usual)
{
    std::size_t bytes = 0;
    for (const call& request : calls) {
        bytes += request.bytes();
        usual =
            request.is_slow ? std::max<std::chrono::nanoseconds>(usual, slow_call_limit) : usual;
    }
    return usual + std::chrono::seconds(bytes / megabyte);
}

void unescape_field(PGresult* result, int row, int column)
{
    const std::string_view stored(PQgetvalue(result, row, column),
                                  static_cast<std::size_t>(PQgetlength(result, row, column)));
    if (!has_escapes(stored)) {
        return;
    }
    std::string bytes = unescaped(stored);
    if (PQsetvalue(result, row, column, bytes.data(), static_cast<int>(bytes.size())) == 0) {
        throw std::bad_alloc();
    }
}

/// Replaces the escapes in all columns of the type `text` with their bytes.
void unescape_texts(PGresult* result)
{
    for (int column = 0; column != PQnfields(result); ++column) {
        if (PQftype(result, column) != binary::type_oid<std::string_view>) {
            continue;
        }
        for (int row = 0; row != PQntuples(result); ++row) {
            unescape_field(result, row, column);
        }
    }
}

} // namespace

void require_success(const std::vector<outcome>& outcomes)
{
    for (const outcome& answer : outcomes) {
        if (answer.failure) {
            std::rethrow_exception(answer.failure);
        }
    }
}

connection::connection(const asio::any_io_executor& strand, std::string settings,
                       std::chrono::nanoseconds silence_limit)
    : stream_(strand), settings_(std::move(settings)), silence_limit_(silence_limit)
{
}

/// Drops all other notices, such as "relation already exists, skipping". libpq would print them.
void connection::on_notice(void* self, const PGresult* notice)
{
    connection& link = *static_cast<connection*>(self);
    const char* const text = PQresultErrorField(notice, PG_DIAG_MESSAGE_PRIMARY);
    try {
        if (is_about_replication(notice)) {
            link.has_unconfirmed_ = true;
        } else if (text != nullptr && state_of(notice) == log_line_state) {
            link.log_line_ = text;
        } else if (text != nullptr && state_of(notice) == wake_state) {
            link.sources_.push_back(unescaped(text));
        } else if (text != nullptr && state_of(notice) == warning_state) {
            link.warnings_.push_back(unescaped(text));
        } else if (text != nullptr && state_of(notice) == drop_state) {
            link.drops_.push_back(read_drop(notice, text));
        }
    } catch (const std::bad_alloc&) { // NOLINT(bugprone-empty-catch): libpq cannot pass it on
    }
}

void connection::begin_opening()
{
    close();
    is_pooled_ = true; // until it is known
    prologue_.clear();
    prepared_.clear();
    has_unconfirmed_ = false;
    sources_.clear();
    warnings_.clear();
    drops_.clear();
    const host_list hosts = std::exchange(remaining_hosts_, {});
    const std::string names = hosts.names();
    const std::string addresses = hosts.addresses();
    const std::string ports = hosts.ports();
    // An empty value counts as none. Later ones replace those of the connection string.
    const std::array keywords{"dbname",
                              "client_encoding",
                              "fallback_application_name",
                              "host",
                              "hostaddr",
                              "port",
                              static_cast<const char*>(nullptr)};
    const std::array values{settings_.c_str(),
                            "UTF8",
                            "skein",
                            names.c_str(),
                            addresses.c_str(),
                            ports.c_str(),
                            static_cast<const char*>(nullptr)};
    stream_.adopt(PQconnectStartParams(keywords.data(), values.data(), 1));
    require_valid_settings(stream_.handle());
    stream_.require(is_open() && PQstatus(stream_.handle()) != CONNECTION_BAD);
    PQsetErrorVerbosity(stream_.handle(), PQERRORS_VERBOSE); // so that a refusal has its SQLSTATE
}

/// A name is looked up again only if its host has been silent for half of its time.
asio::awaitable<void> connection::reach_host(std::chrono::nanoseconds time)
{
    host_list hosts(stream_.handle());
    const std::optional<std::chrono::nanoseconds> own_timeout =
        connect_timeout_of(stream_.handle());
    const auto begin = std::chrono::steady_clock::now();
    bool has_split = false;
    for (PostgresPollingStatusType next = PGRES_POLLING_WRITING; next != PGRES_POLLING_OK;) {
        stream_.require(next != PGRES_POLLING_FAILED);
        stream_.attach_socket();
        const std::chrono::nanoseconds share = time / static_cast<std::int64_t>(hosts.size());
        const auto deadline =
            begin + std::min(time, own_timeout.value_or(share)) / (has_split ? 1 : 2);
        co_await stream_.wait(next == PGRES_POLLING_READING ? socket_stream::readiness::wait_read
                                                            : socket_stream::readiness::wait_write,
                              deadline - std::chrono::steady_clock::now());
        if (std::chrono::steady_clock::now() < deadline) {
            next = PQconnectPoll(stream_.handle());
        } else if (std::exchange(has_split, true)) {
            skip_silent_host(hosts);
        } else {
            hosts.split_current(stream_.handle());
        }
    }
}

asio::awaitable<void> connection::open(std::chrono::nanoseconds time)
{
    const std::shared_ptr<connection> self = shared_from_this();
    begin_opening();
    co_await reach_host(time);
    stream_.attach_socket();
    PQsetErrorVerbosity(stream_.handle(), PQERRORS_DEFAULT);
    PQsetNoticeReceiver(stream_.handle(), on_notice, this);
    stream_.require(PQsetnonblocking(stream_.handle(), 1) == 0);
    stream_.require(PQenterPipelineMode(stream_.handle()) == 1);
    require_unicode(stream_.handle());
    was_writable_ = !is_read_only();
    co_await detect_pooler();
}

/// Throws, and makes the next `open` try only the other hosts.
void connection::skip_silent_host(host_list hosts)
{
    const connection_error silent(std::string(PQhost(stream_.handle())) + ", port " +
                                  PQport(stream_.handle()) + ", has not answered in time");
    hosts.remove_current(stream_.handle());
    remaining_hosts_ = std::move(hosts);
    close();
    throw connection_error(silent);
}

/// A pooler cannot know at the start which process will serve the connection, so it invents an id.
asio::awaitable<void> connection::detect_pooler()
{
    std::vector<call> calls{sql::session::server_process.unprepared()};
    const std::vector<outcome> outcomes = co_await exchange(std::move(calls));
    require_success(outcomes);
    const int announced = PQbackendPID(stream_.handle());
    is_pooled_ = sql::session::server_process.read(rows(outcomes.front().result)) != announced;
    server_process_ = is_pooled_ ? 0 : announced;
}

bool connection::is_read_only() const noexcept
{
    const auto is_on = [this](const char* setting) {
        const char* const value = PQparameterStatus(stream_.handle(), setting);
        return value != nullptr && std::string_view(value) == "on";
    };
    return is_on("default_transaction_read_only") || is_on("in_hot_standby");
}

bool connection::is_in_transaction() const noexcept
{
    const PGTransactionStatusType status = PQtransactionStatus(stream_.handle());
    return status == PQTRANS_INTRANS || status == PQTRANS_INERROR;
}

void connection::close_if_ended() noexcept
{
    if (is_open() && platform::has_peer_closed(PQsocket(stream_.handle()))) {
        close();
    }
}

std::exception_ptr connection::refusal(const PGresult* failed)
{
    const char* const severity = PQresultErrorField(failed, PG_DIAG_SEVERITY_NONLOCALIZED);
    if (severity != nullptr && std::string_view(severity) != "ERROR") { // FATAL or PANIC
        stream_.set_fatal_state(state_of(failed));
    }
    stream_.require(is_refusal(stream_.handle(), failed));
    return std::make_exception_ptr(server_error(failed));
}

/// Null after the last result of a call.
asio::awaitable<shared_result> connection::next_result()
{
    while (PQisBusy(stream_.handle()) == 1) {
        co_await stream_.receive();
    }
    co_return shared_result(PQgetResult(stream_.handle()), PQclear);
}

asio::awaitable<outcome> connection::next_outcome()
{
    outcome answer;
    while (true) {
        shared_result next = co_await next_result();
        if (next == nullptr) {
            co_return answer;
        }
        const ExecStatusType status = PQresultStatus(next.get());
        if (status == PGRES_FATAL_ERROR) {
            answer.failure = refusal(next.get());
        } else if (status != PGRES_PIPELINE_ABORTED) {
            answer.result = std::move(next);
        }
    }
}

/// Reads to the end of a call's transaction. Returns the error of its commit, if there is one.
asio::awaitable<std::exception_ptr> connection::next_sync()
{
    std::exception_ptr failure;
    while (true) {
        const shared_result next = co_await next_result();
        const ExecStatusType status = PQresultStatus(next.get());
        if (next != nullptr && status == PGRES_PIPELINE_SYNC) {
            co_return failure;
        }
        if (next != nullptr && status == PGRES_FATAL_ERROR) {
            failure = refusal(next.get());
        }
    }
}

/// The statements that make up a call. The call's own is the last.
std::vector<connection::step> connection::steps_of(call request)
{
    std::vector<step> steps;
    if (!request.precedes_settings && std::exchange(needs_prologue_, false)) {
        for (const call& setting : prologue_) {
            steps.push_back({setting});
        }
    }
    if (request.lock_timeout) {
        const std::int64_t milliseconds = request.lock_timeout->count();
        steps.push_back({sql::session::limit_lock_wait.unprepared({.milliseconds = milliseconds})});
    }
    const statement& prepared = *request.prepared;
    const bool is_named = !is_pooled_ && !prepared.name.empty();
    const bool prepares = is_named && !prepared_.contains(prepared.name);
    steps.push_back({std::move(request), is_named, prepares});
    return steps;
}

bool connection::send_steps(PGconn* handle, const std::vector<step>& steps) noexcept
try {
    for (const auto& [request, is_named, prepares] : steps) {
        const char* const name = request.prepared->name.c_str();
        const char* const text = request.prepared->sql.c_str();
        const parameter_arrays arrays(request.parameters, request.is_user_sql);
        if (prepares && PQsendPrepare(handle, name, text, 0, nullptr) != 1) {
            return false;
        }
        const int is_sent =
            is_named
                ? PQsendQueryPrepared(handle, name, arrays.count, arrays.values.data(),
                                      arrays.lengths.data(), arrays.formats.data(), text_format)
                : PQsendQueryParams(handle, text, arrays.count, nullptr, arrays.values.data(),
                                    arrays.lengths.data(), arrays.formats.data(), text_format);
        if (is_sent != 1) {
            return false;
        }
    }
    return steps.back().request.commits_with_next || PQpipelineSync(handle) == 1;
} catch (const std::bad_alloc&) {
    return false;
}

/// Moves from the calls.
asio::awaitable<std::vector<connection::sent_call>> connection::send(std::span<call> calls)
{
    stream_.expect_answer_within(silence_limit_for(calls, silence_limit_));
    needs_prologue_ = needs_prologue_ || !is_in_transaction();
    std::vector<sent_call> sent;
    sent.reserve(calls.size());
    for (call& request : calls) {
        const bool is_large = request.bytes() > max_unblocked_bytes;
        std::vector<step> steps = steps_of(std::move(request));
        const step& own = steps.back();
        sent.push_back({static_cast<int>(steps.size()) - (own.prepares ? 0 : 1),
                        own.prepares ? own.request.prepared->name : std::string(),
                        own.request.sources, own.request.commits_with_next});
        if (own.prepares) {
            prepared_.insert(own.request.prepared->name);
        }
        if (is_large) {
            std::function<bool()> send_all = [handle = stream_.handle(), all = std::move(steps)] {
                return send_steps(handle, all);
            };
            co_await stream_.send_blocking(std::move(send_all));
        } else {
            stream_.require(send_steps(stream_.handle(), steps));
        }
    }
    co_await stream_.flush();
    co_return sent;
}

/// `early_failure`: that of the previous call, if the two share a transaction.
asio::awaitable<outcome> connection::receive(sent_call sent, std::exception_ptr early_failure)
{
    // After a failure, the server skips the rest of the transaction.
    for (int left = sent.early_results; left != 0; --left) {
        const outcome early = co_await next_outcome();
        early_failure = early_failure ? early_failure : early.failure;
    }
    outcome answer = co_await next_outcome();
    std::exception_ptr failure;
    if (!sent.commits_with_next) {
        failure = co_await next_sync();
    }
    if (has_committed(answer)) {
        answer.failure = failure = nullptr;
    }
    const bool is_unconfirmed = std::exchange(has_unconfirmed_, false);
    answer.log_line = std::exchange(log_line_, {});
    answer.sources = std::exchange(sources_, {});
    answer.sources.insert(answer.sources.end(), sent.sources.begin(), sent.sources.end());
    answer.warnings = std::exchange(warnings_, {});
    answer.drops = std::exchange(drops_, {});
    if (early_failure) {
        prepared_.erase(sent.prepared_name);
        answer.failure = early_failure;
    } else if (failure) {
        answer.failure = failure;
    } else if (is_unconfirmed) {
        answer.failure = std::make_exception_ptr(unconfirmed_commit());
    }
    co_return answer;
}

asio::awaitable<std::vector<outcome>> connection::exchange(std::vector<call> calls)
{
    std::vector<outcome> outcomes;
    outcomes.reserve(calls.size());
    while (outcomes.size() != calls.size()) {
        // A pooler may give the session to another client as soon as one transaction has ended.
        const std::span<call> rest = std::span(calls).subspan(outcomes.size());
        const std::span<call> first = rest.first(rest.front().commits_with_next ? 2 : 1);
        const std::span<call> next = is_pooled_ && !is_in_transaction() ? first : rest;
        std::vector<sent_call> sent = co_await send(next);
        bool shares_commit = false; // with the previous call
        for (const sent_call& expected : sent) {
            const std::exception_ptr earlier = shares_commit ? outcomes.back().failure : nullptr;
            outcome answer = co_await receive(expected, earlier);
            if (std::exchange(shares_commit, expected.commits_with_next)) {
                outcomes.back().failure = answer.failure;
            }
            outcomes.push_back(std::move(answer));
        }
        // Lets libpq drop unsolicited messages, which it would otherwise attribute to the next
        // call.
        PQisBusy(stream_.handle());
    }
    co_return outcomes;
}

asio::awaitable<std::vector<outcome>> connection::run(std::vector<call> calls)
{
    const std::shared_ptr<connection> self = shared_from_this();
    std::vector<bool> are_user_sql;
    are_user_sql.reserve(calls.size());
    for (const call& next : calls) {
        are_user_sql.push_back(next.is_user_sql);
    }
    asio::awaitable<std::vector<outcome>> work = exchange(std::move(calls));
    try {
        std::vector<outcome> outcomes = co_await std::move(work);
        for (std::size_t index = 0; index != outcomes.size(); ++index) {
            if (!are_user_sql[index] && !outcomes[index].failure) {
                unescape_texts(outcomes[index].result.get());
            }
        }
        co_return outcomes;
    } catch (const std::bad_alloc&) {
        close();
        std::rethrow_exception(abandoned_connection_failure());
    }
}

asio::awaitable<std::vector<connection::notice>>
connection::next_notices(std::chrono::steady_clock::time_point deadline)
{
    const std::shared_ptr<connection> self = shared_from_this();
    std::vector<notice> notices;
    while (true) {
        while (PGnotify* const next = PQnotifies(stream_.handle())) {
            const std::unique_ptr<PGnotify, void (*)(void*)> owned(next, PQfreemem);
            notices.push_back({unescaped(next->extra), next->be_pid});
        }
        const socket_stream::length left = deadline == std::chrono::steady_clock::time_point::max()
                                               ? socket_stream::length::max()
                                               : deadline - std::chrono::steady_clock::now();
        if (!notices.empty() || left <= socket_stream::length::zero()) {
            co_return notices;
        }
        co_await stream_.receive_unasked(left);
    }
}

} // namespace skein::postgres
