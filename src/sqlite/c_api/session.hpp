#pragma once

#include "core/query.hpp"
#include "sqlite/c_api/connection.hpp"
#include "sqlite/c_api/statement.hpp"
#include "sqlite/c_api/transaction.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

namespace skein::sqlite {

/// How writes save space on a disk that is nearly full. The defaults save none.
struct write_limits {
    static constexpr std::int64_t unlimited = std::numeric_limits<std::int64_t>::max();

    std::int64_t max_rows = unlimited; ///< of one claim, or of one slice of other work
    /// Whether to store what no job needs in order to finish, such as the errors of its attempts.
    bool keeps_details = true;
};

/// A connection, and the generated queries that have been prepared on it. A query is prepared at
/// its first use and then kept, because preparing costs ten times as much as running a small one.
///
/// Destroy a session before its connection closes.
class session {
public:
    using rewrite = std::function<std::string(const std::string&)>;

    /// How many forms one query can have, such as for one row and for many.
    static constexpr std::size_t max_forms = 4;

    /// `adapt`, if given, rewrites every query before it is prepared. It fills in what cannot be a
    /// parameter, such as the prefix of a transport's tables.
    explicit session(sqlite::connection connection, rewrite adapt = {})
        : connection_(connection), adapt_(std::move(adapt)), savepoint_(connection, "skein_rows")
    {
    }

    [[nodiscard]] sqlite::connection connection() const noexcept { return connection_; }

    /// For work that is tried in a cheap way first, and undone if that does not succeed.
    [[nodiscard]] sqlite::savepoint& savepoint() noexcept { return savepoint_; }

    /// The statement of a query as it is written.
    [[nodiscard]] statement& prepared(const core::query_text& query)
    {
        return prepared(query, 0, [&] { return query.text; });
    }

    /// The statement of one form of a query. `make_text()` is called at the form's first use.
    template <class MakeText>
    [[nodiscard]] statement& prepared(const core::query_text& query, std::size_t form,
                                      const MakeText& make_text)
    {
        std::optional<statement>& slot = statements_[&query][form];
        return slot ? *slot : slot.emplace(connection_, adapted(make_text()));
    }

    [[nodiscard]] std::string adapted(std::string_view text) const
    {
        return adapt_ ? adapt_(std::string(text)) : std::string(text);
    }

    write_limits limits; ///< set by whoever hands out the session for writing

private:
    sqlite::connection connection_;
    rewrite adapt_;
    sqlite::savepoint savepoint_;
    std::unordered_map<const core::query_text*, std::array<std::optional<statement>, max_forms>>
        statements_;
};

/// A rewrite that replaces a placeholder, such as `<table>`.
[[nodiscard]] inline session::rewrite filling_in(std::string placeholder, std::string replacement)
{
    return [placeholder = std::move(placeholder), replacement = std::move(replacement)](
               const std::string& query) { return substitute(query, placeholder, replacement); };
}

} // namespace skein::sqlite
