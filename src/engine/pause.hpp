#pragma once

#include "engine/waiter.hpp"

#include <memory>
#include <string>
#include <utility>

namespace skein::engine {

/// What pauses wait on: nothing ever happens to it.
class no_source final : public source {
public:
    std::optional<clock::wall_time> next_due(sqlite::connection /*connection*/,
                                             clock::wall_time /*since*/) override
    {
        return std::nullopt;
    }
    void disconnect() noexcept override {}
};

/// Waits for a given time by the database's clock. Closing ends it, as it does all waiters.
class pause final : public waiter {
public:
    /// `warning` is logged when the pause begins, unless it is empty.
    pause(std::shared_ptr<no_source> where, runtime::patience length, std::string warning)
        : waiter(kind::timer, length), where_(std::move(where)), warning_(std::move(warning))
    {
    }

    source& origin() const noexcept override { return *where_; }
    const std::string& accepts() const noexcept override { return accepts_; }
    finding look(sqlite::connection /*connection*/, clock::wall_time /*now*/) override
    {
        return {};
    }
    serving serve(std::span<waiter* const> /*line*/, batch* /*tx*/) override { return {}; }
    bool can_come_late() const noexcept override { return warning_.empty(); } // a log may be slow
    void arrive(file_engine& engine, std::shared_ptr<file_operation> self) override;

private:
    std::shared_ptr<no_source> where_;
    std::string warning_;
    std::string accepts_ = "pause";
};

} // namespace skein::engine
