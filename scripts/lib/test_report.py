"""The report of scripts/test says what has happened. These tests run a copy of the scripts with
stand-ins for cargo and the other tools."""

import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path

import pytest

SCRIPTS = Path(__file__).resolve().parents[1]
TOOLS = (
    "awk bash cat cmp cp cut dirname env grep mkdir mktemp nproc rm sed sh sleep tee uname".split()
)

PASSES = '<testcase classname="crate" name="passes" time="27.2"/>'
FAILS = '<testcase classname="crate" name="fails"><failure/></testcase>'
NO_TOOL = '<testcase classname="crate" name="traces"><system-out>SKIPPED: there is no tracer\n</system-out></testcase>'
NO_PROCESSOR = '<testcase classname="crate" name="vectors"><system-out>SKIPPED: this processor has no AVX2\n</system-out></testcase>'


class Checkout:
    def __init__(self, folder):
        self.folder = folder
        shutil.copytree(SCRIPTS, folder / "scripts")
        for name in (
            "sdk/python/smt_client/requirements.txt",
            "sysroot/lib/rustlib/wasm32-unknown-unknown/lib/libstd-0.rlib",
        ):
            self.write(name, "")
        self.write("bin/rustc", f"echo {folder}/sysroot")
        for name in ("bin/cc", "bin/c++", "scripts/lib/rocksdb"):
            self.write(name, "true")
        for tool in TOOLS:
            (folder / "bin" / tool).symlink_to(shutil.which(tool))
        (folder / "bin/python3").symlink_to(Path(sys.executable).resolve())
        self.cargo()

    def write(self, name, script):
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"#!/bin/sh\n{script}\n")
        path.chmod(0o755)

    def cargo(self, cases=PASSES, doc="true"):
        """A cargo whose nextest records these test cases, and which runs `doc` as the tests of the
        documentation."""
        self.write(
            "bin/cargo",
            f"""case "$*" in
            metadata*) echo '{{"target_directory":"{self.folder}/target"}}' ;;
            'nextest run'*)
                mkdir -p target/nextest/$4
                echo '<testsuites>{cases}</testsuites>' >target/nextest/$4/junit.xml
                exit {100 if FAILS in cases else 0} ;;
            *--doc*) {doc} ;;
        esac""",
        )

    def test(self, *words, **variables):
        """Returns the exit code of scripts/test, and the lines that it has printed."""
        env = {
            "PATH": f"{self.folder}/bin",
            "HOME": str(self.folder),
            "LIBCLANG_PATH": "unused",
            **variables,
        }
        # As in a terminal, Ctrl-C has to reach only this run, and a shell that starts us in the
        # background makes us ignore it.
        terminal = {
            "start_new_session": True,
            "preexec_fn": lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
        }
        output = {"text": True, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        done = subprocess.run(
            [self.folder / "scripts/test", *words], env=env, timeout=120, **terminal, **output
        )
        print(done.stdout)
        return done.returncode, done.stdout.splitlines()


@pytest.fixture
def checkout(tmp_path):
    return Checkout(tmp_path)


def test_all_runners_are_added_up_and_slow_tests_are_named(checkout):
    checkout.cargo(PASSES * 25, doc="echo 'test src/lib.rs - add (line 3) ... ok (20 s)'")
    code, lines = checkout.test("unit")
    assert (code, lines[-1]) == (0, "26 passed, 0 failed, 0 skipped")
    assert [line for line in lines if " s  " in line] == ["     27 s  crate passes"] * 25


def test_a_stage_that_fails_outside_any_test_counts_as_a_failure(checkout):
    checkout.cargo(doc="echo 'error: could not compile'; exit 101")
    code, lines = checkout.test("unit")
    assert (code, lines[-1]) == (1, "1 passed, 1 failed, 0 skipped")


def test_a_failed_test_is_named_and_everything_after_it_still_runs(checkout):
    checkout.cargo(PASSES + FAILS, doc="echo 'test doc ... ok'")
    code, lines = checkout.test("unit", "slow")
    assert (code, lines[-1]) == (1, "3 passed, 2 failed, 0 skipped")
    assert "  crate fails" in lines and "To run it again: scripts/test slow" in lines


def test_results_that_are_cut_off_count_as_a_failure(checkout):
    checkout.cargo("<testcase")
    code, lines = checkout.test("unit")
    assert (code, lines[-1]) == (1, "0 passed, 1 failed, 0 skipped")


def test_skipped_tests_are_counted_and_named(checkout):
    checkout.cargo(PASSES + NO_TOOL, doc="echo 'test pages ... ignored, there is no browser'")
    code, lines = checkout.test("unit")
    assert (code, lines[-1]) == (0, "1 passed, 0 failed, 2 skipped")
    assert "  crate traces: there is no tracer" in lines and "  pages: there is no browser" in lines


def test_continuous_integration_allows_only_the_skips_that_no_installation_avoids(checkout):
    checkout.cargo(PASSES + NO_PROCESSOR)
    assert checkout.test("unit", CI="true")[0] == 0
    checkout.cargo(PASSES + NO_PROCESSOR + NO_TOOL)
    code, lines = checkout.test("unit", CI="true")
    assert (code, lines[-1]) == (1, "1 passed, 1 failed, 1 skipped")


def test_a_stage_is_skipped_if_no_package_has_what_it_needs(checkout):
    code, lines = checkout.test("unit", "compiled")
    assert (code, lines[-1]) == (0, "1 passed, 0 failed, 1 skipped")
    assert any(
        line.startswith("compiled") and "SKIPPED: there is no Node 26" in line for line in lines
    )


def test_a_stage_whose_only_test_is_skipped_has_passed_none(checkout):
    checkout.cargo(NO_TOOL)
    assert checkout.test("unit")[1][-1] == "0 passed, 0 failed, 1 skipped"


def test_ctrl_c_ends_the_whole_run_although_the_runner_catches_it(checkout):
    # Bash was seen to spin for ever after a signal that came while it was starting the pipeline.
    checkout.cargo(doc="trap 'exit 0' INT; sleep 1; kill -INT 0")
    code, lines = checkout.test("unit", "slow")
    assert code == 130 and "== slow" not in lines


def test_all_missing_packages_are_named_in_one_command_before_any_stage_runs(checkout):
    (checkout.folder / "bin/cc").unlink()
    checkout.write("bin/apt-get", '[ "$1" = update ] || { echo "apt-get $*"; exit 1; }')
    code, lines = checkout.test("unit", "explorer", "check")
    command = (
        "apt-get install" if os.geteuid() == 0 else "sudo apt-get update && sudo apt-get install"
    )
    assert code == 1 and not any(line.startswith("==") for line in lines)
    assert any(
        command in line and "build-essential" in line and "chromium caddy shellcheck" in line
        for line in lines
    )
