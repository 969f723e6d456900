#pragma once

#include <string>

/// An MQTT broker. Each call makes a connection of its own, and blocks. Once it is connected, it
/// waits for at most 30 s for each answer.
struct broker {
    std::string host;
    int port = 1883; ///< with 0, `host` is the path of a Unix socket

    /// Returns whether the broker accepts a connection.
    [[nodiscard]] bool is_reachable() const;

    /// Publishes with QoS 1, and returns once the broker has acknowledged the message.
    ///
    /// Throws: `std::runtime_error`. The message may have arrived all the same.
    void publish(const std::string& topic, const std::string& message) const;
};
