#pragma once

#include "operations/set_unit.hpp"
#include "operations/transport/file_transport.hpp"
#include "port/transport.hpp"

#include <memory>
#include <span>
#include <utility>
#include <vector>

namespace skein::operations {

/// Appends messages, all or none.
class publish_unit final : public set_unit {
public:
    publish_unit(std::shared_ptr<const file_transport> where, port::new_messages messages)
        : where_(std::move(where)), messages_(std::move(messages))
    {
    }

    const void* kind() const noexcept override { return where_->store.get(); }
    void run_together(std::span<engine::unit* const> alike, engine::batch& batch) override;

private:
    std::shared_ptr<const file_transport> where_;
    port::new_messages messages_;
};

} // namespace skein::operations
