"""Tries the files of scripts/release as their users would, in containers of a bare Debian 12 that
have no network.

  scripts/test release-check FILES [CHECK…] [--commit REVISION] [--work DIR]

  FILES     the folder with the files, such as target/dist/files
  contents  every file is there and has its checksum, the program accepts its circuits, and
            --version names the commit (default: HEAD)
  archive   a user who is not root unpacks it, and gets a payment and a shared object's call within
            one minute, and a verified proof within ten
  old-cpu   payment, call and a restart on an emulated processor without AVX and SSE 4, which also
            verifies the proof of 'archive'
  arm       the same with the archive for Arm, on an emulated Armv8.0 with pages of 64 KiB
  mixed     two replicas on x86-64 and two on an emulated Arm server agree on their state, also
            after each has continued with a store that the other kind has written
  bench     two of the archive's load generators measure a named network from one key, and their
            results are merged
  deb       installs the package, pays and calls, and purges it, which has to leave keys and stores
            alone
  image     loads the image, pays and calls
  services  the test 'deployments' with the image and with the package's unit: payments across kills
            and restarts

  --work DIR  for images and logs (default: the folder 'containers' beside FILES)

Without a name, all run. It needs root and a Debian mirror. 'scripts/test packages --from FILES'
tries the client libraries.
"""

import argparse
import json
import re
import subprocess
import sys
import time
from pathlib import Path

from .containers import (
    BASE,
    PATIENCE,
    build_stand_in,
    check,
    clear_podman,
    load_image,
    only,
    say,
    set_up_podman,
    until,
)
from .launcher import ROOT, Failed, exit_on_signals, run

FIRST_STEPS_SECONDS_MAX = 60
PROOF_SECONDS_MAX = 600
USER = "900:900"
FILES = [
    "*-x86_64-linux.tar.gz",
    "*-aarch64-linux.tar.gz",
    "*.deb",
    "*-image.tar.gz",
    "*-book.tar.gz",
    "*-dependencies.txt",
    "*.tgz",
    "*.whl",
    "smt-client-*.crate",
    "smt-object-[0-9]*.crate",
]
INSTALLED = [
    "lib/systemd/system/smt-node@.service",
    "share/man/man1/smt-node.1.gz",
    "share/man/man1/smt-node-wallet-send.1.gz",
    "share/zsh/site-functions/_smt-node",
    "share/fish/vendor_completions.d/smt-node.fish",
    "share/doc/smt-node/book/index.html",
    "share/doc/smt-node/dependencies.txt",
    "share/doc/smt-node/deploy/compose.yml",
]
CIRCUITS = ["step-3-3-2", "step-2-4-3", "step-2-9-7", "join", "transfer-16"]
OLD_X86 = "qemu-x86_64 -cpu qemu64"
ARM_LIBRARIES = "/usr/aarch64-linux-gnu"
# Linux on Arm has pages of 4, 16 or 64 KiB. Of these two processors, only the server has the atomic
# instructions of Armv8.1, which the program selects at run time.
OLD_ARM = f"qemu-aarch64 -L {ARM_LIBRARIES} -cpu cortex-a53 -p 65536"
ARM_SERVER = f"qemu-aarch64 -L {ARM_LIBRARIES} -cpu neoverse-n1"
COMMITTEE = [f"http://127.0.0.1:{port}" for port in (9401, 9403, 9405, 9407)]


