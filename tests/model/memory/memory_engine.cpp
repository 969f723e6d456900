#include "model/memory/memory_engine.hpp"

#include "backend/driver.hpp"
#include "model/memory/plain_queue.hpp"
#include "model/memory/plain_results.hpp"
#include "model/memory/plain_transport.hpp"
#include "model/memory/step.hpp"

#include <stdexcept>

namespace skein::model {

namespace {

[[noreturn]] void refuse()
{
    throw std::logic_error("the model has only transports, queues and results");
}

class memory_driver final : public backend::driver {
public:
    explicit memory_driver(const std::shared_ptr<memory::plain_engine>& engine)
        : driver(engine), model_(engine)
    {
    }

    engine_kind kind() const noexcept override { return engine_kind::sqlite; }

    std::shared_ptr<const backend::transport>
    make_transport(backend::transport_settings settings) const override
    {
        return std::make_shared<memory::plain_transport>(
            model_, model_->messages(settings.folded_prefix), settings);
    }

    std::shared_ptr<const backend::queue>
    make_queue(std::string name, backend::queue_defaults settings) const override
    {
        return std::make_shared<memory::plain_queue>(model_, name, settings);
    }

    std::shared_ptr<const backend::results> make_results() const override
    {
        return std::make_shared<memory::plain_results>(model_);
    }

    std::shared_ptr<const backend::named_lock>
    make_lock(backend::lock_settings /*settings*/) const override
    {
        refuse();
    }
    std::shared_ptr<const backend::topic> make_topic(std::string /*name*/) const override
    {
        refuse();
    }
    std::shared_ptr<const backend::channel> make_channel(std::string /*name*/) const override
    {
        refuse();
    }
    std::shared_ptr<const backend::rate_limit>
    make_rate_limit(backend::rate_limit_settings /*settings*/) const override
    {
        refuse();
    }
    std::shared_ptr<const backend::scheduler> make_scheduler() const override { refuse(); }
    runtime::request<void>
    transaction(std::function<void(skein::transaction&)> /*work*/) const override
    {
        refuse();
    }
    runtime::request<void> read(std::function<void(read_transaction&)> /*work*/,
                                backend::read_kind /*length*/) const override
    {
        refuse();
    }
    runtime::request<std::optional<job_info>> find_job(std::int64_t /*id*/) const override
    {
        refuse();
    }
    runtime::request<std::vector<backend::job_texts>>
    read_job_texts(std::int64_t /*highest_id*/, std::int64_t /*limit*/,
                   std::optional<job_state> /*state*/) const override
    {
        refuse();
    }
    runtime::request<std::map<std::string, queue_counts>> queues() const override { refuse(); }
    runtime::request<std::int64_t> changed(std::int64_t /*seen*/) const override { refuse(); }
    runtime::request<void> ping() const override
    {
        return memory::make_step([] { return true; }); // a step needs a result
    }
    asio::awaitable<bool> has_any_tables() const override { refuse(); }
    asio::awaitable<inventory> inspect() const override { refuse(); }
    asio::awaitable<backend::storage_check> check() const override { refuse(); }
    std::shared_ptr<const backend::worker_registry> make_registry() const override { refuse(); }
    runtime::request<bool> has_tables(backend::feature /*tables*/) const override { refuse(); }
    runtime::request<std::vector<std::string>> queues_with_dead_letters() const override
    {
        refuse();
    }
    runtime::request<std::vector<std::string>> queues_with_notices() const override { refuse(); }
    runtime::request<std::vector<std::string>> topics() const override { refuse(); }
    runtime::request<bool> stop_cleanup(backend::feature /*rows*/) const override { refuse(); }
    backend::bulk_operation prune_finished_jobs() const override { refuse(); }
    backend::bulk_operation prune_unique_keys() const override { refuse(); }
    backend::bulk_operation prune_notifications(core::retention_limits /*limits*/) const override
    {
        refuse();
    }
    backend::bulk_operation prune_rate_limits(std::int64_t /*older_than*/) const override
    {
        refuse();
    }

private:
    const std::shared_ptr<memory::plain_engine> model_;
};

} // namespace

database open_memory_engine(const asio::any_io_executor& executor, const database_options& options,
                            std::optional<unsigned> reordering)
{
    return backend::driver::make_database(executor, [&](const asio::any_io_executor& strand) {
        return std::make_shared<const memory_driver>(
            memory::plain_engine::make(strand, options, reordering));
    });
}

} // namespace skein::model
