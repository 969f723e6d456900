#include "core/schedule.hpp"

#include "core/cron_occurrence.hpp"
#include "core/error.hpp"
#include "core/json.hpp"
#include "core/saturating.hpp"
#include "core/true_time.hpp"

#include <algorithm>
#include <string>

namespace skein::core {

namespace {

void require_runs(const std::optional<std::int64_t>& runs)
{
    if (runs && *runs < 1) {
        throw invalid_argument("runs must be at least 1, got " + std::to_string(*runs));
    }
}

void require_grace(std::int64_t grace)
{
    if (grace < 0) {
        throw invalid_argument("grace must not be negative, got " + std::to_string(grace));
    }
}

/// Skipping overlaps is implemented with a unique key, and a job can have only one.
void require_one_overlap_rule(overlap_policy overlap, const job_options& jobs)
{
    if (overlap == overlap_policy::skip && jobs.unique) {
        throw invalid_argument("overlap \"skip\" gives the schedule its own unique key, so it "
                               "cannot be combined with another unique key");
    }
}

void require_before_end(const schedule& changed, std::int64_t next)
{
    if (changed.ends_at && next > *changed.ends_at) {
        throw invalid_argument("schedule expression \"" + changed.expression +
                               "\" has no occurrence before the schedule ends");
    }
}

/// Sets the schedule's expression, and its first occurrence after `now`.
void start(schedule& changed, cron_expression expression, std::int64_t now)
{
    const auto next = next_occurrence(expression, find_time_zone(expression.zone), now);
    if (!next) {
        throw invalid_argument("schedule expression \"" + expression.text +
                               "\" has no occurrence within 100 years");
    }
    changed.expression = std::move(expression.text);
    require_before_end(changed, *next);
    // A schedule without runs left stays ended.
    changed.next_fire_at = changed.runs_left.value_or(1) > 0 ? next : std::nullopt;
}

/// Adjusts a schedule whose end or number of runs has changed.
void continue_or_start_again(schedule& changed, std::int64_t now)
{
    if (changed.next_fire_at) {
        require_before_end(changed, *changed.next_fire_at);
    } else {
        start(changed, parse_cron(changed.expression, cron_grammar::extended), now);
    }
}

/// Whether the definition changes the number of runs. A number greater than the runs left does not,
/// because it may be the number that the schedule began with.
bool has_other_runs(const schedule& existing, const new_schedule& definition)
{
    return existing.runs_left ? definition.runs < existing.runs_left : definition.runs.has_value();
}

/// Creates an enabled schedule.
schedule make_schedule(const new_schedule& definition, std::int64_t now)
{
    require_schedule(definition);
    schedule result{.name = std::string(definition.name),
                    .queue = std::string(definition.queue),
                    .expression = {},
                    .payload = std::string(definition.payload),
                    .priority = definition.priority,
                    .expires_in = definition.expires_in,
                    .max_attempts = definition.max_attempts,
                    .ends_at = definition.ends_at,
                    .runs_left = definition.runs,
                    .missed = definition.missed,
                    .grace = definition.grace,
                    .overlap = definition.overlap,
                    .jobs = definition.jobs};
    start(result, parse_cron(definition.expression, cron_grammar::registered), now);
    return result;
}

/// Updates a schedule in place. Returns `nullopt` if it must restart instead.
std::optional<schedule> continued_schedule(schedule existing, const new_schedule& definition,
                                           std::int64_t now)
{
    require_schedule(definition);
    const bool can_go_on = existing.next_fire_at || existing.ends_at || existing.runs_left;
    if (!can_go_on ||
        existing.expression != parse_cron(definition.expression, cron_grammar::registered).text) {
        return std::nullopt;
    }
    schedule_change change{.payload = definition.payload,
                           .priority = definition.priority,
                           .expires_in = definition.expires_in,
                           .max_attempts = definition.max_attempts,
                           .missed = definition.missed,
                           .grace = definition.grace,
                           .overlap = definition.overlap,
                           .unique = definition.jobs.unique,
                           .limit = definition.jobs.limit,
                           .headers = definition.jobs.headers};
    if (definition.ends_at != existing.ends_at) {
        change.ends_at = definition.ends_at;
    }
    if (has_other_runs(existing, definition)) {
        change.runs = definition.runs;
    }
    existing.queue = definition.queue;
    apply_change(existing, change, now);
    return existing;
}

/// The occurrences of a schedule, from its stored next one until its end.
class occurrence_sequence {
public:
    occurrence_sequence(const schedule& stored, cron_grammar grammar)
        : is_shared_(grammar == cron_grammar::shared), start_(*stored.next_fire_at),
          ends_at_(stored.ends_at), expression_(parse_cron(stored.expression, grammar)),
          zone_(find_time_zone(expression_.zone))
    {
    }

