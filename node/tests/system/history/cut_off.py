"""A replica is cut off from its shard while clients still reach it. Then it restarts with its old
store."""

import json
import struct
import threading

from smt_client import Connection, Key, SharedObject, t
from websockets.sync.client import connect

from ..launcher import LONG_SECONDS, until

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


def epoch_of(node):
    return int(node.insist("smt_nodeInfo")["epoch"])


def cut_off(net, check):
    # The follower asks the first replica first.
    lonely, *others, follower = net.nodes
    table, key = lonely.outcome("smt_nodeInfo")["object"], Key.make()
    account, urls = key.address("smtdev"), [node.url for node in net.nodes]
    writer = SharedObject(Connection([other.url for other in others]), table, key)
    put = lambda value: writer.change(PUT, t.tuple(t.string, t.string), ["colour", value], t.unit)
    # Each has a connection of its own, so that it has to move on by itself.
    getter, watcher, at_follower = (
        SharedObject(Connection(endpoints), table).ask(
            GET, t.tuple(t.string), ["colour"], t.option(t.string)
        )
        for endpoints in (urls, urls, follower.url)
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
            if (found := lonely.outcome(method, params)) != "behind"
        }
        check(
            f"{when} refuses reads and is not ready",
            not answered and not lonely.is_ready(),
            answered,
        )

    put("red")
    watched = []
    threading.Thread(target=lambda: watched.extend(watcher.watch()), daemon=True).start()
    until("the clients see the first value", lambda: "red" in watched and getter.get() == "red")
    ends = {
        topic: subscribe(lonely.url, {"topic": topic, **params}) for topic, params in topics.items()
    }
    watch = ["object", "--rpc", lonely.url, "call", "--watch", "table", "get", "colour"]
    with net.machine.spawn("watch", "smt-node", *watch) as watching:
        until(
            "`object call --watch` prints the first value",
            lambda: "red" in watching.log.read_text(),
        )
        net.separate(lonely, *others)
        put("green")
        until(
            "a read and a watch move on to another replica",
            lambda: getter.get() == "green" and "green" in watched,
            0.2,
        )
        until(
            "`object call --watch` says that the replica is behind",
            lambda: "is behind" in watching.log.read_text(),
        )
    check_refusals("a replica that is cut off")
    # The replica declines before it checks the object or the signature, so both are zeros.
    network = int(lonely.outcome("smt_nodeInfo")["network"])
    call = struct.pack("<I32x32sQQQQ?II64x", network, key.public_key, 0, 0, 1, 1, False, PUT, 0)
    found = lonely.outcome("smt_submitOperation", {"operation": call.hex()})
    check("it declines an operation instead of holding it", found == "behind", found)
    reasons = {topic: end() for topic, end in ends.items()}
    check("it ends its subscriptions", set(reasons.values()) == {"behind"}, reasons)
    check(
        "it still serves old headers",
        "header" in lonely.outcome("smt_getSnapshot", {"shard": "root", "epoch": "1"}),
    )
    epoch = epoch_of(others[0])
    until("the follower gets cuts from another replica", lambda: epoch_of(follower) > epoch)
    check("the follower forwards reads to another replica", at_follower.get() == "green")
    proof = follower.outcome("smt_getObjectProof", {"object": table, "key": "00"})
    check(
        "it does so for proofs too, although an old one would be true",
        int(proof["epoch"]) >= epoch,
        proof,
    )

    lonely.kill()
    epoch = epoch_of(others[0])
    lonely.start()
    stored = epoch_of(lonely)
    check_refusals("a replica that restarts with an old store")
    net.heal()
    until("it is ready", lambda: lonely.is_ready(), 0.002)
    ready = epoch_of(lonely)
    check(
        "it is ready only when it has caught up",
        ready > epoch,
        f"epoch {stored} in its store, {epoch} in the shard, ready at {ready}",
    )
