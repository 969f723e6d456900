#pragma once

#include "engine/file_engine.hpp"
#include "engine/reading.hpp"

#include <filesystem>
#include <memory>

namespace skein::operations {

/// Copies one state of the file, and then replaces what is at `to`.
class backup final : public engine::reading {
public:
    backup(std::shared_ptr<const engine::file_engine> from, std::filesystem::path to);

    void run(const engine::reading_place& reader) override;

private:
    void copy(const engine::reading_place& reader, const std::filesystem::path& part) const;

    const std::shared_ptr<const engine::file_engine> from_;
    const std::filesystem::path to_;
};

} // namespace skein::operations
