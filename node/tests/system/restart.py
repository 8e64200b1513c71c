"""Restarts networks of real processes with the commands of the book. Each operator has a folder and
ports of their own.

  scripts/test restart disks     three shards of three under load lose two disks of one shard
  scripts/test restart survivor  one old store and an archive are all that is left of a shard
  scripts/test restart fraud     three of four operators forge a credit
  scripts/test restart planned   one shard becomes three and then nine, while a custodian, an
                                 exchange in each language and an indexer keep their books
  scripts/test restart growth    three shards of three become nine of four, with objects, private
                                 notes and new keys for proofs

Without an argument it runs all. `scripts/test circuits` includes the last. With
`growth --no-proofs` it leaves out the keys and the proof, which take most of the time.
"""

import argparse
import collections
import contextlib
import csv
import io
import json
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import tomllib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from smt_client import Connection, Key, SharedObject, SmtError, Wallet, new_id, t
from smt_client.key import address_bytes, address_text
from smt_client.payment import Record, Terms
from smt_client.request import id_at, parse_id

from . import launcher
from .launcher import HOST, ROOT, Failed, check, until
from .pages import FOUNDING, RESTART, command, resized

PREFIX, SUPPLY = "smttest", 10**12


class Person:
    """Somebody with a folder, a wallet and a range of ports."""

    def __init__(self, root, name):
        self.name, self.home, self.shells = name, root / name, []
        *ports, self.faucet_port = launcher.reserve_ports(19)
        self.folder = self.home
        self.home.mkdir()
        (self.home / "pass").write_text("correct horse battery staple")
        (self.home / "pass").chmod(0o600)
        self.env = launcher.environment(
            SMT_WALLET_DIR=self.home / "wallet",
            SMT_PASSPHRASE_FILE=self.home / "pass",
            XDG_CACHE_HOME=root / "cache",
        )
        self.env |= {
            "PATH": f"{launcher.program().parent}:{os.environ['PATH']}",
            "name": name,
            "address": f"{HOST}:{ports[0]}",
        }

    def attempt(self, line):
        return launcher.attempt("bash", "-ec", line, env=self.env, cwd=self.folder)

    def run(self, line):
        return launcher.run("bash", "-ec", line, env=self.env, cwd=self.folder)

    def json(self, line):
        return json.loads(self.run(f"{line} --json"))

    def spawn(self, lines):
        script = "\n".join(["trap 'kill -KILL 0' TERM", *lines, "wait"]).replace(
            "0.0.0.0:9500", f"{HOST}:{self.faucet_port}"
        )
        options = {
            "env": self.env,
            "cwd": self.folder,
            "start_new_session": True,
            "ending": signal.SIGTERM,
        }
        self.shells.append(
            launcher.Process("bash", "-c", script, log=self.folder / "nodes.log", **options)
        )

    def kill(self):
        for shell in self.shells:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(shell.pid, signal.SIGKILL)
            shell.wait()
        self.shells.clear()

    def nodes(self):
        """The URL of each running replica, by its state directory."""
        files = self.folder.glob("state/*[0-9]/admin.toml")
        return {file.parent: re.search(r'rpc = "(.*)"', file.read_text())[1] for file in files}


