#include "conformance/upgrade/stored_database.hpp"

#include "support/paths.hpp"
#include "support/plain_connection.hpp"
#include "support/released_file.hpp"

#ifdef SKEIN_TESTS_HAVE_POSTGRES
#include "support/postgres_storage.hpp"

#include <libpq-fe.h>
#endif

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <stdexcept>

namespace skein::conformance {

namespace {

std::string read_dump(std::string_view release, const std::string& engine)
{
    const auto path =
        std::filesystem::path(support::paths::stored_databases) / release / (engine + ".sql");
    const std::ifstream file(path);
    if (!file) {
        throw std::runtime_error(path.string() + " cannot be read");
    }
    std::ostringstream script;
    script << file.rdbuf();
    return script.str();
}

/// Removes comments, white space and the quotes of names.
std::string without_layout(std::string_view definition)
{
    std::string tokens;
    while (!definition.empty()) {
        std::size_t length = 1;
        if (definition.starts_with("--")) {
            length = std::min(definition.find('\n'), definition.size());
        } else if (definition.starts_with("/*")) {
            length = definition.find("*/") + 2;
        } else if (definition.starts_with('\'')) {
            length = definition.find('\'', 1) + 1;
            tokens += definition.substr(0, length);
        } else if (definition[0] != '"' && std::isspace(definition[0] & 0xFF) == 0) {
            tokens += definition[0];
        }
        definition.remove_prefix(std::max<std::size_t>(length, 1));
    }
    return tokens;
}

std::vector<std::string> normalized(std::vector<std::string> definitions)
{
    std::ranges::transform(definitions, definitions.begin(), without_layout);
    std::ranges::sort(definitions);
    return definitions;
}

class stored_file final : public stored_database {
public:
    [[nodiscard]] support::test_storage storage() const override { return storage_; }

    void restore(std::string_view release) override { sql(read_dump(release, "sqlite")); }

    void change(const std::string& statements) override { sql(statements); }

    [[nodiscard]] std::vector<std::string> schema() const override
    {
        return normalized(sql("SELECT sql FROM sqlite_schema WHERE sql IS NOT NULL;"
                              "SELECT * FROM _skein_meta"));
    }

    [[nodiscard]] std::vector<std::string> rows() const override
    {
        std::string queries;
        for (const std::string& query :
             sql("SELECT format('SELECT %Q, * FROM \"%w\";', name, name) FROM sqlite_schema"
                 " WHERE type = 'table' ORDER BY name")) {
            queries += query;
        }
        return sql(queries);
    }

private:
    std::vector<std::string> sql(std::string_view statements) const
    {
        return support::plain_connection(storage_.path()).sql(statements);
    }

    support::test_storage storage_;
};

#ifdef SKEIN_TESTS_HAVE_POSTGRES

std::string replaced_in(std::string text, std::string_view old, std::string_view replacement)
{
    for (std::size_t at = text.find(old); at != std::string::npos;
         at = text.find(old, at + replacement.size())) {
        text.replace(at, old.size(), replacement);
    }
    return text;
}

constexpr const char* schema_definitions = R"sql(
WITH own AS (SELECT * FROM pg_class WHERE relnamespace = current_schema()::regnamespace)
SELECT concat_ws('|', relname, relkind, relpersistence, reloptions, obj_description(oid, 'pg_class'),
    pg_get_viewdef(oid))
FROM own
UNION ALL
SELECT concat_ws('|', table_name, rank() OVER (PARTITION BY table_name ORDER BY ordinal_position),
    column_name, udt_name, collation_name, is_nullable, column_default, identity_generation,
    generation_expression)
FROM information_schema.columns WHERE table_schema = current_schema()
UNION ALL
SELECT concat_ws('|', relname, conname, pg_get_constraintdef(c.oid))
FROM pg_constraint c JOIN own ON own.oid = conrelid
UNION ALL
SELECT pg_get_indexdef(oid) FROM own WHERE relkind = 'i'
UNION ALL
SELECT concat_ws('|', relname, seqincrement, seqmin, seqmax, seqcache)
FROM pg_sequence JOIN own ON own.oid = seqrelid
UNION ALL
SELECT concat(pg_get_triggerdef(t.oid), tgenabled) FROM pg_trigger t JOIN own ON own.oid = tgrelid
WHERE NOT tgisinternal
UNION ALL
SELECT concat_ws('|', pg_get_functiondef(oid), proacl, obj_description(oid, 'pg_proc')) FROM pg_proc
WHERE pronamespace = current_schema()::regnamespace
UNION ALL
SELECT part::text FROM skein_parts part)sql";

class stored_schema final : public stored_database {
public:
    [[nodiscard]] support::test_storage storage() const override
    {
        return support::postgres_storage_in(name_);
    }

    void restore(std::string_view release) override
    {
        // The names of some functions begin with the name of the dump's schema.
        sql(replaced_in(replaced_in(read_dump(release, "postgres"), "skein_stored", name_),
                        name_ + "_", "skein_stored_"));
    }

    void change(const std::string& statements) override { sql(statements); }

    [[nodiscard]] std::vector<std::string> schema() const override
    {
        std::vector<std::string> definitions = sql(schema_definitions);
        for (std::string& definition : definitions) {
            definition = replaced_in(definition, name_, "schema");
        }
        return normalized(definitions);
    }

    [[nodiscard]] std::vector<std::string> rows() const override
    {
        return sql(sql("SELECT string_agg(format('SELECT %1$L || t::text FROM %1$I t', tablename),"
                       " ' UNION ALL ') || ' ORDER BY 1' FROM pg_tables"
                       " WHERE schemaname = current_schema()")
                       .front());
    }

private:
    /// Returns the first column of the last statement's rows.
    std::vector<std::string> sql(const std::string& statements) const
    {
        const std::unique_ptr<PGconn, decltype(&PQfinish)> connection(
            PQconnectdb(support::postgres_connection().c_str()), PQfinish);
        const std::string script = "SET search_path TO " + name_ + ';' + statements;
        const std::unique_ptr<PGresult, decltype(&PQclear)> result(
            PQexec(connection.get(), script.c_str()), PQclear);
        if (PQresultStatus(result.get()) == PGRES_FATAL_ERROR) {
            throw std::runtime_error(PQerrorMessage(connection.get()));
        }
        std::vector<std::string> values(static_cast<std::size_t>(PQntuples(result.get())));
        int row = 0;
        std::ranges::generate(values, [&] { return PQgetvalue(result.get(), row++, 0); });
        return values;
    }

    /// Needs no quotes, like the name that it replaces in a dump.
    const std::string name_ = support::new_schema_name('_');
};

#endif

} // namespace

std::vector<const char*> releases_since(std::string_view first)
{
    const auto& all = support::stored_releases;
    const auto* const oldest =
        all.begin() + (support::tested_engine() == engine_kind::sqlite ? 0 : 1);
    return {std::max(oldest, std::find(all.begin(), all.end(), first)), all.end()};
}

std::unique_ptr<stored_database> make_empty_database()
{
#ifdef SKEIN_TESTS_HAVE_POSTGRES
    if (support::tested_engine() == engine_kind::postgres) {
        return std::make_unique<stored_schema>();
    }
#endif
    return std::make_unique<stored_file>();
}

} // namespace skein::conformance
