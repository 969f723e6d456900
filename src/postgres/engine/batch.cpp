#include "postgres/engine/batch.hpp"

#include "postgres/wire/errors.hpp"
#include "runtime/errors.hpp"

#include <algorithm>
#include <utility>

namespace skein::postgres {

namespace {

// A batch takes its share of the waiting commands, so that all connections work. Below the minimum,
// dividing them costs more than it saves.
constexpr std::size_t min_batch_share = 256;
constexpr std::size_t max_batch_size = 1000;

// A batch ends with the command that brings it to this size.
constexpr std::size_t max_batch_bytes = 4'000'000;

std::size_t count_bytes(const batch& groups) noexcept
{
    std::size_t bytes = 0;
    for (const call_group& group : groups) {
        for (const std::shared_ptr<command>& member : group.commands) {
            bytes += member->bytes();
        }
    }
    return bytes;
}

} // namespace

std::size_t count_operations(const batch& groups) noexcept
{
    std::size_t count = 0;
    for (const call_group& group : groups) {
        count += group.size();
    }
    return count;
}

bool has_only_abandoned_reads(const batch& groups) noexcept
{
    return !groups.empty() && std::ranges::all_of(groups, [](const call_group& group) {
        return group.only_reads() && std::ranges::all_of(group.commands, &command::is_complete);
    });
}

bool fit_together(const batch& first, const batch& second) noexcept
{
    return count_operations(first) + count_operations(second) <= max_batch_size &&
           count_bytes(first) + count_bytes(second) <= max_batch_bytes;
}

void add_command(batch& groups, std::shared_ptr<command> next)
{
    const auto has_its_kind = [kind = next->kind()](const call_group& group) {
        return !group.commands.empty() && group.commands.front()->kind() == kind;
    };
    const auto group =
        next->kind() == nullptr ? groups.end() : std::ranges::find_if(groups, has_its_kind);
    if (group == groups.end()) {
        groups.push_back({{std::move(next)}, {}});
    } else {
        group->commands.push_back(std::move(next));
    }
}

void append_singly(batch& groups, const call_group& group)
{
    for (const std::shared_ptr<command>& member : group.commands) {
        groups.push_back({{member}, {}});
    }
    for (const std::shared_ptr<waiter>& member : group.waiters) {
        groups.push_back({.commands = {}, .waiters = {member}, .needs_own_call = true});
    }
}

std::shared_ptr<const command> lane_leader(const batch& groups) noexcept
{
    if (groups.empty() || groups.front().commands.empty()) {
        return nullptr;
    }
    const std::shared_ptr<command>& first = groups.front().commands.front();
    return first->lane().empty() ? nullptr : first;
}

std::vector<shared_module> unchecked_modules(const migrator& schema, const batch& groups)
{
    std::vector<shared_module> modules;
    const schema_module* previous = nullptr;
    const auto add_modules_of = [&](const auto& member) {
        const shared_module& required = member->required_schema();
        if (std::exchange(previous, required.get()) == required.get()) {
            return; // neighbours usually need the same module
        }
        for (const shared_module& unchecked : schema.unchecked(required)) {
            if (std::ranges::count(modules, unchecked) == 0) {
                modules.push_back(unchecked);
            }
        }
    };
    for (const call_group& group : groups) {
        if (!group.only_reads()) {
            std::ranges::for_each(group.commands, add_modules_of);
            std::ranges::for_each(group.waiters, add_modules_of);
        }
    }
    return modules;
}

void command_queue::add(std::shared_ptr<command> arrived)
{
    command_list* destination = &ready_;
    if (!arrived->lane().empty()) {
        const auto [lane, is_leader] = lanes_.try_emplace(arrived->lane());
        destination = is_leader ? destination : &lane->second;
    }
    destination->push_back(std::move(arrived));
}

batch command_queue::take_batch(std::size_t connections)
{
    batch groups;
    std::size_t bytes = 0;
    const std::size_t share =
        std::clamp(ready_.size() / connections, min_batch_share, max_batch_size);
    for (std::size_t count = 0; count != share && bytes < max_batch_bytes && !ready_.empty();
         ++count) {
        if (!groups.empty() && !ready_.front()->lane().empty()) {
            break;
        }
        std::shared_ptr<command> next = std::move(ready_.front());
        ready_.pop_front();
        if (next->is_abandoned() || next->is_complete()) {
            next->complete(runtime::cancelled_failure());
            release_lane(next->lane());
            continue;
        }
        if (!next->lane().empty()) {
            groups.push_back(take_lane(std::move(next)));
            break;
        }
        bytes += next->bytes();
        add_command(groups, std::move(next));
    }
    return groups;
}

call_group command_queue::take_lane(std::shared_ptr<command> leader)
{
    command_list& followers = lanes_.at(leader->lane());
    call_group group;
    std::size_t bytes = leader->bytes();
    const bool can_share_call = leader->kind() != nullptr;
    group.commands.push_back(std::move(leader));
    while (can_share_call && group.size() != max_batch_size && bytes < max_batch_bytes &&
           !followers.empty()) {
        bytes += followers.front()->bytes();
        group.commands.push_back(std::move(followers.front()));
        followers.pop_front();
    }
    return group;
}

void command_queue::release_lane(const std::string& lane)
{
    const auto entry = lanes_.find(lane);
    if (entry == lanes_.end()) {
        return;
    }
    command_list& followers = entry->second;
    if (followers.empty()) {
        lanes_.erase(entry);
    } else {
        ready_.push_back(std::move(followers.front()));
        followers.pop_front();
    }
}

void command_queue::close(const std::string& database)
{
    const auto refuse = [&](const auto& member) { member->complete(closed_failure(database)); };
    std::ranges::for_each(ready_, refuse);
    for (const auto& [lane, followers] : lanes_) {
        std::ranges::for_each(followers, refuse);
    }
    ready_.clear();
    lanes_.clear();
}

} // namespace skein::postgres
