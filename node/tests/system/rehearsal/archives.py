"""Audits the archives, whose nodes have been killed, cut off and stopped during the run."""

import json

from ..launcher import until
from . import plan
from .actor import same


def verdicts(net, customers):
    ada, joe = net.operators[0], net.archivist.machine
    for node in [*net.seats_of(ada), net.archivist]:
        _wait_until_complete(node)

    def archive(operator, command):
        return operator.run(f"smt-node archive {command} --genesis-hash {net.genesis}")

    def payments(operator, flags=""):
        lines = archive(operator, f"export payments archive --format jsonl {flags}")
        return [row for row in map(json.loads, lines.splitlines()) if row["kind"] == "signed"]

    yield same(
        "each archive verifies from the first epoch on",
        len(plan.SHARDS) + 1,
        sum(archive(each, "verify archive").count("verified epochs 1 to") for each in (ada, joe)),
        "archives",
    )
    rows = payments(ada)
    yield same(
        "the archives have each payment of the wallets once",
        sorted(payment.id for payment in customers.payments),
        sorted(row["id"] for row in rows if row["payer"] in customers.addresses),
        "payments",
    )
    yield same(
        "the archive that was down for longer than the retention has the same payments",
        [row for row in rows if row["shard"] == str(plan.ARCHIVED_SHARD)],
        payments(joe, f"--shard {plan.ARCHIVED_SHARD}"),
        "payments",
    )
    archive(joe, f"statement archive {customers.addresses[plan.ARCHIVED_SHARD]} --out statement")
    yield same(
        "its statement of a wallet ends with the wallet's balance",
        customers.balances[plan.ARCHIVED_SHARD],
        int(json.loads(archive(joe, "verify-statement statement --json"))["closing"]["balance"]),
        "base units",
    )


def _wait_until_complete(node):
    newest = node.metric("smt_epoch")
    until(
        f"the archive of node {node.name} has all epochs",
        lambda: (
            node.metric("smt_archive_last_epoch") >= newest
            and node.metric("smt_archive_missing_epochs") == 0
        ),
        1,
    )
