"""The journal: stores signed payments and calls before they are sent, so that they survive a crash.

Each network has one SQLite database, `python/GENESIS/journal.sqlite3` in the journal's folder.
Wallets store payments there, and connections store calls of objects.

A stored payment goes through three steps:

1. It is *recorded* before it is sent.
2. It is *settled* once its outcome is proven. The outcome is its receipt, or `VOID` if its seq was
   skipped or went to another payment.
3. It is *reported* once the application has received the outcome. Until then it is *open*.

No two payments of a payer have the same seq or the same idempotency key, although a void payment
can give up its key. Unique indexes enforce this, so it does not depend on locks.

Threads and processes coordinate through two kinds of lock. A lock on an account lets only one of
them sign at a time. A lock on a payment or call, its *claim*, shows that a running caller is
waiting for the outcome, so that no other caller takes it over.

Transactions run on the event loop without yielding. So a task cannot be cancelled between a commit
and learning of that commit. The price is that a write blocks the loop until the disk has synced.
"""

import asyncio
import contextlib
import os
import random
import sqlite3
import sys
import time
from collections.abc import AsyncIterator, Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, TypeAlias

from .codec import Reader, Unproven
from .error import SmtError, invalid
from .locks import NO_FORK, try_lock
from .payment import Record

#: How long we wait for another process to unlock the database.
_BUSY_SECONDS = 10
_POLL_SECONDS = 0.01
#: The number of idempotency keys per query. Old versions of SQLite allow only 999 parameters.
_KEYS_PER_QUERY = 900
_VERSION = 1
_SCHEMA = (
    # `payer` is a public key. `seq` is a big-endian blob, because SQLite's signed integers cannot
    # hold every u64. `outcome` is NULL until the payment is settled.
    "CREATE TABLE payments (\n"
    "        payer BLOB NOT NULL, seq BLOB NOT NULL, signed BLOB NOT NULL, "
    "idempotency_key TEXT, outcome BLOB,\n"
    "        reported INTEGER NOT NULL DEFAULT 0, "
    "PRIMARY KEY (payer, seq), UNIQUE (payer, idempotency_key))",
    "CREATE INDEX open_payments ON payments (payer, seq) WHERE reported = 0",
    "CREATE TABLE hand_overs (shard INTEGER NOT NULL, number INTEGER NOT NULL, encoding BLOB NOT "
    "NULL, PRIMARY KEY (shard, number))",
    "CREATE TABLE calls (signed BLOB NOT NULL UNIQUE)",
    # The verified history receipts of objects' replies to payments, by payment id.
    "CREATE TABLE replies (payment BLOB PRIMARY KEY, receipt BLOB NOT NULL)",
    # The cache of `search.py`, which searches an account's past payments for idempotency keys that
    # other devices have used.
    "CREATE TABLE searched (payer BLOB PRIMARY KEY, spans TEXT NOT NULL)",
    f"PRAGMA user_version = {_VERSION}",
)
_INTO_PAYMENTS = (
    "INTO payments (payer, seq, signed, idempotency_key, outcome) VALUES (?, ?, ?, ?, ?)"
)
#: The outcome of a payment that can never be applied, because its seq was used without it.
VOID = b""


class Journal:
    """The folder in which a client stores what it has signed.

    The default is `SMT_WALLET_DIR` if that is set, and otherwise `smt-client` in the user's data
    directory. Threads and processes can share a folder, unless it is on a network file system.
    """

    def __init__(self, folder: str | os.PathLike[str] | None = None) -> None:
        if folder == "" or not isinstance(folder, str | os.PathLike | None):
            raise invalid("a journal is a `Journal`, or the path of a folder")
        #: None for a journal in memory.
        self.folder: Path | None = Path(folder or _default_folder()).absolute()
        self._stores: dict[str, Store] = {}

    @staticmethod
    def in_memory() -> "Journal":
        """Returns a journal that is lost when the process exits, for tests.

        After a crash, there is no record of what was paid.
        """
        journal = Journal(".")
        journal.folder = None
        return journal

    def store(self, genesis: str) -> "Store":
        """Returns the database for the network with this genesis hash. For internal use."""
        return self._stores.setdefault(
            genesis, Store(self.folder and self.folder / "python" / genesis)
        )


#: A journal, or its folder.
JournalLike: TypeAlias = Journal | str | os.PathLike[str]


@dataclass(frozen=True)
class Entry:
    """A stored payment.

    `signed` is its bytes with the signature, and `record` its decoded fields. `outcome` is None
    until the payment is settled.
    """

    record: Record
    signed: bytes
    idempotency_key: str | None
    outcome: bytes | None = None


