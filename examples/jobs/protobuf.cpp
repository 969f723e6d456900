// Payloads and results in protobuf. Any other binary format needs the same few lines. The rows stay
// JSON, with the bytes in base64, so that every program can read them: see read_bytes.py.
//
//     30_protobuf [a database file to keep]

#include "images.pb.h"
#include "rethrow.hpp"
#include "temporary_directory.hpp"

#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>

#include <concepts>
#include <cstddef>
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
            throw std::runtime_error("the bytes are not a " + value.GetTypeName());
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

asio::awaitable<void> use(skein::database db, std::stop_source stopper)
{
    images::Resize request;
    request.set_pixels("\xff\x01\xfe\x02\xfd\x03");
    request.set_step(2);
    const auto job = co_await db.queue("images").enqueue(request);
    const skein::job_end end = co_await db.results().wait(job.id);
    const auto thumbnail = end.value<images::Thumbnail>();
    if (thumbnail.pixels() != "\xff\xfe\xfd") {
        throw std::logic_error("the thumbnail is wrong");
    }
    std::cout << thumbnail.pixels().size() << " pixels, stored as " << end.value<std::string>()
              << '\n';

    co_await db.queue("unserved").enqueue(request); // stays, for read_bytes.py
    stopper.request_stop();
}

int main(int argc, char* argv[])
{
    const temporary_directory directory;
    asio::io_context io;
    const skein::database db(argc > 1 ? argv[1] : directory.path() / "app.db");

    const std::stop_source stopper;
    asio::co_spawn(io, skein::run(db.queue("images"), shrink, {}, stopper.get_token()), rethrow);
    asio::co_spawn(io, use(db, stopper), rethrow);
    io.run();
}
