#pragma once

#include <skein/asio.hpp>
#include <skein/blocking.hpp>
#include <skein/detail/handler.hpp>
#include <skein/export.hpp>
#include <skein/job.hpp>
#include <skein/message.hpp>
#include <skein/rate_limit.hpp>

#include <concepts>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace skein::detail {

/// Returns with a permit for this job or message, or throws a `snooze` that makes it wait for one.
[[nodiscard]] SKEIN_EXPORT asio::awaitable<void>
await_turn(const rate_limit& limit, const std::optional<std::string>& key, const job& held);
[[nodiscard]] SKEIN_EXPORT asio::awaitable<void>
await_turn(const rate_limit& limit, const std::optional<std::string>& key, const message& held);

/// Stands for the key of a limit that all jobs share.
struct no_limit_key {};

/// Adapts a pointer to a data member or to a member function.
template <class Owner, class Member>
auto limit_key_function(Member Owner::* member)
{
    static_assert(std::is_invocable_v<decltype(member), Owner&>,
                  "a member function that is the key of skein::throttled takes no arguments");
    return [member](Owner& owner) -> decltype(auto) { return std::invoke(member, owner); };
}
template <class Key>
Key limit_key_function(Key key)
{
    return key;
}

template <class Parameter>
inline constexpr bool is_payload_list = false;
template <class... Payloads>
inline constexpr bool is_payload_list<payload_list<Payloads...>> = true;

/// Whether a function with this last parameter expects payloads of particular types.
template <class Parameter>
concept typed_payload = !std::is_void_v<Parameter> && !std::same_as<Parameter, job> &&
                        !std::same_as<Parameter, message> && !raw_text<Parameter>;

/// Decodes the payload for a key function. `Payload` is what the handler takes. It is decoded even
/// if the key takes a base of it, since only the whole type knows its kind and its codec.
template <class Payload, class Key, class Held>
auto payload_for_key(Held& held, payload_part part)
{
    using parameter = typename payload_type_of<Key>::type;
    if constexpr (!typed_payload<parameter> || !typed_payload<Payload>) {
        return payload_for<Key>(held, part);
    } else {
        static_assert(!is_payload_list<Payload>,
                      "a key of one payload type does not fit handlers of several kinds: write "
                      "skein::handlers(skein::throttled(limit, key, handler), ...)");
        static_assert(is_payload_list<Payload> || std::same_as<Payload, parameter> ||
                          std::derived_from<Payload, parameter>,
                      "the key of skein::throttled is for another type than the handler's payload");
        return decoded<Payload>(part ? *part : held.payload());
    }
}

template <class Payload, class Held, class Key>
std::optional<std::string> limit_key_of(Key& key, Held& held, payload_part part)
{
    if constexpr (std::same_as<Key, no_limit_key>) {
        return std::nullopt;
    } else {
        static_assert(std::same_as<Held, job> || std::same_as<Held, message>,
                      "a batch takes one permit for all of its jobs, so it has no key");
        static_assert(has_signature<Key>,
                      "the key of skein::throttled is a member of the payload (&T::host), or "
                      "a function whose parameter types are written out instead of auto");
        static_assert(form_of<Held, Key>::are_accepted,
                      "the key function of skein::throttled takes the job (job&), its payload "
                      "(T), or both (job&, T); one for a transport takes message& instead of job&");
        static_assert(std::convertible_to<typename signature<Key>::result, std::string_view>,
                      "the key of skein::throttled must be a string: use std::to_string(number)");
        auto value = payload_for_key<Payload, Key>(held, part);
        return std::string(std::string_view(invoke_handler(key, held, value, std::stop_token())));
    }
}

template <class Held, class Key>
struct throttle {
    rate_limit limit;
    Key key;
    raw_handler<Held> inner;
};

template <class Payload, class Held, class Key>
asio::awaitable<handled> call_throttled(std::shared_ptr<throttle<Held, Key>> shared,
                                        // NOLINTNEXTLINE(*-avoid-reference-coroutine-parameters)
                                        Held& held, payload_part part)
{
    co_await await_turn(shared->limit, limit_key_of<Payload>(shared->key, held, part), held);
    co_return co_await shared->inner(held, part);
}

template <class Key, class Handler>
class throttled_handler : public composed_handler {
public:
    using payload_type = typename payload_type_of<Handler>::type;

    throttled_handler(rate_limit limit, Key key, Handler handler)
        : limit_(std::move(limit)), key_(std::move(key)), handler_(std::move(handler))
    {
    }

    [[nodiscard]] std::vector<std::string> kind_names() const { return kind_names_of(handler_); }

    void list_limits(std::vector<rate_limit>& limits) const
    {
        limits.push_back(limit_);
        list_limits_of(handler_, limits);
    }

