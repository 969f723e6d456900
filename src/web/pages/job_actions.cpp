#include "web/pages/job_actions.hpp"

#include "text/excerpt.hpp"
#include "text/format.hpp"
#include "text/leftovers.hpp"
#include "text/percent_codes.hpp"
#include "text/states.hpp"
#include "text/workflows.hpp"
#include "web/html/values.hpp"
#include "web/pages/fields.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <ranges>
#include <vector>

namespace skein::web {

namespace {

constexpr std::array<job_command, 7> job_commands{{
    {"redrive", "Redrive", "Redrive %", "redriven", "dead"},
    {"purge", "Remove", "Remove %", "removed", "dead", true},
    {"priority", "Set priority", "Set the priority of % to ", "changed",
     " pending scheduled held suspended"},
    {"move", "Move to queue", "Move % to the queue ", "moved", " pending scheduled held suspended"},
    {"due", "Make due now", "Make % due now", "made due", "scheduled"},
    {"stop", "Ask to stop", "Ask % to stop", "asked to stop", "processing"},
    {"cancel", "Cancel jobs", "Cancel %", "cancelled",
     " pending scheduled held suspended processing", true},
}};

/// A field of the query that selects jobs.
struct job_condition {
    std::string_view name;
    std::string_view text;
    bool is_for_live = true;
    bool is_for_dead = true;
};

constexpr std::array<job_condition, 11> job_conditions{{
    {"state", "state"},
    {"kind", "kind"},
    {"payload", "payload contains"},
    {.name = "error", .text = "error contains", .is_for_live = false},
    {.name = "group", .text = "error group", .is_for_live = false},
    {.name = "retrying", .text = "retrying", .is_for_dead = false},
    {"unique", "unique key"},
    {"limited", "concurrency key"},
    {.name = "priority", .text = "priority from", .is_for_dead = false},
    {"age", "older than, in seconds"},
    {.name = "within", .text = "younger than, in seconds", .is_for_dead = false},
}};

/// Returns why a field that is set would be ignored; empty if it would not.
std::string_view why_ignored(const request& incoming, std::string_view name, std::string_view value)
{
    const std::string_view state = incoming.query["state"];
    const auto condition = std::ranges::find(job_conditions, name, &job_condition::name);
    if (condition == job_conditions.end()) {
        // A link may carry the fields of other programs, so only an action refuses them.
        const bool is_known =
            name == "name" || name == "after" || name == "notice" || name == "token";
        return is_known || incoming.method == "GET" ? "" : "there is no such condition";
    }
    if (name == "state") {
        return "";
    }
    if (state == "finished") {
        return "finished jobs are selected by their state alone";
    }
    if (state == "dead" ? !condition->is_for_dead : !condition->is_for_live) {
        return state == "dead" ? "it selects only live jobs" : "it selects only dead letters";
    }
    return name == "retrying" && value != "1" ? "only 1 is accepted" : "";
}

/// Returns the change that an action makes, which refers to `fields`. It is empty for actions that
/// change no field.
job_change change_of(const job_command& command, const form& fields)
{
    job_change change;
    if (command.name == "priority") {
        change.priority = fields.number("to");
        if (!change.priority) {
            throw error(errc::invalid_argument, "priority: give a whole number");
        }
    } else if (command.name == "move") {
        change.queue = fields.find("queue");
        if (!change.queue) {
            throw error(errc::invalid_argument, "queue: give the name of the new queue");
        }
    } else if (command.name == "due") {
        change.due = duration::zero();
    }
    return change;
}

/// Converts a field with an age in seconds to a time.
std::optional<clock::wall_time> time_before(const form& query, std::string_view name)
{
    const std::optional<std::int64_t> seconds = query.number(name);
    constexpr std::int64_t longest = std::int64_t{100} * 365 * 86400;
    if (!seconds) {
        return std::nullopt;
    }
    if (*seconds < 0 || *seconds > longest) {
        throw error(errc::invalid_argument, std::string(name) + ": at most 100 years are possible");
    }
    return std::chrono::system_clock::now() - std::chrono::seconds{*seconds};
}

job_filter live_jobs(const form& query, const counted_ids& among)
{
    job_filter filter;
    if (among) {
        filter.ids = *among;
    }
    if (const text::counted_state* const state = requested_state(query)) {
        filter.state = state->live;
    }
    filter.kind = query.find("kind");
    filter.payload_contains = query.find("payload");
    filter.unique_key = query.find("unique");
    filter.concurrency_key = query.find("limited");
    filter.min_priority = query.number("priority");
    filter.created_before = time_before(query, "age");
    if (!among) { // those that were counted grow older while the question is open
        filter.created_since = time_before(query, "within");
    }
    filter.is_retrying = query.find("retrying").has_value();
    filter.all = !filter.state && !filter.is_retrying && !filter.kind && !filter.payload_contains &&
                 !filter.unique_key && !filter.concurrency_key && !filter.min_priority &&
                 !filter.created_before && !filter.created_since && !among;
    return filter;
}

dead_letter_filter dead_jobs(const form& query, const counted_ids& among)
{
    dead_letter_filter filter;
    if (among) {
        filter.ids = *among;
    }
    filter.kind = query.find("kind");
    filter.payload_contains = query.find("payload");
    filter.error_contains = query.find("error");
    filter.error_group = query.find("group");
    filter.unique_key = query.find("unique");
    filter.concurrency_key = query.find("limited");
    filter.died_before = time_before(query, "age");
    filter.all = !filter.kind && !filter.payload_contains && !filter.error_contains &&
                 !filter.error_group && !filter.unique_key && !filter.concurrency_key &&
                 !filter.died_before && !among;
    return filter;
}

/// In any other state, a job is due already, or something other than its due time keeps it back.
asio::awaitable<bool> make_due_if_scheduled(skein::queue queue, std::int64_t id)
{
    const std::optional<job_info> job = co_await queue.find(id);
    if (!job || job->state != job_state::scheduled) {
        co_return false;
    }
    const job_change change{.due = duration::zero()};
    co_return co_await queue.change(id, change);
}

markup text_field(const page_context& ctx, std::string_view name, std::string_view label)
{
    return html(R"(<label>{} <input name="{}" value="{}"></label>)", label, name,
                ctx.request.query[name]);
}

markup age_field(const page_context& ctx, std::string_view name, std::string_view label)
{
    constexpr std::array<std::array<std::string_view, 2>, 6> ages{{{"", "any time"},
                                                                   {"60", "a minute"},
                                                                   {"600", "10 minutes"},
                                                                   {"3600", "an hour"},
                                                                   {"86400", "a day"},
                                                                   {"604800", "a week"}}};
    markup options;
    for (const auto& [value, text] : ages) {
        options += html(R"(<option value="{}"{}>{}</option>)", value,
                        ctx.request.query[name] == value ? html(" selected") : markup(), text);
    }
    return html(R"(<label>{} <select name="{}">{}</select></label>)", label, name, options);
}

} // namespace

const text::counted_state* requested_state(const form& query)
{
    const text::counted_state* const state = text::find_state(query["state"]);
    if (state == nullptr && query.find("state")) {
        std::string names;
        for (const text::counted_state& entry : text::counted_states) {
            names += (names.empty() ? "" : ", ") + to_string(entry.state);
        }
        throw error(errc::invalid_argument, "state: give one of " + names);
    }
    return state;
}

bool job_command::applies_to(std::string_view state) const
{
    return state.empty() ? states.starts_with(' ') : states.contains(state);
}

std::string job_command::describe(const std::string& jobs, const form& fields) const
{
    const job_change change = change_of(*this, fields);
    return std::string(phrase).replace(phrase.find('%'), 1, jobs) +
           (change.priority ? std::to_string(*change.priority) : "") +
           std::string(change.queue ? fields["queue"] : "");
}

std::string job_command::describe_rest() const
{
    const std::string_view reason = name == "move"       ? text::why_not_moved
                                    : name == "redrive"  ? text::why_not_redriven
                                    : name == "priority" ? "is processing, or has left the list"
                                                         : "";
    return reason.empty() ? "had changed meanwhile"
                          : "stayed. A job stays if it " + std::string(reason);
}

std::vector<job_command> commands_for(std::string_view state)
{
    std::vector<job_command> result;
    for (const job_command& command : job_commands) {
        if (command.applies_to(state)) {
            result.push_back(command);
        }
    }
    return result;
}

const job_command* find_command(std::string_view name)
{
    const auto match = std::ranges::find(job_commands, name, &job_command::name);
    return match == job_commands.end() ? nullptr : &*match;
}

job_action action_of(const job_command& command, const skein::queue& queue, const form& fields)
{
    if (command.name == "redrive") {
        return [dead_letters = queue.dead_letters()](std::int64_t id) {
            return dead_letters.redrive(id);
        };
    }
    if (command.name == "purge") {
        return [dead_letters = queue.dead_letters()](std::int64_t id) {
            return dead_letters.purge(id);
        };
    }
    if (command.name == "stop") {
        return [queue](std::int64_t id) { return queue.request_stop(id); };
    }
    if (command.name == "cancel") {
        return [queue](std::int64_t id) { return queue.cancel(id); };
    }
    if (command.name == "due") {
        return [queue](std::int64_t id) { return make_due_if_scheduled(queue, id); };
    }
    const job_change change = change_of(command, fields);
    return [queue, change](std::int64_t id) { return queue.change(id, change); };
}

bulk_action bulk_action_of(const job_command& command, const context_ptr& ctx, counted_ids among)
{
    if (command.name == "stop") {
        return {};
    }
    return [name = command.name, change = change_of(command, ctx->request.body), ctx,
            among = std::move(among)](const progress_callback& on_progress) {
        const form& query = ctx->request.query;
        const skein::queue queue = ctx->monitor->db.queue(query["name"]);
        if (name == "redrive") {
            return queue.dead_letters().redrive_many(dead_jobs(query, among), on_progress);
        }
        if (name == "purge") {
            return queue.dead_letters().purge_many(dead_jobs(query, among), on_progress);
        }
        return name == "cancel" ? queue.cancel_many(live_jobs(query, among), on_progress)
                                : queue.change_many(live_jobs(query, among), change, on_progress);
    };
}

asio::awaitable<removal_effects> effects_of(const job_command* command, skein::database db,
                                            std::span<const std::int64_t> ids)
{
    removal_effects effects;
    if (command->is_destructive) {
        effects = co_await db.preview_removal(ids);
    }
    co_return effects;
}

asio::awaitable<markup> lifted_pause_warning(context_ptr ctx, skein::queue source,
                                             std::span<const std::int64_t> ids)
{
    const form& fields = ctx->request.body;
    if ((fields["do"] != "move" && fields["do"] != "change") || !fields.find("queue")) {
        co_return markup();
    }
    const skein::queue target = ctx->monitor->db.queue(fields["queue"]);
    job_filter moved;
    moved.ids = std::ranges::to<std::vector>(ids);
    list_options options{.limit = 1000};
    do {
        const list_page<configured_key> keys = co_await source.configured_keys(options);
        for (const auto& [key, settings] : keys) {
            if (settings.concurrency != 0) {
                continue;
            }
            moved.concurrency_key = key;
            const std::size_t count = co_await source.count(moved);
            const key_settings in_target = co_await target.settings(key);
            if (count != 0 && in_target.concurrency != 0) {
                co_return html("<p>The key <q>{}</q> is paused here, but not in the queue {}, so "
                               "its jobs will run there.</p>",
                               shortened(key, 200), queue_link(target.name()));
            }
        }
        options.after = keys.next;
    } while (options.after);
    co_return markup();
}

markup error_line(const job_info& job)
{
    constexpr std::size_t longest = 160;
    const std::string reason =
        job.last_error.value_or(job.errors.empty() ? "" : job.errors.back().text);
    return reason.empty()
               ? markup()
               : html(R"(<span class="error">{}</span>)", text::error_excerpt(reason, longest));
}

markup obstacle_line(const job_info& job)
{
    if (!job.wait && job.holds.empty()) {
        return {};
    }
    constexpr std::size_t longest = 200;
    const std::string obstacle =
        job.wait ? text::describe_wait(*job.wait, std::chrono::system_clock::now())
                 : text::describe_holds(job);
    return html(R"(<span class="obstacle">{}</span>)", text::error_excerpt(obstacle, longest));
}

std::string identity_of(const job_info& job)
{
    const auto second = std::chrono::floor<std::chrono::seconds>(job.created_at);
    return std::to_string(job.id) + '@' + std::to_string(second.time_since_epoch().count());
}

std::int64_t id_in(std::string_view identity)
{
    return form{{"id", identity.substr(0, identity.find('@'))}}.numbers("id").front();
}

void require_same_job(std::string_view identity, const job_info& job)
{
    if (identity.contains('@') && identity != identity_of(job)) {
        throw outdated_form("job " + std::to_string(job.id) +
                            " is not the job that the page has shown under this id. The database "
                            "may have been restored");
    }
}

bool has_lapsed(const job_info& job)
{
    return job.state == job_state::processing && !job.claimed_at && job.leased_until &&
           *job.leased_until < std::chrono::system_clock::now();
}

markup state_badge(const job_info& job)
{
    const std::string name = to_string(job.state);
    return html(R"(<span class="badge {}">{}</span>{})", name, name,
                has_lapsed(job) ? html(R"( <span class="badge lapsed">lapsed</span>)") : markup());
}

asio::awaitable<list_page<job_info>> find_jobs(context_ptr ctx, list_options options,
                                               dead_letter_order order, counted_ids among)
{
    require_known_conditions(*ctx);
    const form& query = ctx->request.query;
    const skein::queue queue = ctx->monitor->db.queue(query["name"]);
    if (query.find("payload") && !ctx->sees_payloads()) { // a search would reveal them bit by bit
        throw error(errc::invalid_argument, "payload: payloads are hidden from readers");
    }
    if (query.find("unique") && !ctx->sees_payloads()) { // a key may be a copy of the payload
        throw error(errc::invalid_argument, "unique: unique keys are hidden from readers");
    }
    list_page<job_info> page;
    if (query["state"] == "dead") {
        const skein::dead_letters dead_letters = queue.dead_letters();
        page = co_await dead_letters.list(dead_jobs(query, among), options, order);
    } else if (query["state"] == "finished") {
        page = co_await queue.list_finished(options);
    } else {
        page = co_await queue.list(live_jobs(query, among), options);
    }
    co_return page;
}

asio::awaitable<std::vector<std::int64_t>> find_job_ids(context_ptr ctx)
{
    const job_finder find = [&](const list_options& options) {
        return find_jobs(ctx, options, dead_letter_order::oldest_first);
    };
    co_return co_await list_ids(find);
}

void require_known_conditions(const page_context& ctx)
{
    static_cast<void>(requested_state(ctx.request.query));
    for (const auto& [name, value] : ctx.request.query.fields()) {
        const std::string_view reason = value.empty() ? "" : why_ignored(ctx.request, name, value);
        if (!reason.empty()) {
            throw error(errc::invalid_argument, name + ": " + std::string(reason));
        }
    }
}

asio::awaitable<markup> list_conditions(context_ptr ctx)
{
    const form& query = ctx->request.query;
    markup items;
    for (const job_condition& condition : job_conditions) {
        if (const auto value = query.find(condition.name)) {
            items += html("<li>{}: {}</li>", condition.text, *value);
        }
    }
    if (query.find("group")) {
        const skein::dead_letters letters = ctx->monitor->db.queue(query["name"]).dead_letters();
        const std::vector<error_group> groups = co_await letters.errors(dead_jobs(query, nullptr));
        for (const error_group& group : groups) {
            items += html("<li>its error: {}</li>", text::error_excerpt(group.pattern, 400));
        }
    }
    co_return items.empty() ? html("<p>No filter is set: these are all jobs of the queue.</p>")
                            : html("<ul>{}</ul>", items);
}

form filter_for_state(const page_context& ctx, std::string_view state)
{
    form query{{"name", ctx.request.query["name"]}};
    for (const job_condition& condition : job_conditions) {
        const bool applies = state == "dead" ? condition.is_for_dead : condition.is_for_live;
        if (ctx.request.page == "queue" && state != "finished" && applies &&
            condition.name != "retrying") {
            query = query.with(condition.name, ctx.request.query[condition.name]);
        }
    }
    return query.with("state", state);
}

markup filter_form(const page_context& ctx)
{
    const std::string_view state = ctx.request.query["state"];
    if (state == "finished") {
        return html(R"(<p class="remark">Finished jobs have no filter, but you can {}.</p>)",
                    link(url("search", {{"state", state}}), "search them"));
    }
    markup fields = text_field(ctx, "kind", "Kind");
    fields += ctx.sees_payloads() ? text_field(ctx, "payload", "Payload contains") : markup();
    fields += ctx.sees_payloads() ? text_field(ctx, "unique", "Unique key") : markup();
    fields += text_field(ctx, "limited", "Concurrency key");
    if (state == "dead") {
        fields += text_field(ctx, "error", "Error contains");
        fields +=
            ctx.request.query.find("group") ? text_field(ctx, "group", "Error group") : markup();
        fields += age_field(ctx, "age", "Dead for");
    } else {
        fields += html(R"(<label>Priority from <input name="priority" value="{}" size="4")"
                       R"( inputmode="numeric"></label>)",
                       ctx.request.query["priority"]);
        fields += age_field(ctx, "age", "Older than");
        fields += age_field(ctx, "within", "Younger than");
        fields += html(R"(<input type="hidden" name="retrying" value="{}">)",
                       ctx.request.query["retrying"]);
    }
    return html(
        R"(<form class="filter" role="search"><input type="hidden" name="name*" value="{}">)"
        R"(<input type="hidden" name="state" value="{}">{}<button>Find</button></form>)",
        text::percent_encoded(ctx.request.query["name"]), state, fields);
}

} // namespace skein::web
