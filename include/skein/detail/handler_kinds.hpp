#pragma once

#include <skein/job_kind.hpp>

#include <string>
#include <type_traits>
#include <vector>

// The kinds that the parameters of handlers declare, from which a worker takes their defaults.
namespace skein::detail {

/// The `payload_type` of a handler that chooses among several.
template <class... Payloads>
struct payload_list {};

struct handler_kinds {
    const job_kind* only = nullptr;       ///< of a handler that gets every job
    std::vector<const job_kind*> by_name; ///< of the handlers in `handlers`
    std::vector<std::string> names;       ///< see `kind_names_of`
};

template <class Payload>
void add_kinds(std::type_identity<Payload> /*payload*/, std::vector<const job_kind*>& kinds)
{
    if constexpr (has_kind<Payload>) {
        kinds.push_back(declared_kind<Payload>());
    }
}

template <class... Payloads>
void add_kinds(std::type_identity<payload_list<Payloads...>> /*payloads*/,
               std::vector<const job_kind*>& kinds)
{
    (add_kinds(std::type_identity<Payloads>(), kinds), ...);
}

/// `Payload` is what `payload_type_of` says of the handler.
template <class Payload>
[[nodiscard]] handler_kinds kinds_of_payload()
{
    handler_kinds kinds;
    if constexpr (has_kind<Payload>) {
        kinds.only = declared_kind<Payload>();
    } else {
        add_kinds(std::type_identity<Payload>(), kinds.by_name);
    }
    return kinds;
}

} // namespace skein::detail
