#pragma once

#include <skein/clock.hpp>
#include <skein/retry.hpp>

#include <concepts>
#include <cstdint>
#include <optional>
#include <string_view>
#include <type_traits>

namespace skein::detail {

template <class Lambda>
concept pause_lambda =
    std::is_empty_v<Lambda> && std::is_invocable_r_v<duration, Lambda, std::int64_t>;

} // namespace skein::detail

namespace skein::inline v1_0 {

/// The pauses between the attempts of one kind of job: exponential backoff with jitter, or computed
/// by your function.
///
///     .backoff = skein::backoff{.initial = 1s, .max = 1min}
///     .backoff = [](std::int64_t failures) { return failures * 10s; }
///
/// The function receives the number of times that the job has failed, counted from 1 across all
/// processes; snoozes, releases and stops do not count. It returns the pause, to which no jitter is
/// added; zero or negative means at once. The worker calls it on its own executor. If it throws,
/// `worker_options::backoff` applies.
///
/// Braces alone do not compile: write `skein::backoff` before them.
class kind_backoff {
public:
    /// Returns the pause after a job has failed `failures` times.
    using function_type = duration (*)(std::int64_t failures);

    /// Leaves the pauses to `worker_options::backoff`.
    constexpr kind_backoff() noexcept = default;

    // NOLINTBEGIN(google-explicit-constructor)

    /// Takes an exponential backoff.
    constexpr kind_backoff(backoff policy) noexcept : exponential_(policy) {}

    /// Takes a function that returns `skein::duration`.
    constexpr kind_backoff(function_type pause) noexcept : function_(pause) {}

    /// Takes a lambda without captures that returns any `std::chrono::duration`.
    template <detail::pause_lambda Lambda>
    constexpr kind_backoff(Lambda /*pause*/) noexcept
        : function_([](std::int64_t failures) -> duration { return Lambda()(failures); })
    {
    }

    /// Refuses anything else, and says what to write.
    template <class Other>
        requires(!detail::pause_lambda<Other> && !std::convertible_to<Other, function_type> &&
                 !std::convertible_to<Other, backoff>)
    constexpr kind_backoff(Other /*pause*/) noexcept
    {
        static_assert(detail::pause_lambda<Other>,
                      "job_kind::backoff is skein::backoff{.initial = 1s, .max = 1min}, or a "
                      "lambda without captures that returns a duration: [](std::int64_t failures) "
                      "{ return failures * 10s; }. A named function must return skein::duration");
    }
    // NOLINTEND(google-explicit-constructor)

    /// Returns the exponential backoff, or the function, that was given. At most one of the two is
    /// set.
    [[nodiscard]] constexpr std::optional<backoff> exponential() const noexcept
    {
        return exponential_;
    }
    [[nodiscard]] constexpr function_type function() const noexcept { return function_; }

private:
    std::optional<backoff> exponential_;
    function_type function_ = nullptr;
};

/// The kind of job that a type stands for, and its defaults. A type declares it once, as its member
/// `kind`, which must be public: skein cannot see a private one, and stores no kind then.
///
///     struct email {
///         static constexpr skein::job_kind kind{.name = "email", .max_attempts = 5};
///         std::string to;
///     };
///
///     co_await work.enqueue(mail);
///     co_await skein::run(work, skein::handlers(send_email, bill_invoice));
///
/// Wherever a value of such a type is stored, it is in an envelope with that name (see `of_kind`),
/// and whatever decodes the type takes it out again. A payload of another kind is refused. A
/// payload without an envelope is decoded as it is, except by `handlers`, which needs the name. A
/// type that declares no kind refuses an envelope, see `decode_payload`; a worker then gives the
/// job back without using an attempt.
///
/// The options of a call override these defaults, which in turn override the options of the queue
/// and of the worker. A default that is out of range does not compile.
struct job_kind {
    /// The name of the kind, as `job::kind`, filters, the observer and other programs see it. It
    /// must be UTF-8, and not empty.
    std::string_view name = {};

