#include "postgres/engine/op.hpp"

#include "core/immortal.hpp"
#include "postgres/engine/engine.hpp"
#include "postgres/engine/transaction.hpp"

#include <atomic>
#include <stdexcept>

namespace skein::postgres {

void op::run_inside(server_transaction& /*tx*/, const std::shared_ptr<op>& /*self*/)
{
    throw std::logic_error("this operation cannot run in a transaction");
}

void command::add_to(server_engine& engine, std::shared_ptr<op> self)
{
    engine.add(std::static_pointer_cast<command>(std::move(self)));
}

void command::run_inside(server_transaction& tx, const std::shared_ptr<op>& self)
{
    const auto alone = std::static_pointer_cast<command>(self);
    result_splitter splitter(tx.send(encode({&alone, 1})));
    decode_next(splitter);
}

const std::string& command::lane() const noexcept
{
    static const core::immortal<std::string> none;
    return *none;
}

std::string unique_wait_key()
{
    static std::atomic<std::uint64_t> last = 0;
    return "own " + std::to_string(++last);
}

void waiter::add_to(server_engine& engine, std::shared_ptr<op> self)
{
    engine.add(std::static_pointer_cast<waiter>(std::move(self)));
}

void waiter::run_inside(server_transaction& tx, const std::shared_ptr<op>& self)
{
    const auto alone = std::static_pointer_cast<waiter>(self);
    bool is_served = false;
    do {
        result_splitter splitter(tx.send(encode({&alone, 1})));
        const std::optional<double> pause = splitter.take_pause();
        is_served = decode(splitter.next(size()));
        if (!is_served && pause) {
            on_refused(duration(*pause)); // nothing waits inside a transaction
        }
    } while (!is_served && has_follow_up());
}

} // namespace skein::postgres
