#pragma once

#include <libpq-fe.h>

#include <string>

namespace skein::postgres {

/// Returns a connection string if libpq can parse it and would not misread part of a password.
/// Otherwise throws `errc::invalid_argument`; libpq's own errors would quote the password.
[[nodiscard]] std::string checked_connection(std::string text);

/// Throws `errc::invalid_argument` if libpq has refused the value of a setting, which no further
/// try can cure. The value may come from the environment, too.
void require_valid_settings(const PGconn* started);

} // namespace skein::postgres
