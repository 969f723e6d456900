#pragma once

#include "web/html/markup.hpp"
#include "web/http/request.hpp"
#include "web/monitor/monitor.hpp"

#include <asio/awaitable.hpp>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::web {

/// A request with its access rights. It is shared, because operations that a page awaits hold views
/// into it.
struct page_context {
    std::shared_ptr<web::monitor> monitor;
    web::request request;
    access rights = access::none;
    std::string complaint; ///< why the form that this page gives back has failed

    [[nodiscard]] bool may_change() const noexcept { return rights == access::change; }
    [[nodiscard]] bool sees_payloads() const noexcept
    {
        return may_change() || !monitor->guard.options().hides_payloads;
    }
    [[nodiscard]] const inventory& latest() const { return *monitor->latest; }

    /// Returns the address of this page, without a notice.
    [[nodiscard]] std::string address() const
    {
        return url(request.page, request.query.with("notice", ""));
    }
};
using context_ptr = std::shared_ptr<const page_context>;

// The handlers of GET requests. Each reads the database or the monitor's last inventory.
[[nodiscard]] asio::awaitable<reply> show_overview(context_ptr ctx);
[[nodiscard]] asio::awaitable<reply> show_queue(context_ptr ctx);
[[nodiscard]] asio::awaitable<reply> show_settings(context_ptr ctx); ///< of a queue
[[nodiscard]] asio::awaitable<reply> show_job(context_ptr ctx);
[[nodiscard]] asio::awaitable<reply> show_search(context_ptr ctx);
[[nodiscard]] asio::awaitable<reply>
show_payload(context_ptr ctx); ///< as it is stored, for download
[[nodiscard]] asio::awaitable<reply> show_groups(context_ptr ctx);
[[nodiscard]] asio::awaitable<reply> show_group(context_ptr ctx);
[[nodiscard]] asio::awaitable<reply> show_errors(context_ptr ctx);
[[nodiscard]] asio::awaitable<reply> show_history(context_ptr ctx);
[[nodiscard]] asio::awaitable<reply> show_workers(context_ptr ctx);
[[nodiscard]] asio::awaitable<reply> show_streams(context_ptr ctx);
[[nodiscard]] asio::awaitable<reply> show_stream(context_ptr ctx);
[[nodiscard]] asio::awaitable<reply> show_schedules(context_ptr ctx);
[[nodiscard]] asio::awaitable<reply> show_locks(context_ptr ctx); ///< with limits and channels
[[nodiscard]] asio::awaitable<reply> show_task(context_ptr ctx);

// The handlers of POST requests. A form is posted to the address of its own page.
[[nodiscard]] asio::awaitable<reply> change_queue(context_ptr ctx);
[[nodiscard]] asio::awaitable<reply> change_settings(context_ptr ctx);
[[nodiscard]] asio::awaitable<reply> change_job(context_ptr ctx);
[[nodiscard]] asio::awaitable<reply> change_groups(context_ptr ctx);
[[nodiscard]] asio::awaitable<reply> change_group(context_ptr ctx);
[[nodiscard]] asio::awaitable<reply> change_schedules(context_ptr ctx);
[[nodiscard]] asio::awaitable<reply> change_task(context_ptr ctx);

/// Returns the prefix of the transport that a page of groups is about.
[[nodiscard]] std::string transport_of(const page_context& ctx);

/// Puts the content of a page into its frame.
///
/// `head`: additional elements for the document's head.
[[nodiscard]] reply in_frame(const page_context& ctx, std::string_view title, const markup& content,
                             unsigned short status = 200, const markup& head = {});

/// Puts content into the frame, below the name and tabs of a queue. A slow page should not be live.
[[nodiscard]] reply in_queue_frame(const page_context& ctx, const markup& content, bool is_live);

/// Returns a page with a single message. The heading is also its title.
[[nodiscard]] reply message_page(const page_context& ctx, unsigned short status,
                                 std::string_view heading, std::string_view text);

/// Redirects to the current page, which then shows the notice.
[[nodiscard]] reply back(const page_context& ctx, std::string notice);

/// Describe a change that this request makes, and log one that it has made.
[[nodiscard]] audit_entry describe_change(const page_context& ctx, std::string_view action,
                                          std::string target);
void log_change(const page_context& ctx, std::string_view action, std::string target,
                std::size_t count);

/// Return the beginning or all of a payload or a result, unless it is hidden from this viewer.
[[nodiscard]] markup payload_line(const page_context& ctx, std::string_view payload);
[[nodiscard]] markup payload_section(const page_context& ctx, std::string_view heading,
                                     std::string_view payload);

/// Returns the headers of a job or a message, unless there are none or they are hidden.
[[nodiscard]] markup header_section(const page_context& ctx, const skein::headers& headers);

/// A link to the page of a queue or of a job. A name that is too long for a URL stays a text.
[[nodiscard]] markup queue_link(std::string_view name);
[[nodiscard]] markup job_link(std::int64_t id);
[[nodiscard]] markup link(const std::string& address, std::string_view text);

/// Returns the link to the page of a list that follows the cursor `next`; empty without one.
///
/// `is_search`: whether the page is not full because its search has paused. The script then goes on
/// until it finds something.
[[nodiscard]] markup next_page_link(const page_context& ctx, const std::optional<std::string>& next,
                                    bool is_search = false);

/// A column of a table. Styles: "n" for numbers, "wide" for what a phone has no room for.
struct column {
    std::string name;
    std::string_view style = {};
    /// If the server sorts the table: the address that sorts by this column, and "ascending" or
    /// "descending" if the table is sorted by it now. The script sorts all other tables.
    std::string sort_address = {};
    std::string_view order = {};
};

/// A table that can be scrolled where it is too wide. The last column has no visible name if its
/// style is "do", for buttons; nor has one for checkboxes, "pick".
[[nodiscard]] markup table(std::string_view label, const std::vector<column>& columns,
                           const markup& rows);

/// Returns the note that replaces an empty table.
[[nodiscard]] markup nothing(std::string_view text);

/// A button of a form, and its value; the form says what it is about.
[[nodiscard]] markup button(std::string_view name, std::string_view value, std::string_view text,
                            bool is_destructive = false);

} // namespace skein::web
