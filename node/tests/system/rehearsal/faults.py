"""What goes wrong, and when. A fault that does not have its effect, or from which the network does
not recover, raises an error."""

import json
import shutil
import subprocess
import time

from ..launcher import LONG_SECONDS, ROOT, until
from . import plan
from .testnet import spawn, wait_until_ready

#: The port of a replica with new keys. A thief may still be listening at the old one.
NEW_PORT = 9450
#: The pause between the restarts of two replicas that the book asks for.
UPGRADE_PAUSE_SECONDS = 10


class Faults:
    def __init__(self, net, clock):
        self._net, self._clock = net, clock
        #: The spans of time in which no shard had a quorum.
        self.outages = []

    def schedule(self):
        """Returns each fault with the share of the run after which it begins at the earliest.

        The second half has none, so that only traffic can make a node grow in it. Faults that start
        a process come first, because a new process has to fill its caches again.
        """
        net = self._net
        ada, bob, eve, joe = net.operators
        return [
            (0.01, "the archivist is killed", self.kill_archivist),
            (0.02, "the operators upgrade in two rounds, and approve new rules", self.upgrade),
            (0.06, "each shard's sequencer is killed", lambda: self.kill(self.sequencers())),
            (0.08, "Eve's clock is an hour ahead", lambda: self.set_clock(eve, 3600)),
            (0.10, "Ada's machine reboots without its volume", lambda: self.unmount(ada)),
            (0.12, "Joe's replica lies, and its seat gets new keys", lambda: self.lie(joe)),
            (
                0.18,
                "Bob loses a disk after pruning has begun, and the seat gets new keys",
                lambda: self.replace(net.seats_of(bob)[-1]),
            ),
            (
                0.20,
                "Eve's replicas are killed, so that both new keys are needed",
                lambda: self.kill(net.nodes_of(eve)),
            ),
            (0.22, "the archivist returns after its epochs were pruned", self.start_archivist),
            (0.24, "all replicas are killed at once, and started again", self.kill_all),
            (0.28, "each shard's sequencer hangs", lambda: self.hang(self.sequencers())),
            (0.32, "the link between Ada and Bob is cut", lambda: self.cut(ada, [bob])),
            (0.36, "Ada is cut off from the others", lambda: self.cut(ada, [bob, eve, joe])),
            (0.40, "Bob is cut off from the others", lambda: self.cut(bob, [ada, eve, joe])),
        ]

    def sequencers(self):
        return [shard[int(shard[0].metric("smt_log_sequencer"))] for shard in self._net.shards]

    def kill(self, nodes):
        self._net.kill(*nodes)
        self._hold()
        for node in nodes:
            node.start()

    def hang(self, nodes):
        for node in nodes:
            node.pause()
        self._hold()
        for node in nodes:
            node.resume()

    def kill_archivist(self):
        self._archivists_epoch = self._net.archivist.metric("smt_epoch")
        self._net.archivist.kill()

    def start_archivist(self):
        """Waits until only Ada's archive has the first epochs that the archivist has missed."""
        net = self._net
        retained = plan.retained_epochs(net.options.seconds)
        replica = net.shards[plan.ARCHIVED_SHARD][0]
        until(
            "the retention has passed",
            lambda: replica.metric("smt_epoch") > self._archivists_epoch + 1.1 * retained,
            1,
            seconds=net.options.seconds,
        )
        net.archivist.start()

    def unmount(self, operator):
        """The operator's replicas find empty state directories, and have to refuse to start."""
        nodes, home = self._net.nodes_of(operator), operator.home
        self._net.kill(*nodes)
        (home / "state").rename(home / "volume")
        for node in self._net.seats_of(operator):
            (home / node.state).mkdir(parents=True)
            node.start()
            code, log = node.process.wait(LONG_SECONDS), node.process.log.read_text()
            if code == 0 or "mount its volume" not in log[-2000:]:
                raise RuntimeError(f"node {node.name} has not asked for its volume: {log[-2000:]}")
        self._hold()
        shutil.rmtree(home / "state")
        (home / "volume").rename(home / "state")
        for node in nodes:
            node.start()

    def lie(self, operator):
        """A thief runs `smt-bench lie` with a replica's keys, until the seat has new ones."""
        node = self._net.seats_of(operator)[plan.LIARS_SHARD]
        node.kill()
        liar = spawn(operator, "liar", f"{self._net.bench} lie net --keys {node.keys}")
        for _ in range(3):
            self._hold()
        liar.check_running()
        self._liar, self._accused = node, [_accused(peer) for peer in self._peers_of(node)]
        self.replace(node)
        liar.terminate()
        liar.wait(LONG_SECONDS)
        self._lies = json.loads(liar.log.read_text().splitlines()[-1])

    def verdicts(self):
        liar = {self._liar.name}
        yield (
            "each honest member of its committee has convicted the liar",
            all(accused == liar for accused in self._accused),
            "{pairs:,} pairs of conflicting records, {answers:,} false answers".format(
                **self._lies
            ),
        )
        others = set().union(*map(_accused, self._net.replicas)) - liar
        yield "nobody else is accused", not others, ", ".join(others)

    def kill_all(self):
        began = self._clock()
        self._net.kill(*self._net.replicas)
        for node in self._net.replicas:
            node.start()
        until(
            "each shard has a quorum",
            lambda: all(
                sum(bool(node.metrics()) for node in shard) >= plan.QUORUM
                for shard in self._net.shards
            ),
            0.2,
        )
        self.outages.append((began, self._clock()))
        # After switches that have not helped, clients stay with a late endpoint for 20 s. Only in a
        # short run would the next fault come so soon.
        time.sleep(20)

    def cut(self, operator, others):
        """Drops the operator's packets to the others, which stalls TCP in both directions. Users
        still reach everybody."""
        with operator.cut_off_from(others):
            self._hold()
            if len(others) > 1:
                until(
                    f"{operator.name} notices the cut",
                    lambda: not self._net.seats_of(operator)[0].is_ready(),
                    0.2,
                )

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
        for node in self._net.seats_of(operator):
            until(
                f"node {node.name} reports its clock",
                lambda: "clock" in str(node.insist("smt_nodeInfo")["readiness_reasons"]),
                0.2,
            )
        self._restart(operator)

    def replace(self, node):
        """Follows "A lost disk" in docs/operate/seats.md."""
        others = self._peers_of(node)
        node.lose_disk()
        fingerprint = node.request_seat()
        bootnode = self._net.addresses[others[0].name]
        node.command = ["smt-node", "run", "--genesis", "net/genesis.bin", "--bootnode", bootnode]
        node.peer_port = NEW_PORT
        node.start()
        self._net.send(node.machine, f"{node.name}b.request")
        for other in others:
            other.approve_seat(node, "--although-it-votes", "--confirm", fingerprint)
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
                time.sleep(UPGRADE_PAUSE_SECONDS)
        rules = net.replicas[0].insist("smt_getSeats")["rules_known"]
        for shard in net.shards:
            for node in shard[: plan.QUORUM]:
                node.admin("seat", "approve", "--rules", rules, "--confirm")
        for node in net.replicas:
            until(
                f"node {node.name} follows rules {rules}",
                lambda: node.insist("smt_getSeats")["rules"] == rules,
                0.2,
            )

    def _restart(self, operator, **settings):
        for node in self._net.nodes_of(operator):
            node.restart(settings=settings)

    def _peers_of(self, node):
        committee = next(shard for shard in self._net.shards if node in shard)
        return [other for other in committee if other is not node]

    def _hold(self):
        time.sleep(plan.fault_seconds(self._net.options.seconds))


def _accused(node):
    """Returns the names of the seats against which a replica holds evidence."""
    return {
        f"{node.shard}-{record['replica']}" for record in node.insist("smt_getEvidence")["records"]
    }
