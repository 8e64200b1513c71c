# shellcheck shell=bash disable=SC2154
# Finds and installs what a script needs. common.sh sources this file.
#
# A script declares all its needs at the start, so that the user learns at once what is missing:
#
#   rust        cargo. Sets `out` to its target folder
#   build       everything needed to compile the node: Rust, C and C++ compilers, and RocksDB
#   nextest     the runner of Rust's tests
#   wasm        Rust's standard library for WebAssembly
#   python      Python 3.11 with the client's libraries, pytest, Ruff, mypy and DuckDB. Sets
#               CLIENT_PYTHON and PYTHONPATH
#   node        Node 26 and npm
#   chromium    a browser
#   caddy       a web server with TLS
#   prometheus  Prometheus and promtool
#   linter      shellcheck, for the shell scripts

# A line for each need that no package of this system meets: its name, and advice for the user.
unavailable=
# The needs that have been met already, between spaces.
provided=" "

# why_unavailable WHAT: prints the advice for a need that cannot be met, and otherwise fails.
why_unavailable() { sed -n "s/^$1 //p" <<<"$unavailable" | grep .; }

# need WHAT…: provides all of these, or ends the script.
need() {
  local what why
  provide "$@"
  for what in "$@"; do ! why=$(why_unavailable "$what") || die "$why"; done
}

# provide WHAT…: provides what it can, and lists the rest in `unavailable`. If system packages are
# missing and the user is not root, it prints one command that installs them all, and exits.
provide() {
  local what wanted=" " packages=()
  for what in "$@"; do [[ "$provided" == *" $what "* ]] || wanted+="$what "; done

  if wants build; then
    { has cc && has c++; } || packages+=(build-essential)
    has_libclang || packages+=(clang)
  fi
  if wants build python && ! has python3; then packages+=(python3); fi
  if wants python && ! python3 -c 'import ensurepip' 2>/dev/null; then packages+=(python3-venv); fi
  if wants chromium && ! has chromium && ! has chromium-browser && ! has google-chrome; then
    packages+=(chromium)
  fi
  if wants caddy && ! has caddy; then packages+=(caddy); fi
  if wants prometheus && ! { has prometheus && has promtool; }; then packages+=(prometheus); fi
  if wants linter && ! has shellcheck; then packages+=(shellcheck); fi
  if wants node && ! has_node && ! has micromamba && apt_has_node; then packages+=(nodejs npm); fi
  install_packages "${packages[@]}"

  # All of these keep files in the target folder.
  if wants rust build nextest wasm python node; then find_rust; fi
  if wants node; then provide_node; fi
  if wants python; then provide_python; fi
  if wants nextest; then provide_nextest; fi
  if wants wasm; then provide_wasm; fi
  if wants build; then "$root/scripts/lib/rocksdb"; fi
  provided+="$* "
}

# wants WHAT…: whether the running `provide` has to meet any of these needs.
wants() {
  local what
  for what in "$@"; do [[ "$wanted" != *" $what "* ]] || return 0; done
  return 1
}

has() { command -v "$1" >/dev/null; }

# --- system packages ------------------------------------------------------------------------------