    template <class Held>
    raw_handler<Held> into_raw([[maybe_unused]] std::vector<start_gate<Held>> gates = {}) &&
    {
        auto key = limit_key_function(std::move(key_));
        static_assert(takes_gates<Handler> || !contains_blocking<Handler>,
                      "a permit would be stale once a plain function has its thread, so "
                      "skein::throttled goes directly around skein::blocking; put skein::around "
                      "and skein::handlers outside both");
        if constexpr (takes_gates<Handler>) {
            auto shared_key = std::make_shared<decltype(key)>(std::move(key));
            gates.push_back([limit = std::move(limit_), shared_key](Held& held, payload_part part) {
                return await_turn(limit, limit_key_of<payload_type>(*shared_key, held, part), held);
            });
            return std::move(handler_).template into_raw<Held>(std::move(gates));
        } else {
            using state = throttle<Held, decltype(key)>;
            auto shared = std::make_shared<state>(state{
                std::move(limit_), std::move(key), make_raw<Held, Handler>(std::move(handler_))});
            return [shared](Held& held, payload_part part) {
                return call_throttled<payload_type>(shared, held, part);
            };
        }
    }

private:
    rate_limit limit_;
    Key key_;
    Handler handler_;
};

template <class Key, class Handler>
inline constexpr bool takes_gates<throttled_handler<Key, Handler>> = takes_gates<Handler>;

} // namespace skein::detail

namespace skein::inline v1_0 {

/// Makes a handler that is called only with a permit of a rate limit. This example sends at most
/// one request every two seconds for each host, across all processes:
///
///     const skein::rate_limit hosts = db.rate_limit("hosts", skein::paced(1, 2s));
///     co_await skein::run(requests, skein::throttled(hosts, &request::host, send));
///
/// `limit`: what is allowed for each key. The key "a.org" of the limit "hosts" uses the permits of
/// the limit "hosts/a.org" with the same options.
/// `key`: a data member or member function of the handler's payload, or a plain function that takes
/// the job, that payload, or both. It yields a string. It is copied, and may be called several
/// times for one job, from several threads. If it throws, the job fails.
/// `handler`: whatever `run` takes. Each call needs a permit, also when a job resumes after a wait.
/// Returns: a handler for `run`, `testing::drain`, `handlers` or `around`.
///
/// For a rate that operators can change while workers run, see `queue::replace_settings`.
///
/// **Waiting.** A job without a permit is held in its queue, in the *waiting list* of its limit and
/// key; see `job_info::holds`. So it has no lease, no slot in a worker, and no place in its
/// concurrency key. It uses no attempt and no time limit, and delays no other key. The claims of
/// workers release the jobs of a list as fast as the limit allows. Cancelled jobs leave no gaps.
///
/// **The limit always holds**, because a job that is released still has to take its permit. It
/// waits in its slot for up to 50 ms, and otherwise returns to its place in the list. While workers
/// keep up, a job is claimed twice, however long the backlog. Without a burst, each delay in taking
/// a permit is lost, which lowers the rate. So allow a burst if the limit is above about ten a
/// second: `paced(100, 1s, 10)`.
///
/// **The order** of a list is that of the claims: a new job goes behind those that wait, whatever
/// its priority. So does each further attempt, and a job that a stopping worker gives back. Each
/// queue has lists of its own, which compete for the permits of a limit that they share.
///
/// **A new rate** applies as soon as a worker starts with it, also to the jobs that wait. While
/// workers with the earlier rate still run, each rate has permits of its own, and those workers can
/// slow a list down for up to 30 seconds at a time.
///
/// **A message** without a permit is parked with its group, and uses no attempt either. Groups that
/// share a key take turns within each run, but a new message may overtake them. No group is parked
/// for more than a minute, so a group that waits longer is claimed once or twice a minute.
///
/// **A plain function** takes its permit once it has a thread, so that a busy pool cannot make the
/// calls start in bursts. For that, `throttled` goes directly around `blocking`, and no database
/// should run on the executor that you pass to `blocking`. If the database of the jobs does run on
/// that executor, each job takes its permit first, and then waits for one of the executor's
/// threads.
///
/// **Middleware** outside `throttled` sees each wait as a `snooze`, whose delay is only an estimate
/// of the time until the next permit; rethrow it with `throw;`. Middleware inside `throttled` runs
/// only with the permit. If one `throttled` is inside another, a job that waits for the inner
/// permit wastes the outer one, so put the stricter limit outside.
///
/// **Failures** of the limit's database are logged, and snooze the job for a second. Maintenance
/// removes the rows of idle keys.
template <class Key, class Handler>
[[nodiscard]] detail::throttled_handler<std::decay_t<Key>, std::decay_t<Handler>>
throttled(rate_limit limit, Key&& key, Handler&& handler)
{
    detail::require_passable<Key>();
    detail::require_passable<Handler>();
    return {std::move(limit), std::forward<Key>(key), std::forward<Handler>(handler)};
}

/// Makes a handler that is called only with a permit of `limit`, which all jobs share. See the
/// overload that takes a key for the details.
template <class Handler>
[[nodiscard]] detail::throttled_handler<detail::no_limit_key, std::decay_t<Handler>>
throttled(rate_limit limit, Handler&& handler)
{
    detail::require_passable<Handler>();
    return {std::move(limit), detail::no_limit_key(), std::forward<Handler>(handler)};
}

} // namespace skein::inline v1_0
