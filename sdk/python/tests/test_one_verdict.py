"""One receipt, one verdict: this library and `smt-node verify` agree on damaged receipts.

Otherwise an endpoint could give an application a receipt that is worthless as evidence.
"""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from smt_client import Connection, Key, Network, SmtError, Wallet
from test_proofs import MEMBERS, RECORDS, example, flipped

sys.path.append(str(Path(__file__).resolve().parents[3] / "node/tests"))
from system import launcher  # noqa: E402

#: One in so many bytes is damaged. That hits both halves of every signature, and each bit in turn.
STRIDE = 23


@unittest.skipUnless(os.environ.get("SMT_NODE"), "SMT_NODE names no binary of smt-node")
class OneVerdict(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.env = launcher.environment(SMT_WALLET_DIR=self.folder / "wallet")

    def verdicts(self, receipt):
        """Returns whether the command accepts a receipt, and whether the library does."""
        (self.folder / "receipt").write_bytes(receipt)
        command = [launcher.program(), "verify", "receipt", "--genesis", "genesis"]
        done = launcher.attempt(*command, cwd=self.folder, env=self.env)
        try:
            Network("", (self.folder / "genesis").read_bytes()).verify_receipt(receipt)
        except SmtError:
            return done.returncode == 0, False
        return done.returncode == 0, True

    def compare(self, receipt):
        self.assertEqual(self.verdicts(receipt), (True, True))
        for at, damaged in list(enumerate(flipped(receipt)))[::STRIDE]:
            self.assertEqual(self.verdicts(damaged), (False, False), f"byte {at}")

    def test_a_receipt_with_a_hand_over(self):
        # Give the first shard of the book's genesis the committee of the vectors.
        file, at = example("genesis file"), 19
        (self.folder / "genesis").write_bytes(file[:at] + MEMBERS + file[at + len(MEMBERS) :])
        self.compare(bytes.fromhex(RECORDS["seats"]["receipts"][0]["bytes"]))

    def test_a_receipt_and_a_history_receipt(self):
        with (
            launcher.Dev("--shards", 1, "--epoch-ms", 200, stderr=subprocess.DEVNULL) as node,
            Connection(node.urls) as connection,
        ):
            wallet, table = Wallet(connection, Key.make()), connection.info()["object"]
            wallet.faucet(100)
            paid = wallet.pay(table, 5, wait="final")
            reply = connection.insist("smt_getOutcome", {"id": paid.id, "object": table})
            genesis = connection.insist("smt_getGenesis")["file"]
        (self.folder / "genesis").write_bytes(bytes.fromhex(genesis))
        self.compare(paid.receipt)
        self.compare(bytes.fromhex(reply["receipt"]))
