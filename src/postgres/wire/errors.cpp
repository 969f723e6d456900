#include "postgres/wire/errors.hpp"

#include "runtime/errors.hpp"

#include <absl/strings/str_replace.h>

#include <algorithm>
#include <cstddef>
#include <new>
#include <string_view>

namespace skein::postgres {

namespace {

constexpr std::string_view dependent_objects_still_exist = "2BP01";

std::string field(const PGresult* result, int code)
{
    const char* const text = result != nullptr ? PQresultErrorField(result, code) : nullptr;
    return text != nullptr ? text : "";
}

std::string message_of(const PGresult* refused)
{
    // Only the detail names the objects. The hint would advise CASCADE, which drops them.
    if (state_of(refused) == dependent_objects_still_exist) {
        return field(refused, PG_DIAG_MESSAGE_PRIMARY) + ": " +
               absl::StrReplaceAll(field(refused, PG_DIAG_MESSAGE_DETAIL), {{"\n", "; "}});
    }
    const std::string hint = field(refused, PG_DIAG_MESSAGE_HINT);
    return field(refused, PG_DIAG_MESSAGE_PRIMARY) + (hint.empty() ? "" : " (" + hint + ")");
}

std::string without_newline(std::string text)
{
    while (text.ends_with('\n')) {
        text.pop_back();
    }
    return text;
}

// libpq returns no result when a server refuses a connection. The SQLSTATE is then only in the
// verbose form of its message, which has these two lines for each host that has refused:
//
//     connection to server at "db" failed: FATAL:  28P01: password authentication failed
//     LOCATION:  auth_failed, auth.c:334

constexpr std::size_t state_length = 5;

/// Returns the position of the last SQLSTATE in such a message, or `npos`.
std::size_t find_state(std::string_view message) noexcept
{
    constexpr std::string_view lead = ":  ";
    std::size_t last = std::string_view::npos;
    for (std::size_t position = message.find(lead); position != std::string_view::npos;
         position = message.find(lead, position + 1)) {
        const std::string_view rest = message.substr(position + lead.size());
        if (rest.find_first_not_of("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ") == state_length &&
            rest[state_length] == ':') {
            last = position + lead.size();
        }
    }
    return last;
}

/// Removes the lines that name the server's source code.
std::string without_locations(std::string message)
{
    constexpr std::string_view lead = "\nLOCATION:  ";
    for (std::size_t start = message.find(lead); start != std::string::npos;
         start = message.find(lead, start)) {
        message.erase(start, std::min(message.find('\n', start + 1), message.size()) - start);
    }
    return message;
}

errc code_of(std::string_view state) noexcept
{
    if (state == "53100") { // disk_full
        return errc::disk_full;
    }
    if (state == "XX001" || state == "XX002") { // data_corrupted, index_corrupted
        return errc::damaged;
    }
    if (state == "SK100") { // see sql/functions/queues/capacity.sql
        return errc::queue_full;
    }
    if (state == "22021") { // character_not_in_repertoire
        return errc::invalid_argument;
    }
    if (state == "55P03" || state.starts_with("40")) { // lock_not_available, or a conflict
        return errc::busy;
    }
    // The server is shutting down, or lacks resources.
    return state.starts_with("57P") || state.starts_with("53") ? errc::unavailable
                                                               : errc::storage_failure;
}

/// The SQLSTATE of a `connection_error`; otherwise empty.
std::string_view connection_state(const std::exception_ptr& failure) noexcept
{
    try {
        std::rethrow_exception(failure);
    } catch (const connection_error& lost) {
        return lost.state(); // `failure` owns it
    } catch (...) {
        return {};
    }
}

/// Advice for errors whose cause a user may not know.
std::string advice(std::string_view state)
{
    // An undefined table, function, column or schema.
    if (state == "42P01" || state == "42883" || state == "42703" || state == "3F000") {
        return "; skein's tables are missing or outdated: write to them once with a role that may "
               "create tables, or run the SQL from skein::postgres::schema_text";
    }
    if (state == "22021") {
        return "; a string for PostgreSQL must be valid UTF-8 without NUL bytes";
    }
    if (state == "42501") { // insufficient_privilege
        return "; grant this role the privileges. If skein's tables are missing or outdated, their "
               "owner must first run `skein init`, or the SQL from skein::postgres::schema_text";
    }
    if (state == "55P03") { // lock_not_available
        return "; another transaction has locked what this call needs, and `skein check` names it";
    }
    return state == read_only_state
               ? "; connect to the primary, for example with target_session_attrs=read-write"
               : "";
}

} // namespace

server_error::server_error(const PGresult* refused)
    : std::runtime_error(message_of(refused)), state_(state_of(refused))
{
}

connection_error::connection_error(const PGconn* lost, std::string_view state)
    : std::runtime_error(without_newline(
          without_locations(lost != nullptr ? PQerrorMessage(lost) : "out of memory"))),
      state_(state)
{
    const std::string_view message = std::runtime_error::what();
    if (const std::size_t position = find_state(message); position != std::string_view::npos) {
        state_ = message.substr(position, state_length);
    }
}

std::string_view state_of(const PGresult* failed) noexcept
{
    const char* const state = PQresultErrorField(failed, PG_DIAG_SQLSTATE);
    return state != nullptr ? state : "";
}

bool is_refusal(const PGconn* connection, const PGresult* failed) noexcept
{
    return PQstatus(connection) == CONNECTION_OK && !state_of(failed).empty();
}

bool has_state(const std::exception_ptr& failure, std::string_view state) noexcept
{
    try {
        std::rethrow_exception(failure);
    } catch (const server_error& refusal) {
        return refusal.state() == state;
    } catch (...) {
        return false;
    }
}

bool is_refused_connection(const std::exception_ptr& failure) noexcept
{
    const std::string_view state = connection_state(failure);
    return !state.empty() && !state.starts_with("57P"); // it is starting, or shutting down
}

bool is_connection_limit(const std::exception_ptr& failure) noexcept
{
    return connection_state(failure) == "53300";
}

bool is_transient(const std::exception_ptr& failure) noexcept
{
    return holds<connection_error>(failure) || runtime::is_busy(failure);
}

void require_unicode(const PGconn* connection)
{
    const char* const reported = PQparameterStatus(connection, "server_encoding");
    const std::string encoding = reported != nullptr ? reported : "UTF8";
    if (encoding != "UTF8" && encoding != "SQL_ASCII") { // the latter stores any bytes
        throw error(errc::storage_failure,
                    "postgresql: the database has the encoding " + encoding +
                        ", which lacks most characters; create one with ENCODING 'UTF8'");
    }
}

std::exception_ptr abandoned_connection_failure()
{
    return std::make_exception_ptr(connection_error("this process is out of memory"));
}

std::exception_ptr closed_failure(const std::string& database)
{
    return std::make_exception_ptr(runtime::closed_error(database));
}

std::exception_ptr after_commit_failure(const std::exception_ptr& failure,
                                        const std::string& database)
{
    if (!holds<std::bad_alloc>(failure)) {
        return failure;
    }
    return std::make_exception_ptr(
        error(errc::outcome_unknown, database + ": no memory for the server's answer"));
}

std::exception_ptr to_public_error(const std::exception_ptr& failure, const std::string& database,
                                   bool was_sent)
{
    try {
        std::rethrow_exception(failure);
    } catch (const server_error& refusal) {
        const std::string& state = refusal.state();
        return std::make_exception_ptr(
            error(code_of(state),
                  database + ": " + refusal.what() + " [" + state + ']' + advice(state), state));
    } catch (const connection_error& lost) {
        return std::make_exception_ptr(
            was_sent ? error(errc::outcome_unknown,
                             database + ": the connection was lost before the server answered: " +
                                 lost.what(),
                             lost.state())
                     : error(errc::unavailable, database + ": " + lost.what(), lost.state()));
    } catch (const unconfirmed_commit& doubtful) {
        return std::make_exception_ptr(
            error(errc::outcome_unknown, database + ": " + doubtful.what()));
    } catch (const error& known) {
        return std::make_exception_ptr(known); // each caller gets its own
    } catch (const std::bad_alloc&) {
        return std::make_exception_ptr(std::bad_alloc());
    } catch (...) {
        return failure;
    }
}

} // namespace skein::postgres
