"""Archives of real processes: they outlast kills, outages and a replaced seat, and are enough once
all stores are gone.

  scripts/test archive [--payments N] [--seed N]
      three shards under faults; then exports, receipts and statements from the archives alone
  scripts/test archive --size
      the bytes of a payment at 100 a second, and of an idle day
  scripts/test archive --far [--rate N] [--delay-ms MS]
      a distant follower has to keep up, and to serve clients meanwhile

By default there are 100,000 payments and operations, which take some minutes. SMT_NODE names an
smt-node to test in place of a new build.
"""

import argparse
import asyncio
import collections
import contextlib
import csv
import functools
import http.server
import json
import random
import re
import shutil
import signal
import statistics
import struct
import sys
import tempfile
import threading
import time
from pathlib import Path

import cbor2
from smt_client import Connection, Key, new_id
from smt_client.key import address_bytes, digest
from smt_client.payment import Record, Terms
from smt_client.request import parse_id

from . import launcher
from .launcher import HOST, TARGET, Failed, until

PREFIX, BALANCE, RETAINED = "smtdev", 10**12, 64


def check(is_true, what):
    if not is_true:
        raise Failed(what)
    print(f"  ok: {what}", flush=True)


class Net:
    """Replicas on fixed ports, by their seats, such as `1-2`. Each has its own archive unless
    `flags` says otherwise."""

    replicas = 3

    def __init__(self, folder, shards, epoch_ms, payers, *genesis_flags):
        self.folder, self.processes, self.keys = folder, {}, [Key.make() for _ in range(payers)]
        self.shards = ["root"] if shards == 1 else [str(shard) for shard in range(shards)]
        self.seats = [f"{shard}-{seat}" for shard in self.shards for seat in range(self.replicas)]
        self.env = launcher.environment(
            SMT_WALLET_DIR=folder / "wallet", XDG_CACHE_HOME=folder / "cache"
        )
        funded = [
            word for key in self.keys for word in ("--account", f"{key.address(PREFIX)}={BALANCE}")
        ]
        made = self.smt(
            "genesis",
            "--out",
            "net",
            "--shards",
            shards,
            "--replicas",
            self.replicas,
            "--seed",
            1,
            "--epoch-ms",
            epoch_ms,
            *funded,
            *genesis_flags,
        )
        self.env["SMT_GENESIS_HASH"] = self.genesis = re.search("[0-9a-f]{64}", made)[0]
        ports = launcher.reserve_ports(2 * len(self.seats) + 2)
        self.ports = {
            seat: (ports[2 * index], ports[2 * index + 1])
            for index, seat in enumerate([*self.seats, "follower"])
        }
        self.peers = {seat: self.smt("init", "--state", seat).split()[1] for seat in self.seats}
        for seat in self.seats:
            self.smt("init", "--first-start", "--state", seat)

    def smt(self, *words, **options):
        return launcher.smt(*words, env=self.env, cwd=self.folder, **options)

    def url(self, seat):
        return f"http://{HOST}:{self.ports[seat][0]}"

    def urls(self, shard):
        return [self.url(seat) for seat in self.seats if seat.startswith(f"{shard}-")]

    def shard_of(self, address):
        return self.shards[int.from_bytes(address_bytes(address, PREFIX)) * len(self.shards) >> 256]

    def start(self, seat, *flags, keys=None, ports=None):
        """`ports` are those at which it reaches the replicas, by default their own."""
        words = [
            "run",
            "--genesis",
            "net/genesis.bin",
            "--state",
            seat,
            "--rpc",
            self.url(seat)[7:],
            "--log",
            "info",
            *flags,
        ]
        words += ["--listen", f"/ip4/{HOST}/tcp/{self.ports[seat][1]}"]
        words += [] if seat == "follower" else ["--keys", keys or f"net/keys/{seat}.key"]
        for other in set(self.seats) - {seat}:
            words += [
                "--bootnode",
                f"/ip4/{HOST}/tcp/{(ports or {}).get(other, self.ports[other][1])}/p2p/{self.peers[other]}",
            ]
        env = {name: value for name, value in self.env.items() if not name.startswith("SMT_")}
        self.processes[seat] = launcher.start(
            *words, log=self.folder / f"{seat}.log", env=env, cwd=self.folder
        )

    def wait_until_ready(self):
        launcher.wait_until_ready(*map(self.url, self.processes))
        self.number = launcher.call(self.url(self.seats[0]), "smt_nodeInfo")["network"]

    def metric(self, seat, name):
        return launcher.metrics(self.url(seat)).get(name, -1)

    def stop(self, *seats, how=signal.SIGTERM):
        stopped = [self.processes.pop(seat) for seat in seats or list(self.processes)]
        for process in stopped:
            process.send_signal(how)
        for process in stopped:
            process.wait()


