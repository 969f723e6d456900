#include "backend/transport.hpp"
#include "postgres/engine/op.hpp"
#include "postgres/operations/transport/transport.hpp"
#include "postgres/sql/transport.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::postgres {

namespace {

/// See `backend::transport::next_keys_with_work`. It asks for all keys that have work. If those are
/// more than the keys that wait, it sends the latter instead.
class key_search final : public waiter {
public:
    key_search(std::shared_ptr<const server_transport> transport,
               std::shared_ptr<const backend::routing_key_set> keys)
        : waiter(transport->statements->schema, {}), transport_(std::move(transport)),
          keys_(std::move(keys)), wait_key_(transport_->statements->source + " keys"),
          limit_(keys_->size() + 1)
    {
    }

    std::vector<std::string> sources() const override { return {transport_->statements->source}; }
    const std::string& wait_key() const noexcept override { return wait_key_; }
    std::size_t size() const noexcept override { return 1; }
    bool has_follow_up() const noexcept override { return was_cut_short_; }

    std::optional<duration> poll_interval() const noexcept override
    {
        return message_poll_interval;
    }

    call encode(std::span<const std::shared_ptr<waiter>> /*waiters*/) const override
    {
        sql::transport::keys_with_work_parameters arguments{};
        arguments.limit = static_cast<std::int64_t>(limit_);
        arguments.clock = transport_->clock_argument();
        if (sends_keys_) {
            array<std::string_view>& keys = arguments.keys.emplace();
            for (const std::string& key : *keys_) {
                keys.add(key);
            }
        }
        return sql::transport::keys_with_work.with(transport_->statements->keys_with_work,
                                                   arguments);
    }

    bool decode(rows row) override
    {
        std::size_t count = 0;
        for (auto& found : sql::transport::keys_with_work.read(std::move(row))) {
            ++count;
            if (keys_->contains(found.routing_key)) {
                result.push_back(std::move(found.routing_key));
            }
        }
        was_cut_short_ = !sends_keys_ && count == limit_;
        sends_keys_ = sends_keys_ || was_cut_short_;
        return !result.empty();
    }

    std::vector<std::string> result;

private:
    const std::shared_ptr<const server_transport> transport_;
    const std::shared_ptr<const backend::routing_key_set> keys_;
    const std::string wait_key_;
    const std::size_t limit_;
    bool sends_keys_ = false;
    bool was_cut_short_ = false;
};

} // namespace

runtime::request<std::vector<std::string>>
server_transport::next_keys_with_work(std::shared_ptr<const backend::routing_key_set> keys) const
{
    return std::make_shared<key_search>(self(), std::move(keys));
}

} // namespace skein::postgres
