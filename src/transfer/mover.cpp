#include "transfer/mover.hpp"

#include <skein/error.hpp>

#include <chrono>
#include <numeric>
#include <random>
#include <thread>
#include <utility>

namespace skein::transfer {

namespace {

constexpr std::chrono::milliseconds lease_poll_interval{50};

std::string new_transfer_id()
{
    std::random_device random;
    return std::to_string(std::uniform_int_distribution<std::int64_t>(1)(random));
}

/// Reads the next rows of another reader: as many as one transaction should write.
class slice_reader final : public row_reader {
public:
    explicit slice_reader(row_reader& rows) : rows_(rows) {}

    bool next(text_row& row) override
    {
        constexpr std::size_t max_rows = 10'000;
        constexpr std::size_t max_bytes = 16'000'000;
        if (row_count_ == max_rows || byte_count_ >= max_bytes || !rows_.next(row)) {
            return false;
        }
        ++row_count_;
        for (const std::optional<std::string_view>& value : row) {
            byte_count_ += value ? value->size() : 0;
        }
        return true;
    }

    [[nodiscard]] std::size_t size() const noexcept { return row_count_; }

private:
    row_reader& rows_;
    std::size_t row_count_ = 0;
    std::size_t byte_count_ = 0;
};

/// The state of one call of `move_all`.
class mover {
public:
    mover(endpoint& source, endpoint& target, make_plan_function make_plan,
          const postgres::transfer_options& options, std::function<void()> check_cancelled)
        : source_(source), target_(target), make_plan_(make_plan), options_(options),
          check_cancelled_(std::move(check_cancelled))
    {
    }

    [[nodiscard]] postgres::transfer_counts run();

private:
    void start();
    void wait_for_workers();
    void close_endpoints();
    void require_no_leases(const std::vector<std::string>& prefixes);
    void require_empty_target();
    void resume(const std::string& id);
    void count_rows(const std::vector<std::string>& prefixes);
    void copy_all();
    void copy(const copy_step& step, std::size_t skipped, std::size_t end);
    void finish();

    endpoint& source_;
    endpoint& target_;
    const make_plan_function make_plan_;
    const postgres::transfer_options& options_;
    const std::function<void()> check_cancelled_;

