#include "transfer/sqlite_endpoint.hpp"

#include "core/error.hpp"
#include "core/names.hpp"
#include "platform/files.hpp"
#include "platform/paths.hpp"
#include "postgres/wire/call.hpp"
#include "postgres/wire/escaped_text.hpp"
#include "sqlite/c_api/connection.hpp"
#include "sqlite/c_api/statement.hpp"
#include "sqlite/engine/checkpoint_guard.hpp"
#include "sqlite/engine/open.hpp"
#include "sqlite/store/file_facts.hpp"
#include "sqlite/store/free_pages.hpp"
#include "sqlite/store/queue/dead_letters.hpp"
#include "sqlite/store/schema/file_tables.hpp"
#include "sqlite/store/transport/repair.hpp"
#include "transfer/plan.hpp"
#include "transfer/sql/sqlite/endpoint.hpp"

#include <skein/error.hpp>

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Exception.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <new>
#include <system_error>
#include <utility>

namespace skein::transfer {

namespace {

namespace store = sqlite::store;
namespace file_sql = sql::sqlite::endpoint;

constexpr endpoint_sql file_statements{.record_table = "_skein_transfer",
                                       .begin = file_sql::begin,
                                       .find_table = file_sql::find_table,
                                       .any_row = file_sql::any_row,
                                       .create_record = file_sql::create_record,
                                       .read_record = file_sql::read_record,
                                       .clear_record = file_sql::clear_record,
                                       .insert_record = file_sql::insert_record,
                                       .drop_record = file_sql::drop_record,
                                       .count_leased_jobs = file_sql::count_leased_jobs,
                                       .count_leased_messages = file_sql::count_leased_messages,
                                       .list_other_tables = file_sql::list_other_tables};

constexpr int busy_timeout_ms = 10'000;

/// The rows of a statement on a file.
class sqlite_rows final : public row_reader {
public:
    sqlite_rows(sqlite::connection file, std::string_view text, parameter_values values = {})
        : file_(file), values_(std::move(values))
    {
        sqlite3_stmt* prepared = nullptr;
        check(sqlite3_prepare_v2(file.handle(), text.data(), static_cast<int>(text.size()),
                                 &prepared, nullptr));
        statement_.reset(prepared);
        int position = 0;
        for (const std::string& value : values_) {
            check(sqlite3_bind_text(prepared, ++position, value.c_str(), -1, nullptr));
        }
    }

    [[nodiscard]] bool next(text_row& row) override
    {
        if (is_over_) {
            return false; // another step would run the statement again
        }
        const int code = sqlite3_step(statement_.get());
        if (code != SQLITE_ROW) {
            is_over_ = true;
            if (code != SQLITE_DONE) {
                throw file_.last_error();
            }
            return false;
        }
        row.resize(static_cast<std::size_t>(sqlite3_column_count(statement_.get())));
        numbers_.resize(row.size());
        for (std::size_t column = 0; column != row.size(); ++column) {
            row[column] = text(static_cast<int>(column));
        }
        return true;
    }

    [[nodiscard]] std::string column_name(std::size_t column) const
    {
        return sqlite3_column_name(statement_.get(), static_cast<int>(column));
    }

private:
    struct finalizer {
        void operator()(sqlite3_stmt* prepared) const noexcept { sqlite3_finalize(prepared); }
    };

    void check(int code) const
    {
        if (code != SQLITE_OK) {
            throw file_.last_error();
        }
    }

    [[nodiscard]] std::optional<std::string_view> text(int column)
    {
        const int type = sqlite3_column_type(statement_.get(), column);
        if (type == SQLITE_NULL) {
            return std::nullopt;
        }
        if (type == SQLITE_FLOAT) { // SQLite would round it to 15 digits
            auto& digits = numbers_[static_cast<std::size_t>(column)];
            const double number = sqlite3_column_double(statement_.get(), column);
            return std::string_view(
                digits.data(),
                std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr);
        }
        const auto* const bytes = sqlite3_column_text(statement_.get(), column);
        const auto size = static_cast<std::size_t>(sqlite3_column_bytes(statement_.get(), column));
        if (bytes == nullptr && size != 0) {
            throw std::bad_alloc();
        }
        return size == 0 ? std::string_view()
                         : std::string_view(reinterpret_cast<const char*>(bytes), size);
    }

