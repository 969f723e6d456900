#include "postgres/engine/connection_pool.hpp"

#include <tuple>

namespace skein::postgres {

std::size_t connection_pool::room_for(batch_role role) const noexcept
{
    std::size_t running = 0;
    std::size_t running_for_leases = 0;
    for (const slot& entry : slots_) {
        running += entry.role ? 1U : 0U;
        running_for_leases += entry.role == batch_role::leases ? 1U : 0U;
    }
    const std::size_t limit = limit_.get();
    const bool must_leave_one = role != batch_role::leases && running_for_leases == 0 && limit > 1;
    if (role == batch_role::blocked && is_running(role)) {
        return 0;
    }
    return limit - std::min(limit, running + (must_leave_one ? 1 : 0));
}

/// A session must plan dozens of statements for its first claim, which takes as long as twenty
/// later ones. So polls keep to the connections that have polled, and other batches avoid those.
shared_connection connection_pool::take(const pending_batch& pending, const connector& source,
                                        const asio::any_io_executor& strand)
{
    const bool has_polls = std::ranges::any_of(
        pending.groups, [](const call_group& group) { return !group.waiters.empty(); });
    auto chosen = std::ranges::min_element(slots_, {}, [has_polls](const slot& entry) {
        return std::tuple(entry.role.has_value(), !entry.link->is_open(),
                          entry.has_polled != has_polls);
    });
    if (chosen == slots_.end() || chosen->role) {
        chosen =
            slots_.insert(slots_.end(), {source.make(strand, session::internal), pending.role});
    }
    chosen->role = pending.role;
    chosen->has_polled = has_polls || (chosen->has_polled && chosen->link->is_open());
    return chosen->link;
}

void connection_pool::give_back(const shared_connection& link) noexcept
{
    const auto entry = std::ranges::find(slots_, link, &slot::link);
    if (entry != slots_.end()) {
        entry->role.reset();
    }
}

bool connection_pool::shrink() noexcept
{
    const auto open_count = static_cast<std::size_t>(
        std::ranges::count_if(slots_, [](const slot& entry) { return entry.link->is_open(); }));
    limit_.reduce_to(open_count);
    return open_count != 0;
}

void connection_pool::close_idle() noexcept
{
    for (const slot& entry : slots_) {
        if (!entry.role) {
            entry.link->close();
        }
    }
}

void connection_pool::clear() noexcept
{
    for (const slot& entry : slots_) {
        entry.link->close();
    }
    slots_.clear();
}

bool connection_pool::is_running(batch_role role) const noexcept
{
    return std::ranges::any_of(slots_, [role](const slot& entry) { return entry.role == role; });
}

bool connection_pool::has_process(int process) const noexcept
{
    return std::ranges::any_of(
        slots_, [process](const slot& entry) { return entry.link->server_process() == process; });
}

} // namespace skein::postgres
