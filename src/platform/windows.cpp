// Windows. No other source includes windows.h itself.

#include "platform/files.hpp"
#include "platform/local_time.hpp"
#include "platform/paths.hpp"
#include "platform/process.hpp"

#include <windows.h>

#include <array>
#include <cstdlib>
#include <exception>
#include <random>
#include <system_error>
#include <utility>

namespace skein::platform {

namespace {

constexpr DWORD share_everything = FILE_SHARE_READ | FILE_SHARE_WRITE | FILE_SHARE_DELETE;

// A FILETIME counts units of 100 ns since 1601.
constexpr std::int64_t ticks_per_second = 10'000'000;
constexpr std::int64_t seconds_before_epoch = 11'644'473'600;

std::uint64_t join_halves(DWORD high, DWORD low) noexcept
{
    return (std::uint64_t{high} << 32U) | low;
}

[[noreturn]] void throw_last_error()
{
    throw std::system_error(static_cast<int>(GetLastError()), std::system_category());
}

HANDLE to_handle(std::intptr_t number) noexcept
{
    return reinterpret_cast<HANDLE>(number);
}

/// Has no capitals, because file names ignore case.
std::string random_suffix()
{
    constexpr std::string_view alphabet = "abcdefghijklmnopqrstuvwxyz0123456789";
    std::random_device random;
    std::string suffix(temporary_file::suffix_length, '\0');
    for (char& character : suffix) {
        character = alphabet[random() % alphabet.size()];
    }
    return suffix;
}

/// A handle without access rights conflicts with no other, and locks belong to their handles.
file_lookup look_up_path(const std::filesystem::path& path) noexcept
{
    const HANDLE file = CreateFileW(path.c_str(), 0, share_everything, nullptr, OPEN_EXISTING,
                                    FILE_FLAG_BACKUP_SEMANTICS, nullptr);
    if (file == INVALID_HANDLE_VALUE) {
        const DWORD reason = GetLastError();
        return {std::nullopt, reason == ERROR_FILE_NOT_FOUND || reason == ERROR_PATH_NOT_FOUND};
    }
    file_lookup lookup;
    BY_HANDLE_FILE_INFORMATION status{};
    if (GetFileInformationByHandle(file, &status) != 0) {
        lookup.id = file_id{status.dwVolumeSerialNumber,
                            join_halves(status.nFileIndexHigh, status.nFileIndexLow)};
    }
    CloseHandle(file);
    return lookup;
}

} // namespace

file_lookup look_up_file(const std::string& name) noexcept
{
    try {
        return look_up_path(from_utf8(name));
    } catch (const std::exception&) {
        return {}; // there is no memory, or the name is not UTF-8
    }
}

bool is_mapped_file_deleted(const volatile void* /*address*/)
{
    return false;
}

std::optional<remote_file_system> network_file_system_of(const std::string& name)
{
    std::array<wchar_t, MAX_PATH + 1> volume{};
    const bool is_remote = !name.empty() &&
                           GetVolumePathNameW(from_utf8(name).c_str(), volume.data(),
                                              static_cast<DWORD>(volume.size())) != 0 &&
                           GetDriveTypeW(volume.data()) == DRIVE_REMOTE;
    return is_remote ? std::optional(remote_file_system{"a network drive"}) : std::nullopt;
}

void create_private_file(const std::string& /*name*/) noexcept {}

bool is_mounted_alone(const std::string& /*name*/) noexcept
{
    return false;
}

bool may_use_reserved_blocks() noexcept
{
    return false;
}

bool can_create_files_for_owner_of(const std::string& /*name*/)
{
    return true; // new files inherit the rights of their folder
}

void sync_folder_of(const std::filesystem::path& file)
{
    const std::filesystem::path path = std::filesystem::absolute(file).parent_path();
    const HANDLE folder = CreateFileW(path.c_str(), GENERIC_WRITE, share_everything, nullptr,
                                      OPEN_EXISTING, FILE_FLAG_BACKUP_SEMANTICS, nullptr);
    if (folder != INVALID_HANDLE_VALUE) {
        FlushFileBuffers(folder);
        CloseHandle(folder);
    }
}

/// The open handle is the lock: while it exists, nobody can open the file without sharing it.
temporary_file::temporary_file(const std::string& prefix)
{
    HANDLE file = INVALID_HANDLE_VALUE;
    while (file == INVALID_HANDLE_VALUE) {
        name_ = prefix + random_suffix();
        const std::filesystem::path path = from_utf8(name_);
        file = CreateFileW(path.c_str(), GENERIC_WRITE, share_everything, nullptr, CREATE_NEW,
                           FILE_ATTRIBUTE_NORMAL, nullptr);
        if (file == INVALID_HANDLE_VALUE && GetLastError() != ERROR_FILE_EXISTS) {
            throw_last_error();
        }
    }
    handle_ = reinterpret_cast<std::intptr_t>(file);
}

temporary_file::~temporary_file()
{
    CloseHandle(to_handle(handle_));
    try {
        remove_if_abandoned(from_utf8(name_));
    } catch (const std::bad_alloc&) { // the file stays, as after a kill
    }
}

void temporary_file::rename_to(const std::filesystem::path& target) const
{
    const std::filesystem::path source = from_utf8(name_);
    if (FlushFileBuffers(to_handle(handle_)) == 0 ||
        MoveFileExW(source.c_str(), target.c_str(),
                    MOVEFILE_REPLACE_EXISTING | MOVEFILE_WRITE_THROUGH) == 0) {
        throw_last_error();
    }
}

void temporary_file::remove_if_abandoned(const std::filesystem::path& file) noexcept
{
    const HANDLE sole_handle = CreateFileW(file.c_str(), DELETE, 0, nullptr, OPEN_EXISTING,
                                           FILE_FLAG_DELETE_ON_CLOSE, nullptr);
    if (sole_handle != INVALID_HANDLE_VALUE) {
        CloseHandle(sole_handle);
    }
}

std::string host_name()
{
    std::array<wchar_t, 256> name{};
    auto length = static_cast<DWORD>(name.size());
    const bool has_name = ::GetComputerNameExW(ComputerNameDnsHostname, name.data(), &length) != 0;
    return has_name ? to_utf8(name.data()) : "localhost";
}

std::int64_t process_id() noexcept
{
    return ::GetCurrentProcessId();
}

void add_fork_handlers(const fork_handlers& /*handlers*/) {}

std::thread start_background_thread(const char* /*name*/, std::function<void()> work)
{
    return std::thread(std::move(work));
}

void keep_library_loaded() noexcept
{
    static const wchar_t inside_library = 0;
    HMODULE library = nullptr;
    GetModuleHandleExW(GET_MODULE_HANDLE_EX_FLAG_FROM_ADDRESS | GET_MODULE_HANDLE_EX_FLAG_PIN,
                       &inside_library, &library);
}

/// The C library is not asked: it takes "Europe/Berlin" for UTC with American summer time.
std::string reload_local_zone()
{
    std::array<char, 256> zone{};
    const DWORD length =
        GetEnvironmentVariableA("TZ", zone.data(), static_cast<DWORD>(zone.size()));
    const std::string_view name(zone.data(), length < zone.size() ? length : 0);
    return std::string(name.substr(name.starts_with(':') ? 1 : 0));
}

std::optional<std::int64_t> local_offset_at(std::int64_t timestamp) noexcept
{
    if (timestamp < -seconds_before_epoch) {
        return std::nullopt;
    }
    const std::int64_t ticks = (timestamp + seconds_before_epoch) * ticks_per_second;
    FILETIME time{static_cast<DWORD>(ticks), static_cast<DWORD>(ticks >> 32U)};
    SYSTEMTIME utc{};
    SYSTEMTIME local{};
    TIME_ZONE_INFORMATION rules{};
    if (FileTimeToSystemTime(&time, &utc) == 0 ||
        GetTimeZoneInformationForYear(utc.wYear, nullptr, &rules) == 0 ||
        SystemTimeToTzSpecificLocalTime(&rules, &utc, &local) == 0 ||
        SystemTimeToFileTime(&local, &time) == 0) {
        return std::nullopt;
    }
    const auto local_ticks =
        static_cast<std::int64_t>(join_halves(time.dwHighDateTime, time.dwLowDateTime));
    return (local_ticks - ticks) / ticks_per_second;
}

} // namespace skein::platform
