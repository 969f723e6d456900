#include "model/subject.hpp"

#include "postgres/postgres_fixture.hpp"
#include "support/plain_connection.hpp"
#include "support/run_coroutine.hpp"
#include "support/temporary_directory.hpp"

#include <skein/testing/memory_engine.hpp>

#include <optional>

namespace skein::model {

namespace {

class memory_subject final : public subject {
public:
    queue jobs() override { return engine_.queue("q"); }
    transport messages() override { return engine_.transport(); }
    void restart() override {}
    void roll_back(const std::function<void(transaction&)>& /*work*/) override {}

    void publish_as_stranger(const std::string& group, const std::string& payload) override
    {
        support::run_coroutine(context, messages().publish(group, payload));
    }

private:
    const testing::memory_engine engine_{context.get_executor(), {.clock = time}};
};

template <class Database>
class lasting_subject : public subject {
public:
    queue jobs() override { return opened().queue("q"); }
    transport messages() override { return opened().transport(); }

    void restart() final
    {
        if (database_) {
            support::run_coroutine(context, database_->close());
            database_.reset();
        }
    }

    void roll_back(const std::function<void(transaction&)>& work) override
    {
        struct second_thoughts {};
        const auto in_vain = [&](transaction& tx) {
            work(tx);
            throw second_thoughts();
        };
        EXPECT_THROW(support::run_coroutine(context, opened().transaction(in_vain)),
                     second_thoughts);
    }

    void publish_as_stranger(const std::string& group, const std::string& payload) override
    {
        run_sql("BEGIN; INSERT INTO harel_transport_groups (group_id) VALUES ('" + group +
                "') ON CONFLICT DO NOTHING; INSERT INTO harel_transport_messages (group_id, event)"
                " VALUES ('" +
                group + "', '" + payload + "'); COMMIT");
    }

private:
    [[nodiscard]] virtual Database open() = 0;
    virtual void run_sql(const std::string& statements) = 0;

    const Database& opened() { return database_ ? *database_ : database_.emplace(open()); }

    std::optional<Database> database_;
};

class file_subject final : public lasting_subject<database> {
public:
    ~file_subject() override { restart(); }

private:
    database open() override
    {
        return {context.get_executor(), path_, {.durability = durability::off, .clock = time}};
    }

    void run_sql(const std::string& statements) override
    {
        support::plain_connection(path_).sql("PRAGMA synchronous = off;" + statements);
    }

    support::temporary_directory directory_;
    const std::filesystem::path path_ = directory_ / "test.db";
};

class server_subject final : public lasting_subject<postgres::database> {
public:
    ~server_subject() override
    {
        restart();
        other_.sql("DROP SCHEMA \"" + schema_ + "\" CASCADE");
    }

private:
    postgres::database open() override
    {
        return {context.get_executor(),
                support::postgres_connection(),
                {.schema = schema_, .connections = 1, .clock = time}};
    }

    void run_sql(const std::string& statements) override
    {
        other_.sql("SET search_path = \"" + schema_ + "\";" + statements);
    }

    const std::string schema_ = support::new_schema_name();
    const support::plain_server_connection other_{support::postgres_connection()};
};

} // namespace

std::unique_ptr<subject> in_memory()
{
    return std::make_unique<memory_subject>();
}

std::unique_ptr<subject> on_a_file()
{
    return std::make_unique<file_subject>();
}

std::unique_ptr<subject> on_a_server()
{
    return std::make_unique<server_subject>();
}

} // namespace skein::model