class Aurora:
    """The network of the book, which begins with three operators."""

    def __init__(self, stack):
        self.root, self.has_proofs, self.more = (
            Path(stack.enter_context(tempfile.TemporaryDirectory())),
            False,
            "",
        )
        self.ada, self.bob, self.eve, self.joe, self.user = people = [
            Person(self.root, name) for name in ("ada", "bob", "eve", "joe", "user")
        ]
        stack.push(lambda kind, *_: self._print_logs() if kind else None)
        for person in people:
            stack.callback(person.kill)
        self.operators, self.url = people[:3], f"http://{HOST}:{self.ada.faucet_port}"

    def _print_logs(self):
        for log in self.root.glob("**/nodes.log"):
            print(
                f"--- {log.relative_to(self.root)}",
                *[
                    line
                    for line in log.read_text().splitlines()
                    if re.search("WARN|ERROR|^error", line)
                ][-8:],
                sep="\n",
            )

    def found(self, accounts="", shards=3, replicas=3):
        page = resized(FOUNDING, shards, replicas)
        self.operators = [self.ada, self.bob, self.eve, self.joe][:replicas]
        self.faucet = re.search(
            r"smttest1\w+", self.ada.run(command(page, "smt-node faucet --new"))
        )[0]
        self.describe(page, accounts)
        self.build(page)
        self.start(page, shards)

    def describe(self, page, tail=""):
        for operator in self.operators:
            line = re.search(r"\$ (.*smt-node genesis operator.*)", page)[1]
            operator.folder = Path(operator.run(f"{line}; pwd").splitlines()[-1])
        text = (
            re.search(r"```toml\n(.*?)```", page, re.S)[1]
            .replace("smttest1…", self.faucet)
            .replace("OLD-HASH", getattr(self, "hash", ""))
        )
        if self.has_proofs:
            # An installed smt-node has the compiled circuits beside it.
            shutil.copytree(
                os.environ["SMT_TEST_CIRCUITS"],
                self.ada.folder / "proving-keys",
                ignore=shutil.ignore_patterns("*.key"),
            )
            self.ada.run(command(page, "smt-node zk setup"))
        else:
            text = re.sub("verifying_key.*\n", "", text)
        (self.ada.folder / "aurora.toml").write_text(
            text.replace("operators =", f"{self.more}operators =") + tail
        )
        self.share("*.operator", "aurora.toml", "proof.vk", "transfer-*.key")

    def share(self, *patterns):
        """Everybody sends these files to all others."""
        for sender in self.operators:
            for file in [file for pattern in patterns for file in sender.folder.glob(pattern)]:
                for receiver in set(self.operators) - {sender}:
                    (copy := receiver.folder / file.relative_to(sender.folder)).parent.mkdir(
                        exist_ok=True
                    )
                    shutil.copy(file, copy)

    def build(self, page):
        summaries = [
            operator.run(command(page, "smt-node genesis build")) for operator in self.operators
        ]
        hashes = {re.search(r"^genesis +(\w+)", summary, re.M)[1] for summary in summaries}
        check(len(hashes) == 1, "all operators build the same genesis")
        self.hash, self.supply = (
            hashes.pop(),
            int(re.search(r"^money +(\d+)", summaries[0], re.M)[1]),
        )
        return summaries[0]

    def decide(self, line):
        """Adds a line to the table [restart]."""
        with open(self.ada.folder / "aurora.toml", "a") as description:
            print(line, file=description)
        self.share("aurora.toml")

    def refusal(self, page):
        """Returns what a trial of the build asks the operators to decide, if anything."""
        return self.ada.attempt(command(page, "smt-node genesis build") + "-trial").stderr

    def choose_newest(self, refusal):
        offers = [
            re.findall(r"(\w{64}) is epoch (\d+)", part) for part in refusal.split("\n  shard ")
        ]
        newest = [max(offer, key=lambda found: int(found[1]))[0] for offer in offers[1:]]
        self.decide(f"headers = {json.dumps(newest)}")

    def start(self, page, shards, is_planned=False):
        """Starts the nodes as the founding guide says, or the guide for either kind of restart."""
        loops = re.findall(r"\$ (for n in .* run .*)", page)
        faucet = re.search(r"\$ (.*run --faucet-key.*)", page)[1]
        for operator in self.operators:
            lines = [*re.findall(r"\$ (run\(\).*)", page), loops[0 if is_planned else -1]]
            if operator is self.ada:
                lines += [
                    faucet if self.has_proofs else faucet.replace(" --circuits proving-keys", "")
                ]
            if not is_planned:
                operator.run(re.search(r"\$ (for n in .* init .*)", page)[1])
            operator.spawn(lines)
        until(
            "all replicas serve",
            lambda: all(len(operator.nodes()) == shards for operator in self.operators),
        )
        urls = [url for operator in self.operators for url in operator.nodes().values()]
        until(
            "all nodes are ready",
            lambda: all(map(launcher.is_ready, [*urls, self.url])),
            pause=1,
            seconds=300,
        )
        if page.startswith("# Restart"):
            for cursor in launcher.call(self.url, "smt_getEpochs", {})["next"]:
                until(
                    "the faucet's node serves the founding",
                    lambda: launcher.call(self.url, "smt_getEpochs", {"cursor": cursor}),
                    pause=1,
                )
        self.urls = {}
        for url in urls:
            info = launcher.call(url, "smt_nodeInfo")
            self.urls.setdefault(info["shard"], []).append(url)
        self.number = info["network"]
        self.user.run(
            f"url={self.url} hash={self.hash}; {command(RESTART, 'smt-node network add')}"
        )

    def export(self, by=None):
        """The first step after a disaster. `by` are those who have stores."""
        for operator in self.operators:
            operator.kill()
        for operator in by or self.operators:
            operator.run(command(RESTART, "smt-node genesis export"))
        self.operators = [self.ada, self.bob, self.eve, self.joe]
        self.share("exports/*")

    def end(self, page, after_preview=lambda preview: None):
        """Steps 3 and 4 of a planned restart. Returns the command with which operators confirm."""
        preview = self.ada.attempt(command(page, "smt-node restart"))
        check(preview.returncode == 0, f"the trial passes {preview.stderr}")
        after_preview(preview)
        confirm = (
            f"plan={preview.stdout.split()[-1]}; " + re.search(r"\$ (.* --confirm .*)", page)[1]
        )
        voters = [it for it in self.operators if (it.folder.parent / "state").exists()]
        with ThreadPoolExecutor(4) as pool:
            summaries = list(pool.map(lambda operator: operator.run(confirm), voters))
        hashes = {re.search(r"new genesis hash is (\w+)", summary)[1] for summary in summaries}
        check(len(hashes) == 1, "all operators build the same genesis, each from their own stores")
        self.hash, self.supply = (
            hashes.pop(),
            int(re.search(r"^money +(\d+)", summaries[0], re.M)[1]),
        )
        return confirm

    def switch(self, page, shards):
        """Step 5 of a planned restart."""
        with ThreadPoolExecutor(4) as pool:
            running = [operator for operator in self.operators if operator.shells]
            list(pool.map(lambda operator: operator.run(command(page, "for lock")), running))
        for person in (self.ada, self.bob, self.eve, self.joe):
            person.kill()
        self.start(page, shards, is_planned=True)

    def urls_of(self, address):
        return self.urls[
            sorted(self.urls)[
                int.from_bytes(address_bytes(address, PREFIX)) * len(self.urls) >> 256
            ]
        ]

    def account(self, address):
        found = until(
            f"{address} is read",
            lambda: launcher.call(self.urls_of(address)[0], "smt_getAccount", {"address": address}),
        )
        return int(found["balance"]), int(found["next_seq"])


class Payer(threading.Thread):
    """Pays other keys one by one, and keeps the receipt of each payment. It ends when its shard
    stops answering."""

    def __init__(self, net, key, payees):
        super().__init__(daemon=True)
        self.net, self.key, self.address, self.stops = (
            net,
            key,
            key.address(PREFIX),
            threading.Event(),
        )
        self.payees, self.signed, self.receipts = (
            [payee for payee in payees if payee != self.address],
            [],
            {},
        )

    def sign(self, seq, id):
        payee, amount = random.choice(self.payees), random.randint(1, 1000)
        record = Record(
            self.net.number,
            self.key.public_key,
            seq,
            Terms(address_bytes(payee, PREFIX), amount, b""),
            parse_id(id),
        )
        return {
            "id": record.id.hex(),
            "request_id": id,
            "payee": payee,
            "amount": amount,
            "bytes": (record.encode() + self.key.sign(record.id)).hex(),
        }

    def submit(self, payment):
        url = random.choice(self.net.urls_of(self.address))
        return (
            url
            if launcher.call(
                url,
                "smt_submitTransaction",
                {"payment": payment["bytes"], "wait": "final", "timeout_ms": 2000},
            )
            else None
        )

    def run(self):
        while not self.stops.is_set():
            self.signed.append(payment := self.sign(len(self.signed), new_id()))
            while not (url := self.submit(payment)):
                if self.stops.wait(0.1):
                    return
            if receipt := launcher.call(url, "smt_getReceipt", {"id": payment["id"]}):
                self.receipts[payment["id"]] = receipt["receipt"]


