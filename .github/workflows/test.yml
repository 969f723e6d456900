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
      - run: | # the history tells the linters which files are new
          apt-get update && apt-get install -y git ca-certificates
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with: { fetch-depth: 0 }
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
      options: --init --privileged # two of the commands mount file systems for a chroot
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        command: ${{ fromJSON(needs.list-prerelease.outputs.commands) }}
    steps:
      - if: matrix.command == 'rollback' # it builds an earlier commit
        run: |
          apt-get update && apt-get install -y git ca-certificates
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with: { fetch-depth: 0 }
      - run: ./cmake/dev ${{ matrix.command }}

  # Each of these has only its compiler and CMake, and fetches the libraries.
  fetched:
    name: ${{ matrix.name }}
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ${{ matrix.os }}
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: Linux with g++, os: ubuntu-24.04 }
          - { name: macOS with Apple's clang, os: macos-15 }
          - { name: Windows with MSVC, os: windows-2022 }
          - { name: Windows with MinGW, os: windows-2022, options: -G Ninja -D CMAKE_CXX_COMPILER=g++ -D CMAKE_C_COMPILER=gcc }
    defaults:
      run:
        shell: bash
    env:
      SUITES: conformance extension platform runtime sqlite_file sqlite_operations threads
    steps:
      - uses: actions/checkout@v4
      - name: Provide time zones
        if: runner.os == 'Windows'
        run: |
          python -m pip install --target "$RUNNER_TEMP/python" tzdata
          echo "TZDIR=$RUNNER_TEMP/python/tzdata/zoneinfo" >> "$GITHUB_ENV"
      - name: Configure
        run: >-
          cmake -B build ${{ matrix.options }} -D CMAKE_BUILD_TYPE=Debug
          -D CMAKE_CONFIGURATION_TYPES=Debug
          -D FETCHCONTENT_TRY_FIND_PACKAGE_MODE=NEVER
          -D SKEIN_BUILD_POSTGRES=OFF -D SKEIN_BUILD_TESTS=ON
      - name: Build
        run: |
          for suite in $SUITES; do
            cmake --build build --config Debug --parallel 3 --target "${suite}_tests"
          done
      - name: Test
        run: >-
          ctest --test-dir build --build-config Debug --parallel 3 --output-on-failure
          --no-tests=error --label-regex "^(${SUITES// /|})([.]extended)?$"