    /// Returns the stored occurrence, unless the schedule ends before it.
    [[nodiscard]] std::optional<std::int64_t> first() const { return unless_ended(start_); }

    /// Returns the occurrence that follows the given one.
    [[nodiscard]] std::optional<std::int64_t> successor(std::int64_t occurrence) const
    {
        const auto next = next_occurrence(expression_, zone_, occurrence);
        if (!next && is_shared_) {
            throw invalid_argument("\"" + expression_.text + "\" has no further occurrence");
        }
        return next ? unless_ended(*next) : std::nullopt;
    }

    /// Returns the first occurrence after `time`, which must not precede the stored occurrence.
    [[nodiscard]] std::optional<std::int64_t> after(std::int64_t time) const
    {
        if (is_shared_ || expression_.interval == 0) {
            return successor(time);
        }
        // The distance may exceed the range of a signed number.
        const std::uint64_t passed =
            (static_cast<std::uint64_t>(time) - static_cast<std::uint64_t>(start_)) %
            static_cast<std::uint64_t>(expression_.interval);
        return successor(saturating_subtract(time, static_cast<std::int64_t>(passed)));
    }

private:
    [[nodiscard]] std::optional<std::int64_t> unless_ended(std::int64_t occurrence) const
    {
        return ends_at_ && occurrence > *ends_at_ ? std::nullopt : std::optional(occurrence);
    }

