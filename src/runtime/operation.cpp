#include "runtime/operation.hpp"

#include <skein/error.hpp>

#include <absl/cleanup/cleanup.h>

namespace skein::runtime {

void operation::complete(std::exception_ptr failure) noexcept
{
    caller_group group;
    complete(std::move(failure), group);
}

void operation::complete(std::exception_ptr failure, caller_group& group) noexcept
{
    if (std::exchange(is_complete_, true)) {
        return;
    }
    if (failure) {
        failed(failure);
    }
    if (listener_) {
        listener_->on_complete(std::move(failure), group);
    } else {
        group.add(caller_, std::move(failure));
    }
}

void open_transaction::run_callback(const std::function<void(transaction&)>& work)
{
    const absl::Cleanup forget_failure = [this] { failure_ = nullptr; };
    transaction handle(*this);
    work(handle);
    require_not_failed();
}

void open_transaction::fail(std::exception_ptr failure)
{
    failure_ = std::move(failure);
    std::rethrow_exception(failure_);
}

void open_transaction::require_not_failed() const
{
    if (failure_) {
        std::rethrow_exception(failure_);
    }
}

error lost_right(const std::string& reason)
{
    return {errc::lease_lost, "the transaction cannot commit: " + reason};
}

void require_own(const open_transaction& tx, const engine& database)
{
    if (&tx.owner() != &database) {
        throw error(
            errc::invalid_argument,
            "tx: the transaction belongs to another database; pass a transaction of this database");
    }
}

} // namespace skein::runtime
