#pragma once

#include <cstddef>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

namespace skein::support {

/// Sets or removes a variable of the environment, and lets the C library read its time zone again.
void set_environment(const char* name, const std::optional<std::string>& value);

/// A text in address space that has no memory behind it.
class unbacked_text {
public:
    /// Reading the text gives zeros, or ends the process.
    enum class on_read { zeros, crash };

    unbacked_text(std::size_t size, on_read effect);
    unbacked_text(const unbacked_text&) = delete;
    unbacked_text& operator=(const unbacked_text&) = delete;
    ~unbacked_text();

    [[nodiscard]] std::string_view view() const noexcept
    {
        return {static_cast<const char*>(pages_), size_};
    }

private:
    void* pages_;
    std::size_t size_;
};

} // namespace skein::support
