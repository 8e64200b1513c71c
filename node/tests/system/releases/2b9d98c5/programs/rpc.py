"""Follows "JSON-RPC" and "Byte formats", with none of smt-node's code.

Its argument is an endpoint.
"""

import json
import secrets
import struct
import sys
import time
import urllib.request
import uuid
from pathlib import Path
from urllib.parse import urlsplit

import cbor2
from bech32m import codecs
from blake3 import blake3
from nacl.signing import SigningKey
from websockets.sync.client import connect

GENESIS = "1569089fb0ba44370f20481e5f5b5d03104ef91650e6337dca6cb379c18528ac"
KIOSK = "smtdev18tgltwy3292f2qtscxzxrvktktzjuzj8d6h2k6h73ul8h8jdx3xsycvx2w"
CARRIER = "smtdev1u4a78np6mhav989ruetkau9zjgdgg8pnc53q20trtsv63yg0t4ksqdhjfx"
URL = sys.argv[1]
WAIT = {"timeout_ms": 60_000}


def post(body):
    with urllib.request.urlopen(URL, json.dumps(body).encode(), timeout=90) as response:
        return json.load(response)


def request(method, params, **more):
    return {"jsonrpc": "2.0", "id": 1, "method": method, "params": params, **more}


def call(method, /, **params):
    """Repeats a call while its error may pass."""
    for _ in range(600):
        reply = post(request(method, params))
        if "result" in reply:
            return reply["result"]
        assert reply["error"]["data"]["retryable"], (method, reply)
        time.sleep(0.2)
    raise AssertionError((method, reply))


def kind(method, /, **params):
    return post(request(method, params))["error"]["data"]["kind"]


def digest(context, data):
    return blake3(data, derive_key_context=f"smt {context}").digest()


def address_of(public_key):
    account = digest("2026-11-20 account address", public_key)
    return codecs.bech32_encode(
        "smtdev", codecs.convertbits(account, 8, 5), codecs.Encoding.BECH32M
    )


def raw(address):
    return bytes(codecs.convertbits(codecs.bech32_decode(address)[1], 5, 8, False))


