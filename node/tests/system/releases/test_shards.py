"""This commit continues with what record_shards.py has recorded of each release. The tests share
one network, and run in this order.

If one of them fails, mend the code. A recording never changes.
"""

import contextlib
import json
import shutil
import socket

import cbor2
import pytest
from smt_client import Connection, Key, Payout, Wallet, verdict
from smt_client.key import address_bytes
from smt_client.network import Network

from ..launcher import LONG_SECONDS, eventually, until
from . import breaks, browser, calls, programs
from .record_shards import TABLES, seats
from .recording import assert_includes

REPLICAS = seats(0) + seats(1) + seats(2)
GENESIS = "--genesis net/genesis.bin"


def connect(home):
    return Connection(home.url("0-1").replace("http", "ws"), genesis=home.facts["genesis"])


def account(home, name):
    found = home.call("0-1", "smt_getAccount", address=home.facts[name])
    return int(found["balance"]), int(found["next_seq"])


def test_every_replica_answers_as_it_did(shards):
    shards.check_calls()


def test_commands_answer_as_they_did(shards):
    shards.check_commands()


def test_stores_pass_their_check_whether_stopped_or_crashed(shards):
    for name in [*REPLICAS, "follower"]:
        shards.run(f"db check --state stopped/{name} {GENESIS}")


def test_a_store_can_be_pruned(shards):
    shards.run(f"db prune --state stopped/2-3 {GENESIS} --retain-epochs 64")
    shards.run(f"db check --state stopped/2-3 {GENESIS}")


def test_a_payment_with_half_of_its_votes_happens_once(shards):
    (open_id,) = shards.ask(f"wallet open {shards.facts['stuck']}")["requests"]
    paid = shards.ask(f"{shards.facts['stuck_line']} --wait credited --timeout 100")
    assert paid["request_id"] == open_id["request_id"]
    eventually(lambda: assert_includes(account(shards, "stuck"), (1_000_000 - 2 - 23, 2), "stuck"))


def test_a_credit_on_its_way_arrives(shards):
    def has_arrived():
        entries = shards.call("2-0", "smt_getAccountHistory", address=shards.facts["idle"])[
            "entries"
        ]
        late = [it for it in entries if it["counterparty"] == shards.facts["late"]]
        assert [(it["amount"], it["stage"]) for it in late] == [("23", "credited")]

    eventually(has_arrived)


def test_a_void_seq_is_listed(shards):
    void = shards.facts["void"]
    for name in seats(2):
        listed = shards.call(name, "smt_getEpochs", shard="2", epoch=void["epoch"])["voids"]
        assert_includes(listed[0], void, name)


def test_a_scheduled_call_pays(shards):
    eventually(lambda: assert_includes(account(shards, "late"), (1_000_000 - 26 + 100, 2), "late"))


def test_request_ids_are_remembered(shards):
    facts, before = shards.facts, account(shards, "payer")
    payouts = [Payout(payee=to, amount=amount, id=id) for to, amount, id, _ in facts["payroll"]]
    with connect(shards) as connection:
        wallet = Wallet(connection, Key((shards / "payer.key").read_text()))
        assert [paid.id for paid in wallet.pay_many(payouts)] == [it[3] for it in facts["payroll"]]
    for name in seats(0):
        ids = [facts["cancelled"], facts["revoked"]]
        found = shards.call(name, "smt_getRequests", address=facts["payer"], ids=ids)["requests"]
        assert [request["state"] for request in found] == ["cancelled", "revoked"]
    assert account(shards, "payer") == before


def test_a_cursor_continues(shards):
    facts = shards.facts
    with connect(shards) as connection, connection.incoming(facts["shop"], facts["cursor"]) as it:
        assert it.next(timeout=LONG_SECONDS).id == facts["after_cursor"]


@pytest.mark.parametrize(
    ("name", "outcome"), [("answered", cbor2.dumps(7)), ("refused", "too_long"), ("expired", None)]
)
def test_a_verdict_verifies_and_is_given_again(shards, name, outcome):
    call, key = shards.facts["verdicts"][name], Key((shards / "payer.key").read_text())
    again = shards.call("0-1", "smt_getVerdict", operation=call["operation"])["verdict"]
    network = Network(shards.facts["genesis"], (shards / "net/genesis.bin").read_bytes())
    place = address_bytes(shards.facts["kiosk"], "smtdev"), key.public_key
    old, new = (
        verdict.verify(network, bytes.fromhex(it), *place, *calls.lane_and_expiry(call["id"]))
        for it in [call["verdict"], again]
    )
    assert old == new
    assert (old and old.outcome) == outcome


