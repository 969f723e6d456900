#pragma once

#include "sqlite/store/schema/file_tables.hpp"

#include <skein/clock.hpp>

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <typeindex>
#include <typeinfo>
#include <utility>

namespace skein::sqlite::engine {

/// Something in the database that waiters wait on, such as a queue. Used on the strand only.
class wait_source {
public:
    wait_source() = default;
    wait_source(const wait_source&) = delete;
    wait_source& operator=(const wait_source&) = delete;
    virtual ~wait_source() = default;

    /// The first time after `since` at which something may become claimable without a commit, such
    /// as the end of a delay. It may already have passed. Must not write.
    [[nodiscard]] virtual std::optional<clock::wall_time> next_due(store::file_tables& /*file*/,
                                                                   clock::wall_time /*since*/)
    {
        return std::nullopt;
    }

    /// Whether a change of `changed` also changes this source.
    [[nodiscard]] virtual bool changes_with(const wait_source& changed) const noexcept
    {
        return this == &changed;
    }
};

/// An object that holds prepared statements. Used only on the thread of their connection.
class statement_cache {
public:
    statement_cache() = default;
    statement_cache(const statement_cache&) = delete;
    statement_cache& operator=(const statement_cache&) = delete;
    virtual ~statement_cache() = default;

    /// Finalizes the statements. Called before the connection closes.
    virtual void disconnect() noexcept = 0;
};

/// The statement caches and wait sources of one connection, by type and name. All handles of a
/// database share them, while the engine need not know their types. Safe from any thread.
class object_registry {
public:
    /// Returns the statement cache with this name, and constructs it from the arguments if there is
    /// none. The registry keeps it until the database closes, because only the connection's thread
    /// may finalize its statements.
    template <class Cache, class... Arguments>
    std::shared_ptr<Cache> get_named(const std::string& name, const Arguments&... arguments)
    {
        const std::lock_guard lock(mutex_);
        auto entry = caches_.find(key_of<Cache>(name));
        if (entry == caches_.end()) {
            entry =
                caches_.emplace(key_of<Cache>(name), std::make_shared<Cache>(arguments...)).first;
        }
        return std::static_pointer_cast<Cache>(entry->second);
    }

    /// Like `get_named`, for a type of which a connection has only one cache.
    template <class Cache, class... Arguments>
    std::shared_ptr<Cache> get(const Arguments&... arguments)
    {
        return get_named<Cache>({}, arguments...);
    }

    /// Returns the wait source with this name, and constructs it from the arguments if there is
    /// none. It lives only while it is in use, because a program may use any number of names.
    template <class Source, class... Arguments>
    std::shared_ptr<Source> share(const std::string& name, const Arguments&... arguments)
    {
        const std::lock_guard lock(mutex_);
        std::weak_ptr<wait_source>& slot = sources_[key_of<Source>(name)];
        std::shared_ptr<wait_source> source = slot.lock();
        if (!source) {
            source = std::make_shared<Source>(arguments...);
            slot = source;
            prune_unused();
        }
        return std::static_pointer_cast<Source>(source);
    }

    /// Returns the wait source with this name, or null if it is not in use.
    template <class Source>
    [[nodiscard]] std::shared_ptr<Source> find(const std::string& name) const
    {
        const std::lock_guard lock(mutex_);
        const auto entry = sources_.find(key_of<Source>(name));
        return entry == sources_.end() ? nullptr
                                       : std::static_pointer_cast<Source>(entry->second.lock());
    }

    [[nodiscard]] std::size_t size() const
    {
        const std::lock_guard lock(mutex_);
        return caches_.size() + sources_.size();
    }

    /// Call it on the connection's thread, before the connection closes.
    void disconnect_all() noexcept
    {
        const std::lock_guard lock(mutex_);
        for (const auto& [name, cache] : caches_) {
            cache->disconnect();
        }
    }

private:
    using key = std::pair<std::type_index, std::string>;

    template <class Type>
    static key key_of(const std::string& name)
    {
        return {typeid(Type), name};
    }

    static constexpr std::size_t min_prune_size = 64;

    /// Scans the entries only when their number has doubled, so that adding one takes amortized
    /// constant time.
    void prune_unused()
    {
        if (sources_.size() >= prune_size_) {
            std::erase_if(sources_, [](const auto& entry) { return entry.second.expired(); });
            prune_size_ = std::max(min_prune_size, 2 * sources_.size());
        }
    }

    mutable std::mutex mutex_;
    std::map<key, std::shared_ptr<statement_cache>> caches_;
    std::map<key, std::weak_ptr<wait_source>> sources_;
    std::size_t prune_size_ = min_prune_size;
};

} // namespace skein::sqlite::engine
