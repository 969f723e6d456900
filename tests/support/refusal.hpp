#pragma once

#include "support/asio.hpp"
#include "support/operation.hpp"

#include <skein/error.hpp>

#include <gmock/gmock.h>

#include <concepts>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

namespace skein::support {

/// Awaits an operation only until it reaches its database, and rethrows if it has failed by then,
/// as it does for an invalid argument. One that is accepted is abandoned.
template <class Result>
void throw_if_refused(asio::awaitable<Result> work)
{
    begin_alone(detail::drop_result(std::move(work)));
}

/// Refers to a call that a test expects to fail. If the call returns an operation, the operation
/// is passed to `throw_if_refused` and so counts as a part of the call.
class attempted_call {
public:
    template <std::invocable Call>
    attempted_call(const Call& call) // NOLINT(google-explicit-constructor)
        : call_(&call), attempt_(&attempt<Call>)
    {
    }

    void operator()() const { attempt_(call_); }

private:
    template <class Call>
    static void attempt(const void* erased)
    {
        const Call& call = *static_cast<const Call*>(erased);
        if constexpr (requires { throw_if_refused(call()); }) {
            throw_if_refused(call());
        } else {
            static_cast<void>(call());
        }
    }

    const void* call_;
    void (*attempt_)(const void*);
};

/// Expects that the call throws `error` with this code, and with `said` in its text.
inline void expect_refused(errc code, std::string_view said, attempted_call call)
{
    try {
        call();
        ADD_FAILURE() << "accepted, not refused with: " << said;
    } catch (const error& refused) {
        EXPECT_EQ(refused.code(), code) << refused.what();
        EXPECT_THAT(refused.what(), ::testing::HasSubstr(std::string(said)));
    }
}

/// Expects `errc::invalid_argument`, with `said` in its message.
inline void expect_refused(std::string_view said, attempted_call call)
{
    expect_refused(errc::invalid_argument, said, call);
}

/// The text of the misuse that the call throws.
inline std::string refusal_of(attempted_call call)
{
    try {
        call();
    } catch (const error& refused) {
        EXPECT_EQ(refused.code(), errc::invalid_argument);
        return refused.what();
    }
    ADD_FAILURE() << "nothing was refused";
    return "";
}

/// The code of the `error` that the call throws; none if it throws none.
inline std::error_code code_of(attempted_call call)
{
    try {
        call();
    } catch (const error& refused) {
        return refused.code();
    }
    return {};
}

} // namespace skein::support
