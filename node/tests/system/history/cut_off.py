"""A replica is cut off from its shard while clients still reach it. Then it restarts with its old
store."""

import json
import struct
import threading

from smt_client import Connection, Key, SharedObject, t
from websockets.sync.client import connect

from ..launcher import LONG_SECONDS, start, until
from .net import FOLLOWER

#: The follower asks this one first.
LONELY = 0
OTHERS = (1, 2)
GET, PUT = 4, 1


def subscribe(url, params):
    """Returns a function that waits for the end of the subscription and returns its reason."""
    messages = []

    def listen():
        with connect(url.replace("http", "ws"), open_timeout=LONG_SECONDS, proxy=None) as socket:
            socket.send(
                json.dumps({"jsonrpc": "2.0", "id": 1, "method": "smt_subscribe", "params": params})
            )
            while not (messages and "closed" in messages[-1].get("params", {})):
                messages.append(json.loads(socket.recv()))

    threading.Thread(target=listen, daemon=True).start()
    assert "result" in until("the subscription starts", lambda: messages)[0], messages
    return lambda: until(
        f"topic {params['topic']} ends", lambda: messages[-1].get("params", {}).get("closed")
    )


def cut_off(net, check):
    table, key = net.call(LONELY, "smt_nodeInfo")["object"], Key.make()
    account, urls = key.address("smtdev"), net.urls
    writer = SharedObject(Connection([urls[other] for other in OTHERS]), table, key)
    put = lambda value: writer.change(PUT, t.tuple(t.string, t.string), ["colour", value], t.unit)
    # Each has a connection of its own, so that it has to move on by itself.
    getter, watcher, at_follower = (
        SharedObject(Connection(endpoints), table).ask(
            GET, t.tuple(t.string), ["colour"], t.option(t.string)
        )
        for endpoints in (urls, urls, urls[FOLLOWER])
    )
    read = {"method": GET, "arguments": t.tuple(t.string).write(["colour"], "").hex()}
    reads = {
        "smt_readObject": {"object": table, **read},
        "smt_getObject": {"object": table},
        "smt_getResources": {"address": table},
        "smt_getObjectState": {"object": table},
        "smt_getOperations": {"object": table},
        "smt_getAccount": {"address": account},
        "smt_getAccountHistory": {"address": account},
        "smt_getTransactions": {"ids": ["00" * 32]},
        "smt_getGlobalCut": {},
        "smt_getOperation": {"object": table, "id": "00" * 32},
    }
    topics = {
        "epochs": {},
        "stages": {"stages": ["final"]},
        "transaction": {"id": "00" * 32},
        "account": {"address": account},
        "object": {"address": table},
        "answer": {"address": table, **read},
    }

    def check_refusals(when):
        answered = {
            method: found
            for method, params in reads.items()
            if (found := net.call(LONELY, method, params)) != "behind"
        }
        check(
            f"{when} refuses reads and is not ready",
            not answered and not net.is_ready(LONELY),
            answered,
        )

    put("red")
    watched = []
    threading.Thread(target=lambda: watched.extend(watcher.watch()), daemon=True).start()
    until("the clients see the first value", lambda: "red" in watched and getter.get() == "red")
    ends = {
        topic: subscribe(urls[LONELY], {"topic": topic, **params})
        for topic, params in topics.items()
    }
    printed = net.folder / "watch.log"
    with start(
        "object",
        "--rpc",
        urls[LONELY],
        "call",
        "--watch",
        "table",
        "get",
        "colour",
        log=printed,
        env=net.env,
    ):
        until("`object call --watch` prints the first value", lambda: "red" in printed.read_text())
        net.separate(LONELY, *OTHERS)
        put("green")
        until(
            "a read and a watch move on to another replica",
            lambda: getter.get() == "green" and "green" in watched,
            0.2,
        )
        until(
            "`object call --watch` says that the replica is behind",
            lambda: "is behind" in printed.read_text(),
        )
    check_refusals("a replica that is cut off")
    # The replica declines before it checks the object or the signature, so both are zeros.
    network = int(net.call(LONELY, "smt_nodeInfo")["network"])
    call = struct.pack("<I32x32sQQQQ?II64x", network, key.public_key, 0, 0, 1, 1, False, PUT, 0)
    found = net.call(LONELY, "smt_submitOperation", {"operation": call.hex()})
    check("it declines an operation instead of holding it", found == "behind", found)
    reasons = {topic: end() for topic, end in ends.items()}
    check("it ends its subscriptions", set(reasons.values()) == {"behind"}, reasons)
    check(
        "it still serves old headers",
        "header" in net.call(LONELY, "smt_getSnapshot", {"shard": "root", "epoch": "1"}),
    )
    epoch = net.epoch(OTHERS[0])
    until("the follower gets cuts from another replica", lambda: net.epoch(FOLLOWER) > epoch)
    check("the follower forwards reads to another replica", at_follower.get() == "green")
    proof = net.call(FOLLOWER, "smt_getObjectProof", {"object": table, "key": "00"})
    check(
        "it does so for proofs too, although an old one would be true",
        int(proof["epoch"]) >= epoch,
        proof,
    )

    net.kill(LONELY)
    epoch = net.epoch(OTHERS[0])
    net.start(LONELY)
    stored = net.epoch(LONELY)
    check_refusals("a replica that restarts with an old store")
    net.heal()
    until("it is ready", lambda: net.is_ready(LONELY), 0.002)
    ready = net.epoch(LONELY)
    check(
        "it is ready only when it has caught up",
        ready > epoch,
        f"epoch {stored} in its store, {epoch} in the shard, ready at {ready}",
    )
