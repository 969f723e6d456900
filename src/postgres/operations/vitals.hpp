#pragma once

#include "postgres/engine/engine.hpp"

#include <skein/asio.hpp>
#include <skein/inspection/inventory.hpp>

#include <memory>

namespace skein::postgres {

/// Add the vitals of the queues, and of the transports, that `contents` has counted. It must
/// outlive the coroutine.
[[nodiscard]] asio::awaitable<void> read_job_vitals(std::shared_ptr<server_engine> engine,
                                                    inventory* contents);
[[nodiscard]] asio::awaitable<void> read_message_vitals(std::shared_ptr<server_engine> engine,
                                                        inventory* contents);

} // namespace skein::postgres
