#pragma once

#include "receipt.hpp"

#include <skein/skein.hpp>

#include <filesystem>
#include <format>
#include <fstream>
#include <stdexcept>

struct mailer {
    std::filesystem::path folder;

    asio::awaitable<void> operator()(receipt email) const
    {
        if (email.to.find('@') == std::string::npos) {
            throw skein::permanent_failure("not an address: " + email.to);
        }
        std::ofstream file(folder / std::format("{}.txt", email.order));
        file << "To " << email.to << ": thank you for order " << email.order << std::endl;
        if (!file) {
            throw std::runtime_error("the email server is down");
        }
        co_return;
    }
};
