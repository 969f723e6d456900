// Enqueues a job and works on it. SKEIN_SERVER has the connection string.

#include <skein/open.hpp>
#include <skein/sync_wait.hpp>

#include <cstdlib>
#include <iostream>
#include <optional>
#include <string>

/// Uses its database after the library's own statics would have ended.
struct static_service {
    ~static_service()
    {
        if (db) {
            skein::sync_wait(db->queue("emails").try_claim());
        }
    }

    std::optional<skein::database> db;
} service;

int main()
{
    const char* const server = std::getenv("SKEIN_SERVER");
    const skein::database db = skein::open(server != nullptr ? server : "dbname=app",
                                           {.postgres = {.schema = "consumer"}});
    service.db = db;
    const skein::queue emails = db.queue("emails");
    skein::sync_wait(emails.enqueue(R"({"to":"ann@example.org"})"));
    skein::job mail = skein::sync_wait(emails.claim());
    std::cout << "sent " << mail.payload() << '\n';
    return skein::sync_wait(mail.ack()) ? 0 : 1;
}