    /// Defaults for the members with the same names in `enqueue_options` and `schedule_options`.
    /// They are stored with a new job or schedule; a later change of its payload keeps them.
    /// Messages ignore them, and use the options of their transport and worker.
    std::optional<std::int64_t> priority = {};
    std::optional<std::int64_t> max_attempts = {};

    /// Overrides for the members with the same names in `worker_options`, for the jobs and messages
    /// that go to a handler which takes this type. They are not stored, so they also apply to what
    /// other programs enqueue.
    kind_backoff backoff = {};
    std::optional<duration> time_limit = {};
};

} // namespace skein::inline v1_0

namespace skein::detail {

template <class Value>
concept has_job_kind_member = std::same_as<std::remove_cv_t<decltype(Value::kind)>, job_kind>;

template <class Value>
concept has_static_kind = std::is_pointer_v<decltype(&Value::kind)>;

/// Types whose member `kind` is meant to declare a kind of job, correctly or not. An ordinary data
/// member of that name is part of the payload.
template <class Value>
concept means_kind =
    has_job_kind_member<Value> ||
    (has_static_kind<Value> && std::convertible_to<decltype(Value::kind), std::string_view>);

template <class Value>
concept has_constant_kind = has_job_kind_member<Value> && has_static_kind<Value> &&
                            requires { typename std::bool_constant<Value::kind.name.empty()>; };

template <class Value>
consteval job_kind member_kind()
{
    static_assert(has_constant_kind<Value>, "to declare the kind of a type, write static constexpr "
                                            "skein::job_kind kind{.name = \"email\"};");
    if constexpr (has_constant_kind<Value>) {
        return Value::kind;
    } else {
        return {.name = "invalid"}; // avoids further errors
    }
}

} // namespace skein::detail

namespace skein::inline v1_0 {

/// The kind that a type declares: by default its member `kind`, or none. For a type that you cannot
/// change, such as a generated one, specialise `job_kind_of` beside its `payload_codec`:
///
///     template <> inline constexpr skein::job_kind skein::job_kind_of<Resize>{.name = "resize"};
///
/// A static member `kind` that is only a string does not compile. If that member has another
/// purpose, specialise `job_kind_of` as a `std::nullopt_t`.
template <class Value>
inline constexpr std::nullopt_t job_kind_of = std::nullopt;
template <detail::means_kind Value>
inline constexpr job_kind job_kind_of<Value> = detail::member_kind<Value>();

} // namespace skein::inline v1_0

namespace skein::detail {

template <class Value>
concept has_kind = std::same_as<decltype(job_kind_of<Value>), const job_kind>;

/// Returns the kind that a type declares, or null. Refuses one that is not valid.
template <class Value>
consteval const job_kind* declared_kind()
{
    if constexpr (has_kind<Value>) {
        constexpr job_kind kind = job_kind_of<Value>;
        constexpr backoff pauses = kind.backoff.exponential().value_or(backoff());
        static_assert(!kind.name.empty(), "a job_kind needs a name: {.name = \"email\"}");
        static_assert(kind.max_attempts.value_or(1) >= 1, "job_kind::max_attempts is at least 1");
        static_assert(kind.time_limit.value_or(duration::max()) > duration::zero(),
                      "job_kind::time_limit is more than zero");
        static_assert(pauses.initial.count() >= 0 && pauses.max.count() >= pauses.initial.count(),
                      "in job_kind::backoff, initial is zero or more, and max is initial or more");
        return &job_kind_of<Value>;
    } else {
        return nullptr;
    }
}

/// Fills what the options of a new job or schedule leave open with the defaults of its kind, if it
/// has one.
template <class Options>
constexpr void apply_defaults(const job_kind* kind, Options& options) noexcept
{
    if (kind != nullptr && !options.priority) {
        options.priority = kind->priority;
    }
    if (kind != nullptr && !options.max_attempts) {
        options.max_attempts = kind->max_attempts;
    }
}

} // namespace skein::detail
