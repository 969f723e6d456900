#include "sqlite/store/foreign_connection.hpp"

#include "sqlite/c_api/file_identity.hpp"
#include "sqlite/c_api/safe_checkpoints.hpp"
#include "sqlite/c_api/statement.hpp"
#include "sqlite/store/location.hpp"

#include <string>

namespace skein::sqlite::store {

void protect_foreign_connection(sqlite::connection target)
{
    const std::string file = database_file(target);
    if (!file.empty() && sqlite3_db_readonly(target.handle(), "main") != 1) {
        if (const std::string refusal = refusal_of_location(file); !refusal.empty()) {
            throw api_error(SQLITE_CANTOPEN, refusal);
        }
    }
    // Otherwise finished payloads would stay in free pages, and so in backups. FAST is a choice.
    if (query_integer(target, "PRAGMA main.secure_delete") == 0) {
        target.execute("PRAGMA main.secure_delete = ON");
    }
    make_checkpoints_safe(target);
}

} // namespace skein::sqlite::store