    plan plan_;
    std::vector<std::size_t> row_counts_; ///< for each of the plan's copies
    std::size_t total_rows_ = 0;
    transfer_record progress_; ///< as the target records it
};

postgres::transfer_counts mover::run()
{
    const std::optional<transfer_record> last = source_.last_transfer();
    if (last && last->is_source) {
        resume(last->id);
    } else if (last && !last->is_over) {
        throw error(errc::invalid_argument,
                    source_.name() + ": is incomplete, because a transfer to it has not ended");
    } else {
        start();
    }
    if (!options_.dry_run && !progress_.is_over) {
        copy_all();
        finish();
    }
    postgres::transfer_counts counts;
    for (std::size_t index = 0; index != row_counts_.size(); ++index) {
        if (const std::string& label = plan_.copies[index].label; !label.empty()) {
            counts[label] += row_counts_[index];
        }
    }
    return counts;
}

void mover::start()
{
    const bool waits = options_.patience > duration::zero() && !options_.dry_run;
    try {
        if (waits) {
            wait_for_workers();
        }
        close_endpoints();
    } catch (...) {
        if (waits) {
            endpoint_transaction at_source(source_);
            source_.reopen();
            at_source.commit();
        }
        throw;
    }
}

/// Refuses new claims, and gives workers time to finish what they hold.
void mover::wait_for_workers()
{
    const std::vector<std::string> prefixes = source_.transport_prefixes();
    endpoint_transaction at_source(source_);
    source_.create_tables(prefixes);
    source_.refuse_claims("everything is about to be moved to " + target_.name());
    at_source.commit();

    const auto start = std::chrono::steady_clock::now();
    while (std::chrono::steady_clock::now() - start < options_.patience &&
           source_.count_leases(prefixes) != 0) {
        check_cancelled_();
        std::this_thread::sleep_for(lease_poll_interval);
    }
}

/// Afterwards only this transfer can change either endpoint. A trial rolls both back.
void mover::close_endpoints()
{
    endpoint_transaction at_source(source_);
    const std::vector<std::string> prefixes = source_.transport_prefixes();
    source_.create_tables(prefixes);
    source_.close("everything was moved to " + target_.name());
    require_no_leases(prefixes);
    count_rows(prefixes);

    endpoint_transaction at_target(target_);
    target_.create_tables(prefixes);
    require_empty_target();
    if (options_.dry_run) {
        return;
    }
    target_.close("a transfer from " + source_.name() + " has not ended");
    progress_.id = new_transfer_id();
    target_.record_transfer(progress_);
    source_.record_transfer({.id = progress_.id, .is_source = true});
    at_target.commit(); // first, so that a closed source always has a target to resume with
    at_source.commit();
}

void mover::require_no_leases(const std::vector<std::string>& prefixes)
{
    const std::int64_t leases = source_.count_leases(prefixes);
    if (leases != 0) {
        throw error(errc::busy, source_.name() + ": workers hold " + std::to_string(leases) +
                                    " jobs or messages; stop them, or wait for them");
    }
}

void mover::require_empty_target()
{
    for (std::size_t index = 0; index != row_counts_.size(); ++index) {
        const std::string& table = plan_.copies[index].table;
        if (row_counts_[index] != 0 && !table.empty() && target_.has_rows(table)) {
            throw error(errc::invalid_argument,
                        target_.name() + ": there are rows in " + table +
                            " already; choose an empty destination, or remove those rows");
        }
    }
}

void mover::resume(const std::string& id)
{
    const std::optional<transfer_record> recorded = target_.last_transfer();
    if (!recorded || recorded->id != id) {
        throw error(errc::invalid_argument,
                    source_.name() + ": everything in it was moved elsewhere, or is being moved; "
                                     "use the new database, or reopen this one");
    }
    progress_ = {.id = id, .moved = recorded->moved, .is_over = recorded->is_over};
    const std::vector<std::string> prefixes = source_.transport_prefixes();
    endpoint_transaction at_source(source_);
    endpoint_transaction at_target(target_);
    source_.upgrade_closed(prefixes);
    count_rows(prefixes);
    if (!options_.dry_run && !progress_.is_over) {
        target_.upgrade_closed(prefixes);
        at_target.commit();
        at_source.commit();
    }
}

void mover::count_rows(const std::vector<std::string>& prefixes)
{
    plan_ = make_plan_(prefixes);
    for (const copy_step& step : plan_.copies) {
        row_counts_.push_back(source_.count(step));
    }
    total_rows_ = std::accumulate(row_counts_.begin(), row_counts_.end(), std::size_t{0});
}

void mover::copy_all()
{
    std::size_t end = 0;
    for (std::size_t index = 0; index != row_counts_.size(); ++index) {
        const std::size_t first = std::exchange(end, end + row_counts_[index]);
        if (progress_.moved < end) {
            copy(plan_.copies[index], progress_.moved - first, end);
        }
    }
}

/// Copies the rows of a step after the first `skipped`, until `end` rows have arrived in all.
void mover::copy(const copy_step& step, std::size_t skipped, std::size_t end)
{
    // Both engines accept this clause. SQLite has no OFFSET without a LIMIT.
    const std::unique_ptr<row_reader> rows = source_.read(
        step.read + " LIMIT 9223372036854775807 OFFSET " + std::to_string(skipped), {});
    while (progress_.moved < end) {
        check_cancelled_();
        endpoint_transaction at_target(target_);
        slice_reader slice(*rows);
        target_.write(step, slice);
        if (slice.size() == 0) {
            throw error(errc::storage_failure,
                        source_.name() + ": rows have disappeared since the transfer began");
        }
        progress_.moved += slice.size();
        target_.record_transfer(progress_);
        at_target.commit();
        if (options_.on_progress) {
            options_.on_progress(progress_.moved, total_rows_);
        }
    }
    text_row ignored;
    static_cast<void>(rows->next(ignored)); // reads the end, which frees the connection
}

void mover::finish()
{
    endpoint_transaction at_target(target_);
    for (const final_step& step : plan_.final_steps) {
        parameter_values values = step.write.arguments;
        if (!step.read.sql.empty()) {
            values.push_back(source_.read_value(step.read.sql, step.read.arguments));
        }
        target_.execute(step.write.sql, values);
    }
    target_.reopen();
    progress_.is_over = true;
    target_.record_transfer(progress_);
    at_target.commit();
}

} // namespace

postgres::transfer_counts move_all(endpoint& source, endpoint& target, make_plan_function make_plan,
                                   const postgres::transfer_options& options,
                                   std::function<void()> check_cancelled)
{
    return mover(source, target, make_plan, options, std::move(check_cancelled)).run();
}

bool is_target_of(endpoint& source, endpoint& target)
{
    const std::optional<transfer_record> at_source = source.last_transfer();
    const std::optional<transfer_record> at_target = target.last_transfer();
    return at_source && at_target && at_source->is_source && at_source->id == at_target->id;
}

void undo_transfer(endpoint& database)
{
    const std::optional<transfer_record> last = database.last_transfer();
    if (last && !last->is_source && !last->is_over && last->moved != 0) {
        throw error(errc::invalid_argument,
                    database.name() + ": is incomplete, because a transfer to it has not ended; "
                                      "finish that transfer, or remove the copied data");
    }
    endpoint_transaction undoing(database);
    database.reopen();
    database.forget_transfer();
    undoing.commit();
}

} // namespace skein::transfer
