#pragma once

#include "sqlite/store/schema/file_tables.hpp"
#include "support/plain_connection.hpp"
#include "support/write_transaction.hpp"

#include <filesystem>
#include <type_traits>
#include <utility>

namespace skein::sqlite::store {

/// One connection to a file with the main schema.
class family_file {
public:
    explicit family_file(const std::filesystem::path& path) : file_(path)
    {
        file_.sql("PRAGMA journal_mode = wal");
        upgrade();
    }

    /// Runs `function` in a write transaction, as the runtime would run it.
    template <class Function>
    auto write(Function&& function)
    {
        if constexpr (std::is_void_v<decltype(function())>) {
            support::in_write_transaction(file_, [&] {
                function();
                return true;
            });
        } else {
            return support::in_write_transaction(file_, std::forward<Function>(function));
        }
    }

    /// Creates or repairs the tables.
    void upgrade()
    {
        write([&] { file_tables(connection()).upgrade(main_schema(), 0); });
    }

    [[nodiscard]] const support::plain_connection& file() const noexcept { return file_; }
    [[nodiscard]] sqlite::connection connection() const noexcept
    {
        return sqlite::connection(file_.handle());
    }

private:
    support::plain_connection file_;
};

} // namespace skein::sqlite::store
