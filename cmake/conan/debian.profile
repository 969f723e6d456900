# Takes the dependencies from Debian 12 instead of a remote:
#
#     conan create cmake/conan --profile:all cmake/conan/debian.profile --no-remote

[settings]
os=Linux
arch={{ detect_api.detect_arch() }}
compiler=gcc
compiler.version=12
compiler.cppstd=20
compiler.libcxx=libstdc++11
build_type=Release

[platform_requires]
abseil/20220623.1
asio/1.22.1
libpq/15.0
nlohmann_json/3.11.2
sqlite3/3.40.1
sqlitecpp/3.2.0
