#include "web/monitor/sent_forms.hpp"

#include <algorithm>
#include <functional>

namespace skein::web {

std::shared_ptr<sent_forms::submission> sent_forms::submission_of(const request& posted)
{
    constexpr std::size_t max_submissions = 1000;
    const std::size_t key =
        std::hash<std::string>()(url(posted.page, posted.query) + ' ' + posted.body.text());
    const auto known = std::ranges::find(submissions_, key, &entry::first);
    if (known != submissions_.end()) {
        return known->second;
    }
    if (submissions_.size() == max_submissions) {
        submissions_.pop_front();
    }
    return submissions_.emplace_back(key, std::make_shared<submission>()).second;
}

} // namespace skein::web
