"""This commit continues with what record_restarts.py has recorded of each release.

If one of these tests fails, mend the code. A recording never changes.
"""

import csv

import pytest
from smt_client import Connection

from ..launcher import LONG_SECONDS, eventually
from .record_restarts import OPERATORS, TABLES
from .recording import Recorded, assert_includes, hash_in


@pytest.fixture
def home(release, tmp_path):
    home = Recorded(tmp_path)
    home.unpack(release / "restarts.tar.xz")
    yield home
    home.kill_all()


def balance(home, name, flags=""):
    return int(home.ask(f"wallet balance {name} {flags}")["accounts"][0]["balance"])


def assert_same_rows(now, then):
    """A table may have gained columns."""
    now, then = (list(csv.DictReader(file.read_text().splitlines())) for file in [now, then])
    assert then
    assert_includes(now, then, "rows")


def test_the_restarted_network_continues(home):
    facts = home.facts
    home.start("second-*")
    home.check_calls()
    home.check_commands()

    # Only the faucet's book has the payment of 600.
    fee = int(home.call("second-ada", "smt_nodeInfo")["limits"]["prices"]["fee"])
    eventually(lambda: assert_includes(balance(home, "carol"), 5000 - 17 - fee + 600, "carol"))

    # These ids and cursors are from before the restart.
    before = balance(home, "alice")
    assert home.ask(f"{facts['old_line']} --id {facts['old_id']}")["id"] == facts["old_payment"]
    (open_id,) = home.ask("wallet open alice")["requests"]
    assert home.ask(facts["unanswered"])["request_id"] == open_id["request_id"]
    assert balance(home, "alice") == before
    with Connection(home.url("second-ben").replace("http", "ws"), genesis=facts["second"]) as it:
        incoming = it.incoming(facts["bob"], facts["cursor"])
        assert [incoming.next(timeout=LONG_SECONDS).amount for _ in range(2)] == [41, 7]
    rows = home.call("second-ada", "smt_getEpochs", cursor=facts["epochs_cursor"])["payments"]
    assert rows[0]["memo"] == b"early".hex()
    assert home.ask("verify old.receipt --network aurora")["id"] == facts["old_payment"]

    paid = home.ask("wallet send --from bob --to carol --amount 1")["id"]

    def is_archived():
        assert paid in home.run(f"archive export payments archive --genesis-hash {facts['second']}")

    eventually(is_archived)

    # Two operators have approved already.
    assert home.call("second-ada", "smt_getSeats")["rules"] == 1
    home.run("seat approve --rules 2 --state second/eve/state/eve-1 --confirm")
    eventually(lambda: assert_includes(home.call("second-ada", "smt_getSeats"), {"rules": 2}, ""))


def test_the_stores_of_both_networks_pass_their_check(home):
    for name in OPERATORS[:2]:
        home.run(f"db check --state state/first-{name} --genesis first/net/genesis.bin")
    for name in OPERATORS:
        own = f"second/{name}"
        home.run(f"db check --state {own}/state/{name}-1 --genesis {own}/net/genesis.bin")


def test_descriptions_and_exports_give_the_same_genesis(home):
    for name, flags in [
        ("first", ""),
        ("second", "--from second/ada/exports"),
        ("third", "--from exports"),
    ]:
        home.run(f"genesis build {name}/aurora.toml {flags} --out again/{name}")
        assert hash_in(home.run(f"genesis show again/{name}")) == home.facts[name]
    assert_includes(
        *map(home.read_json, ["again/third/restart.json", "third/net/restart.json"]), ""
    )


def test_an_ended_store_is_exported_again(home):
    home.run("genesis export --genesis first/net/genesis.bin --state state/first-ben --out again")
    home.run("genesis build second/aurora.toml --from again --out net")
    assert hash_in(home.run("genesis show net")) == home.facts["second"]


def test_an_exported_store_does_not_start(home):
    home.configure(
        "survivor", "second/ada/net", 19526, keys="second/keys/joe-1.key", state="survivor"
    )
    refused = home.attempt("run --config settings/survivor.toml")
    assert refused.returncode != 0
    assert "export" in refused.stderr


def test_start_states_and_first_starts_found_three_shards(home):
    facts = home.facts
    home.start("third-*")
    home.run(f"network add aurora {home.url('third-ada-1')} --genesis-hash {facts['third']}")
    assert balance(home, "bob") == 100_000 + 250 + 41 + 7
    # Her payment of 17 is only in a receipt beside the export.
    assert home.ask("wallet balance carol")["accounts"][0]["next_seq"] == "1"
    home.run("wallet send --from alice --to bob --amount 2 --wait credited")
    assert balance(home, "bob") == 100_300


def test_a_development_network_resumes(home):
    with home.dev(home.facts["dev_line"]) as rpc:
        assert_includes(home.ask(f"wallet balance bob {rpc}"), home.facts["dev_balance"], "bob")
        home.run(f"wallet send --from dev0 --to bob --amount 4 --wait credited {rpc}")
        assert balance(home, "bob", rpc) == 100_298 + 3 + 4


def test_archives_verify_and_give_the_same_tables(home):
    pinned = f"--genesis-hash {home.facts['second']}"
    for archive in ["archive", "pruned"]:
        home.run(f"archive verify {archive} {pinned}")
    for table in TABLES:
        home.run(f"archive export {table} archive {pinned} --out new-{table}.csv")
        assert_same_rows(home / f"new-{table}.csv", home / f"{table}.csv")


def test_a_checkpoint_has_the_balances_of_pruned_epochs(home):
    pinned = f"--genesis-hash {home.facts['second']}"
    home.run(f"archive export postings pruned {pinned} --out new.csv")
    assert_same_rows(home / "new.csv", home / "pruned-postings.csv")
    rows = csv.DictReader((home / "new.csv").read_text().splitlines())
    opening = next(row for row in rows if row["account"] == home.facts["bob"])
    assert (opening["reason"], opening["amount"]) == ("opening", "100000")


def test_an_interrupted_export_is_completed(home):
    home.run(home.facts["export_line"])
    assert_same_rows(home / "again.csv", home / "pruned-postings.csv")
