#include "sqlite/operations/log.hpp"

#include "backend/events.hpp"
#include "backend/headers.hpp"
#include "runtime/time.hpp"

#include <array>
#include <concepts>
#include <span>
#include <type_traits>

namespace skein::sqlite::operations {

namespace {

headers headers_of_entry(const sql::log::entry_row& row)
{
    return row.headers ? backend::read_headers(*row.headers) : headers();
}

template <class Entry>
Entry public_entry(sql::log::entry_row&& row)
{
    if constexpr (std::same_as<Entry, stream_event>) {
        return public_event(std::move(row));
    } else {
        return {row.number, std::move(row.payload), runtime::from_seconds(row.created_at),
                headers_of_entry(row)};
    }
}

void emit_appended(engine::batch& batch, const log_handle& log, std::int64_t number,
                   const backend::new_event& entry)
{
    batch.record_event([log, number, text = entry.headers](runtime::event_sink& sink) {
        if (log->id.kind == store::log_kind::events) {
            backend::emit_event_published(sink, log->id.name, number, text);
        } else {
            backend::emit_notification_published(sink, log->id.name, number, text);
        }
    });
}

/// `Entries` is `backend::new_event` or `backend::new_events`.
template <class Entries>
class append_op final : public grouped_write_op {
    static constexpr bool is_single = std::same_as<Entries, backend::new_event>;

public:
    append_op(log_handle log, Entries&& added) : log_(std::move(log)), entries_(std::move(added))
    {
        if constexpr (!is_single) {
            result.reserve(entries_.size());
        }
    }

    /// A group shares one INSERT, so its logs must be of one kind.
    const void* kind() const noexcept override
    {
        static std::array<char, 2> tags;
        return &tags[log_->id.kind == store::log_kind::events ? 0 : 1];
    }

    void run_together(std::span<engine::write_op* const> group, engine::batch& batch) override
    {
        batch.space().note_new_work();
        std::vector<store::new_entry> rows;
        rows.reserve(group.size());
        for (const engine::write_op* const op : group) {
            const auto& member = static_cast<const append_op&>(*op);
            for (const backend::new_event& entry : member.entries()) {
                rows.push_back({.name = member.log_->id.name,
                                .payload = entry.payload,
                                .key = entry.key,
                                .headers = entry.headers});
            }
        }
        session& db = batch.tables();
        const std::vector<std::int64_t> numbers =
            store::append(db, log_->id.kind, rows, runtime::to_seconds(batch.now()));
        std::span<const std::int64_t> remaining = numbers;
        for (engine::write_op* const op : group) {
            auto& member = static_cast<append_op&>(*op);
            const std::size_t count = member.entries().size();
            member.after_insert(batch, remaining.first(count));
            remaining = remaining.subspan(count);
        }
    }

    std::conditional_t<is_single, std::int64_t, std::vector<std::int64_t>> result{};

private:
    [[nodiscard]] std::span<const backend::new_event> entries() const noexcept
    {
        if constexpr (is_single) {
            return {&entries_, 1};
        } else {
            return {entries_.data(), entries_.size()};
        }
    }

    void after_insert(engine::batch& batch, std::span<const std::int64_t> numbers)
    {
        if constexpr (is_single) {
            result = numbers.front();
        } else {
            result.assign(numbers.begin(), numbers.end());
        }
        batch.notify_waiters_by_prefix(log_->wait_key_prefix);
        if (batch.is_observed()) {
            for (std::size_t index = 0; index != numbers.size(); ++index) {
                emit_appended(batch, log_, numbers[index], entries()[index]);
            }
        }
    }

    log_handle log_;
    Entries entries_;
};

/// Waits until there are entries after a cursor. Waiters with the same cursor share a wait queue
/// and a single read.
template <class Entry>
class log_waiter final : public engine::waiter {
public:
    log_waiter(log_handle log, const backend::log_cursor& cursor, std::size_t max_count,
               runtime::timeout timeout)
        : waiter(kind::reader, timeout), log_(std::move(log)), cursor_(cursor),
          max_count_(max_count),
          wait_key_(log_->wait_key_prefix + std::to_string(cursor.read) + '/' +
                    std::to_string(cursor.removed) + '/' + std::to_string(max_count))
    {
    }

    engine::wait_source& origin() const noexcept override { return *log_->source; }
    const std::string& wait_key() const noexcept override { return wait_key_; }

    engine::poll_result poll(store::file_tables& file, clock::wall_time /*now*/) override
    {
        backend::log_page<Entry> page;
        const auto add_entry = [&](sql::log::entry_row&& row) {
            if (page.entries.size() == small_page_size) {
                page.entries.reserve(max_count_);
            }
            page.entries.push_back(public_entry<Entry>(std::move(row)));
        };
        page.removed_through = store::read_page(file.to_read(), log_->id, cursor_.read,
                                                static_cast<std::int64_t>(max_count_), add_entry);
        result = std::make_shared<backend::log_page<Entry>>(std::move(page));
        const bool has_result = !result->entries.empty() || result->has_gap_after(cursor_);
        return {has_result ? engine::poll_result::kind::answer
                           : engine::poll_result::kind::nothing};
    }

    engine::serve_result serve(std::span<waiter* const> waiters, engine::batch* /*tx*/) override
    {
        result->is_shared = waiters.size() > 1;
        for (waiter* follower : waiters) {
            static_cast<log_waiter&>(*follower).result = result;
        }
        return {.served = waiters.size()};
    }

    /// Shared by the whole wait queue, which may be long. Null if nothing was read.
    std::shared_ptr<backend::log_page<Entry>> result;

private:
    // A follower that finds more entries than this is probably behind, so a full page is reserved.
    static constexpr std::size_t small_page_size = 32;

    log_handle log_;
    backend::log_cursor cursor_;
    std::size_t max_count_;
    std::string wait_key_;
};

} // namespace

file_log::file_log(engine::file_engine& engine, store::log_kind kind, std::string_view name)
    : id{kind, name},
      // The length keeps one log's prefix from being a prefix of another's.
      wait_key_prefix((kind == store::log_kind::events ? "stream " : "listen ") +
                      std::to_string(name.size()) + ':' + std::string(name) + '@'),
      source(engine.registry().share<engine::wait_source>("logs"))
{
}

stream_event public_event(sql::log::entry_row&& row)
{
    return {row.number, std::move(row.key), std::move(row.payload),
            runtime::from_seconds(row.created_at), headers_of_entry(row)};
}

runtime::request<std::int64_t> append_to_log(log_handle log, backend::new_event&& entry)
{
    return std::make_shared<append_op<backend::new_event>>(std::move(log), std::move(entry));
}

runtime::request<std::vector<std::int64_t>> append_to_log(log_handle log,
                                                          backend::new_events&& entries)
{
    return std::make_shared<append_op<backend::new_events>>(std::move(log), std::move(entries));
}

template <class Entry>
runtime::request<std::shared_ptr<backend::log_page<Entry>>>
wait_for_page(log_handle log, const backend::log_cursor& cursor, std::size_t max_count,
              runtime::timeout timeout)
{
    return std::make_shared<log_waiter<Entry>>(std::move(log), cursor, max_count, timeout);
}

template runtime::request<std::shared_ptr<backend::log_page<stream_event>>>
wait_for_page(log_handle, const backend::log_cursor&, std::size_t, runtime::timeout);
template runtime::request<std::shared_ptr<backend::log_page<notification>>>
wait_for_page(log_handle, const backend::log_cursor&, std::size_t, runtime::timeout);

} // namespace skein::sqlite::operations
