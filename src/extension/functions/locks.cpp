// Named locks.

#include "extension/functions/functions.hpp"

#include "extension/host.hpp"
#include "sqlite/store/locks.hpp"

namespace skein::extension {

namespace {

store::lock_request lock_request_of(const function_call& call)
{
    return {.name = call.text(0), .owner = call.text(1), .ttl = call.integer(2)};
}

void acquire(function_call& call)
{
    const store::lock_request request = lock_request_of(call);
    call.result(call.host().atomically_anywhere(
        [&] { return store::acquire_lock(call.host().tables(), request, call.now()).is_held; }));
}

void renew(function_call& call)
{
    const store::lock_request request = lock_request_of(call);
    call.result(call.host().atomically_anywhere(
        [&] { return store::renew_lock(call.host().tables(), request, call.now()); }));
}

} // namespace

void release_lock(function_call& call)
{
    const std::string_view name = call.text(0);
    const std::string_view owner = call.text(1);
    call.result(call.host().with_write_lock([&] {
        return sqlite::sql::locks::release(call.host().tables(), {.name = name, .owner = owner}) ==
               1;
    }));
}

std::vector<function> lock_functions()
{
    return {{"honker_lock_acquire", {"name", "owner", "ttl_s"}, acquire},
            {"honker_lock_renew", {"name", "owner", "ttl_s"}, renew},
            {"honker_lock_release", {"name", "owner"}, release_lock}};
}

} // namespace skein::extension
