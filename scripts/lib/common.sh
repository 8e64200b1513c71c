# shellcheck shell=bash
# What the entry points share. Sourced, never run.

set -euo pipefail

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)
export CARGO_TERM_PROGRESS_WHEN="${CARGO_TERM_PROGRESS_WHEN:-auto}"

say() { printf '%s\n' "$*" >&2; }

die() {
  say "error: $*"
  exit 1
}

# Prints the comment block at the head of the calling script.
usage() { awk 'NR > 1 { if (!/^#/) exit; sub(/^# ?/, ""); print }' "$0"; }

# --- what a machine must have -------------------------------------------------------------------------------------

# libclang, and the compiler's own headers beside it: bindgen needs both to read RocksDB's C header.
has_libclang() {
  if [[ -n "${LIBCLANG_PATH:-}" ]]; then return 0; fi
  local library header
  library=$(compgen -G '/usr/lib/llvm-*/lib/libclang[.-][s0-9]*' || compgen -G '/usr/lib*/libclang[.-][s0-9]*' ||
    compgen -G '/usr/lib/*-linux-gnu*/libclang[.-][s0-9]*' || true)
  header=$(compgen -G '/usr/lib/llvm-*/lib/clang/*/include/stddef.h' || compgen -G '/usr/lib*/clang/*/include/stddef.h' || true)
  [[ -n "$library" && -n "$header" ]]
}

