#pragma once

#include "web/http/client_sockets.hpp"
#include "web/monitor/monitor.hpp"

#include <restinio/request_handler.hpp>

#include <memory>

namespace skein::web {

/// Starts the coroutine that answers a request, and returns at once.
///
/// `clients`: tells whether the client has left. It must outlive the coroutine.
void begin_exchange(const std::shared_ptr<monitor>& state, const client_sockets& clients,
                    const restinio::request_handle_t& incoming);

} // namespace skein::web
