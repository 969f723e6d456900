// configure: prints and changes the stored settings of a queue and of its concurrency keys.

#include "command/failure.hpp"
#include "command/format/values.hpp"
#include "command/subcommands.hpp"
#include "command/terminal/plain_text.hpp"
#include "text/capacity.hpp"
#include "text/durations.hpp"
#include "text/settings.hpp"

#include <skein/queue_settings.hpp>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::command {

namespace {

using text::setting_text;

/// What the command line says about one setting.
template <class Value>
struct setting_argument {
    bool is_given = false;
    std::optional<Value> value; ///< absent for "none"

    void apply_to(std::optional<Value>& setting) const
    {
        if (is_given) {
            setting = value;
        }
    }
};

struct configure_arguments {
    std::string queue;
    std::optional<std::string> key;
    setting_argument<std::int64_t> concurrency;
    setting_argument<std::int64_t> key_concurrency;
    setting_argument<paced> rate;
    std::optional<std::int64_t> burst;
    setting_argument<std::int64_t> max_jobs;
    setting_argument<std::int64_t> max_bytes;
    setting_argument<overflow_policy> when_full;
    setting_argument<std::int64_t> max_dead_letters;
    setting_argument<duration> keep_finished;
    setting_argument<std::string> on_death;
    bool is_confirmed = false;

    [[nodiscard]] bool changes_capacity() const
    {
        return max_jobs.is_given || max_bytes.is_given || when_full.is_given ||
               max_dead_letters.is_given;
    }

