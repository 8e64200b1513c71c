"""What goes wrong, and when. A fault that does not have its effect, or from which the network does
not recover, raises an error."""

import json
import shutil
import subprocess
import time

from ..launcher import LONG_SECONDS, ROOT, until
from . import plan
from .testnet import spawn

#: The port of a replica with new keys. A thief may still be listening at the old one.
NEW_PORT = 9450
#: The pause between the restarts of two replicas that the book asks for.
UPGRADE_PAUSE_SECONDS = 10


class Faults:
    def __init__(self, net):
        self._net = net
        #: The spans of time in which the shard had no quorum.
        self.outages = []

    def schedule(self):
        """Returns the name and the function of each fault."""
        net = self._net
        ada, bob, eve, joe = net.operators
        return [
            ("the operators upgrade in two rounds, and approve new rules", self.upgrade),
            ("the sequencer is killed", lambda: self.kill([self._sequencer()])),
            ("Eve's clock is an hour ahead", lambda: self.set_clock(eve, 3600)),
            ("Ada's machine reboots without its volume", lambda: self.unmount(ada)),
            ("Joe's replica lies, and its seat gets new keys", lambda: self.lie(self._seat(joe))),
            ("Bob loses a disk, and his seat gets new keys", lambda: self.replace(self._seat(bob))),
            ("Eve is killed, so both new keys are needed", lambda: self.kill(net.nodes_of(eve))),
            ("all replicas are killed at once, and started again", self.kill_all),
            ("the sequencer hangs", lambda: self.hang(self._sequencer())),
            ("the link between Ada and Bob is cut", lambda: self.cut(ada, [bob])),
            ("Ada is cut off from the others", lambda: self.cut(ada, [bob, eve, joe])),
            ("Bob is cut off from the others", lambda: self.cut(bob, [ada, eve, joe])),
        ]

    def kill(self, nodes):
        self._net.kill(*nodes)
        self._hold()
        for node in nodes:
            node.start()

    def hang(self, node):
        node.pause()
        self._hold()
        node.resume()

    def unmount(self, operator):
        """The operator's replica finds an empty state directory, and has to refuse to start."""
        nodes, home = self._net.nodes_of(operator), operator.home
        self._net.kill(*nodes)
        (home / "state").rename(home / "volume")
        node = self._seat(operator)
        (home / node.state).mkdir(parents=True)
        node.start()
        code, log = node.process.wait(LONG_SECONDS), node.log()[-2000:]
        if code == 0 or "mount its volume" not in log:
            raise RuntimeError(f"node {node.name} has not asked for its volume: {log}")
        self._hold()
        shutil.rmtree(home / "state")
        (home / "volume").rename(home / "state")
        for node in nodes:
            node.start()

    def lie(self, node):
        """A thief runs `smt-bench lie` with a replica's keys, until the seat has new ones."""
        node.kill()
        liar = spawn(node.machine, "liar", f"{self._net.bench} lie net --keys {node.keys}")
        for _ in range(2):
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
        began = time.monotonic()
        self._net.kill(*self._net.replicas)
        for node in self._net.replicas:
            node.start()
        until(
            "a quorum answers",
            lambda: sum(bool(node.metrics()) for node in self._net.replicas) >= plan.QUORUM,
            0.1,
        )
        self.outages.append((began, time.monotonic()))
        self._hold()

    def cut(self, operator, others):
        """Drops the operator's packets to the others, which stalls TCP in both directions. Users
        still reach everybody."""
        with operator.cut_off_from(others):
            self._hold()
            if len(others) > 1:
                until(
                    f"{operator.name} notices the cut",
                    lambda: not self._seat(operator).is_ready(),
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
        node = self._seat(operator)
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
        # The address book knows only the founders' keys.
        at = node.command.index("--address-book")
        node.command[at : at + 2] = ["--bootnode", bootnode]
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
                net.wait_until_ready(*net.replicas)
                time.sleep(UPGRADE_PAUSE_SECONDS)
        rules = net.replicas[0].insist("smt_getSeats")["rules_known"]
        for node in net.replicas[: plan.QUORUM]:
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

    def _sequencer(self):
        replicas = self._net.replicas
        return replicas[int(replicas[0].metric("smt_log_sequencer"))]

    def _seat(self, operator):
        return next(node for node in self._net.replicas if node.machine is operator)

    def _peers_of(self, node):
        return [other for other in self._net.replicas if other is not node]

    def _hold(self):
        time.sleep(plan.FAULT_SECONDS)


def _accused(node):
    """Returns the names of the seats against which a replica holds evidence."""
    return {
        f"{node.shard}-{record['replica']}" for record in node.insist("smt_getEvidence")["records"]
    }
