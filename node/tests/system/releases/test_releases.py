"""This commit continues with the files of every release. docs/concepts/compatibility.md makes the
promises that are tested here.

If one of these tests fails, mend the code. An archive never changes.
"""

import contextlib
import json
import re
import shutil
import tarfile
import tempfile
import unittest

from smt_client import new_id

from ..launcher import Failed, call, eventually
from . import clients
from .home import HERE, Home

#: Fields of answers that depend on when they are given, and wordings.
PASSING = {"old", "text", "warning"}
#: Gives a genesis file or a receipt version 99, in the byte after its mark.
LATER_LABEL = rb"(?<=\A....)\x01", bytes([99])


class Release:
    """An unpacked archive whose networks are running again. Its tests share them, and run in the
    order of their names."""

    archive = None

    @classmethod
    def setUpClass(cls):
        home = cls.home = Home(cls.enterClassContext(tempfile.TemporaryDirectory()))
        with tarfile.open(cls.archive) as tar:
            # Wallets and keys need their permissions, which newer Pythons would drop.
            tar.extraction_filter = lambda entry, _: entry
            tar.extractall(home.folder)
        cls.facts = json.loads((home / "facts.json").read_text())
        for file in [*home.folder.glob("*/*.toml"), home / "wallet/networks.json"]:
            file.write_text(file.read_text().replace(cls.facts["host"], home.host))
        for name in ["0-0", "0-1"]:
            home.run(f"db check --state state/{name} --genesis net/genesis.bin")
        shutil.copytree(home / "state/0-0", home / "stopped")
        cls.addClassCleanup(home.kill_all)
        home.start("*")

    def assert_includes(self, now, then, place):
        """An answer may have gained fields."""
        if isinstance(then, dict):
            for field in then.keys() - PASSING:
                self.assert_includes(now.get(field), then[field], f"{place}.{field}")
        elif isinstance(then, list):
            self.assertEqual(len(now), len(then), place)
            for pair in zip(now, then):
                self.assert_includes(*pair, place)
        else:
            self.assertEqual(now, then, place)

    def balance(self, name, flags=""):
        return int(self.home.ask(f"wallet balance {name} {flags}")["accounts"][0]["balance"])

    def call(self, address, words):
        return self.home.ask(f"object call {address} {words} --key-file owner.key")["answer"]

    def test_archive_continues_and_verifies(self):
        pinned = f"archive --genesis-hash {self.facts['genesis']}"
        eventually(
            lambda: self.assertNotRegex(self.home.run(f"archive verify {pinned}"), " to 2020-")
        )
        self.assertIn(
            self.facts["payment"], self.home.run(f"archive export payments {pinned} --shard 0")
        )

    def test_balances_histories_entries_receipts_and_proofs_are_as_recorded(self):
        for line, recorded in self.facts["answers"].items():
            with self.subTest(line):
                self.assert_includes(eventually(lambda: self.home.ask(line)), recorded, "answer")

    def test_clients_verify_the_receipt_and_an_old_id_does_not_pay_again(self):
        for language, payment in self.facts["payments"].items():
            with self.subTest(language):
                self.assertEqual(
                    clients.use(self.home, self.facts, language, self.facts["request_id"]),
                    [self.facts["payment"], payment],
                )
                self.assertNotIn(payment, clients.use(self.home, self.facts, language, new_id()))

    def test_founding_files_give_the_same_genesis_and_its_faucet_pays(self):
        self.home.run(
            f"genesis build aurora.toml --out again --genesis-hash {self.facts['aurora']}"
        )
        before = self.balance("alice", "--network aurora")
        self.home.run("wallet faucet alice --network aurora")
        eventually(lambda: self.assertEqual(self.balance("alice", "--network aurora"), 2 * before))

    def test_old_notes_are_spent_and_a_private_payment_is_not_repeated(self):
        for id, amount in [(self.facts["private_id"], 250), (new_id(), 30)]:
            self.home.run(
                f"wallet send --from alice --to {self.facts['private']} --amount {amount} --id {id} --timeout 100"
            )
        self.assertEqual(self.home.ask("wallet balance --private bob")["balance"], "280")

    def test_node_serves_the_proof_that_it_has_kept(self):
        served = call(self.home.url("0-0"), "smt_getGlobalProof")
        recorded = self.facts["answers"]["light verify account.proof"]
        self.assertEqual(served and served["epochs"], recorded["epochs"])

    def test_object_continues_its_table_and_index(self):
        self.call(self.facts["jobs"], "add 5 6 0")
        self.assertEqual(
            self.call(self.facts["jobs"], """best '{"limit": 9}' --confirmed""")["items"],
            [6, 5, 4, 3, 1],
        )

    def test_program_writes_the_same_bytes_for_the_same_fuel(self):
        fresh = self.home.ask("object publish jobs.wasm --yes --key-file rust.key")["object"]
        added = self.home.ask(f"object call {fresh} add 0 5 3 --key-file owner.key")
        replay = eventually(lambda: self.home.ask(f"object replay {fresh} {added['ordinal']}"))
        for field in ["fuel", "touched"]:
            self.assert_includes(replay[field], self.facts["replay"][field], field)

    def test_the_global_cut_advances(self):
        def epoch():
            status = self.home.run("status --state state/0-0")
            assert (found := re.search(r"global cut (\d+)", status)), status
            return int(found[1])

        first = eventually(epoch)
        eventually(lambda: self.assertGreater(epoch(), first))

    def test_scheduled_call_runs_after_the_pause(self):
        # The object got 100 and paid half back, with a fee of 1.
        counts = [{"held": "50", "planned": 1, "rung": 1, "faults": 0}, "49"]
        eventually(
            lambda: self.assert_includes(
                self.call(self.facts["trader"], "counts"), counts, "counts"
            )
        )

    def test_snapshot_starts_a_follower(self):
        self.home.run(
            "db import snapshot --genesis net/genesis.bin --state state/follower --follow 0"
        )
        self.home.run("db check --state state/follower --genesis net/genesis.bin")
        self.home.configure("follower", "net", 19430, follow="0")
        self.home.start("follower")
        eventually(
            lambda: self.assertEqual(
                self.balance("alice", f"--rpc {self.home.url('follower')}"), self.balance("alice")
            )
        )

    def test_wallet_keeps_its_keys_and_pays_once(self):
        home, facts = self.home, self.facts
        send = f"wallet send --from alice --to {facts['bob']} --amount 250 --memo tea --wait credited --id"
        self.assertEqual(home.ask(f"{send} {facts['request_id']}")["id"], facts["payment"])
        self.assertNotEqual(home.ask(f"{send} {new_id()}")["id"], facts["payment"])
        home.run("wallet submit signed --wait credited")
        recovered = home.ask(
            "wallet recover --wallet-dir recovered --phrase-file bob.phrase --kind development"
        )
        self.assertEqual(recovered["address"], facts["bob"])

    def test_seats_keep_their_votes(self):
        self.home.run("seat approve spare.request --state state/0-0")
        for shard in range(3):
            status = f"status --seats --state state/{shard}-0"
            eventually(
                lambda: self.assertEqual(
                    len(re.findall(r"(?m)^ *seat .* votes", self.home.run(status))), 3
                )
            )

    @contextlib.contextmanager
    def changed(self, pattern, old, new):
        """Replaces a regular expression in some files for a while."""
        files = {file: file.read_bytes() for file in self.home.folder.glob(pattern)}
        try:
            for file, content in files.items():
                file.write_bytes(re.sub(old, new, content, count=1, flags=re.DOTALL))
            yield
        finally:
            for file, content in files.items():
                file.write_bytes(content)

    def test_newer_files_are_refused_as_such(self):
        toml = rb"version = \d+", b"version = 99\nnovel = true"
        numbered = rb'"version": ?\d+', b'"version": 99, "novel": true'
        run = "run --config settings/0-0.toml --state state/follower"
        for pattern, change, line in [
            (
                "stopped/store/VERSION",
                (rb"version \d+", b"version 99"),
                "db check --state stopped --genesis net/genesis.bin",
            ),
            (
                "snapshot",
                (rb"\d+", b"99"),
                "db import snapshot --genesis net/genesis.bin --state unused --follow 0",
            ),
            (
                "statement",
                (rb"\d+", b"99"),
                f"archive verify-statement statement --genesis-hash {self.facts['genesis']}",
            ),
            ("account.proof", (b".", bytes([99])), "light verify account.proof"),
            ("net/network.toml", toml, run),
            ("net/keys/0-0.key", toml, run),
            ("state/follower/identity.key", toml, run),
            ("ada.operator", toml, "genesis build aurora.toml --out unused"),
            ("spare.request", toml, "seat approve spare.request --state state/0-0"),
            ("wallet/**/alice.json", numbered, "wallet list"),
            ("wallet/networks/*/pin.json", numbered, "wallet balance"),
            ("wallet/networks.json", numbered, "network"),
            ("net/genesis.bin", LATER_LABEL, "genesis show net"),
            ("net/genesis.bin", LATER_LABEL, "verify receipt --genesis net/genesis.bin"),
            ("receipt", LATER_LABEL, "verify receipt"),
            ("history-receipt", LATER_LABEL, "verify history-receipt"),
        ]:
            with self.subTest(pattern), self.changed(pattern, *change):
                self.assertRaisesRegex(Failed, "version 99.*newer release", self.home.run, line)

    def test_damaged_files_are_not_taken_for_newer_ones(self):
        for file, line in [
            ("net/genesis.bin", "genesis show net"),
            ("receipt", "verify receipt"),
        ]:
            with self.subTest(file), self.changed(file, rb"\Z", b"novel"):
                with self.assertRaisesRegex(Failed, "not a canonical encoding") as caught:
                    self.home.run(line)
                self.assertNotIn("newer release", str(caught.exception))


ARCHIVES = sorted(HERE.glob("*.tar.xz"))
assert ARCHIVES, "there is no archive"
# The test runner finds one class for each archive.
globals().update(
    {
        archive.name: type(archive.name, (Release, unittest.TestCase), {"archive": archive})
        for archive in ARCHIVES
    }
)
