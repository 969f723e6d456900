#pragma once

#include "support/test_storage.hpp"

namespace skein::support {

/// Makes the storages of all tests installations on the server, which they use as a service does:
///
/// * Their role has the grants of the guide, and nothing else.
/// * They find their schema through the search path, on which a second installation follows. The
///   program fails if that one has changed when its tests have ended.
///
/// service_storage.cpp lists the tests that need something else. Call this once, before any test.
void use_service_storages();

} // namespace skein::support
