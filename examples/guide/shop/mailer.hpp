#pragma once

#include "receipt.hpp"

#include <skein/skein.hpp>

#include <filesystem>
#include <fstream>
#include <stdexcept>

struct mailer {
    std::filesystem::path folder;

    asio::awaitable<void> operator()(receipt mail) const
    {
        if (mail.to.find('@') == std::string::npos) {
            throw skein::permanent_failure("not an address: " + mail.to);
        }
        std::ofstream file(folder / (std::to_string(mail.order) + ".txt"));
        file << "To " << mail.to << ": thank you for order " << mail.order << std::endl;
        if (!file) {
            throw std::runtime_error("the mail server is down");
        }
        co_return;
    }
};
