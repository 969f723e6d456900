#pragma once

#include "engine/file_engine.hpp"
#include "engine/file_operation.hpp"

#include <memory>
#include <string>
#include <utility>

namespace skein::engine {

/// A log line from another thread.
class log_line final : public file_operation {
public:
    log_line(log_level level, std::string text) : level_(level), text_(std::move(text)) {}

    void arrive(file_engine& engine, std::shared_ptr<file_operation> /*self*/) override
    {
        engine.log(level_, text_);
        complete();
    }
    bool withdraw(file_engine& /*engine*/) override { return true; }

private:
    log_level level_;
    std::string text_;
};

} // namespace skein::engine
