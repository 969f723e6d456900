#pragma once

#include <string_view>

/// The files in src/web/assets, as CMake has found them.
namespace skein::web::assets {

extern const std::string_view style;
extern const std::string_view script;
extern const std::string_view icon;

/// Changes whenever one of the files does, so that browsers can cache them.
extern const std::string_view version;

/// A proxy may turn "/queues" into "/". Only the browser then knows that the slash is missing, and
/// it would not find a script file. So this one is inline, and allowed by its SHA-256.
inline constexpr const char* add_slash =
    R"(<script>location.pathname.endsWith("/")||)"
    R"(location.replace(location.pathname+"/"+location.search)</script>)";
inline constexpr std::string_view add_slash_hash = "kbbzojmaRS37l0Lj/bIoSUOSyyRxm6hxLtYYp7gy3hc=";

} // namespace skein::web::assets
