#include "api/arguments/common.hpp"
#include "core/envelope.hpp"
#include "worker/unknown_kinds.hpp"

#include <skein/error.hpp>
#include <skein/handlers.hpp>
#include <skein/middleware.hpp>

#include <algorithm>
#include <optional>
#include <utility>

namespace skein::detail {

namespace {

std::string list_of(std::span<const std::string> kinds)
{
    std::string list;
    for (const std::string& kind : kinds) {
        list += (list.empty() ? "" : ", ") + json_string(kind);
    }
    return list;
}

[[noreturn]] void refuse_unknown_kind(std::string_view kind, const std::string& known)
{
    refuse_kind("there is no handler for the kind " + json_string(kind) + "; known kinds are " +
                known);
}

} // namespace

void refuse_kind(const std::string& reason)
{
    throw worker::unknown_kind(reason);
}

std::string checked_kind(std::string_view kind)
{
    arguments::checked([&] { core::require_kind(kind); });
    return std::string(kind);
}

void require_distinct_kinds(std::initializer_list<std::string_view> kinds)
{
    for (const std::string_view* kind = kinds.begin(); kind != kinds.end(); ++kind) {
        if (std::find(kinds.begin(), kind, *kind) != kind) {
            throw error(errc::invalid_argument,
                        kind->empty() ? "handlers: there are two fallbacks; only one is allowed"
                                      : "handlers: the kind " + json_string(*kind) +
                                            " has two handlers; only one is allowed");
        }
    }
}

opened_payload open_payload(std::string_view text, std::span<const std::string> known)
{
    const std::optional<core::envelope> envelope = core::read_envelope(text);
    if (const auto match = envelope ? std::ranges::find(known, envelope->kind) : known.end();
        match != known.end()) {
        return {static_cast<std::size_t>(match - known.begin()), envelope->payload};
    }
    if (const auto fallback = std::ranges::find(known, ""); fallback != known.end()) {
        return {static_cast<std::size_t>(fallback - known.begin()), text};
    }
    if (!envelope) {
        throw permanent_failure(
            R"(the payload has no kind: {"kind":...,"payload":...} is expected; known kinds are )" +
            list_of(known));
    }
    refuse_unknown_kind(envelope->kind, list_of(known));
}

std::string_view payload_of_kind(std::string_view kind, std::string_view text)
{
    const std::optional<core::envelope> envelope = core::read_envelope(text);
    if (envelope && envelope->kind != kind) {
        refuse_unknown_kind(envelope->kind, json_string(kind));
    }
    return envelope ? envelope->payload : text;
}

// NOLINTNEXTLINE(cppcoreguidelines-avoid-reference-coroutine-parameters)
asio::awaitable<void> note_inner(asio::awaitable<handled> work, handled& outcome,
                                 std::function<void()> on_end)
{
    outcome = {};
    outcome.how = handled::way::returned;
    try {
        outcome = co_await std::move(work);
    } catch (...) {
        on_end();
        throw;
    }
    on_end();
}

} // namespace skein::detail
