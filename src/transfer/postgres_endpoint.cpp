#include "transfer/postgres_endpoint.hpp"

#include "postgres/engine/schema_module.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/sql/schema.hpp"
#include "postgres/sql/transport.hpp"
#include "postgres/wire/call.hpp"
#include "postgres/wire/connector.hpp"
#include "postgres/wire/errors.hpp"
#include "postgres/wire/escaped_text.hpp"
#include "postgres/wire/rows.hpp"
#include "postgres/wire/schema_choice.hpp"
#include "transfer/plan.hpp"
#include "transfer/sql/postgres/endpoint.hpp"

#include <skein/error.hpp>

#include <libpq-fe.h>

#include <array>
#include <utility>

namespace skein::transfer {

namespace {

namespace server_sql = sql::postgres::endpoint;

constexpr endpoint_sql server_statements{.record_table = "skein_transfer",
                                         .begin = server_sql::begin,
                                         .find_table = server_sql::find_table,
                                         .any_row = server_sql::any_row,
                                         .create_record = server_sql::create_record,
                                         .read_record = server_sql::read_record,
                                         .clear_record = server_sql::clear_record,
                                         .insert_record = server_sql::insert_record,
                                         .drop_record = server_sql::drop_record,
                                         .count_leased_jobs = server_sql::count_leased_jobs,
                                         .count_leased_messages = server_sql::count_leased_messages,
                                         .list_other_tables = server_sql::list_other_tables};

/// Throws unless the result is that of a statement that has succeeded.
void require_success(PGconn* server, const PGresult* result)
{
    const ExecStatusType status = PQresultStatus(result);
    if (status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK || status == PGRES_COPY_IN) {
        return;
    }
    if (PQstatus(server) != CONNECTION_OK) {
        throw postgres::connection_error(server, postgres::state_of(result));
    }
    throw postgres::server_error(result);
}

/// Runs any number of statements.
void run_script(PGconn* server, const std::string& script)
{
    const postgres::shared_result result(PQexec(server, script.c_str()), PQclear);
    require_success(server, result.get());
}

/// Runs a statement without parameters.
postgres::rows run_query(PGconn* server, std::string_view statement)
{
    const postgres::shared_result result(PQexec(server, std::string(statement).c_str()), PQclear);
    require_success(server, result.get());
    return postgres::rows(result);
}

/// The schema that a `database` would choose.
postgres::schema_choice schema_of_search_path(PGconn* server)
{
    return postgres::choose_schema(run_query(server, postgres::sql::schema::search_path.text));
}

void discard_results(PGconn* server) noexcept
{
    while (PGresult* const result = PQgetResult(server)) {
        PQclear(result);
    }
}

/// The rows of a statement as they arrive, with their texts unescaped.
class postgres_rows final : public row_reader {
public:
    postgres_rows(PGconn* server, const std::string& text, const parameter_values& values)
        : server_(server)
    {
        std::vector<const char*> pointers;
        for (const std::string& value : values) {
            pointers.push_back(value.c_str());
        }
        if (PQsendQueryParams(server, text.c_str(), static_cast<int>(pointers.size()), nullptr,
                              pointers.data(), nullptr, nullptr, 0) != 1 ||
            PQsetSingleRowMode(server) != 1) {
            throw postgres::connection_error(server);
        }
    }

    ~postgres_rows() override
    {
        if (!is_over_) {
            std::array<char, 256> ignored{};
            PGcancel* const request = PQgetCancel(server_);
            PQcancel(request, ignored.data(), static_cast<int>(ignored.size()));
            PQfreeCancel(request);
            discard_results(server_);
        }
    }

    [[nodiscard]] bool next(text_row& row) override
    {
        if (is_over_) {
            return false;
        }
        const postgres::shared_result result(PQgetResult(server_), PQclear);
        if (PQresultStatus(result.get()) != PGRES_SINGLE_TUPLE) {
            discard_results(server_);
            is_over_ = true;
            require_success(server_, result.get());
            return false;
        }
        row.assign(static_cast<std::size_t>(PQnfields(result.get())), std::nullopt);
        texts_.resize(row.size());
        for (std::size_t column = 0; column != row.size(); ++column) {
            if (PQgetisnull(result.get(), 0, static_cast<int>(column)) == 0) {
                texts_[column] = unescaped_value(result.get(), static_cast<int>(column));
                row[column] = texts_[column];
            }
        }
        return true;
    }

private:
    static std::string unescaped_value(const PGresult* result, int column)
    {
        constexpr Oid jsonb_type = 3802;
        const std::string_view stored(PQgetvalue(result, 0, column),
                                      static_cast<std::size_t>(PQgetlength(result, 0, column)));
        return PQftype(result, column) == jsonb_type ? postgres::unescaped_json(stored)
                                                     : postgres::unescaped(stored);
    }

