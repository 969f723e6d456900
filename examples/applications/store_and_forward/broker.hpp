#pragma once

#include <string>

/// An MQTT broker. Each call makes a connection of its own, and blocks. Once it is connected, it
/// waits for at most 30 s for each answer.
struct broker {
    std::string host;
    int port = 1883; ///< with 0, `host` is the path of a Unix socket

    /// Publishes with QoS 1, and returns whether the broker has accepted the message. If its answer
    /// is lost, the result is false although the message has arrived.
    [[nodiscard]] bool publish(const std::string& topic, const std::string& message) const;
};
