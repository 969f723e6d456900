#pragma once

#include <libpq-fe.h>

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

// Operations of one kind share a call: each adds elements to its array parameters. The first column
// of the result, by which its rows are ordered, is the number of the element that a row answers,
// counted from 1. `result_splitter` uses it to give each operation its own `rows`.

namespace skein::postgres {

/// Returns whether the whole text is a number of this type.
template <class Number>
bool parse_number(std::string_view text, Number& number) noexcept
{
    const char* const end = text.data() + text.size();
    const auto [rest, status] = std::from_chars(std::to_address(text.begin()), end, number);
    return status == std::errc() && rest == end;
}

/// A result of libpq, shared by the operations that share a call.
using shared_result = std::shared_ptr<PGresult>;

/// A cursor over a range of a result's rows.
class rows {
public:
    /// All rows.
    explicit rows(const shared_result& result) noexcept : rows(result, 0, PQntuples(result.get()))
    {
    }

    /// `offset`: how many elements of the call's arrays belong to earlier operations.
    rows(shared_result result, int first, int end, std::int64_t offset = 0) noexcept
        : result_(std::move(result)), row_(first - 1), end_(end), offset_(offset)
    {
    }

    /// Moves to the next row, or with the first call to the first row. Returns false at the end.
    bool next() noexcept { return ++row_ < end_; }

    [[nodiscard]] int columns() const noexcept { return PQnfields(result_.get()); }

    // The rest is about the current row.

    /// Which of this operation's array elements the row answers, counted from 0.
    [[nodiscard]] std::size_t array_index() const noexcept
    {
        return static_cast<std::size_t>(integer(0) - offset_ - 1);
    }

    [[nodiscard]] bool is_null(int column) const noexcept
    {
        return PQgetisnull(result_.get(), row_, column) != 0;
    }
    /// Valid as long as this object.
    [[nodiscard]] std::string_view text(int column) const noexcept
    {
        return {PQgetvalue(result_.get(), row_, column),
                static_cast<std::size_t>(PQgetlength(result_.get(), row_, column))};
    }
    [[nodiscard]] bool flag(int column) const noexcept { return text(column) == "t"; }
    [[nodiscard]] std::int64_t integer(int column) const noexcept
    {
        return number<std::int64_t>(result_.get(), row_, column);
    }
    [[nodiscard]] std::size_t count(int column) const noexcept
    {
        return number<std::size_t>(result_.get(), row_, column);
    }
    [[nodiscard]] double real(int column) const noexcept
    {
        return number<double>(result_.get(), row_, column);
    }

    /// Reads a number from any row. NULL reads as zero.
    template <class Number>
    [[nodiscard]] static Number number(const PGresult* result, int row, int column) noexcept
    {
        const char* const text = PQgetvalue(result, row, column);
        Number value{};
        parse_number({text, static_cast<std::size_t>(PQgetlength(result, row, column))}, value);
        return value;
    }

private:
    shared_result result_;
    int row_;
    int end_;
    std::int64_t offset_;
};

/// Divides the result of a shared call among its operations.
class result_splitter {
public:
    explicit result_splitter(const shared_result& result) noexcept
        : result_(result), end_(PQntuples(result.get()))
    {
    }

    /// Divides only the rows that answer the `size` elements after the first `offset`. Those rows
    /// must follow each other, but may be anywhere in the result.
    result_splitter(const shared_result& result, std::size_t offset, std::size_t size) noexcept
        : result_(result), end_(0), taken_(static_cast<std::int64_t>(offset))
    {
        const auto is_own = [&](int row) {
            const std::int64_t number = number_of(row);
            return number > taken_ && std::cmp_less_equal(number, offset + size);
        };
        const int row_count = PQntuples(result.get());
        while (next_ != row_count && !is_own(next_)) {
            ++next_;
        }
        end_ = next_;
        while (end_ != row_count && is_own(end_)) {
            ++end_;
        }
    }

    [[nodiscard]] bool is_empty() const noexcept { return next_ == end_; }

    /// The seconds after which polling again may help. They are in the second column of the last
    /// row, if that column is named "pause", or if that row has the number 0 and so belongs to no
    /// waiter.
    [[nodiscard]] std::optional<double> take_pause() noexcept
    {
        constexpr int pause_column = 1;
        if (is_empty()) {
            return std::nullopt;
        }
        rows last(result_, end_ - 1, end_);
        const char* const name = PQfname(result_.get(), pause_column);
        if (number_of(end_ - 1) == 0) {
            --end_;
        } else if (name == nullptr || std::string_view(name) != "pause") {
            return std::nullopt;
        }
        const bool has_pause = last.next() && !last.is_null(pause_column);
        return has_pause ? std::optional(last.real(pause_column)) : std::nullopt;
    }

    /// Whether the last row answers the last of `size` elements.
    [[nodiscard]] bool reaches(std::size_t size) const noexcept
    {
        return end_ != 0 && std::cmp_equal(number_of(end_ - 1), size);
    }

    /// The rows for the next `size` elements.
    [[nodiscard]] rows next(std::size_t size) noexcept
    {
        const std::int64_t offset = taken_;
        taken_ += static_cast<std::int64_t>(size);
        const int first = next_;
        while (next_ != end_ && number_of(next_) <= taken_) {
            ++next_;
        }
        return {result_, first, next_, offset};
    }

    [[nodiscard]] rows rest() const noexcept { return {result_, next_, end_}; }

private:
    [[nodiscard]] std::int64_t number_of(int row) const noexcept
    {
        return rows::number<std::int64_t>(result_.get(), row, 0);
    }

    shared_result result_;
    int next_ = 0;
    int end_;
    std::int64_t taken_ = 0; ///< how many elements `next` has covered
};

} // namespace skein::postgres
