#pragma once

#include <array>
#include <cstddef>
#include <new>
#include <utility>

namespace skein::core {

/// A static value whose destructor never runs. The destructor of a user's static object may call
/// the library after the library's ordinary statics have been destroyed.
template <class Value>
class immortal {
public:
    immortal() : value_(new (storage_.data()) Value()) {}
    explicit immortal(Value value) : value_(new (storage_.data()) Value(std::move(value))) {}
    immortal(const immortal&) = delete;
    immortal& operator=(const immortal&) = delete;

    [[nodiscard]] Value& operator*() const noexcept { return *value_; }

private:
    alignas(Value) mutable std::array<std::byte, sizeof(Value)> storage_{};
    Value* value_;
};

} // namespace skein::core
