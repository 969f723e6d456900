#pragma once

// What most sources include, compiled once. A source still includes what it uses: clang builds the
// library without this.
#include <cstdint> // first, since SQLiteCpp 3.2 uses it without including it

#include <SQLiteCpp/Database.h>
#include <algorithm>
#include <chrono>
#include <deque>
#include <exception>
#include <filesystem>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <random>
#include <runtime/asio.hpp>
#include <sqlite3.h>
#include <string>
#include <string_view>
#include <vector>
