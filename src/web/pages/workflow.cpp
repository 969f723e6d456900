#include "web/pages/workflow.hpp"

#include "text/excerpt.hpp"
#include "text/workflows.hpp"
#include "web/html/values.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <span>
#include <vector>

namespace skein::web {

namespace {

/// Places moments on a line, in their order. The distance between two neighbours grows with the
/// logarithm of the time between them, so a step of 3 ms stays visible beside a day's sleep.
class time_scale {
public:
    static constexpr int width = 1000;

    explicit time_scale(std::vector<clock::wall_time> moments) : moments_(std::move(moments))
    {
        std::ranges::sort(moments_);
        for (std::size_t i = 1; i < moments_.size(); ++i) {
            const double milliseconds = 1000 * text::from_now(moments_[i], moments_[i - 1]).count();
            offsets_.push_back(offsets_.back() + std::log1p(milliseconds));
        }
    }

    /// Returns a position from 0 to `width`. `moment` must be one of those of the constructor.
    [[nodiscard]] long position_of(clock::wall_time moment) const
    {
        const auto index = std::ranges::lower_bound(moments_, moment) - moments_.begin();
        const double offset = offsets_.at(static_cast<std::size_t>(index));
        return offset == 0 ? 0 : std::lround(width * offset / offsets_.back());
    }

private:
    std::vector<clock::wall_time> moments_;
    std::vector<double> offsets_{0};
};

/// The part of a step that has passed lasts from `begin` to `end`, and what may still follow from
/// there to `deadline`.
struct step_span {
    step_span(const step_info& step, clock::wall_time now)
        : begin(step.began_at),
          end(std::max(begin, step.ended_at.value_or(step.is_awaited ? now : begin))),
          deadline(step.is_awaited ? std::max(end, step.deadline.value_or(end)) : end)
    {
    }

    clock::wall_time begin;
    clock::wall_time end;
    clock::wall_time deadline;
};

/// The content security policy forbids inline styles, so the bar is drawn with SVG's attributes.
markup step_bar(const step_info& step, const time_scale& scale, clock::wall_time now)
{
    constexpr long narrowest = 8;
    const auto rectangle = [&](std::string_view style, clock::wall_time from, clock::wall_time to) {
        const long left = scale.position_of(from);
        return html(R"(<rect class="{}" x="{}" width="{}" height="1"/>)", style, left,
                    std::max(scale.position_of(to) - left, narrowest));
    };
    const step_span span(step, now);
    const bool is_work = step.kind == step_kind::function || step.kind == step_kind::children;
    return html(R"(<svg class="span" viewBox="0 0 {} 1" preserveAspectRatio="none")"
                R"( aria-hidden="true">{}{}</svg>)",
                time_scale::width + narrowest,
                span.deadline > span.end ? rectangle("ahead", span.end, span.deadline) : markup(),
                rectangle(is_work ? "work" : "wait", span.begin, span.end));
}

markup step_row(const page_context& ctx, const step_info& step, const time_scale& scale,
                clock::wall_time now)
{
    const std::optional<duration> length = text::length_of(step, now);
    const std::string_view value = text::value_of(step);
    constexpr std::size_t longest_error = 300;
    const markup status = step.error ? html(R"(<span class="error">failed: {}</span>)",
                                            text::error_excerpt(*step.error, longest_error))
                                     : html("{}", text::status_of(step, now));
    return html(R"(<tr><td class="n wide">{}</td><th scope="row">{}<span class="later">{}</span>)"
                R"(</th><td class="wide">{}</td><td class="n">{}</td><td class="track">{}</td>)"
                R"(<td class="rest">{}{}</td></tr>)",
                step.number, preview(step.name), to_string(step.kind), time_element(step.began_at),
                length ? text::rough_length(*length) : "", step_bar(step, scale, now), status,
                value.empty() ? markup() : payload_line(ctx, value));
}

markup timeline_of(const page_context& ctx, std::span<const step_info> steps)
{
    constexpr std::size_t first_steps = 20;
    constexpr std::size_t last_steps = 80;
    const auto head = steps.first(std::min(steps.size(), first_steps));
    const auto tail = steps.last(std::min(steps.size() - head.size(), last_steps));
    const std::size_t skipped = steps.size() - head.size() - tail.size();
    const clock::wall_time now = std::chrono::system_clock::now();

    std::vector<clock::wall_time> moments;
    for (const std::span<const step_info> part : {head, tail}) {
        for (const step_info& step : part) {
            const step_span span(step, now);
            moments.insert(moments.end(), {span.begin, span.end, span.deadline});
        }
    }
    const time_scale scale(std::move(moments));

    markup rows;
    for (const step_info& step : head) {
        rows += step_row(ctx, step, scale, now);
    }
    if (skipped != 0) {
        rows += html(R"(<tr><td colspan="6" class="skipped">{} not shown; <code>skein show</code>)"
                     " lists all.</td></tr>",
                     counted(skipped, "step"));
    }
    for (const step_info& step : tail) {
        rows += step_row(ctx, step, scale, now);
    }
    const std::vector<column> columns{{"No.", "n wide"}, {"Step"},     {"Began", "wide"},
                                      {"Time", "n"},     {"Timeline"}, {"Detail"}};
    return html(
        R"(<h2>Steps</h2><div class="timeline">{}</div><p class="remark">Time runs from )"
        "left to right. Long stretches are shortened, so that short steps stay visible.</p>",
        table("Steps", columns, rows));
}

markup dependency_section(const workflow_info& workflow)
{
    markup rows;
    for (const job_dependency& other : workflow.dependencies) {
        const std::string_view status = text::status_of(other);
        rows += html(R"(<tr><th scope="row">{}</th><td>{}</td>)"
                     R"(<td class="rest"><span class="badge {}">{}</span></td></tr>)",
                     job_link(other.id), text::relation_of(other), status, status);
    }
    const std::string remark = text::unlisted_dependencies(workflow);
    return html("<h2>Children and dependencies</h2>{}{}",
                table("Children and dependencies", {{"Job"}, {"Relation"}, {"Status"}}, rows),
                remark.empty() ? markup() : html(R"(<p class="remark">{}</p>)", remark));
}

} // namespace

markup workflow_sections(const page_context& ctx, const workflow_info& workflow)
{
    return html("{}{}", workflow.steps.empty() ? markup() : timeline_of(ctx, workflow.steps),
                workflow.dependencies.empty() ? markup() : dependency_section(workflow));
}

markup dependent_links(const workflow_info& workflow)
{
    markup links;
    for (const std::int64_t id : workflow.dependents) {
        links += html("{}{}", links.empty() ? "job " : ", job ", job_link(id));
    }
    return html("{}{}", links, text::unlisted_dependents(workflow));
}

} // namespace skein::web
