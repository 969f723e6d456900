// The tab of a queue with its stored settings, and those of its concurrency keys.

#include "text/capacity.hpp"
#include "text/percent_codes.hpp"
#include "text/rates.hpp"
#include "web/html/values.hpp"
#include "web/pages/page.hpp"

#include <skein/error.hpp>
#include <skein/queue_settings.hpp>

#include <cstdint>
#include <locale>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

namespace skein::web {

namespace {

constexpr std::size_t keys_on_a_page = 50;

std::string setting_text(const std::optional<std::int64_t>& limit)
{
    return limit ? std::to_string(*limit) : "none";
}

std::string setting_text(const std::optional<paced>& rate)
{
    return rate ? text::rate_in_words(*rate) : "none";
}

std::string setting_text(const std::optional<duration>& length)
{
    return length ? text::in_seconds(*length) + " s" : "none";
}

markup seconds_field(std::string_view name, std::string_view label,
                     const std::optional<duration>& length)
{
    return html(R"(<label>{} <input name="{}" value="{}" size="8" inputmode="decimal"></label>)",
                label, name, length ? text::in_seconds(*length) : "");
}

duration seconds_in(const form& fields, const std::string& name)
{
    std::istringstream digits{std::string(fields[name])};
    digits.imbue(std::locale::classic());
    double seconds = 0;
    if (!(digits >> seconds) || !digits.eof()) {
        throw error(errc::invalid_argument,
                    name + ": give a number of seconds, such as 60 or 0.25");
    }
    return duration(seconds);
}

markup limit_field(std::string_view name, std::string_view label,
                   const std::optional<std::int64_t>& limit)
{
    return html(R"(<label>{} <input name="{}" value="{}" size="8" inputmode="numeric"></label>)",
                label, name, limit ? std::to_string(*limit) : "");
}

markup rate_fields(const std::optional<paced>& rate)
{
    const paced shown = rate.value_or(paced(1, std::chrono::seconds{1}));
    return html(
        "{}{}{}",
        limit_field("permits", "Rate: jobs", rate ? std::optional(rate->permits) : std::nullopt),
        seconds_field("per", "In seconds", shown.per), limit_field("burst", "Burst", shown.burst));
}

/// Reads the fields of `rate_fields`.
std::optional<paced> rate_in(const form& fields)
{
    const std::optional<std::int64_t> permits = fields.number("permits");
    if (!permits) {
        return std::nullopt;
    }
    return paced(*permits, seconds_in(fields, "per"), fields.number("burst").value_or(1));
}

markup settings_form(const page_context& ctx, const markup& fields, const markup& save)
{
    return html(R"(<form method="post" action="{}" class="change">{}<p>{}</p></form>)"
                R"(<p class="remark">An empty limit or number of jobs lifts that setting.</p>)",
                ctx.address(), fields, save);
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

markup capacity_fields(const queue_settings& settings)
{
    markup policies;
    for (const overflow_policy policy : text::overflow_policies) {
        policies += html("<option{}>{}</option>",
                         policy == settings.when_full ? html(" selected") : markup(),
                         text::name_of(policy));
    }
    return html(R"({}{}<label>When full <select name="when_full">{}</select></label>{})",
                limit_field("max_jobs", "Capacity: jobs", settings.max_jobs),
                limit_field("max_bytes", "Bytes", settings.max_bytes), policies,
                limit_field("max_dead_letters", "Dead letters", settings.max_dead_letters));
}

/// Reads the form of a queue. The policy is lifted together with the last limit that it applies to.
queue_settings queue_settings_in(const form& fields)
{
    queue_settings settings{.concurrency = fields.number("concurrency"),
                            .key_concurrency = fields.number("key_concurrency"),
                            .rate = rate_in(fields),
                            .max_jobs = fields.number("max_jobs"),
                            .max_bytes = fields.number("max_bytes"),
                            .max_dead_letters = fields.number("max_dead_letters")};
    if (!fields["keep_finished"].empty()) {
        settings.keep_finished = seconds_in(fields, "keep_finished");
    }
    if (settings.max_jobs || settings.max_bytes) {
        const std::optional<overflow_policy> policy =
            text::parse_overflow_policy(fields["when_full"]);
        if (!policy) {
            throw error(errc::invalid_argument, "when_full: give wait, refuse or drop_oldest");
        }
        settings.when_full = *policy;
    }
    return settings;
}

markup queue_section(const page_context& ctx, const queue_settings& settings,
                     const queue_usage& usage)
{
    markup section = html(R"(<dl class="facts"><div><dt>Concurrency</dt><dd>{}</dd></div>)"
                          R"(<div><dt>Concurrency of each key</dt><dd>{}</dd></div>)"
                          R"(<div><dt>Rate</dt><dd>{}</dd></div>{})"
                          R"(<div><dt>Keep finished jobs</dt><dd>{}</dd></div></dl>)",
                          setting_text(settings.concurrency),
                          setting_text(settings.key_concurrency), setting_text(settings.rate),
                          capacity_facts(settings, usage), setting_text(settings.keep_finished));
    if (ctx.may_change()) {
        markup fields = limit_field("concurrency", "Concurrency", settings.concurrency);
        fields += limit_field("key_concurrency", "Concurrency per key", settings.key_concurrency);
        fields += rate_fields(settings.rate);
        fields += capacity_fields(settings);
        fields += seconds_field("keep_finished", "Keep finished: seconds", settings.keep_finished);
        section += settings_form(ctx, fields, button("do", "configure", "Save"));
    }
    return section;
}

markup key_table(const page_context& ctx, const list_page<configured_key>& keys)
{
    if (keys.empty()) {
        return nothing("No key has settings of its own.");
    }
    const form query = ctx.request.query.with("notice", "");
    markup rows;
    for (const auto& [key, settings] : keys) {
        const form change{{"name", query["name"]}, {"after", query["after"]}, {"key", key}};
        rows += html(R"(<tr><th scope="row">{}</th><td class="n">{}</td><td>{}</td>)"
                     R"(<td class="do">{}</td></tr>)",
                     preview(key), setting_text(settings.concurrency), setting_text(settings.rate),
                     ctx.may_change() ? link(url("settings", change), "Change") : markup());
    }
    markup content =
        table("Keys", {{"Key"}, {"Concurrency", "n"}, {"Rate"}, {"Change", "do"}}, rows);
    if (keys.next) {
        content += html(R"(<p class="pages">{}</p>)",
                        link(url("settings", query.with("after", *keys.next)), "Next page"));
    }
    return content;
}

/// `chosen`: the key whose link was followed. Absent: the form asks for a key.
markup key_form(const page_context& ctx, const std::optional<configured_key>& chosen)
{
    if (!ctx.may_change()) {
        return {};
    }
    const key_settings settings = chosen ? chosen->settings : key_settings();
    markup fields =
        chosen ? html(R"(<p class="long">{}</p><input type="hidden" name="key*" value="{}">)",
                      preview(chosen->key), text::percent_encoded(chosen->key))
               : html(R"(<label>Key <input name="key" required></label>)");
    fields += limit_field("concurrency", "Concurrency", settings.concurrency);
    fields += rate_fields(settings.rate);
    return settings_form(ctx, fields, button("do", "configure key", "Save the key"));
}

/// Returns the settings that queues and keys have in common, for the audit log.
template <class Settings>
std::string audit_text(const Settings& settings)
{
    return "concurrency=" + setting_text(settings.concurrency) +
           " rate=" + setting_text(settings.rate);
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
    std::optional<configured_key> chosen;
    if (!query.values("key").empty()) { // a key may be empty
        const key_settings stored = co_await queue.settings(query["key"]);
        chosen = configured_key{std::string(query["key"]), stored};
    }
    co_return in_queue_frame(*ctx,
                             html("{}<h2>Keys</h2>{}{}", queue_section(*ctx, settings, usage),
                                  key_table(*ctx, keys), key_form(*ctx, chosen)),
                             true);
}

asio::awaitable<reply> change_settings(context_ptr ctx)
{
    const form& fields = ctx->request.body;
    const std::string_view action = fields["do"];
    const skein::queue queue = ctx->monitor->db.queue(ctx->request.query["name"]);
    std::string target = "queue " + std::string(queue.name()) + ": ";
    bool has_changed = false;
    if (action == "configure") {
        const queue_settings settings = queue_settings_in(fields);
        has_changed = co_await queue.replace_settings(settings);
        target += "key_concurrency=" + setting_text(settings.key_concurrency) + ' ' +
                  audit_text(settings);
        if (text::has_capacity(settings)) {
            target += " max_jobs=" + setting_text(settings.max_jobs) +
                      " max_bytes=" + setting_text(settings.max_bytes) +
                      " when_full=" + std::string(text::name_of(settings.when_full)) +
                      " max_dead_letters=" + setting_text(settings.max_dead_letters);
        }
        if (settings.keep_finished) {
            target += " keep_finished=" + setting_text(settings.keep_finished);
        }
    } else if (action == "configure key") {
        const key_settings settings{.concurrency = fields.number("concurrency"),
                                    .rate = rate_in(fields)};
        has_changed = co_await queue.replace_settings(fields["key"], settings);
        target += "key " + std::string(fields["key"]) + ": " + audit_text(settings);
    } else {
        co_return message_page(*ctx, 400, "Unknown action", "This page has no such button.");
    }
    log_change(*ctx, action, target, has_changed ? 1 : 0);
    co_return back(*ctx, "The settings are saved. Jobs that are processing continue.");
}

} // namespace skein::web
