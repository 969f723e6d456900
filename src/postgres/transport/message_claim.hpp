#pragma once

#include "postgres/step.hpp"
#include "postgres/transport/server_transport.hpp"
#include "runtime/small_vector.hpp"

#include <memory>
#include <string>
#include <vector>

namespace skein::postgres {

/// A claim of at least one message.
class message_claim final : public waiter {
public:
    message_claim(std::shared_ptr<const server_transport> from, port::message_wish wish,
                  runtime::patience how_long);

    std::vector<std::string> sources() const override { return {from_->calls->source}; }
    const std::string& accepts() const noexcept override { return accepts_; }
    std::size_t size() const noexcept override { return wish_.most; }
    call ask(std::span<const std::shared_ptr<waiter>> line) const override;
    bool take(rows found) override;
    void report(runtime::event_sink& to) const override;

    std::vector<message> result;

private:
    const std::shared_ptr<const server_transport> from_;
    const port::message_wish wish_;
    const std::string accepts_;                 ///< the filter as a text
    runtime::small_vector<std::string> tokens_; ///< one for each message that it may get
    runtime::small_vector<bool> had_lapsed_;    ///< for each of `result`
};

} // namespace skein::postgres
