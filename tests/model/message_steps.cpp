// What a player does with a transport.

#include "model/player.hpp"

#include <chrono>

namespace skein::model {

std::string player::describe_groups()
{
    std::string text;
    for (const transport_group& group : run(subject_->messages().groups())) {
        text += "\n    group " + group.name + " messages=" + std::to_string(group.messages) +
                " priority=" + std::to_string(group.priority) +
                " key=" + group.routing_key.value_or("-") +
                " state=" + std::to_string(static_cast<int>(group.state)) +
                " until=" + describe(group.until);
    }
    return text;
}

message_claim_options player::choose_message_claim()
{
    message_claim_options options{.visibility = pick_seconds("lease", 0, 8)};
    if (pick(4) == 0) {
        options.min_priority = pick("priority", 1, 4);
    }
    if (pick(3) == 0) {
        const auto first = static_cast<std::size_t>(pick("first_key", 0, 1));
        const auto count = static_cast<std::size_t>(pick("keys", 0, 2));
        const auto keys = std::span(short_names).subspan(first, count);
        options.routing.keys.emplace(keys.begin(), keys.end());
        options.routing.or_without_key = pick("or_none", 0, 1) == 1;
    }
    return options;
}

void player::publish()
{
    said_ << "publish " << ++last_payload_;
    const std::string_view group = pick_name("group", 6);
    publish_options options{.priority = pick("priority", 0, 4)};
    if (pick(2) == 0) {
        options.routing_key = pick_name("key", 3);
    }
    if (pick(4) == 0) {
        options.unique = {.key = std::string(pick_name("unique", 3)),
                          .period = pick_seconds("period", 1, 9)};
    }
    const transport target = subject_->messages({.fair_turns = pick("fair", 0, 3) == 3});
    said_ << ": " << run(target.publish(group, std::to_string(last_payload_), options)).is_new;
}

void player::claim_messages()
{
    said_ << "claim";
    const auto max_count = static_cast<std::size_t>(pick("most", 1, 3));
    const message_claim_options options = choose_message_claim();
    said_ << ':';
    for (message& claimed :
         run(subject_->messages().claim_many_within(duration::zero(), max_count, options))) {
        said_ << ' ' << claimed.payload() << " (group " << claimed.group() << ", key "
              << claimed.routing_key().value_or("-") << ", attempt " << claimed.attempt()
              << ", until " << describe(claimed.leased_until()) << ')';
        keep(std::move(claimed), message_claims_);
    }
}

void player::finish_messages()
{
    said_ << "finish";
    const transport source = subject_->messages();
    std::vector<message> held = take_some(source, message_claims_);
    switch (pick(6)) {
    case 0:
        return say_each_outcome("nack", held, [this](message& claimed) {
            return claimed.nack(pick_seconds("delay", 0, 3));
        });
    case 1:
        say_each_outcome("extend", held, [this](message& claimed) {
            return claimed.extend(pick_seconds("lease", 0, 8));
        });
        for (message& extended : held) {
            keep(std::move(extended), message_claims_);
        }
        return;
    default:
        return say_outcomes("ack", source.ack_many(held));
    }
}

/// A batch cannot be detached, so it ends within the step. Its lease may lapse before.
void player::work_on_batch()
{
    said_ << "batch";
    const auto max_count = static_cast<std::size_t>(pick("most", 1, 4));
    const message_claim_options options = choose_message_claim();
    std::optional<message_batch> batch =
        run(subject_->messages().claim_batch_within(duration::zero(), max_count, options));
    if (!batch) {
        return;
    }
    said_ << ": attempt " << batch->attempt() << " of";
    for (const message_info& entry : batch->messages()) {
        said_ << ' ' << entry.payload;
    }
    static constexpr std::array events{&player::publish, &player::purge, &player::move_clock,
                                       &player::claim_messages, &player::skip};
    for (int left = pick(3); left != 0; --left) {
        said_ << "\n  then ";
        (this->*events[random_() % events.size()])();
    }
    const auto size = static_cast<int>(batch->messages().size());
    const int done = pick("done", 0, size);
    const duration delay = pick_seconds("delay", 0, 3);
    said_ << ": "
          << (done == size ? run<bool>(batch->ack())
                           : run<bool>(batch->nack_at(static_cast<std::size_t>(done), delay)));
}

void player::skip()
{
    said_ << "skip";
    const std::string_view group = pick_name("group", 6);
    const transport source = subject_->messages();
    const list_page<message_info> stored = run(source.messages(group, {.limit = 2}));
    // Otherwise an engine keeps an empty group until the lease ends, which the model does not show.
    const skip_options options{.includes_in_flight =
                                   pick("in_flight", 0, 1) == 1 && stored.size() == 2};
    if (!stored.empty()) {
        said_ << ' ' << stored.front().payload << ": "
              << run(source.skip(group, stored.front().seq, to_dead_letters{"skipped"}, options));
    }
}

void player::unpark()
{
    said_ << "unpark";
    const std::string_view group = pick_name("group", 6);
    said_ << ": " << run(subject_->messages().unpark(group));
}

/// The engines may number their messages differently, so the range comes from a list.
void player::purge()
{
    said_ << "purge";
    const std::string_view group = pick_name("group", 6);
    const list_page<message_info> stored = run(subject_->messages().messages(group, {.limit = 4}));
    for (const message_info& listed : stored) {
        said_ << ' ' << listed.payload;
    }
    message_range range;
    if (!stored.empty() && pick(3) != 0) {
        const int last = static_cast<int>(stored.size()) - 1;
        range.from_seq = stored.begin()[pick("from", 0, last)].seq;
        range.through_seq = stored.begin()[pick("through", 0, last)].seq;
    }
    said_ << ": " << run(subject_->messages().purge(group, range));
}

void player::count_messages()
{
    const transport_counts counts = run(subject_->messages().counts());
    said_ << "count: " << counts.waiting << " wait, " << counts.in_flight << " are in flight, "
          << counts.parked << " are parked, in " << counts.groups << " groups; " << counts.orphans
          << " orphans, " << counts.ghosts << " ghosts; the oldest is in group "
          << counts.oldest_waiting_group;
}

void player::roll_back_messages()
{
    said_ << "roll back";
    const std::string_view group = pick_name("group", 6);
    subject_->roll_back(
        [&, target = subject_->messages()](transaction& tx) { target.publish(tx, group, "0"); });
}

void player::use_messages_as_stranger()
{
    const int action = pick(4);
    if (action == 0) {
        said_ << "a stranger publishes " << ++last_payload_;
        const std::string group(pick_name("group", 6));
        subject_->publish_as_stranger(group, std::to_string(last_payload_));
    } else if (action == 1) {
        said_ << "a stranger claims";
        // It orders the turns of groups by the clock alone.
        subject_->time->advance(std::chrono::seconds{1});
        const duration lease = pick_seconds("lease", 1, 9);
        const bool dies = pick("dies", 0, 1) == 1;
        said_ << ": " << subject_->claim_as_stranger(lease, dies);
    } else if (!message_claims_.fences.empty()) {
        std::optional<message> held =
            run(subject_->messages().attach(message_claims_.fences.back()));
        said_ << "a stranger finishes " << (held ? held->payload() : "nothing");
        if (held) {
            subject_->finish_as_stranger(std::move(*held),
                                         pick(3) == 0 ? std::nullopt
                                                      : std::optional(pick_seconds("nack", 0, 2)));
        }
    }
}

void player::wait_for_messages()
{
    static constexpr std::array events{&player::publish,         &player::publish,
                                       &player::finish_messages, &player::finish_messages,
                                       &player::move_clock,      &player::move_clock,
                                       &player::unpark};
    said_ << "an idle worker";
    const message_claim_options options = choose_message_claim();
    wait_during(subject_->messages(), options, message_claims_, events,
                [&] { return describe_groups(); });
}

} // namespace skein::model