    bool is_shared_;
    std::int64_t start_;
    std::optional<std::int64_t> ends_at_;
    cron_expression expression_;
    time_zone zone_;
};

/// Returns the first occurrence that is not skipped as missed.
std::optional<std::int64_t> first_unskipped(const occurrence_sequence& sequence,
                                            const schedule& stored, std::int64_t due)
{
    if (is_untrue_time(*stored.next_fire_at, due)) {
        return sequence.successor(due);
    }
    const std::int64_t since = saturating_subtract(due, stored.grace);
    if (stored.missed == missed_occurrences::skip && *stored.next_fire_at < since) {
        return sequence.after(since - 1);
    }
    return sequence.first();
}

} // namespace

std::string_view text_of(missed_occurrences missed) noexcept
{
    switch (missed) {
    case missed_occurrences::skip:
        return "skip";
    case missed_occurrences::once:
        return "once";
    case missed_occurrences::all:
        break;
    }
    return "all";
}

missed_occurrences missed_of(std::string_view name) noexcept
{
    for (const auto policy : {missed_occurrences::skip, missed_occurrences::once}) {
        if (name == text_of(policy)) {
            return policy;
        }
    }
    return missed_occurrences::all;
}

std::string_view text_of(overlap_policy overlap) noexcept
{
    return overlap == overlap_policy::skip ? "skip" : "allow";
}

overlap_policy overlap_of(std::string_view name) noexcept
{
    return name == text_of(overlap_policy::skip) ? overlap_policy::skip : overlap_policy::allow;
}

std::string describe_schedule(std::string_view name)
{
    constexpr std::size_t max_bytes = 200;
    std::string printable = storable_error_text(name.substr(0, max_bytes));
    for (std::size_t at = 0; (at = printable.find('\0', at)) != std::string::npos;) {
        printable.replace(at, 1, "\xEF\xBF\xBD");
    }
    return "schedule \"" + printable + (name.size() > max_bytes ? "…\"" : "\"");
}

job_options copy_of(const job_keys& keys)
{
    job_options jobs;
    if (keys.unique) {
        jobs.unique = {std::string(keys.unique->key), keys.unique->while_running,
                       keys.unique->period, keys.on_conflict};
    }
    if (keys.limit) {
        jobs.limit = {std::string(keys.limit->key), keys.limit->max_concurrent};
    }
    if (keys.headers) {
        jobs.headers = std::string(*keys.headers);
    }
    return jobs;
}

job_keys job_options::keys() const
{
    job_keys result;
    if (unique) {
        result.unique = {unique->key, unique->while_running, unique->period};
        result.on_conflict = unique->on_conflict;
    }
    if (limit) {
        result.limit = {limit->key, limit->max_concurrent};
    }
    if (headers) {
        result.headers = *headers;
    }
    return result;
}

bool schedule_filter::includes(const schedule& candidate) const
{
    return (!queue || *queue == candidate.queue) &&
           (!name_part || candidate.name.contains(*name_part)) &&
           (!is_enabled || *is_enabled == candidate.is_enabled) &&
           (!has_ended || *has_ended != candidate.next_fire_at.has_value());
}

void require_schedule(const new_schedule& definition)
{
    require_max_attempts(definition.max_attempts);
    require_json(definition.payload);
    require_runs(definition.runs);
    require_grace(definition.grace);
    require_keys(definition.jobs.keys());
    require_one_overlap_rule(definition.overlap, definition.jobs);
}

schedule restarted_schedule(const std::optional<schedule>& existing, const new_schedule& definition,
                            std::int64_t now)
{
    schedule result = make_schedule(definition, now);
    if (existing) {
        result.is_enabled = existing->is_enabled;
        result.last_job = existing->last_job;
    }
    return result;
}

schedule added_schedule(const std::optional<schedule>& existing, const new_schedule& definition,
                        std::int64_t now)
{
    std::optional<schedule> continued =
        existing ? continued_schedule(*existing, definition, now) : std::nullopt;
    if (!continued) {
        require_fitting_steps(definition.expression);
    }
    return continued ? *std::move(continued) : restarted_schedule(existing, definition, now);
}

void require_change(const schedule_change& change)
{
    if (change.max_attempts) {
        require_max_attempts(*change.max_attempts);
    }
    if (change.payload) {
        require_json(*change.payload);
    }
    require_runs(change.runs.value_or(std::nullopt));
    require_grace(change.grace.value_or(0));
    require_keys(change.jobs().keys());
}

job_options schedule_change::jobs() const
{
    return {.unique = unique.value_or(std::nullopt),
            .limit = limit.value_or(std::nullopt),
            .headers = headers.value_or(std::nullopt)};
}

void apply_change(schedule& changed, const schedule_change& change, std::int64_t now)
{
    const auto assign_if_given = [](auto& member, const auto& value) {
        if (value) {
            member = *value;
        }
    };
    assign_if_given(changed.payload, change.payload);
    assign_if_given(changed.priority, change.priority);
    assign_if_given(changed.expires_in, change.expires_in);
    assign_if_given(changed.max_attempts, change.max_attempts);
    assign_if_given(changed.ends_at, change.ends_at);
    assign_if_given(changed.runs_left, change.runs);
    assign_if_given(changed.missed, change.missed);
    assign_if_given(changed.grace, change.grace);
    assign_if_given(changed.overlap, change.overlap);
    assign_if_given(changed.jobs.unique, change.unique);
    assign_if_given(changed.jobs.limit, change.limit);
    assign_if_given(changed.jobs.headers, change.headers);
    require_one_overlap_rule(changed.overlap, changed.jobs);
    if (change.expression) {
        start(changed, parse_cron(*change.expression, cron_grammar::registered), now);
    } else if (change.ends_at || change.runs) {
        continue_or_start_again(changed, now);
    }
}

std::optional<std::int64_t> next_after_pause(const schedule& paused, std::int64_t now)
{
    const std::int64_t last = std::min(now, paused.ends_at.value_or(now));
    if (!paused.next_fire_at || *paused.next_fire_at >= last || *paused.next_fire_at < 0 ||
        paused.missed != missed_occurrences::all || is_untrue_time(*paused.next_fire_at, now)) {
        return paused.next_fire_at;
    }
    try {
        const std::int64_t interval =
            parse_cron(paused.expression, cron_grammar::extended).interval;
        return last - (last - *paused.next_fire_at) % std::max<std::int64_t>(interval, 1);
    } catch (const invalid_argument&) {
        return paused.next_fire_at; // the tick reports it
    }
}

void require_time_zone(const std::optional<schedule>& existing, const schedule& changed)
{
    if (existing && existing->expression == changed.expression) {
        return;
    }
    const cron_expression parsed = parse_cron(changed.expression, cron_grammar::extended);
    const cron_expression always = parse_cron("* * * * *", cron_grammar::shared);
    const bool is_local = parsed.interval == 0 && (parsed.hour.values != always.hour.values ||
                                                   parsed.day.values != always.day.values ||
                                                   parsed.month.values != always.month.values ||
                                                   parsed.weekday.values != always.weekday.values);
    // With a zone, an expression for which both days must match would mean something else.
    if (is_local && parsed.zone.empty() && !parsed.restricts_both_days()) {
        throw invalid_argument("expression: \"" + parsed.text +
                               "\" names hours or days, and the hosts of a server may be in "
                               "different time zones. Write \"CRON_TZ=<zone> " +
                               parsed.text + "\", with a zone such as UTC or Europe/Berlin");
    }
}

due_occurrences find_due_occurrences(const schedule& stored, cron_grammar grammar, std::int64_t due)
{
    const occurrence_sequence sequence(stored, grammar);
    const std::size_t max_count =
        stored.missed == missed_occurrences::once ? 1 : max_occurrences_per_tick;
    due_occurrences result;
    result.next = first_unskipped(sequence, stored, due);
    while (result.next && *result.next <= due && result.occurrences.size() < max_count) {
        result.occurrences.push_back(*result.next);
        result.next = sequence.successor(*result.next);
    }
    if (result.next && *result.next <= due) {
        result.next = sequence.after(due);
    }
    return result;
}

std::vector<std::int64_t> resume_times(const schedule& stored, cron_grammar grammar,
                                       std::vector<std::int64_t> occurrences, std::int64_t due)
{
    if (occurrences.size() < max_occurrences_per_tick) {
        return occurrences;
    }
    // Occurrences can only be listed forwards, so this looks ever further back for the latest ones.
    const occurrence_sequence sequence(stored, grammar);
    const std::int64_t end = std::min(due, stored.ends_at.value_or(due));
    std::vector<std::int64_t> latest;
    for (std::int64_t reach = max_occurrences_per_tick; latest.size() < occurrences.size();
         reach = saturating_add(reach, reach)) {
        const std::int64_t start = saturating_subtract(end, reach);
        latest.clear();
        for (auto next = start > occurrences.front() ? sequence.after(start) : occurrences.front();
             next && *next <= end; next = sequence.successor(*next)) {
            latest.push_back(*next);
        }
    }
    // The first time is kept, so that a schedule which enqueues nothing stays unchanged.
    std::copy(latest.end() - std::ssize(occurrences) + 1, latest.end(), occurrences.begin() + 1);
    return occurrences;
}

bool is_out_of_reach(std::string_view expression, std::int64_t next_fire_at, std::int64_t now)
{
    try {
        const cron_expression parsed = parse_cron(expression, cron_grammar::registered);
        const time_zone zone = find_time_zone(parsed.zone);
        const auto first = next_occurrence(parsed, zone, now);
        const auto second = first ? next_occurrence(parsed, zone, *first) : std::nullopt;
        return second && next_fire_at > saturating_add(*second, max_clock_skew);
    } catch (const invalid_argument&) {
        return false; // the tick reports it once the schedule is due
    }
}

} // namespace skein::core
