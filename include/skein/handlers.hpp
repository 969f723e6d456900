#pragma once

#include <skein/asio.hpp>
#include <skein/detail/handler.hpp>
#include <skein/detail/handler_kinds.hpp>
#include <skein/export.hpp>
#include <skein/job_kind.hpp>
#include <skein/payload.hpp>

#include <algorithm>
#include <array>
#include <concepts>
#include <cstddef>
#include <initializer_list>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

namespace skein::detail {

/// Throw `errc::invalid_argument`.
[[nodiscard]] SKEIN_EXPORT std::string checked_kind(std::string_view kind);
SKEIN_EXPORT void require_distinct_kinds(std::initializer_list<std::string_view> kinds);

/// An opened envelope.
struct opened_payload {
    std::size_t kind = 0;     ///< index in the known kinds
    std::string_view payload; ///< a part of the text
};

/// An empty name among the known kinds stands for the fallback, which gets the whole text. Without
/// one, calls `refuse_kind` for an unknown kind, and throws `permanent_failure` for text that is
/// not an envelope. Both name the known kinds.
[[nodiscard]] SKEIN_EXPORT opened_payload open_payload(std::string_view text,
                                                       std::span<const std::string> known);

template <class Handler>
struct handler_of_kind {
    handler_of_kind(std::string kind_name, Handler function)
        : kind(std::move(kind_name)), handler(std::move(function))
    {
    }

    std::string kind;
    Handler handler;
};

template <class Entry>
inline constexpr bool is_handler_of_kind = false;
template <class Handler>
inline constexpr bool is_handler_of_kind<handler_of_kind<Handler>> = true;

/// Handlers whose payload declares its kind. They open the envelope themselves, as they do when
/// they are used alone.
template <class Handler>
concept typed_handler = has_kind<typename payload_type_of<Handler>::type>;

/// Converts an argument of `handlers`.
template <class Entry>
auto to_handler_of_kind(Entry&& entry)
{
    using type = std::decay_t<Entry>;
    if constexpr (is_handler_of_kind<type>) {
        return type(std::forward<Entry>(entry));
    } else {
        require_passable<Entry>();
        static_assert(typed_handler<type>,
                      "skein::handlers: the payload of this handler declares no kind. Give its "
                      "type a static constexpr skein::job_kind kind{.name = \"...\"}, or pass "
                      "skein::on(\"kind\", handler)");
        const job_kind* kind = declared_kind<typename payload_type_of<type>::type>();
        return handler_of_kind<type>(checked_kind(kind->name), std::forward<Entry>(entry));
    }
}

template <class... Payloads>
consteval bool have_distinct_kinds()
{
    const auto name_of = []<class Payload>(std::type_identity<Payload> /*payload*/) {
        if constexpr (has_kind<Payload>) {
            return job_kind_of<Payload>.name;
        } else {
            return std::string_view();
        }
    };
    const std::array<std::string_view, sizeof...(Payloads)> names{
        name_of(std::type_identity<Payloads>())...};
    return std::ranges::all_of(names, [&](std::string_view name) {
        return name.empty() || std::ranges::count(names, name) == 1;
    });
}

template <class Held>
struct handler_table {
    std::vector<std::string> kinds;
    std::vector<raw_handler<Held>> handlers; ///< in the same order
    std::vector<bool> are_typed;             ///< in the same order; see `typed_handler`
};

template <class Held>
asio::awaitable<handled> call_by_kind(std::shared_ptr<const handler_table<Held>> table,
                                      // NOLINTNEXTLINE(*-avoid-reference-coroutine-parameters)
                                      Held& held, payload_part part)
{
    const std::string_view text = part ? *part : held.payload();
    opened_payload opened = open_payload(text, table->kinds);
    if (table->are_typed[opened.kind]) {
        opened.payload = text;
    }
    co_return co_await table->handlers[opened.kind](held, opened.payload);
}

template <class... Handlers>
class handlers_by_kind : public composed_handler {
public:
    using payload_type = payload_list<typename payload_type_of<Handlers>::type...>;

    static_assert(have_distinct_kinds<typename payload_type_of<Handlers>::type...>(),
                  "skein::handlers: two handlers are for the same kind; give each type a name of "
                  "its own, and one handler");

    explicit handlers_by_kind(handler_of_kind<Handlers>... entries)
        : entries_(std::move(entries)...)
    {
        std::apply([](const auto&... entry) { require_distinct_kinds({entry.kind...}); }, entries_);
    }

