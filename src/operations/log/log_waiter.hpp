#pragma once

#include "engine/waiter.hpp"
#include "operations/log/shown_entries.hpp"
#include "port/followed_log.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>

namespace skein::operations {

/// Waits until there are entries after a place. The waiters at one place form a line and read once.
///
/// `Log`: a `port::followed_log` with the members `store`, a `table_store` whose statements have
/// `look_since`; and `lines`, the prefix of its followers' lines.
template <class Log>
class log_waiter final : public engine::waiter {
public:
    log_waiter(std::shared_ptr<const Log> log, const port::log_place& from, std::size_t most,
               runtime::patience how_long)
        : waiter(kind::reader, how_long), log_(std::move(log)), from_(from), most_(most),
          accepts_(log_->lines + std::to_string(from.read) + '/' + std::to_string(from.removed) +
                   '/' + std::to_string(most))
    {
    }

    engine::source& origin() const noexcept override { return *log_->store; }
    const std::string& accepts() const noexcept override { return accepts_; }

    engine::finding look(sqlite::connection connection, clock::wall_time /*now*/) override
    {
        auto* const there = log_->store->find_to_read(connection);
        if (there == nullptr) {
            return {};
        }
        page found;
        found.removed_through = there->look_since(
            log_->name(), from_.read, static_cast<std::int64_t>(most_), [&](auto&& entry) {
                if (found.entries.size() == few) {
                    found.entries.reserve(most_);
                }
                found.entries.push_back(shown(std::forward<decltype(entry)>(entry)));
            });
        result = std::make_shared<page>(std::move(found));
        const bool has_news = !result->entries.empty() || result->has_gap_behind(from_);
        return {has_news ? engine::finding::kind::answer : engine::finding::kind::nothing};
    }

    engine::serving serve(std::span<waiter* const> line, engine::batch* /*tx*/) override
    {
        result->is_shared = line.size() > 1;
        for (waiter* each : line) {
            static_cast<log_waiter&>(*each).result = result;
        }
        return {.served = line.size()};
    }

    /// Shared by the whole line, which may be long. Null without tables, or if nothing was read.
    typename Log::page_handle result;

private:
    using page = typename Log::page_handle::element_type;

    // A follower that finds more is probably behind, and gets a full page.
    static constexpr std::size_t few = 32;

    std::shared_ptr<const Log> log_;
    port::log_place from_;
    std::size_t most_;
    std::string accepts_;
};

} // namespace skein::operations