    PGconn* server_;
    std::vector<std::string> texts_; ///< what the current row views
    bool is_over_ = false;
};

/// Sends rows to a COPY statement, in its text format. None is stored unless `end` is called.
class copy_stream {
public:
    copy_stream(PGconn* server, const std::string& copy) : server_(server)
    {
        run_script(server, copy);
    }
    copy_stream(const copy_stream&) = delete;
    copy_stream& operator=(const copy_stream&) = delete;

    ~copy_stream()
    {
        if (!is_over_) {
            PQputCopyEnd(server_, "not complete");
            discard_results(server_);
        }
    }

    void add(const text_row& row)
    {
        constexpr std::size_t flush_size = 65536;
        for (const std::optional<std::string_view>& value : row) {
            if (value) {
                append(*value);
            } else {
                buffer_ += "\\N";
            }
            buffer_ += '\t';
        }
        buffer_.back() = '\n';
        if (buffer_.size() >= flush_size) {
            flush();
        }
    }

    void end()
    {
        flush();
        is_over_ = true;
        if (PQputCopyEnd(server_, nullptr) != 1) {
            throw postgres::connection_error(server_);
        }
        const postgres::shared_result result(PQgetResult(server_), PQclear);
        discard_results(server_);
        require_success(server_, result.get());
    }

private:
    void append(std::string_view value)
    {
        for (const char character : value) {
            switch (character) {
            case '\\':
                buffer_ += "\\\\";
                break;
            case '\n':
                buffer_ += "\\n";
                break;
            case '\r':
                buffer_ += "\\r";
                break;
            case '\t':
                buffer_ += "\\t";
                break;
            default:
                buffer_ += character;
            }
        }
    }

    void flush()
    {
        if (PQputCopyData(server_, buffer_.data(), static_cast<int>(buffer_.size())) != 1) {
            throw postgres::connection_error(server_);
        }
        buffer_.clear();
    }

    PGconn* server_;
    std::string buffer_;
    bool is_over_ = false;
};

class postgres_endpoint final : public endpoint {
public:
    postgres_endpoint(const std::string& connection_string, std::string schema);

    [[nodiscard]] std::string name() const override
    {
        return std::string("the database ") + PQdb(server_.get()) + " on " + PQhost(server_.get());
    }

    [[nodiscard]] std::unique_ptr<row_reader> read(std::string_view statement,
                                                   const parameter_values& values) override
    {
        return std::make_unique<postgres_rows>(server_.get(), std::string(statement), values);
    }

    [[nodiscard]] std::vector<std::string> transport_prefixes() override
    {
        return read_column(postgres::sql::transport::prefixes.text);
    }

    void create_tables(const std::vector<std::string>& prefixes) override;

    void upgrade_closed(const std::vector<std::string>& prefixes) override
    {
        create_tables(prefixes);
    }

    void refuse_claims(const std::string& reason) override;
    void close(const std::string& reason) override;
    void reopen() override;

    [[nodiscard]] std::size_t count(const copy_step& step) override
    {
        return std::stoull(read_value(fill(server_sql::count_rows, {{"<query>", step.read}})));
    }

    void write(const copy_step& step, row_reader& rows) override;

private:
    struct finisher {
        void operator()(PGconn* server) const noexcept { PQfinish(server); }
    };

    [[nodiscard]] postgres::installed_modules read_modules() const
    {
        return {run_query(server_.get(), postgres::sql::schema::versions.text), name()};
    }

