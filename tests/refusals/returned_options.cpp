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
    std::string copied_key = "order 7";
    return {.unique = {.key = copied_key}};
}

skein::claim_options with_worker()
{
    const std::string copied_name = "worker 7";
    return {.worker = copied_name};
}

skein::enqueue_options with_ids()
{
    const std::vector<std::int64_t> local_ids{7};
    return {.after = local_ids};
}
