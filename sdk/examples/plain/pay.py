"""Pays each order of a database exactly once, with plain JSON-RPC and none of smt-node's code.

    pip install bech32m blake3 pynacl
    python3 pay.py orders.db KEY-FILE NETWORK-NUMBER http://127.0.0.1:9100 [MORE-ENDPOINTS…]

The database needs a table `orders (payee, amount, id, receipt)`, with payee and amount filled in.
You can kill this program at any moment, and run it again.

No endpoint can make it pay twice. But it does not verify receipts, so it believes an endpoint that
calls an order paid. To check one, save its bytes and run `smt-node verify`.
"""

import http.client
import json
import random
import secrets
import sqlite3
import struct
import sys
import time
import urllib.request
import uuid
from pathlib import Path

from bech32m import codecs
from blake3 import blake3
from nacl.signing import SigningKey


def new_id():
    """Makes a UUID of version 7: milliseconds since 1970, version, variant and random bits."""
    random_bits = secrets.randbits(12) << 64 | secrets.randbits(62)
    return str(uuid.UUID(int=time.time_ns() // 10**6 << 80 | 7 << 76 | 2 << 62 | random_bits))


def digest(context, data):
    return blake3(data, derive_key_context=context).digest()


def call(url, method, **params):
    """Returns the result of a request, or None after any error."""
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params})
    try:
        with urllib.request.urlopen(url, body.encode(), timeout=10) as response:
            reply = json.load(response)
    except (OSError, ValueError, http.client.HTTPException) as error:
        reply = {"error": str(error)}
    if "error" in reply:
        print(f"{url}: {reply['error']}", file=sys.stderr)
    return reply.get("result")


def pay(urls, network, key, payee, amount, id):
    """Repeats a payment until its id has a receipt, and returns that receipt."""
    prefix, groups, encoding = codecs.bech32_decode(payee)
    public_key = bytes(key.verify_key)
    account = digest("smt 2026-11-20 account address", public_key)
    payer = codecs.bech32_encode(prefix, codecs.convertbits(account, 8, 5), encoding)
    # These are the payee, the amount, the length of an empty memo, and the id.
    terms = bytes(codecs.convertbits(groups, 5, 8, False)) + struct.pack("<QI", amount, 0)
    terms += uuid.UUID(id).bytes
    while True:
        # Step 1: look the id up.
        found = call(urls[0], "smt_getRequests", address=payer, ids=[id])
        request = found["requests"][0] if found else {"state": "pending"}
        if request["state"] == "too_old":
            sys.exit(f"{id} is too old: revoke it, and look it up in the archive")

        # Step 2: sign it at the reported seq. That is harmless even if it was signed before.
        if request["state"] == "unused":
            if int(found["balance"]) < amount:
                sys.exit(f"{payer} cannot afford {id}: pay in, and run this program again")
            payment = struct.pack("<I32sQ", network, public_key, int(found["next_seq"])) + terms
            signed = payment + key.sign(digest("smt 2026-11-20 payment", payment)).signature
            request = call(urls[0], "smt_submitTransaction", payment=signed.hex(), wait="final")

        if request and request.get("receipt"):
            # A receipt contains the payment that has used the id.
            if terms not in (receipt := bytes.fromhex(request["receipt"])):
                sys.exit(f"{id} is cancelled or revoked, or has paid other terms")
            return receipt

        # Step 3: after anything but a receipt, pause and start over at the next endpoint.
        time.sleep(random.uniform(0.05, 0.5))
        urls.append(urls.pop(0))


def main(database, key_file, network, *endpoints):
    key, urls = SigningKey(bytes.fromhex(Path(key_file).read_text())), list(endpoints)
    # Each statement is a durable transaction of its own.
    orders = sqlite3.connect(database, timeout=60, isolation_level=None)
    # An order gets its id before its first attempt, and keeps it for ever.
    orders.create_function("new_id", 0, new_id)
    orders.execute("UPDATE orders SET id = new_id() WHERE id IS NULL")
    unpaid = orders.execute("SELECT payee, amount, id FROM orders WHERE receipt IS NULL")
    for payee, amount, id in unpaid.fetchall():
        receipt = pay(urls, int(network), key, payee, amount, id)
        orders.execute("UPDATE orders SET receipt = ? WHERE id = ?", (receipt, id))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) > 4 else __doc__)
