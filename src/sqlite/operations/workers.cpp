#include "sqlite/operations/workers.hpp"

#include "runtime/await.hpp"
#include "runtime/time.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/sql/workers.hpp"
#include "sqlite/store/history.hpp"
#include "sqlite/store/workers.hpp"

#include <utility>

namespace skein::sqlite::operations {

namespace {

class file_worker_registry final : public backend::worker_registry {
public:
    explicit file_worker_registry(std::shared_ptr<engine::file_engine> engine)
        : file_(std::move(engine))
    {
    }

    runtime::request<void> write(core::worker_report report) const override
    {
        return make_write_op([report = std::move(report)](engine::batch& batch) {
            const bool counts_jobs = !report.is_of_transport && !report.history.empty();
            store::write_report(counts_jobs ? batch.tables() : batch.tables(store::worker_schema()),
                                report, runtime::to_seconds(batch.now()));
            return true;
        });
    }

    asio::awaitable<core::registry_rows> read() const override
    {
        return runtime::await_result(
            file_, make_scan_op(file_, &store::read_registry, store::worker_schema()));
    }

    asio::awaitable<core::history_rows> read_history(core::history_request request) const override
    {
        const auto scan = [request = std::move(request)](session& db, std::int64_t now) {
            return store::read_history(db, request, now);
        };
        return runtime::await_result(file_, make_scan_op(file_, scan, store::worker_schema()));
    }

    asio::awaitable<std::optional<std::string>> find_error(std::string transport,
                                                           std::int64_t seq) const override
    {
        const auto find = [transport = std::move(transport), seq](session& db,
                                                                  std::int64_t /*now*/) {
            return sql::workers::find_error(db, {.transport = transport, .seq = seq});
        };
        return runtime::await_result(file_, make_read_op(file_, find, store::worker_schema()));
    }

private:
    const std::shared_ptr<engine::file_engine> file_;
};

} // namespace

std::shared_ptr<const backend::worker_registry>
make_worker_registry(std::shared_ptr<engine::file_engine> engine)
{
    return std::make_shared<file_worker_registry>(std::move(engine));
}

} // namespace skein::sqlite::operations