    [[nodiscard]] bool has_changes() const
    {
        return concurrency.is_given || key_concurrency.is_given || rate.is_given || burst ||
               changes_capacity() || keep_finished.is_given || on_death.is_given;
    }
};

std::int64_t parse_limit(const std::string& limit)
{
    return parse_integer(limit, 1);
}

std::int64_t parse_concurrency(const std::string& limit)
{
    return parse_integer(limit, 0);
}

std::int64_t parse_size(const std::string& size)
{
    const std::optional<std::int64_t> bytes = text::parse_size(size);
    if (!bytes) {
        throw CLI::ValidationError("'" + size +
                                   "' is not a size; examples: 4096, 500kB, 64MiB, none");
    }
    return *bytes;
}

std::string spelling_of(overflow_policy policy)
{
    std::string name(text::name_of(policy));
    std::ranges::replace(name, '_', '-');
    return name;
}

overflow_policy parse_policy(const std::string& name)
{
    if (const std::optional<overflow_policy> policy = text::parse_overflow_policy(name)) {
        return *policy;
    }
    throw CLI::ValidationError("'" + name + "' is not a policy; give wait, refuse or drop-oldest");
}

/// Rounds up as the database does, so that the command prints what is stored.
duration parse_retention(const std::string& length)
{
    return duration(std::ceil(parse_duration(length).count()));
}

std::string parse_queue(const std::string& name)
{
    if (name.empty()) {
        throw CLI::ValidationError("give the name of a queue, or none");
    }
    return name;
}

paced parse_rate(const std::string& rate)
{
    const std::optional<paced> pace = text::parse_rate(rate);
    if (!pace) {
        throw CLI::ValidationError("'" + rate + "' is not a rate; examples: 100/s, 5/2min, none");
    }
    return *pace;
}

template <class Value>
CLI::Option& add_setting(CLI::App& command, const std::string& name, const std::string& type,
                         setting_argument<Value>& argument, Value (*parse)(const std::string&),
                         const std::string& description)
{
    const auto read = [&argument, parse](const std::string& value) {
        argument.is_given = true;
        if (!text::lifts_setting(value)) {
            argument.value = parse(value);
        }
    };
    return add_parsed(command, name, type + "|none", read, description);
}

/// The burst is a setting of its own here, so a new rate keeps it.
void apply_rate(const configure_arguments& args, queue_settings& settings)
{
    const std::int64_t old_burst = settings.rate ? settings.rate->burst : 1;
    args.rate.apply_to(settings.rate);
    if (settings.rate) {
        settings.rate->burst = args.burst.value_or(old_burst);
    } else if (args.burst) {
        throw failure(exit_code::misuse, "--burst: there is no rate; give --rate, too");
    }
}

/// The policy is lifted together with the last limit that it applies to.
void apply_capacity(const configure_arguments& args, queue_settings& settings)
{
    args.max_jobs.apply_to(settings.max_jobs);
    args.max_bytes.apply_to(settings.max_bytes);
    args.max_dead_letters.apply_to(settings.max_dead_letters);
    if (args.when_full.is_given || (!settings.max_jobs && !settings.max_bytes)) {
        settings.when_full = args.when_full.value.value_or(overflow_policy::wait);
    }
    if (settings.when_full != overflow_policy::wait && !settings.max_jobs && !settings.max_bytes) {
        throw failure(
            exit_code::misuse,
            "--when-full: the queue has no capacity; give --max-jobs or --max-bytes, too");
    }
}

std::optional<nlohmann::ordered_json> rate_object(const std::optional<paced>& rate)
{
    if (!rate) {
        return std::nullopt;
    }
    nlohmann::ordered_json object;
    object["permits"] = rate->permits;
    object["per_s"] = rate->per.count();
    object["burst"] = rate->burst;
    return std::make_optional(std::move(object));
}

json_object settings_object(const std::string& queue, const queue_settings& settings,
                            const queue_usage& usage)
{
    json_object object;
    object.add("queue", queue)
        .add("concurrency", settings.concurrency)
        .add("key_concurrency", settings.key_concurrency)
        .add("rate", rate_object(settings.rate));
    if (settings.keep_finished) {
        object.add("keep_finished_s", settings.keep_finished->count());
    }
    if (settings.on_death) {
        object.add("on_death", *settings.on_death);
    }
    if (text::has_capacity(settings)) {
        object.add("max_jobs", settings.max_jobs)
            .add("max_bytes", settings.max_bytes)
            .add("when_full", std::string(text::name_of(settings.when_full)))
            .add("max_dead_letters", settings.max_dead_letters)
            .add("jobs", usage.jobs)
            .add("bytes", usage.bytes)
            .add("dropped_jobs", usage.dropped_jobs)
            .add("dropped_dead_letters", usage.dropped_dead_letters);
    }
    return object;
}

void print_settings(const output& out, const std::string& queue, const queue_settings& settings,
                    const queue_usage& usage)
{
    if (out.is_json()) {
        out.print(settings_object(queue, settings, usage));
        return;
    }
    out.print("concurrency:     " + setting_text(settings.concurrency));
    out.print("key concurrency: " + setting_text(settings.key_concurrency));
    out.print("rate:            " + setting_text(settings.rate));
    if (settings.keep_finished) {
        out.print("keep finished:   " + setting_text(settings.keep_finished));
    }
    if (settings.on_death) {
        out.print("on death:        " + without_controls(*settings.on_death));
    }
    if (settings.max_jobs || settings.max_bytes) {
        out.print("capacity:        " + text::load_in_words(settings.max_jobs, settings.max_bytes));
        out.print("when full:       " + spelling_of(settings.when_full));
    }
    if (settings.max_dead_letters) {
        out.print("dead letters:    at most " + setting_text(settings.max_dead_letters));
    }
    if (text::has_capacity(settings)) {
        out.print("in use:          " + text::load_in_words(usage.jobs, usage.bytes));
        out.print("dropped:         " + text::drops_in_words(usage));
    }
}

void print_keys(const output& out, const std::string& queue,
                const std::vector<configured_key>& keys)
{
    table rows({{"KEY"}, {"CONCURRENCY", true}});
    for (const auto& [key, settings] : keys) {
        if (out.is_json()) {
            out.print(json_object()
                          .add("queue", queue)
                          .add("concurrency_key", key)
                          .add("concurrency", settings.concurrency));
        } else {
            rows.add({key, setting_text(settings.concurrency)});
        }
    }
    if (!rows.empty()) {
        out.print(rows);
    }
}

asio::awaitable<std::vector<configured_key>> read_configured_keys(skein::queue queue)
{
    std::vector<configured_key> keys;
    std::optional<std::string> next;
    do {
        const list_options options{.limit = 1000, .after = next};
        const list_page<configured_key> page = co_await queue.configured_keys(options);
        keys.insert(keys.end(), page.begin(), page.end());
        next = page.next;
    } while (next);
    co_return keys;
}

asio::awaitable<void> configure_key(output out, skein::queue queue, configure_arguments args)
{
    const std::string key = args.key.value_or("");
    key_settings settings = co_await queue.settings(key);
    if (args.has_changes()) {
        args.concurrency.apply_to(settings.concurrency);
        co_await queue.replace_settings(key, settings);
    }
    print_keys(out, args.queue, {configured_key{key, settings}});
}

/// Reads the settings again after each answer, so that it undoes no change that was made meanwhile.
/// It asks again if the loss has grown.
asio::awaitable<queue_settings> change_settings(skein::queue queue, configure_arguments args)
{
    queue_excess accepted{};
    while (true) {
        queue_settings settings = co_await queue.settings();
        args.concurrency.apply_to(settings.concurrency);
        apply_rate(args, settings);
        args.key_concurrency.apply_to(settings.key_concurrency);
        apply_capacity(args, settings);
        args.keep_finished.apply_to(settings.keep_finished);
        args.on_death.apply_to(settings.on_death);
        queue_excess excess;
        if (args.changes_capacity()) {
            excess = co_await queue.count_excess(settings);
        }
        const std::string loss = counted(excess.jobs, "job") + " and " +
                                 counted(excess.dead_letters, "dead letter") + " of '" +
                                 args.queue + "'";
        if (args.is_confirmed ||
            (excess.jobs <= accepted.jobs && excess.dead_letters <= accepted.dead_letters)) {
            co_await queue.replace_settings(settings);
            if (excess.jobs + excess.dead_letters != 0) {
                print_error(loss + " will be dropped as new ones arrive");
            }
            co_return settings;
        }
        if (accepted.jobs + accepted.dead_letters != 0) {
            print_error("there are more now. With --yes, any number is dropped");
        }
        co_await confirm("Drop " + loss +
                         " as new ones arrive? Jobs that must run after them are lost, too.");
        accepted = excess;
    }
}

asio::awaitable<void> configure_queue(output out, skein::queue queue, configure_arguments args)
{
    queue_settings settings;
    std::vector<configured_key> keys;
    if (args.has_changes()) {
        settings = co_await change_settings(queue, args);
    } else {
        settings = co_await queue.settings();
        keys = co_await read_configured_keys(queue);
    }
    const queue_usage usage = co_await queue.usage();
    print_settings(out, args.queue, settings, usage);
    print_keys(out, args.queue, keys);
}

asio::awaitable<exit_code> configure(session ctx, configure_arguments args)
{
    if (!args.key && args.concurrency.value == 0) {
        throw failure(exit_code::misuse, "--concurrency: only a key can have a limit of 0. To stop "
                                         "a whole queue: skein pause " +
                                             shell_word(args.queue));
    }
    const intent access = args.has_changes() ? intent::change : intent::read;
    const skein::database db = co_await ctx.open(access);
    const skein::queue queue = db.queue(args.queue);
    co_await warn_if_unknown(db, args.queue);
    const auto run = args.key ? configure_key : configure_queue;
    co_await run(ctx.out, queue, args);
    co_return exit_code::done;
}

void add_capacity_options(CLI::App& command, configure_arguments& args, CLI::Option* key)
{
    add_setting(command, "--max-jobs", "COUNT", args.max_jobs, parse_limit,
                "How many unfinished jobs the queue holds")
        .excludes(key);
    add_setting(command, "--max-bytes", "SIZE", args.max_bytes, parse_size,
                "The largest total size of the unfinished jobs' payloads: 500kB, 64MiB")
        .excludes(key);
    add_setting(command, "--when-full", "POLICY", args.when_full, parse_policy,
                "What a full queue does: wait (the default), refuse or drop-oldest")
        .excludes(key);
    add_setting(command, "--max-dead-letters", "COUNT", args.max_dead_letters, parse_limit,
                "How many dead letters the queue keeps; it drops the oldest")
        .excludes(key);
}

} // namespace

