"""A custodian that holds money for customers. docs/build/exchanges.md explains it.

Each command does its work and exits, and you can repeat it after any failure. The books are in
books.db. All keys except the cold one are derived from the secret in the file `seed`.
"""

import argparse
import asyncio
import contextlib
import hashlib
import os
import sqlite3
import sys
import tempfile
import time

from smt_client import AsyncConnection, AsyncWallet, Key, SmtError

SCHEMA = """
CREATE TABLE IF NOT EXISTS accounts (address PRIMARY KEY, owner UNIQUE, cursor);
CREATE TABLE IF NOT EXISTS changes (address, id, kind, amount INTEGER, time, cursor,
                                    PRIMARY KEY (address, id));
CREATE TABLE IF NOT EXISTS withdrawals (reference PRIMARY KEY, id, customer, payee, amount INTEGER,
                                        state, payment);
"""
#: The owners of the custodian's own accounts. Every other owner is a customer.
HOT, COLD = "(hot)", "(cold)"
#: How many accounts are worked on at once.
ACCOUNTS_AT_ONCE = 16


class Custodian:
    def __init__(self, connection: AsyncConnection, timeout: float) -> None:
        self.connection, self.timeout, self.has_failed = connection, timeout, False
        self.books = sqlite3.connect("books.db")
        self.books.executescript(SCHEMA)

    def rows(self, query: str, *values: object) -> list[tuple]:
        return self.books.execute(query, values).fetchall()

    def total(self, query: str, *values: object) -> int:
        return self.rows(query, *values)[0][0] or 0

    def wallet(self, owner: str) -> AsyncWallet:
        with open("seed", "rb") as file:
            secret = hashlib.blake2b(owner.encode(), key=file.read(), digest_size=32)
        return AsyncWallet(self.connection, Key(secret.hexdigest()))

    def booked(self, address: str) -> int:
        return self.total("SELECT sum(amount) FROM changes WHERE address = ?", address)

    def owed(self, customer: str) -> int:
        """Returns a customer's deposits, less all withdrawals that have paid or still may."""
        deposits = "SELECT sum(amount) FROM changes JOIN accounts USING (address) WHERE owner = ?"
        taken = "SELECT sum(amount) FROM withdrawals WHERE customer = ? AND state != 'failed'"
        return self.total(f"{deposits} AND kind != 'paid'", customer) - self.total(taken, customer)

    def complain(self, text: str) -> None:
        self.has_failed = True
        print(text, file=sys.stderr)

    async def for_each(self, work, rows: list[tuple]) -> None:
        """Runs `work` for each row. A failure, as of a dead shard, holds no other row up."""
        room = asyncio.Semaphore(ACCOUNTS_AT_ONCE)

        async def one(row: tuple) -> None:
            try:
                async with room, asyncio.timeout(self.timeout):
                    await work(*row)
            except SmtError as error:
                self.complain(f"{row[0]}: {error.kind}: {error.message}")
            except TimeoutError:
                self.complain(f"{row[0]}: timeout: its shard does not answer")

        await asyncio.gather(*map(one, rows))

    async def open_account(self, owner: str, address: str | None = None) -> str:
        """Returns an owner's address. A new one is stored with its first cursor."""
        if known := self.rows("SELECT address FROM accounts WHERE owner = ?", owner):
            return known[0][0]
        address = address or await self.wallet(owner).address()
        cursor = await self.connection.newest_cursor(address, timeout=self.timeout)
        with self.books:
            self.rows("INSERT INTO accounts VALUES (?, ?, ?)", address, owner, cursor)
        return address

    async def catch_up(self, address: str) -> None:
        """Books all changes of an account up to its shard's newest cut."""
        goal = await self.connection.newest_cursor(address)
        while True:
            [(cursor,)] = self.rows("SELECT cursor FROM accounts WHERE address = ?", address)
            try:
                return await self.follow(address, cursor, goal)
            except SmtError as error:
                if error.kind != "undone":
                    raise
                self.step_back(address, cursor)

    async def follow(self, address: str, cursor: str | None, goal: str) -> None:
        move = "UPDATE accounts SET cursor = ? WHERE address = ?"
        async with self.connection.changes(address, cursor) as stream:
            while (stream.cursor or "") < goal:
                with contextlib.suppress(TimeoutError):
                    change = await asyncio.wait_for(anext(stream), 0.2)
                    row = change.payment.id, change.kind, change.amount, change.time.isoformat()
                    with self.books:
                        book = "INSERT OR IGNORE INTO changes VALUES (?, ?, ?, ?, ?, ?)"
                        self.rows(book, address, *row, change.cursor)
                        self.rows(move, change.cursor, address)
            with self.books:
                self.rows(move, stream.cursor, address)

    def step_back(self, address: str, undone: str) -> None:
        """Reverses the booking at a cursor that a disaster has lost, and goes to the one before."""
        with self.books:
            lost = "DELETE FROM changes WHERE address = ? AND cursor = ? RETURNING id, amount"
            for id, amount in self.rows(lost, address, undone):
                print(f"{address}: a restart has undone {id} of {amount}", file=sys.stderr)
                self.rows("UPDATE withdrawals SET state = 'open' WHERE payment = ?", id)
            before = "(SELECT max(cursor) FROM changes WHERE address = ?1)"
            self.rows(f"UPDATE accounts SET cursor = {before} WHERE address = ?1", address)

    async def pay_out(self, reference: str, id: str, payee: str, amount: int) -> None:
        try:
            outcome = "paid", (await self.wallet(HOT).pay(payee, amount, id=id)).id
        except SmtError as error:
            if not error.final:
                raise  # This settles nothing, so the withdrawal stays open with its id.
            outcome = "failed", None
            self.complain(f"{reference} has failed for good: {error.kind}: {error.message}")
        with self.books:
            settle = "UPDATE withdrawals SET state = ?, payment = ? WHERE reference = ?"
            self.rows(settle, *outcome, reference)

    # --- The commands ---

    async def init(self, cold: str) -> None:
        """Makes the seed, and prints the hot address. The cold address must be new."""
        # The file gets its name only when it is complete, and never replaces another.
        with contextlib.suppress(FileExistsError), tempfile.NamedTemporaryFile(dir=".") as file:
            file.write(os.urandom(32))
            file.flush()
            os.fsync(file.fileno())
            os.link(file.name, "seed")
        await self.open_account(COLD, cold)
        print(await self.open_account(HOT))

    async def address(self, customer: str) -> None:
        """Prints a customer's deposit address."""
        print(await self.open_account(customer))

    async def sync(self) -> None:
        """Books the changes of all accounts, and pays the open withdrawals."""
        await self.for_each(self.catch_up, self.rows("SELECT address FROM accounts"))
        unpaid = "SELECT reference, id, payee, amount FROM withdrawals WHERE state = 'open'"
        await self.for_each(self.pay_out, self.rows(unpaid))

    async def balance(self, customer: str) -> None:
        """Prints what the custodian owes a customer."""
        if not self.rows("SELECT 1 FROM accounts WHERE owner = ?", customer):
            return self.complain(f"there is no customer {customer}")
        print(self.owed(customer))

    async def withdraw(self, reference: str, customer: str, payee: str, amount: str) -> None:
        """Records a withdrawal under the caller's reference, and prints its state."""
        id = await self.connection.new_id(await self.open_account(HOT))
        with self.books:
            self.books.execute("BEGIN IMMEDIATE")
            if not self.rows("SELECT 1 FROM withdrawals WHERE reference = ?", reference):
                if not amount.isdecimal() or not 0 < int(amount) <= self.owed(customer):
                    return self.complain(f"{customer} cannot withdraw {amount}")
                row = reference, id, customer, payee, int(amount)
                self.rows("INSERT INTO withdrawals VALUES (?, ?, ?, ?, ?, 'open', NULL)", *row)
        recorded = "SELECT customer, payee, amount, state FROM withdrawals WHERE reference = ?"
        [(*terms, state)] = self.rows(recorded, reference)
        if list(map(str, terms)) != [customer, payee, amount]:
            return self.complain(f"{reference} is another withdrawal")
        print(state)

    async def sweep(self) -> None:
        """Moves all deposits to the cold address. A repeated sweep is harmless, so it has no id."""
        cold = await self.open_account(COLD)

        async def move(address: str, owner: str) -> None:
            if self.booked(address) and (amount := await self.wallet(owner).payable()):
                await self.wallet(owner).pay(cold, amount)
                print(f"{owner}: {amount}")

        deposits = "SELECT address, owner FROM accounts WHERE owner NOT IN (?, ?)"
        await self.for_each(move, self.rows(deposits, HOT, COLD))

    async def refill(self, amount: str) -> None:
        """Prints the command with which the cold key, on its own machine, pays the hot address."""
        cold, hot = await self.open_account(COLD), await self.open_account(HOT)
        seq = (await self.connection.call("smt_getAccount", {"address": cold}))["next_seq"]
        id = await self.connection.new_id(cold)
        print(f"smt-node wallet sign --to {hot} --amount {int(amount)} --seq {seq} --id {id}")

    async def reconcile(self) -> None:
        """Compares each account's books with its balance, and all assets with the debts."""

        async def compare(address: str) -> None:
            # A balance includes final payments that no cut has listed yet, so allow them some time.
            deadline = time.monotonic() + self.timeout / 2
            while True:
                await self.catch_up(address)
                balance = await self.balance_of(address)
                if balance == (booked := self.booked(address)):
                    return
                if time.monotonic() > deadline:
                    return self.complain(f"{address} has {balance}, but its books say {booked}")
                await asyncio.sleep(1)

        await self.for_each(compare, self.rows("SELECT address FROM accounts"))
        customers = self.rows("SELECT owner FROM accounts WHERE owner NOT IN (?, ?)", HOT, COLD)
        debts = sum(self.owed(customer) for (customer,) in customers)
        debts += self.total("SELECT sum(amount) FROM withdrawals WHERE state = 'open'")
        assets = self.total("SELECT sum(amount) FROM changes")
        print(f"assets {assets}, debts {debts}")
        if assets < debts:
            self.complain("the debts exceed the assets. Add money of your own for the fees")

    async def balance_of(self, address: str) -> int:
        try:
            account = await self.connection.insist("smt_getAccount", {"address": address})
        except SmtError as error:
            if error.kind == "unknown_account":
                return 0
            raise
        return int(account["balance"])


async def main() -> bool:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--endpoint", action="append", required=True, metavar="URL")
    parser.add_argument("--genesis", required=True, metavar="HASH")
    parser.add_argument("--timeout", type=float, default=120, help="seconds for each account")
    commands = parser.add_subparsers(dest="command", required=True)
    for name in "init address sync balance withdraw sweep refill reconcile".split():
        method = getattr(Custodian, name)
        command = commands.add_parser(name, help=method.__doc__)
        for argument in list(method.__annotations__)[:-1]:
            command.add_argument(argument)
    options = vars(parser.parse_args())
    if options.get("customer") in (HOT, COLD):
        parser.error("that name is reserved for the custodian's own account")
    async with AsyncConnection(options.pop("endpoint"), options.pop("genesis")) as connection:
        custodian = Custodian(connection, options.pop("timeout"))
        try:
            await getattr(custodian, options.pop("command"))(**options)
        except SmtError as error:
            custodian.complain(f"{error.kind}: {error.message}")
        return custodian.has_failed


if __name__ == "__main__":
    sys.exit(asyncio.run(main()))
