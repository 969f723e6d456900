// Routing: a group goes only to the workers that accept its routing key.

#include <skein/skein.hpp>

#include <iostream>
#include <optional>
#include <string>
#include <vector>

asio::awaitable<void> show(skein::transport videos)
{
    co_await videos.publish("video-1", "write the subtitles");
    co_await videos.publish("video-2", "encode it", {.routing_key = "gpu"});

    // On a machine with a GPU:
    skein::message heavy = co_await videos.claim({.routing = {.keys = {"gpu"}}});

    // On all others, which would otherwise accept every group:
    const std::vector<std::string> none;
    skein::message light =
        co_await videos.claim({.routing = {.keys = none, .or_without_key = true}});

    for (skein::message* const message : {&heavy, &light}) {
        std::cout << message->routing_key().value_or("cpu") << ": " << message->payload() << '\n';
        co_await message->ack();
    }
}

int main()
{
    const skein::database db("routing.db");
    skein::sync_wait(show(db.transport()));
}