class Load:
    """Each key pays in a thread of its own, and repeats its payments at one replica after another
    until its account has passed them."""

    def __init__(self, net, seed, size, seconds, wait="final"):
        """A key makes `size` payments every so many `seconds`."""
        self.net, self.paid, self.calls, self.stops, self.threads = (
            net,
            {},
            {},
            threading.Event(),
            [],
        )
        self.errors = []
        self.payees = [key.address(PREFIX) for key in net.keys] + [
            Key.make().address(PREFIX) for _ in range(1000)
        ]
        for number, key in enumerate(net.keys):
            self.spawn(self._pay, key, random.Random(f"{seed} {number}"), size, seconds, wait)

    def spawn(self, work, *arguments):
        def run():
            try:
                work(*arguments)
            except Exception as error:
                self.errors.append(error)
                raise

        self.threads.append(threading.Thread(target=run, daemon=True))
        self.threads[-1].start()

    def stop(self):
        self.stops.set()
        until("the load ends", lambda: not any(thread.is_alive() for thread in self.threads))
        if self.errors:
            raise Failed(f"the load has failed: {self.errors[0]}")

    def _pay(self, key, chance, size, seconds, wait):
        own, seq, due = key.address(PREFIX), 0, time.monotonic() + chance.uniform(0, seconds)
        payees = [(payee, address_bytes(payee, PREFIX)) for payee in self.payees if payee != own]
        urls = self.net.urls(self.net.shard_of(own))
        while not self.stops.wait(max(0, due - time.monotonic())):
            due, chosen = (
                max(due + seconds, time.monotonic() - 1),
                [(*chance.choice(payees), chance.randint(1, 10**6)) for _ in range(size)],
            )
            records = [
                Record(
                    self.net.number,
                    key.public_key,
                    seq + at,
                    Terms(raw, amount, b""),
                    parse_id(new_id()),
                )
                for at, (_, raw, amount) in enumerate(chosen)
            ]
            params, seq = (
                {
                    "payments": [
                        (record.encode() + key.sign(record.id)).hex() for record in records
                    ],
                    "wait": wait,
                    "timeout_ms": 3000,
                },
                seq + size,
            )

            def is_done():
                url = chance.choice(urls)
                outcomes = (launcher.call(url, "smt_submitTransactions", params) or {}).get(
                    "outcomes", [{"error": 1}]
                )
                if not any("error" in outcome for outcome in outcomes):
                    return True
                return (
                    int(
                        (
                            launcher.call(url, "smt_getAccount", {"address": own})
                            or {"snapshot": {"next_seq": 0}}
                        )["snapshot"]["next_seq"]
                    )
                    >= seq
                )

            until(f"{own} pays up to seq {seq}", is_done)
            self.paid.update(
                {
                    record.id.hex(): (own, payee, amount)
                    for record, (payee, _, amount) in zip(records, chosen)
                }
            )

    def post(self, chat, owner, seconds):
        """Posts to a chat room until the load stops. Each call has a lane of its own."""
        urls, target = self.net.urls(self.net.shard_of(chat)), address_bytes(chat, PREFIX)
        for lane in range(1 << 62):
            method, arguments = 4, cbor2.dumps([f"post {lane}"])
            expiry = int(time.time() + 300) * 10**6
            call = (
                struct.pack(
                    "<I32s32sQQQQBII",
                    self.net.number,
                    target,
                    owner.public_key,
                    lane,
                    0,
                    expiry,
                    2_000_000,
                    0,
                    method,
                    len(arguments),
                )
                + arguments
            )
            id = digest("smt 2026-12-22 operation", call)
            params = {"operation": (call + owner.sign(id)).hex(), "timeout_ms": 3000}
            until(
                "a post runs",
                lambda: launcher.call(random.choice(urls), "smt_submitOperation", params),
            )
            self.calls[id.hex()] = arguments.hex()
            if self.stops.wait(seconds):
                return


