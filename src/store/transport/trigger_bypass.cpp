#include "store/transport/trigger_bypass.hpp"

namespace skein::store {

namespace {

// For fewer messages, the savepoint costs more than the triggers.
constexpr std::size_t worth_it = 16;

class shown_sign {
public:
    explicit shown_sign(sqlite::connection connection) noexcept
        : connection_(connection), before_(connection.last_insert_rowid())
    {
        connection_.set_last_insert_rowid(trigger_bypass::sign);
    }
    shown_sign(const shown_sign&) = delete;
    shown_sign& operator=(const shown_sign&) = delete;
    ~shown_sign() { connection_.set_last_insert_rowid(before_); }

private:
    sqlite::connection connection_;
    std::int64_t before_;
};

} // namespace

trigger_bypass::trigger_bypass(sqlite::connection connection, family_shape shape)
    : connection_(connection), savepoint_(connection, "skein_bypass"),
      is_possible_(shape == family_shape::complete)
{
}

bool trigger_bypass::pays_for(std::size_t messages) const noexcept
{
    return is_possible_ && messages >= worth_it;
}

int trigger_bypass::run(const std::function<int()>& change)
{
    int changed = 0;
    const bool stays = savepoint_.attempt([&] {
        const shown_sign shown(connection_);
        const std::int64_t before = connection_.total_changes();
        changed = change();
        // Another trigger may have changed other messages, whose groups are not up to date. It
        // would do so again, so this is not tried twice.
        is_possible_ = connection_.total_changes() - before == changed;
        return is_possible_;
    });
    return stays ? changed : change();
}

} // namespace skein::store
