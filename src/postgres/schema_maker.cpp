#include "postgres/schema_maker.hpp"

#include "postgres/failure.hpp"

#include <skein/error.hpp>

#include <utility>
#include <vector>

namespace skein::postgres {

namespace {

call version_call(const schema_part& part)
{
    return make_call("SELECT version FROM skein_parts WHERE name = $1",
                     {value_of(std::string_view(part.name))});
}

/// Begins a transaction in which no other process creates tables, and reads the version again.
/// `new_schema`: empty if it is there.
std::vector<call> locking_calls(const schema_part& part, const std::string& new_schema)
{
    std::vector<call> calls{make_call("BEGIN")};
    calls.push_back(make_call(std::string(schema_lock)));
    if (!new_schema.empty()) {
        calls.push_back(make_call("CREATE SCHEMA IF NOT EXISTS " + sql_name(new_schema)));
    }
    calls.push_back(make_call(std::string(parts_table)));
    calls.push_back(version_call(part));
    return calls;
}

std::vector<call> creating_calls(const schema_part& part)
{
    std::vector<call> calls;
    calls.reserve(part.statements.size());
    for (const std::string& each : part.statements) {
        calls.push_back(make_call(each));
    }
    calls.push_back(make_call(part.recording()));
    return calls;
}

} // namespace

schema_maker::schema_maker(std::string database, const database_options& options)
    : database_(std::move(database)), schema_(options.schema), may_create_(options.create_schema)
{
}

std::vector<std::shared_ptr<const schema_part>>
schema_maker::missing(std::shared_ptr<const schema_part> needed) const
{
    std::vector<std::shared_ptr<const schema_part>> parts;
    const std::lock_guard lock(mutex_);
    for (; needed != nullptr; needed = needed->base) {
        if (!made_.contains(needed->name)) {
            parts.push_back(needed);
        }
    }
    return parts;
}

asio::awaitable<void> schema_maker::make(std::shared_ptr<connection> with,
                                         std::shared_ptr<const schema_part> part)
{
    std::vector<call> calls{version_call(*part), make_call("SELECT current_schema()")};
    const std::vector<outcome> known = co_await with->run(std::move(calls));
    if (!is_there(*part, known.front())) {
        if (!may_create_) {
            throw error(errc::storage_failure,
                        database_ + ": the tables of " + part->name +
                            " are missing or older, and database_options::create_schema is false;"
                            " run the text of skein::postgres::schema_text");
        }
        // Even for a schema that exists, CREATE SCHEMA needs a privilege of the whole database.
        const bool has_schema = PQgetisnull(known.back().result.get(), 0, 0) == 0;
        const std::string new_schema = has_schema ? "" : schema_;
        co_await create(with, part, new_schema);
    }
    const std::lock_guard lock(mutex_);
    made_.insert(part->name);
}

/// Whether a part is there, by the answer to `version_call`.
bool schema_maker::is_there(const schema_part& part, const outcome& version) const
{
    if (version.failure) {
        return false; // there is no such table
    }
    rows versions(version.result, 0, PQntuples(version.result.get()));
    if (!versions.next()) {
        return false;
    }
    if (versions.integer(0) > part.version) {
        throw error(errc::schema_too_new,
                    database_ + ": a newer skein has extended the tables of " + part.name);
    }
    return versions.integer(0) == part.version;
}

asio::awaitable<void> schema_maker::create(std::shared_ptr<connection> with,
                                           std::shared_ptr<const schema_part> part,
                                           std::string new_schema)
{
    std::vector<call> calls = locking_calls(*part, new_schema);
    std::vector<outcome> made = co_await with->run(std::move(calls));
    if (!is_there(*part, made.back())) { // or another process has just created it
        calls = creating_calls(*part);
        const std::vector<outcome> rest = co_await with->run(std::move(calls));
        made.insert(made.end(), rest.begin(), rest.end());
    }
    calls = {make_call("COMMIT")}; // after a failure, this rolls back
    const std::vector<outcome> ended = co_await with->run(std::move(calls));
    require_success(made);
    require_success(ended);
}

} // namespace skein::postgres
