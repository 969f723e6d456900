#pragma once

// These serve the PostgreSQL engine. None of them blocks.

namespace skein::platform {

/// Whether the peer has closed the connection, even if its last bytes are still unread.
[[nodiscard]] bool has_peer_closed(int socket) noexcept;

/// Whether bytes have arrived that nobody has read.
[[nodiscard]] bool is_readable(int socket) noexcept;

/// Whether there is room to send more.
[[nodiscard]] bool is_writable(int socket) noexcept;

/// Ends the connection, and thereby the calls that block on it. The descriptor stays open.
void shut_down_socket(int socket) noexcept;

/// Returns another descriptor of the socket, which no child process inherits; or -1, and sets
/// `errno`.
[[nodiscard]] int duplicate_socket(int socket) noexcept;

void close_socket(int socket) noexcept;

} // namespace skein::platform
