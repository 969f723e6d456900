#pragma once

#include <skein/observer.hpp>

#include <exception>
#include <functional>
#include <memory>
#include <string>
#include <utility>

namespace skein::runtime {

/// Reports events to the user's observer. Without one, each call is a single branch.
class event_sink {
public:
    /// `warn` is called when the observer first throws.
    event_sink(std::shared_ptr<observer> target, std::function<void(const std::string&)> warn)
        : observer_(std::move(target)), warn_(std::move(warn))
    {
    }

    [[nodiscard]] bool has_observer() const noexcept { return observer_ != nullptr; }
    void forget_observer() noexcept { observer_.reset(); }

    /// Calls `notify(observer)` if there is an observer, and swallows its exceptions.
    template <class Notify>
    void emit(const Notify& notify) noexcept
    {
        if (observer_ == nullptr) {
            return;
        }
        try {
            notify(*observer_);
        } catch (...) {
            warn_once(std::current_exception());
        }
    }

    void emit_storage(const storage_event::details& what) noexcept
    {
        emit([&](observer& target) { target.on_storage({what}); });
    }

private:
    void warn_once(const std::exception_ptr& thrown) noexcept;

    std::shared_ptr<observer> observer_;
    std::function<void(const std::string&)> warn_;
    bool has_thrown_ = false;
};

} // namespace skein::runtime
