"""A shop that takes orders, recognizes their payments by the memo, and refunds all other payments.

    python3 shop.py order tea --name order-1    prints what to pay to whom, and the memo
    python3 shop.py run                         follows the payments to the shop
    python3 shop.py orders                      lists the orders, with the payment of each

You can kill it at any line and repeat the command. Each step can be done twice without harm, and
the position in the stream of payments is stored last. So no order is lost, no payment counts twice,
and nothing is refunded twice.
"""

import argparse
import os
import secrets
import sqlite3
import sys
import time
from pathlib import Path

from smt_client import Connection, Key, Payment, SmtError, Wallet, new_id

PRICES = {"tea": 250, "cake": 400}
REFUND = b"refund"


def open_books(folder: Path) -> sqlite3.Connection:
    folder.mkdir(mode=0o700, parents=True, exist_ok=True)
    # Each statement is a durable transaction of its own.
    books = sqlite3.connect(folder / "shop.db", timeout=60, isolation_level=None)
    books.execute(
        "CREATE TABLE IF NOT EXISTS shop AS SELECT ? AS secret, NULL AS cursor",
        (Key.make().export(),),
    )
    books.execute(
        "CREATE TABLE IF NOT EXISTS orders (name PRIMARY KEY, item, price, memo UNIQUE, payment, receipt)"
    )
    books.execute("CREATE TABLE IF NOT EXISTS refunds (payment PRIMARY KEY, id)")
    return books


def take_order(books: sqlite3.Connection, wallet: Wallet, name: str, item: str) -> None:
    # Nobody can guess the memo. So its payment cannot come before the order, be refunded, and count
    # for the order after a restart.
    memo = secrets.token_hex(12).encode()
    books.execute(
        "INSERT OR IGNORE INTO orders VALUES (?, ?, ?, ?, NULL, NULL)",
        (name, item, PRICES[item], memo),
    )
    ordered, price, memo = books.execute(
        "SELECT item, price, memo FROM orders WHERE name = ?", (name,)
    ).fetchone()
    if ordered != item:
        sys.exit(f"the order {name} is for {ordered}; choose another name")
    print(f"smt-node wallet send --to {wallet.address()} --amount {price} --memo {memo.decode()}")


def follow_payments(books: sqlite3.Connection, wallet: Wallet) -> None:
    (cursor,) = books.execute("SELECT cursor FROM shop").fetchone()
    stream = wallet.incoming(after=cursor)
    while True:
        try:
            # The library has verified the payment's receipt, and takes payee, amount and memo from
            # it.
            payment = stream.next(timeout=60)
        except SmtError as error:
            if error.kind != "timeout":
                raise
            # Keep the cursor fresh while nobody pays, because nodes prune old epochs.
            books.execute("UPDATE shop SET cursor = ?", (stream.cursor,))
            continue
        if not pays_order(books, payment):
            refund(books, wallet, payment)
        books.execute("UPDATE shop SET cursor = ?", (payment.cursor,))


def pays_order(books: sqlite3.Connection, payment: Payment) -> bool:
    """Marks the payment's order as paid. After a restart the same payment may come again, and is
    still the order's."""
    if payment.amount >= 2**63:  # More than any price, and than SQLite's integers hold.
        return False
    update = "UPDATE orders SET payment = ?, receipt = ? WHERE memo = ? AND price = ? AND (payment IS NULL OR payment = ?)"
    return (
        books.execute(
            update, (payment.id, payment.receipt, payment.memo, payment.amount, payment.id)
        ).rowcount
        == 1
    )


def refund(books: sqlite3.Connection, wallet: Wallet, payment: Payment) -> None:
    # The payer bears the fee, or small payments could drain the shop. A refund is not refunded, or
    # two shops would never stop.
    amount = payment.amount - wallet.fee()
    if amount <= 0 or payment.memo == REFUND:
        return
    # The refund gets its id before its first attempt, and keeps it after a restart.
    books.execute("INSERT OR IGNORE INTO refunds VALUES (?, ?)", (payment.id, new_id()))
    (id,) = books.execute("SELECT id FROM refunds WHERE payment = ?", (payment.id,)).fetchone()
    while True:
        try:
            # The payer may be an object. Its refusal must not stop the shop, so we do not wait for
            # its outcome.
            wallet.pay(payment.payer, amount, REFUND, "final", id=id)
            return
        except SmtError as error:
            # An endpoint can lag behind the one that has listed the payment.
            if not error.retryable and error.kind != "insufficient_funds":
                raise
            print(f"The refund of {payment.id} waits: {error}", file=sys.stderr)
            time.sleep(1)


def list_orders(books: sqlite3.Connection, connection: Connection) -> None:
    for name, item, receipt in books.execute(
        "SELECT name, item, receipt FROM orders ORDER BY rowid"
    ):
        # A stored receipt proves the payment to anybody who knows the genesis.
        print(
            name, item, f"paid by {connection.verify_receipt(receipt).id}" if receipt else "unpaid"
        )


def main(arguments: list[str]) -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawTextHelpFormatter
    )
    parser.add_argument(
        "--data",
        type=Path,
        default="shop-data",
        help="folder of the shop's key, orders and refunds",
    )
    parser.add_argument(
        "--rpc", default="ws://127.0.0.1:9100", help="endpoints, separated by commas"
    )
    parser.add_argument(
        "--genesis", help="the network's genesis hash; only a development network works without it"
    )
    commands = parser.add_subparsers(dest="command", required=True)
    order = commands.add_parser("order")
    order.add_argument("item", choices=PRICES)
    order.add_argument(
        "--name",
        required=True,
        help="names the order, so that repeating the command makes no second one",
    )
    commands.add_parser("run")
    commands.add_parser("orders")
    options = parser.parse_args(arguments)

    os.umask(0o077)
    books = open_books(options.data)
    key = Key(*books.execute("SELECT secret FROM shop").fetchone())
    with Connection(options.rpc.split(","), genesis=options.genesis) as connection:
        wallet = Wallet(connection, key)
        if options.command == "order":
            take_order(books, wallet, options.name, options.item)
        elif options.command == "run":
            follow_payments(books, wallet)
        else:
            list_orders(books, connection)


if __name__ == "__main__":
    main(sys.argv[1:])
