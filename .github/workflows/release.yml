# Makes and tries the files of a release for each tag such as v0.1.0. It keeps them with the run,
# and publishes nothing.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      # Debian 12 with rustup.
      image: rust:1-bookworm
      # The scripts start containers of their own. The init process reaps the replicas that tests
      # have killed.
      options: --privileged --init
      # A short path for Podman's sockets, outside the container's overlay.
      volumes: ["/mnt/dist:/dist"]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - name: Compare the tag with the version
        run: grep -Fx "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - name: Set up git and Rust
        run: |
          git config --global --add safe.directory '*'
          rustup toolchain install
          rustup target add aarch64-unknown-linux-gnu
      - uses: taiki-e/install-action@v2
        with:
          tool: cargo-nextest,cargo-deny,mdbook@0.5
      - name: Make the files
        run: scripts/release --work /dist
      - name: Try them
        run: scripts/test release-check /dist/files
      - name: Compile again and compare
        run: scripts/release reproduce arm-reproduce --work /dist
      - uses: actions/upload-artifact@v4
        with:
          name: smt-node-${{ github.ref_name }}
          path: /dist/files
          if-no-files-found: error
          compression-level: 0