# install_packages PACKAGE…: installs them. Without root, prints the install command and exits.
install_packages() {
  (($# > 0)) || return 0
  [[ "$(uname -s)" != Darwin ]] || die "this Mac lacks what Debian calls $*;" \
    "'xcode-select --install' provides the compilers, and https://brew.sh the rest"
  has apt-get || die "this machine lacks what Debian calls $*;" \
    "install that with your package manager, and start again"
  if ((EUID != 0)); then
    say "This machine lacks some packages. Install them with this command, and start again:"
    say "  sudo apt-get update && sudo apt-get install -y --no-install-recommends $*"
    exit 1
  fi
  say "Installing with apt-get: $*"
  {
    apt-get update -q &&
      DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends "$@"
  } </dev/null >&2 || die "apt-get has failed; see above"
}

# need_tools COMMAND[:PACKAGE]…: provides each command. Its Debian package has the same name, unless
# one is given.
need_tools() {
  local tool packages=()
  for tool in "$@"; do has "${tool%:*}" || packages+=("${tool#*:}"); done
  install_packages "${packages[@]}"
}

# apt_download FOLDER PACKAGE…: downloads the packages and their dependencies, except those that are
# installed. Needs no root.
apt_download() {
  mkdir -p "$1/partial"
  ((EUID != 0)) || apt-get update -q </dev/null
  apt-get install -q -y --download-only --no-install-recommends \
    -o Debug::NoLocking=1 -o APT::Sandbox::User=root \
    -o Dir::Cache::archives="$1" "${@:2}" </dev/null
}

# libclang, and the compiler's own headers beside it: bindgen needs both to read RocksDB's C header.
has_libclang() {
  if [[ -n "${LIBCLANG_PATH:-}" ]]; then return 0; fi
  local library header tools
  if [[ "$(uname -s)" == Darwin ]]; then
    # It is part of the command line tools or of Xcode, where bindgen finds it too.
    tools=$(xcode-select --print-path 2>/dev/null) || return
    [[ -e "$tools/usr/lib/libclang.dylib" ||
      -e "$tools/Toolchains/XcodeDefault.xctoolchain/usr/lib/libclang.dylib" ]]
    return
  fi
  library=$(compgen -G '/usr/lib/llvm-*/lib/libclang[.-][s0-9]*' ||
    compgen -G '/usr/lib*/libclang[.-][s0-9]*' ||
    compgen -G '/usr/lib/*-linux-gnu*/libclang[.-][s0-9]*' || true)
  header=$(compgen -G '/usr/lib/llvm-*/lib/clang/*/include/stddef.h' ||
    compgen -G '/usr/lib*/clang/*/include/stddef.h' || true)
  [[ -n "$library" && -n "$header" ]]
}

# --- languages ------------------------------------------------------------------------------------

# The toolchain is named in rust-toolchain.toml, and rustup fetches it on first use.
find_rust() {
  [[ "$provided" != *" rust "* ]] || return 0
  has cargo || PATH=${CARGO_HOME:-$HOME/.cargo}/bin:$PATH
  has cargo || die "there is no cargo; install Rust first: https://rustup.rs"
  local metadata
  metadata=$(cd "$root" && cargo metadata --locked --no-deps --format-version 1) ||
    die "cargo does not start; 'rustup toolchain install' in $root fetches the toolchain" \
      "that rust-toolchain.toml names"
  out=${metadata##*\"target_directory\":\"}
  out=${out%%\"*}
  mkdir -p "$out"
  # The tools that we install ourselves stay inside the target folder.
  export CARGO_TARGET_DIR=$out PATH=$out/tools/bin:$out/tools/nextest/bin:$out/tools/node/bin:$PATH
  provided+="rust "
}

provide_nextest() {
  if cargo nextest --version >/dev/null 2>&1; then return 0; fi
  if has micromamba && conda_install "$out/tools/nextest" 'cargo-nextest>=0.9.90'; then return 0; fi
  say "Compiling cargo-nextest into $out/tools, once." \
    "That takes some minutes; https://nexte.st has prebuilt ones."
  CARGO_TARGET_DIR=$out/tools/build cargo install --locked --debug --config profile.dev.debug=0 \
    --root "$out/tools" --version 0.9.143 cargo-nextest </dev/null >&2
  rm -rf "$out/tools/build"
}

has_node() { has npm && node -e 'process.exit(process.versions.node.split(".")[0] < 26 ? 1 : 0)'; }

# Whether the system's own Node is new enough. That of Debian 12 is not.
apt_has_node() {
  [[ "$(apt-cache policy nodejs 2>/dev/null)" =~ Candidate:\ ([0-9]+)\. ]] &&
    ((BASH_REMATCH[1] >= 26))
}

provide_node() {
  if ! has_node && has micromamba; then conda_install "$out/tools/node" nodejs=26 || true; fi
  hash -r
  has_node ||
    unavailable+=$'node there is no Node 26 or newer with npm; https://nodejs.org has it\n'
}

# conda_install FOLDER PACKAGE: installs a conda-forge package and its libraries. Needs no root.
conda_install() {
  say "Installing $2 from conda-forge into $1"
  micromamba create --yes --quiet --prefix "$1" --override-channels --channel conda-forge "$2" \
    </dev/null >&2
}

provide_python() {
  if ! python3 -c 'import sys; sys.exit(sys.version_info < (3, 11))'; then
    unavailable+=$'python there is no Python 3.11 or newer\n'
    return 0
  fi
  local venv=$out/venv requirements
  requirements=$(cat "$root/sdk/python/smt_client/requirements.txt" &&
    printf '%s\n' 'pytest>=9,<10' 'duckdb-cli>=2,<3' 'ruff==0.17.8' 'mypy==2.5.0')
  if [[ ! -x "$venv/bin/python" ||
    "$(cat "$venv/requirements.txt" 2>/dev/null)" != "$requirements" ]]; then
    say "Installing Python's libraries into $venv"
    python3 -m venv --clear "$venv"
    "$venv/bin/python" -m pip install --quiet --disable-pip-version-check \
      -r <(echo "$requirements") </dev/null >&2 ||
      die "pip cannot install Python's libraries; see above"
    echo "$requirements" >"$venv/requirements.txt"
  fi
  export CLIENT_PYTHON=$venv/bin/python PYTHONDONTWRITEBYTECODE=1
  export PYTHONPATH=$root/sdk/python:$root/node/tests
}

# --- WebAssembly ----------------------------------------------------------------------------------

wasm=wasm32-unknown-unknown

# Whether the compiler has the standard library for WebAssembly.
has_wasm() {
  local sysroot
  sysroot=$(cd "$root" && "${RUSTC:-rustc}" --print sysroot)
  compgen -G "$sysroot/lib/rustlib/$wasm/lib/libstd-*.rlib" >/dev/null
}

provide_wasm() {
  has_wasm || (cd "$root" && rustup target add "$wasm") >&2 ||
    die "no standard library for $wasm; 'rustup target add $wasm' fetches it where rustup has network"
}
