"""Stores signed payments and calls before they are sent, in one SQLite database for each network: `python/GENESIS/journal.sqlite3`.

**A seq is used once**, and so is an idempotency key unless its payment is void: unique indexes see to that, not the locks. A lock on an
account makes its payers take turns. A lock on a payment or call, its *claim*, says that a live caller will get its outcome.

A transaction runs in the event loop without a pause, so a cancellation never comes between its commit and its caller. One that writes
takes as long as the disk needs to sync.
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

#: How long another process may keep the database.
_BUSY_SECONDS = 10
_POLL_SECONDS = 0.01
#: Old versions of SQLite allow a statement 999 values.
_KEYS_PER_QUERY = 900
_VERSION = 1
_SCHEMA = (
    # `seq` is big endian, because SQLite's integers are signed. `outcome` is a verified receipt, or empty for a payment proven void.
    """CREATE TABLE payments (
        payer BLOB NOT NULL, seq BLOB NOT NULL, signed BLOB NOT NULL, idempotency_key TEXT, outcome BLOB,
        reported INTEGER NOT NULL DEFAULT 0, PRIMARY KEY (payer, seq), UNIQUE (payer, idempotency_key))""",
    "CREATE INDEX open_payments ON payments (payer, seq) WHERE reported = 0",
    "CREATE TABLE hand_overs (shard INTEGER NOT NULL, number INTEGER NOT NULL, encoding BLOB NOT NULL, PRIMARY KEY (shard, number))",
    "CREATE TABLE calls (signed BLOB NOT NULL UNIQUE)",
    f"PRAGMA user_version = {_VERSION}",
)
#: The verified history receipts of objects' replies. A journal of this version may lack the table.
_REPLIES = "CREATE TABLE IF NOT EXISTS replies (payment BLOB PRIMARY KEY, receipt BLOB NOT NULL)"
#: What searches for idempotency keys have proven about each account's seqs. A journal may lack this table too.
_SEARCHED = "CREATE TABLE IF NOT EXISTS searched (payer BLOB PRIMARY KEY, spans TEXT NOT NULL)"
_INTO_PAYMENTS = (
    "INTO payments (payer, seq, signed, idempotency_key, outcome) VALUES (?, ?, ?, ?, ?)"
)
#: The outcome of a payment whose seq something else has taken.
VOID = b""


class Journal:
    """Where a client keeps what it has signed. Threads and processes can share a folder, unless it is on a network file system.

    The default is `SMT_WALLET_DIR` if that is set, and otherwise `smt-client` in the user's data directory.
    """

    def __init__(self, folder: str | os.PathLike[str] | None = None) -> None:
        if folder == "" or not isinstance(folder, str | os.PathLike | None):
            raise invalid("a journal is a `Journal`, or the path of a folder")
        #: None for a journal in memory.
        self.folder: Path | None = Path(folder or _default_folder()).absolute()
        self._stores: dict[str, Store] = {}

    @staticmethod
    def in_memory() -> "Journal":
        """A journal that ends with its process, for tests. After a crash, nobody knows what it has paid."""
        journal = Journal(".")
        journal.folder = None
        return journal

    def store(self, genesis: str) -> "Store":
        """The part of one network. It is for the library's own use."""
        return self._stores.setdefault(
            genesis, Store(self.folder and self.folder / "python" / genesis)
        )


#: A journal, or its folder.
JournalLike: TypeAlias = Journal | str | os.PathLike[str]


@dataclass(frozen=True)
class Entry:
    """A stored payment. `outcome` is None until there is a proof."""

    record: Record
    signed: bytes
    idempotency_key: str | None
    outcome: bytes | None = None