void add_configure(const command_group& program)
{
    const auto args = std::make_shared<configure_arguments>();
    CLI::App& command = program.add(
        "configure", "Show or change the settings of a queue or of a key", args, configure);
    command.group("Jobs");
    command.add_option("QUEUE", args->queue, "The queue")->required();
    CLI::Option* const key = command.add_option(
        "--concurrency-key", args->key, "Configure this concurrency key instead of the queue");
    add_setting(command, "--concurrency", "COUNT", args->concurrency, parse_concurrency,
                "How many jobs run at once, across all workers; 0 pauses a key");
    add_setting(command, "--key-concurrency", "COUNT", args->key_concurrency, parse_limit,
                "How many jobs run at once for each key that has no limit of its own")
        .excludes(key);
    add_setting(command, "--rate", "RATE", args->rate, parse_rate,
                "How many jobs are claimed in a period: 100/s, 5/2min")
        .excludes(key);
    command
        .add_option("--burst", args->burst,
                    "How many permits of the rate can be saved up (default: 1)")
        ->type_name("COUNT")
        ->excludes(key);
    add_capacity_options(command, *args, key);
    add_setting(command, "--keep-finished", "DURATION", args->keep_finished, parse_retention,
                "How long finished jobs stay listed: 1h, 7d")
        .excludes(key);
    add_setting(command, "--on-death", "QUEUE", args->on_death, parse_queue,
                "The queue that gets a notice whenever a job of this one dies")
        .excludes(key);
    command.add_flag("--yes", args->is_confirmed,
                     "Do not ask before dropping jobs or dead letters");
    command.footer(
        R"text(The value `none` removes a setting, and settings that are not given stay. A
change applies to the next claim or ack of every worker. Without a change, this
prints the settings of the queue and of its keys. With --json, the first line has
the members queue, concurrency, key_concurrency, rate (permits, per_s and burst),
keep_finished_s and on_death. A bounded queue also has max_jobs, max_bytes, when_full,
max_dead_letters, jobs, bytes, dropped_jobs and dropped_dead_letters. The line of
a key has queue, concurrency_key and concurrency.)text");
}

} // namespace skein::command
