#pragma once

#include "orders.hpp"

#include <filesystem>
#include <fstream>

/// Emails customers: appends each email to a file, which takes as long as an email server would.
class mailer {
public:
    mailer(skein::database db, order_book& orders, const std::filesystem::path& sent);

    /// The worker's handler. An email is sent once, or twice if the process is killed between the
    /// email and the commit: an email server cannot take part in a transaction.
    asio::awaitable<void> send(skein::job& job, order_email email);

private:
    skein::database db_;
    order_book& orders_;
    std::ofstream sent_;
};
