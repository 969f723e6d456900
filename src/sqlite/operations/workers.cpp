#include "sqlite/operations/workers.hpp"

#include "runtime/await.hpp"
#include "runtime/time.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/table_store.hpp"
#include "sqlite/store/workers.hpp"

#include <utility>

namespace skein::sqlite::operations {

namespace {

using worker_store = table_store<module_tables<store::worker_reports, store::worker_tables>>;

class file_worker_registry final : public backend::worker_registry {
public:
    explicit file_worker_registry(std::shared_ptr<engine::file_engine> engine)
        : file_(std::move(engine)),
          store_(file_->registry().get<worker_store>(file_->creates_schema()))
    {
    }

    runtime::request<void> write(core::worker_report report) const override
    {
        return make_write_op([tables = store_, report = std::move(report)](engine::batch& batch) {
            tables->ready(batch).write(report, runtime::to_seconds(batch.now()));
            return true;
        });
    }

    asio::awaitable<core::registry_rows> read() const override
    {
        const auto scan = [file = file_](const engine::read_context& context) {
            return store::read_registry(sqlite::connection(context.database.getHandle()),
                                        runtime::to_seconds(file->wall_now()));
        };
        return runtime::await_result(file_, make_file_read_op(engine::read_length::scan, scan));
    }

    asio::awaitable<std::optional<std::string>> find_error(std::string transport,
                                                           std::int64_t seq) const override
    {
        const auto find = [transport = std::move(transport),
                           seq](const engine::read_context& context) {
            return store::find_message_error(sqlite::connection(context.database.getHandle()),
                                             transport, seq);
        };
        return runtime::await_result(file_, make_file_read_op(engine::read_length::lookup, find));
    }

private:
    const std::shared_ptr<engine::file_engine> file_;
    const std::shared_ptr<worker_store> store_;
};

} // namespace

std::shared_ptr<const backend::worker_registry>
make_worker_registry(std::shared_ptr<engine::file_engine> engine)
{
    return std::make_shared<file_worker_registry>(std::move(engine));
}

} // namespace skein::sqlite::operations
