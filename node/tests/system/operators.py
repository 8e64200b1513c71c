"""What operators rely on from day to day: the log, signals, a replica's address, the owner of its
files, and its settings.

scripts/test operators
"""

import fcntl
import os
import pty
import re
import signal
import socket
import sys
import time

from . import launcher
from .launcher import HOST, check, until
from .rig import Network, Node

NOBODY = 65534


def found(net):
    """One shard whose replicas have an address book and the default log."""
    net.shards = [[]]
    for seat in "012":
        peer_port, port = next(net.free_ports), next(net.free_ports)
        net.smt("genesis", "operator", f"op{seat}", "--address", f"{HOST}:{peer_port}")
        node = Node(seat, net.machine, port, f"keys/op{seat}-1.key")
        node.command += ["--address-book", "net/network.toml"]
        node.permit_first_start()
        net.shards[0].append(node)
    faucet = re.search(r"smttest1\w+", net.smt("faucet", "--new", "faucet.key"))[0]
    lines = [
        'name = "a"',
        'kind = "test"',
        "shards = 1",
        "replicas = 3",
        "epoch_ms = 200",
        f"operators = {[f'op{node.name}.operator' for node in net.replicas]}",
        f'faucet = {{ account = "{faucet}", balance = 1000 }}',
    ]
    (net.folder / "net.toml").write_text("\n".join(lines))
    net.smt("genesis", "build", "net.toml", "--out", "net")


def log_and_health(net):
    started = time.monotonic()
    for node in net.replicas:
        # Without this test's terminal, as under a service manager.
        node.start(start_new_session=True)
    first = net["0"].process
    net.wait_until_ready()
    for text in ("the node is ready", "connected to a replica", "a seat is now the sequencer"):
        first.wait_for(text)
    for number in (signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2):
        first.send_signal(number)

    # Two seats stay connected and sign nothing, because they find their disks too full.
    for seat in ("1", "2"):
        net[seat].restart("--disk-reserve-mib", 4_000_000_000)
    for text in ("a seat does not sign", "the node is no longer ready"):
        first.wait_for(text)
    status = until(
        "no quorum",
        lambda: "no_quorum" in (text := net.attempt("status", "--state", "0").stdout) and text,
    )
    seats = net.smt("status", "--seats", "--state", "0")
    check(
        "1 of 3 sign" in status
        and seats.count("silent for") == 2
        and net["0"].metric("smt_committee_signing") == 1,
        "all tools show that only one seat signs",
    )
    check(net["0"].metric("smt_committee_reachable") == 3, "although all are connected")
    for seat in ("1", "2"):
        net[seat].restart()
    for text in ("a seat signs again", "progress of the last minute"):
        first.wait_for(text)
    check(
        time.monotonic() - started > 59 and len(first.log.read_text().splitlines()) < 60,
        "the log has each change, and one line of progress a minute",
    )
    check(first.poll() is None, "the signals of log rotation do not stop a node")


def unread_log(net):
    node = net["0"]
    reader, writer = os.pipe()
    fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, 4096)
    node.restart("--log", "trace", log=None, stdout=writer, stderr=writer)
    until(
        "lines are dropped", lambda: net["0"].metric("smt_log_lines_dropped_total") > 0, pause=0.5
    )
    epoch = net["0"].metric("smt_epoch")
    until("it goes on", lambda: net["0"].metric("smt_epoch") > epoch + 5)
    node.stop()
    check(True, "a node whose log nobody reads goes on, and stops when it is told to")

    def take_terminal():
        os.close(os.open(os.ttyname(0), os.O_RDWR))
        signal.signal(signal.SIGHUP, signal.SIG_DFL)

    terminal, own_end = pty.openpty()
    node.start(stdin=own_end, start_new_session=True, preexec_fn=take_terminal)
    net.wait_until_ready()
    node.process.send_signal(signal.SIGHUP)
    time.sleep(1)
    node.process.check_running()
    os.close(terminal)
    check(node.process.wait(30) == 0, "SIGHUP stops a node only if its terminal is gone")
    node.start()
    for descriptor in (reader, writer, own_end):
        os.close(descriptor)


def moves(net):
    net.stop(net["1"], net["2"])
    ports = {seat: next(net.free_ports) for seat in "12"}
    refused = net.attempt(*net["1"].words("--listen", f"/ip4/0.0.0.0/tcp/{ports['1']}")[1:])
    check(
        refused.returncode == 1 and "--announce" in refused.stderr,
        "a replica does not announce a port of the book at which it does not listen",
    )
    for seat, port in ports.items():
        net[seat].start("--listen", f"/ip4/{HOST}/tcp/{port}")
    until("they meet", lambda: net["1"].metric("smt_committee_reachable") == 3)
    until(
        "`status --peers` has the new address",
        lambda: f"tcp/{ports['2']}/" in net.smt("status", "--peers", "--state", "1"),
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
        net["2"].words()[1:],
    ):
        check(
            "sudo -u" in net.attempt(*words).stderr,
            f"root cannot {' '.join(words[:2])} in another user's directory",
        )
    check(
        {file.stat().st_uid for name in ("2", "empty") for file in (net.folder / name).rglob("*")}
        == {NOBODY},
        "all files keep their owner",
    )


def pending_change(net):
    def status():
        return net.attempt("status", "--state", "1").stdout

    net.smt("seat", "approve", "--fuel-per-second", 150_000_000, "--state", "0", "--confirm")
    until("another operator sees the approval", lambda: "approved by 1 of 3 seats" in status())
    net.smt("seat", "withdraw", "--budgets", "--state", "0")
    until("and its withdrawal", lambda: "approved by" not in status())


def busy_port(net):
    node = net["2"]
    net.stop(node)
    with socket.create_server((HOST, node.port)):
        refused = net.attempt(*node.words()[1:])
    check("--rpc gives another" in refused.stderr, "the error of a busy port names the flag")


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
    with Network() as net:
        found(net)
        for test in (
            settings,
            log_and_health,
            unread_log,
            moves,
            pending_change,
            busy_port,
            owners,
        ):
            test(net)
    print("test operators ... ok")


if __name__ == "__main__":
    sys.exit(main())
