"""An id pays at most once, in a shard of four processes that remember only 100 ids.

  scripts/test ids

Forgotten ids never pay again, and the documented way out of `too_old` is safe. Then the example
sdk/examples/plain/pay.py, which uses none of our code, pays 200 orders while it and a replica are
killed at random. In a second shard, a replica that has fetched the state learns the skipped ids.
"""

import contextlib
import csv
import random
import sqlite3
import sys
import tempfile
import time
from collections import Counter
from pathlib import Path

from smt_client import Connection, Key, Payout, SmtError, Wallet, new_id
from smt_client.key import address_bytes
from smt_client.payment import Record, Terms
from smt_client.request import id_at, parse_id

from . import launcher
from .launcher import HOST, ROOT, Failed, check, until

PREFIX, FUNDS, SEATS, RETAINED, ORDERS = "smtdev", 10**6, range(4), 100, 200
#: The client pays at most so many orders between two kills.
ORDERS_BETWEEN_KILLS_MAX = 5


class Net:
    """One shard of four replicas, of which the first keeps an archive. `key` has the money.

    With `prunes`, epochs are short and soon pruned, and all replicas keep an archive.
    """

    def __init__(self, stack, prunes=False):
        self.prunes = prunes
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.key, self.nodes = Key.make(), {}
        self.payer, ports = self.key.address(PREFIX), launcher.reserve_ports(2 * len(SEATS))
        self.urls = [f"http://{HOST}:{port}" for port in ports[1::2]]
        self.smt(
            f"genesis --out net --shards 1 --replicas {len(SEATS)} --seed 1 --base-port {ports[0]} "
            f"--epoch-ms {100 if prunes else 500} --account {self.payer}={FUNDS}"
        )
        stack.callback(lambda: launcher.kill(*self.nodes.values()))
        for seat in SEATS:
            self.smt(f"init --first-start --state state{seat}")
            self.start(seat)
        launcher.wait_until_ready(*self.urls)
        connection = stack.enter_context(Connection(self.urls))
        self.network, self.wallet = connection.network(), Wallet(connection, self.key)

    def smt(self, line):
        return launcher.smt(*line.split(), cwd=self.folder)

    def start(self, seat):
        keys = sorted(self.folder.glob("net/keys/*"))[seat]
        line = (
            f"run --genesis net/genesis.bin --address-book net/network.toml --keys {keys} "
            f"--state state{seat} --retain-ids {RETAINED}"
        )
        if self.prunes:
            line += f" --retain-epochs 64 --archive archive{seat}"
        elif seat == 0:
            line += " --archive archive"
        log = self.folder / f"{seat}.log"
        self.nodes[seat] = launcher.start(*line.split(), cwd=self.folder, log=log)

    def states(self, id):
        """Returns what the endpoints report about an id."""
        params = {"address": self.payer, "ids": [id]}
        replies = [launcher.call(url, "smt_getRequests", params) for url in self.urls]
        return {reply and reply["requests"][0]["state"] for reply in replies}

    def metric(self, seat, name):
        values = launcher.metrics(self.urls[seat]).items()
        return sum(value for key, value in values if key.partition("{")[0] == name)

    def sign(self, seq, payee, id):
        terms = Terms(address_bytes(payee, PREFIX), 1, b"")
        record = Record(self.network.number, self.key.public_key, seq, terms, parse_id(id))
        return (record.encode() + self.key.sign(record.id)).hex()

    def errors(self, payment):
        """Submits a payment to every replica, and returns the kinds of their errors."""
        params = {"payment": payment, "wait": "final"}
        replies = [launcher.reply(url, "smt_submitTransaction", params) for url in self.urls]
        return {reply["error"]["data"]["kind"] if "error" in reply else None for reply in replies}

    def wait_for_seq(self, seq):
        """Waits until all replicas have applied the payments below `seq`."""
        params = {"address": self.payer}
        for url in self.urls:
            until(
                f"{url} reaches seq {seq}",
                lambda: int(launcher.call(url, "smt_getAccount", params)["next_seq"]) >= seq,
                despite=TypeError,
            )

    def exported(self, last):
        """Returns the archive's verified payments, once they reach the payment `last`."""

        def rows():
            table = self.smt(f"archive export payments archive --genesis-hash {self.network.hash}")
            return last.id in table and list(csv.DictReader(table.splitlines()))

        return until("the archive reaches the last payment", rows, 1, despite=Failed)


