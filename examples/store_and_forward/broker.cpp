#include "broker.hpp"

#include <mosquitto.h>

#include <chrono>
#include <memory>
#include <stdexcept>

namespace {

void check(int code)
{
    if (code != MOSQ_ERR_SUCCESS) {
        throw std::runtime_error(mosquitto_strerror(code));
    }
}

class connection {
public:
    explicit connection(const broker& to)
    {
        static const int initialization = mosquitto_lib_init();
        check(initialization);
        client_.reset(mosquitto_new(nullptr, /*clean_session=*/true, this));
        check(client_ ? MOSQ_ERR_SUCCESS : MOSQ_ERR_ERRNO);
        mosquitto_connect_callback_set(client_.get(), note_answer);
        mosquitto_publish_callback_set(client_.get(), note_answer);
        check(mosquitto_connect(client_.get(), to.host.c_str(), to.port, /*keepalive=*/60));
        await_answer();
    }

    ~connection() { mosquitto_disconnect(client_.get()); }

    void publish(const std::string& topic, const std::string& message)
    {
        check(mosquitto_publish(client_.get(), nullptr, topic.c_str(),
                                static_cast<int>(message.size()), message.data(), /*qos=*/1,
                                /*retain=*/false));
        await_answer();
    }

private:
    // If the answer refuses the connection, mosquitto_loop fails.
    static void note_answer(mosquitto* /*client*/, void* self, int /*code_or_id*/)
    {
        static_cast<connection*>(self)->has_answer_ = true;
    }

    void await_answer()
    {
        const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{30};
        has_answer_ = false;
        while (!has_answer_) {
            if (std::chrono::steady_clock::now() > deadline) {
                throw std::runtime_error("The broker does not answer.");
            }
            check(mosquitto_loop(client_.get(), /*timeout=*/1000, /*max_packets=*/1));
        }
    }

    std::unique_ptr<mosquitto, void (*)(mosquitto*)> client_{nullptr, mosquitto_destroy};
    bool has_answer_ = false;
};

} // namespace

bool broker::is_reachable() const
{
    try {
        const connection probe(*this);
        return true;
    } catch (const std::runtime_error&) {
        return false;
    }
}

void broker::publish(const std::string& topic, const std::string& message) const
{
    connection(*this).publish(topic, message);
}
