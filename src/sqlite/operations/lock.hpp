#pragma once

#include "backend/lock.hpp"
#include "sqlite/engine/engine.hpp"
#include "sqlite/sql/locks.hpp"

#include <memory>
#include <optional>

namespace skein::sqlite::operations {

[[nodiscard]] lock_holder public_holder(sql::locks::lock_row lock);

class file_lock final : public backend::named_lock {
public:
    file_lock(const std::shared_ptr<engine::file_engine>& engine, backend::lock_settings settings);

    runtime::request<std::optional<lock_guard>> acquire(runtime::timeout timeout) const override;
    runtime::request<std::optional<lock_holder>> holder() const override;

    /// The wait source for all locks of the database.
    [[nodiscard]] engine::wait_source& source() const noexcept { return *source_; }

private:
    const std::shared_ptr<engine::wait_source> source_;
};

} // namespace skein::sqlite::operations
