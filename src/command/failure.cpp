#include "command/failure.hpp"

#include "command/terminal/plain_text.hpp"
#include "text/advice.hpp"
#include "text/partial_work.hpp"

#include <skein/error.hpp>

#include <array>
#include <iostream>
#include <new>
#include <string_view>
#include <system_error>
#include <utility>

namespace skein::command {

namespace {

// SQLITE_NOTADB, whose value is stable.
constexpr int not_a_database = 26;

/// The library's errors begin with the name of the argument. Replaces it with that of the option.
std::string with_option_name(const std::string& text)
{
    constexpr auto options = std::to_array<std::pair<std::string_view, std::string_view>>({
        {"after:", "--after:"},
        {"burst:", "--burst:"},
        {"concurrency:", "--concurrency:"},
        {"keep_finished:", "--keep-finished:"},
        {"on_death:", "--on-death:"},
        {"min_priority:", "--min-priority:"},
        {"per:", "--rate:"},
        {"prefix:", "--transport:"},
        {"read_token:", "SKEIN_WEB_READ_TOKEN:"},
        {"time_limit:", "--time-limit:"},
        {"token:", "SKEIN_WEB_TOKEN:"},
        {"ttl:", "--ttl:"},
        {"unique period", "--unique-for"},
        {"visibility:", "--lease:"},
    });
    for (const auto& [argument, option] : options) {
        if (text.starts_with(argument)) {
            return std::string(option) + text.substr(argument.size());
        }
    }
    return text;
}

/// Maps an error of the library to an exit code, and adds advice to its text.
failure explained(const error& thrown)
{
    const std::string text = thrown.what();
    const int sqlite_code = thrown.sqlite_code() & 0xff;
    if (thrown.code() == errc::busy) {
        return {exit_code::later, skein::text::reason_for_operator(thrown) +
                                      ". Try again, or wait longer with --timeout"};
    }
    if (thrown.code() == errc::unavailable || thrown.code() == errc::outcome_unknown ||
        thrown.code() == errc::lock_lost) {
        return {exit_code::later, text};
    }
    if (thrown.code() == errc::lease_lost || thrown.code() == errc::lagged ||
        thrown.code() == errc::key_taken) {
        return {exit_code::nothing, text};
    }
    if (thrown.code() == errc::queue_full && text.contains(skein::text::never_fits_phrase)) {
        return {exit_code::misuse, text + ". Enqueue less at once, or raise the capacity"};
    }
    if (thrown.code() == errc::queue_full) {
        return {exit_code::later, text + ". Try again when it has room; `skein configure QUEUE` "
                                         "shows and changes the capacity"};
    }
    if (thrown.code() == errc::schema_too_new) {
        return {exit_code::unusable, text + ". Install that version of skein, or a newer one"};
    }
    if (thrown.code() == errc::disk_full) {
        return {exit_code::unusable,
                text + ". Make room, then try again; `skein ls` shows the size of each queue"};
    }
    if (sqlite_code == not_a_database) {
        return {exit_code::unusable,
                text + ". This is not a SQLite file: check --db and SKEIN_DB. If it has been one, "
                       "its first page is damaged: restore a backup"};
    }
    if (thrown.code() == errc::damaged && !thrown.sqlstate().empty()) {
        return {
            exit_code::unusable,
            text + ". The database is damaged: rebuild an index with REINDEX, or restore a backup"};
    }
    if (thrown.code() == errc::damaged) {
        return {exit_code::unusable,
                text + ". The file is damaged: restore a backup, or save what can still be read "
                       "with `sqlite3 FILE .recover`"};
    }
    if (thrown.code() == errc::invalid_payload) {
        const std::string cause = text.substr(0, text.find(skein::text::binary_payload_advice));
        return {exit_code::misuse, cause + ". To store any text, give --text"};
    }
    if (thrown.code() == errc::invalid_argument || thrown.code() == errc::payload_too_large) {
        return {exit_code::misuse, with_option_name(text)};
    }
    return {exit_code::unusable, text};
}

exit_code print(const failure& reason)
{
    if (reason.code() != exit_code::broken_pipe) {
        print_error(reason.what());
    }
    return reason.code();
}

} // namespace

void print_error(std::string_view text)
{
    std::cerr << "skein: " + without_controls(text) + '\n';
}

exit_code report(const std::exception_ptr& thrown)
{
    try {
        std::rethrow_exception(thrown);
    } catch (const failure& reason) {
        return print(reason);
    } catch (const error& rejection) {
        const failure reason = explained(rejection);
        return print({reason.code(), reason.what() + text::completed_work(rejection)});
    } catch (const std::exception& other) {
        return print({exit_code::unusable, other.what()});
    }
}

} // namespace skein::command
