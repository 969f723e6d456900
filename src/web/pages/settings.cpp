// The tab of a queue with its stored settings, and those of its concurrency keys.

#include "text/settings.hpp"
#include "text/capacity.hpp"
#include "text/durations.hpp"
#include "text/percent_codes.hpp"
#include "web/html/values.hpp"
#include "web/pages/fields.hpp"
#include "web/pages/selection.hpp"

#include <skein/error.hpp>
#include <skein/queue_settings.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace skein::web {

namespace {

constexpr std::size_t keys_on_a_page = 50;
constexpr std::size_t largest_keys_on_a_page = 20;

using text::setting_text;

/// Whether a field is empty, or says that there is no such setting.
bool is_lifted(const form& fields, std::string_view name)
{
    return text::trimmed(fields[name]).empty() || text::lifts_setting(fields[name]);
}

/// `fallback`: the queue's limit for each key.
std::string key_limit_text(const key_settings& settings, std::optional<std::int64_t> fallback = {})
{
    if (settings.concurrency) {
        return setting_text(settings.concurrency) + (settings.concurrency == 0 ? " (paused)" : "");
    }
    return fallback ? setting_text(fallback) + " (the queue's)" : "as its latest job says";
}

markup limit_field(const form& sent, std::string_view name, std::string_view label,
                   const std::optional<std::int64_t>& limit)
{
    return edit_field(sent, name, label, limit ? std::to_string(*limit) : "");
}

void edit_limit(const form& fields, std::string_view name, std::optional<std::int64_t>& limit)
{
    if (is_edited(fields, name)) {
        limit = is_lifted(fields, name) ? std::nullopt : fields.number(name);
    }
}

void edit_size(const form& fields, std::string_view name, std::optional<std::int64_t>& size)
{
    if (is_edited(fields, name)) {
        size = text::parse_size(fields[name]);
        if (!size && !is_lifted(fields, name)) {
            throw error(errc::invalid_argument,
                        std::string(name) + ": give a size, such as 4096, 500kB or 64MiB");
        }
    }
}

markup rate_fields(const form& sent, const std::optional<paced>& rate)
{
    const std::string shown = rate ? text::rate_text(*rate) : "";
    return html("{}{}", edit_field(sent, "rate", "Rate", shown, "e.g. 5/min"),
                edit_field(sent, "burst", "Burst", rate ? std::to_string(rate->burst) : ""));
}

/// Applies the edits of `rate_fields`.
void edit_rate(const form& fields, std::optional<paced>& rate)
{
    std::optional<std::int64_t> burst = rate ? rate->burst : 1;
    edit_limit(fields, "burst", burst);
    if (is_edited(fields, "rate")) {
        rate = text::parse_rate(fields["rate"]);
        if (!rate && !is_lifted(fields, "rate")) {
            throw error(errc::invalid_argument,
                        "rate: give jobs per time, such as 100/s or 5/10min");
        }
    }
    if (rate) {
        rate->burst = burst.value_or(1);
    } else if (burst && is_edited(fields, "burst")) {
        throw error(errc::invalid_argument, "burst: it needs a rate");
    }
}

markup settings_form(const page_context& ctx, const markup& fields, const markup& save)
{
    return html(R"({}<p class="remark">Only the fields that you edit are saved. )"
                "To lift a setting, clear its field, or type none.</p>",
                edit_form(ctx, fields, save));
}

markup capacity_facts(const queue_settings& settings, const queue_usage& usage)
{
    if (!text::has_capacity(settings)) {
        return html("<div><dt>Capacity</dt><dd>none</dd></div>");
    }
    const std::string limits = text::load_in_words(settings.max_jobs, settings.max_bytes);
    return html("<div><dt>Capacity</dt><dd>{}</dd></div><div><dt>When full</dt><dd>{}</dd></div>"
                "<div><dt>Limit of dead letters</dt><dd>{}</dd></div>"
                "<div><dt>In use</dt><dd>{}</dd></div><div><dt>Dropped</dt><dd>{}</dd></div>",
                limits.empty() ? "none" : limits, text::name_of(settings.when_full),
                setting_text(settings.max_dead_letters),
                text::load_in_words(usage.jobs, usage.bytes), text::drops_in_words(usage));
}

markup capacity_fields(const form& sent, const queue_settings& settings)
{
    const std::string_view chosen =
        sent_value(sent, "when_full", text::name_of(settings.when_full));
    markup policies;
    for (const overflow_policy policy : text::overflow_policies) {
        policies += html("<option{}>{}</option>",
                         text::name_of(policy) == chosen ? html(" selected") : markup(),
                         text::name_of(policy));
    }
    return html(R"({}{}<label>When full <select name="when_full">{}</select></label>{}{})",
                limit_field(sent, "max_jobs", "Capacity: jobs", settings.max_jobs),
                limit_field(sent, "max_bytes", "Bytes", settings.max_bytes), policies,
                digest_field(sent, "when_full", text::name_of(settings.when_full)),
                limit_field(sent, "max_dead_letters", "Dead letters", settings.max_dead_letters));
}

/// Applies the edits of a queue's form. The policy is lifted with the last limit that it applies
/// to.
queue_settings with_edits(queue_settings settings, const form& fields)
{
    expect_fields(fields,
                  {"concurrency", "key_concurrency", "rate", "burst", "max_jobs", "max_bytes",
                   "when_full", "max_dead_letters", "keep_finished", "on_death"});
    edit_limit(fields, "concurrency", settings.concurrency);
    edit_limit(fields, "key_concurrency", settings.key_concurrency);
    edit_rate(fields, settings.rate);
    edit_limit(fields, "max_jobs", settings.max_jobs);
    edit_size(fields, "max_bytes", settings.max_bytes);
    edit_limit(fields, "max_dead_letters", settings.max_dead_letters);
    if (is_edited(fields, "keep_finished")) {
        settings.keep_finished = is_lifted(fields, "keep_finished")
                                     ? std::nullopt
                                     : duration_in(fields, "keep_finished");
    }
    if (is_edited(fields, "on_death")) {
        settings.on_death = is_lifted(fields, "on_death") ? std::nullopt : fields.find("on_death");
    }
    if (is_edited(fields, "when_full")) {
        const std::optional<overflow_policy> policy =
            text::parse_overflow_policy(fields["when_full"]);
        if (!policy) {
            throw error(errc::invalid_argument, "when_full: choose one of the listed policies");
        }
        settings.when_full = *policy;
    } else if (!settings.max_jobs && !settings.max_bytes) {
        settings.when_full = overflow_policy::wait;
    }
    return settings;
}

key_settings with_edits(key_settings settings, const form& fields)
{
    expect_fields(fields, {"key", "concurrency"});
    if (fields.values("key").empty()) {
        throw error(errc::invalid_argument, "key: it is missing");
    }
    edit_limit(fields, "concurrency", settings.concurrency);
    return settings;
}

markup queue_section(const page_context& ctx, const queue_settings& settings,
                     const queue_usage& usage)
{
    markup section =
        html(R"(<dl id="stored" class="facts">)"
             R"(<div><dt>Concurrency</dt><dd>{}</dd></div>)"
             R"(<div><dt>Concurrency of each key</dt><dd>{}</dd></div>)"
             R"(<div><dt>Rate</dt><dd>{}</dd></div>{})"
             R"(<div><dt>Keep finished jobs</dt><dd>{}</dd></div>)"
             R"(<div><dt>Notices of deaths go to</dt><dd>{}</dd></div></dl>)",
             setting_text(settings.concurrency), setting_text(settings.key_concurrency),
             setting_text(settings.rate), capacity_facts(settings, usage),
             setting_text(settings.keep_finished), settings.on_death.value_or("none"));
    if (ctx.may_change()) {
        const form& sent = sent_by(ctx, "configure");
        markup fields = limit_field(sent, "concurrency", "Concurrency", settings.concurrency);
        fields +=
            limit_field(sent, "key_concurrency", "Concurrency per key", settings.key_concurrency);
        fields += rate_fields(sent, settings.rate);
        fields += capacity_fields(sent, settings);
        fields += edit_field(
            sent, "keep_finished", "Keep finished",
            settings.keep_finished ? text::duration_text(*settings.keep_finished) : "", "e.g. 7d");
        fields +=
            edit_field(sent, "on_death", "On death", settings.on_death.value_or(""), "a queue");
        section += settings_form(ctx, fields, button("do", "configure", "Save"));
    }
    return section;
}

markup key_table(const page_context& ctx, const list_page<configured_key>& keys)
{
    if (keys.empty()) {
        return nothing("No key has settings of its own.");
    }
    const form& query = ctx.request.query;
    markup rows;
    for (const auto& [key, settings] : keys) {
        const form change{{"name", query["name"]}, {"after", query["after"]}, {"key", key}};
        rows +=
            html(R"(<tr><th scope="row">{}</th><td class="n">{}</td>)"
                 R"(<td class="do">{}</td></tr>)",
                 preview(key), key_limit_text(settings),
                 ctx.may_change() ? link(url("settings", change) + "#key", "Change") : markup());
    }
    return html("{}{}", table("Keys", {{"Key"}, {"Concurrency", "n"}, {"Change", "do"}}, rows),
                next_page_link(ctx, keys.next));
}

markup largest_keys(const page_context& ctx, const queue_settings& settings,
                    const std::vector<key_count>& keys)
{
    const std::string_view queue = ctx.request.query["name"];
    markup rows;
    for (const key_count& entry : keys) {
        const std::string change = url("settings", {{"name", queue}, {"key", entry.key}}) + "#key";
        rows += html(R"(<tr><th scope="row">{}</th>{}{}<td class="n">{}</td>)"
                     R"(<td class="do">{}</td></tr>)",
                     link(url("queue", {{"name", queue}, {"limited", entry.key}}),
                          entry.key.empty() ? "(no name)" : entry.key),
                     estimate_cell(entry.live, entry.is_estimated), number_cell(entry.processing),
                     key_limit_text(entry.settings, settings.key_concurrency),
                     ctx.may_change() ? link(change, "Limit or pause") : markup());
    }
    const std::vector<column> columns{
        {"Key"}, {"Jobs", "n"}, {"Processing", "n"}, {"Concurrency", "n"}, {"Change", "do"}};
    return rows.empty() ? rows
                        : html("<h2>Largest keys</h2>{}", table("Largest keys", columns, rows));
}

/// `chosen`: the key whose link was followed. Absent: the form asks for a key.
markup key_form(const page_context& ctx, const std::optional<configured_key>& chosen)
{
    if (!ctx.may_change()) {
        return {};
    }
    const form& sent = sent_by(ctx, "configure key");
    constexpr std::string_view label = "Concurrency (0 pauses)";
    // Without a chosen key, the field has no digest, so that leaving it empty lifts the key's
    // limit.
    const markup fields =
        chosen ? html(R"(<p class="long">{}</p><input type="hidden" name="key*" value="{}">{})",
                      preview(chosen->key), text::percent_encoded(chosen->key),
                      limit_field(sent, "concurrency", label, chosen->settings.concurrency))
               : html(R"(<label>Key <input name="key" value="{}" required></label>)"
                      R"(<label>{} <input name="concurrency" value="{}" size="10"></label>)",
                      sent["key"], label, sent["concurrency"]);
    return settings_form(ctx, fields, button("do", "configure key", "Save the key"));
}

/// Logs the edited fields, and returns to the page.
reply report_settings(const page_context& ctx, bool has_changed)
{
    const form& fields = ctx.request.body;
    std::string target = "queue " + std::string(ctx.request.query["name"]) + ':';
    for (const std::string& key : fields.values("key")) {
        target += " key " + key + ':';
    }
    for (const auto& [name, value] : fields.fields()) {
        if (name != "key" && !is_control_field(name) && is_edited(fields, name)) {
            target += ' ' + name + '=' + (value.empty() ? "none" : value);
        }
    }
    log_change(ctx, fields["do"], target, has_changed ? 1 : 0);
    return back(ctx, has_changed ? "The settings are saved. Jobs that are processing continue."
                                 : "Nothing was changed.");
}

bool edits_capacity(const form& fields)
{
    return is_edited(fields, "max_jobs") || is_edited(fields, "max_bytes") ||
           is_edited(fields, "when_full") || is_edited(fields, "max_dead_letters");
}

/// Returns a question if more would be dropped than the request has agreed to.
std::optional<reply> excess_question(const page_context& ctx, const queue_excess& excess)
{
    if (accepts_loss(ctx, {excess.jobs, excess.dead_letters})) {
        return std::nullopt;
    }
    std::string loss = excess.jobs == 0 ? "" : counted(excess.jobs, "job");
    if (excess.dead_letters != 0) {
        loss += (loss.empty() ? "" : " and ") + counted(excess.dead_letters, "dead letter");
    }
    return confirmation(ctx, "Save and drop " + loss,
                        html("<p>The queue {} holds more than these settings allow. The oldest "
                             "are dropped as new ones arrive, and cannot be restored. Jobs that "
                             "must run after them are lost, too.</p>",
                             queue_link(ctx.request.query["name"])),
                        true, answer_for({excess.jobs, excess.dead_letters}));
}

} // namespace