def forgotten_ids_never_pay_again(net):
    # Replicas forget an id only once it is a minute old.
    past, payee = time.time() - 3600, Key.make().address(PREFIX)
    never_paid, *ids = (id_at(past + at) for at in range(2 * RETAINED))
    payouts = [Payout(payee=payee, amount=1, id=id) for id in ids]
    check([paid.request_id for paid in net.wallet.pay_many(payouts)] == ids, "old ids pay once")
    until("replicas forget the first id", lambda: net.states(ids[0]) == {"too_old"}, 0.5)

    again = Counter(
        (result.kind, result.final) if isinstance(result, SmtError) else result.replayed
        for result in net.wallet.pay_many(payouts)
    )
    check(again.keys() == {("too_old", False), True}, f"a repeat signs nothing: {again}")
    check(net.errors(net.sign(len(ids), payee, ids[0])) == {"too_old"}, "replicas refuse an old id")
    fresh = net.wallet.pay(payee, 1, id=new_id(), timeout=10)
    check(fresh.seq == len(ids), "a new id pays at once")

    # An endpoint can call any id too old, while it holds copies that were signed at several seqs.
    slandered = new_id()
    for id in (ids[0], never_paid, slandered):
        revocation = net.wallet.revoke(id)
        net.wait_for_seq(revocation.seq + 1)
        errors = [net.errors(net.sign(revocation.seq + ahead, payee, id)) for ahead in (0, 1)]
        check(
            revocation.state == "revoked" and all(None not in kinds for kinds in errors),
            f"after a revocation, held copies are refused: {errors}",
        )
    paid = Counter(row["request_id"] for row in net.exported(revocation) if row["payee"] == payee)
    check(
        paid == Counter([*ids, fresh.request_id]), "the archive's export shows which ids have paid"
    )


def a_plain_client_pays_exactly_once(net):
    orders = [(Key.make().address(PREFIX), random.randint(1, 1000)) for _ in range(ORDERS)]
    books = sqlite3.connect(net.folder / "orders.db", timeout=60)
    with books:
        books.execute("CREATE TABLE orders (payee, amount, id, receipt)")
        books.executemany("INSERT INTO orders VALUES (?, ?, NULL, NULL)", orders)
    (net.folder / "key").write_text(net.key.export())
    balance, kills = net.wallet.balance(), Counter()
    command = [sys.executable, ROOT / "sdk/examples/plain/pay.py", "orders.db", "key"]

    def paid_orders():
        return books.execute("SELECT count(receipt) FROM orders").fetchone()[0]

    def wait_for_orders(client):
        goal = paid_orders() + random.randint(1, ORDERS_BETWEEN_KILLS_MAX)
        until("the client pays", lambda: paid_orders() >= goal or client.poll() is not None, 0.01)
        time.sleep(random.uniform(0, 0.03))

    while paid_orders() < ORDERS:
        urls, log = random.sample(net.urls, len(SEATS)), net.folder / "client.log"
        with launcher.Process(*command, net.network.number, *urls, cwd=net.folder, log=log) as run:
            wait_for_orders(run)
            # The shard tolerates one fault, so all four must be ready before the next.
            if all(map(launcher.is_ready, net.urls)):
                launcher.kill(net.nodes[seat := net.urls.index(urls[0])])
                net.start(seat)
                kills["replica"] += 1
            wait_for_orders(run)
            if run.poll():
                raise Failed(f"the client has failed: {log.read_text()[-2000:]}")
            kills["client"] += run.poll() is None
    check(min(kills["client"], kills["replica"]) > 0, f"the client finishes after kills: {kills}")
    rows = books.execute("SELECT payee, amount, id, receipt FROM orders").fetchall()
    proven = [net.network.verify_receipt(receipt) for *_, receipt in rows]
    check(
        [(paid.payee, paid.amount, paid.request_id) for paid in proven]
        == [row[:3] for row in rows],
        "each order has its receipt",
    )
    launcher.wait_until_ready(*net.urls)
    exported = net.exported(net.wallet.cancel(new_id()))
    paid = Counter((row["payee"], int(row["amount"])) for row in exported)
    check(
        all(paid[order] == 1 for order in orders)
        and net.wallet.balance() == balance - sum(amount for _, amount in orders),
        f"each of {ORDERS} orders is paid exactly once",
    )


def a_fetched_state_makes_no_id_too_old(net):
    order, payee = new_id(), Key.make().address(PREFIX)
    launcher.kill(net.nodes[3])
    missed = net.wallet.pay(payee, 1, id=new_id(), timeout=60)
    goal = net.metric(0, "smt_epoch") + 250
    until("the others prune the missed cuts", lambda: net.metric(0, "smt_epoch") > goal, 1)
    net.start(3)
    until("it fetches the state", lambda: net.metric(3, "smt_states_fetched_total") > 0, 0.5)
    # While three others are up, an endpoint takes their word that an id is unused.
    launcher.kill(net.nodes[2])
    until("it takes the open order again", lambda: net.states(order) == {"unused", None}, 0.5)
    check(net.wallet.pay(payee, 2, id=order, timeout=60).seq == 1, "the order pays with its vote")
    net.start(2)
    launcher.wait_until_ready(*net.urls)
    net.wait_for_seq(2)
    errors = net.errors(net.sign(2, payee, missed.request_id))
    check(errors == {"id_used"}, f"all four know the id that it has missed: {errors}")


def main():
    launcher.exit_on_signals()
    for prunes, tests in (
        (False, (forgotten_ids_never_pay_again, a_plain_client_pays_exactly_once)),
        (True, (a_fetched_state_makes_no_id_too_old,)),
    ):
        with contextlib.ExitStack() as stack:
            net = Net(stack, prunes)
            for test in tests:
                test(net)
                print(f"test ids {test.__name__} ... ok", flush=True)


if __name__ == "__main__":
    sys.exit(main() if len(sys.argv) == 1 else __doc__)
