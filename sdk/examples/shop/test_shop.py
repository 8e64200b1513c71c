"""Kills the shop at each line, starts it again, and checks its books and its money.

    scripts/test shop [EVERY]

A first run records the lines that the shop executes: each pass through a line of shop.py, and the
first through each line of the library's wallet. Then one new shop for each of them gets
SIGKILL just before that line. With EVERY, only one in so many does.

Every shop takes one order and is paid for it twice. In the end the order must have the first
payment, and the second must be refunded once.
"""

import collections
import contextlib
import multiprocessing
import os
import signal
import sqlite3
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import shop
from smt_client import Connection, Key, Wallet
from system.launcher import Dev

SECONDS_MAX = 60
TRACED = ("shop", "wallet", "sender", "history")
PROCESSES = multiprocessing.get_context("forkserver")


def traced(arguments, output, fatal, record):
    """Runs a command of the shop. It dies before the line `fatal`, and writes the lines that it
    passes to the file `record`."""
    passes = collections.Counter()

    def on_line(frame, event, _):
        if event == "line":
            place = f"{Path(frame.f_code.co_filename).name}:{frame.f_lineno}"
            passes[place] += 1
            line = f"{place} pass {passes[place]}"
            if line == fatal:
                os.kill(os.getpid(), signal.SIGKILL)
            if record and (passes[place] == 1 or place.startswith("shop.py")):
                print(line, file=lines)
        return on_line

    def on_call(frame, *_):
        module = frame.f_globals.get("__name__", "")
        return (
            on_line
            if module.startswith(("shop", "smt_client")) and any(word in module for word in TRACED)
            else None
        )

    with open(record or os.devnull, "w", buffering=1) as lines, open(output, "w") as sys.stdout:
        if fatal or record:
            threading.settrace(on_call)
            sys.settrace(on_call)
        shop.main(arguments)


class Trial:
    """One shop, which is killed once: in `command`, before the line `fatal`."""

    def __init__(self, folder, flags, command=None, fatal=None):
        self.folder, self.flags, self.command, self.fatal = (
            folder,
            ["--data", str(folder / "data"), *flags],
            command,
            fatal,
        )
        self.is_killed = False
        folder.mkdir()

    def __str__(self):
        return f"killed in `{self.command}` before {self.fatal}"

    def do(self, command, *arguments, until=lambda: False):
        """Runs a command, again after the kill, to its end or until a condition holds. Returns what
        it has printed."""
        fatal = self.fatal if command == self.command and not self.is_killed else None
        record = self.folder / f"{command}.lines" if self.command is None else None
        process = PROCESSES.Process(
            target=traced,
            args=([*self.flags, command, *arguments], self.folder / "output", fatal, record),
        )
        process.start()
        deadline = time.monotonic() + SECONDS_MAX
        try:
            while process.is_alive() and not until():
                assert time.monotonic() < deadline, f"{self}: `{command}` does not finish"
                process.join(0.05)
            code = process.exitcode
        finally:
            process.kill()
            process.join()
        if fatal and code == -signal.SIGKILL:
            self.is_killed = True
            return self.do(command, *arguments, until=until)
        assert not code, f"{self}: `{command}` has ended with {code}"
        return (self.folder / "output").read_text()

    def cursor(self):
        with contextlib.closing(sqlite3.connect(self.folder / "data/shop.db", timeout=60)) as books:
            return books.execute("SELECT cursor FROM shop").fetchone()[0]

    def play(self, connection, customer):
        *_, address, _, price, _, memo = self.do("order", "tea", "--name", "first").split()
        first, second = (
            customer.pay(address, int(price), memo, "credited", timeout=SECONDS_MAX)
            for _ in range(2)
        )
        with contextlib.closing(connection.incoming(address)) as stream:
            arrived = [stream.next(SECONDS_MAX) for _ in range(2)]
        assert [payment.id for payment in arrived] == [first.id, second.id]

        self.do("run", until=lambda: self.cursor() == arrived[1].cursor)
        orders = self.do("orders")
        assert orders == f"first tea paid by {first.id}\n", f"{self}: the orders are {orders!r}"
        account = connection.insist("smt_getAccount", {"address": address})
        assert (account["next_seq"], account["balance"]) == ("1", price), (
            f"{self}: the shop's account is {account}"
        )
        return self


def main(every="1"):
    PROCESSES.set_forkserver_preload(["shop"])
    with (
        tempfile.TemporaryDirectory() as scratch,
        Dev("--shards", 1, "--epoch-ms", 300) as network,
        Connection(network.urls[0]) as connection,
    ):
        folder, flags = (
            Path(scratch),
            ["--rpc", network.urls[0], "--genesis", connection.network().hash],
        )
        customer = Wallet(connection, Key.make())
        customer.faucet(1_000_000)
        Trial(folder / "first", flags).play(connection, customer)
        lines = [
            (name, line)
            for name in ("order", "run")
            for line in (folder / f"first/{name}.lines").read_text().splitlines()
        ]
        trials = [
            Trial(folder / str(at), flags, *line) for at, line in enumerate(lines[:: -int(every)])
        ]
        with ThreadPoolExecutor(8) as pool:
            killed = sum(
                trial.is_killed
                for trial in pool.map(lambda trial: trial.play(connection, customer), trials)
            )
    # Some lines run only if an answer is late.
    assert killed >= 0.8 * len(trials), (
        f"only {killed} of {len(trials)} shops have reached their line"
    )
    print(f"The shop has survived a kill at {killed} of {len(lines)} lines.")


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) <= 2 else __doc__)
