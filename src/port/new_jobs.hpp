#pragma once

#include "rules/jobs.hpp"
#include "runtime/small_vector.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::port {

/// A job to enqueue: views, except for the headers.
struct job_request {
    rules::new_job job;
    rules::job_keys plain_keys;
    std::optional<std::string> headers = {}; ///< as stored

    [[nodiscard]] bool has_keys() const noexcept { return headers || plain_keys.any(); }

    /// With a view of the headers.
    [[nodiscard]] rules::job_keys keys() const
    {
        rules::job_keys all = plain_keys;
        if (headers) {
            all.headers = *headers;
        }
        return all;
    }
};

/// Jobs to enqueue, with their payloads and keys in one buffer. A move leaves the texts where they
/// are.
class new_jobs {
public:
    /// `length`: of all texts together, in bytes.
    new_jobs(std::size_t count, std::size_t length)
    {
        jobs.reserve(count);
        texts_.reserve(length);
    }
    new_jobs(new_jobs&&) noexcept = default;
    new_jobs& operator=(new_jobs&&) noexcept = default;
    ~new_jobs() = default;

    /// A copy that lives as long as this.
    [[nodiscard]] std::string_view keep(std::string_view text)
    {
        const std::size_t start = texts_.size();
        texts_.insert(texts_.end(), text.begin(), text.end());
        return {texts_.data() + start, text.size()};
    }

    runtime::small_vector<job_request> jobs;

private:
    std::vector<char> texts_; ///< never grows beyond the reserved size
};

} // namespace skein::port