    sqlite::connection file_;
    const parameter_values values_; ///< bound without a copy
    std::unique_ptr<sqlite3_stmt, finalizer> statement_;
    std::vector<std::array<char, 32>> numbers_; ///< what the current row views
    bool is_over_ = false;
};

std::unique_ptr<SQLite::Database> open_file(const std::filesystem::path& path, bool may_create)
{
    if (may_create) {
        platform::create_private_file(platform::to_utf8(path));
    }
    try {
        return std::make_unique<SQLite::Database>(
            platform::to_utf8(path),
            SQLite::OPEN_READWRITE | (may_create ? SQLite::OPEN_CREATE : 0), busy_timeout_ms);
    } catch (const SQLite::Exception& failure) {
        throw sqlite::api_error(failure.getErrorCode(), failure.getErrorStr());
    }
}

/// The columns of a step's COPY statement.
std::vector<std::string> columns_of(const copy_step& step)
{
    const std::size_t start = step.write.find('(') + 1;
    return absl::StrSplit(step.write.substr(start, step.write.find(')') - start),
                          absl::ByAnyChar(", \n"), absl::SkipEmpty());
}

/// The most bytes that each column of a step may take on a server. Other programs may have written
/// names to a file that the library would refuse. The columns called `key` need no such limit: an
/// event's key has none, and the queries of the other tables leave out long keys.
std::vector<std::size_t> length_limits(const copy_step& step)
{
    std::vector<std::size_t> limits;
    for (const std::string& column : columns_of(step)) {
        if (column == "group_id") {
            limits.push_back(core::max_group_bytes);
        } else if (column == "queue" || column == "name" || column == "topic" ||
                   column == "channel" || column.ends_with("_key")) {
            limits.push_back(core::max_name_bytes);
        } else {
            limits.push_back(postgres::max_text_bytes);
        }
    }
    return limits;
}

/// The function `skein_is_short_name` of source.sql. SQL cannot count the bytes that need escapes.
void is_short_name(sqlite3_context* context, int /*count*/, sqlite3_value** arguments) noexcept
{
    const auto* const bytes = reinterpret_cast<const char*>(sqlite3_value_text(arguments[0]));
    const auto size = static_cast<std::size_t>(sqlite3_value_bytes(arguments[0]));
    if (bytes == nullptr && size != 0) {
        sqlite3_result_error_nomem(context);
        return;
    }
    sqlite3_result_int(context,
                       core::counted_length({bytes, size}) <= core::max_name_bytes ? 1 : 0);
}

class sqlite_endpoint final : public endpoint {
public:
    sqlite_endpoint(std::filesystem::path path, bool is_new,
                    const postgres::transfer_options& options)
        : endpoint(file_statements), path_(std::move(path)), is_new_(is_new),
          database_(open_file(path_, is_new)), file_(database_->getHandle())
    {
        sqlite3_extended_result_codes(file_.handle(), 1);
        if (options.on_open) {
            options.on_open(*database_, connection_role::main);
        }
        database_->createFunction("skein_is_short_name", 1, true, nullptr, is_short_name);
        if (is_new) {
            sqlite::store::make_shrinkable_if_new(file_);
        }
        execute(file_sql::configure);
        // Other programs may write their own tables meanwhile, so SQLite's checkpoints are unsafe.
        if (sqlite::engine::journal_of(file_) == "wal") {
            execute(file_sql::stop_automatic_checkpoints);
            checkpoints_.emplace(file_, [this, on_open = options.on_open] {
                return sqlite::engine::open_secondary(path_, {.sqlite = {.on_open = on_open}},
                                                      connection_role::checkpoint);
            });
        }
    }

    ~sqlite_endpoint() override
    {
        checkpoints_.reset();
        database_.reset();
        std::error_code ignored;
        if (is_new_ && std::filesystem::file_size(path_, ignored) == 0) {
            std::filesystem::remove(path_, ignored);
        }
    }

    [[nodiscard]] std::string name() const override { return platform::to_utf8(path_); }

    [[nodiscard]] std::unique_ptr<row_reader> read(std::string_view statement,
                                                   const parameter_values& values) override
    {
        return std::make_unique<sqlite_rows>(file_, statement, values);
    }

    [[nodiscard]] std::vector<std::string> transport_prefixes() override
    {
        return store::transport_prefixes(file_);
    }

    void after_commit() noexcept override
    {
        try {
            if (checkpoints_) {
                checkpoints_->checkpoint(sqlite::engine::checkpoint_guard::mode::beside_writers);
            }
        } catch (...) { // NOLINT(bugprone-empty-catch): closing the file checkpoints it, too
        }
    }

    void create_tables(const std::vector<std::string>& prefixes) override;
    void upgrade_closed(const std::vector<std::string>& prefixes) override;
    void refuse_claims(const std::string& reason) override;
    void close(const std::string& reason) override;
    void reopen() override;
    [[nodiscard]] std::size_t count(const copy_step& step) override;
    void write(const copy_step& step, row_reader& rows) override;

private:
    void require_known_schemas(const std::vector<std::string>& prefixes);
    void renumber_dead_letters(sqlite::session& db);

