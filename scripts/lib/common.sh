# shellcheck shell=bash
# Helpers for the project's scripts, which source this file.

set -eo pipefail
# The scripts also run in the Bash 3.2 of macOS. Before 4.4, an empty array counts as unset.
if ((BASH_VERSINFO[0] * 100 + BASH_VERSINFO[1] >= 404)); then set -u; fi

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)

say() { printf '%s\n' "$*" >&2; }

die() {
  say "error: $*"
  exit 1
}

# Prints the comment block at the head of the calling script.
usage() { awk 'NR > 1 { if (!/^#/) exit; sub(/^# ?/, ""); print }' "$0"; }

cores() { nproc 2>/dev/null || getconf _NPROCESSORS_ONLN; }

# lock DESCRIPTOR: waits for an exclusive lock on an open file, which lasts until that is closed.
# macOS has no 'flock'.
lock() { flock "$1" 2>/dev/null || python3 -c "import fcntl; fcntl.flock($1, fcntl.LOCK_EX)"; }

# shellcheck source-path=SCRIPTDIR source=setup.sh
source "$root/scripts/lib/setup.sh"

# --- building -------------------------------------------------------------------------------------

# The folder in which `workspace` runs cargo.
workspace_root=$root
# Cargo's flags for the packages that `without` leaves out.
excluded=()
# The groups of `packages_of`.
# shellcheck disable=SC2034
outside_the_gate="zk pool benchmarks"

# workspace COMMAND FLAG…: runs cargo over the whole workspace. For a single package, cargo would
# choose other features of the libraries and compile them a second time.
workspace() {
  local words=()
  # What follows '--' is for the tests, so our flags go before it.
  while (($#)) && [[ "$1" != -- ]]; do words+=("$1"); shift; done
  (
    cd "$workspace_root"
    cargo "${words[@]}" --locked --workspace "${excluded[@]}" "$@"
  )
}

# packages_of GROUP…: prints the packages of these groups, whose tests the gate does not compile.
packages_of() {
  local group
  for group in "$@"; do
    case "$group" in
      zk) echo smt-zk ;;
      pool) echo smt-pool smt-pool-program ;;
      benchmarks) echo smt-bench ;;
    esac
  done
}

# without GROUPS COMMAND…: runs the command with a `workspace` that leaves out these groups.
without() {
  local package excluded=()
  # shellcheck disable=SC2086
  for package in $(packages_of $1); do excluded+=("--exclude=$package"); done
  "${@:2}"
}

# in_examples COMMAND…: runs the command with a `workspace` that is that of the example programs.
in_examples() {
  local workspace_root=$root/sdk excluded=()
  "$@"
}

# build [--release] FLAG…: builds the given targets, and sets `bin` to their folder.
build() {
  bin=$out/debug
  if [[ "${1:-}" == --release ]]; then
    bin=$out/release
    "$root/scripts/lib/rocksdb" --compile
  fi
  workspace build "$@" >&2
}

# Compiles the examples that benchmarks and the book publish into $out/programs, using the smt-node
# from the latest `build`.
need_programs() {
  local name
  need wasm
  [[ -x "${bin:-}/smt-node" ]] || build --bin smt-node
  mkdir -p "$out/programs"
  for name in examples/{counter,escrow,exchange,inscriptions,token,tournament} \
    fixtures/{chat,chat2,club,jobs,jobs2,scores,sampler,trader,verifier}; do
    "$bin/smt-node" object build "$root/sdk/$name" --out "$out/programs/${name#*/}.wasm" >&2
  done
}

# npm_install FOLDER: installs the packages of its lock file, unless they are there.
npm_install() {
  if cmp -s "$1/package-lock.json" "$1/node_modules/.installed-lock.json"; then return 0; fi
  (cd "$1" && npm ci --no-audit --no-fund </dev/null >&2 &&
    cp package-lock.json node_modules/.installed-lock.json)
}

# --- test runners ---------------------------------------------------------------------------------

