#pragma once

#include "sqlite/c_api/session.hpp"
#include "sqlite/store/schema/schema.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

// Compares the objects that the scripts of a schema declare with those that a file has.

namespace skein::sqlite::store {

struct column_definition {
    std::string name;
    std::string text; ///< its line in CREATE TABLE, without the comma
};

/// One statement of a script.
struct declaration {
    enum class kind {
        table,   ///< CREATE TABLE IF NOT EXISTS, with a line for each column
        index,   ///< CREATE INDEX IF NOT EXISTS
        trigger, ///< CREATE TRIGGER IF NOT EXISTS
        removal, ///< DROP … IF EXISTS
        repair,  ///< any other statement; it changes rows
    };

    /// Reads a statement whose prefix has been filled in.
    explicit declaration(std::string statement);

    /// The columns of a table.
    [[nodiscard]] std::vector<column_definition> columns() const;

    std::string text;
    kind type = kind::repair;
    std::string name; ///< of its table, index or trigger; empty for a repair
};

/// Returns the name that follows the first `keywords` in a statement; empty if there is none.
[[nodiscard]] std::string name_after(std::string_view statement, std::string_view keywords);

[[nodiscard]] std::vector<declaration> declarations_of(const script& source,
                                                       std::string_view table_prefix);

/// The tables, indexes, triggers and versions that a file has at one moment.
class catalog {
public:
    /// The catalog of an empty file.
    catalog() = default;

    /// Only reads the file. `db` must outlive the catalog.
    explicit catalog(session& db);

    /// Ignores case, as SQLite does.
    [[nodiscard]] bool has(std::string_view name) const;

    /// Whether the file has an index or a trigger as it is declared, apart from quotes, case,
    /// comments and white space. A tool that dumps and loads schemas may drop a DESC or a WHERE,
    /// and a claim would then sort the whole queue.
    [[nodiscard]] bool has_as_declared(const declaration& object) const;

    /// The declared columns that a table of the file lacks.
    [[nodiscard]] std::vector<column_definition> missing_columns(const declaration& table) const;

    [[nodiscard]] bool has_column(const std::string& table, std::string_view column) const;

    /// Makes the catalog describe the file as it will be after a statement of an upgrade. That lets
    /// a plan be made without a change of the file.
    void expect(const std::string& statement);

    /// Whether the object is only expected.
    [[nodiscard]] bool is_expected(std::string_view name) const;

    /// The version that `_skein_meta` records under this name, or 0.
    [[nodiscard]] std::int64_t version_of(const std::string& name) const;

    [[nodiscard]] const std::map<std::string, std::int64_t>& versions() const noexcept
    {
        return versions_;
    }

    /// The session that has read the file; null for the catalog of an empty file.
    [[nodiscard]] session* source() const noexcept { return db_; }

private:
    struct entry {
        std::string table; ///< in lower case; that of an index or a trigger, or its own name
        std::string definition;
        bool is_expected = false;
        std::vector<std::string> expected_columns = {}; ///< that a table will get
    };

    [[nodiscard]] std::vector<std::string> columns_of(const std::string& table) const;

    session* db_ = nullptr;
    std::map<std::string, entry> objects_; ///< by name in lower case
    std::map<std::string, std::int64_t> versions_;
};

} // namespace skein::sqlite::store