    const std::filesystem::path path_;
    const bool is_new_;
    std::unique_ptr<SQLite::Database> database_;
    sqlite::connection file_;
    std::optional<sqlite::engine::checkpoint_guard> checkpoints_; ///< only with a write-ahead log
};

void sqlite_endpoint::require_known_schemas(const std::vector<std::string>& prefixes)
{
    store::file_tables tables(file_);
    const auto is_newer_transport = [&](const std::string& prefix) {
        return tables.plan(store::transport_schema(prefix)).has_newer_scripts;
    };
    if (tables.plan().has_newer_scripts || std::ranges::any_of(prefixes, is_newer_transport)) {
        refuse_newer_schema();
    }
}

void sqlite_endpoint::create_tables(const std::vector<std::string>& prefixes)
{
    require_known_schemas(prefixes);
    const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
    store::file_tables tables(file_);
    const auto upgraded = [&](const store::schema& target) -> sqlite::session& {
        tables.upgrade(target, now.time_since_epoch().count());
        return tables.to_write(target);
    };
    renumber_dead_letters(upgraded(store::main_schema()));
    for (const std::string& prefix : prefixes) {
        sqlite::session& db = upgraded(store::transport_schema(prefix));
        if (!is_new_) { // a new file gets its groups before their messages
            store::repair_transport(db);
        }
    }
}

/// A closed source would refuse an upgrade, so only the release that has closed it can resume.
void sqlite_endpoint::upgrade_closed(const std::vector<std::string>& prefixes)
{
    if (is_new_) {
        create_tables(prefixes);
    } else {
        require_known_schemas(prefixes);
    }
}

/// Another program may have enqueued a dead job again under its id, and kept the dead letter. On a
/// server both are in one table, so the dead letter needs a new id.
void sqlite_endpoint::renumber_dead_letters(sqlite::session& db)
{
    for (const std::string& id : read_column(file_sql::dead_letters_with_live_ids)) {
        store::resolve_id_collision(db, std::stoll(id));
    }
}

void sqlite_endpoint::refuse_claims(const std::string& reason)
{
    const std::string literal = quote_literal(reason);
    execute(fill(file_sql::refuse_job_claims, {{"<reason>", literal}}));
    for (const std::string& prefix : transport_prefixes()) {
        execute(
            fill(file_sql::refuse_message_claims, {{"<prefix>", prefix}, {"<reason>", literal}}));
    }
}

void sqlite_endpoint::close(const std::string& reason)
{
    if (is_new_) {
        return; // no other program knows its temporary name
    }
    std::vector<std::string> tables = read_column(file_sql::list_tables);
    for (const std::string& prefix : transport_prefixes()) {
        tables.push_back(prefix + "_transport_messages");
        tables.push_back(prefix + "_transport_groups");
    }
    const std::string literal = quote_literal(reason);
    for (const std::string& table : tables) {
        for (const char* const change : {"INSERT", "UPDATE", "DELETE"}) {
            execute(fill(file_sql::refuse_change,
                         {{"<table>", table}, {"<change>", change}, {"<reason>", literal}}));
        }
    }
}

void sqlite_endpoint::reopen()
{
    // This throws for a newer release, whose refusals may have other names.
    static_cast<void>(store::file_tables(file_).plan());
    for (const std::string& trigger : read_column(file_sql::list_refusals)) {
        execute(fill(file_sql::drop_refusal, {{"<trigger>", trigger}}));
    }
}

std::size_t sqlite_endpoint::count(const copy_step& step)
{
    const std::vector<std::size_t> limits = length_limits(step);
    sqlite_rows rows(file_, step.read);
    std::size_t row_count = 0;
    for (text_row row; rows.next(row); ++row_count) {
        for (std::size_t column = 0; column != row.size(); ++column) {
            if (row[column] && postgres::escaped_length(*row[column]) > limits[column]) {
                throw error(errc::invalid_argument,
                            name() + ": PostgreSQL stores at most " +
                                std::to_string(limits[column]) +
                                " bytes, and needs 4 for each NUL and each byte that is not UTF-8. "
                                "Change the " +
                                rows.column_name(column) + " of " +
                                core::storable_error_text(*row.front()) + " in " +
                                (step.label.empty() ? step.table : step.label) + ", or remove it");
            }
        }
    }
    return row_count;
}

void sqlite_endpoint::write(const copy_step& step, row_reader& rows)
{
    if (step.install_triggers) {
        step.install_triggers(file_);
    }
    sqlite::statement insert(file_, step.write);
    for (text_row row; rows.next(row);) {
        insert.run_with([&](const auto& bind_next) {
            for (const std::optional<std::string_view>& value : row) {
                bind_next(value);
            }
        });
    }
}

} // namespace

std::unique_ptr<endpoint> open_sqlite(const std::filesystem::path& path,
                                      const postgres::transfer_options& options)
{
    return std::make_unique<sqlite_endpoint>(path, false, options);
}

std::unique_ptr<endpoint> create_sqlite(const std::filesystem::path& path,
                                        const postgres::transfer_options& options)
{
    return std::make_unique<sqlite_endpoint>(path, true, options);
}

} // namespace skein::transfer
