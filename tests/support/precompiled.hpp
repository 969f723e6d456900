#pragma once

// Not <skein/open.hpp>, which differs between the suites with PostgreSQL and those without.
#include "support/asio.hpp"

#include <skein/database.hpp>
#include <skein/error.hpp>
#include <skein/observer.hpp>
#include <skein/outbox.hpp>
#include <skein/stream.hpp>
#include <skein/sync_wait.hpp>
#include <skein/task_group.hpp>
#include <skein/until.hpp>
#include <skein/worker.hpp>

#include <SQLiteCpp/SQLiteCpp.h>

#include <nlohmann/json.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <vector>
