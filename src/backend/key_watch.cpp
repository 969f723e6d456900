#include "backend/key_watch.hpp"

#include "backend/local_state.hpp"
#include "runtime/await.hpp"
#include "runtime/errors.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <cstddef>
#include <exception>
#include <map>
#include <new>
#include <utility>

namespace skein::backend {

namespace {

// Their queries cost about as much as the search for keys.
constexpr std::size_t few_keyed_claims = 8;

class key_watch;

/// The wait of one claim.
class key_wait final : public runtime::composed_operation,
                       public std::enable_shared_from_this<key_wait> {
public:
    key_wait(std::shared_ptr<const transport> source, std::vector<std::string> routing_keys,
             runtime::timeout timeout)
        : keys(std::move(routing_keys)), source_(std::move(source)), timeout_(timeout)
    {
    }

    void begin() override;
    void withdraw() override { end(runtime::cancelled_failure()); }
    void end(std::exception_ptr failure = nullptr) noexcept;

    const std::vector<std::string> keys;

private:
    const std::shared_ptr<const transport> source_;
    const runtime::timeout timeout_;
    std::weak_ptr<key_watch> watch_;
    std::weak_ptr<runtime::operation> pause_; ///< until the timeout
};

/// The claims of one database object that wait for routing keys of one transport. Used on the
/// strand only. Its search keeps it alive.
class key_watch : public std::enable_shared_from_this<key_watch> {
public:
    explicit key_watch(std::shared_ptr<const transport> source) : source_(std::move(source)) {}

    key_watch(const key_watch&) = delete;
    key_watch& operator=(const key_watch&) = delete;

    /// Claims are left only if the context of the strand has ended.
    ~key_watch()
    {
        if (!engine().is_forked_child()) {
            end_all();
        }
    }

    [[nodiscard]] static std::shared_ptr<key_watch>
    of(const std::shared_ptr<const transport>& source)
    {
        line_directory& watches = local_state::of(*source->engine()).key_watches;
        auto watch = std::static_pointer_cast<key_watch>(watches.find(source->prefix()));
        if (watch == nullptr) {
            watch = std::make_shared<key_watch>(source);
            watches.add(source->prefix(), watch);
        }
        return watch;
    }

    void join(const std::shared_ptr<key_wait>& wait)
    {
        for (const std::string& key : wait->keys) {
            keys_->insert(key);
            waits_.emplace(key, wait);
        }
        if (search_) {
            engine().cancel(search_); // it may have passed over work for these keys
        } else {
            search();
        }
    }

    void leave(const key_wait& wait) noexcept
    {
        for (const std::string& key : wait.keys) {
            const auto [first, last] = waits_.equal_range(key);
            const auto own = std::find_if(
                first, last, [&](const auto& entry) { return entry.second.get() == &wait; });
            if (own != last) {
                waits_.erase(own);
            }
            if (!waits_.contains(key)) {
                keys_->erase(key);
            }
        }
        if (waits_.empty() && search_) {
            engine().cancel(search_);
        }
    }

private:
    [[nodiscard]] runtime::engine& engine() const noexcept { return *source_->engine(); }

    void search()
    {
        const runtime::request<std::vector<std::string>> next = source_->next_keys_with_work(keys_);
        runtime::perform(engine(), engine().strand(), next.op,
                         [self = shared_from_this(), next](const std::exception_ptr& failure) {
                             if (!self->engine().is_forked_child()) {
                                 self->on_searched(failure, *next.result);
                             }
                         });
        search_ = next.op;
    }

    void on_searched(const std::exception_ptr& failure,
                     const std::vector<std::string>& found) noexcept
    {
        search_.reset();
        if ((failure && !is_cancellation(failure)) || !engine().strand()) {
            end_all();
        }
        for (const std::string& key : found) {
            while (waits_.contains(key)) {
                waits_.lower_bound(key)->second->end();
            }
        }
        try {
            if (!waits_.empty()) {
                search();
            }
        } catch (const std::bad_alloc&) {
            end_all();
        }
    }

    void end_all() noexcept
    {
        for (const auto& [key, wait] : std::exchange(waits_, {})) {
            wait->end();
        }
    }

    const std::shared_ptr<const transport> source_;
    const std::shared_ptr<routing_key_set> keys_ = std::make_shared<routing_key_set>();
    std::multimap<std::string, std::shared_ptr<key_wait>> waits_; ///< in order of arrival
    std::shared_ptr<runtime::operation> search_;
};

void key_wait::begin()
{
    runtime::engine& engine = *source_->engine();
    try {
        if (timeout_.limit) {
            const std::shared_ptr<runtime::operation> pause = engine.make_pause(timeout_);
            engine.when_done(
                *pause, [self = shared_from_this()](const std::exception_ptr&) { self->end(); });
            pause_ = pause;
            engine.submit(pause);
        }
        const std::shared_ptr<key_watch> watch = key_watch::of(source_);
        watch_ = watch;
        watch->join(shared_from_this());
    } catch (const std::bad_alloc&) {
        end(std::current_exception());
    }
}

void key_wait::end(std::exception_ptr failure) noexcept
{
    const std::shared_ptr<key_wait> self = shared_from_this(); // the watch may be its last owner
    if (const std::shared_ptr<key_watch> watch = std::exchange(watch_, {}).lock()) {
        watch->leave(*this);
    }
    runtime::cancel_operation{source_->engine(), std::exchange(pause_, {})}();
    complete(std::move(failure));
}

} // namespace

keyed_claim::keyed_claim(const runtime::engine& database) noexcept
    : database_(database),
      is_among_few_(local_state::of(database).keyed_claims.fetch_add(1) < few_keyed_claims)
{
}

keyed_claim::~keyed_claim()
{
    --local_state::of(database_).keyed_claims;
}

std::shared_ptr<runtime::operation> make_key_wait(std::shared_ptr<const transport> source,
                                                  std::vector<std::string> keys,
                                                  runtime::timeout timeout)
{
    return std::make_shared<key_wait>(std::move(source), std::move(keys), timeout);
}

} // namespace skein::backend
