#pragma once

#include "postgres/wire/call.hpp"
#include "postgres/wire/host_list.hpp"
#include "postgres/wire/rows.hpp"
#include "postgres/wire/socket_stream.hpp"

#include <skein/asio.hpp>

#include <libpq-fe.h>

#include <chrono>
#include <cstdint>
#include <exception>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace skein::postgres {

/// A job that a full queue has dropped.
struct dropped_job {
    std::string queue;
    std::int64_t id = 0;
    std::string payload;
};

/// The outcome of a call: a result, or why there is none.
struct outcome {
    shared_result result;
    std::exception_ptr failure; ///< `server_error` or `unconfirmed_commit`
    std::string log_line = {};  ///< raised by one of skein's functions; usually empty
    /// What it has changed, for those who wait; see sql/functions/common/wake.sql.
    std::vector<std::string> sources = {};
    std::vector<std::string> warnings = {}; ///< to be logged once it is committed
    std::vector<dropped_job> drops = {};    ///< empty unless the database has an observer
};

/// Throws the first failure of several calls, if there is one.
void require_success(const std::vector<outcome>& outcomes);

/// A connection to the server, driven by Asio: nothing blocks, except that libpq looks up a host
/// name when it connects. Used on one `runtime::strand`. One coroutine uses it at a time.
///
/// All functions throw `connection_error` when the connection is lost or the server stays silent.
/// It is closed then, and `open` makes a new one. After `std::bad_alloc`, close it.
class connection : public std::enable_shared_from_this<connection> {
public:
    /// `settings`: as libpq takes them, "host=db dbname=app" or "postgresql://db/app".
    /// `silence_limit`: how long the server may take to go on with an answer.
    connection(const asio::any_io_executor& strand, std::string settings,
               std::chrono::nanoseconds silence_limit);

    /// Connects to the first host that accepts the session, in at most `time`.
    ///
    /// Throws if a host does not answer within its `connect_timeout` or, without one, within its
    /// share of `time`. The next call then leaves out that host. Each address of a name counts as
    /// a host.
    [[nodiscard]] asio::awaitable<void> open(std::chrono::nanoseconds time);
    [[nodiscard]] bool is_open() const noexcept { return stream_.handle() != nullptr; }

    /// Whether it leads through a pooler, so that each transaction may get another session. It then
    /// keeps no prepared statements.
    [[nodiscard]] bool is_pooled() const noexcept { return is_pooled_; }

    /// Runs these calls at the start of each transaction from now on.
    void begin_transactions_with(std::vector<call> calls) { prologue_ = std::move(calls); }

    /// Whether the server accepted writes when it was opened, and has since said that it does not.
    [[nodiscard]] bool is_demoted() const noexcept { return was_writable_ && is_read_only(); }

    /// Call it if skein itself makes the session read-only.
    void expect_read_only() noexcept { was_writable_ = false; }

    /// Closes the connection. A coroutine that waits on it gets a `connection_error`.
    void close() noexcept { stream_.close(); }

    /// Closes the connection if the server has ended it while it was idle. Call this before `run`:
    /// a loss that is noticed after sending leaves the outcome of the calls unknown.
    void close_if_ended() noexcept;

    /// Runs the calls one after the other, each in a transaction of its own unless one of them
    /// begins a longer one or `commits_with_next`. They are sent together, without waiting for
    /// answers, except through a pooler.
    ///
    /// The texts in the results are unescaped, except for SQL of the user; see `escaped_text.hpp`.
    ///
    /// If memory runs out after sending has begun, the connection counts as lost, because the
    /// unread results would be mistaken for those of the next calls. `std::bad_alloc` therefore
    /// means that nothing was sent.
    [[nodiscard]] asio::awaitable<std::vector<outcome>> run(std::vector<call> calls);

    /// A message of NOTIFY, and the server process that sent it.
    struct notice {
        std::string payload;
        int sender = 0;
    };
    /// Waits for notifications. Returns none once `deadline` has passed, which may be the largest
    /// time.
    [[nodiscard]] asio::awaitable<std::vector<notice>>
    next_notices(std::chrono::steady_clock::time_point deadline);

    /// The id of the server process of this connection; 0 if it is closed or pooled.
    [[nodiscard]] int server_process() const noexcept { return is_open() ? server_process_ : 0; }

private:
    /// A statement as libpq sends it.
    struct step {
        call request;
        bool is_named = false;
        bool prepares = false;
    };

    /// What is needed to read the results of a call.
    struct sent_call {
        int early_results = 0;     ///< of what came before its own statement, in its transaction
        std::string prepared_name; ///< of the statement that it prepares, if any
        std::vector<std::string> sources;
        bool commits_with_next = false;
    };

    static void on_notice(void* self, const PGresult* notice);
    [[nodiscard]] static bool send_steps(PGconn* handle, const std::vector<step>& steps) noexcept;
    void begin_opening();
    [[nodiscard]] asio::awaitable<void> reach_host(std::chrono::nanoseconds time);
    [[noreturn]] void skip_silent_host(host_list hosts);
    [[nodiscard]] asio::awaitable<void> detect_pooler();
    [[nodiscard]] bool is_read_only() const noexcept;
    [[nodiscard]] bool is_in_transaction() const noexcept;
    [[nodiscard]] std::vector<step> steps_of(call request);
    [[nodiscard]] asio::awaitable<std::vector<outcome>> exchange(std::vector<call> calls);
    [[nodiscard]] asio::awaitable<std::vector<sent_call>> send(std::span<call> calls);
    [[nodiscard]] asio::awaitable<outcome> receive(sent_call sent,
                                                   std::exception_ptr early_failure);
    [[nodiscard]] asio::awaitable<shared_result> next_result();
    [[nodiscard]] asio::awaitable<outcome> next_outcome();
    [[nodiscard]] asio::awaitable<std::exception_ptr> next_sync();
    [[nodiscard]] std::exception_ptr refusal(const PGresult* failed);

    socket_stream stream_;
    const std::string settings_;
    const std::chrono::nanoseconds silence_limit_;
    host_list remaining_hosts_; ///< what the next `open` tries; empty: all hosts

    // Of the open connection.
    int server_process_ = 0;
    bool is_pooled_ = false;
    bool was_writable_ = false;
    std::vector<call> prologue_;
    bool needs_prologue_ = false;    ///< whether the current transaction has not had it yet
    std::set<std::string> prepared_; ///< the names of its prepared statements

    // Of the call whose results are being read.
    bool has_unconfirmed_ = false; ///< see `unconfirmed_commit`
    std::string log_line_;
    std::vector<std::string> sources_;
    std::vector<std::string> warnings_;
    std::vector<dropped_job> drops_;
};

using shared_connection = std::shared_ptr<connection>;

} // namespace skein::postgres
