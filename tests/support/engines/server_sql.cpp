#include "support/engines/server_sql.hpp"

#include <skein/postgres/execute.hpp>

#include <stdexcept>

namespace skein::support {

#ifdef SKEIN_TESTS_HAVE_POSTGRES

bool has_postgres_engine() noexcept
{
    return true;
}

std::size_t execute_on_server(transaction& tx, std::string_view sql)
{
    return postgres::execute(tx, sql).count();
}

#else

bool has_postgres_engine() noexcept
{
    return false;
}

std::size_t execute_on_server(transaction& /*tx*/, std::string_view /*sql*/)
{
    throw std::logic_error("this program was built without PostgreSQL");
}

#endif

} // namespace skein::support
