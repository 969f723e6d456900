#pragma once

#include "runtime/lease_grace.hpp"
#include "sqlite/engine/batch.hpp"
#include "sqlite/store/schema/schema.hpp"

#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace skein::sqlite::engine {

/// Runs the renewals that `runtime::lease_grace` asks for. Each schema is one kind of lease.
class lease_renewer {
public:
    /// Includes the messages of a transport from now on. Safe from any thread.
    void add_transport(const store::schema& transport);

    /// The main schema, and those of the transports. They live as long as this object.
    [[nodiscard]] std::vector<const store::schema*> schemas() const;

    /// Renews the leases of one schema, unless the file lacks its current tables. `target` and
    /// `grace` must outlive the batch.
    static void renew(const store::schema& target, const runtime::lease_renewal& renewal,
                      runtime::lease_grace& grace, batch& batch);

private:
    mutable std::mutex mutex_;
    std::map<std::string, store::schema> transports_; ///< by the name of their record
};

} // namespace skein::sqlite::engine