asio::awaitable<reply> show_settings(context_ptr ctx)
{
    const form& query = ctx->request.query;
    const skein::queue queue = ctx->monitor->db.queue(query["name"]);
    const queue_settings settings = co_await queue.settings();
    const queue_usage usage = co_await queue.usage();
    const std::optional<std::string> after(query.find("after"));
    const list_options options{.limit = keys_on_a_page, .after = after};
    const list_page<configured_key> keys = co_await queue.configured_keys(options);
    const std::vector<key_count> largest = co_await queue.key_counts(largest_keys_on_a_page);
    std::optional<configured_key> chosen;
    if (!query.values("key").empty()) { // a key may be empty
        const key_settings stored = co_await queue.settings(query["key"]);
        chosen = configured_key{std::string(query["key"]), stored};
    }
    co_return in_queue_frame(
        *ctx,
        html(R"(<div id="settings" data-live>{}<div id="largest">{}</div><h2>Keys</h2>)"
             R"(<div id="keys">{}</div><div id="key">{}</div></div>)",
             queue_section(*ctx, settings, usage), largest_keys(*ctx, settings, largest),
             key_table(*ctx, keys), key_form(*ctx, chosen)),
        true);
}

asio::awaitable<reply> change_settings(context_ptr ctx)
{
    const form& fields = ctx->request.body;
    const std::string_view action = fields["do"];
    const skein::queue queue = ctx->monitor->db.queue(ctx->request.query["name"]);
    if (action == "configure key") {
        const key_settings stored = co_await queue.settings(fields["key"]);
        const key_settings edited = with_edits(stored, fields);
        const bool has_changed = co_await queue.replace_settings(fields["key"], edited);
        co_return report_settings(*ctx, has_changed);
    }
    if (action != "configure") {
        refuse_action();
    }
    queue_settings stored = co_await queue.settings();
    queue_settings edited = with_edits(stored, fields);
    // Counting can take a while. If somebody changes the settings meanwhile, start from theirs.
    for (std::optional<queue_settings> checked; edits_capacity(fields) && checked != edited;) {
        const queue_excess excess = co_await queue.count_excess(edited);
        if (std::optional<reply> question = excess_question(*ctx, excess)) {
            co_return std::move(*question);
        }
        checked = edited;
        stored = co_await queue.settings();
        edited = with_edits(stored, fields);
    }
    const bool has_changed = co_await queue.replace_settings(edited);
    co_return report_settings(*ctx, has_changed);
}

} // namespace skein::web
