#include "simulation/orders.hpp"

namespace skein::simulation {

using namespace std::chrono_literals;

std::string choose_queue(const stage& parts)
{
    if (parts.plan.has_throttling && parts.surroundings.one_in(3)) {
        return throttled_queue;
    }
    return parts.plan.has_novel_jobs && parts.surroundings.one_in(2) ? mixed_queue : plain_queue;
}

std::string choose_key(const stage& parts, const std::string& queue)
{
    const std::size_t keys = parts.plan.has_tenants ? 6 : 2;
    return "key " + std::to_string(1 + parts.surroundings.below(keys)) + " of " + queue;
}

job_order choose_order(const stage& parts, const std::string& queue, bool is_burst)
{
    world& chance = parts.surroundings;
    const scenario& plan = parts.plan;
    job_order order{.queue = queue};
    order.is_novel = queue == mixed_queue && !is_burst && chance.one_in(2);
    order.priority = chance.one_of<std::int64_t>({0, 0, 0, 1});
    order.max_attempts = chance.one_of<std::int64_t>({1, 2, 3, 6});
    if ((plan.has_delays || is_burst) && chance.one_in(2)) {
        order.delay = chance.milliseconds_up_to(chance.one_of<instant>({500ms, 5s}));
    }
    if (plan.has_expiry && chance.one_in(3)) {
        order.lifetime = chance.one_of<instant>({1500ms, 10s, std::chrono::days{30}});
    }
    if ((plan.has_keys || plan.has_tenants || is_burst) && !chance.one_in(3)) {
        order.key = choose_key(parts, queue);
        order.key_limit = chance.one_in(8) ? 2 : 1;
    }
    if (plan.has_unique_keys && !is_burst && chance.one_in(3)) {
        order.holds_while_running = chance.one_in(2);
        order.unique_key =
            (order.holds_while_running ? "unique key a of " : "unique key b of ") + queue;
        if (chance.one_in(3)) {
            order.delay = chance.milliseconds_up_to(3s);
            order.longest_wait = 4s;
        }
    }
    return order;
}

std::vector<std::string> places_of(const job_order& order)
{
    std::vector<std::string> places{order.key, order.holds_while_running ? order.unique_key : ""};
    std::erase(places, "");
    return places;
}

new_job make_job(world& chance, const job_order& order, const std::string& note)
{
    const std::vector<std::string> places = places_of(order);
    std::vector<std::int64_t> after;
    for (const item_record* const other : order.after) {
        after.push_back(other->id);
    }
    enqueue_options options{.after = after, .even_if_failed = order.even_if_failed};
    options.priority = order.priority;
    options.max_attempts = order.max_attempts;
    options.expires_in = order.lifetime;
    if (order.delay != instant::zero()) {
        options.due = duration(order.delay);
    }
    if (!order.key.empty()) {
        options.concurrency = {.key = order.key, .limit = order.key_limit};
    }
    if (!order.unique_key.empty()) {
        options.unique = {.key = order.unique_key,
                          .holds_while_running = order.holds_while_running,
                          .moves_due_time = order.longest_wait || chance.one_in(4),
                          .max_wait = order.longest_wait};
    }
    if (order.script != 0) {
        return {workflow_job{places, note, order.script}, options};
    }
    if (order.is_novel) {
        return {novel_job{places, note}, options};
    }
    if (order.queue == mixed_queue || (order.queue == plain_queue && chance.one_in(5))) {
        return {brief_job{places, note}, options};
    }
    return {plain_job{places, note}, options};
}

std::string describe(const job_order& order)
{
    std::string workflow = order.script == 0 ? "" : ", the script " + std::to_string(order.script);
    for (const item_record* const other : order.after) {
        workflow +=
            (order.even_if_failed ? ", after any end of " : ", after ") + name_of_job(other->id);
    }
    return "is in " + order.queue + " with priority " + std::to_string(order.priority) + ", " +
           std::to_string(order.max_attempts) + " attempts, a delay of " + in_seconds(order.delay) +
           (order.longest_wait ? ", a longest wait" : "") +
           (order.lifetime ? ", a lifetime of " + in_seconds(*order.lifetime) : "") +
           (order.key.empty() ? "" : ", " + order.key) +
           (order.unique_key.empty() ? "" : ", " + order.unique_key) + workflow;
}

std::string choose_padding(const stage& parts)
{
    world& chance = parts.surroundings;
    if (!parts.plan.has_many_sizes) {
        return {};
    }
    const std::size_t largest = parts.plan.has_small_disk ? 12'000 : 60'000;
    const std::size_t size =
        chance.below(chance.one_in(10) ? largest : chance.one_of<std::size_t>({50, 1'500}));
    if (size > 8'192) {
        chance.reach("a payload fills several pages");
    }
    return std::string(size, '.');
}

} // namespace skein::simulation
