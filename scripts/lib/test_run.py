"""scripts/run and scripts/bench do what README promises. These tests run a copy of the scripts with
stand-ins for cargo, the node and the circuit's compiler."""

import shutil
import subprocess

from test_report import Checkout


def run(checkout, script="scripts/run", *words):
    """Returns the exit code of the script, and what it has printed."""
    for tool in ("nice", "tr"):
        (checkout.folder / "bin" / tool).symlink_to(shutil.which(tool))
    done = subprocess.run(
        [checkout.folder / script, *words],
        env={"PATH": f"{checkout.folder}/bin", "LIBCLANG_PATH": "unused"},
        cwd=checkout.folder,
        timeout=120,
        text=True,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
    )
    return done.returncode, done.stdout


def test_a_missing_compiler_is_installed_or_named(tmp_path):
    checkout = Checkout(tmp_path)
    (tmp_path / "bin/cc").unlink()
    checkout.write("bin/apt-get", '[ "$1" = update ] || { echo "apt-get $*"; exit 1; }')
    code, output = run(checkout)
    assert code == 1, output
    assert any("apt-get install" in it and "build-essential" in it for it in output.splitlines())


def test_a_benchmark_first_builds_a_release(tmp_path):
    checkout = Checkout(tmp_path)
    # The harness exists only once cargo has been asked for an optimised one.
    checkout.write("built/smt-bench", 'echo "the harness got $*"')
    checkout.write(
        "bin/cargo",
        f"""case "$*" in
        metadata*) echo '{{"target_directory":"{tmp_path}/target"}}' ;;
        'build --release'*'--bin smt-bench'*) cp -R built target/release ;;
        esac""",
    )
    code, output = run(checkout, "scripts/bench", "tps", "--capacity")
    assert code == 0 and "the harness got tps --capacity" in output, output


def test_the_circuit_is_compiled_while_the_network_runs(tmp_path):
    checkout = Checkout(tmp_path)
    for name in ("bin/node", "bin/npm"):
        checkout.write(name, "true")
    # Each waits for the other, so both have to run at the same time.
    wait = "until [ -e {} ]; do sleep 0.1; done".format
    checkout.write("target/debug/smt-node", f": >serving; {wait('compiled')}")
    checkout.write("scripts/generate", f'{wait("serving")}; echo "$*"; : >compiled')
    code, output = run(checkout)
    assert code == 0 and "circuits --instance step-3-3-2" in output, output
