"""Archives of real processes: they outlast kills, outages and a replaced seat, and are enough once
all stores are gone.

  scripts/test archive [--payments N] [--seed N]
      three shards under faults; then exports, receipts and statements from the archives alone
  scripts/test archive --short
      one shard without faults: an archive keeps the payments that the stores have deleted
  scripts/test archive --size
      the bytes of a payment at 100 a second, and of an idle day
  scripts/test archive --far [--rate N] [--delay-ms MS]
      a distant follower has to keep up, and to serve clients meanwhile

By default there are 100,000 payments and operations, which take some minutes. SMT_NODE names an
smt-node to test in place of a new build.
"""

import argparse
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
import threading
import time

import cbor2
from smt_client import Connection
from smt_client.key import address_bytes, digest

from .launcher import HOST, TARGET, Failed, check, until
from .rig import BALANCE, PREFIX, Load, Network

RETAINED = 64


def found(net, shards, epoch_ms, payers, *flags, has_follower=False):
    net.found(shards, 3, epoch_ms, *flags, payers=payers)
    net.machine.env["SMT_GENESIS_HASH"] = net.genesis
    if has_follower:
        net.add_follower("--follow", "root")
    net.introduce()


def post(net, load, calls, chat, owner):
    """Posts to a chat room until the load stops, and notes the arguments of each call in `calls`.
    Each call has a lane of its own."""
    nodes, target = net.replicas_of(chat), address_bytes(chat, PREFIX)
    for lane in range(1 << 62):
        method, arguments = 4, cbor2.dumps([f"post {lane}"])
        expiry = int(time.time() + 300) * 10**6
        head = (load.network, target, owner.public_key, lane, 0, expiry, 2_000_000, 0, method)
        call = struct.pack("<I32s32sQQQQBII", *head, len(arguments)) + arguments
        id = digest("smt 2026-12-22 operation", call)
        params = {"operation": (call + owner.sign(id)).hex(), "timeout_ms": 3000}
        until("a post runs", lambda: random.choice(nodes).call("smt_submitOperation", params))
        calls[id.hex()] = arguments.hex()
        if load.stops.wait(0.03):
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


def history(node, address, **first):
    """All entries of an account's history, in pages of 37."""
    entries, (name,) = [], first or ["before"]
    params = {"address": address, "limit": 37, **first}
    while True:
        page = node.insist("smt_getAccountHistory", params)
        entries += page["entries"]
        if not page.get("next") or (name == "after" and not page["entries"]):
            return entries
        params[name] = page["next"]


def streamed(node, shard, last):
    """The rows of an indexer that reads a shard up to the epoch `last`."""
    rows, params = collections.defaultdict(list), {"shard": shard, "epoch": "1"}
    # A cursor has its epoch after the two bytes of its generation.
    while int(params.get("cursor", "0" * 20)[4:20], 16) <= last:
        page = node.insist("smt_getEpochs", params)
        params = {"cursor": page.pop("next")[0]}
        for table, more in page.items():
            rows[table] += more
    return rows