    [[nodiscard]] std::vector<std::string> kind_names() const
    {
        std::vector<std::string> names;
        std::apply([&](const auto&... entry) { (names.push_back(entry.kind), ...); }, entries_);
        if (std::ranges::find(names, std::string()) != names.end()) {
            names.clear(); // the fallback takes every kind
        }
        return names;
    }

    void list_limits(std::vector<rate_limit>& limits) const
    {
        std::apply([&](const auto&... entry) { (list_limits_of(entry.handler, limits), ...); },
                   entries_);
    }

    template <class Held>
    raw_handler<Held> into_raw() &&
    {
        auto table = std::make_shared<handler_table<Held>>();
        const auto add = [&](auto& entry) {
            table->kinds.push_back(std::move(entry.kind));
            table->are_typed.push_back(typed_handler<decltype(entry.handler)>);
            table->handlers.push_back(make_raw<Held>(std::move(entry.handler)));
        };
        std::apply([&](auto&... entry) { (add(entry), ...); }, entries_);
        return [table = std::shared_ptr<const handler_table<Held>>(std::move(table))](
                   Held& held, payload_part part) { return call_by_kind(table, held, part); };
    }

private:
    std::tuple<handler_of_kind<Handlers>...> entries_;
};

/// Stands for the payload that a handler takes.
struct deduced_payload {};

} // namespace skein::detail

namespace skein::inline v1_0 {

/// Makes the handler for a kind that no type declares, for `handlers`.
///
/// `Payload`: optional; if given, the handler must take its payload as this type.
/// `kind`: the name that was given to `of_kind`.
/// `handler`: as for `run`. It gets the payload from inside the envelope; `job.payload()` is the
/// whole envelope.
/// Throws: `errc::invalid_argument` for a kind that `of_kind` refuses.
template <class Payload = detail::deduced_payload, class Handler>
[[nodiscard]] detail::handler_of_kind<std::decay_t<Handler>> on(std::string_view kind,
                                                                Handler&& handler)
{
    using type = std::decay_t<Handler>;
    detail::require_passable<Handler>();
    static_assert(std::same_as<Payload, detail::deduced_payload> ||
                      std::same_as<Payload, typename detail::payload_type_of<type>::type>,
                  "skein::on<T>(kind, handler): the last parameter of this handler is not a T");
    static_assert(!detail::typed_handler<type>,
                  "the payload of this handler declares its kind: pass the handler itself to "
                  "skein::handlers, without skein::on");
    return {detail::checked_kind(kind), std::forward<Handler>(handler)};
}

/// Makes the fallback for `handlers`: it gets the jobs whose kind has no handler, and those without
/// a kind.
///
/// `handler`: as for `run`. It gets the whole payload, with its envelope. To accept every kind, it
/// takes `job&`, a string or `nlohmann::json`; see `decode_payload` for other types.
template <class Handler>
[[nodiscard]] detail::handler_of_kind<std::decay_t<Handler>> otherwise(Handler&& handler)
{
    detail::require_passable<Handler>();
    static_assert(!detail::typed_handler<std::decay_t<Handler>>,
                  "a fallback gets jobs of any kind, so its payload cannot declare one: take "
                  "skein::job&, std::string_view or a type without a kind");
    return {std::string(), std::forward<Handler>(handler)};
}

/// Handles a queue or transport that holds jobs of several kinds, with one handler for each:
///
///     co_await skein::run(work, skein::handlers(send_email, skein::on("sms", send_text)));
///
/// `entries`: handlers whose payload type declares a `job_kind`, which may be wrapped in `around`,
/// and the results of `on` and `otherwise`.
///
/// A job of an unknown kind is given back without using an attempt, so that a newer worker can get
/// it. The delay before it is due again grows by up to 50 ms with each claim, to at most 30 s. A
/// drain that has met only unknown kinds for longer than that delay uses the elapsed time instead,
/// so that the drain can end. The job keeps waiting until such a worker claims it, or until it
/// expires or is cancelled; `database::check` reports a kind that no live worker knows. A message
/// is given back likewise, and its group waits with it.
///
/// A job without a kind becomes a dead letter at once. Add a handler made by `otherwise` to handle
/// unknown and missing kinds yourself. `of_kind` describes how other programs write a kind.
///
/// Throws: `errc::invalid_argument` when two handlers are for the same kind, or two are fallbacks.
/// If two payload types declare the same kind, the call does not compile.
template <class... Entries>
[[nodiscard]] auto handlers(Entries&&... entries)
{
    static_assert(sizeof...(Entries) > 0, "skein::handlers needs at least one handler");
    return detail::handlers_by_kind(detail::to_handler_of_kind(std::forward<Entries>(entries))...);
}

} // namespace skein::inline v1_0
