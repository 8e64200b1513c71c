"""A network: its founding, its nodes, and the faults that affect several of them."""

import contextlib
import itertools
import re
import shutil
import signal
import tempfile
import tomllib
from pathlib import Path

from smt_client import Key
from smt_client.key import address_bytes

from .. import launcher
from ..launcher import ROOT, Failed, until
from .machine import Machine, smt_line
from .node import Node, end
from .proxies import Proxies

#: The prefix of a development network's addresses, and what each of its payers begins with.
PREFIX, BALANCE = "smtdev", 10**12


def shard_index(address, shards):
    """Returns the index of an address's shard in a network of so many shards."""
    prefix, _ = address.rsplit("1", 1)
    return int.from_bytes(address_bytes(address, prefix)) * shards >> 256


class Network:
    """`net[name]` is a node. The files are in `folder`, or else in a temporary one."""

    def __init__(self, folder=None, program=None):
        launcher.exit_on_signals()
        self.folder = folder or Path(tempfile.mkdtemp(prefix="smt-network-"))
        #: Whether the folder stays even if no exception ends the test.
        self.is_kept = folder is not None
        self.stack = contextlib.ExitStack()
        self.machine = Machine(self.stack, self.folder)
        self.machine.install(program or launcher.program())
        #: The replicas of each shard, and the nodes without a seat.
        self.shards, self.followers = [], []
        self.free_ports = (port for _ in itertools.count() for port in launcher.reserve_ports(32))
        self._proxies = Proxies()

    def __enter__(self):
        return self

    def __exit__(self, error, *_):
        self.stack.close()
        if error:
            print(f"The logs are in {self.folder}.", flush=True)
        elif not self.is_kept:
            shutil.rmtree(self.folder)

    def __getitem__(self, name):
        return {node.name: node for node in self.nodes}[name]

    @property
    def replicas(self):
        return [node for shard in self.shards for node in shard]

    @property
    def nodes(self):
        return self.replicas + self.followers

    def running(self):
        return [node for node in self.nodes if node.process]

    def replicas_of(self, address):
        return self.shards[shard_index(address, len(self.shards))]

    def shard_of(self, address):
        """Returns the name of an address's shard."""
        return self.replicas_of(address)[0].shard

    def smt(self, *words):
        """Returns the output of a command of smt-node that has to succeed."""
        return self.machine.run(smt_line(*words))

    def attempt(self, *words):
        """Runs a command of smt-node that may fail, and returns its `CompletedProcess`."""
        return self.machine.attempt(smt_line(*words))

    def wait_until_ready(self, *nodes):
        """Waits until these nodes, or all that run, are ready at the same time."""
        nodes = nodes or self.running()
        until("the nodes are ready", lambda: all(map(Node.check_ready, nodes)), despite=Failed)

    # --- Founding ---------------------------------------------------------------------------------

    def found(self, shards, replicas, epoch_ms, *flags, payers=0):
        """Makes a development network, with further `flags` for its genesis and so many funded keys
        in `self.payers`. Its nodes neither run nor know each other yet."""
        self.payers = [Key.make() for _ in range(payers)]
        funds = [f"--account={key.address(PREFIX)}={BALANCE}" for key in self.payers]
        shape = ["--shards", shards, "--replicas", replicas, "--epoch-ms", epoch_ms]
        made = self.smt("genesis", "--out", "net", "--seed", 1, *shape, *funds, *flags)
        self.genesis = re.search("[0-9a-f]{64}", made)[0]
        seats = tomllib.loads((self.folder / "net/network.toml").read_text())["replica"]
        names = [f"{seat['shard']}-{seat['replica']}" for seat in seats]
        nodes = [self._node(name, f"net/keys/{name}.key") for name in names]
        self.shards = [nodes[first : first + replicas] for first in range(0, len(nodes), replicas)]
        for node in nodes:
            node.permit_first_start()

    def add_follower(self, *flags):
        """Returns the node `follower`, which always starts with these flags."""
        self.followers.append(node := self._node("follower"))
        node.command += flags
        return node

    def _node(self, name, keys=None):
        node = Node(name, self.machine, next(self.free_ports), keys)
        node.peer_port, node.settings = next(self.free_ports), {"SMT_LOG": "info"}
        return node

    def introduce(self):
        """Makes each replica a bootnode of all other nodes."""
        for replica in self.replicas:
            replica.make_identity()
            for node in self.nodes:
                if node is not replica:
                    node.bootnodes[replica] = replica.peer_port

    def add_proxy(self, caller, called, delay_seconds=0):
        """Routes a node's connections to its bootnode through a proxy. Call it before they start."""
        caller.bootnodes[called] = self._proxies.add(caller, called, delay_seconds)
        called.is_behind_proxy = True

    def shape(self, machines, router, *flags, **options):
        """Makes the network namespaces for so many machines, which needs root. `router` is
        smt-bench, `flags` are those of benches/shaper, and `options` those of `Machine.spawn`."""
        command = [ROOT / "benches/shaper", "--nodes", machines, "--router", router, *flags]
        # SIGTERM, because the shaper has to delete its namespaces.
        self.machine.spawn("shaper", *command, ready="ready", ending=signal.SIGTERM, **options)

    # --- Faults -----------------------------------------------------------------------------------

    def kill(self, *nodes):
        """Kills these nodes at once, or all that run."""
        end(nodes or self.running(), signal.SIGKILL)

    def stop(self, *nodes):
        """The same with SIGTERM."""
        end(nodes or self.running(), signal.SIGTERM)

    def mute(self, sender, *receivers):
        """Holds back what one node sends to others through proxies. Clients still reach them all."""
        self._proxies.cut |= {(sender, receiver) for receiver in receivers}

    def separate(self, node, *others):
        """The same in both directions."""
        self.mute(node, *others)
        for other in others:
            self.mute(other, node)

    def heal(self):
        """Ends all pauses and the cuts in proxies, and starts the nodes that do not run."""
        self._proxies.cut = set()
        for node in self.nodes:
            if not node.process:
                node.start()
            node.process.check_running()
            node.resume()
