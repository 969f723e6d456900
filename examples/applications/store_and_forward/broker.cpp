#include "broker.hpp"

#include <mosquitto.h>
#include <mqtt_protocol.h>

#include <chrono>
#include <memory>
#include <optional>
#include <utility>

namespace {

using reason_code = std::optional<int>; ///< absent until the broker has answered

void on_connect(mosquitto* /*client*/, void* answer, int code)
{
    *static_cast<reason_code*>(answer) = code;
}

void on_publish(mosquitto* /*client*/, void* answer, int /*id*/, int code,
                const mosquitto_property* /*properties*/)
{
    *static_cast<reason_code*>(answer) = code;
}

/// Waits for the next answer, and returns whether it is a success.
bool await_success(mosquitto* client, reason_code& answer)
{
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{30};
    int status = MOSQ_ERR_SUCCESS;
    while (!answer && status == MOSQ_ERR_SUCCESS && std::chrono::steady_clock::now() < deadline) {
        status = mosquitto_loop(client, /*timeout=*/1000, /*max_packets=*/1);
    }
    return std::exchange(answer, {}).value_or(MQTT_RC_UNSPECIFIED) < MQTT_RC_UNSPECIFIED;
}

} // namespace

bool broker::publish(const std::string& topic, const std::string& message) const
{
    static const int initialization = mosquitto_lib_init();
    reason_code answer;
    const std::unique_ptr<mosquitto, void (*)(mosquitto*)> owner(
        mosquitto_new(nullptr, /*clean_session=*/true, &answer), mosquitto_destroy);
    mosquitto* const client = owner.get();
    if (initialization != MOSQ_ERR_SUCCESS || client == nullptr) {
        return false;
    }
    // Before MQTT 5, a broker could not refuse a message, and might acknowledge and discard it.
    mosquitto_int_option(client, MOSQ_OPT_PROTOCOL_VERSION, MQTT_PROTOCOL_V5);
    mosquitto_connect_callback_set(client, on_connect);
    mosquitto_publish_v5_callback_set(client, on_publish);

    const bool is_accepted =
        mosquitto_connect(client, host.c_str(), port, /*keepalive=*/60) == MOSQ_ERR_SUCCESS &&
        await_success(client, answer) &&
        mosquitto_publish(client, nullptr, topic.c_str(), static_cast<int>(message.size()),
                          message.data(), /*qos=*/1, /*retain=*/false) == MOSQ_ERR_SUCCESS &&
        await_success(client, answer);
    mosquitto_disconnect(client);
    return is_accepted;
}
