#include "simulation/records.hpp"

#include <algorithm>
#include <ranges>

namespace skein::simulation {

bool item_record::had_impaired_holder(const process* holder) const
{
    return std::ranges::any_of(claims, [&](const claim& past) {
        return (holder == nullptr ? !past.has_outcome : past.holder == holder) &&
               past.holder->was_impaired_since(past.at);
    });
}

bool item_record::has_safe_lease() const
{
    return is_held && !claims.back().holder->was_impaired_since(claims.back().at);
}

item_record::claim* item_record::claim_of(const process& holder)
{
    const auto latest_first = claims | std::views::reverse;
    const auto own = std::ranges::find(latest_first, &holder, &claim::holder);
    return own == latest_first.end() ? nullptr : &*own;
}

std::int64_t item_record::next_attempt() const
{
    return 1 + retries + lost_claims + (is_held ? 1 : 0);
}

bool item_record::is_suspect() const
{
    return (lost_claims != 0 || is_held) && next_attempt() == order.max_attempts;
}

bool item_record::may_be_suspect() const
{
    return is_suspect() || (is_held && next_attempt() - doubtful_attempts() == order.max_attempts);
}

void item_record::reset_attempts()
{
    retries = lost_claims = doubtful_retries = doubtful_lost_claims = 0;
}

void item_record::doubt_attempts()
{
    doubtful_retries = retries;
    doubtful_lost_claims = lost_claims;
}

void item_record::resolve_doubt(bool were_reset)
{
    if (were_reset) {
        retries -= doubtful_retries;
        lost_claims -= doubtful_lost_claims;
    }
    doubtful_retries = doubtful_lost_claims = 0;
}

std::string name_of_job(std::int64_t id)
{
    return "job " + std::to_string(id);
}

std::string name_of_message(std::int64_t seq)
{
    return "message " + std::to_string(seq);
}

} // namespace skein::simulation
