"""What goes wrong, and when. A fault that does not have its effect, or from which the network does
not recover, raises an error."""

import shutil
import subprocess
import time

from ..launcher import ROOT, until
from . import plan
from .machines import wait_until_ready
from .testnet import find


class Faults:
    def __init__(self, net, clock):
        self._net, self._clock = net, clock
        #: The spans of time in which no shard had a quorum.
        self.outages = []

    def schedule(self):
        """The share of the run after which each begins.

        The second half has none, so that only traffic can make a node grow in it. A restart is
        followed by 15 minutes in which a node collects recent cuts again, so all restarts are in
        the first quarter. The disk is lost after pruning has begun.
        """
        ada, bob, eve = self._net.operators
        return [
            (0.03, "the operators upgrade in two rounds, and approve new rules", self.upgrade),
            (0.06, "each shard's sequencer is killed", lambda: self.kill(self.sequencers())),
            (0.09, "the link between Ada and Bob is cut", lambda: self.cut(ada, [bob])),
            (0.12, "Eve's clock is an hour ahead", lambda: self.set_clock(eve, 3600)),
            (
                0.17,
                "Bob loses his disk of the attacked shard, and the seat gets new keys",
                lambda: self.replace(self.attacked(bob)),
            ),
            (
                0.18,
                "Ada's replica there is killed, so that the new keys are needed",
                lambda: self.kill([self.attacked(ada)]),
            ),
            (0.20, "Eve's replicas are killed", lambda: self.kill(self._net.nodes_of(eve))),
            (0.22, "all replicas are killed at once, and restarted", self.kill_all),
            (0.35, "Ada is cut off from the other operators", lambda: self.cut(ada, [bob, eve])),
            (0.42, "Bob is cut off from the other operators", lambda: self.cut(bob, [ada, eve])),
        ]

    def attacked(self, operator):
        return next(
            node for node in self._net.shards[plan.ATTACKED_SHARD] if node.machine is operator
        )

    def sequencers(self):
        return [shard[int(shard[0].metric("smt_log_sequencer"))] for shard in self._net.shards]

    def kill(self, nodes):
        for node in nodes:
            node.kill()
        self._hold()
        for node in nodes:
            node.start()

    def kill_all(self):
        began = self._clock()
        for node in self._net.replicas:
            node.kill()
        for node in self._net.replicas:
            node.start()
        until(
            "each shard has two replicas",
            lambda: all(
                sum(bool(node.metrics()) for node in shard) >= 2 for shard in self._net.shards
            ),
            0.2,
        )
        self.outages.append((began, self._clock()))

    def cut(self, operator, others):
        """Drops the operator's packets to the others, which stalls TCP in both directions. Users
        still reach everybody."""
        for other in others:
            operator.run(f"ip route add blackhole {other.host}")
        self._hold()
        if len(others) > 1:
            until(
                f"{operator.name} notices the cut",
                lambda: not self.attacked(operator).is_ready(),
                0.2,
            )
        for other in others:
            operator.run(f"ip route del blackhole {other.host}")

    def set_clock(self, operator, ahead_seconds):
        """Restarts the operator's nodes, because the library that shifts their clocks has to be
        preloaded."""
        library = operator.home / "wrongclock.so"
        subprocess.run(
            ["cc", "-shared", "-fPIC", "-o", library, ROOT / "node/tests/all/support/wrongclock.c"],
            check=True,
        )
        self._restart(operator, LD_PRELOAD=f"./{library.name}", WRONGCLOCK_S=str(ahead_seconds))
        self._hold()
        for node in self._net.nodes_of(operator):
            until(
                f"node {node.name} reports its clock",
                lambda: "clock" in str(node.insist("smt_nodeInfo")["readiness_reasons"]),
                0.2,
            )
        self._restart(operator)

    def replace(self, node):
        """Follows "A lost disk" in docs/operate/seats.md."""
        machine, others = (
            node.machine,
            [other for other in self._net.shards[plan.ATTACKED_SHARD] if other is not node],
        )
        node.kill()
        shutil.rmtree(machine.home / node.state)
        (machine.home / find(r"--keys (\S+)", node.command)).unlink()
        fingerprint = find(
            r"^fingerprint +(\S+)",
            machine.run(
                f"smt-node seat request --genesis net/genesis.bin --seat {node.name} --out new.key"
            ),
        )
        addresses = f"--bootnode {self._net.bootnodes[others[0].name]} --listen /ip4/{machine.host}/tcp/{node.port - 1}"
        node.command = f"smt-node run --genesis net/genesis.bin --keys new.key {addresses}"
        node.start()
        self._net.send(machine, "new.request")
        for other in others:
            other.admin(f"seat approve new.request --although-it-votes --confirm {fingerprint}")
        until("the new keys vote", lambda: node.metrics().get("smt_voting"), 0.5, seconds=600)

    def upgrade(self):
        """Follows docs/operate/upgrades.md, and "New rules" in seats.md."""
        net = self._net
        version = min(
            peer["wire_version"]
            for peer in net.replicas[0].insist("smt_getPeers")["peers"]
            if "wire_version" in peer
        )
        for settings in ({"SMT_WIRE_VERSION_MAX": str(version)}, {}):
            for operator in net.operators:
                operator.install(net.program)
                self._restart(operator, **settings)
                wait_until_ready(net.replicas)
        rules = net.replicas[0].insist("smt_getSeats")["rules_known"]
        for shard in net.shards:
            for node in shard[:2]:
                node.admin(f"rules approve {rules} --confirm")
        for node in net.replicas:
            until(
                f"node {node.name} follows rules {rules}",
                lambda: node.insist("smt_getSeats")["rules"] == rules,
                0.2,
            )

    def _restart(self, operator, **settings):
        for node in self._net.nodes_of(operator):
            node.stop()
            node.start(**settings)

    def _hold(self):
        time.sleep(plan.fault_seconds(self._net.options.seconds))
