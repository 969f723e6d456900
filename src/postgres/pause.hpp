#pragma once

#include "postgres/step.hpp"

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace skein::postgres {

/// A wait for time to pass; nothing else ends it.
class pause final : public waiter {
public:
    explicit pause(runtime::patience length) : waiter(nullptr, length) {}

    std::vector<std::string> sources() const override { return {}; }
    const std::string& accepts() const noexcept override { return nothing_; }
    std::size_t size() const noexcept override { return 0; }
    call ask(std::span<const std::shared_ptr<waiter>> /*line*/) const override { return {}; }
    bool take(rows /*found*/) override { return false; }

private:
    const std::string nothing_;
};

} // namespace skein::postgres
