#pragma once

#include "postgres/engine/batch.hpp"
#include "postgres/engine/call_plan.hpp"
#include "postgres/engine/renewal_command.hpp"

#include <memory>
#include <vector>

namespace skein::postgres {

/// Keeps leases from lapsing only because their heartbeats could not reach the server; see
/// `runtime::lease_grace`. Used on the strand.
class lease_protection {
public:
    /// `engine` must outlive this object.
    explicit lease_protection(server_engine& engine) noexcept : engine_(engine) {}

    /// Whether any lease must be extended before other calls may run.
    [[nodiscard]] bool is_due();

    /// Puts the calls that extend those leases at the front of a batch. Only the calls within one
    /// batch run in order, so every batch gets them, until one has committed them.
    void put_first(batch& groups);

    /// Learns from the server's answers whether heartbeats could have got through. The two times
    /// say when the calls were sent, by the database's clock and by the machine's.
    void note_answers(const batch& groups, const call_plan& plan,
                      const std::vector<outcome>& outcomes, runtime::steady_time started_at,
                      real_time really_started_at) noexcept;

private:
    void put_heartbeats_first(batch& groups);
    [[nodiscard]] std::vector<std::shared_ptr<renewal_command>> due_renewals();
    void put_renewals_first(batch& groups);

    server_engine& engine_;
};

} // namespace skein::postgres