# Makes sure of a C and C++ compiler, libclang and Python; installs them with apt-get as root, otherwise says how.
need_packages() {
  local packages=() reasons=()
  if ! command -v cc >/dev/null || ! command -v c++ >/dev/null || ! command -v make >/dev/null; then
    packages+=(build-essential)
    reasons+=("build-essential: compiles the C parts of the cryptography and links")
  fi
  if ! has_libclang; then
    packages+=(clang)
    reasons+=("clang: compiles RocksDB, and generates the Rust side of its C interface")
  fi
  if ! command -v python3 >/dev/null; then
    packages+=(python3)
    reasons+=("python3: recomputes the test vectors from the written rules")
  fi
  if ((${#packages[@]} == 0)); then return 0; fi

  say "This machine lacks:"
  printf '  %s\n' "${reasons[@]}" >&2
  command -v apt-get >/dev/null || die "no apt-get here; install the above with your package manager and start again"
  if ((EUID != 0)); then
    say "Install it with:"
    say "  sudo apt-get update && sudo apt-get install -y --no-install-recommends ${packages[*]}"
    exit 1
  fi
  say "Installing with apt-get: ${packages[*]}"
  export DEBIAN_FRONTEND=noninteractive
  apt-get update -q </dev/null >&2 || die "apt-get update failed; see above"
  apt-get install -q -y --no-install-recommends "${packages[@]}" </dev/null >&2 || die "apt-get install failed; see above"
}

# Makes sure of cargo. The toolchain itself is named in rust-toolchain.toml, and rustup fetches it on first use.
need_rust() {
  if ! command -v cargo >/dev/null && [[ -x "${CARGO_HOME:-$HOME/.cargo}/bin/cargo" ]]; then
    export PATH="${CARGO_HOME:-$HOME/.cargo}/bin:$PATH"
  fi
  command -v cargo >/dev/null || die "no cargo; install Rust first: https://rustup.rs"
  if ! (cd "$root" && cargo --version) >&2; then
    die "cargo does not start; with rustup, 'rustup toolchain install' in $root fetches the toolchain that rust-toolchain.toml names"
  fi
}

# Makes sure of all that a build needs.
need_build() {
  need_packages
  need_rust
  "$root/scripts/rocksdb"
}

# Where cargo puts what it builds, whatever the environment says.
target_dir() {
  (cd "$root" && cargo metadata --locked --no-deps --format-version 1) | sed -n 's/.*"target_directory":"\([^"]*\)".*/\1/p'
}

# apt_install PACKAGE: fails without root or without apt-get.
apt_install() {
  if ((EUID != 0)) || ! command -v apt-get >/dev/null; then return 1; fi
  say "Installing with apt-get: $1"
  export DEBIAN_FRONTEND=noninteractive
  { apt-get update -q && apt-get install -q -y --no-install-recommends "$1"; } </dev/null >&2
}

# need_tools COMMAND[:PACKAGE]…: makes sure of each command. Its Debian package has the same name, unless one is given.
need_tools() {
  local tool
  for tool in "$@"; do
    command -v "${tool%:*}" >/dev/null || apt_install "${tool#*:}" || die "this needs ${tool%:*}: sudo apt-get install ${tool#*:}"
  done
}

# apt_download FOLDER PACKAGE…: downloads the packages and their dependencies, except those that are installed. Needs no root.
apt_download() {
  mkdir -p "$1/partial"
  ((EUID != 0)) || apt-get update -q </dev/null
  apt-get install -q -y --download-only --no-install-recommends -o Debug::NoLocking=1 -o APT::Sandbox::User=root \
    -o Dir::Cache::archives="$1" "${@:2}" </dev/null
}

# Whether Python is new enough for the client.
has_python() { python3 -c 'import sys; sys.exit(sys.version_info < (3, 11))'; }

# Names in CLIENT_PYTHON a Python with the libraries of the client. Needs `has_python`.
need_python() {
  local venv requirements=$root/sdk/python/smt_client/requirements.txt
  venv=$(target_dir)/venv
  if [[ ! -x "$venv/bin/python" ]] || ! cmp -s "$requirements" "$venv/requirements.txt"; then
    python3 -c 'import ensurepip' 2>/dev/null || apt_install python3-venv || die "Python cannot make a virtual environment: install python3-venv"
    python3 -m venv --clear "$venv"
    "$venv/bin/python" -m pip install --quiet --disable-pip-version-check -r "$requirements" </dev/null
    cp "$requirements" "$venv"
  fi
  export CLIENT_PYTHON=$venv/bin/python
}

has_node() { command -v npm >/dev/null && node -e 'process.exit(process.versions.node.split(".")[0] < 20 ? 1 : 0)'; }

# node_test FILE: runs one file of sdk/typescript/test, with the node, the runner for Rust and all else that it may need.
node_test() {
  need_build
  has_node || die "this needs Node 20 or newer"
  has_python || die "this needs Python 3.11 or newer"
  need_python
  local out
  cd "$root"
  out=$(target_dir)
  RUSTC_WRAPPER=${RUSTC_WRAPPER-$root/scripts/rustc-for-tests} cargo build --release --locked --workspace --bin smt-node --example cases
  need_wasm
  cd sdk/typescript
  npm ci --no-audit --no-fund </dev/null
  npm run bundle
  CARGO_TARGET_DIR=$out SMT_NODE=$out/release/smt-node node --test --test-reporter=spec --test-force-exit "out/$1.js"
}

# --- WebAssembly --------------------------------------------------------------------------------------------------

wasm=wasm32-unknown-unknown

# Whether the compiler has the standard library for WebAssembly.
has_wasm() {
  local sysroot
  sysroot=$(cd "$root" && "${RUSTC:-rustc}" --print sysroot)
  compgen -G "$sysroot/lib/rustlib/$wasm/lib/libstd-*.rlib" >/dev/null
}

# Makes sure that cargo can build for WebAssembly. Where rustup cannot fetch the standard library for it, this takes the compiler from
# Debian's packages, compiles the library once, and names that compiler in RUSTC.
need_wasm() {
  if has_wasm; then return 0; fi
  local own
  own=$(target_dir)/wasm-toolchain
  if [[ ! -x "$own/rustc" ]]; then
    if command -v rustup >/dev/null && (cd "$root" && rustup target add "$wasm") >&2; then return 0; fi
    command -v apt-get >/dev/null || die "no standard library for $wasm; 'rustup target add $wasm' fetches it where rustup has network"
    say "Preparing a compiler for WebAssembly in $own, once; about two minutes:"
    mkdir -p "$own"
    # Another script may be at it.
    (
      flock 9
      wasm_toolchain "$own"
    ) 9>"$own.lock" >&2
  fi
  export RUSTC="$own/rustc"
}

# wasm_toolchain FOLDER: Debian's newest Rust, unpacked and not installed, and its standard library for WebAssembly. The file
# FOLDER/rustc is written last: without it, the next start begins anew.
wasm_toolchain() {
  local own=$1 work=$1/work package
  [[ ! -x "$own/rustc" ]] || return 0
  rm -rf "${own:?}"/*
  mkdir -p "$work/src"

  apt_download "$work/packages" rustc-web rust-web-src lld-22
  for package in "$work"/packages/*.deb; do
    # Of the sources, the standard library alone.
    dpkg-deb --fsys-tarfile "$package" | tar -x -C "$own" --no-wildcards-match-slash --exclude='./usr/share' --exclude='./usr/src/*/[!l]*'
  done
  local tools sources
  tools=$(echo "$own"/usr/lib/rustlib/*-linux-gnu)
  sources=$own/usr/lib/rustlib/src/rust
  mkdir -p "$tools/bin"
  ln -s ../../../../bin/lld-22 "$tools/bin/rust-lld"
  cat >"$own/rustc-new" <<'END'
#!/bin/sh
# Written by scripts/lib.sh: a Rust compiler that also compiles for WebAssembly.
here=$(dirname "$0")
LD_LIBRARY_PATH=$(echo "$here"/usr/lib/*-linux-gnu)${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH} exec "$here/usr/bin/rustc" "$@"
END
  chmod +x "$own/rustc-new"

  # Cargo compiles the library as part of an empty program.
  echo '#![no_std]' >"$work/src/lib.rs"
  printf '[package]\nname = "empty"\nedition = "2024"\n[workspace]\n' >"$work/Cargo.toml"
  (
    cd "$work"
    unset CARGO_ENCODED_RUSTFLAGS CARGO_BUILD_TARGET
    RUSTC=$own/rustc-new RUSTC_BOOTSTRAP=1 CARGO_TARGET_DIR=$work/target \
      RUSTFLAGS="-Cembed-bitcode=yes --remap-path-prefix=$sources=/rustc --remap-path-prefix=${CARGO_HOME:-$HOME/.cargo}=/cargo" \
      cargo build --release --target "$wasm" -Zbuild-std=std,panic_abort -Zbuild-std-features=
  )
  mkdir -p "$own/usr/lib/rustlib/$wasm/lib"
  cp "$work/target/$wasm"/release/deps/*.rlib "$own/usr/lib/rustlib/$wasm/lib"
  rm -rf "$work" "$own/usr/src" "$own/usr/lib/rustlib/src" "$own/usr/lib/rustlib/$wasm/lib"/libempty-*
  mv "$own/rustc-new" "$own/rustc"
}

# --- stages -------------------------------------------------------------------------------------------------------

stage_names=()
stage_seconds=()
stage_results=()

# stage NAME COMMAND…: runs it, keeps its time. The first stage that fails ends the script.
stage() {
  local name=$1 start=$SECONDS status=0
  shift
  say ""
  say "== $name"
  # In a condition 'set -e' would be off inside the command, so it runs in a shell of its own.
  set +e
  (
    set -e
    "$@"
  )
  status=$?
  set -e
  stage_names+=("$name")
  stage_seconds+=($((SECONDS - start)))
  if ((status != 0)); then
    stage_results+=("FAILED ($status)")
    finish
    die "stage '$name' failed; everything after it was not run"
  fi
  stage_results+=("ok")
}

# skip NAME WHY: a stage this machine cannot run. It shows in the table, so that nothing passes in silence.
skip() {
  say ""
  say "== $1: SKIPPED, $2"
  stage_names+=("$1")
  stage_seconds+=(0)
  stage_results+=("SKIPPED: $2")
}

# The table of times.
finish() {
  local i total=0
  say ""
  say "$(printf '%-22s %8s   %s' stage time result)"
  for i in "${!stage_names[@]}"; do
    total=$((total + stage_seconds[i]))
    say "$(printf '%-22s %4dm%02ds   %s' "${stage_names[i]}" $((stage_seconds[i] / 60)) $((stage_seconds[i] % 60)) "${stage_results[i]}")"
  done
  say "$(printf '%-22s %4dm%02ds' total $((total / 60)) $((total % 60)))"
}

# The vectors, computed a second time from the written rules.
check_vectors() {
  cd "$root"
  PYTHONDONTWRITEBYTECODE=1 python3 scripts/blake3.py
  PYTHONDONTWRITEBYTECODE=1 python3 scripts/vectors_trie.py --check
  PYTHONDONTWRITEBYTECODE=1 python3 scripts/vectors_types.py --check
  PYTHONDONTWRITEBYTECODE=1 python3 scripts/vectors_rpc.py
  PYTHONDONTWRITEBYTECODE=1 python3 scripts/circuit_constants.py --check
}
