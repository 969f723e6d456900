// A program without coroutines and without an io_context: each call blocks until it is done.

#include <skein/skein.hpp>

#include <iostream>

int main()
{
    const skein::database db("synchronous_program.db"); // runs on its own thread
    const skein::queue emails = db.queue("emails");

    skein::sync_wait(emails.enqueue(R"({"to":"ann@example.org"})"));
    while (auto job = skein::sync_wait(emails.try_claim())) {
        std::cout << "sending " << job->payload() << '\n';
        skein::sync_wait(job->ack());
    }
}
