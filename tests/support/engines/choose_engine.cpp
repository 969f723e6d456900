// The `main` of the suites `conformance` and `threads`. It runs the tests on one engine:
// `--engine=sqlite`, the default, `--engine=postgres`, or
// `--engine=pgbouncer`, which is the same server behind a pooler in transaction mode. There every
// test is the owner of an empty schema, so that each operation is also tested as a first use.

#ifdef SKEIN_TESTS_HAVE_POSTGRES
#include "support/postgres/service_storage.hpp"
#include "support/postgres_storage.hpp"
#endif

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <iostream>
#include <string_view>
#include <vector>

namespace {

bool choose_engine(std::string_view option)
{
#ifdef SKEIN_TESTS_HAVE_POSTGRES
    if (option == "--engine=postgres") {
        skein::support::use_service_storages();
        return true;
    }
    if (option == "--engine=pgbouncer") {
        skein::support::uses_pooler = true;
        skein::support::test_storage::make_on_server = skein::support::postgres_storage;
        return true;
    }
#endif
    return option == "--engine=sqlite";
}

} // namespace

int main(int argc, char** argv)
{
    // GoogleTest instantiates tests when it is initialized, and their parameters depend on the
    // engine.
    for (const std::string_view option : std::vector<std::string_view>(argv + 1, argv + argc)) {
        if (option.starts_with("--engine") && !choose_engine(option)) {
            std::cerr << option << ": this program was built without such an engine\n";
            return 2;
        }
    }
    ::testing::InitGoogleMock(&argc, argv);
    return RUN_ALL_TESTS();
}
