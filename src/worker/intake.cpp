#include "worker/intake.hpp"

#include "api/arguments/common.hpp"
#include "runtime/asio.hpp"
#include "runtime/await.hpp"
#include "runtime/errors.hpp"

#include <algorithm>
#include <utility>

namespace skein::worker {

void intake::claim(std::size_t free_slots)
{
    begin_claim({free_slots}, claim_kind::waiting);
}

void intake::claim_without_waiting(std::size_t free_slots)
{
    if (claim_.op && kind_ == claim_kind::waiting) {
        kind_ = claim_kind::immediate;
        run_.engine().cancel(claim_.op); // its completion triggers another call
    }
    begin_claim({free_slots}, claim_kind::immediate);
}

void intake::prefetch(claim_size size)
{
    size.tasks = std::min(size.tasks, arguments::max_claim_count);
    begin_claim(size, claim_kind::prefetch);
}

void intake::begin_claim(const claim_size& size, claim_kind kind)
{
    if (size.tasks == 0 || is_stopped_ || claim_.op || pause_ || is_looking_for_backlog_) {
        return;
    }
    kind_ = kind;
    max_count_ = size.tasks;
    claim_ = run_.source->make_claim(size, kind);
    runtime::perform(run_.engine(), run_.strand, claim_.op,
                     [this, run = run_.shared_from_this()](const std::exception_ptr& failure) {
                         on_claim_completed(failure);
                     });
}

void intake::look_again()
{
    if (claim_.op && kind_ == claim_kind::waiting) {
        run_.engine().cancel(claim_.op); // its completion triggers another claim
    }
}

void intake::stop()
{
    is_stopped_ = true;
    pause_.reset();
    if (claim_.op) {
        run_.engine().cancel(claim_.op);
    }
}

void intake::on_claim_completed(const std::exception_ptr& failure)
{
    const task_claim ended = std::exchange(claim_, {});
    if (!failure) {
        failures_ = 0;
        on_claimed(ended.take());
    } else if (is_cancellation(failure)) {
        run_.request_update();
    } else if (runtime::is_final_or_corrupt(failure) ||
               run_.settings.mode == run_mode::until_empty) {
        run_.on_fatal_error(failure);
    } else {
        pause_after(failure);
    }
}

void intake::on_claimed(std::vector<std::shared_ptr<task>> claimed)
{
    should_prefetch_ = (run_.settings.prefetch != 0 || run_.settings.batches) &&
                       claimed.size() == max_count_ &&
                       std::ranges::all_of(claimed, &task::can_be_prefetched);
    const bool is_working_until_empty =
        run_.settings.mode == run_mode::until_empty && !run_.settings.is_for_tests;
    if (claimed.empty() && kind_ == claim_kind::prefetch) {
        run_.request_update(); // other tasks may be due, so this must not end a drain
    } else if (claimed.empty() && is_working_until_empty && !is_stopped_) {
        look_for_backlog();
    } else {
        run_.on_claimed(std::move(claimed));
    }
}

/// Keeps a drain going while due tasks are held back. Its claim waits only briefly, because nothing
/// would wake it if other workers took the remaining tasks.
void intake::look_for_backlog()
{
    auto on_answer = [this, run = run_.shared_from_this()](const std::exception_ptr& failure,
                                                           bool has_backlog) {
        is_looking_for_backlog_ = false;
        if (is_stopped_) {
            return;
        }
        if (failure) {
            run_.on_fatal_error(failure);
        } else if (has_backlog) {
            begin_claim({max_count_}, claim_kind::brief);
        } else {
            run_.on_claimed({});
        }
    };
    is_looking_for_backlog_ = true;
    asio::co_spawn(run_.strand, run_.source->has_backlog(), std::move(on_answer));
}

void intake::pause_after(const std::exception_ptr& failure)
{
    ++failures_;
    if (is_stopped_) {
        run_.request_update();
        return;
    }
    const auto length = pause_after_failures(failures_, run_.random());
    run_.warn(std::string("no ") + run_.source->item_name() +
              " are claimed: " + runtime::one_line_of(failure) + "; the next try is in " +
              runtime::seconds_text(length));
    pause_ = run_.set_alarm(length, [this, weak = run_.weak_from_this()] {
        if (const auto run = weak.lock()) {
            pause_.reset();
            run->request_update();
        }
    });
}

} // namespace skein::worker
