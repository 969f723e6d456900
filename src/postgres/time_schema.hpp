#pragma once

#include <array>

namespace skein::postgres {

/// Functions that several parts need.
inline constexpr std::array time_statements{
    // The current second, unless the caller has a clock of its own.
    R"sql(
CREATE OR REPLACE FUNCTION skein_now(given DOUBLE PRECISION) RETURNS BIGINT
LANGUAGE sql AS $$
    SELECT floor(coalesce(given, extract(epoch FROM clock_timestamp())))::bigint
$$)sql",
    R"sql(
CREATE OR REPLACE FUNCTION skein_add(a BIGINT, b BIGINT) RETURNS BIGINT
LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE WHEN a > 9223372036854775807 - greatest(b, 0) THEN 9223372036854775807
        WHEN a < -9223372036854775808 - least(b, 0) THEN -9223372036854775808 ELSE a + b END
$$)sql",
};

} // namespace skein::postgres