def new_id():
    random_bits = secrets.randbits(12) << 64 | secrets.randbits(62)
    return uuid.UUID(int=time.time_ns() // 10**6 << 80 | 7 << 76 | 2 << 62 | random_bits)


def signed(context, record):
    return (record + KEY.sign(digest(context, record)).signature).hex()


def payment(network, seq, payee, amount, memo, id):
    head = struct.pack("<I32sQ32sQI", network, PUBLIC_KEY, seq, raw(payee), amount, len(memo))
    return signed("2026-11-20 payment", head + memo + id.bytes)


def operation(network, id, method, *values):
    lane, arguments = digest("2027-01-03 request lane", id.bytes)[:8], cbor2.dumps(values)
    place = network, raw(KIOSK), PUBLIC_KEY, lane, 0, (id.int >> 80) * 1000 + 300_000_000
    head = struct.pack("<I32s32s8sQQQBII", *place, 10_000_000, 0, method, len(arguments))
    return signed("2026-12-22 operation", head + arguments)


def value(text):
    return cbor2.loads(bytes.fromhex(text))


def key_in_first_shard():
    """The endpoint has that shard. Other shards' replicas take turns, and one of them may lag."""
    while True:
        key = SigningKey.generate()
        if call("smt_getProof", address=address_of(bytes(key.verify_key)))["shard"] == "0":
            return key


def node():
    info = call("smt_nodeInfo")
    assert (info["genesis_hash"], info["address_prefix"]) == (GENESIS, "smtdev")
    assert (info["kind"], info["level"], info["committee_size"]) == ("development", 1, 4)
    assert (info["quorum"], info["limits"]["prices"]["fee"]) == (3, "1")
    genesis = call("smt_getGenesis")
    assert (genesis["hash"], genesis["file"]) == (GENESIS, Path("genesis.bin").read_bytes().hex())
    assert call("smt_getReplica", shard="2", replica=1)["shard"] == "2"
    assert len(call("smt_getSeats")["seats"]) == 4
    assert len(call("smt_getHandOvers", shard="0")["hand_overs"]) >= 1
    assert call("smt_getEvidence")["records"] == []
    assert any(peer["connected"] for peer in call("smt_getPeers")["peers"])
    assert len(call("smt_getSnapshot", shard="0")["signatures"]) >= 3
    cut = call("smt_getGlobalCut")
    assert int(cut["supply"]) + int(cut["in_flight"]) - int(cut["early"]) == int(genesis["supply"])
    assert "0" in [shard["shard"] for shard in call("smt_getActivity")["shards"]]
    assert "smt_getAccount" in [method["name"] for method in call("rpc.discover")["methods"]]
    for path, text in [("readyz", '"ready"'), ("metrics", "smt_"), ("openrpc.json", "openrpc")]:
        with urllib.request.urlopen(f"{URL}/{path}") as response:
            assert text in response.read().decode()
    assert kind("smt_getAccount", address=KIOSK, unknown=1) == "invalid_params"
    return info["network"]


def payments(network):
    own, shop, id = (
        address_of(PUBLIC_KEY),
        address_of(bytes(key_in_first_shard().verify_key)),
        new_id(),
    )
    assert kind("smt_getAccount", address=own) == "unknown_account"
    assert call("smt_faucet", address=own, amount="5000", wait="credited", **WAIT)["receipt"]
    while (found := call("smt_getRequests", address=own, ids=[str(id)]))["balance"] == "0":
        time.sleep(0.2)
    assert (found["balance"], found["next_seq"]) == ("5000", "0")
    assert found["requests"][0]["state"] == "unused"

    first = payment(network, 0, shop, 250, b"tea", id)
    paid = call("smt_submitTransaction", payment=first, wait="credited", **WAIT)
    assert paid["id"] == digest("2026-11-20 payment", bytes.fromhex(first)[:-64]).hex()
    assert paid["receipt"].startswith(b"rcpt".hex()) and first in paid["receipt"]
    assert call("smt_submitTransaction", payment=first, wait="final")["id"] == paid["id"]
    assert first in call("smt_getReceipt", id=paid["id"])["receipt"]
    assert call("smt_getRequests", address=own, ids=[str(id)])["requests"][0]["state"] == "paid"
    fields = call("smt_getTransaction", id=paid["id"])["payment"]
    assert (fields["payer"], fields["amount"], fields["request_id"]) == (own, "250", str(id))
    assert len(call("smt_getTransactions", ids=[paid["id"]])["transactions"]) == 1

    more = [payment(network, seq, shop, seq, b"", new_id()) for seq in [1, 2]]
    outcomes = call("smt_submitTransactions", payments=more, wait="credited", **WAIT)["outcomes"]
    assert all("result" in outcome for outcome in outcomes), outcomes
    while len(entries := call("smt_getAccountHistory", address=shop)["entries"]) < 3:
        time.sleep(0.2)
    assert sorted(int(entry["amount"]) for entry in entries) == [1, 2, 250]
    assert {(entry["direction"], entry["counterparty"]) for entry in entries} == {("in", own)}
    assert call("smt_getProof", address=shop)["proof"]
    rows = call("smt_getEpochs", shard="0", epoch="1")
    assert rows["next"] and "payments" in call("smt_getEpochs", cursor=rows["next"][0])

    buying = payment(
        network, 3, KIOSK, 200, b"\xff" + struct.pack("<I", 13) + b"\x81\x02", new_id()
    )
    bought = call("smt_submitTransaction", payment=buying, wait="final", **WAIT)
    assert value(call("smt_getOutcome", id=bought["id"], object=KIOSK, **WAIT)["answer"]) == 3

    # These are a batch, and parameters by position.
    replies = post([request("smt_getAccount", [KIOSK]), request("smt_getTime", [KIOSK])])
    assert replies[0]["result"]["address"] == KIOSK and int(replies[1]["result"]["time_us"]) > 0


def objects(network):
    about = call("smt_getObject", object=KIOSK)
    assert (json.loads(about["description"])["name"], about["sealed"]) == ("Kiosk", False)
    module = call("smt_getProgram", program=about["program"], object=KIOSK)["module"]
    assert module == Path("kiosk.wasm").read_bytes().hex()
    assert int(call("smt_getResources", address=KIOSK)["gas"]["balance"]) > 0
    assert value(call("smt_readObject", object=CARRIER, method=1, arguments="80")["answer"]) == 1
    assert value(call("smt_simulate", object=CARRIER, method=2, arguments="8104")["answer"]) == 5
    entry = call("smt_getObjectState", object=CARRIER, limit=1)["entries"][0]
    assert entry["value"] in call("smt_getObjectProof", object=CARRIER, key=entry["key"])["proof"]
    assert call("smt_getScheduledCalls", object=CARRIER)["calls"] == []

    naming = operation(network, new_id(), 4, "Robin")
    done = call("smt_submitOperation", operation=naming, **WAIT)
    assert call("smt_submitOperation", operation=naming)["ordinal"] == done["ordinal"]
    assert call("smt_getVerdict", operation=naming)["verdict"].startswith(b"vrdt".hex())
    receipt = call("smt_getHistoryReceipt", id=done["id"], address=KIOSK)["receipt"]
    assert receipt.startswith(b"hist".hex())
    record = call("smt_getOperation", id=done["id"], object=KIOSK)
    assert (record["caller"], record["method"]) == (address_of(PUBLIC_KEY), 4)
    listed = call("smt_getOperations", object=KIOSK, limit=1, **{"from": done["ordinal"]})
    assert listed["operations"][0]["id"] == done["id"]
    assert call("smt_getTrace", object=KIOSK, id=done["id"])["progress"] == "complete"
    assert int(call("smt_replayOperation", object=KIOSK, ordinal=done["ordinal"])["fuel"]) > 0

    read = {"object": KIOSK, "method": 5, "arguments": "80", "read": "confirmed"}
    assert kind("smt_readObject", **read) == "login_required"
    challenge, host = call("smt_getChallenge")["challenge"], urlsplit(URL).hostname.encode()
    assert challenge.startswith(GENESIS)
    login = bytes.fromhex(challenge) + PUBLIC_KEY + struct.pack("<I", len(host)) + host
    reply = post(request("smt_readObject", read, login=signed("2026-12-28 login", login)))
    assert value(reply["result"]["answer"]) == "Robin"


def subscriptions():
    with connect(URL.replace("http", "ws"), proxy=None) as socket:

        def receive(field):
            while field not in (message := json.loads(socket.recv(timeout=120))):
                assert "error" not in message, message
            return message[field]

        topic = {"topic": "answer", "address": KIOSK, "method": 3, "arguments": "80"}
        socket.send(json.dumps(request("smt_subscribe", topic)))
        subscription = receive("result")["subscription"]
        assert value(receive("params")["event"]["answer"]) == "Corner is open"
        socket.send(json.dumps(request("smt_unsubscribe", {"subscription": subscription})))
        assert receive("result")["removed"]
        socket.send(json.dumps(request("smt_subscribe", {"topic": "epochs"})))
        first, second = (int(receive("params")["event"]["epoch"]) for _ in range(2))
        assert second == first + 1


KEY = key_in_first_shard()
PUBLIC_KEY = bytes(KEY.verify_key)
NETWORK = node()
payments(NETWORK)
objects(NETWORK)
subscriptions()