def test_open_ids_of_commands_continue(shards):
    facts, before = shards.facts, account(shards, "alice")
    assert_includes(shards.ask("wallet open alice"), facts["open"], "open")
    answers = {kind: shards.ask(line) for kind, line in facts["unanswered"].items()}
    opened = facts["open"]["requests"] + facts["open"]["private"]
    assert {it["request_id"] for it in answers.values()} == {it["request_id"] for it in opened}
    assert answers["call"]["answer"] == 107
    assert shards.ask(f"object call {facts['kiosk']} total --confirmed")["answer"] == 107
    assert account(shards, "alice") == before
    assert shards.ask("wallet balance --private carol")["balance"] == "250"
    assert_includes(shards.ask("wallet open alice"), {"requests": [], "private": []}, "open")


def test_a_private_transfer_that_was_never_sent_is_listed_and_has_not_paid(shards):
    before = shards.ask("wallet balance --private bob")["balance"]
    (listed,) = shards.ask("wallet open bob")["private"]
    assert (listed["request_id"], listed["amount"]) == (shards.facts["unsent"], "300")
    assert "not paid" in shards.run("wallet open bob --finish")
    assert shards.ask("wallet open bob")["private"] == []
    assert shards.ask("wallet balance --private bob")["balance"] == before


def test_a_browser_continues_with_its_wallet_keys_pin_and_open_ids(shards):
    browser.run(shards, "check")


def test_object_dev_continues_its_object_with_the_wallets_key(shards, release):
    programs.make_project(shards, breaks.patched(release, shards / "programs") / "kiosk.rs")
    (shards / "kiosk/target").mkdir(exist_ok=True)
    shutil.copy(shards / "smt-object.json", shards / "kiosk/target")
    developing = shards.spawn("object-dev", "object dev kiosk --network net --port 0 --yes")
    until(
        "it runs",
        lambda: "Save a source" in developing.log.read_text() or developing.poll(),
        1,
        600,
    )
    developing.check_running()
    shards.kill("object-dev")
    draft = shards.facts["draft"]
    assert draft in developing.log.read_text()
    shards.run(f"object call {draft} admit {shards.facts['bob']}")
    assert shards.ask(f"object call {draft} add 1")["answer"] == 42


def test_the_archive_continues_and_verifies(shards):
    pinned = f"archive --genesis-hash {shards.facts['genesis']}"

    def has_grown():
        assert " to 2020-" not in shards.run(f"archive verify {pinned}")

    eventually(has_grown)
    for table in TABLES:
        printed = shards.run(f"archive export {table} {pinned} --shard 0 --format jsonl")
        now, then = (
            [json.loads(row) for row in text.splitlines()]
            for text in [printed, (shards / f"{table}.jsonl").read_text()]
        )
        assert then
        assert_includes(now[: len(then)], then, table)


def test_a_follower_calls_the_peers_that_it_remembers(shards):
    """They have moved, so this test listens where one of them was."""
    line = "run --genesis state/follower/genesis.bin --state state/follower --follow 0"
    with until("the port is free", lambda: listen(shards.facts["host"], 19402)) as peer:
        peer.settimeout(LONG_SECONDS)
        shards.spawn("follower", f"{line} --disk-reserve-mib 64 --rpc {shards.host}:19441")
        peer.accept()[0].close()
    shards.kill("follower")


def listen(host, port):
    with contextlib.suppress(OSError):
        return socket.create_server((host, port))


def test_a_follower_and_a_snapshot_catch_up(shards):
    shards.run(f"db import snapshot {GENESIS} --state state/imported --follow 0")
    for port, name in [(19440, "follower"), (19442, "imported")]:
        shards.configure(name, "net", port, follow="0")
    shards.start("follower", "imported")
    for name in ["follower", "imported"]:
        found = shards.call(name, "smt_getAccount", address=shards.facts["payer"])
        assert (int(found["balance"]), int(found["next_seq"])) == account(shards, "payer")
    shards.kill("follower", "imported")


def test_one_more_approval_completes_each_change(shards):
    shards.configure("spare", "net", 19444, keys="spare.key")
    shards.spawn("spare", "run --config settings/spare.toml")
    before = shards.call("0-0", "smt_getSeats")["seats"][3]["key"]
    shards.run("seat approve spare.request --state state/0-2 --yes --although-it-votes")
    shards.run("seat approve --fuel-per-second 150000000 --state state/1-2 --confirm")

    def are_done():
        assert shards.call("0-0", "smt_getSeats")["seats"][3]["key"] != before
        assert shards.call("1-0", "smt_getSeats")["budgets"]["fuel_per_second"] == "150000000"

    eventually(are_done)


def test_every_seat_votes_and_nobody_is_blamed(shards):
    def votes(name):
        assert all(seat["signs"] for seat in shards.call(name, "smt_getSeats")["seats"])

    for name in REPLICAS:
        assert shards.call(name, "smt_getEvidence")["records"] == []
    for shard in range(3):
        eventually(lambda shard=shard: votes(f"{shard}-0"))
