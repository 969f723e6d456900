// Payloads and results in protobuf. Any other binary format needs the same few lines. The rows stay
// JSON, with the bytes in base64, so that every program can read them. In Python, for example:
//
//     Resize.FromString(base64.b64decode(json.loads(payload)["payload"]))

#include "images.pb.h"

#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>

#include <concepts>
#include <cstddef>
#include <exception>
#include <iostream>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <string_view>

// One codec serves all messages.
template <std::derived_from<google::protobuf::MessageLite> Message>
struct skein::payload_codec<Message> {
    static constexpr auto format = skein::payload_format::bytes;

    static std::string encode(const Message& value) { return value.SerializeAsString(); }
    static Message decode(std::string_view bytes)
    {
        Message value;
        if (!value.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
            throw std::runtime_error("the bytes are not a " + std::string(value.GetTypeName()));
        }
        return value;
    }
};

// A generated class cannot have the member `kind`, so its kind is declared beside it.
template <>
inline constexpr skein::job_kind skein::job_kind_of<images::Resize>{.name = "resize"};

asio::awaitable<images::Thumbnail> shrink(images::Resize request)
{
    if (request.step() == 0) {
        throw skein::permanent_failure("the step is zero");
    }
    images::Thumbnail thumbnail;
    for (std::size_t index = 0; index < request.pixels().size(); index += request.step()) {
        thumbnail.mutable_pixels()->push_back(request.pixels()[index]);
    }
    co_return thumbnail;
}

asio::awaitable<void> request_thumbnail(skein::database db, std::stop_source stopper)
{
    images::Resize request;
    request.set_pixels("\xff\x01\xfe\x02\xfd\x03");
    request.set_step(2);
    const auto job = co_await db.queue("images").enqueue(request);
    const skein::job_end end = co_await db.results().wait(job.id);
    const auto thumbnail = end.value<images::Thumbnail>();
    std::cout << "pixels:";
    for (const char pixel : thumbnail.pixels()) {
        std::cout << ' ' << int{static_cast<unsigned char>(pixel)};
    }
    std::cout << ", stored as " << end.value<std::string>() << '\n';
    stopper.request_stop();
}

/// Throws a coroutine's exception out of `io_context::run`. `asio::detached` would swallow it.
void rethrow(std::exception_ptr failure)
{
    if (failure) {
        std::rethrow_exception(failure);
    }
}

int main()
{
    asio::io_context io;
    const skein::database db("protobuf.db");

    const std::stop_source stopper;
    asio::co_spawn(io, skein::run(db.queue("images"), shrink, stopper.get_token()), rethrow);
    asio::co_spawn(io, request_thumbnail(db, stopper), rethrow);
    io.run();
}