class Machine:
    """A container with the files in /files. An ordinary user works in /user, which is the folder
    WORK/checks/NAME."""

    def __init__(self, options, name, image=BASE, prefix="/usr/local"):
        self.name, self.prefix, self.home = name, prefix, options.work / "checks" / name
        run("rm", "-rf", self.home)
        run("install", "-d", "-o", 900, "-g", 900, self.home)
        run(
            "podman",
            "run",
            "--detach",
            "--init",
            "--name",
            name,
            "--network",
            "none",
            "--no-healthcheck",
            "--workdir",
            "/user",
            f"--volume={options.files}:/files:ro",
            f"--volume={self.home}:/user",
            "--entrypoint",
            "sleep",
            image,
            "infinity",
        )

    def shell(self, script, expected="", user=USER, seconds=PATIENCE):
        output = run(
            "podman",
            "exec",
            "--user",
            user,
            "--env",
            "HOME=/user",
            "--env",
            "PATH=/user/smt/bin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
            self.name,
            "bash",
            "-eo",
            "pipefail",
            "-c",
            script,
            timeout=seconds,
        )
        check(re.search(expected, output), f"{script}\nprinted\n{output}\ninstead of {expected}")
        return output

    def as_root(self, script, expected=""):
        return self.shell(script, expected, user="0:0")

    def unpack(self, processor="x86_64", prefix=None, user="0:0"):
        """Unpacks an archive, and makes it read-only, because the program must not write there."""
        self.shell(
            f"mkdir -p {prefix or self.prefix}; cd $_; "
            f"tar -xzf /files/*-{processor}-linux.tar.gz --strip-components 1; chmod -R a-w .",
            user=user,
        )

    def start_network(self, flags=""):
        self.shell(
            f": >net.txt; (smt-node dev {flags} >net.txt || echo ended >net.txt) &>>dev.log &"
        )
        self.banner = until(
            "the network starts",
            lambda: re.search("Ctrl-C|^ended", (self.home / "net.txt").read_text()),
        ).string
        check(
            "Ctrl-C" in self.banner,
            f"smt-node dev has ended:\n{(self.home / 'dev.log').read_text()}",
        )
        # In the payer's shard, so that the proof of a payment also covers the new balance.
        self.payee = "dev3"

    def printed(self, pattern):
        found = re.search(pattern, self.banner)
        check(found, f"smt-node dev has printed nothing like {pattern}:\n{self.banner}")
        return found[1]

    def pay(self, amount, stage, seconds):
        send = f"smt-node wallet send {self.payer} --to {self.payee} --amount {amount} --wait {stage} --timeout {seconds}"
        self.shell(send, rf"(?s)paid {amount} .*receipt verified", seconds=seconds + PATIENCE)

    def first_steps(self, seed=None):
        """Pays 250, publishes a counter and calls it, as the book's first pages do."""
        self.payer = "--passphrase-file pass" if seed else "--from dev0"
        if seed:
            self.shell("umask 077; echo correct horse battery staple >pass")
            self.shell(
                f"echo {seed} | smt-node wallet recover --name alice --key-file - {self.payer}"
            )
        self.pay(250, "final", 60)
        published = self.shell(
            f"smt-node object publish {self.prefix}/share/smt-node/programs/counter.wasm --json",
            r"smtdev1\w+",
        )
        self.counter = re.search(r"smtdev1\w+", published)[0]
        self.shell(f"smt-node object call {self.counter} add 2", "^2$")

    def verify_proof(self):
        self.shell(
            "smt-node light verify state.bin --development --genesis $(cat genesis.txt)",
            r"\b1000000255\b",
        )


def contents(options):
    for pattern in FILES:
        only(options.files, pattern)
    listed = re.findall(
        r"^(.*): OK$",
        run("sha256sum", "--check", "--strict", "SHA256SUMS", cwd=options.files, env={}),
        re.M,
    )
    others = {file.name for file in options.files.iterdir()} - {*listed, "SHA256SUMS"}
    check(not others, f"SHA256SUMS lacks {', '.join(others)}")
    machine = Machine(options, "contents")
    machine.unpack()
    machine.shell(
        f"cd {machine.prefix}; ls {' '.join(INSTALLED)}; source share/bash-completion/completions/smt-node; complete -p smt-node"
    )
    for name in CIRCUITS:
        machine.shell(f"smt-node zk export unpacked.r1cs --name {name}; rm unpacked.r1cs")
    return version(machine, options)


def version(machine, options):
    commit = run("git", "rev-parse", "--verify", f"{options.commit}^{{commit}}", cwd=ROOT)
    return machine.shell("smt-node --version", commit[:12])


def archive(options):
    machine = Machine(options, "archive", prefix="/user/smt")
    machine.shell("! command -v cargo cc node python3")
    machine.shell("grep -e ^Uid -e ^CapEff /proc/self/status", r"^Uid:(\s900){4}\sCapEff:\s0+$")
    started = time.monotonic()
    machine.unpack(user=USER)
    machine.start_network()
    machine.first_steps()
    called = time.monotonic() - started
    say(
        f"payment and call after {called:.0f} s; waiting for a proof, whose progress is in {machine.home}/dev.log"
    )
    check(called <= FIRST_STEPS_SECONDS_MAX, f"that is more than {FIRST_STEPS_SECONDS_MAX} s")

    machine.pay(5, "proven", PROOF_SECONDS_MAX)
    (machine.home / "genesis.txt").write_text(machine.printed(r"(?m)^genesis +(\w+)"))
    machine.shell(f"smt-node light fetch --account {machine.payee} --out state.bin")
    machine.verify_proof()
    proven = time.monotonic() - started
    check(
        "making the development key" in (machine.home / "dev.log").read_text(),
        "the prover had a key, which a new user has not",
    )
    only(machine.home / ".cache/smt-node", "*.key")
    check(
        proven <= PROOF_SECONDS_MAX,
        f"the proof took {proven:.0f} s, which is more than {PROOF_SECONDS_MAX} s",
    )
    return f"payment and call after {called:.0f} s, verified proof after {proven:.0f} s"


