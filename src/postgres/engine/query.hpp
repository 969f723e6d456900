#pragma once

#include "postgres/engine/op.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

// Commands that consist of one call and a function that reads its result. Most operations need no
// more; only those that share calls have classes of their own.

namespace skein::postgres {

/// A command with a call of its own, whose result is `read(rows)`.
template <class Read>
class query final : public command {
public:
    using result_type = std::invoke_result_t<Read&, rows>;

    query(shared_module schema, call request, Read read)
        : command(std::move(schema)), call_(std::move(request)), read_(std::move(read))
    {
    }

    const void* kind() const noexcept override { return nullptr; }
    const std::string& lane() const noexcept override { return own_lane; }
    bool only_reads() const noexcept override { return is_read; }
    bool is_about_leases() const noexcept override { return checks_leases; }
    std::size_t size() const noexcept override { return 1; }
    std::size_t bytes() const noexcept override { return call_.bytes(); }
    call encode(std::span<const std::shared_ptr<command>> /*commands*/) const override
    {
        return call_;
    }
    void decode(rows row) override { result = read_(std::move(row)); }

    void report(runtime::event_sink& sink) const override
    {
        if (on_report) {
            on_report(sink, result);
        }
    }

    result_type result{};
    bool is_read = false;
    bool checks_leases = false;
    std::string own_lane;

    /// Reports the result to the observer; may be empty.
    std::function<void(runtime::event_sink&, const result_type&)> on_report;

private:
    const call call_;
    Read read_;
};

template <class Read>
[[nodiscard]] std::shared_ptr<query<Read>> make_query(shared_module schema, call request, Read read)
{
    return std::make_shared<query<Read>>(std::move(schema), std::move(request), std::move(read));
}

/// A query that only reads; see `command::only_reads`.
template <class Read>
[[nodiscard]] std::shared_ptr<query<Read>> make_read(shared_module schema, call request, Read read)
{
    std::shared_ptr<query<Read>> reader =
        make_query(std::move(schema), std::move(request), std::move(read));
    reader->is_read = true;
    return reader;
}

// Functions that read the commonest results.

[[nodiscard]] inline bool read_has_row(rows row) noexcept
{
    return row.next();
}

/// The only value of a result; zero if it is NULL or there is no row.
[[nodiscard]] inline std::int64_t read_single_integer(rows row) noexcept
{
    return row.next() ? row.integer(0) : 0;
}

/// The values of a result's only column.
[[nodiscard]] inline std::vector<std::string> read_text_column(rows row)
{
    std::vector<std::string> texts;
    while (row.next()) {
        texts.emplace_back(row.text(0));
    }
    return texts;
}

} // namespace skein::postgres
