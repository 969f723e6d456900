#pragma once

#include "web/http/request.hpp"
#include "web/http/secrets.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace skein::web {

/// Lets a form act once, and only on the database that its page has shown.
///
/// Each form has a stamp of its own. The stamp begins with an era, which ends whenever the
/// dashboard loses sight of the database: a restored one may have other jobs under the same ids.
class sent_forms {
public:
    /// What has become of a form.
    struct submission {
        bool is_running = false;
        std::optional<reply> result; ///< once it has acted
    };

    [[nodiscard]] std::string make_stamp() { return era_ + '-' + std::to_string(++stamp_count_); }
    [[nodiscard]] bool is_current(std::string_view stamp) const { return stamp.starts_with(era_); }
    void end_era() { era_ = make_secret(); }

    /// Returns the submission of a request, which a double click shares with the first click.
    [[nodiscard]] std::shared_ptr<submission> submission_of(const request& posted);

private:
    using entry = std::pair<std::size_t, std::shared_ptr<submission>>;

    std::string era_ = make_secret();
    std::uint64_t stamp_count_ = 0;
    std::deque<entry> submissions_; ///< by the hash of their requests, the oldest first
};

} // namespace skein::web