def emulators():
    """Builds an image with QEMU and Debian 12's libraries for Arm, and returns its name."""
    build_stand_in("localhost/emulator", "qemu-user libstdc++6-arm64-cross curl", "")
    return "localhost/emulator"


def old_cpu(options):
    machine = Machine(options, "old-cpu", emulators(), prefix="/opt")
    # The loader appends "(supported)" to each level of instructions that the processor has.
    machine.shell(f"{OLD_X86} /lib64/ld-linux-x86-64.so.2 --help", r"x86-64-v3\n *x86-64-v2\n")
    machine.unpack()
    use_emulated(machine, OLD_X86, options)


def arm(options):
    machine = Machine(options, "arm", emulators(), prefix="/opt")
    loader = f"{ARM_LIBRARIES}/lib/ld-linux-aarch64.so.1"
    machine.shell(f"{OLD_ARM} {loader} --list-diagnostics", r"dl_pagesize=0x10000\n")
    machine.unpack("aarch64")
    machine.shell(f"{OLD_ARM} /opt/bin/smt-bench --version")
    use_emulated(machine, OLD_ARM, options)
    return version(machine, options)


def use_emulated(machine, emulator, options):
    """Pays, calls, restarts and verifies a proof, with both network and commands emulated."""
    machine.as_root(
        f"""cd /usr/bin; printf '#!/bin/sh\\nexec {emulator} /opt/bin/smt-node "$@"\\n' >smt-node; chmod +x smt-node"""
    )
    # The prover is a second process, which the kernel would start without the emulator.
    flags = "--shards 1 --state net --prove=false"
    machine.start_network(flags)
    machine.first_steps()
    machine.shell("kill -9 $(cat net/lock); until grep -q ^ended net.txt; do sleep 1; done")
    machine.start_network(flags)
    machine.shell(f"smt-node object call {machine.counter} add 3", "^5$")
    proof = [options.work / "checks/archive" / name for name in ("state.bin", "genesis.txt")]
    check(
        all(file.exists() for file in proof),
        "there is no proof to verify; the check 'archive' has to pass first",
    )
    run("cp", "--preserve", *proof, machine.home)
    machine.verify_proof()


def mixed(options):
    machine = Machine(options, "mixed", emulators())
    machine.unpack()
    machine.unpack("aarch64", "/opt")
    machine.shell("umask 077; echo another passphrase >pass")
    seeds = ["11" * 32, "22" * 32]
    importing = "smt-node wallet recover --wallet-dir founder --key-file - --passphrase-file pass"
    payer, machine.payee = (
        machine.shell(f"echo {seed} | {importing} --name k{seed[0]} | grep -o 'smtdev1\\w*'")
        for seed in seeds
    )
    machine.shell(
        f"smt-node genesis --out net --seed 1 --shards 1 --replicas 4 --account {payer}=1000000; "
        "for seat in 0 1 2 3; do smt-node init --first-start --state state-$seat; done"
    )
    # A quorum is three of the four, so every certificate needs both kinds of processor.
    programs = ["smt-node", f"{ARM_SERVER} /opt/bin/smt-node"] * 2
    start_committee(machine, programs)
    machine.first_steps(seeds[0])
    agreed_header(machine)

    machine.shell(
        "for pid in $(cat pids); do kill -9 $pid; tail --pid $pid -f /dev/null; done; rm pids"
    )
    start_committee(machine, reversed(programs))
    machine.shell(f"smt-node object call {machine.counter} add 3 --timeout 120", "^5$")
    machine.pay(5, "snapshotted", 120)
    header = agreed_header(machine)
    return f"all have the state root {header['state_root'][:16]}… in epoch {header['epoch']}"


def start_committee(machine, programs):
    for seat, program in enumerate(programs):
        machine.shell(
            f"{program} run --genesis net/genesis.bin --address-book net/network.toml "
            f"--keys net/keys/root-{seat}.key --state state-{seat} &>>{seat}.log & echo $! >>pids"
        )
    probes = "; ".join(f"curl -fsS {url}/readyz" for url in COMMITTEE)
    until("all replicas are ready", lambda: [machine.shell(probes)])


