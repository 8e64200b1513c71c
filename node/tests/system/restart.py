"""Restarts networks of real processes with the commands of the book. Each operator has a folder and
ports of their own.

  scripts/test restart disks     three shards of three under load lose two disks of one shard
  scripts/test restart survivor  one old store and an archive are all that is left of a shard
  scripts/test restart fraud     three of four operators forge a credit
  scripts/test restart growth    three shards of three become nine of four, with objects, private
                                 notes and new keys for proofs

Without an argument it runs all. `scripts/test circuits` includes the last. With
`growth --no-proofs` it leaves out the keys and the proof, which take most of the time.
"""

import argparse
import contextlib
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
from pathlib import Path

from smt_client import Connection, Key, SharedObject, SmtError, Wallet, new_id, t
from smt_client.key import address_bytes, address_text
from smt_client.payment import Record, Terms
from smt_client.request import id_at, parse_id

from . import launcher
from .launcher import HOST, ROOT, Failed, until

FOUNDING, RESTART = (
    (ROOT / f"docs/operate/{page}.md").read_text() for page in ("found-a-testnet", "restart")
)
PREFIX, SUPPLY = "smttest", 10**12


def check(is_true, what):
    if not is_true:
        raise Failed(what)
    print(f"  ok: {what}", flush=True)


def resized(page, shards, replicas):
    """A page for a network of another size."""
    page = page if replicas == 4 else page.replace(', "joe.operator"', "")
    page = re.sub(r"(--replicas|replicas =) 4", rf"\1 {replicas}", page)
    page = page.replace("n in 1 2 3;", "n in $(seq 3);")
    return re.sub(r"(--seats|shards =|seq) \d+", rf"\1 {shards}", page)


