#include "backend/job.hpp"

#include "core/format.hpp"
#include "runtime/engine.hpp"

#include <skein/error.hpp>

#include <nlohmann/json.hpp>

#include <limits>

namespace skein::backend {

namespace {

using nlohmann::json;

bool is_int64(const json& part)
{
    return part.is_number_integer() &&
           (!part.is_number_unsigned() ||
            part <= std::uint64_t{std::numeric_limits<std::int64_t>::max()});
}

bool is_cursor(const json& parts)
{
    return parts.is_array() && parts.size() == 5 && is_int64(parts[0]) && is_int64(parts[1]) &&
           is_int64(parts[2]) && parts[3].is_number() && parts[4].is_number_unsigned() &&
           parts[4] <= static_cast<unsigned>(job_state::other);
}

} // namespace

std::string job_cursor::text() const
{
    return json::array({priority, time, id, fraction, static_cast<int>(state)}).dump();
}

std::optional<job_cursor> job_cursor::from(const std::optional<std::string_view>& after)
{
    if (!after) {
        return std::nullopt;
    }
    const json parts = json::parse(*after, nullptr, false);
    if (!is_cursor(parts)) {
        throw error(errc::invalid_argument,
                    "after: must be the cursor of a page, or of one of its jobs");
    }
    return job_cursor{.priority = parts[0],
                      .time = parts[1],
                      .id = parts[2],
                      .fraction = parts[3],
                      .state = static_cast<job_state>(parts[4].get<int>())};
}

error key_taken_error(const runtime::engine& database, std::int64_t letter, std::int64_t holder)
{
    return {errc::key_taken,
            core::format("{}: job {} holds the unique key of the dead letter {}, and the two must "
                         "not run together; redrive it once that job has ended",
                         database.name(), holder, letter)};
}

} // namespace skein::backend
