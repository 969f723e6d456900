#pragma once

#include "sqlite/store/schema/catalog.hpp"
#include "sqlite/store/schema/schema.hpp"

#include <string>
#include <vector>

namespace skein::sqlite::store {

/// Rewrites queries so that they can read a file whose schema is not current, without changing it.
///
/// A query gets a WITH clause that stands in for each table that differs: a missing table is empty,
/// except that a transport's groups are derived from its messages, and a missing column has its
/// default value. Without its indexes, a query may read whole tables.
class stand_ins {
public:
    stand_ins(const catalog& file, const schema& target);

    /// Statements other than a SELECT stay as they are.
    [[nodiscard]] std::string operator()(std::string query) const;

private:
    struct table {
        std::string name;
        std::string select;
    };

    std::vector<table> tables_;
    std::vector<std::string> unusable_indexes_;
};

} // namespace skein::sqlite::store
