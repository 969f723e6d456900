#include "mailer.hpp"

#include <skein/testing/drain.hpp>
#include <skein/testing/manual_clock.hpp>

#include <iostream>

using namespace std::chrono_literals;

int main()
{
    const auto clock = std::make_shared<skein::testing::manual_clock>();
    const skein::database db{":memory:", {.clock = clock}};
    const skein::queue receipts = db.queue("receipts");
    const mailer broken{.folder = "no such folder"};

    const receipt email{.order = 1, .to = "ann@example.org"};
    skein::sync_wait(receipts.enqueue(email, {.max_attempts = 3}));

    skein::testing::drain_report report;
    for (int attempt = 1; attempt <= 3; ++attempt) {
        report = skein::sync_wait(skein::testing::drain(receipts, broken));
        std::cout << report.retried << " retried, " << report.dead << " dead\n";
        clock->advance(1h);
    }
    return report.dead == 1 ? 0 : 1;
}
