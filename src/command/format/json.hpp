#pragma once

#include <nlohmann/json.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::command {

/// A JSON object on one line, with its members in the order in which they are added.
///
///     out.print(json_object().add("id", job.id).add_json("payload", job.payload));
class json_object {
public:
    /// Adds a member. Bytes of a text that are not UTF-8 become U+FFFD.
    json_object& add(std::string_view name, const nlohmann::ordered_json& value);

    /// Adds a member if there is a value.
    template <class Value>
    json_object& add(std::string_view name, const std::optional<Value>& value)
    {
        return value ? add(name, nlohmann::ordered_json(*value)) : *this;
    }

    /// Adds a payload as it is, byte for byte, except that line breaks between its values become
    /// spaces. A text that is not JSON, such as the value of some steps, becomes a string.
    json_object& add_json(std::string_view name, std::string_view text);

    /// Adds an array of objects.
    json_object& add_list(std::string_view name, const std::vector<json_object>& objects);

    /// Returns the object's text.
    [[nodiscard]] std::string text() const { return members_.empty() ? "{}" : members_ + '}'; }

private:
    json_object& add_member(std::string_view name, std::string_view text);

    std::string members_;
};

} // namespace skein::command
