#pragma once

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <string>

#include <unistd.h>

namespace benchmarks {

/// A PostgreSQL server for this run.
class own_server {
public:
    /// Whether its commits wait for the disk.
    enum class syncs { off, on };

    explicit own_server(syncs mode = syncs::off)
    {
        control(mode == syncs::on ? "synced" : "start");
    }
    own_server(const own_server&) = delete;
    own_server& operator=(const own_server&) = delete;
    ~own_server() { control("stop"); }

    [[nodiscard]] std::string connection() const
    {
        std::string text;
        std::ifstream file(file_);
        std::getline(file, text);
        return text;
    }

private:
    void control(const std::string& command) const
    {
        const std::string line = SKEIN_POSTGRES_SERVER " " + command + ' ' + file_.string();
        if (std::system(line.c_str()) != 0) {
            throw std::runtime_error("cannot " + command + " a PostgreSQL server");
        }
    }

    const std::filesystem::path file_ =
        std::filesystem::temp_directory_path() / ("skein-server-" + std::to_string(getpid()));
};

} // namespace benchmarks
