#pragma once

#include <skein/skein.hpp>

#include <exception>
#include <iostream>
#include <utility>

namespace package_log {

/// On a server, the program keeps skein's tables in a schema of its own.
inline const skein::database_options database_options{.postgres = {.schema = "package_log"}};

/// On a server, the schema `package_log`: created here, and dropped at the end with the tables of
/// the ledger. SQLite needs no schema.
class scratch_schema {
public:
    explicit scratch_schema(skein::database db) : db_(std::move(db))
    {
        drop(); // a killed demo has left them
        execute("CREATE SCHEMA package_log");
    }

    scratch_schema(const scratch_schema&) = delete;
    scratch_schema& operator=(const scratch_schema&) = delete;

    ~scratch_schema()
    {
        try {
            drop();
        } catch (const std::exception& failure) {
            std::cerr << "package_log: its schema remains on the server: " << failure.what()
                      << '\n';
        }
    }

private:
    void drop() const
    {
        execute("DROP TABLE IF EXISTS package_log_signed_in, package_log_deliveries,"
                " package_log_processed, package_log_packages");
        execute("DROP SCHEMA IF EXISTS package_log CASCADE");
    }

    void execute(const char* statement) const
    {
        if (db_.engine() == skein::engine_kind::postgres) {
            skein::sync_wait(
                db_.transaction([&](skein::transaction& tx) { tx.execute(statement); }));
        }
    }

    const skein::database db_;
};

} // namespace package_log