@contextlib.contextmanager
def published(folder, is_stalling=False):
    """Serves a folder, and yields its URL. A stalling server begins to send each segment, and never
    finishes."""

    class Quiet(http.server.SimpleHTTPRequestHandler):
        def log_message(self, *_):
            pass

        def copyfile(self, source, output):
            if is_stalling and self.path.endswith(".segment"):
                time.sleep(3600)
            super().copyfile(source, output)

    with http.server.ThreadingHTTPServer(
        (HOST, 0), functools.partial(Quiet, directory=folder)
    ) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://{HOST}:{server.server_port}"
        server.shutdown()


def exported(net, table, archive="all"):
    return list(csv.DictReader(net.smt("archive", "export", table, archive).splitlines()))


def history(url, address, **first):
    """All entries of an account's history, in pages of 37."""
    entries, (name,) = [], first or ["before"]
    params = {"address": address, "limit": 37, **first}
    while True:
        page = until(
            "a page of the history", lambda: launcher.call(url, "smt_getAccountHistory", params)
        )
        entries += page["entries"]
        if not page.get("next") or (name == "after" and not page["entries"]):
            return entries
        params[name] = page["next"]


def streamed(url, shard, last):
    """The rows of an indexer that reads a shard up to the epoch `last`."""
    rows, params = collections.defaultdict(list), {"shard": shard, "epoch": "1"}
    # A cursor has its epoch after the two bytes of its generation.
    while int(params.get("cursor", "0" * 20)[4:20], 16) <= last:
        page = until("a page of rows", lambda: launcher.call(url, "smt_getEpochs", params))
        params = {"cursor": page.pop("next")[0]}
        for table, found in page.items():
            rows[table] += found
    return rows


