"""Users of the release's example applications, with the clients that the release generates, and the
clients of the history test."""

import hashlib
import importlib
import json
import random
import shlex
import sys

from smt_client import Key, SmtError, rows

from ..history.verdicts import verdicts
from ..history.workload import Workload
from ..launcher import LONG_SECONDS, until
from . import plan
from .actor import Actor, same
from .waits import Wait


def write_key(net, role):
    """Makes the key of somebody who uses the command line, and returns its address."""
    key, file = Key.make(), net.users.home / f"{role}.key"
    file.touch(0o600)
    file.write_text(key.export())
    return key.address(plan.PREFIX)


def object_command(net, role, words):
    return json.loads(net.users.run(f"smt-node object {words} --key-file {role}.key --yes --json"))


def publish(net, module, flags=""):
    """Returns the address of a new object, which has the usual rates."""
    words = f"publish {shlex.quote(str(module))} --gas-money {plan.GAS_AMOUNT} {flags}"
    return object_command(net, "developer", words)["object"]


class Application(Actor):
    """An object and two users. They are guests with new keys and no money, like the attackers."""

    def __init__(self, name, net, flags=""):
        super().__init__(name)
        module = net.options.release / f"share/smt-node/programs/{name}.wasm"
        self.address = publish(net, module, flags)
        net.users.run(
            f"smt-node object client {self.address} --language python --library package --out {name}"
        )
        sys.path.append(str(net.users.home / name))
        self.module = importlib.import_module(f"{name}_client")
        self._net, self.keys = net, [Key.make(), Key.make()]
        self.connect()

    def connect(self):
        """One user begins at a replica, and the other at the follower. As the book advises, each
        has one endpoint on each machine."""
        net = self._net
        others = [node for node in net.replicas_of(self.address) if node.machine.name != "ada"]
        lists = [net.urls(self.address, 1), [node.url for node in [net.follower, *others]]]
        self._connections = [net.connect(urls) for urls in lists]
        self.users = self.clients(self.address)

    def clients(self, address):
        """Returns a client of this object for each of the two users."""
        return [
            getattr(self.module, self.name.title())(connection, address, key)
            for connection, key in zip(self._connections, self.keys)
        ]


class Chat(Application):
    """Its users post in turn. Three of the attacks are on this chat."""

    pause_seconds = 1

    def __init__(self, net):
        super().__init__("chat", net, f"--units {plan.CHAT_UNITS}")
        self._posted = []

    def step(self):
        text, user = f"message {len(self._posted)}", self.users[len(self._posted) % 2]
        with self.waiting("post"):
            self._posted.append((user.post("general", text), text))

    def verdicts(self):
        reader = self.users[0]
        reader.me().confirmed()
        found = [
            (message.id, message.text)
            for message in rows(lambda page: reader.messages("general", page))
        ]
        yield same(
            "the chat has each message once, in order", self._posted, found[::-1], "messages"
        )


class Queue(Application):
    def __init__(self, net):
        super().__init__("queue", net)
        self._jobs = 0

    def step(self):
        producer, worker = self.users
        with self.waiting("submit"):
            producer.submit(random.randbytes(1000), 0)
        with self.waiting("take"):
            lease = worker.take(600_000)
        with self.waiting("complete"):
            worker.complete(lease.job, lease.token, hashlib.sha256(lease.payload).digest())
        self._jobs += 1

    def verdicts(self):
        counts = self.users[0].counts().confirmed()
        holds = counts.done == counts.leases == self._jobs > 0 and counts.open == counts.dead == 0
        seen = f"{self._jobs} submitted, {counts.leases} leased, {counts.done} done, {counts.open + counts.dead} left"
        yield "the queue has run each job once", holds, seen


class Cards(Application):
    """Each game creates an object and destroys it."""

    pause_seconds = 5

    def __init__(self, net):
        super().__init__("cards", net)
        self._hands = []

    def step(self):
        with self.waiting("open a table"):
            host, guest = self.clients(self.users[0].open_table("host", 2))
        with self.waiting("sit"):
            guest.sit("guest")
        with self.waiting("play"):
            host.play(self.module.MoveDraw())
        with self.waiting("confirmed read"):
            view = guest.view().confirmed(timeout=LONG_SECONDS)
        self._hands.append([seat.cards for seat in view.seats])
        with self.waiting("close"):
            host.close()

    def verdicts(self):
        yield same(
            "in each game of cards, the guest sees the host's move",
            [[6, 5]] * len(self._hands),
            self._hands,
            "games",
        )


class Arena(Application):
    """One player keeps the world ticking, 20 times a second."""

    def __init__(self, net):
        super().__init__("arena", net)
        self._ticks = []

    def connect(self):
        super().connect()
        self._session, self._player = None, self.users[0]

    def step(self):
        try:
            with self.waiting("steer"):
                self._player.steer((random.randrange(3000), random.randrange(3000)), False)
        except SmtError as error:
            # A player who loses the connection has left the game.
            if error.kind != "not_playing":
                raise
            self._enter()
        with self.waiting("read"):
            self._ticks.append(self._player.near((0, 0)).get(timeout=LONG_SECONDS).tick)

    def _enter(self):
        with self.waiting("join"):
            self._session = self._session or self._player.online.join(None)
        try:
            with self.waiting("spawn"):
                self._player.spawn("blob")
        except SmtError as error:
            # The session comes back by itself.
            if error.kind != "not_online":
                raise

    def verdicts(self):
        if self._session:
            self._session.leave()
        ticks = self._ticks
        yield (
            "the arena still ticks, and has never gone back",
            ticks == sorted(ticks) and ticks[-1] > ticks[-5],
            f"{ticks[-1]:,} ticks",
        )


class History(Actor):
    """Runs the clients of the history test. Its own steps copy the object's log before the replicas
    prune it."""

    def __init__(self, net):
        super().__init__("history")
        self._net, self._nodes, self._address = net, net.replicas, publish(net, net.options.cells)
        self._log, self._next = [], "0"
        # The history needs the ordinals of refused calls. Those of a guest would fail their trial
        # and never reach the log, so these callers pay for themselves.
        object_command(net, "caller", f"fund --gas-money {plan.GAS_AMOUNT}")
        self._payer = Key((net.users.home / "caller.key").read_text())

    def start(self):
        self._work = Workload(
            self._nodes, self._address, 1, self._net.genesis, pause=3, payer=self._payer
        )
        super().start()

    def finish(self):
        self._work.stop()
        super().finish()
        self._copy_waits()

    def step(self):
        self._copy_waits()
        self._copy_log(random.choice(self._nodes).call)

    def _copy_waits(self):
        self.waits += [
            Wait(f"history: {call['method']}", call["start"] / 1e9, call["end"] / 1e9)
            for call in self._work.operations[len(self.waits) :]
        ]

    def _copy_log(self, call):
        while (
            page := call("smt_getOperations", {"object": self._address, "from": self._next})
        ) and page["next"] != self._next:
            self._log += [int(operation["ordinal"]) for operation in page["operations"]]
            self._next = page["next"]

    def verdicts(self):
        work = self._work
        for node in self._nodes:
            until("each replica confirms a read", lambda: work.read(node, "confirmed"))
        self._copy_log(self._nodes[0].insist)
        (self._net.users.home / "history.jsonl").write_text(
            "\n".join(map(json.dumps, work.operations + work.reads))
        )
        answered = sorted(call["ordinal"] for call in work.operations)
        yield same(
            "the log has each answered operation once, and no other",
            answered,
            self._log,
            "operations",
        )
        yield from verdicts(work, self._net.options.checker, plan.EPOCH_MS)
