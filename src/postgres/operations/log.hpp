#pragma once

#include "backend/headers.hpp"
#include "backend/stream.hpp"
#include "core/page_size.hpp"
#include "postgres/engine/engine.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/sql/stream.hpp"
#include "runtime/time.hpp"

#include <skein/channel.hpp>
#include <skein/stream_event.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

// What streams and channels share. A log is a topic or a channel; its entries are events or
// notifications.

namespace skein::postgres {

/// What differs between the two kinds of log.
struct log_kind {
    [[nodiscard]] static const log_kind& events();
    [[nodiscard]] static const log_kind& notifications();

    /// See `waiter::sources`.
    [[nodiscard]] std::string source_of(std::string_view log) const
    {
        return source_prefix + std::string(log);
    }

    const std::string source_prefix;
    // The statements for `sql::stream::publish.with` and `sql::stream::read.with`.
    const std::shared_ptr<const statement> publish;
    const std::shared_ptr<const statement> read;
    void (*const emit_published)(runtime::event_sink& sink, std::string_view log, std::int64_t id,
                                 const std::optional<std::string>& header_text);
};

/// Adds a new entry to the arguments of `log_kind::publish`.
void add_entry(sql::stream::publish_parameters& arguments, const backend::new_event& entry);

/// Appends entries to a log, all or none. Publishing locks the log, so each log is a lane.
class log_publish final : public command {
public:
    log_publish(std::shared_ptr<const server_engine> server, const log_kind& kind, std::string log,
                backend::new_events entries);

    const std::string& lane() const noexcept override { return source_; }
    const void* kind() const noexcept override { return kind_.publish.get(); }
    std::size_t size() const noexcept override { return entries_.size(); }
    std::size_t bytes() const noexcept override { return payload_bytes(entries_); }
    call encode(std::span<const std::shared_ptr<command>> commands) const override;
    void decode(rows row) override;
    void report(runtime::event_sink& sink) const override;

    std::vector<std::int64_t> result; ///< the ids; it has its final size from the start

private:
    const std::shared_ptr<const server_engine> server_;
    const log_kind& kind_;
    const std::string log_;
    const std::string source_;
    const backend::new_events entries_;
};

/// The entry in a row of `sql::stream::read` or `sql::stream::read_filtered`.
template <class Entry, class Row>
[[nodiscard]] Entry to_entry(Row row)
{
    Entry entry;
    if constexpr (std::is_same_v<Entry, stream_event>) {
        entry.offset = row.id;
        entry.key = std::move(row.key);
    } else {
        entry.id = row.id;
    }
    entry.payload = std::move(row.payload).value_or("");
    if (row.headers) {
        entry.headers = backend::read_headers(*row.headers);
    }
    entry.created_at = runtime::from_seconds(row.created_at.value_or(0));
    return entry;
}

/// The page that `log_kind::read` has returned.
template <class Entry>
[[nodiscard]] backend::log_page<Entry> to_log_page(std::vector<sql::stream::read_row> found)
{
    backend::log_page<Entry> page;
    page.entries.reserve(found.size());
    for (sql::stream::read_row& row : found) {
        if (row.payload) {
            page.entries.push_back(to_entry<Entry>(std::move(row)));
        } else {
            page.removed_through = row.id;
        }
    }
    return page;
}

/// Waits until a log has entries after a cursor. Waiters with the same cursor share one page.
template <class Entry>
class log_waiter final : public waiter {
public:
    using page_handle = typename backend::followed_log<Entry>::page_handle;

    log_waiter(const log_kind& kind, std::string log, const backend::log_cursor& cursor,
               std::size_t max_count, runtime::timeout timeout)
        : waiter(log_schema(), timeout), kind_(kind), log_(std::move(log)), cursor_(cursor),
          max_count_(static_cast<std::int64_t>(max_count)),
          wait_key_(std::to_string(cursor.read) + '/' + std::to_string(cursor.removed) + '/' +
                    std::to_string(max_count) + " of " + kind.source_of(log_))
    {
    }

    std::vector<std::string> sources() const override { return {kind_.source_of(log_)}; }
    const std::string& wait_key() const noexcept override { return wait_key_; }
    std::size_t size() const noexcept override { return 1; }

    /// All rows of the result have the number 1, so they go to the first waiter.
    call encode(std::span<const std::shared_ptr<waiter>> waiters) const override
    {
        const auto shared_page = std::make_shared<page_handle>();
        for (const std::shared_ptr<waiter>& member : waiters) {
            static_cast<log_waiter&>(*member).shared_page_ = shared_page;
        }
        return sql::stream::read.with(kind_.read, {.log = log_,
                                                   .after = cursor_.read,
                                                   .max_count = max_count_,
                                                   .max_bytes = core::max_page_bytes});
    }

    bool decode(rows row) override
    {
        if (*shared_page_ == nullptr) {
            *shared_page_ = std::make_shared<backend::log_page<Entry>>(
                to_log_page<Entry>(sql::stream::read.read(std::move(row))));
        }
        result = *shared_page_;
        return !result->entries.empty() || result->has_gap_after(cursor_);
    }

    page_handle result;

private:
    const log_kind& kind_;
    const std::string log_;
    const backend::log_cursor cursor_;
    const std::int64_t max_count_;
    const std::string wait_key_;
    std::shared_ptr<page_handle> shared_page_; ///< filled by the first waiter of a poll
};

} // namespace skein::postgres