def command(page, start):
    return re.search(rf"^\w+\$ ({re.escape(start)}.*)", page, re.M)[1]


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
        files = self.folder.glob("state/[0-9]*/admin.toml")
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
        self.faucet = re.search(r"smttest1\w+", self.ada.run(command(page, "smt-node faucet new")))[
            0
        ]
        self.describe(page, accounts)
        self.build(page)
        self.start(page, shards)

    def describe(self, page, tail=""):
        for operator in self.operators:
            operator.run(command(page, "smt-node genesis operator"))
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

    def start(self, page, shards):
        for operator in self.operators:
            lines = [command(page, "run()"), re.search(r"\$ (for n in .* do run .*)", page)[1]]
            faucet = command(page, "run --faucet-key")
            lines += (
                [faucet if self.has_proofs else faucet.replace(" --circuits proving-keys", "")]
                if operator is self.ada
                else []
            )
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
        self.urls = {}
        for url in urls:
            info = launcher.call(url, "smt_nodeInfo")
            self.urls.setdefault(info["shard"], []).append(url)
        self.number = info["network"]
        self.user.run(
            f"url={self.url} hash={self.hash}; {command(RESTART, 'smt-node network add')}"
        )

    def export(self, by=None):
        """Step 1 of the book, and the move to the new folder. `by` are those who have stores."""
        for operator in self.operators:
            operator.kill()
        for operator in by or self.operators:
            operator.run(command(RESTART, "smt-node genesis export"))
        self.operators = [self.ada, self.bob, self.eve, self.joe]
        self.share("exports/*")
        for operator in self.operators:
            operator.folder = Path(operator.run(f"{command(RESTART, 'mkdir')}; pwd"))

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
    script = ["node", "--experimental-websocket", Path(__file__).with_suffix(".mjs")]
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
    # The new network inherits an id that is dated ahead, but not its payment.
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
    shutil.copy(net.ada.folder / "net/restart.json", net.user.home)
    print(
        "  the report has",
        {name: len(value) for name, value in report.items() if isinstance(value, list)},
    )
    accounts = {address: net.account(address) for address in addresses}
    skipped = {
        (gap["payer"], seq)
        for gap in report["skipped"]
        for seq in range(gap["first"], gap["last"] + 1)
    }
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
    check(report["payments"], "the last cut has brought back payments that no surviving cut had")

    def verify(each, id):
        (net.user.home / "old.receipt").write_bytes(bytes.fromhex(each.receipts[id]))
        return net.user.attempt(
            f"receipt=old.receipt; {command(RESTART, 'smt-node receipt verify')}"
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
    check(not payers[0].submit(payers[0].signed[-2]), "a payment of the old network is refused")
    again = net.user.attempt(
        f"smt-node wallet send --key-file payer.key --to {payee} --amount 77 --id {rent} --json"
    )
    check(
        (again.returncode, json.loads(again.stdout)["kind"]) == (3, "too_old")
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
    start = (
        f"cd {old_folder}; {command(FOUNDING, 'run()')}; run --keys keys/joe-1.key --state state/1"
    )
    check("was exported" in net.joe.attempt(start).stderr, "an exported store does not run again")

    page = resized(RESTART, 1, 4)
    net.describe(page)
    net.choose_newest(net.refusal(page))
    net.ada.run(f"{command(page, 'smt-node genesis build')}-receipt --from ../77.receipt")
    report = json.loads((net.ada.folder / "net-receipt/restart.json").read_text())
    check(
        [made["id"] for made in report["payments"]] == [paid[1].id] and report["skipped"],
        "an archive's receipt brings its payment back, past a lost seq",
    )
    net.build(page.replace("--from ../exports", f"--from ../exports {net.ada.home}/archive"))
    net.ada.env["SMT_ARCHIVE"] = "archive"
    net.start(page, 1)
    del net.ada.env["SMT_ARCHIVE"]
    check(net.account(payee) == (777, 0), "the archive brings both payments back")
    check_nothing_is_skipped(net, key, payee, lost_cursor, first_cursor)

    # Joe calls the restart off.
    net.joe.kill()
    (old_folder / "state/1/exported").unlink()
    net.joe.spawn([start])
    [url] = net.joe.nodes().values()
    until(
        "the old replica runs",
        lambda: (launcher.call(url, "smt_nodeInfo") or {}).get("network", net.number) != net.number,
    )


def check_nothing_is_skipped(net, key, payee, lost_cursor, first_cursor):
    """After a restart, each list that would reach into the old network says so."""

    def kind_of(read):
        try:
            return read()
        except SmtError as error:
            return error.kind

    with Connection([net.url], genesis=net.hash) as connection:
        paid = Wallet(connection, key).pay(payee, 5, wait="credited")
        kinds = [
            kind_of(lambda: connection.incoming(payee, lost_cursor).next(60)),
            kind_of(lambda: connection.incoming(payee).next(60)),
            kind_of(lambda: list(connection.history(payee))),
            kind_of(lambda: connection.call("smt_getEpochs", {"cursor": first_cursor})),
            kind_of(lambda: connection.call("smt_getEpochs", {})),
        ]
        check(kinds == ["undone", *["pruned"] * 4], f"old cursors and whole lists fail: {kinds}")
        arrived = connection.incoming(payee, "oldest").next(60)
        check(arrived.id == paid.id and arrived.cursor > lost_cursor, "a part can be accepted")
    net.user.run("smt-node object logs registry --once")
    [url] = net.ada.nodes().values()
    until(
        "the archive has it", lambda: launcher.metrics(url)["smt_archive_last_epoch"] > paid.epoch
    )
    pinned = f"--genesis-hash {net.hash}"
    make = f"smt-node archive statement archive {payee} {pinned} --out statement"
    verify = f"smt-node archive verify-statement statement {pinned}"
    check("777 at the network's restart" in net.ada.run(make), "a statement names the restart")
    for line in (f"{make}-2", verify, f"smt-node archive export payments archive {pinned}"):
        refused = net.ada.attempt(f"{line} --from 2020-01-01")
        check(
            refused.returncode == 1 and "restart" in refused.stderr,
            "a date before the restart is refused",
        )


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
        (net.supply, net.account(alice), net.account(thief)) == (old_supply, (50000, 0), (0, 0)),
        "the new network has the old supply, and the named payer has lost nothing",
    )


def growth(stack, options):
    net = Aurora(stack)
    net.ada.run("smt-node wallet pool make-key --out .")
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
    private = user.json("smt-node wallet private balance alice")["balance"]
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
    user.run(f"smt-node object fund {table} --gas 100000 --from alice --yes")
    call(f"{table} put old 1")
    tournament = publish("tournament.wasm", "1")
    call(f"{tournament} announce 1000 {int(time.time() + 25) * 1000}")
    user.run(f"smt-node wallet send --from bob --to {tournament} --amount 1000")
    prize = net.account(tournament)[0]

    def holdings(flags):
        return user.json(f"smt-node object show --from alice {flags}")

    old_gas = {shard: holdings(f"--rpc {net.urls[shard][0]}")["gas"] for shard in "12"}
    # This trade is still on its way when the network stops.
    call(f"{gold} transfer_and_call {exchange} 1000 3600")
    old_supply = net.supply

    net.export()
    net.more, net.has_proofs = "", not options.no_proofs
    net.describe(RESTART)
    net.build(RESTART)
    check(net.supply == old_supply, "the supply is unchanged")
    net.start(RESTART, 9)
    check([len(urls) for urls in net.urls.values()] == [4] * 9, "nine shards of four are ready")
    awaits("963626", f"{silver} balance {alice}")
    check(True, "the trade that was on its way has ended")
    call(f"{silver} transfer_and_call {exchange} 3626 900")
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
        user.json("smt-node wallet private balance alice")["balance"] == private,
        "a private balance is unchanged",
    )
    user.run(
        f"smt-node wallet send --from alice --to $(smt-node wallet private address bob) --amount 50000"
    )
    user.run("smt-node wallet unshield --from bob --to bob --amount 1000")
    check(True, "an old note pays in private, and its money leaves the pool")
    user.run(f"smt-node object fund {table} --units 2 --gas 100000 --from alice --yes")
    call(f"{table} put new 2")
    check(
        [call(f"{table} get {key}").strip('"') for key in ("old", "new")] == ["1", "2"],
        "the table of a split shard stays at its address",
    )
    check(
        publish("counter.wasm", "1.0") not in (gold, silver, exchange, tournament),
        "a new object gets a new address",
    )
    shutil.copy(net.ada.folder / "net/restart.json", user.home)
    check(
        "still counts"
        in user.run(f"receipt=old.receipt; {command(RESTART, 'smt-node receipt verify')}"),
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
    with launcher.Dev(*words, cwd=net.ada.home) as copy:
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
    tests = {test.__name__: test for test in (disks, survivor, fraud, growth)}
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
