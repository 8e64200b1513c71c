# Runs .ci/run for each push and pull request, and the gate and all longer suites each night. It
# also runs the gate on macOS.
name: test

on:
  push:
    branches: ["**"]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        # At night each suite gets a machine of its own, so that nothing runs beside the tests that
        # assert times.
        suite: ${{ fromJSON(contains(fromJSON('["push", "pull_request"]'), github.event_name) && '["ci"]' || '["gate", "networks", "clients", "release", "circuits"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      # Debian 12 with rustup.
      image: rust:1-bookworm
      # Some tests make network namespaces. The init process reaps the replicas that tests have
      # killed.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - name: Set up git and Rust
        run: |
          git config --global --add safe.directory '*'
          rustup toolchain install
      - uses: taiki-e/install-action@v2
        with:
          tool: cargo-nextest,cargo-deny,mdbook@0.5
      - uses: actions/cache@v4
        with:
          path: |
            .cargo/rocksdb
            target
            !target/debug/incremental
          key: ${{ matrix.suite }}-${{ hashFiles('Cargo.lock', 'sdk/Cargo.lock', 'Cargo.toml', 'rust-toolchain.toml', 'circuits/hashes.json', 'scripts/lib/rocksdb') }}
      - if: matrix.suite == 'ci'
        run: .ci/run
      - if: matrix.suite != 'ci'
        run: scripts/test ${{ matrix.suite }}

  macos:
    runs-on: macos-15
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: rustup toolchain install
      - uses: taiki-e/install-action@v2
        with:
          tool: cargo-nextest
      # This is the system's own Bash 3.2. The gate runs scripts/run and the benchmark as README does.
      - run: /bin/bash scripts/test
