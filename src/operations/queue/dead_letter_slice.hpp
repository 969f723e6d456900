#pragma once

#include "engine/unit.hpp"
#include "operations/queue/file_queue.hpp"

#include <skein/dead_letters.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace skein::operations {

/// An operation on dead letters of a queue, and which of them it concerns.
struct dead_letter_task {
    enum class action { redrive, remove };

    action what = action::remove;
    port::letter_filter filter;
    rules::dead_letter_limits limits = {};
};

struct dead_letter_progress {
    store::time_place after;
    /// The last letter to process, fixed by the first slice. So the task ends even if letters die
    /// as fast as they are redriven.
    std::optional<store::time_place> last;
    bool is_done = false;
};

/// One slice of such a task. The result has the id of each letter, and that of its new job: 0 if
/// the letter was removed.
class dead_letter_slice final : public engine::unit {
public:
    using result_type = std::vector<std::pair<std::int64_t, std::int64_t>>;

    dead_letter_slice(std::shared_ptr<const file_queue> where,
                      std::shared_ptr<const dead_letter_task> task, dead_letter_progress begin)
        : where_(std::move(where)), task_(std::move(task)), begin_(begin)
    {
    }

    void run(engine::batch& batch) override;

    result_type result;

    /// Where the next slice begins.
    [[nodiscard]] const dead_letter_progress& end() const noexcept { return end_; }

private:
    void redrive(engine::batch& batch, const std::vector<std::int64_t>& ids);
    void remove(engine::batch& batch, const std::vector<std::int64_t>& ids);

    std::shared_ptr<const file_queue> where_;
    std::shared_ptr<const dead_letter_task> task_;
    dead_letter_progress begin_;
    dead_letter_progress end_;
};

} // namespace skein::operations
