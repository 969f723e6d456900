// A program without coroutines and without an io_context: each call blocks until it is done.

#include "temporary_directory.hpp"

#include <skein/skein.hpp>

#include <iostream>

int main(int argc, char* argv[])
{
    const temporary_directory directory(argc, argv);
    const skein::database db(directory.path() / "app.db"); // runs on its own thread
    const skein::queue emails = db.queue("emails");

    skein::sync_wait(emails.enqueue(R"({"to":"ann@example.org"})"));
    while (auto job = skein::sync_wait(emails.try_claim())) {
        std::cout << "sending " << job->payload() << '\n';
        skein::sync_wait(job->ack());
    }
}