def pay_with_libraries(net, keys, id):
    """Python and TypeScript each pay under this id. Returns "paid" or the kind of the error for
    each."""
    try:
        with Connection([net.url], genesis=net.hash) as connection:
            python = Wallet(connection, keys[0]).pay(net.faucet, 7, id=id).state
    except SmtError as error:
        python = error.kind
    script = ["node", Path(__file__).with_suffix(".mjs")]
    return [python, launcher.run(*script, net.url, net.hash, keys[1].export(), net.faucet, id)]


def count(net, key, id):
    """Adds 1 to a counter in the table of shard 0 under this id. Returns the answer or the kind of
    the error, and then the counter's value."""
    with Connection(net.urls["0"], genesis=net.hash) as connection:
        table = SharedObject(connection, connection.info()["object"], key, own_gas=True)
        try:
            outcome = table.change(3, t.tuple(t.string, t.i64), ["n", 1], t.i64, id=id, timeout=15)
        except SmtError as error:
            outcome = error.kind
        return outcome, table.ask(4, t.tuple(t.string), ["n"], t.option(t.string)).confirmed()


def read_rows(net, cursors):
    """Reads all rows as an indexer does. Returns them by table, and the cursors at their end."""
    rows, ends, cursors = collections.defaultdict(list), [], list(cursors)
    goal = {
        shard: int(launcher.call(urls[0], "smt_nodeInfo")["epoch"])
        for shard, urls in net.urls.items()
    }
    with Connection([net.url], genesis=net.hash) as connection:
        restarts = len(connection.network().ancestors)
        while cursors:
            page = connection.insist("smt_getEpochs", {"cursor": cursors.pop()}, timeout=120)
            for cursor in page.pop("next"):
                # A cursor begins with the number of restarts and the epoch.
                is_end = (int(cursor[:4], 16), int(cursor[4:20], 16)) >= (
                    restarts,
                    max(goal.values()),
                )
                (ends if is_end else cursors).append(cursor)
            for table, found in page.items():
                rows[table] += found
    return rows, ends


def key_in(shard):
    """Makes a key in this one of three shards."""
    keys = iter(Key.make, None)
    return next(
        key
        for key in keys
        if int.from_bytes(address_bytes(key.address(PREFIX), PREFIX)) * 3 >> 256 == shard
    )


