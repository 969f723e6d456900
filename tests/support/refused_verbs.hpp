#pragma once

#include "support/refusal.hpp"

#include <skein/database.hpp>

#include <functional>
#include <initializer_list>
#include <string_view>

namespace skein::support {

using transaction_verb = std::function<void(transaction&)>;

/// Expects that each call is refused in a transaction of its own, with `said` in its error, and
/// that the transaction throws the same error although its function has caught it.
///
/// `runner`: has `run` and `database`, like `manual_database`.
template <class Runner>
void expect_refused_in(Runner& runner, std::string_view said,
                       std::initializer_list<transaction_verb> calls,
                       errc code = errc::invalid_argument)
{
    for (const transaction_verb& call : calls) {
        const auto work = [&](transaction& tx) { expect_refused(code, said, [&] { call(tx); }); };
        expect_refused(code, said, [&] { runner.run(runner.database().transaction(work)); });
    }
}

} // namespace skein::support
