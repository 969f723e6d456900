// clang must warn about each variable whose name begins with "local", and about no other.

#include <skein/queue.hpp>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

skein::enqueue_options with_view(const std::string& of_caller, std::string_view view)
{
    return {.unique = {.key = of_caller}, .concurrency = {.key = view}};
}

skein::enqueue_options with_key()
{
    std::string local_key = "order 7";
    return {.unique = {.key = local_key}};
}

skein::claim_options with_worker()
{
    const std::string local_name = "worker 7";
    return {.worker = local_name};
}

skein::enqueue_options with_ids()
{
    const std::vector<std::int64_t> local_ids{7};
    return {.after = local_ids};
}