def disks(stack, _):
    net, keys = Aurora(stack), [key_in(shard) for shard in [0, 1, 2] * 3]
    addresses, funds = [key.address(PREFIX) for key in keys], 10**9
    library_keys = [Key.make(), Key.make()]
    net.found(
        "[accounts]\n"
        + "".join(f"{key.address(PREFIX)} = {funds}\n" for key in keys + library_keys)
    )
    with Connection(net.urls["0"], genesis=net.hash) as connection:
        wallet = Wallet(connection, library_keys[0])
        wallet.buy_gas(wallet.address(), 1000 * wallet.fee())
    check(
        pay_with_libraries(net, library_keys, old_id := new_id()) == ["paid"] * 2,
        "the libraries pay on the old network",
    )
    old_supply, fee = (
        net.supply,
        int(launcher.call(net.url, "smt_nodeInfo")["limits"]["prices"]["fee"]),
    )
    payers = [Payer(net, key, addresses) for key in keys]
    for payer in payers:
        payer.start()
    time.sleep(8)

    # The survivor goes first, so that it lacks the last payments of its shard. Then the two other
    # disks are lost.
    nodes = [
        next((state, url) for state, url in operator.nodes().items() if url in net.urls["1"])
        for operator in net.operators
    ]
    pids = [int((state / "lock").read_text()) for state, _ in nodes]
    os.kill(pids[0], signal.SIGKILL)
    time.sleep(2.5)
    for pid, (state, _) in list(zip(pids, nodes))[1:]:
        os.kill(pid, signal.SIGKILL)
        shutil.rmtree(state, ignore_errors=True)
    net.user.run("smt-node wallet new --name alice")
    payee = next(payer.address for payer in payers if net.urls_of(payer.address) == net.urls["1"])
    payer = next(payer for payer in payers if net.urls_of(payer.address) == net.urls["0"])
    (net.user.home / "payer.key").write_text(payer.key.export())
    (net.user.home / "payer.key").chmod(0o600)
    time.sleep(22)
    for each in payers:
        each.stops.set()
        each.join()
    # The new network inherits an id that is dated ahead.
    call_id, called_at, rent = new_id(), time.monotonic(), id_at(time.time() + 3600)
    check(count(net, library_keys[0], call_id) == (1, "1"), "a call with an id runs")
    sent = net.user.attempt(
        f"smt-node wallet --rpc {net.urls['0'][0]} send --key-file payer.key --to {payee} --amount 77 --id {rent} --json"
    )
    check(
        "warning: the payee's shard 1 has signed nothing" in sent.stderr,
        "a wallet warns before it pays into the dead shard",
    )
    payer.signed = payer.signed[: int(json.loads(sent.stdout)["seq"])] + [
        {"id": json.loads(sent.stdout)["id"], "payee": payee, "amount": 77}
    ]

    net.export()
    net.operators.pop()
    page = resized(RESTART, 3, 3)
    net.describe(page)
    refused = net.refusal(page)
    check(
        "shard 1:" in refused and "shard 0: it has" not in refused,
        "the build has a doubt about the dead shard",
    )
    # Half of the users hand in their receipts.
    for each in payers[:5]:
        for id, receipt in list(each.receipts.items())[-400:]:
            (net.ada.home / f"exports/{id}.receipt").write_bytes(bytes.fromhex(receipt))
    for operator in net.operators[1:]:
        shutil.copytree(net.ada.home / "exports", operator.home / "exports", dirs_exist_ok=True)
    net.choose_newest(refused)
    # The others' last payments to other shards have arrived, but their signatures are lost.
    if proposal := re.search(r"^adjustments = .*", net.refusal(page), re.M):
        net.decide(proposal[0])
    old_hash = net.hash
    net.build(page)
    check(net.supply == old_supply and net.hash != old_hash, "the supply is unchanged")
    net.start(page, 3)
    repeated = count(net, library_keys[0], call_id)
    check(time.monotonic() - called_at < 300, "the call was repeated before its expiry")
    check(
        repeated in [(1, "1"), ("too_old", "1")],
        f"the call neither runs again nor is said to have expired: {repeated}",
    )
    check(count(net, library_keys[0], new_id()) == (2, "2"), "a call with a new id runs")

    report = json.loads((net.ada.folder / "net/restart.json").read_text())
    print(
        "  the report has",
        {name: len(value) for name, value in report.items() if isinstance(value, list)},
    )
    accounts = {address: net.account(address) for address in addresses}
    rows = read_rows(net, launcher.call(net.url, "smt_getEpochs", {})["next"])[0]
    debits = [row for row in rows["payments"] if row["kind"] == "adjusted_down"]
    skipped = {(row["payer"], int(row["seq"])) for row in rows["voids"] + debits}
    expected, lost = dict.fromkeys(addresses, funds), []
    for each in payers:
        for seq, payment in enumerate(each.signed):
            if seq < accounts[each.address][1] and (each.address, seq) not in skipped:
                expected[each.address] -= payment["amount"] + fee
                expected[payment["payee"]] += payment["amount"]
                continue
            if any(payment["id"] in entry["text"] for entry in report["discrepancies"]):
                expected[each.address] -= payment["amount"]
                expected[payment["payee"]] += payment["amount"]
            if payment["id"] in each.receipts:
                lost.append((each, seq, payment))
    check(
        expected == {address: balance for address, (balance, _) in accounts.items()},
        f"each of {sum(seq for _, seq in accounts.values())} payments has run once",
    )
    named = {entry["id"] for entry in report["left_out"]}
    check(
        all(payment["id"] in named for each, _, payment in lost if each in payers[:5]),
        "every payment whose receipt was handed in is in the state or in the report",
    )
    check(
        report["shards"][1]["doubt"]
        and all(net.urls_of(each.address) == net.urls["1"] for each, _, _ in lost),
        f"the report doubts the one shard that has lost {len(lost)} others",
    )
    last = str(report["shards"][1]["epoch"] + 1)
    check(
        any((row["shard"], row["epoch"]) == ("1", last) for row in rows["payments"]),
        "the last epoch has payments that no surviving cut had",
    )
    posted = collections.Counter()
    export = f"smt-node archive export postings ../archive --genesis-hash {net.hash}"
    table = until("the new shards have segments", lambda: net.ada.run(export), 1, despite=Failed)
    for row in csv.DictReader(io.StringIO(table)):
        posted[row["account"]] += int(row["amount"])
    check(
        all(posted[address] == expected[address] for address in addresses),
        "the postings since the founding add up to the balances",
    )

    def verify(each, id):
        (net.user.home / "old.receipt").write_bytes(bytes.fromhex(each.receipts[id]))
        return net.user.attempt(
            f"rm -f new.receipt; receipt=old.receipt; {command(RESTART, 'smt-node verify')}"
        )

    for each in payers:
        counted = [
            payment["id"]
            for seq, payment in enumerate(each.signed[: accounts[each.address][1]])
            if (each.address, seq) not in skipped
        ]
        for id in [id for id in counted if id in each.receipts][:: max(1, len(counted) // 3)] + [
            id for id in counted[-3:] if id in each.receipts
        ]:
            if (verified := verify(each, id)).returncode != 0:
                raise Failed(f"the receipt of a payment that counts is refused: {verified.stderr}")
    check(
        all(
            "the restart has lost it" in verify(each, payment["id"]).stderr
            for each, _, payment in lost[:5]
        ),
        "an old receipt verifies if and only if its payment counts",
    )
    old = Payer(net, keys[0], addresses)
    net.number, number = rows["payments"][0]["network"], net.number
    late, net.number = old.sign(accounts[old.address][1], new_id()), number
    check(not old.submit(late), "a new payment for the old network is refused")
    again = net.user.attempt(
        f"smt-node wallet send --key-file payer.key --to {payee} --amount 77 --id {rent} --json"
    )
    check(
        json.loads(again.stdout)["id"] == json.loads(sent.stdout)["id"]
        and net.account(payee) == accounts[payee],
        "a wallet does not repeat a payment of the old network",
    )
    outcomes = [pay_with_libraries(net, library_keys, id) for id in (old_id, new_id())]
    check(
        outcomes == [["too_old"] * 2, ["paid"] * 2],
        f"nor do the libraries, which make new ones: {outcomes}",
    )
    check(
        not any(
            each.submit(each.sign(accounts[each.address][1], each.signed[0]["request_id"]))
            for each in payers
        ),
        "replicas refuse an id that has paid on the old network",
    )
    check(
        all(each.submit(each.sign(accounts[each.address][1], new_id())) for each in payers),
        "all keys pay again, also those of the dead shard",
    )


def survivor(stack, _):
    net, key, payee = Aurora(stack), Key.make(), Key.make().address(PREFIX)
    net.ada.env["SMT_ARCHIVE"] = "archive"
    net.found(f"[accounts]\n{key.address(PREFIX)} = {10**9}\n", shards=1, replicas=4)
    del net.ada.env["SMT_ARCHIVE"]
    net.joe.kill()
    [url] = net.ada.nodes().values()
    with Connection([url], genesis=net.hash) as connection:
        paid = [Wallet(connection, key).pay(payee, amount, id=new_id()) for amount in (700, 77)]
    until(
        "the archive has both payments",
        lambda: launcher.metrics(url)["smt_archive_last_epoch"] > paid[-1].epoch,
    )
    with Connection([url], genesis=net.hash) as connection:
        lost_cursor = connection.incoming(payee).next(60).cursor
    [first_cursor] = launcher.call(url, "smt_getEpochs", {})["next"]
    net.ada.run(
        f"smt-node archive receipt archive {paid[1].id} --out 77.receipt --genesis-hash {net.hash}"
    )
    old_folder = net.joe.folder
    net.export(by=[net.joe])
    start = f"cd {old_folder}; {command(FOUNDING, 'run()')}; run --keys keys/joe-1.key --state state/joe-1"
    check("was exported" in net.joe.attempt(start).stderr, "an exported store does not run again")

    page = resized(RESTART, 1, 4)
    net.describe(page)
    net.choose_newest(net.refusal(page))
    summary = net.ada.run(f"{command(page, 'smt-node genesis build')}-receipt --from ../77.receipt")
    check(
        "has made 1 payment," in summary and "voided 1 seq" in summary,
        "an archive's receipt brings its payment back, past a lost seq",
    )
    net.build(page.replace("--from ../exports", f"--from ../exports {net.ada.home}/archive"))
    net.start(page, 1)
    check(net.account(payee) == (777, 0), "the archive brings both payments back")
    check_lost_epochs(net, key, payee, lost_cursor, first_cursor)

    # Joe calls the restart off.
    net.joe.kill()
    net.joe.folder = old_folder
    (old_folder / "state/joe-1/exported").unlink()
    net.joe.spawn([start])
    until(
        "the old replica runs",
        lambda: any(
            (launcher.call(url, "smt_nodeInfo") or {}).get("network", net.number) != net.number
            for url in net.joe.nodes().values()
        ),
    )


def check_lost_epochs(net, key, payee, lost_cursor, first_cursor):
    """A cursor of a lost epoch is undone, and all other lists have the recovered payments once."""
    with Connection([net.url], genesis=net.hash) as connection:
        paid = Wallet(connection, key).pay(payee, 5, wait="snapshotted")
        try:
            outcome = connection.incoming(payee, lost_cursor).next(60)
        except SmtError as error:
            outcome = error.kind
        check(outcome == "undone", "a cursor of a lost epoch is undone")
        stream = connection.incoming(payee)
        amounts = [stream.next(60).amount for _ in range(3)]
        check(amounts == [700, 77, 5], "a stream from the founding has every payment")
    rows = read_rows(net, [first_cursor])[0]["payments"]
    check([int(row["amount"]) for row in rows] == amounts, "so has an indexer")
    net.user.run("smt-node object logs registry --once")
    [url] = net.ada.nodes().values()
    until(
        "the archive has it", lambda: launcher.metrics(url)["smt_archive_last_epoch"] > paid.epoch
    )
    check(list(net.ada.home.glob("archive/root/*/*.lost")), "the lost segments are set aside")
    net.ada.run(f"smt-node archive verify ../archive --genesis-hash {net.hash}")
    lines = statement(net, "../archive", payee)["lines"]
    check([int(line["change"]) for line in lines] == amounts, "one statement covers both networks")


def statement(net, archive, address):
    """Makes an account's statement since the founding, and returns what an auditor verifies."""
    flags = f"--genesis-hash {net.hash} --from 2020-01-01"
    net.ada.run(f"smt-node archive statement {archive} {address} {flags} --out {address}")
    return net.ada.json(f"smt-node archive verify-statement {address} --account {address} {flags}")


def changes_in_each_language(net, address, after, count):
    """Returns the id, amount and cursor of the next changes, on which all libraries must agree."""
    with Connection([net.url], genesis=net.hash) as connection:
        stream = connection.changes(address, after)
        found = [stream.next(120) for _ in range(count)]
    python = "\n".join(f"{it.payment.id} {it.amount} {it.cursor}" for it in found)
    script = ["node", Path(__file__).with_name("changes.mjs")]
    for program in (script, [os.environ["SMT_TEST_CHANGES"]]):
        other = launcher.run(*program, net.url, net.hash, address, after, count)
        check(other == python, f"{Path(program[-1]).name} reads the same {count} changes as Python")
    return found


def fraud(stack, _):
    net = Aurora(stack)
    alice, thief = (key_in(shard).address(PREFIX) for shard in (1, 0))
    net.found(f"[accounts]\n{alice} = 50000\n", replicas=4)
    old_supply, loot = net.supply, net.root / "loot"
    shutil.copytree(net.ada.folder / "net", loot)
    for liar in net.operators[1:]:
        shutil.copytree(liar.folder / "keys", loot / "keys", dirs_exist_ok=True)
    seats = tomllib.loads((loot / "network.toml").read_text())["replica"]
    peers = [f"{seat['multiaddr']}/p2p/{seat['peer_id']}" for seat in seats if seat["shard"] == "0"]
    last = [seat for seat in seats if seat["shard"] == "1" and seat["operator"] != "ada"][-1]
    for state, url in getattr(net, last["operator"]).nodes().items():
        if url in net.urls["1"]:
            os.kill(int((state / "lock").read_text()), signal.SIGKILL)

    def has_forged():
        launcher.run(os.environ["SMT_TEST_FORGER"], loot, 1, 10**6, alice, thief, 32_000, *peers)
        return launcher.call(net.urls["0"][0], "smt_getAccount", {"address": thief})

    until("the thief has the money", has_forged)
    until(
        "the honest operator's replica raises the alarm",
        lambda: any("smt_channel_unmatched" in name for name in launcher.metrics(net.urls["1"][0])),
        pause=1,
    )
    net.export(by=[net.ada])
    page = resized(RESTART, 3, 4)
    net.describe(page)
    net.choose_newest(net.refusal(page))
    refusal = net.refusal(page)
    check(
        re.search(rf"-32000: {thief} has received \w+ from {alice}, .* forged", refusal)
        and f"{alice} =" not in refusal,
        "the build lists the forged credit, and does not propose its payer",
    )
    net.decide(f"adjustments = {{ {thief} = -32000 }}")
    check(f"{thief} by -32000" in net.build(page), "the build prints the adjustment")
    net.start(page, 3)
    check(
        (net.supply, net.account(alice), net.account(thief)) == (old_supply, (50000, 0), (0, 1)),
        "the new network has the old supply, and the named payer has lost nothing",
    )
    changes = changes_in_each_language(net, thief, "", 2)
    check(
        {(it.kind, it.amount) for it in changes} == {("received", 32000), ("adjusted", -32000)},
        "the thief's history has the adjustment",
    )
    check(
        "-32000 by a restart" in net.user.run(f"smt-node wallet history {thief}"),
        "so has the wallet",
    )
    url = next(url for url in net.ada.nodes().values() if url in net.urls["0"])
    until("the archive has begun", lambda: launcher.metrics(url)["smt_archive_last_epoch"] > 0)
    kinds = [line["kind"] for line in statement(net, "../archive", thief)["lines"]]
    check(kinds == ["received", "adjusted"], "so has its statement")


class Custodian:
    """Runs the commands of docs/build/exchanges.md."""

    PAGE = (ROOT / "docs/build/exchanges.md").read_text()

    def __init__(self, net, person):
        self.net, self.person, self.key = net, person, Key.make()
        (file := person.home / "cold.key").write_text(self.key.export())
        file.chmod(0o600)
        shutil.copy(ROOT / "sdk/examples/custodian/custodian.py", person.home)
        person.env["PYTHONPATH"] = str(ROOT / "sdk/python")
        self.hot = self.run(f"init {self.key.address(PREFIX)}")

    def attempt(self, words):
        function = re.search(r"^custodian\(\).*", self.PAGE, re.M)[0].replace(
            "python", sys.executable
        )
        return self.person.attempt(
            f"url={self.net.url} hash={self.net.hash}; {function}; custodian {words}"
        )

    def run(self, words):
        if (ran := self.attempt(words)).returncode != 0:
            raise Failed(f"custodian {words}: {ran.stderr}")
        return ran.stdout.strip()

    def refill(self, amount):
        line = f"{self.run(f'refill {amount}')} --key-file cold.key --out refill.hex"
        self.person.run(f"rm -f refill.hex; {line}; smt-node wallet submit refill.hex")


def planned(stack, _):
    net, rich, keys = Aurora(stack), Key.make(), [key_in(shard) for shard in (0, 1, 2)]
    section = RESTART.split("## A planned restart")[1].split("\n### ")[0]
    commands = 4 * section.count("\neach$ ") + section.count("\nada$ ")
    check(commands <= 17, f"four operators need {commands} commands")
    addresses, library_keys = [key.address(PREFIX) for key in keys], [Key.make(), Key.make()]
    funded = [rich, *keys, *library_keys]
    # Only Ada keeps an archive at first, and all stores are pruned.
    for operator in (net.ada, net.bob, net.eve, net.joe):
        operator.env["SMT_RETAIN_EPOCHS"] = "64"
    net.ada.env["SMT_ARCHIVE"], net.more = "state/ada-1/archive", "epoch_ms = 200\n"
    net.found("[accounts]\n" + "".join(f"{it.address(PREFIX)} = {10**9}\n" for it in funded), 1, 4)
    del net.ada.env["SMT_ARCHIVE"]

    def pay(payee, amount, payer=rich, **options):
        with Connection([net.url], genesis=net.hash) as connection:
            return Wallet(connection, payer).pay(payee, amount, timeout=120, **options)

    def under_traffic(step):
        """Runs `step` while each key pays, and then until their payments are refused."""
        payers = [Payer(net, key, addresses) for key in keys]
        for payer in payers:
            payer.signed = [None] * net.account(payer.address)[1]
            payer.start()
        result = step()
        for payer in payers:
            payer.stops.set()
            payer.join()
        receipts.update(item for payer in payers for item in payer.receipts.items())
        return result

    receipts, customers = {}, {}
    custodian = Custodian(net, net.user)
    pay(custodian.hot, 100_000)
    for name in (f"customer-{number}" for number in range(12)):
        customers[name] = custodian.run(f"address {name}")
        first = pay(customers[name], 50_000, id=(old_id := new_id()))
    [indexer] = launcher.call(net.url, "smt_getEpochs", {})["next"]
    with Connection([net.url], genesis=net.hash) as connection:
        asleep = connection.newest_cursor(addresses[0])
    library_id = new_id()
    check(pay_with_libraries(net, library_keys, library_id) == ["paid"] * 2, "the libraries pay")
    until(
        "the stores have pruned the first deposits",
        lambda: all(
            launcher.metrics(url)["smt_first_epoch"] > first.epoch + 1
            for url in net.bob.nodes().values()
        ),
        pause=1,
    )
    custodian.run("sync")
    check(custodian.run("balance customer-0") == "50000", "the custodian books pruned deposits")
    payee = Key.make().address(PREFIX)
    custodian.run(f"withdraw first customer-0 {payee} 700")
    recent, open_id = pay(payee, 1, id=(recent_id := new_id())), new_id()

    # The first restart splits the shard.
    page, net.more = resized(RESTART, 3, 4), ""
    net.describe(page)
    warning = net.bob.attempt(command(page, "smt-node restart")).stderr
    check("become unverifiable" in warning, "an operator without an archive is warned")
    wrong = net.bob.attempt(
        f"{command(page, 'smt-node restart')} --confirm 0000-0000-0000-0000-0000"
    )
    check(wrong.returncode == 1 and "differ" in wrong.stderr, "another plan is not confirmed")
    old_hash, old_supply = net.hash, net.supply
    confirm = under_traffic(lambda: net.end(page))
    with Connection([net.url], genesis=old_hash) as connection:
        refused = launcher.reply(net.url, "smt_submitTransaction", {"payment": recent.signed.hex()})
        check(refused["error"]["data"]["kind"] == "ended", "the old network says that it has ended")
        check(list(connection.history(payee)), "it still serves reads")
    net.hash, new_hash = old_hash, net.hash
    check(pay_with_libraries(net, library_keys, open_id) == ["ended"] * 2, "so do the libraries")
    (key_file := net.user.home / "rich.key").write_text(rich.export())
    key_file.chmod(0o600)
    sent = net.user.attempt(
        f"smt-node wallet send --key-file rich.key --to {payee} --amount 1 --json"
    )
    check(json.loads(sent.stdout)["kind"] == "ended", "and the wallet")
    read = net.user.attempt(f"smt-node wallet balance {payee}")
    check(read.returncode == 0 and "has ended" in read.stderr, "it warns of an old balance")
    net.hash = new_hash
    net.joe.run("mv state/joe-1 aside")
    check("only once" in net.joe.attempt(confirm).stderr, "a repeat grants no second first start")
    net.joe.run("mv aside state/joe-1")
    net.joe.run(confirm)
    for operator in (net.bob, net.eve, net.joe):
        operator.kill()
    [replica] = (net.ada.folder.parent / "state").glob("ada-*/lock")
    os.kill(int(replica.read_text()), signal.SIGKILL)
    until(
        "a follower says so too once its replicas are gone",
        lambda: (
            launcher.reply(net.url, "smt_submitTransaction", {"payment": recent.signed.hex()})[
                "error"
            ]["data"]["kind"]
            == "ended"
        ),
    )
    net.ada.kill()
    net.switch(page, 3)

    again = pay(payee, 1, id=recent_id, wait="credited")
    check(again.replayed and again.id == recent.id, "a paid id returns its old payment")
    check(pay(customers[name], 50_000, id=old_id).id == first.id, "also from the archive")
    alone = launcher.call(net.url, "smt_submitTransaction", {"payment": recent.signed.hex()})
    listed = launcher.call(net.url, "smt_submitTransactions", {"payments": [recent.signed.hex()]})
    check(
        alone["stage"] == "credited" and listed["outcomes"] == [{"result": alone}],
        "its old bytes get the same answer alone and in a list",
    )
    check(not (later := pay(payee, 2, id=open_id)).replayed, "an open id pays")
    (net.user.home / "later.receipt").write_bytes(later.receipt)
    stale = net.user.attempt("smt-node verify later.receipt --genesis ../ada/net/genesis.bin")
    check("new genesis hash" in stale.stderr, "the old genesis points to the restart")
    balance = net.account(net.faucet)
    check(pay_with_libraries(net, library_keys, library_id) == ["paid"] * 2, "the libraries repeat")
    check(net.account(net.faucet) == balance, "and pay nothing twice")
    custodian.run("sync")
    custodian.run("sweep")
    custodian.refill(20_000)

    # An exchange's own follower has no file of a founder.
    join = f"smt-node join {net.url} --genesis-hash {net.hash} --state own --follow 0"
    join += f" --archive own-archive --rpc {HOST}:0"
    net.user.run("mkdir own-archive; cp ../ada/net/genesis.bin own-archive")
    net.user.spawn([join])
    made = f"smt-node archive statement own-archive {addresses[0]} --from 2020-01-01"
    made += f" --genesis-hash {net.hash} --out own.statement"
    until("the follower's archive gives a statement", lambda: net.user.run(made), 2, despite=Failed)
    net.user.kill()

    # A payer's shard dies after it has paid.
    dead = next(urls for urls in net.urls.values() if urls != net.urls_of(net.faucet))
    payer = next(key for key in keys if net.urls_of(key.address(PREFIX)) == dead)
    lucky = next(name for name, address in customers.items() if net.urls_of(address) != dead)
    before = int(custodian.run(f"balance {lucky}"))
    pay(customers[lucky], 9, payer, wait="credited")
    states = [state for it in net.operators for state, url in it.nodes().items() if url in dead]
    pids = [int((state / "lock").read_text()) for state in states]
    for pid in pids:
        os.kill(pid, signal.SIGSTOP)
    custodian.attempt("--timeout 15 sync")
    check(int(custodian.run(f"balance {lucky}")) == before + 9, "a dead neighbour holds nothing up")
    for pid in pids:
        os.kill(pid, signal.SIGCONT)
    until("the shard is back", lambda: all(map(launcher.is_ready, dead)), pause=1)
    custodian.run(f"withdraw second customer-1 {payee} 800")

    # The second restart splits again, changes the fee, and Joe leaves.
    page = resized(RESTART, 9, 3).replace("../faucet", "../../faucet")
    net.operators, net.more = net.operators[:3], "epoch_ms = 2000\n"
    net.describe(page, "[limits]\nfee = 77\n")

    def shows_fee(preview):
        check(
            re.search(r"limits.fee changes from \d+ to 77", preview.stdout),
            "the trial prints the new fee",
        )

    under_traffic(lambda: net.end(page, shows_fee))
    net.switch(page, 9)
    check(net.supply == old_supply, "the supply is unchanged")
    pay(customers["customer-2"], 3)
    pay(addresses[1], 4, keys[0], wait="credited")
    for words in ("sync", f"withdraw second customer-1 {payee} 800", "sweep", "sync"):
        custodian.run(words)
    debts = 12 * 50_000 + 9 + 3 - 700 - 800
    check(custodian.run("reconcile").endswith(f"debts {debts}"), "the custodian's books balance")
    paid = 1 + 2 + 700 + 800
    until("the last withdrawal reaches its payee's shard", lambda: net.account(payee)[0] >= paid)
    check(net.account(payee)[0] == paid, "each withdrawal has paid once")

    rows = read_rows(net, [indexer])[0]
    ids = [row["id"] for row in rows["payments"]]
    check(
        len(ids) == len(set(ids)) and receipts.keys() <= set(ids),
        f"the indexer has each of {len(receipts)} final payments once",
    )
    own = [row for row in rows["payments"] if addresses[0] in (row["payer"], row["payee"])]
    changes = changes_in_each_language(net, addresses[0], asleep, len(own))
    balance = net.account(addresses[0])[0]
    check(
        10**9 + sum(it.amount for it in changes) == balance,
        "books that have slept equal the balance",
    )
    check(len({it.payment.network for it in changes}) == 3, "they span all three networks")
    [archive] = [
        state for state, url in net.ada.nodes().items() if url in net.urls_of(addresses[0])
    ]
    proven = statement(net, archive / "archive", addresses[0])
    check(
        (int(proven["closing"]["balance"]), len(proven["lines"])) == (balance, len(own)),
        "one statement covers everything",
    )

    (net.user.home / "old.receipt").write_bytes(first.receipt)
    with Connection([net.url], genesis=net.hash) as connection, contextlib.suppress(SmtError):
        check(not connection.verify_receipt(first.receipt), "the old keys prove nothing")
    net.user.run(f"receipt=old.receipt; {command(RESTART, 'smt-node verify')}")
    for operator in net.operators:
        operator.kill()
    verified = net.user.json("smt-node verify new.receipt")
    check(verified["id"] == first.id, "an exchanged receipt verifies offline")


def growth(stack, options):
    net = Aurora(stack)
    net.ada.run("smt-node zk setup --pool --circuits .")
    net.more = f'pool_key = "{next(net.ada.home.glob("transfer-*.key")).name}"\n'
    net.found()
    user, programs = net.user, launcher.program().parent.parent / "programs"

    def call(words, key="alice"):
        return user.run(f"smt-node object call {words} --from {key}")

    def publish(words, shard):
        out = user.run(
            f"smt-node object publish {programs}/{words} --from alice --yes --json --rpc {net.urls[shard][0]}"
        )
        return re.search(r"smttest1\w+", out)[0]

    def awaits(text, words):
        until(
            f"{words} shows {text}", lambda: re.search(text, call(words)), pause=0.5, despite=Failed
        )

    alice, bob = (
        user.json(f"smt-node wallet new --name {name}")["address"] for name in ("alice", "bob")
    )
    for name in ["alice"] * 6 + ["bob"]:
        user.run(f"smt-node wallet faucet {name}")
    user.run(
        f"smt-node wallet pool create {net.ada.home}/transfer-*.key --from alice --yes --rpc {net.urls['0'][0]}"
    )
    user.run("smt-node wallet shield --from alice --amount 100000")
    private = user.json("smt-node wallet balance --private alice")["balance"]
    gold, silver = (
        publish("token.wasm Gold 1000000", "0"),
        publish("token.wasm Silver 1000000", "1"),
    )
    exchange = publish(f"exchange.wasm {gold} {silver}", "2")
    call(f"{gold} transfer_and_call {exchange} 10000 reserve")
    call(f"{silver} transfer_and_call {exchange} 40000 reserve")
    awaits("10000.*40000", f"{exchange} reserves")
    paid = user.json(f"smt-node wallet send --from alice --to {bob} --amount 5 --wait snapshotted")[
        "id"
    ]
    user.run(f"smt-node wallet receipt {paid} --out old.receipt")
    table = launcher.call(net.urls["0"][0], "smt_nodeInfo")["object"]
    user.run(f"smt-node object fund {table} --gas-money 100000 --from alice --yes")
    call(f"{table} put old 1")
    tournament = publish("tournament.wasm", "1")
    call(f"{tournament} announce 1000 {int(time.time() + 25) * 1000}")
    user.run(f"smt-node wallet send --from bob --to {tournament} --amount 1000")
    prize = net.account(tournament)[0]

    def holdings(flags):
        return user.json(f"smt-node object show --from alice {flags}")

    old_gas = {shard: holdings(f"--rpc {net.urls[shard][0]}")["gas"] for shard in "12"}
    # This trade may still be on its way when the network ends.
    call(f"{gold} transfer_and_call {exchange} 1000 3600")
    old_supply = net.supply

    net.operators.append(net.joe)
    net.more, net.has_proofs = "", not options.no_proofs
    net.describe(RESTART)
    net.end(RESTART)
    check(net.supply == old_supply, "the supply is unchanged")
    # Joe joins only now, so he builds from Ada's exports.
    shutil.copytree(net.ada.folder / "exports", net.joe.home / "exports")
    net.joe.run(command(RESTART, "smt-node genesis build"))
    net.joe.run(re.search(r"\$ (for n in .* init .*)", RESTART)[1])
    net.switch(RESTART, 9)
    check([len(urls) for urls in net.urls.values()] == [4] * 9, "nine shards of four are ready")
    awaits("963626", f"{silver} balance {alice}")
    check(True, "the trade that was on its way has ended")
    # Alice's gas is in the first child of the old shard, so she may have to buy more.
    call(f"{silver} transfer_and_call {exchange} 3626 900 --yes")
    awaits(r'"10\d\d\d".*"40000"', f"{exchange} reserves")
    check(True, "the exchange trades between tokens in other shards")
    until("the tournament pays its prize", lambda: net.account(tournament)[0] < prize, pause=1)
    check(prize >= 1000, "a scheduled call of the old network has run")
    parent = "1" if launcher.call(net.url, "smt_nodeInfo")["shard"] == "2.0" else "2"
    afar = f"--shard {parent}.0 --rpc {net.url}"
    held, before = holdings(afar), net.account(alice)[0]
    check(
        int(held["gas"]["balance"]) == int(old_gas[parent]["balance"]) > 0,
        "a key's gas has moved to the first child of its shard",
    )
    check(
        held == holdings(f"--rpc {net.urls[parent + '.0'][0]}"),
        "the faucet's endpoint shows the same as a node of that shard",
    )
    refund = int(user.json(f"smt-node object release --gas --from alice --yes {afar}")["paid"])
    until("the key's gas is gone", lambda: holdings(afar)["gas"]["balance"] == "0", pause=0.5)
    until("the refund arrives", lambda: net.account(alice)[0] > before, pause=0.5)
    check(refund > 0, "the gas is released through the faucet's endpoint")
    check(
        user.json("smt-node wallet balance --private alice")["balance"] == private,
        "a private balance is unchanged",
    )
    user.run(
        f"smt-node wallet send --from alice --to $(smt-node wallet private-address bob) --amount 50000"
    )
    user.run("smt-node wallet unshield --from bob --to bob --amount 1000")
    check(True, "an old note pays in private, and its money leaves the pool")
    user.run(f"smt-node object fund {table} --units 2 --gas-money 100000 --from alice --yes")
    call(f"{table} put new 2")
    check(
        [call(f"{table} get {key}").strip('"') for key in ("old", "new")] == ["1", "2"],
        "the table of a split shard stays at its address",
    )
    check(
        publish("counter.wasm", "1.0") not in (gold, silver, exchange, tournament),
        "a new object gets a new address",
    )
    check(
        "proven it anew" in user.run(f"receipt=old.receipt; {command(RESTART, 'smt-node verify')}"),
        "an old receipt verifies",
    )
    if net.has_proofs:
        line = f"smt-node light fetch --out proof.bin && smt-node light verify proof.bin"
        print(
            " ",
            until(
                "a proof",
                lambda: user.attempt(line).returncode == 0 and user.run(line),
                pause=15,
                seconds=1800,
            ).replace("\n", "\n  "),
        )
        check(True, "the new network is proven with its new key")

    for operator in net.operators:
        operator.kill()
    words = command(RESTART, "smt-node dev").split()[2:]
    with launcher.Dev(*words, cwd=net.ada.folder) as copy:
        balance = launcher.call(
            copy.urls[0],
            "smt_getAccount",
            {"address": address_text(address_bytes(net.faucet, PREFIX), "smtdev")},
        )
        check(int(balance["balance"]) > SUPPLY // 2, "a development copy has the old balances")


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    tests = {test.__name__: test for test in (disks, survivor, fraud, planned, growth)}
    parser.add_argument("tests", nargs="*", metavar="|".join(tests))
    parser.add_argument("--no-proofs", action="store_true")
    options = parser.parse_args()
    if unknown := set(options.tests) - set(tests):
        parser.error(f"there is no test {', '.join(unknown)}")
    launcher.exit_on_signals()
    for test in map(tests.get, options.tests or tests):
        with contextlib.ExitStack() as stack:
            test(stack, options)
        print(f"test restart {test.__name__} ... ok", flush=True)


if __name__ == "__main__":
    sys.exit(main())