def agreed_header(machine):
    """Returns the certified header of a future epoch, once all replicas have the same."""

    def header(url, **params):
        request = {"jsonrpc": "2.0", "id": 1, "method": "smt_getSnapshot"}
        body = json.dumps(request | {"params": {"shard": "root", **params}})
        return until(
            f"{url} answers {body}",
            lambda: json.loads(machine.shell(f"curl -sS {url} -d '{body}'", '"result"'))["result"],
        )

    # The epochs that are closing or open now may not cover the last call yet.
    epoch = max(int(header(url)["epoch"]) for url in COMMITTEE) + 4
    headers = [header(url, epoch=str(epoch)) for url in COMMITTEE]
    check(len({each["header"] for each in headers}) == 1, f"the headers differ: {headers}")
    return headers[0]


def bench(options):
    machine = Machine(options, "bench")
    machine.unpack()
    machine.start_network("--shards 1 --prove=false")
    genesis = machine.printed(r"(?m)^genesis +(\w+)")
    machine.shell(
        f"smt-node network add trial http://127.0.0.1:{{9100..9102}} --genesis-hash {genesis}"
    )
    load = "smt-bench tps --network trial --from dev0 --accounts 200 --rate 100 --warm-up 1 --duration 5"
    machine.shell(f"{load} --part 1/2 --json 1.json & {load} --part 2/2 --json 2.json; wait $!")
    machine.shell("smt-bench merge 1.json 2.json --require 'rate>=80'")


def deb(options):
    machine = Machine(options, "deb", prefix="/usr")
    machine.as_root("apt-get install -y /files/*.deb; id smt")
    machine.as_root("dpkg --verify smt-node", "^$")
    machine.shell("smt-bench --version")
    machine.start_network("--prove=false")
    machine.first_steps()
    kept = "/etc/smt/keys/ada-1.key /var/lib/smt/ada-1/store"
    machine.as_root(
        f"for file in {kept}; do install -D /dev/null $file; done; apt-get purge -y smt-node; ls {kept}"
    )
    machine.as_root("find /usr -name '*smt-node*' -o -name smt-bench", "^$")


def image(options):
    machine = Machine(options, "image", load_image(options.files))
    machine.shell("smt-bench --version")
    machine.start_network()
    machine.printed(r"proofs +(made)")
    machine.first_steps()


def services(options):
    done = subprocess.run(
        [
            sys.executable,
            "-m",
            "system.deployments",
            options.files,
            "image",
            "systemd",
            "--work",
            options.work,
        ]
    )
    check(done.returncode == 0, "a deployment has failed")


CHECKS = {
    "contents": contents,
    "archive": archive,
    "old-cpu": old_cpu,
    "arm": arm,
    "mixed": mixed,
    "bench": bench,
    "deb": deb,
    "image": image,
    "services": services,
}


def show(name, options):
    """Runs one check, and returns its line of the summary."""
    say(f"== {name}")
    try:
        remark = CHECKS[name](options)
        return f"ok: {remark}" if remark else "ok"
    except (Failed, subprocess.TimeoutExpired) as error:
        say(f"error: {error}")
        return f"FAILED; the logs are in {options.work}"
    finally:
        clear_podman()


def main():
    parser = argparse.ArgumentParser(
        usage=argparse.SUPPRESS,
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("files", type=Path, help=argparse.SUPPRESS)
    parser.add_argument("names", nargs="*", default=list(CHECKS), help=argparse.SUPPRESS)
    parser.add_argument("--commit", default="HEAD", help=argparse.SUPPRESS)
    parser.add_argument("--work", type=Path, help=argparse.SUPPRESS)
    options = parser.parse_intermixed_args()
    options.files = options.files.resolve()
    options.work = (options.work or options.files.parent / "containers").resolve()
    check(CHECKS.keys() >= {*options.names}, f"the checks are {', '.join(CHECKS)}")
    check(
        (options.files / "SHA256SUMS").is_file(),
        f"{options.files} has no SHA256SUMS; scripts/release makes the files",
    )

    exit_on_signals()
    set_up_podman(options.work)
    results = {name: show(name, options) for name in options.names}
    for name, result in results.items():
        print(f"{name:9} {result}")
    return any(result.startswith("FAILED") for result in results.values())


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Failed as error:
        sys.exit(f"error: {error}")
