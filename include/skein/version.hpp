#pragma once

/// The version of skein that these headers belong to.
///
/// Between two releases, the numbers are those of the next release, and the string ends in "-dev".
/// For a release candidate, the string ends in "-rc." and a number.
#define SKEIN_VERSION_MAJOR 1
#define SKEIN_VERSION_MINOR 0
#define SKEIN_VERSION_PATCH 0
#define SKEIN_VERSION_STRING "1.0.0-rc.4"

/// The version as one number for `#if`: major * 10000 + minor * 100 + patch.
#define SKEIN_VERSION                                                                              \
    (SKEIN_VERSION_MAJOR * 10000 + SKEIN_VERSION_MINOR * 100 + SKEIN_VERSION_PATCH)