    const std::string schema_;
    std::unique_ptr<PGconn, finisher> server_;
};

postgres_endpoint::postgres_endpoint(const std::string& connection_string, std::string schema)
    : endpoint(server_statements), schema_(std::move(schema))
{
    const std::array<const char*, 4> keywords{"dbname", "client_encoding",
                                              "fallback_application_name", nullptr};
    const std::array<const char*, 4> values{connection_string.c_str(), "UTF8", "skein", nullptr};
    server_.reset(PQconnectdbParams(keywords.data(), values.data(), 1));
    if (PQstatus(server_.get()) != CONNECTION_OK) {
        throw postgres::connection_error(server_.get());
    }
    PQsetNoticeReceiver(server_.get(), [](void*, const PGresult*) {}, nullptr);
    postgres::require_unicode(server_.get());
    execute(server_sql::configure);
    const postgres::schema_choice chosen = schema_.empty()
                                               ? schema_of_search_path(server_.get())
                                               : postgres::schema_choice{.name = schema_};
    if (!chosen.objection.empty()) {
        throw error(errc::invalid_argument, chosen.objection);
    }
    execute(server_sql::lock, {chosen.name});
    if (!chosen.name.empty()) {
        execute(server_sql::use_schema, {chosen.name});
    }
}

void postgres_endpoint::create_tables(const std::vector<std::string>& prefixes)
{
    // CREATE SCHEMA IF NOT EXISTS would need a privilege on the database, even if the schema
    // exists.
    const bool has_schema = !read_value(server_sql::current_schema).empty();
    for (const std::string& text : postgres::installation_prologue(has_schema ? "" : schema_)) {
        run_script(server_.get(), text);
    }
    const postgres::installed_modules installed = read_modules();
    std::vector<postgres::shared_module> modules = installed.outdated(postgres::find_schema_module);
    for (const postgres::shared_module& needed : postgres::schema_modules(prefixes)) {
        if (installed.state_of(*needed) == postgres::module_state::newer) {
            refuse_newer_schema();
        }
        modules.push_back(needed);
    }
    for (const std::string& text :
         postgres::installation_statements(installed.to_install(modules))) {
        run_script(server_.get(), text);
    }
}

void postgres_endpoint::refuse_claims(const std::string& reason)
{
    const std::string literal = quote_literal(reason);
    execute(server_sql::create_refusal);
    execute(server_sql::revoke_refusal);
    execute(fill(server_sql::refuse_job_claims, {{"<reason>", literal}}));
    for (const std::string& prefix : transport_prefixes()) {
        execute(
            fill(server_sql::refuse_message_claims, {{"<prefix>", prefix}, {"<reason>", literal}}));
    }
}

void postgres_endpoint::close(const std::string& reason)
{
    std::vector<std::string> tables = read_column(server_sql::list_tables);
    for (const std::string& prefix : transport_prefixes()) {
        tables.push_back(prefix + "_transport_groups");
        tables.push_back(prefix + "_transport_messages");
    }
    const std::string literal = quote_literal(reason);
    execute(server_sql::create_refusal);
    execute(server_sql::revoke_refusal);
    for (const std::string& table : tables) {
        execute(fill(server_sql::refuse_changes, {{"<table>", table}, {"<reason>", literal}}));
        execute(fill(server_sql::refuse_always, {{"<table>", table}}));
    }
    execute(server_sql::serve_watch_requests);
}

void postgres_endpoint::reopen()
{
    // This throws for a newer release, whose refusals may have other names.
    static_cast<void>(read_modules().state_of(*postgres::common_schema()));
    execute(server_sql::drop_refusals);
}

/// Stores texts as the engine's connections do: escaped.
void postgres_endpoint::write(const copy_step& step, row_reader& rows)
{
    copy_stream copy(server_.get(), step.write);
    std::vector<std::string> texts;
    for (text_row row; rows.next(row);) {
        texts.resize(row.size());
        for (std::size_t column = 0; column != row.size(); ++column) {
            if (!row[column]) {
                continue;
            }
            std::string& text = texts[column];
            text = postgres::escaped(*row[column]);
            row[column] = text;
        }
        copy.add(row);
    }
    copy.end();
}

} // namespace

std::unique_ptr<endpoint> open_postgres(const std::string& connection_string,
                                        const std::string& schema)
{
    return std::make_unique<postgres_endpoint>(connection_string, schema);
}

} // namespace skein::transfer
