name: test

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  debian:
    name: Debian 12
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --init # the tests kill processes, and something must reap their orphans
    timeout-minutes: 90
    steps:
      - run: | # the history tells the linters which files are new, and has the previous release
          apt-get update && apt-get install -y bzip2 ca-certificates git
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with: { fetch-depth: 0 }
      - uses: mamba-org/setup-micromamba@v2
      - name: Get GCC 16, CMake 4.4 and Node.js 26
        run: ./cmake/get_tools /opt/tools && echo /opt/tools/bin >> "$GITHUB_PATH"
      - run: .ci/run

  list-prerelease:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    outputs:
      commands: ${{ steps.list.outputs.commands }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: echo "commands=$(./cmake/dev prerelease --list | jq -Rnc '[inputs]')" >> "$GITHUB_OUTPUT"

  # What `./cmake/dev prerelease` runs one after the other.
  prerelease:
    name: ${{ matrix.command }}
    needs: list-prerelease
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --init --privileged # some tests mount file systems for a chroot
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        command: ${{ fromJSON(needs.list-prerelease.outputs.commands) }}
    steps:
      - run: | # the history tells the linters which files are new, and has the previous release
          apt-get update && apt-get install -y bzip2 ca-certificates git
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with: { fetch-depth: 0 }
      - uses: mamba-org/setup-micromamba@v2
      - name: Get GCC 16, CMake 4.4 and Node.js 26
        run: ./cmake/get_tools /opt/tools && echo /opt/tools/bin >> "$GITHUB_PATH"
      - run: ./cmake/dev ${{ matrix.command }}

  # This job has only the tools, and downloads the libraries.
  fetched:
    name: downloaded libraries
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    env:
      SUITES: conformance extension platform runtime sqlite_file sqlite_operations threads
    steps:
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
      - name: Get GCC 16, CMake 4.4 and Node.js 26
        run: ./cmake/get_tools ~/tools && echo ~/tools/bin >> "$GITHUB_PATH"
      - name: Configure
        run: >-
          cmake -B build -D CMAKE_BUILD_TYPE=Debug -D FETCHCONTENT_TRY_FIND_PACKAGE_MODE=NEVER
          -D SKEIN_BUILD_POSTGRES=OFF -D SKEIN_BUILD_TESTS=ON
      - name: Build
        run: for suite in $SUITES; do cmake --build build --parallel 3 --target "${suite}_tests"; done
      - name: Test
        run: >-
          ctest --test-dir build --parallel 3 --output-on-failure
          --no-tests=error --label-regex "^(${SUITES// /|})([.]extended)?$"