class Store:
    """The journal's database and locks for one network. All failures raise the error `store`."""

    def __init__(self, folder: Path | None) -> None:
        self._folder = folder
        self._process = os.getpid()
        self._memory: sqlite3.Connection | None = None
        self._memory_locks: set[str] = set()

    async def last(self, payer: bytes) -> Entry | None:
        """Returns the payer's payment with the highest seq, if there is any."""
        return next(
            iter(await self._entries("WHERE payer = ? ORDER BY seq DESC LIMIT 1", payer)), None
        )

    async def unsettled(self, payer: bytes) -> list[Entry]:
        """Returns the payments after the last settled one, in seq order.

        Only these can still be pending, because the ledger uses an account's seqs in order.
        """
        settled = (
            "SELECT seq FROM payments WHERE payer = ? AND outcome IS NOT NULL ORDER BY seq DESC "
            "LIMIT 1"
        )
        return await self._entries(
            f"WHERE payer = ? AND seq > coalesce(({settled}), x'') ORDER BY seq", payer, payer
        )

    async def by_keys(self, payer: bytes, keys: Sequence[str]) -> list[Entry]:
        """Returns the payments that have one of these idempotency keys."""
        found = []
        for at in range(0, len(keys), _KEYS_PER_QUERY):
            part = keys[at : at + _KEYS_PER_QUERY]
            found += await self._entries(
                f"WHERE payer = ? AND idempotency_key IN ({', '.join('?' * len(part))})",
                payer,
                *part,
            )
        return found

    async def open_payments(self, payer: bytes) -> list[Entry]:
        """Returns the payments that have not been reported, in seq order."""
        return await self._entries(
            "INDEXED BY open_payments WHERE payer = ? AND reported = 0 ORDER BY seq", payer
        )

    async def record(self, entries: Sequence[Entry]) -> bool:
        """Stores new payments durably and atomically, and returns True.

        If any of their seqs or idempotency keys is taken, it stores nothing and returns False.
        """
        try:
            await self._change_each(f"INSERT {_INTO_PAYMENTS}", [_row(entry) for entry in entries])
        except SmtError as error:
            if not isinstance(error.__cause__, sqlite3.IntegrityError):
                raise
            return False
        return True

    async def adopt(self, entries: Sequence[Entry]) -> None:
        """Stores payments that other devices have made from the same account.

        A payment is skipped if this journal already has a rival payment at its seq.
        """
        await self._change_each(
            f"INSERT OR IGNORE {_INTO_PAYMENTS}", [_row(entry) for entry in entries]
        )

    async def free_keys(self, entries: Sequence[Entry]) -> None:
        """Marks void payments as reported, and frees their idempotency keys for new payments."""
        sql = "UPDATE payments SET idempotency_key = NULL, reported = 1 WHERE payer = ? AND seq = ?"
        await self._change_each(sql, [_primary_key(entry) for entry in entries])

    async def paid_before(self, payer: bytes, end: int, limit: int) -> list[bytes]:
        """Returns up to `limit` stored receipts, from seq `end - 1` downwards.

        It stops at the first seq that has no receipt.
        """
        sql = (
            "SELECT seq, outcome FROM payments WHERE payer = ? AND seq < ? ORDER BY seq DESC "
            "LIMIT ?"
        )
        receipts: list[bytes] = []
        for seq, outcome in await self._select(sql, payer, end.to_bytes(8), limit):
            if not outcome or int.from_bytes(seq) != end - 1 - len(receipts):
                break
            receipts.append(outcome)
        return receipts

    async def searched(self, payer: bytes) -> str | None:
        """Returns the JSON that `search.py` has cached for this payer, if any."""
        return next(
            (
                spans
                for (spans,) in await self._select(
                    "SELECT spans FROM searched WHERE payer = ?", payer
                )
            ),
            None,
        )

    async def keep_searched(self, payer: bytes, spans: str) -> None:
        await self._change("INSERT OR REPLACE INTO searched VALUES (?, ?)", payer, spans)

    async def settle(self, outcomes: Sequence[tuple[Entry, bytes]]) -> None:
        """Stores the outcomes of payments, without marking the payments as reported."""
        sql = (
            "UPDATE payments SET outcome = ? WHERE payer = ? AND seq = ? AND signed = ? AND "
            "outcome IS NULL"
        )
        await self._change_each(
            sql, [(outcome, *_primary_key(entry), entry.signed) for entry, outcome in outcomes]
        )

    async def report(self, outcomes: Sequence[tuple[Entry, bytes]]) -> list[bool]:
        """Stores the outcomes of payments, and marks the payments as reported.

        Returns for each payment whether it was still open, so that this caller is the first to
        report it.
        """
        sql = (
            "UPDATE payments SET outcome = coalesce(outcome, ?), reported = 1 WHERE payer = ? "
            "AND seq = ? AND signed = ? AND reported = 0"
        )
        return await self._change_each(
            sql, [(outcome, *_primary_key(entry), entry.signed) for entry, outcome in outcomes]
        )

    async def close(self, entry: Entry) -> None:
        """Marks a payment as reported, even if it has no outcome.

        This is for a payment from before the network restarted with a new genesis, whose outcome
        the wallet can no longer learn.
        """
        await self._change_each(
            "UPDATE payments SET reported = 1 WHERE payer = ? AND seq = ?", [_primary_key(entry)]
        )

    async def reply(self, entry: Entry) -> bytes | None:
        """Returns the stored receipt of an object's reply to this payment, if any."""
        return next(
            (
                receipt
                for (receipt,) in await self._select(
                    "SELECT receipt FROM replies WHERE payment = ?", entry.record.id
                )
            ),
            None,
        )

    async def keep_reply(self, entry: Entry, receipt: bytes) -> None:
        """Stores the verified receipt of an object's reply, because nodes eventually prune it."""
        await self._change("INSERT OR IGNORE INTO replies VALUES (?, ?)", entry.record.id, receipt)

    async def hand_overs(self, shard: int) -> list[bytes]:
        """Returns a shard's stored hand-overs, encoded, oldest first."""
        return [
            encoding
            for (encoding,) in await self._select(
                "SELECT encoding FROM hand_overs WHERE shard = ? ORDER BY number", shard
            )
        ]

    async def add_hand_over(self, shard: int, number: int, encoding: bytes) -> None:
        await self._change(
            "INSERT OR IGNORE INTO hand_overs VALUES (?, ?, ?)", shard, number, encoding
        )

    async def calls(self) -> list[bytes]:
        """Returns the signed bytes of the stored calls, oldest first."""
        return [
            signed for (signed,) in await self._select("SELECT signed FROM calls ORDER BY rowid")
        ]

    async def add_call(self, signed: bytes) -> None:
        await self._change("INSERT OR IGNORE INTO calls VALUES (?)", signed)

    async def remove_call(self, signed: bytes) -> bool:
        """Deletes a call, and returns whether it was stored."""
        return await self._change("DELETE FROM calls WHERE signed = ?", signed)

    def claim(self, id: bytes, claims: contextlib.ExitStack) -> bool:
        """Tries to lock the payment, call or account `id`, and returns whether that succeeded.

        The lock is released when `claims` is closed.
        """
        if release := self._try_lock(id.hex()):
            claims.callback(release)
        return release is not None

    @contextlib.asynccontextmanager
    async def lock_account(self, payer: bytes) -> AsyncIterator[None]:
        """Waits for the account's lock, and holds it so that no other caller signs meanwhile."""
        with contextlib.ExitStack() as claims:
            while not self.claim(payer, claims):
                await _pause()
            yield

    def _try_lock(self, name: str) -> Callable[[], None] | None:
        """Takes the named lock and returns a function that releases it, or None if it is held."""
        # `NO_FORK` keeps other threads from forking meanwhile. A journal with a folder uses file
        # locks, which exclude other processes too.
        with self._errors(), NO_FORK:
            if self._folder:
                _make_folder(self._folder)
                return try_lock(self._folder / f"{name}.lock")
            if name in self._memory_locks:
                return None
            self._memory_locks.add(name)
            return lambda: self._memory_locks.discard(name)

    async def _entries(self, condition: str, *values: object) -> list[Entry]:
        """Returns the payments that the SQL clause `condition` selects, with `values` bound."""
        rows = await self._select(
            f"SELECT signed, idempotency_key, outcome FROM payments {condition}", *values
        )
        with self._errors():
            return [
                Entry(Record.read(Reader(signed)), signed, key, outcome)
                for signed, key, outcome in rows
            ]

    async def _select(self, sql: str, *values: object) -> list[Any]:
        return await self._transact(lambda database: database.execute(sql, values).fetchall())

    async def _change(self, sql: str, *values: object) -> bool:
        """Executes one statement, and returns whether it changed a row."""
        return (await self._change_each(sql, [values]))[0]

    async def _change_each(self, sql: str, rows: Sequence[Sequence[object]]) -> list[bool]:
        """Executes a statement once for each set of parameters in `rows`, in one transaction.

        Returns for each execution whether it changed a row.
        """
        return (
            await self._transact(
                lambda database: [database.execute(sql, values).rowcount > 0 for values in rows]
            )
            if rows
            else []
        )

    async def _transact(self, work: Callable[[sqlite3.Connection], list[Any]]) -> list[Any]:
        """Runs `work` in an exclusive transaction, and retries while the database is busy.

        Holding `NO_FORK` keeps other threads from forking the process during the transaction.
        """
        end = time.monotonic() + _BUSY_SECONDS
        with self._errors():
            while True:
                try:
                    with NO_FORK, self._database() as database, database:
                        database.execute("BEGIN EXCLUSIVE")
                        self._prepare(database)
                        return work(database)
                except sqlite3.OperationalError as error:
                    if (
                        error.sqlite_errorcode & 0xFF != sqlite3.SQLITE_BUSY
                        or time.monotonic() > end
                    ):
                        raise
                await _pause()

    @contextlib.contextmanager
    def _database(self) -> Iterator[sqlite3.Connection]:
        """Provides the SQLite connection for one transaction."""
        if self._folder is None:
            if self._process != os.getpid():
                raise SmtError(
                    "store",
                    "a journal in memory cannot be shared with a forked process: give the wallet "
                    "a folder",
                )
            self._memory = self._memory or sqlite3.connect(
                ":memory:", isolation_level=None, check_same_thread=False
            )
            yield self._memory
            return
        _make_folder(self._folder)
        # Reopen the database for each transaction, because an open SQLite connection must not be
        # carried across a fork.
        with contextlib.closing(
            sqlite3.connect(self._folder / "journal.sqlite3", timeout=0, isolation_level=None)
        ) as database:
            database.execute("PRAGMA synchronous = EXTRA")
            database.execute("PRAGMA fullfsync = ON")
            yield database

    def _prepare(self, database: sqlite3.Connection) -> None:
        """Creates the tables of a new database, and rejects one of an unknown version."""
        (version,) = database.execute("PRAGMA user_version").fetchone()
        if version == 0:
            for statement in _SCHEMA:
                database.execute(statement)
        elif version != _VERSION:
            raise SmtError(
                "store",
                f"the journal in {self._folder} has version {version}, but this library reads "
                f"{_VERSION}: install a newer release",
            )

    @contextlib.contextmanager
    def _errors(self) -> Iterator[None]:
        """Converts errors of the file system, of SQLite and of decoding to the error `store`."""
        try:
            yield
        except (OSError, sqlite3.Error, Unproven) as error:
            raise SmtError(
                "store", f"cannot use the journal in {self._folder or 'memory'}: {error}"
            ) from error


