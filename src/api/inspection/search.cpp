// The search through all queues and states. An engine only reads the strings of the next jobs, so
// that a condition means the same on both.

#include "backend/driver.hpp"
#include "backend/headers.hpp"
#include "core/envelope.hpp"
#include "core/json_escapes.hpp"
#include "runtime/await.hpp"

#include <skein/database.hpp>
#include <skein/error.hpp>
#include <skein/job_filter.hpp>

#include <nlohmann/json.hpp>

#include <algorithm>
#include <charconv>
#include <limits>
#include <memory>
#include <utility>

namespace skein::api {

namespace {

constexpr std::int64_t jobs_per_search_step = 1000;

std::optional<std::int64_t> parse_job_id(std::string_view digits)
{
    std::int64_t id = 0;
    const char* const end = digits.data() + digits.size();
    const std::from_chars_result parsed = std::from_chars(std::to_address(digits.begin()), end, id);
    return parsed.ec == std::errc() && parsed.ptr == end ? std::optional(id) : std::nullopt;
}

/// A quick test that avoids parsing most JSON: without escapes, its strings appear verbatim.
bool json_may_have_part(const std::optional<std::string>& stored, std::string_view part)
{
    return stored && (stored->contains(part) || stored->contains('\\'));
}

bool is_in_keys(const backend::job_texts& stored, std::string_view part, bool ignores_unique_key)
{
    return (!ignores_unique_key && stored.unique_key && stored.unique_key->contains(part)) ||
           (stored.concurrency_key && stored.concurrency_key->contains(part));
}

bool is_in_headers(const backend::job_texts& stored, std::string_view part)
{
    const std::string_view after_equals = part.substr(part.rfind('=') + 1); // all, if it has none
    return json_may_have_part(stored.headers, after_equals) &&
           std::ranges::any_of(backend::read_headers(*stored.headers), [part](const auto& header) {
               return core::json_contains(header.first + '=' + header.second, part);
           });
}

bool is_in_errors(const backend::job_texts& stored, std::string_view part)
{
    if (stored.last_error && stored.last_error->contains(part)) {
        return true;
    }
    if (!json_may_have_part(stored.errors, part)) {
        return false;
    }
    // Another program may have stored anything.
    const nlohmann::json entries = nlohmann::json::parse(*stored.errors, nullptr, false);
    return std::ranges::any_of(entries, [part](const nlohmann::json& entry) {
        return entry.contains("text") && entry.at("text").is_string() &&
               entry.at("text").get_ref<const std::string&>().contains(part);
    });
}

/// The checked form of `job_search`, which owns its strings.
class search_conditions {
public:
    explicit search_conditions(const job_search& search)
        : text_(owned("text", search.text)), kind_(owned("kind", search.kind)),
          key_(owned("key_contains", search.key_contains)),
          header_(owned("header_contains", search.header_contains)),
          error_(owned("error_contains", search.error_contains)),
          payload_(owned("payload_contains", search.payload_contains)), queue_(search.queue),
          state_(search.state), id_(parse_job_id(text_.value_or(""))),
          ignores_contents_(search.ignores_contents)
    {
        if (ignores_contents_ && (header_ || payload_)) {
            throw error(
                errc::invalid_argument,
                "ignores_contents: cannot be combined with header_contains or payload_contains");
        }
    }

    /// The id that `job_search::text` names, if it is a number.
    [[nodiscard]] std::optional<std::int64_t> id() const noexcept { return id_; }
    [[nodiscard]] std::optional<job_state> state() const noexcept { return state_; }

    [[nodiscard]] bool accepts(const backend::job_texts& stored) const
    {
        return stored.is_in_state && (!queue_ || stored.queue == *queue_) &&
               (!key_ || is_in_keys(stored, *key_, ignores_contents_)) &&
               (!payload_ || core::json_contains(stored.payload, *payload_)) &&
               (!header_ || is_in_headers(stored, *header_)) &&
               (!error_ || is_in_errors(stored, *error_)) &&
               (!kind_ || core::kind_of(stored.payload) == *kind_) &&
               (!text_ || stored.id == id_ || is_anywhere(stored, *text_));
    }

private:
    static std::optional<std::string> owned(const char* name,
                                            const std::optional<std::string>& part)
    {
        if (part && part->empty()) {
            throw error(errc::invalid_argument, std::string(name) + ": must not be empty");
        }
        return part;
    }

