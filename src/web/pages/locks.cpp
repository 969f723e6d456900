#include "text/rates.hpp"
#include "web/html/values.hpp"
#include "web/pages/page.hpp"

namespace skein::web {

namespace {

markup locks(const inventory& snapshot)
{
    markup rows;
    for (const auto& [name, holder] : snapshot.locks) {
        rows +=
            html(R"(<tr><th scope="row">{}</th><td>{}</td><td>{}</td><td class="n">{}</td></tr>)",
                 preview(name), preview(holder.owner), time_element(holder.leased_until),
                 holder.fence ? skein::to_string(*holder.fence) : "");
    }
    if (rows.empty()) {
        return nothing("Nobody holds a lock.");
    }
    return table("Locks", {{"Lock"}, {"Holder"}, {"Lease ends"}, {"Fence", "n"}}, rows);
}

markup limits(const inventory& snapshot)
{
    markup rows;
    for (const rate_limit_inventory& rate_limit : snapshot.rate_limits) {
        rows += html(R"(<tr><th scope="row">{}</th><td>{}</td><td>{}</td><td class="n">{}</td>)"
                     R"(<td>{}</td></tr>)",
                     preview(rate_limit.name), rate_limit.pace ? "paced" : "window",
                     rate_limit.pace ? text::rate_in_words(*rate_limit.pace) : "", rate_limit.taken,
                     time_element(rate_limit.window));
    }
    for (const auto& [queue, settings] : snapshot.configured_queues) {
        if (settings.rate) {
            rows +=
                html(R"(<tr><th scope="row">{}</th><td>queue</td><td>{}</td><td class="n"></td>)"
                     "<td></td></tr>",
                     queue_link(queue), text::rate_in_words(*settings.rate));
        }
    }
    if (rows.empty()) {
        return nothing("No queue has a rate, and no permit of a rate limit has been taken.");
    }
    return table("Rate limits", {{"Limit"}, {"Kind"}, {"Allows"}, {"Taken", "n"}, {"Window began"}},
                 rows);
}

markup channels(const inventory& snapshot)
{
    markup rows;
    for (const auto& [name, count] : snapshot.channels) {
        rows += html(R"(<tr><th scope="row">{}</th>{}</tr>)", preview(name),
                     estimate_cell(count, snapshot.estimated_channels.contains(name)));
    }
    if (rows.empty()) {
        return nothing("There are no notifications.");
    }
    return table("Channels", {{"Channel"}, {"Notifications kept", "n"}}, rows);
}

} // namespace

asio::awaitable<reply> show_locks(context_ptr ctx)
{
    const inventory& snapshot = ctx->latest();
    co_return in_frame(*ctx, "Locks and limits",
                       html("<h1>Locks and limits</h1><div id=\"locks\" data-live><h2>Locks</h2>{}"
                            "<h2>Rate limits</h2>{}<h2>Channels</h2>{}</div>",
                            locks(snapshot), limits(snapshot), channels(snapshot)));
}

} // namespace skein::web
