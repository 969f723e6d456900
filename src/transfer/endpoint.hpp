#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::transfer {

struct copy_step;

/// The columns of a row as texts; absent for NULL. Valid until the next row is read.
using text_row = std::vector<std::optional<std::string_view>>;

/// The values of a statement's parameters.
using parameter_values = std::vector<std::string>;

/// Reads rows one at a time, so that any number of them fits into memory.
class row_reader {
public:
    row_reader() = default;
    row_reader(const row_reader&) = delete;
    row_reader& operator=(const row_reader&) = delete;
    virtual ~row_reader() = default;

    /// Returns false at the end.
    [[nodiscard]] virtual bool next(text_row& row) = 0;
};

/// What an endpoint stores about the last transfer from or to it.
struct transfer_record {
    std::string id; ///< the same at both endpoints
    bool is_source = false;
    std::size_t moved = 0; ///< how many rows have arrived
    bool is_over = false;
};

/// The statements that `endpoint.sql` has for both engines.
struct endpoint_sql {
    std::string_view record_table;
    std::string_view begin;
    std::string_view find_table;
    std::string_view any_row;
    std::string_view create_record;
    std::string_view read_record;
    std::string_view clear_record;
    std::string_view insert_record;
    std::string_view drop_record;
    std::string_view count_leased_jobs;
    std::string_view count_leased_messages;
    std::string_view list_other_tables;
};

/// The source or the target of a transfer: a file or a server, on a blocking connection of its own.
/// Used by one thread. Throws `sqlite::api_error`, or `server_error` and `connection_error`.
class endpoint {
public:
    explicit endpoint(const endpoint_sql& statements) : sql_(statements) {}
    endpoint(const endpoint&) = delete;
    endpoint& operator=(const endpoint&) = delete;
    virtual ~endpoint() = default;

    /// For messages: "app.db", "the database app on localhost".
    [[nodiscard]] virtual std::string name() const = 0;

    /// Starts one statement. Nothing else can use a server's connection until its last row is read.
    [[nodiscard]] virtual std::unique_ptr<row_reader> read(std::string_view statement,
                                                           const parameter_values& values) = 0;

    [[nodiscard]] virtual std::vector<std::string> transport_prefixes() = 0;

    /// Creates or upgrades the tables that a plan needs. Needs a transaction.
    virtual void create_tables(const std::vector<std::string>& prefixes) = 0;

    /// Upgrades an endpoint that an older skein may have closed, so that its transfer can resume.
    /// Needs a transaction.
    virtual void upgrade_closed(const std::vector<std::string>& /*prefixes*/) {}

    /// After the commit, other programs fail with `reason` when they claim jobs or messages.
    virtual void refuse_claims(const std::string& reason) = 0;

    /// After the commit, other programs fail with `reason` when they change anything. On a server,
    /// this waits for their open transactions.
    virtual void close(const std::string& reason) = 0;

    /// Undoes `refuse_claims` and `close`.
    virtual void reopen() = 0;

    /// Counts the rows that a step reads here. Throws `errc::invalid_argument` if the target cannot
    /// store one of them.
    [[nodiscard]] virtual std::size_t count(const copy_step& step) = 0;

    /// Writes the rows of a step. Needs a transaction.
    virtual void write(const copy_step& step, row_reader& rows) = 0;

    /// Called after each commit.
    virtual void after_commit() noexcept {}

    void begin() { execute(sql_.begin); }

    /// Runs one statement, and ignores its rows.
    void execute(std::string_view statement, const parameter_values& values = {});

    /// The first column of each row; empty for NULL.
    [[nodiscard]] std::vector<std::string> read_column(std::string_view query,
                                                       const parameter_values& values = {});

    /// The first column of the only row; empty for NULL, and if there is no row.
    [[nodiscard]] std::string read_value(std::string_view query,
                                         const parameter_values& values = {});

    /// False also if the table does not exist.
    [[nodiscard]] bool has_rows(const std::string& table);

    /// The tables that belong to neither skein nor a transport.
    [[nodiscard]] std::vector<std::string> other_tables();

    /// How many jobs and messages workers hold.
    [[nodiscard]] std::int64_t count_leases(const std::vector<std::string>& prefixes);

    [[nodiscard]] std::optional<transfer_record> last_transfer();
    void record_transfer(const transfer_record& record);
    void forget_transfer() { execute(sql_.drop_record); }

protected:
    /// Throws `errc::schema_too_new`. A move copies only the columns that this version knows.
    [[noreturn]] void refuse_newer_schema() const;

private:
    [[nodiscard]] bool has_table(std::string_view table);

    const endpoint_sql& sql_;
};

/// Rolls back at the end of its scope, unless it was committed.
class endpoint_transaction {
public:
    explicit endpoint_transaction(endpoint& database) : database_(database) { database_.begin(); }
    endpoint_transaction(const endpoint_transaction&) = delete;
    endpoint_transaction& operator=(const endpoint_transaction&) = delete;
    ~endpoint_transaction();

    void commit();

private:
    endpoint& database_;
    bool is_committed_ = false;
};

/// Replaces the placeholders of a statement, such as `<table>`, which stand where SQL accepts no
/// parameter.
[[nodiscard]] std::string
fill(std::string_view text,
     std::initializer_list<std::pair<std::string_view, std::string_view>> placeholders);

[[nodiscard]] std::string quote_literal(std::string_view text);

} // namespace skein::transfer
