#include "model/subject.hpp"
#include "support/older_program.hpp"
#include "support/plain_connection.hpp"
#include "support/temporary_directory.hpp"

#include <cstdint>
#include <filesystem>

namespace skein::model {

namespace {

class file_subject final : public lasting_subject {
public:
    explicit file_subject(const std::string& encoding)
    {
        run_sql("PRAGMA encoding = '" + encoding + "'; CREATE TABLE first (x)");
    }

    explicit file_subject(sqlite::store::format_version format)
    {
        sqlite::store::create_format(connection(), format);
    }

    ~file_subject() override { restart(); }

    void restart() override
    {
        connection_.reset();
        stranger_.reset();
        lasting_subject::restart();
    }

    /// The log is copied before closing empties it.
    void kill() override
    {
        const std::filesystem::path next = directory_ / (std::to_string(++lives_) + ".db");
        for (const char* const ending : {"", "-wal"}) {
            if (std::filesystem::exists(path_.string() + ending)) {
                std::filesystem::copy_file(path_.string() + ending, next.string() + ending);
            }
        }
        restart();
        path_ = next;
    }

    void enqueue_as_stranger(const queue& target, const std::string& payload) override
    {
        const std::string now = std::to_string(static_cast<std::int64_t>(epoch_now()));
        run_sql("INSERT INTO _honker_live (queue, payload, run_at, created_at) VALUES ('" +
                std::string(target.name()) + "', '" + payload + "', " + now + ", " + now + ')');
    }

    std::string claim_as_stranger(duration lease, bool dies) override
    {
        const auto held = stranger().claim("stranger", epoch_now(), lease.count());
        if (held && !dies) {
            stranger().ack(*held);
        }
        return held ? held->event : "nothing";
    }

    bool ack_as_stranger(const queue& /*source*/, const job_fence& fence) override
    {
        return !connection()
                    .sql("DELETE FROM _honker_live WHERE id = " + std::to_string(fence.id()) +
                         " AND state = 'processing' AND attempts = " +
                         std::to_string(fence.claim_number()) + " RETURNING id")
                    .empty();
    }

    void finish_as_stranger(message held, std::optional<duration> delay) override
    {
        const message_fence fence = held.detach();
        const sqlite::store::older_program::claimed lease{std::to_string(fence.seq()),
                                                          fence.group(), ""};
        if (!delay) {
            stranger().ack(lease);
        } else if (*delay == duration::zero()) {
            stranger().nack(lease);
        } else {
            stranger().park(lease, epoch_now() + delay->count());
        }
    }

private:
    database open() override
    {
        return {context.get_executor(), path_, {.durability = durability::off, .clock = time}};
    }

    void run_sql(const std::string& statements) override { connection().sql(statements); }

    const support::plain_connection& connection()
    {
        if (!connection_) {
            connection_.emplace(path_).sql("PRAGMA synchronous = off");
        }
        return *connection_;
    }

    sqlite::store::older_program& stranger()
    {
        return stranger_ ? *stranger_ : stranger_.emplace(path_);
    }

    support::temporary_directory directory_;
    int lives_ = 0;
    std::filesystem::path path_ = directory_ / "test.db";
    std::optional<support::plain_connection> connection_;
    std::optional<sqlite::store::older_program> stranger_;
};

} // namespace

std::unique_ptr<subject> on_a_file()
{
    return std::make_unique<file_subject>("UTF-8");
}

std::unique_ptr<subject> on_a_file_in_utf16()
{
    return std::make_unique<file_subject>("UTF-16le");
}

std::unique_ptr<subject> on_the_shared_format()
{
    return std::make_unique<file_subject>(sqlite::store::format_version::keys);
}

} // namespace skein::model
