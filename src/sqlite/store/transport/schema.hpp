#pragma once

#include "sqlite/store/schema_module.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::sqlite::store {

/// The names of one transport's tables, indexes and triggers. All begin with its prefix, or with
/// `_skein_` and its prefix.
class transport_names {
public:
    /// Throws `core::invalid_argument` unless the prefix is an identifier of 1 to 30 characters
    /// that does not begin with "sqlite_".
    explicit transport_names(std::string_view prefix);

    /// Translates SQL written for the prefix `harel` to this transport.
    [[nodiscard]] std::string in(std::string_view sql) const;

    const std::string key;          ///< the prefix in lower case, since SQLite ignores case
    const std::string table_prefix; ///< the prefix as given, with an underscore
    const std::string messages;
    const std::string groups;
    const std::string metadata; ///< see `message_metadata_tables`
};

/// Which tables and columns of a transport a file has. Older programs created fewer of both.
struct transport_layout {
    bool has_messages = false;
    bool has_groups = false;
    bool has_routing_keys = false;
    bool has_blocked_until = false;
    /// Whether that column is correct: it was filled, and triggers have maintained it since.
    bool is_blocked_until_valid = false;
};

[[nodiscard]] schema_module transport_module(const transport_names& names);

/// The headers and attempts of messages. Created when one of them is first used.
[[nodiscard]] schema_module message_metadata_tables(const transport_names& names);

/// Both functions only read the file, and throw `schema_too_new`.
[[nodiscard]] transport_layout find_transport(sqlite::connection connection,
                                              const transport_names& names);
[[nodiscard]] schema_state inspect_transport(sqlite::connection connection,
                                             const transport_names& names);

/// Whether the transport has the triggers of skein 0.2, which do nothing for one value of
/// `last_insert_rowid()`. Both releases work with either kind, so such a transport is complete and
/// has the same version; `create_transport` replaces them.
[[nodiscard]] bool has_outdated_triggers(sqlite::connection connection,
                                         const transport_names& names);

/// The statements that upgrade `layout` and run the migrations above version `after`. Run them in
/// one write transaction.
[[nodiscard]] std::vector<std::string>
completing_statements(const transport_names& names, const transport_layout& layout, int after = 0);

/// Like `migrate_module`, but also upgrades older layouts.
void create_transport(sqlite::connection connection, const transport_names& names);

/// Whether the transport's tables are large enough to be upgraded in slices.
[[nodiscard]] bool has_large_transport(sqlite::connection connection, const transport_names& names);

/// Runs the next slice of `create_transport`; see `slices.hpp`. Needs a write transaction.
///
/// `last` is the previous result, or 0 at first. Returns `nullopt` if there was nothing to do: then
/// call `create_transport`.
[[nodiscard]] std::optional<std::int64_t> upgrade_transport_slice(sqlite::connection connection,
                                                                  const transport_names& names,
                                                                  std::int64_t last);

/// The statements that give the tables `messages` and `groups` of the format's first versions the
/// names of this transport, which must have no tables yet.
[[nodiscard]] std::vector<std::string> renaming_statements(const transport_names& names,
                                                           bool has_groups);

/// Turns the tables `messages` and `groups` of the format's first versions, or `messages` alone,
/// into those of this transport, and upgrades them. Needs a write transaction with a savepoint.
///
/// Returns false if there are none, or if they do not have exactly the format's columns. Throws
/// `core::invalid_argument` if the transport has messages. Its empty tables are replaced, but the
/// numbers that they have used are not reused.
bool adopt_unprefixed(sqlite::connection connection, const transport_names& names);

} // namespace skein::sqlite::store