    [[nodiscard]] bool is_anywhere(const backend::job_texts& stored, std::string_view part) const
    {
        if (is_in_keys(stored, part, ignores_contents_) || is_in_errors(stored, part)) {
            return true;
        }
        if (ignores_contents_) {
            return core::kind_of(stored.payload).contains(part);
        }
        // The kind is a part of the payload.
        return core::json_contains(stored.payload, part) || is_in_headers(stored, part);
    }

    std::optional<std::string> text_;
    std::optional<std::string> kind_;
    std::optional<std::string> key_;
    std::optional<std::string> header_;
    std::optional<std::string> error_;
    std::optional<std::string> payload_;
    std::optional<std::string> queue_;
    std::optional<job_state> state_;
    std::optional<std::int64_t> id_;
    bool ignores_contents_;
};

/// A cursor is the highest id that is still to be checked.
std::optional<std::int64_t> checked_search_start(const list_options& options)
{
    if (options.limit == 0) {
        throw error(errc::invalid_argument, "limit: 0 is not accepted; expected 1 or more");
    }
    const std::optional<std::int64_t> start = parse_job_id(options.after.value_or(""));
    if (options.after && !start) {
        throw error(errc::invalid_argument,
                    "after: not a search cursor; pass the cursor that an earlier search returned");
    }
    return start;
}

asio::awaitable<search_page> run_search_step(std::shared_ptr<const backend::driver> source,
                                             search_conditions wanted,
                                             std::optional<std::int64_t> start, std::size_t limit)
{
    std::vector<std::int64_t> ids;
    if (!start && wanted.id()) {
        const auto lookup = source->read_job_texts(*wanted.id(), 1, wanted.state());
        const auto named = co_await runtime::await_request(source->engine(), lookup);
        if (!named.empty() && named.front().id == wanted.id() && wanted.accepts(named.front())) {
            ids.push_back(named.front().id);
        }
    }
    const auto reading =
        source->read_job_texts(start.value_or(std::numeric_limits<std::int64_t>::max()),
                               jobs_per_search_step, wanted.state());
    const auto texts = co_await runtime::await_request(source->engine(), reading);
    search_page page;
    for (; page.searched < texts.size() && ids.size() < limit; ++page.searched) {
        const backend::job_texts& stored = texts[page.searched];
        if (stored.id != wanted.id() && wanted.accepts(stored)) {
            ids.push_back(stored.id);
        }
    }
    if (page.searched < texts.size()) {
        page.next = std::to_string(texts[page.searched].id);
    } else if (!texts.empty() && texts.back().id > 1) { // ids begin at 1
        page.next = std::to_string(texts.back().id - 1);
    }
    // Another program may have requeued a job without removing its dead letter.
    ids.erase(std::ranges::unique(ids).begin(), ids.end());
    for (const std::int64_t id : ids) {
        const auto lookup = source->find_job(id);
        std::optional<job_info> found = co_await runtime::await_request(source->engine(), lookup);
        // The job may have ended or changed its state since its strings were read.
        if (found && (!wanted.state() || found->state == wanted.state())) {
            page.push_back(std::move(*found));
        }
    }
    co_return page;
}

} // namespace

} // namespace skein::api

namespace skein::inline v1_0 {

asio::awaitable<search_page> database::search_jobs(const job_search& search,
                                                   const list_options& options) const
{
    return runtime::await_verb(owner_->driver()->engine(), [&] {
        return api::run_search_step(owner_->driver(), api::search_conditions(search),
                                    api::checked_search_start(options), options.limit);
    });
}

} // namespace skein::inline v1_0