class Store:
    """The journal of one network. Every failure is the error `store`."""

    def __init__(self, folder: Path | None) -> None:
        self._folder = folder
        self._process = os.getpid()
        self._memory: sqlite3.Connection | None = None
        self._memory_locks: set[str] = set()

    async def last(self, payer: bytes) -> Entry | None:
        """The payment with the highest seq."""
        return next(
            iter(await self._entries("WHERE payer = ? ORDER BY seq DESC LIMIT 1", payer)), None
        )

    async def unsettled(self, payer: bytes) -> list[Entry]:
        """The payments after the last one with an outcome, by seq. Only they can be waiting for their seqs."""
        settled = "SELECT seq FROM payments WHERE payer = ? AND outcome IS NOT NULL ORDER BY seq DESC LIMIT 1"
        return await self._entries(
            f"WHERE payer = ? AND seq > coalesce(({settled}), x'') ORDER BY seq", payer, payer
        )

    async def by_keys(self, payer: bytes, keys: Sequence[str]) -> list[Entry]:
        """The payments that have one of these idempotency keys."""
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
        """Those whose outcome no caller has received, by seq."""
        return await self._entries(
            "INDEXED BY open_payments WHERE payer = ? AND reported = 0 ORDER BY seq", payer
        )

    async def record(self, entries: Sequence[Entry]) -> bool:
        """Stores payments durably. If the seq or the idempotency key of one is taken, it stores none and returns False."""
        try:
            await self._change_each(f"INSERT {_INTO_PAYMENTS}", [_row(entry) for entry in entries])
        except SmtError as error:
            if not isinstance(error.__cause__, sqlite3.IntegrityError):
                raise
            return False
        return True

    async def adopt(self, entries: Sequence[Entry]) -> None:
        """Stores payments of other devices, except those whose seq this journal has lost to them."""
        await self._change_each(
            f"INSERT OR IGNORE {_INTO_PAYMENTS}", [_row(entry) for entry in entries]
        )

    async def free_keys(self, entries: Sequence[Entry]) -> None:
        """Closes void payments, and lets others have their idempotency keys."""
        sql = "UPDATE payments SET idempotency_key = NULL, reported = 1 WHERE payer = ? AND seq = ?"
        await self._change_each(sql, [_place(entry) for entry in entries])

    async def paid_before(self, payer: bytes, end: int, limit: int) -> list[bytes]:
        """The receipts of consecutive seqs, from `end - 1` downwards."""
        sql = "SELECT seq, outcome FROM payments WHERE payer = ? AND seq < ? ORDER BY seq DESC LIMIT ?"
        receipts: list[bytes] = []
        for seq, outcome in await self._select(sql, payer, end.to_bytes(8), limit):
            if not outcome or int.from_bytes(seq) != end - 1 - len(receipts):
                break
            receipts.append(outcome)
        return receipts

    async def searched(self, payer: bytes) -> str | None:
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
        sql = "UPDATE payments SET outcome = ? WHERE payer = ? AND seq = ? AND signed = ? AND outcome IS NULL"
        await self._change_each(
            sql, [(outcome, *_place(entry), entry.signed) for entry, outcome in outcomes]
        )

    async def report(self, outcomes: Sequence[tuple[Entry, bytes]]) -> list[bool]:
        """Notes that a caller gets these outcomes now. Returns for each whether it is the first."""
        sql = "UPDATE payments SET outcome = coalesce(outcome, ?), reported = 1 WHERE payer = ? AND seq = ? AND signed = ? AND reported = 0"
        return await self._change_each(
            sql, [(outcome, *_place(entry), entry.signed) for entry, outcome in outcomes]
        )

    async def close(self, entry: Entry) -> None:
        """Notes that a caller has learnt all that can be known about a payment from before a restart."""
        await self._change_each(
            "UPDATE payments SET reported = 1 WHERE payer = ? AND seq = ?", [_place(entry)]
        )

    async def has(self, payer: bytes, seq: int) -> bool:
        """Whether a payment was signed with this seq."""
        return bool(
            await self._select(
                "SELECT 1 FROM payments WHERE payer = ? AND seq = ?", payer, seq.to_bytes(8)
            )
        )

    async def reply(self, entry: Entry) -> bytes | None:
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
        """Stores a reply that the caller has verified, because nodes delete it after a while."""
        await self._change("INSERT OR IGNORE INTO replies VALUES (?, ?)", entry.record.id, receipt)

    async def hand_overs(self, shard: int) -> list[bytes]:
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
        """The signed operations, oldest first."""
        return [
            signed for (signed,) in await self._select("SELECT signed FROM calls ORDER BY rowid")
        ]

    async def add_call(self, signed: bytes) -> None:
        await self._change("INSERT OR IGNORE INTO calls VALUES (?)", signed)

    async def remove_call(self, signed: bytes) -> bool:
        return await self._change("DELETE FROM calls WHERE signed = ?", signed)

    def claim(self, id: bytes, claims: contextlib.ExitStack) -> bool:
        """Takes a lock until `claims` is closed, unless somebody has it."""
        if release := self._try_lock(id.hex()):
            claims.callback(release)
        return release is not None

    @contextlib.asynccontextmanager
    async def turn(self, payer: bytes) -> AsyncIterator[None]:
        """Waits until nobody else signs for an account."""
        with contextlib.ExitStack() as claims:
            while not self.claim(payer, claims):
                await _pause()
            yield

    def _try_lock(self, name: str) -> Callable[[], None] | None:
        with self._errors(), NO_FORK:
            if self._folder:
                _make_folder(self._folder)
                return try_lock(self._folder / f"{name}.lock")
            if name in self._memory_locks:
                return None
            self._memory_locks.add(name)
            return lambda: self._memory_locks.discard(name)

    async def _entries(self, condition: str, *values: object) -> list[Entry]:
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
        """Returns whether a row has changed."""
        return (await self._change_each(sql, [values]))[0]

    async def _change_each(self, sql: str, rows: Sequence[Sequence[object]]) -> list[bool]:
        """The same for any number of rows, in one transaction."""
        return (
            await self._transact(
                lambda database: [database.execute(sql, values).rowcount > 0 for values in rows]
            )
            if rows
            else []
        )

    async def _transact(self, work: Callable[[sqlite3.Connection], list[Any]]) -> list[Any]:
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
        if self._folder is None:
            if self._process != os.getpid():
                raise SmtError(
                    "store",
                    "a journal in memory cannot be shared with a forked process: give the wallet a folder",
                )
            self._memory = self._memory or sqlite3.connect(
                ":memory:", isolation_level=None, check_same_thread=False
            )
            yield self._memory
            return
        _make_folder(self._folder)
        # It is opened for each transaction, because an open database must not be carried across a fork.
        with contextlib.closing(
            sqlite3.connect(self._folder / "journal.sqlite3", timeout=0, isolation_level=None)
        ) as database:
            database.execute("PRAGMA synchronous = EXTRA")
            database.execute("PRAGMA fullfsync = ON")
            yield database

    def _prepare(self, database: sqlite3.Connection) -> None:
        (version,) = database.execute("PRAGMA user_version").fetchone()
        if version == 0:
            for statement in _SCHEMA:
                database.execute(statement)
        elif version != _VERSION:
            raise SmtError(
                "store",
                f"the journal in {self._folder} has version {version}, but this library reads {_VERSION}: upgrade it",
            )
        database.execute(_REPLIES)
        database.execute(_SEARCHED)

    @contextlib.contextmanager
    def _errors(self) -> Iterator[None]:
        try:
            yield
        except (OSError, sqlite3.Error, Unproven) as error:
            raise SmtError(
                "store", f"cannot use the journal in {self._folder or 'memory'}: {error}"
            ) from error


def journal_of(journal: JournalLike | None) -> Journal:
    return journal if isinstance(journal, Journal) else Journal(journal)


def _place(entry: Entry) -> tuple[bytes, bytes]:
    return entry.record.payer, entry.record.seq.to_bytes(8)


def _row(entry: Entry) -> tuple[object, ...]:
    return *_place(entry), entry.signed, entry.idempotency_key, entry.outcome


async def _pause() -> None:
    await asyncio.sleep(_POLL_SECONDS * random.uniform(0.5, 1.5))


def _default_folder() -> Path:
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
    """Makes a folder and those above it, for this user alone and durably."""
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
