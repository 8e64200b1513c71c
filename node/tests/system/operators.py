"""What operators rely on from day to day: the log, signals, a replica's address, the owner of its
files, and its settings.

scripts/test operators
"""

import contextlib
import fcntl
import os
import pty
import re
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from . import launcher
from .archive import Net, check
from .launcher import HOST, until

NOBODY = 65534


class Booked(Net):
    """One shard whose replicas have an address book and the default log."""

    def __init__(self, stack, folder):
        self.folder, self.processes, self.seats, self.env = (
            folder,
            {},
            ["0", "1", "2"],
            launcher.environment(),
        )
        first, *_, self.spare, self.other_spare = launcher.reserve_ports(8)
        self.ports = {
            seat: (first + 2 * int(seat) + 1, first + 2 * int(seat)) for seat in self.seats
        }
        stack.callback(lambda: launcher.kill(*self.processes.values()))
        for seat in self.seats:
            self.smt(
                "genesis", "operator", f"op{seat}", "--address", f"{HOST}:{self.ports[seat][1]}"
            )
            self.smt("init", "--first-start", "--state", seat)
        faucet = re.search(r"smttest1\w+", self.smt("faucet", "--new", "faucet.key"))[0]
        lines = [
            'name = "a"',
            'kind = "test"',
            "shards = 1",
            "replicas = 3",
            "epoch_ms = 200",
            f"operators = {[f'op{seat}.operator' for seat in self.seats]}",
        ]
        (folder / "net.toml").write_text(
            "\n".join([*lines, f'faucet = {{ account = "{faucet}", balance = 1000 }}'])
        )
        self.smt("genesis", "build", "net.toml", "--out", "net")

    def words(self, seat, *flags):
        return [
            "run",
            "--genesis",
            "net/genesis.bin",
            "--address-book",
            "net/network.toml",
            "--keys",
            f"keys/op{seat}-1.key",
            "--state",
            seat,
            *flags,
        ]

    def start(self, seat, *flags, **options):
        options = {
            "log": self.folder / f"{seat}.log",
            "cwd": self.folder,
            "start_new_session": True,
        } | options
        self.processes[seat] = launcher.start(*self.words(seat, *flags), **options)
        return self.processes[seat]


def log_and_health(net):
    started, (first, *_) = time.monotonic(), [net.start(seat) for seat in net.seats]
    net.wait_until_ready()
    for text in ("the node is ready", "connected to a replica", "a seat is now the sequencer"):
        first.wait_for(text)
    for number in (signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2):
        first.send_signal(number)

    # Two seats stay connected and sign nothing, because they find their disks too full.
    for seat in ("1", "2"):
        net.stop(seat)
        net.start(seat, "--disk-reserve-mib", 4_000_000_000)
    for text in ("a seat does not sign", "the node is no longer ready"):
        first.wait_for(text)
    status = until(
        "no quorum",
        lambda: (
            "no_quorum"
            in (
                done := launcher.attempt(launcher.program(), "status", "--state", net.folder / "0")
            ).stdout
            and done.stdout
        ),
    )
    seats = net.smt("status", "--seats", "--state", "0")
    check(
        "1 of 3 sign" in status
        and seats.count("silent for") == 2
        and net.metric("0", "smt_committee_signing") == 1,
        "all tools show that only one seat signs",
    )
    check(net.metric("0", "smt_committee_reachable") == 3, "although all are connected")
    for seat in ("1", "2"):
        net.stop(seat)
        net.start(seat)
    for text in ("a seat signs again", "progress of the last minute"):
        first.wait_for(text)
    check(
        time.monotonic() - started > 59 and len(first.log.read_text().splitlines()) < 60,
        "the log has each change, and one line of progress a minute",
    )
    check(first.poll() is None, "the signals of log rotation do not stop a node")