def outlast_faults(folder, options):
    net, chance = (
        Net(folder, 3, 200, 12, "--public-limits", "--fee", 3),
        random.Random(options.seed),
    )

    def start(seat, **more):
        net.start(seat, "--retain-epochs", RETAINED, "--archive", f"archive-{seat}", **more)

    def wait_epochs(seat, count):
        other = next(other for other in net.processes if other[0] == seat[0])
        end = until("a replica answers", lambda: max(0, net.metric(other, "smt_epoch"))) + count
        until(f"{count} epochs pass", lambda: net.metric(other, "smt_epoch") >= end, 0.3)

    for seat in net.seats:
        start(seat)
    net.wait_until_ready()
    owner = net.keys[0]
    (folder / "owner.key").touch(0o600)
    (folder / "owner.key").write_text(owner.export())
    publish = [
        "object",
        "publish",
        TARGET / "programs/chat.wasm",
        "--key-file",
        "owner.key",
        "--units",
        512,
        "--gas-money",
        10**7,
        "--yes",
        "--json",
    ]
    chats = [
        re.search(r"smtdev1\w+", net.smt(*publish, "--rpc", net.urls(shard)[0]))[0]
        for shard in net.shards
    ]
    net.keys.remove(owner)
    load = Load(net, options.seed, max(1, options.payments // 1500), 1)
    for chat in chats:
        load.spawn(load.post, chat, owner, 0.03)

    print("each replica is killed, and stays down for longer than its peers retain", flush=True)
    for replica in chance.sample(range(3), 3):
        seats = [f"{shard}-{replica}" for shard in net.shards]
        time.sleep(chance.uniform(1, 6))
        net.stop(*seats, how=signal.SIGKILL)
        wait_epochs(seats[0], RETAINED + 40)
        for seat in seats:
            start(seat)
        net.wait_until_ready()
    print("a seat loses its disk with the archive, and gets new keys", flush=True)
    net.stop("1-2", how=signal.SIGKILL)
    for lost in ("1-2", "archive-1-2"):
        shutil.rmtree(folder / lost)
    net.peers["1-2"] = net.smt("init", "--state", "1-2").split()[1]
    net.smt("seat", "request", "--genesis", "net/genesis.bin", "--seat", "1-2", "--out", "new.key")
    start("1-2", keys="new.key")
    for seat in ("1-0", "1-1"):
        net.smt("seat", "approve", "new.request", "--state", seat, "--although-it-votes", "--yes")
    until(
        "the seat is replaced",
        lambda: (
            "done"
            in launcher.attempt(
                launcher.program(), "status", "--seats", "--state", folder / "1-2"
            ).stdout
        ),
        0.5,
    )
    print("all replicas are killed at once", flush=True)
    net.stop(how=signal.SIGKILL)
    for seat in net.seats:
        start(seat, keys="new.key" if seat == "1-2" else None)
    net.wait_until_ready()
    until(
        f"{options.payments} payments and operations",
        lambda: load.errors or len(load.paid) + len(load.calls) >= options.payments,
        1,
        1200,
    )
    load.stop()
    wait_epochs("0-0", RETAINED + 40)
    print(f"{len(load.paid)} payments and {len(load.calls)} operations", flush=True)

    until(
        "no node lacks an epoch",
        lambda: all(net.metric(seat, "smt_first_epoch") == 0 for seat in net.seats),
        0.5,
    )
    balances = ask_nodes(net, load, chance)
    indexed = {
        shard: streamed(net.url("1-2"), shard, net.metric(f"{shard}-0", "smt_epoch"))
        for shard in net.shards
    }
    net.stop()
    for seat in net.seats:
        shutil.rmtree(folder / seat)
    (folder / "net/genesis.bin").unlink()
    print("all stores are deleted", flush=True)
    audit(net, load, chance, balances, indexed)


def ask_nodes(net, load, chance):
    """Nodes answer from their archives for what their stores have pruned. Returns the last
    balances."""
    with Connection(net.urls("1")[2]) as connection:
        for id in chance.sample(sorted(load.paid), 30):
            url, (payer, payee, amount) = net.url(chance.choice(net.seats)), load.paid[id]
            found = launcher.call(url, "smt_getTransaction", {"id": id})
            receipt = bytes.fromhex(launcher.call(url, "smt_getReceipt", {"id": id})["receipt"])
            paid = connection.verify_receipt(receipt)
            assert (
                found["stage"] == "credited"
                and receipt[:4] == b"hist"
                and (paid.id, paid.payer, paid.payee, paid.amount) == (id, payer, payee, amount)
            )
            asked = {"address": payer, "ids": [paid.request_id]}
            [request] = launcher.call(url, "smt_getRequests", asked)["requests"]
            assert connection.verify_receipt(bytes.fromhex(request["receipt"])).id == id
    check(True, "any node finds an old payment, and the Python client verifies its receipt")
    for address in [net.keys[0].address(PREFIX), *chance.sample(load.payees, 5)]:
        wanted, urls = (
            {id for id, parties in load.paid.items() if address in parties},
            net.urls(net.shard_of(address)),
        )
        forwards, backwards = history(urls[0], address, after=""), history(urls[2], address)
        assert (
            sorted(entry["id"] for entry in forwards) == sorted(wanted)
            and forwards == backwards[::-1]
        ), f"the history of {address}"
    check(True, "histories list each payment once, in both directions and on different replicas")
    accounts = {
        address: launcher.call(
            net.urls(net.shard_of(address))[0], "smt_getAccount", {"address": address}
        )
        for address in load.payees
    }
    return {address: int(account["balance"]) for address, account in accounts.items() if account}


def audit(net, load, chance, balances, indexed):
    """Uses nothing but the archives and the genesis hash."""
    for seat in net.seats:
        net.smt("archive", "verify", f"archive-{seat}")
    check(True, "the archives of all nine replicas verify from epoch 1 on")
    for seat in ("0-0", "1-2", "2-1"):
        with published(net.folder / f"archive-{seat}") as url:
            net.smt("archive", "fetch", url, "all")
    payments, operations, events = (
        exported(net, table) for table in ("payments", "operations", "events")
    )
    ids = collections.Counter(row["id"] for row in payments + operations)
    check(
        max(ids.values()) == 1 and all(id in ids for id in [*load.paid, *load.calls]),
        "the export has each payment and operation once",
    )
    payers = {key.address(PREFIX) for key in net.keys}
    check(
        {
            row["id"]: (row["payer"], row["payee"], int(row["amount"]))
            for row in payments
            if row["payer"] in payers
        }
        == load.paid,
        "its payments are those that were signed",
    )
    check(
        all(
            row["arguments"] == load.calls[row["id"]] and not row["error"]
            for row in operations
            if row["id"] in load.calls
        ),
        "and so are its operations",
    )
    for table, rows, key in (
        ("payments", payments, "id"),
        ("operations", operations, "id"),
        ("events", events, "value"),
    ):
        assert [row[key] for shard in net.shards for row in indexed[shard][table]] == [
            row[key] for row in rows
        ], table
    check(
        len(events) == len(load.calls) > 0,
        f"an indexer has got the same rows over JSON-RPC, with {len(events)} events",
    )
    postings, sums = exported(net, "postings"), collections.Counter()
    for row in postings:
        sums[row["account"]] += int(row["amount"])
    check(
        all(sums[address] == balance for address, balance in balances.items()),
        f"the sums of its postings are the last balances of {len(balances)} accounts",
    )
    check(
        sum(sums.values())
        == sum(int(row["amount"]) for row in postings if row["reason"] == "opening"),
        "and add up to the supply",
    )
    for row in chance.sample(payments, 20) + chance.sample(operations, 10):
        net.smt("archive", "receipt", "all", row["id"], "--epoch", row["epoch"], "--out", row["id"])
        proven = json.loads(net.smt("verify", row["id"], "--genesis", "all/genesis.bin", "--json"))
        assert proven["id"] == row["id"]
        # A payment has the time of its cut, whereas an operation has run before that.
        recorded = proven.get("recorded_at") or proven["recorded_before"]
        is_exact = "recorded_at" in proven and "ordinal" not in proven
        assert recorded == row["time"] if is_exact else recorded >= row["time"], (proven, row)
    check(True, "sampled receipts verify")
    check_incomplete_archives(net)
    check_interruptions(net)
    check_statements_and_pruning(net, postings, sums)


def refuses(net, reason, *words, command="archive"):
    done = launcher.attempt(launcher.program(), command, *words, env=net.env, cwd=net.folder)
    check(
        done.returncode == 1 and reason in done.stdout + done.stderr,
        f"{words[0]} fails with: {reason}",
    )


def check_incomplete_archives(net):
    late, address = ("--to", "2999-01-01"), net.keys[0].address(PREFIX)
    refuses(net, "ends earlier than --to", "statement", "all", address, "--out", "late", *late)
    refuses(net, "ends earlier than --to", "export", "events", "all", *late)
    refuses(net, "lacks shard(s) 1, 2", "export", "events", "archive-0-0")
    net.smt("archive", "export", "events", "archive-0-0", "--shard", "0")
    shutil.copytree(net.folder / "all", net.folder / "short")
    *older, newest = sorted(net.folder.glob("short/0/*/*.segment"))
    newest.unlink()
    refuses(net, "shard 0 lacks epoch", "verify", "short", "--shard", "0")
    for segment in older:
        segment.unlink()
    refuses(net, "shard 0 lacks all segments", "verify", "short")


def check_statement_scope_and_csv(net, name, statement, own):
    """`own` are the account's postings, which begin before the statement and end after it."""
    other = next(
        key.address(PREFIX) for key in net.keys if key.address(PREFIX) != statement["account"]
    )
    refuses(net, "not of --account", name, "--account", other, command="verify")
    for flag in ("--from", "--to"):
        for moment in (own[0]["time"], "2999-01-01"):
            refuses(net, f"does not match {flag}", name, flag, moment, command="verify")
    first, *rows, last = csv.DictReader(net.smt("verify", name, "--csv").splitlines())
    assert rows == [
        {key: value or "" for key, value in line.items()} for line in statement["lines"]
    ]
    assert first["balance"] == statement["opening"]["balance"]
    assert last["balance"] == statement["closing"]["balance"]
    payments = {row["id"]: row for row in exported(net, "payments")}
    for row in rows:
        assert row["seq"] == payments[row["id"]]["seq"]
        assert row["fee"] == (payments[row["id"]]["fee"] if row["kind"] == "paid" else "0")
    check(rows, "a statement's CSV and JSON have the seqs and fees of the export")


def check_interruptions(net):
    def run_twice(note, *words):
        """Kills a command once it has noted its progress, and repeats it. The first run is paused
        most of the time, so that it cannot end too soon."""
        process = launcher.start(
            *words, log=net.folder / "interrupted.log", env=net.env, cwd=net.folder
        )
        while not any(net.folder.glob(note)):
            assert process.poll() is None, f"{words} has ended without a note"
            for how, seconds in ((signal.SIGCONT, 0.002), (signal.SIGSTOP, 0.1)):
                process.send_signal(how)
                time.sleep(seconds)
        process.kill()
        process.wait()
        again = launcher.attempt(launcher.program(), *words, env=net.env, cwd=net.folder)
        return again.returncode == 0 and "continuing an interrupted" in again.stdout + (
            again.stderr or ""
        )

    continues = run_twice(
        "postings.csv.progress", "archive", "export", "postings", "all", "--out", "postings.csv"
    )
    check(
        continues
        and (net.folder / "postings.csv").read_text().strip()
        == net.smt("archive", "export", "postings", "all"),
        "a killed export continues, and has the same rows",
    )
    check(
        run_twice("cache/smt-node/archive-verify-*.json", "archive", "verify", "all"),
        "a killed verification continues",
    )


def check_statements_and_pruning(net, postings, sums):
    address = max(
        (key.address(PREFIX) for key in net.keys), key=lambda address: net.shard_of(address) == "1"
    )
    own = [row for row in postings if row["account"] == address and row["reason"] != "opening"]
    begin, end = own[len(own) * 3 // 4]["time"], own[-len(own) // 10]["time"]

    def statement(name):
        net.smt("archive", "statement", "all", address, "--from", begin, "--to", end, "--out", name)
        scope = ("--account", address, "--from", begin, "--to", end)
        return json.loads(net.smt("verify", name, *scope, "--json"))

    first, within = statement("first"), [row for row in own if begin <= row["time"] < end]
    check_statement_scope_and_csv(net, "first", first, own)
    opening = BALANCE + sum(int(row["amount"]) for row in own if row["time"] < begin)
    assert (int(first["opening"]["balance"]), int(first["closing"]["balance"])) == (
        opening,
        opening + sum(int(row["amount"]) for row in within),
    )
    check(
        {line["id"] for line in first["lines"]} == {row["id"] for row in within},
        f"a statement has the {len(first['lines'])} payments of its time",
    )
    check(
        "deleted" in net.smt("archive", "prune", "all", "--before", begin, "--yes"),
        "the archive is pruned",
    )
    net.smt("archive", "verify", "all")
    later = collections.Counter()
    for row in exported(net, "postings"):
        later[row["account"]] += int(row["amount"])
    check(
        statement("second") == first and +later == +sums,
        "it still verifies, and gives the same statement and the same balances",
    )


def fill_and_mend(folder, options):
    """The replicas have no archives and keep only a few epochs, so a new follower can get the past
    only from a web server."""
    net = Net(folder, 1, 100, 2)
    for seat in net.seats:
        net.start(seat, "--retain-epochs", RETAINED)
    net.start("follower", "--follow", "root", "--archive", "published")
    net.wait_until_ready()
    load = Load(net, options.seed, 1, 0.1)
    until(
        "two volumes have passed",
        lambda: net.metric("follower", "smt_archive_last_epoch") > 512,
        0.5,
    )
    load.stop()
    until(
        "the first follower has sealed every payment",
        lambda: len(exported(net, "payments", "published")) == len(load.paid),
        0.5,
    )
    net.stop("follower")
    shutil.rmtree(folder / "follower")

    def is_whole():
        net.smt("archive", "verify", "own")
        return (
            net.metric("follower", "smt_archive_missing_epochs") == 0
            and net.metric("follower", "smt_first_epoch") == 0
        )

    with (
        published(folder / "published") as url,
        published(folder / "published", is_stalling=True) as stalling,
    ):
        net.start(
            "follower",
            "--follow",
            "root",
            "--archive",
            "own",
            "--archive-url",
            stalling,
            "--archive-url",
            url,
        )
        until("the new follower has all epochs", is_whole, 0.5, despite=Failed)
        check(
            {row["id"] for row in exported(net, "payments", "own")} == load.paid.keys(),
            "a new follower gets its past from a web server, although another one stalls",
        )
        damaged = folder / "own/root/0000/0000000001-0000000256.segment"
        whole = damaged.read_bytes()
        damaged.write_bytes(whole[:-100] + bytes(50) + whole[-50:])
        report = launcher.attempt(
            launcher.program(), "archive", "verify", "own", "--set-aside", env=net.env, cwd=folder
        )
        check(
            report.returncode == 1 and damaged.name in report.stdout, "a damaged segment is named"
        )
        until("the node fetches it again", is_whole, 0.5, despite=Failed)
        check(damaged.read_bytes() == whole, "and the node fetches it again")
    net.stop()
    check_false_start(net)
    check_other_history(net, load.paid)


def check_false_start(net):
    shutil.copytree(
        net.folder / "published", net.folder / "liar", ignore=shutil.ignore_patterns("0000")
    )
    (net.folder / "liar/root/index.json").write_text(
        '{"start": 1000000, "volumes": [], "pieces": [], "checkpoints": []}'
    )
    for source in ("liar", "published"):
        with published(net.folder / source) as url:
            net.smt("archive", "fetch", url, "copy")
    (net.folder / "copy/root/start").write_text("1000000")
    check(
        "verified epochs 1 to" in net.smt("archive", "verify", "copy"),
        "a false start hides no epoch, whether a web server or a file names it",
    )


def check_other_history(net, old_payments):
    """The network begins again from its genesis, but one node still has the archive of the first
    time."""
    for seat in net.seats:
        shutil.rmtree(net.folder / seat)
        net.peers[seat] = net.smt("init", "--state", seat).split()[1]
        net.smt("init", "--first-start", "--state", seat)
    for seat in net.seats:
        net.start(
            seat,
            "--retain-epochs",
            RETAINED,
            *(["--archive", "published"] if seat == "root-0" else []),
        )
    net.wait_until_ready()
    load, url = Load(net, "again", 1, 0.1), net.url("root-0")
    until(
        "the store has pruned an epoch", lambda: net.metric("root-1", "smt_first_epoch") > 20, 0.5
    )
    load.stop()
    check(
        not any(
            launcher.call(url, "smt_getTransaction", {"id": id}) for id in list(old_payments)[::10]
        ),
        "a node answers nothing from the archive of another history",
    )
    rows = streamed(url, "root", net.metric("root-0", "smt_epoch") + 2)["payments"]
    check({row["id"] for row in rows} == load.paid.keys(), "and keeps its own")
    sealed = net.metric("root-0", "smt_archive_last_epoch")
    net.stop("root-0")
    net.start("root-0", "--retain-epochs", 10**6)
    until(
        "the archive has fallen behind",
        lambda: net.metric("root-0", "smt_epoch") > sealed + 3 * RETAINED,
        0.5,
    )
    net.stop()
    prune = [
        "db",
        "prune",
        "--state",
        "root-0",
        "--genesis",
        "net/genesis.bin",
        "--retain-epochs",
        RETAINED,
    ]
    first, second = (
        int(re.search(r"from epoch (\d+)", net.smt(*prune, *more))[1])
        for more in ([], ["--also-unarchived"])
    )
    check(
        first < sealed + RETAINED < second,
        "`db prune` keeps the epochs that the archive lacks, unless it is told otherwise",
    )


def measure_size(folder, _):
    """Compares whole volumes, because pieces do not last."""
    net = Net(folder, 3, 1000, 30)
    for seat in net.seats:
        net.start(seat, *(["--archive", "archive"] if seat.endswith("-0") else []))
    net.wait_until_ready()

    def volume(first):
        paths = [
            folder / f"archive/{shard}/0000/{first:010}-{first + 255:010}.segment"
            for shard in net.shards
        ]
        until(
            f"the volume from epoch {first} on is sealed",
            lambda: all(path.exists() for path in paths),
            1,
            400,
        )
        return sum(path.stat().st_size for path in paths)

    idle = volume(1) / 3 / 256 * 86_400
    load = Load(net, 0, 1, 0.1, "received")
    busy = volume(257)
    load.stop()
    payments = [
        row for row in exported(net, "payments", "archive") if 257 <= int(row["epoch"]) <= 512
    ]
    crossing = sum(net.shard_of(row["payee"]) != row["shard"] for row in payments) / len(payments)
    check(idle <= 30e6, f"an idle shard takes {idle / 1e6:.1f} MB a day")
    what = (
        f"at {len(payments) / 3 / 256:.0f} a second and shard, of which {crossing:.0%} cross shards"
    )
    check(
        busy / len(payments) <= 250,
        f"a payment takes {busy / len(payments):.0f} bytes in all archives together, {what}",
    )


class Distance:
    """A proxy in front of a port, which delays every byte in both directions."""

    def __init__(self, port, seconds):
        self._port, self._seconds, loop = port, seconds, asyncio.new_event_loop()
        self.port = (
            loop.run_until_complete(asyncio.start_server(self._serve, HOST, 0))
            .sockets[0]
            .getsockname()[1]
        )
        threading.Thread(target=loop.run_forever, daemon=True).start()

    async def _serve(self, reader, writer):
        with contextlib.suppress(OSError):
            far_reader, far_writer = await asyncio.open_connection(HOST, self._port)
            await asyncio.gather(self._pipe(reader, far_writer), self._pipe(far_reader, writer))

    async def _pipe(self, reader, writer):
        queue = asyncio.Queue()

        async def deliver():
            while (item := await queue.get())[1]:
                await asyncio.sleep(item[0] - time.monotonic())
                writer.write(item[1])
            writer.close()

        delivering = asyncio.create_task(deliver())
        with contextlib.suppress(OSError):
            while data := await reader.read(1 << 18):
                queue.put_nowait((time.monotonic() + self._seconds, data))
        queue.put_nowait((0, b""))
        await delivering


def follow_from_afar(folder, options):
    net = Net(folder, 1, 1000, 20)
    for seat in net.seats:
        # Nobody listens at the announced address. With the true one, the follower would bypass the
        # proxies.
        net.start(seat, "--announce", f"/ip4/{HOST}/tcp/1")
    net.start(
        "follower",
        "--follow",
        "root",
        ports={
            seat: Distance(net.ports[seat][1], options.delay_ms / 1000).port for seat in net.seats
        },
    )
    net.wait_until_ready()
    time.sleep(12)
    fetches = (folder / "follower.log").read_text().count("fetched the state")
    load, began = Load(net, 0, options.rate // 200, 0.1), time.monotonic()
    lags, answers, refusals = [], [], 0
    while time.monotonic() - began < options.seconds:
        lags.append(net.metric(net.seats[0], "smt_epoch") - net.metric("follower", "smt_epoch"))
        asked = time.monotonic()
        refusals += not launcher.call(
            net.url("follower"),
            "smt_getAccountHistory",
            {"address": random.choice(load.payees), "limit": 10},
        )
        answers.append(time.monotonic() - asked)
        time.sleep(0.3)
    rate = len(load.paid) / (time.monotonic() - began)
    load.stop()
    check(
        rate >= 0.97 * options.rate,
        f"the shard has made {rate:.0f} payments a second, {options.delay_ms} ms from the follower in each direction",
    )
    check(
        max(lags) <= 4,
        f"the follower was {statistics.mean(lags):.1f} epochs behind on average, and {max(lags):.0f} at most",
    )
    check(
        (folder / "follower.log").read_text().count("fetched the state") == fetches,
        "it has executed every cut",
    )
    check(
        refusals == 0,
        f"it has answered all {len(answers)} queries, half of them within {statistics.median(answers) * 1000:.0f} ms",
    )


def main():
    parser = argparse.ArgumentParser(
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
        usage=argparse.SUPPRESS,
    )
    parser.add_argument(
        "--payments", type=int, default=100_000, help="payments and operations under faults"
    )
    parser.add_argument(
        "--seed",
        type=int,
        default=random.randrange(10**6),
        help="draws payments and the order of faults",
    )
    parser.add_argument(
        "--size", action="store_true", help="measure the size; it takes nine minutes"
    )
    parser.add_argument("--far", action="store_true", help="test the distant follower")
    parser.add_argument("--rate", type=int, default=3000, help="its shard's payments a second")
    parser.add_argument("--delay-ms", type=int, default=150, help="its delay in each direction")
    parser.add_argument("--seconds", type=int, default=90, help="how long it has to keep up")
    options = parser.parse_args()
    launcher.exit_on_signals()
    for test in (
        [follow_from_afar]
        if options.far
        else [measure_size]
        if options.size
        else [outlast_faults, fill_and_mend]
    ):
        folder = Path(tempfile.mkdtemp(prefix="smt-archive-"))
        try:
            test(folder, options)
        except (AssertionError, RuntimeError):
            print(
                f"test {test.__name__} ... FAILED; the logs are in {folder}; replay: scripts/test archive {' '.join(sys.argv[1:])} --seed {options.seed}"
            )
            raise
        shutil.rmtree(folder, ignore_errors=True)
        print(f"test {test.__name__} ... ok")


if __name__ == "__main__":
    main()
