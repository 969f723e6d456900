#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

// Writes and reads fences as another program would: by what `detach` documents.
namespace skein::support {

inline std::string replaced_in(std::string text, std::string_view old, std::string_view with)
{
    for (std::size_t at = text.find(old); at != text.npos; at = text.find(old, at + with.size())) {
        text.replace(at, old.size(), with);
    }
    return text;
}

inline std::string fence_of_job(std::int64_t id, const std::string& worker, std::int64_t attempt)
{
    return std::to_string(id) + ':' + std::to_string(attempt) + ':' + worker;
}

inline std::string fence_of_message(std::int64_t seq, const std::string& group,
                                    const std::string& token)
{
    return std::to_string(seq) + ':' + replaced_in(replaced_in(token, "%", "%25"), ":", "%3A") +
           ':' + group;
}

/// The parts of a fence: a job's `id`, `attempt` and `worker`, or a message's `seq`, `token` and
/// `group`.
class fence_parts {
public:
    explicit fence_parts(const std::string& fence)
    {
        const std::size_t one = fence.find(':');
        const std::size_t two = fence.find(':', one + 1);
        first_ = std::stoll(fence.substr(0, one));
        second_ = fence.substr(one + 1, two - one - 1);
        rest_ = fence.substr(two + 1);
    }

    [[nodiscard]] std::int64_t id() const { return first_; }
    [[nodiscard]] std::int64_t attempt() const { return std::stoll(second_); }
    [[nodiscard]] std::string worker() const { return rest_; }

    [[nodiscard]] std::int64_t seq() const { return first_; }
    [[nodiscard]] std::string token() const
    {
        return replaced_in(replaced_in(second_, "%3A", ":"), "%25", "%");
    }
    [[nodiscard]] std::string group() const { return rest_; }

private:
    std::int64_t first_ = 0;
    std::string second_;
    std::string rest_;
};

} // namespace skein::support