def journal_of(journal: JournalLike | None) -> Journal:
    return journal if isinstance(journal, Journal) else Journal(journal)


def _primary_key(entry: Entry) -> tuple[bytes, bytes]:
    return entry.record.payer, entry.record.seq.to_bytes(8)


def _row(entry: Entry) -> tuple[object, ...]:
    """Returns a payment's parameters for `_INTO_PAYMENTS`."""
    return *_primary_key(entry), entry.signed, entry.idempotency_key, entry.outcome


async def _pause() -> None:
    await asyncio.sleep(_POLL_SECONDS * random.uniform(0.5, 1.5))


def _default_folder() -> Path:
    """Returns `SMT_WALLET_DIR`, or else `smt-client` in the platform's directory for user data."""
    if named := os.environ.get("SMT_WALLET_DIR"):
        return Path(named)
    variable = "LOCALAPPDATA" if sys.platform == "win32" else "XDG_DATA_HOME"
    if os.path.isabs(data := os.environ.get(variable, "")):
        return Path(data, "smt-client")
    try:
        return (
            Path.home()
            / ("Library/Application Support" if sys.platform == "darwin" else ".local/share")
            / "smt-client"
        )
    except RuntimeError:
        raise SmtError(
            "store",
            "this user has no home directory: give the wallet a folder, or set SMT_WALLET_DIR",
        ) from None


def _make_folder(folder: Path) -> None:
    """Creates a folder and its missing parents, accessible only to this user, and syncs them."""
    if folder.is_dir():
        return
    _make_folder(folder.parent)
    folder.mkdir(0o700, exist_ok=True)
    if sys.platform != "win32":
        descriptor = os.open(folder.parent, os.O_RDONLY)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)
