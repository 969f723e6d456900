#pragma once

#include "sqlite/store/schema/file_tables.hpp"
#include "support/common_values.hpp"
#include "support/plain_connection.hpp"
#include "support/temporary_directory.hpp"

#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <thread>
#include <vector>

namespace skein::sqlite::store {

/// An empty file. Each function acts as a program that has just opened the file.
class schema_fixture : public ::testing::Test {
protected:
    static void upgrade(const support::plain_connection& file, const schema& target = main_schema())
    {
        file_tables tables{sqlite::connection(file.handle())};
        file.sql("BEGIN IMMEDIATE");
        tables.upgrade(target, store_values::now);
        file.sql("COMMIT");
    }

    /// Eight programs upgrade the file at once.
    void upgrade_together(const schema& target = main_schema()) const
    {
        std::vector<std::thread> programs;
        while (programs.size() != 8) {
            programs.emplace_back([&] { upgrade(support::plain_connection(path_), target); });
        }
        for (std::thread& program : programs) {
            program.join();
        }
    }

    [[nodiscard]] bool is_current(const schema& target = main_schema()) const
    {
        return file_tables(connection()).is_current(target);
    }

    [[nodiscard]] std::vector<std::string> definitions() const
    {
        return file_.sql("SELECT type, name, sql FROM sqlite_schema ORDER BY name");
    }

    /// The name, type, NOT NULL, default and place in the primary key of each column.
    [[nodiscard]] std::vector<std::string> columns(const std::string& table) const
    {
        return file_.sql("SELECT name, type, \"notnull\", dflt_value, pk FROM pragma_table_info('" +
                         table + "')");
    }

    [[nodiscard]] sqlite::connection connection() const
    {
        return sqlite::connection(file_.handle());
    }

    support::temporary_directory directory_;
    std::filesystem::path path_ = directory_ / "test.db";
    support::plain_connection file_{path_};
};

} // namespace skein::sqlite::store