def outlast_faults(net, options):
    found(net, 3, 200, 12, "--public-limits", "--fee", 3)
    folder, chance = net.folder, random.Random(options.seed)

    def outlast_retention():
        node = next(node for node in net.shards[0] if node.process)
        end = until("a replica has an epoch", lambda: node.metric("smt_epoch")) + RETAINED + 40
        until(f"epoch {end} begins", lambda: node.metric("smt_epoch") >= end, 0.3)

    for node in net.replicas:
        node.command += ["--retain-epochs", RETAINED, "--archive", f"archive-{node.name}"]
    net.heal()
    net.wait_until_ready()
    owner = net.payers[0]
    (folder / "owner.key").touch(0o600)
    (folder / "owner.key").write_text(owner.export())
    publish = ["object", "publish", TARGET / "programs/chat.wasm", "--key-file", "owner.key"]
    publish += ["--units", 512, "--gas-money", 10**7, "--yes", "--json"]
    chats = [
        re.search(r"smtdev1\w+", net.smt(*publish, "--rpc", shard[0].url))[0]
        for shard in net.shards
    ]
    net.payers.remove(owner)
    load, calls = Load(net, options.seed, max(1, options.payments // 1500), 1), {}
    for chat in chats:
        load.spawn(post, net, load, calls, chat, owner)

    print("each replica is killed, and stays down for longer than its peers retain", flush=True)
    for replica in chance.sample(range(3), 3):
        time.sleep(chance.uniform(1, 6))
        net.kill(*(shard[replica] for shard in net.shards))
        outlast_retention()
        net.heal()
        net.wait_until_ready()
    print("a seat loses its disk with the archive, and gets new keys", flush=True)
    *others, replaced = net.shards[1]
    replaced.lose_disk()
    shutil.rmtree(folder / f"archive-{replaced.name}")
    replaced.make_identity()
    replaced.request_seat()
    replaced.start()
    for other in others:
        other.approve_seat(replaced, "--although-it-votes", "--yes")
    replaced.wait_for_seat()
    print("all replicas are killed at once", flush=True)
    net.kill()
    net.heal()
    net.wait_until_ready()
    until(
        f"{options.payments} payments and operations",
        lambda: load.errors or len(load.paid) + len(calls) >= options.payments,
        1,
        1200,
    )
    load.stop()
    outlast_retention()
    print(f"{len(load.paid)} payments and {len(calls)} operations", flush=True)

    until(
        "no node lacks an epoch",
        lambda: all(node.metric("smt_first_epoch") == 0 for node in net.replicas),
        0.5,
    )
    balances = ask_nodes(net, load, chance)
    indexed = [streamed(replaced, node.shard, node.metric("smt_epoch")) for node, *_ in net.shards]
    net.stop()
    for node in net.replicas:
        node.lose_disk()
    (folder / "net/genesis.bin").unlink()
    print("all stores are deleted", flush=True)
    audit(net, load, calls, chance, balances, indexed)


def ask_nodes(net, load, chance):
    """Nodes answer from their archives for what their stores have pruned. Returns the last
    balances."""
    with Connection(net["1-2"].url) as connection:
        for id in chance.sample(sorted(load.paid), 30):
            node, (payer, payee, amount) = chance.choice(net.replicas), load.paid[id]
            payment = node.call("smt_getTransaction", {"id": id})
            receipt = bytes.fromhex(node.call("smt_getReceipt", {"id": id})["receipt"])
            paid = connection.verify_receipt(receipt)
            assert (
                payment["stage"] == "credited"
                and receipt[:4] == b"hist"
                and (paid.id, paid.payer, paid.payee, paid.amount) == (id, payer, payee, amount)
            )
            asked = {"address": payer, "ids": [paid.request_id]}
            [request] = node.call("smt_getRequests", asked)["requests"]
            assert connection.verify_receipt(bytes.fromhex(request["receipt"])).id == id
    check(True, "any node finds an old payment, and the Python client verifies its receipt")
    for address in [net.payers[0].address(PREFIX), *chance.sample(load.payees, 5)]:
        wanted = {id for id, parties in load.paid.items() if address in parties}
        first, _, last = net.replicas_of(address)
        forwards, backwards = history(first, address, after=""), history(last, address)
        assert (
            sorted(entry["id"] for entry in forwards) == sorted(wanted)
            and forwards == backwards[::-1]
        ), f"the history of {address}"
    check(True, "histories list each payment once, in both directions and on different replicas")
    accounts = {
        address: net.replicas_of(address)[0].call("smt_getAccount", {"address": address})
        for address in load.payees
    }
    return {address: int(account["balance"]) for address, account in accounts.items() if account}


def audit(net, load, calls, chance, balances, indexed):
    """Uses nothing but the archives and the genesis hash."""
    for node in net.replicas:
        net.smt("archive", "verify", f"archive-{node.name}")
    check(True, "the archives of all nine replicas verify from epoch 1 on")
    for seat in ("0-0", "1-2", "2-1"):
        with published(net.folder / f"archive-{seat}") as url:
            net.smt("archive", "fetch", url, "all")
    payments, operations, events = (
        exported(net, table) for table in ("payments", "operations", "events")
    )
    ids = collections.Counter(row["id"] for row in payments + operations)
    check(
        max(ids.values()) == 1 and all(id in ids for id in [*load.paid, *calls]),
        "the export has each payment and operation once",
    )
    payers = {key.address(PREFIX) for key in net.payers}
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
            row["arguments"] == calls[row["id"]] and not row["error"]
            for row in operations
            if row["id"] in calls
        ),
        "and so are its operations",
    )
    for table, rows, key in (
        ("payments", payments, "id"),
        ("operations", operations, "id"),
        ("events", events, "value"),
    ):
        assert [row[key] for shard in indexed for row in shard[table]] == [
            row[key] for row in rows
        ], table
    check(
        len(events) == len(calls) > 0,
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


def refuses(net, reason, *words):
    done = net.attempt("archive", *words)
    check(
        done.returncode == 1 and reason in done.stdout + done.stderr,
        f"{words[0]} fails with: {reason}",
    )


def check_incomplete_archives(net):
    late, address = ("--to", "2999-01-01"), net.payers[0].address(PREFIX)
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
        key.address(PREFIX) for key in net.payers if key.address(PREFIX) != statement["account"]
    )
    refuses(net, "not of --account", "verify-statement", name, "--account", other)
    for flag in ("--from", "--to"):
        for moment in (own[0]["time"], "2999-01-01"):
            refuses(net, f"does not match {flag}", "verify-statement", name, flag, moment)
    first, *rows, last = csv.DictReader(
        net.smt("archive", "verify-statement", name, "--csv").splitlines()
    )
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
        process = net.machine.spawn("interrupted", "smt-node", *words)
        while not any(net.folder.glob(note)):
            assert process.poll() is None, f"{words} has ended without a note"
            for how, seconds in ((signal.SIGCONT, 0.002), (signal.SIGSTOP, 0.1)):
                process.send_signal(how)
                time.sleep(seconds)
        process.kill()
        process.wait()
        again = net.attempt(*words)
        return again.returncode == 0 and "continuing an interrupted" in again.stdout + again.stderr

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
        (key.address(PREFIX) for key in net.payers),
        key=lambda address: net.shard_of(address) == "1",
    )
    own = [row for row in postings if row["account"] == address and row["reason"] != "opening"]
    begin, end = own[len(own) * 3 // 4]["time"], own[-len(own) // 10]["time"]

    def statement(name):
        net.smt("archive", "statement", "all", address, "--from", begin, "--to", end, "--out", name)
        scope = ("--account", address, "--from", begin, "--to", end)
        return json.loads(net.smt("archive", "verify-statement", name, *scope, "--json"))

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


def outlast_pruning(net, options):
    """Only one replica has an archive, so the others show what the stores have deleted."""
    found(net, 1, 100, 2)
    keeper, *others = net.replicas
    keeper.start("--retain-epochs", RETAINED, "--archive", "kept")
    for node in others:
        node.start("--retain-epochs", RETAINED)
    net.wait_until_ready()
    load = Load(net, options.seed, 5, 0.1)
    until("20 payments are final", lambda: load.errors or len(load.paid) >= 20)
    load.stop()
    end = keeper.metric("smt_epoch") + 5
    until("the archive has every payment", lambda: keeper.metric("smt_archive_last_epoch") > end)
    until(
        "the other stores have deleted them",
        lambda: all(node.metric("smt_first_epoch") > end for node in others),
        0.3,
    )
    with Connection(keeper.url) as connection:
        for id, terms in load.paid.items():
            receipt = bytes.fromhex(keeper.insist("smt_getReceipt", {"id": id})["receipt"])
            paid = connection.verify_receipt(receipt)
            assert (paid.id, paid.payer, paid.payee, paid.amount) == (id, *terms)
    check(True, "the replica with an archive has a valid receipt of each")
    # While it runs, the others pass such questions on to it.
    keeper.stop()
    check(
        not any(others[0].call("smt_getReceipt", {"id": id}) for id in list(load.paid)[:3]),
        "without that replica, there are no receipts",
    )
    net.stop()
    for node in net.replicas:
        node.lose_disk()
    net.smt("archive", "verify", "kept")
    rows = exported(net, "payments", "kept")
    check(
        sorted((row["id"], row["payer"], row["payee"], int(row["amount"])) for row in rows)
        == sorted((id, *terms) for id, terms in load.paid.items()),
        "without any store, the archive lists each payment once",
    )


def fill_and_mend(net, options):
    """The replicas have no archives and keep only a few epochs, so a new follower can get the past
    only from a web server."""
    found(net, 1, 100, 2, has_follower=True)
    folder, follower = net.folder, net["follower"]
    for node in net.replicas:
        node.start("--retain-epochs", RETAINED)
    follower.start("--archive", "published")
    net.wait_until_ready()
    load = Load(net, options.seed, 1, 0.1)
    until("two volumes have passed", lambda: follower.metric("smt_archive_last_epoch") > 512, 0.5)
    load.stop()
    until(
        "the first follower has sealed every payment",
        lambda: len(exported(net, "payments", "published")) == len(load.paid),
        0.5,
    )
    follower.stop()
    follower.lose_disk()

    def is_whole():
        net.smt("archive", "verify", "own")
        return (
            follower.metric("smt_archive_missing_epochs") == 0
            and follower.metric("smt_first_epoch") == 0
        )

    with (
        published(folder / "published") as url,
        published(folder / "published", is_stalling=True) as stalling,
    ):
        follower.start("--archive", "own", "--archive-url", stalling, "--archive-url", url)
        until("the new follower has all epochs", is_whole, 0.5, despite=Failed)
        check(
            {row["id"] for row in exported(net, "payments", "own")} == load.paid.keys(),
            "a new follower gets its past from a web server, although another one stalls",
        )
        damaged = folder / "own/root/0000/0000000001-0000000256.segment"
        whole = damaged.read_bytes()
        damaged.write_bytes(whole[:-100] + bytes(50) + whole[-50:])
        report = net.attempt("archive", "verify", "own", "--set-aside")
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
    node, other, _ = net.replicas
    for each in net.replicas:
        each.lose_disk()
        each.make_identity()
        each.permit_first_start()
    for each in net.replicas:
        archive = ["--archive", "published"] if each is node else []
        each.start("--retain-epochs", RETAINED, *archive)
    net.wait_until_ready()
    load = Load(net, "again", 1, 0.1)
    until("the store has pruned an epoch", lambda: other.metric("smt_first_epoch") > 20, 0.5)
    load.stop()
    check(
        not any(node.call("smt_getTransaction", {"id": id}) for id in list(old_payments)[::10]),
        "a node answers nothing from the archive of another history",
    )
    rows = streamed(node, "root", node.metric("smt_epoch") + 2)["payments"]
    check({row["id"] for row in rows} == load.paid.keys(), "and keeps its own")
    sealed = node.metric("smt_archive_last_epoch")
    node.restart("--retain-epochs", 10**6)
    until(
        "the archive has fallen behind",
        lambda: node.metric("smt_epoch") > sealed + 3 * RETAINED,
        0.5,
    )
    net.stop()
    prune = ["db", "prune", "--genesis", "net/genesis.bin", "--retain-epochs", RETAINED]
    first, second = (
        int(re.search(r"from epoch (\d+)", node.admin(*prune, *more))[1])
        for more in ([], ["--also-unarchived"])
    )
    check(
        first < sealed + RETAINED < second,
        "`db prune` keeps the epochs that the archive lacks, unless it is told otherwise",
    )


def measure_size(net, _):
    """Compares whole volumes, because pieces do not last."""
    found(net, 3, 1000, 30)
    for first, *_ in net.shards:
        first.command += ["--archive", "archive"]
    net.heal()
    net.wait_until_ready()

    def volume(first):
        paths = [
            net.folder / f"archive/{shard}/0000/{first:010}-{first + 255:010}.segment"
            for shard in range(len(net.shards))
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


def follow_from_afar(net, options):
    found(net, 1, 1000, 20, has_follower=True)
    follower = net["follower"]
    for node in net.replicas:
        net.add_proxy(follower, node, options.delay_ms / 1000)
    net.heal()
    net.wait_until_ready()
    time.sleep(12)
    fetches = follower.log().count("fetched the state")
    load, began = Load(net, 0, options.rate // 200, 0.1), time.monotonic()
    lags, answers, refusals = [], [], 0
    while time.monotonic() - began < options.seconds:
        # A follower that does not report its epoch at once counts as far behind.
        lags.append(net["root-0"].metric("smt_epoch") - follower.metrics().get("smt_epoch", -1))
        asked, params = time.monotonic(), {"address": random.choice(load.payees), "limit": 10}
        refusals += not follower.call("smt_getAccountHistory", params)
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
        follower.log().count("fetched the state") == fetches,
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
    parser.add_argument("--short", action="store_true", help="test only that it outlasts pruning")
    parser.add_argument("--far", action="store_true", help="test the distant follower")
    parser.add_argument("--rate", type=int, default=3000, help="its shard's payments a second")
    parser.add_argument("--delay-ms", type=int, default=150, help="its delay in each direction")
    parser.add_argument("--seconds", type=int, default=90, help="how long it has to keep up")
    options = parser.parse_args()
    for test in (
        [follow_from_afar]
        if options.far
        else [measure_size]
        if options.size
        else [outlast_pruning]
        if options.short
        else [outlast_faults, fill_and_mend]
    ):
        try:
            with Network() as net:
                test(net, options)
        except (AssertionError, RuntimeError):
            print(
                f"test {test.__name__} ... FAILED; replay: scripts/test archive {' '.join(sys.argv[1:])} --seed {options.seed}"
            )
            raise
        print(f"test {test.__name__} ... ok")


if __name__ == "__main__":
    main()
