import contextlib
import json
import os
import sqlite3
import struct
import threading
from dataclasses import dataclass
from pathlib import Path

from . import form as t
from .connection import Connection
from .error import SmtError
from .key import Address, Key, address_bytes

#: After these errors the payment's seq is used up.
PASSED = {"pruned", "seq_used", "void"}
#: No replica accepts such a payment, so its seq stays free.
MALFORMED = {"amount_zero", "self_payment"}
MEMO_BYTES_MAX = 64


@dataclass
class Payment:
    """A final payment. `bytes` is the signed payment, and `receipt` proves that it is final. Both are in hex."""

    id: str
    stage: str
    bytes: str
    receipt: str | None


class Wallet:
    """Makes the payments of one key, one after the other. All wallets of a key need the same folder.

    If `pay` fails with a retryable error, `seq_conflict` or `closed`, the payment may still happen. The next `pay` with the same values
    continues it, and one with other values finishes it first. With a `folder` this holds after a crash, too.
    """

    def __init__(self, connection: Connection, key: Key, folder: str | Path | None = None):
        self._connection, self._key, self._folder = connection, key, folder
        self._lock = threading.Lock()
        # The first seq that may be free, and the signed payments whose fate no caller has heard.
        self._memory = {"next": 0, "open": {}}

    def address(self) -> Address:
        return self._key.address(self._connection.network()["address_prefix"])

    def balance(self) -> int:
        """Returns what can be spent now."""
        return self._account(self._load())[0]

    def fee(self) -> int:
        """Returns what each payment costs beside its amount, according to the endpoint."""
        return int(self._connection.network().get("limits", {}).get("prices", {}).get("fee", 0))

    def payable(self) -> int:
        """Returns the most that one payment can carry now: the balance less the fee."""
        return max(self.balance() - self.fee(), 0)

    def pay(self, payee: Address, amount: int, memo: str = "", wait: str = "final") -> Payment:
        """Pays, and waits until the payment is `final`, `snapshotted` or `credited`. After the error `paid` it is final, but no further."""
        t.tuple(t.u64, t.string, t.choice("final", "snapshotted", "credited")).write([amount, memo, wait], "")
        if len(memo.encode()) > MEMO_BYTES_MAX:
            raise SmtError("memo_too_long", f"a memo has at most {MEMO_BYTES_MAX} bytes, not {len(memo.encode())}")
        with self._lock, self._lock_folder():
            payment = self._pay(address_bytes(payee, self._connection.network()["address_prefix"]), amount, memo.encode())
        try:
            return payment if wait == "final" else self.reach(payment, wait)
        except SmtError as error:
            text = f"the payment is final, so do not repeat it; waiting until it is {wait} has failed: {error.message}"
            raise SmtError("paid", text, False, {"id": payment.id}, "final") from error

    def reach(self, payment: Payment, wait: str, seconds: float = 60) -> Payment:
        """Waits until a payment has reached a stage."""
        return self._submit(payment.bytes, wait, seconds)

    def receipt(self, id: str) -> str:
        """Returns the proof in hex that a payment is final, for `smt-node receipt verify`."""
        return self._connection.insist("smt_getReceipt", {"id": id})["receipt"]

    def faucet(self, amount: int):
        """Takes money from the faucet of a development or test network."""
        self._connection.call("smt_faucet", {"address": self.address(), "amount": str(amount)})

    def _pay(self, payee, amount, memo):
        terms = struct.pack("<32sQI", payee, amount, len(memo)) + memo
        journal, name = self._load(), terms.hex()
        if name not in journal["open"]:
            for other, (seq, _) in list(journal["open"].items()):
                if seq >= journal["next"]:
                    self._settle(journal, other)
            balance, seq, lamport = self._account(journal)
            if balance < amount + self.fee():
                raise SmtError("insufficient_funds", f"the account has {balance}, the payment needs {amount} and a fee of {self.fee()}")
            head = struct.pack("<I32sQ", self._connection.network()["network"], self._key.public_key, seq)
            journal["open"][name] = seq, self._key.sign("smt 2026-11-20 payment", head + terms + struct.pack("<Q", lamport))
            self._save(journal)
        fate = self._settle(journal, name)
        journal["open"].pop(name, None)
        self._save(journal)
        if isinstance(fate, SmtError):
            raise fate
        return fate

    def _settle(self, journal, name):
        """Returns the payment, or the error that ends it. Raises errors that leave it open."""
        seq, signed = journal["open"][name]
        try:
            fate = self._submit(signed, "final", 30)
        except SmtError as error:
            if error.kind in MALFORMED:
                del journal["open"][name]
                return error
            if error.retryable or error.kind not in PASSED:
                raise
            fate = error
        journal["next"] = max(journal["next"], seq + 1)
        return fate

    def _submit(self, signed, wait, seconds):
        # Another replica may know the account already.
        reply = self._connection.submit("smt_submitTransaction", {"payment": signed, "wait": wait}, seconds, "unknown_account")
        return Payment(reply["id"], reply["stage"], signed, reply.get("receipt"))

    def _account(self, journal):
        params = {"address": self.address()}

        def attempt():
            try:
                account = self._connection.call("smt_getAccount", params)
            except SmtError as error:
                if error.kind != "unknown_account":
                    raise
                account = {"balance": 0, "next_seq": 0, "lamport": 0}
            if int(account["next_seq"]) < journal["next"]:
                raise SmtError("behind", "this replica has not applied the wallet's last payment yet", True)
            return int(account["balance"]), int(account["next_seq"]), int(account["lamport"])

        return self._connection.repeat(attempt)

    def _path(self):
        return Path(self._folder, f"{self._connection.network()['network']}-{self.address()}.json")

    @contextlib.contextmanager
    def _lock_folder(self):
        """Waits for other processes. SQLite has the only lock on files that Python offers on every system."""
        with contextlib.ExitStack() as stack:
            if self._folder is not None:
                path = self._path().with_suffix(".lock")
                try:
                    path.parent.mkdir(parents=True, exist_ok=True)
                    stack.enter_context(contextlib.closing(sqlite3.connect(path, timeout=120))).execute("BEGIN EXCLUSIVE")
                except (OSError, sqlite3.Error) as error:
                    raise SmtError("store", f"the wallet cannot lock {path}: {error}", True) from error
            yield

    def _load(self):
        if self._folder is None:
            return self._memory
        try:
            return json.loads(self._path().read_text())
        except FileNotFoundError:
            return {"next": 0, "open": {}}
        except (OSError, ValueError) as error:
            raise SmtError("store", f"the wallet cannot read {self._path()}: {error}") from error

    def _save(self, journal):
        if self._folder is None:
            return
        path = self._path()
        try:
            with path.with_suffix(".new").open("w") as file:
                json.dump(journal, file)
                file.flush()
                os.fsync(file.fileno())
            os.replace(file.name, path)
            if os.name == "posix":
                folder = os.open(path.parent, os.O_RDONLY)
                os.fsync(folder)
                os.close(folder)
        except OSError as error:
            raise SmtError("store", f"the wallet cannot write {path}: {error}", True) from error
