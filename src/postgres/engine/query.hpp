#pragma once

#include "postgres/engine/op.hpp"
#include "postgres/wire/query.hpp"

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
class query_command final : public command {
public:
    using result_type = std::invoke_result_t<Read&, rows>;

    query_command(shared_module schema, call request, Read read)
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
[[nodiscard]] std::shared_ptr<query_command<Read>> make_query(shared_module schema, call request,
                                                              Read read)
{
    return std::make_shared<query_command<Read>>(std::move(schema), std::move(request),
                                                 std::move(read));
}

/// A query that only reads; see `command::only_reads`.
template <class Read>
[[nodiscard]] std::shared_ptr<query_command<Read>> make_read(shared_module schema, call request,
                                                             Read read)
{
    std::shared_ptr<query_command<Read>> reader =
        make_query(std::move(schema), std::move(request), std::move(read));
    reader->is_read = true;
    return reader;
}

/// Returns its argument.
struct as_it_is {
    template <class Value>
    [[nodiscard]] Value operator()(Value value) const
    {
        return value;
    }
};

/// A command whose result is `convert(result)`, where `result` is what the query returns.
template <class Result, class Convert = as_it_is>
[[nodiscard]] auto make_query(shared_module schema, typed_call<Result> request,
                              Convert convert = {})
{
    return make_query(std::move(schema), static_cast<call&&>(request),
                      [convert = std::move(convert)](rows result) mutable {
                          return convert(read_result(Result(), std::move(result)));
                      });
}

/// Like `make_query` with a conversion, for a query that only reads; see `command::only_reads`.
template <class Result, class Convert = as_it_is>
[[nodiscard]] auto make_read(shared_module schema, typed_call<Result> request, Convert convert = {})
{
    auto reader = make_query(std::move(schema), std::move(request), std::move(convert));
    reader->is_read = true;
    return reader;
}

} // namespace skein::postgres
