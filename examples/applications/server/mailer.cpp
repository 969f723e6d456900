#include "mailer.hpp"

#include <asio/steady_timer.hpp>
#include <asio/this_coro.hpp>
#include <asio/use_awaitable.hpp>

#include <chrono>
#include <stdexcept>

mailer::mailer(skein::database db, order_book& orders, const std::filesystem::path& sent)
    : db_(std::move(db)), orders_(orders), sent_(sent, std::ios::app)
{
    if (!sent_) {
        throw std::runtime_error("cannot write to " + sent.string());
    }
}

asio::awaitable<void> mailer::send(skein::job& job, order_email email)
{
    if (email.to.find('@') == std::string::npos) {
        throw skein::permanent_failure("not an email address: " + email.to);
    }
    asio::steady_timer server(co_await asio::this_coro::executor, std::chrono::milliseconds{20});
    co_await server.async_wait(asio::use_awaitable);
    sent_ << email.order_id << ' ' << email.to << ' ' << email.text << std::endl;

    co_await db_.transaction([&](skein::transaction& tx) {
        job.ack(tx);
        orders_.note_emailed(tx, email.order_id);
    });
}