# Prints the name of a new file for a runner's JUnit results. scripts/test reads those of each stage
# from the folder in SMT_TEST_RESULTS.
results_file() { echo "$(mktemp "$SMT_TEST_RESULTS/XXXXXX").xml"; }

# nextest PROFILE FLAG…: runs the tests that this profile of .config/nextest.toml selects.
nextest() {
  local status=0 results=$root/target/nextest/$1/junit.xml
  rm -f "$results"
  # These profiles have four threads even on two cores, because the tests of networks mostly wait.
  if [[ "$1" == default || "$1" == slow ]] && (($(cores) > 4)); then
    export NEXTEST_TEST_THREADS=${NEXTEST_TEST_THREADS:-num-cpus}
  fi
  workspace nextest run --profile "$1" --tests "${@:2}" || status=$?
  if [[ -n "${SMT_TEST_RESULTS:-}" && -e "$results" ]]; then cp "$results" "$(results_file)"; fi
  return "$status"
}

# with_node_results COMMAND…: runs a command that starts Node's test runner, and keeps the results
# for the report.
with_node_results() {
  local reporters="--test-reporter=spec --test-reporter-destination=stdout"
  if [[ -n "${SMT_TEST_RESULTS:-}" ]]; then
    reporters+=" --test-reporter=\"$root/scripts/lib/node-reporter.mjs\""
    reporters+=" --test-reporter-destination=stdout"
  fi
  NODE_OPTIONS="${NODE_OPTIONS:-} $reporters" SMT_NODE=$bin/smt-node "$@"
}

# node_test [FLAG…] NAME…: runs these files of sdk/typescript/test, such as cases.test. The flags
# are for Node.
node_test() {
  local word words=()
  for word in "$@"; do
    if [[ "$word" == --* ]]; then words+=("$word"); else words+=("out/$word.js"); fi
  done
  need build node python wasm
  build --bin smt-node --example cases
  npm_install "$root/sdk/typescript"
  cd "$root/sdk/typescript" || return
  npm run --silent bundle
  with_node_results node --test --test-force-exit --test-concurrency=3 "${words[@]}"
}

# --- stages ---------------------------------------------------------------------------------------

# A table row for each stage, the names of the failed stages, and the exit code of the last stage.
stage_rows=()
failed_stages=()
stage_status=0

minutes() { printf '%dm%02ds' $(($1 / 60)) $(($1 % 60)); }

# stage NAME COMMAND…: runs the command, and records its time and result. If it fails, the script
# goes on and `finish` fails.
stage() {
  local name=$1 start=$SECONDS result=ok
  shift
  say ""
  say "== $name"
  # Test runners catch Ctrl-C and end normally, so without this the next stage would start.
  trap 'exit 130' INT
  # Use a subshell, because a condition would turn off 'set -e' inside the command.
  set +e
  (
    set -e
    "$@"
  )
  stage_status=$?
  set -e
  if ((stage_status != 0)); then
    result="FAILED (exit code $stage_status)"
    failed_stages+=("$name")
  fi
  stage_rows+=("$(printf '%-32s %7s   %s' "$name" "$(minutes $((SECONDS - start)))" "$result")")
}

# required_stage NAME COMMAND…: a stage that later ones depend on, so its failure ends the script.
required_stage() {
  stage "$@"
  ((stage_status == 0)) || finish || exit 1
}

# skip NAME WHY: records a stage that this machine cannot run, so that the report lists it.
skip() {
  say ""
  say "== $1: SKIPPED, $2"
  stage_rows+=("$(printf '%-32s %7s   %s' "$1" "" "SKIPPED: $2")")
}

# Prints the table of stages, and fails if any stage failed.
finish() {
  say ""
  say "$(printf '%-32s %7s   %s' stage time result)"
  printf '%s\n' "${stage_rows[@]}" >&2
  say "$(printf '%-32s %7s' total "$(minutes "$SECONDS")")"
  ((${#failed_stages[@]} == 0))
}
