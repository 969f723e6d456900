#include "backend/transport.hpp"
#include "runtime/time.hpp"
#include "sqlite/engine/operation.hpp"
#include "sqlite/operations/transport/transport.hpp"
#include "sqlite/store/schema/file_tables.hpp"
#include "sqlite/store/transport/groups.hpp"

#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace skein::sqlite::operations {

namespace {

/// See `backend::transport::next_keys_with_work`.
class key_search final : public engine::waiter {
public:
    key_search(std::shared_ptr<transport_source> source,
               std::shared_ptr<const backend::routing_key_set> keys)
        : waiter(kind::reader, {}), source_(std::move(source)), keys_(std::move(keys)),
          wait_key_(source_->name + " keys")
    {
    }

    engine::wait_source& origin() const noexcept override { return *source_; }
    const std::string& wait_key() const noexcept override { return wait_key_; }

    engine::poll_result poll(store::file_tables& file, clock::wall_time now) override
    {
        if (file.is_current(source_->schema)) {
            result = store::find_keys_with_work(file.to_read(source_->schema), *keys_,
                                                runtime::to_epoch(now));
        } else if (!keys_->empty()) {
            result = {*keys_->begin()}; // its claim creates or upgrades the tables
        }
        return {result.empty() ? engine::poll_result::kind::nothing
                               : engine::poll_result::kind::answer};
    }

    engine::serve_result serve(std::span<waiter* const> waiters, engine::batch* /*tx*/) override
    {
        return {.served = waiters.size()};
    }

    std::vector<std::string> result;

private:
    const std::shared_ptr<transport_source> source_;
    const std::shared_ptr<const backend::routing_key_set> keys_;
    const std::string wait_key_;
};

} // namespace

runtime::request<std::vector<std::string>>
file_transport::next_keys_with_work(std::shared_ptr<const backend::routing_key_set> keys) const
{
    return std::make_shared<key_search>(source, std::move(keys));
}

} // namespace skein::sqlite::operations