def unread_log(net):
    net.stop("0")
    reader, writer = os.pipe()
    fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, 4096)
    node = net.start("0", "--log", "trace", log=None, stdout=writer, stderr=writer)
    until(
        "lines are dropped", lambda: net.metric("0", "smt_log_lines_dropped_total") > 0, pause=0.5
    )
    epoch = net.metric("0", "smt_epoch")
    until("it goes on", lambda: net.metric("0", "smt_epoch") > epoch + 5)
    net.stop("0")
    check(
        node.returncode == 0, "a node whose log nobody reads goes on, and stops when it is told to"
    )

    def take_terminal():
        os.close(os.open(os.ttyname(0), os.O_RDWR))
        signal.signal(signal.SIGHUP, signal.SIG_DFL)

    terminal, own_end = pty.openpty()
    node = net.start("0", stdin=own_end, preexec_fn=take_terminal)
    net.wait_until_ready()
    node.send_signal(signal.SIGHUP)
    time.sleep(1)
    node.check_running()
    os.close(terminal)
    check(node.wait(30) == 0, "SIGHUP stops a node only if its terminal is gone")
    net.start("0")
    for descriptor in (reader, writer, own_end):
        os.close(descriptor)


def moves(net):
    net.stop("1", "2")
    refused = launcher.attempt(
        launcher.program(),
        *net.words("1", "--listen", f"/ip4/0.0.0.0/tcp/{net.spare}"),
        cwd=net.folder,
    )
    check(
        refused.returncode == 1 and "--announce" in refused.stderr,
        "a replica does not announce a port of the book at which it does not listen",
    )
    for seat, port in (("1", net.spare), ("2", net.other_spare)):
        net.start(seat, "--listen", f"/ip4/{HOST}/tcp/{port}")
    until("they meet", lambda: net.metric("1", "smt_committee_reachable") == 3)
    until(
        "`status --peers` has the new address",
        lambda: f"tcp/{net.other_spare}/" in net.smt("status", "--peers", "--state", "1"),
    )
    check(True, "two replicas that have moved find each other")


def owners(net):
    if os.geteuid() != 0:
        return print("test the owner of a store ... ignored, it needs root")
    net.stop()
    state, genesis = net.folder / "2", ["--genesis", "net/genesis.bin"]
    (state / "lock").unlink()
    (net.folder / "empty").mkdir()
    launcher.run("chown", "-R", NOBODY, state, net.folder / "empty")
    net.smt("db", "check", "--state", state, *genesis)
    net.smt("genesis", "export", "--state", state, *genesis, "--out", "exports")
    check((state / "exported").stat().st_uid == NOBODY, "the mark of an export has the same owner")
    (state / "exported").unlink()
    net.smt("init", "--state", "empty")
    net.smt("init", "--first-start", "--state", "empty")
    for words in (
        ["db", "prune", "--state", state, *genesis, "--retain-epochs", 64],
        net.words("2"),
    ):
        check(
            "sudo -u" in launcher.attempt(launcher.program(), *words, cwd=net.folder).stderr,
            f"root cannot {' '.join(words[:2])} in another user's directory",
        )
    check(
        {file.stat().st_uid for name in ("2", "empty") for file in (net.folder / name).rglob("*")}
        == {NOBODY},
        "all files keep their owner",
    )


def settings(net):
    def show(*flags, **variables):
        return launcher.smt("config", *flags, env=launcher.environment(**variables))

    for value in ("12GiB", "512 MiB", "1000"):
        (file := net.folder / "node.toml").write_text(f'retain_bytes = "{value}"')
        check(
            show("--retain-bytes", value)
            == show(SMT_RETAIN_BYTES=value)
            == show("--config", file)
            != show(),
            f"{value} means the same in all three places",
        )


def main():
    launcher.exit_on_signals()
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        net = Booked(stack, Path(folder))
        for test in (settings, log_and_health, unread_log, moves, owners):
            test(net)
    print("test operators ... ok")


if __name__ == "__main__":
    sys.exit(main())
