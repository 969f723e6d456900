#include "simulation/storage.hpp"
#include "support/failing_disk.hpp"
#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"
#include "support/temporary_directory.hpp"

#include <set>
#include <utility>

namespace skein::simulation {

namespace {

class file_storage final : public storage {
public:
    database open(const std::string& process, const asio::any_io_executor& executor,
                  database_options options) override
    {
        switch_to(process);
        options.durability = durability::off;
        options.sqlite.watch_interval = std::chrono::milliseconds{100};
        return {executor, path_, std::move(options)};
    }

    void cut_off(const std::string& process) override { cut_off_.insert(process); }
    void restore(const std::string& process) override { cut_off_.erase(process); }

    void switch_to(const std::string& process) override
    {
        if (cut_off_.contains(process)) {
            disk_.refuse_writes(SQLITE_IOERR_WRITE);
        } else {
            disk_.recover();
        }
    }

    std::filesystem::path folder() const override { return directory_.path(); }

    bool lock() override
    {
        sql("BEGIN IMMEDIATE");
        return true;
    }

    void unlock() override { sql("COMMIT"); }

    std::int64_t enqueue_in_sql(const std::string& queue, const std::string& payload,
                                clock::wall_time now) override
    {
        const std::string second = std::to_string(support::second_of(now));
        return sql("INSERT INTO _honker_live (queue, payload, run_at, created_at) VALUES ('" +
                   queue + "', '" + payload + "', " + second + ", " + second + ") RETURNING id");
    }

    std::int64_t work_in_sql(const std::string& queue, clock::wall_time now) override
    {
        // Removing a job that is not claimed would cancel it. The shared format forbids the claim
        // of an expired job, which is also what a job becomes whose dependency has failed.
        const std::string second = std::to_string(support::second_of(now));
        sql("BEGIN IMMEDIATE");
        const std::int64_t id =
            sql("UPDATE _honker_live SET state = 'processing', worker_id = 'sql' WHERE id ="
                " (SELECT min(id) FROM _honker_live WHERE state = 'pending' AND queue = '" +
                queue + "' AND run_at <= " + second + " AND (expires_at IS NULL OR expires_at > " +
                second + ")) RETURNING id");
        sql("DELETE FROM _honker_live WHERE id = " + std::to_string(id));
        sql("COMMIT");
        return id;
    }

private:
    /// Returns the number that the statement yields, or 0.
    std::int64_t sql(const std::string& statement)
    {
        disk_.recover();
        const std::vector<std::string> rows = other_program_.sql(statement);
        return rows.empty() ? 0 : std::stoll(rows.front());
    }

    support::failing_disk disk_;
    support::temporary_directory directory_;
    const std::filesystem::path path_ = directory_ / "service.db";
    support::plain_connection other_program_{path_};
    std::set<std::string> cut_off_;
};

} // namespace

std::unique_ptr<storage> make_file_storage()
{
    return std::make_unique<file_storage>();
}

} // namespace skein::simulation
