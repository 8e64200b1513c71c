"""One shard of three replicas and a follower, each a process. Replicas reach each other only
through proxies, which can hold traffic back."""

import asyncio
import contextlib
import functools
import signal
import threading

from .. import launcher
from ..launcher import HOST, until

REPLICAS = range(3)
FOLLOWER = 3
NODES = range(4)


class Links:
    """A proxy for each ordered pair of replicas. To a replica, a cut link looks like lost packets:
    silence, and then everything at once."""

    def __init__(self, peer_ports):
        #: Pairs of sender and receiver.
        self.cut = set()
        self._peer_ports, self._loop = peer_ports, asyncio.new_event_loop()
        pairs = [(caller, called) for caller in REPLICAS for called in REPLICAS if caller != called]
        self._servers = {
            pair: self._loop.run_until_complete(
                asyncio.start_server(functools.partial(self._serve, *pair), HOST, 0)
            )
            for pair in pairs
        }
        threading.Thread(target=self._loop.run_forever, daemon=True).start()

    def port(self, caller, called):
        return self._servers[caller, called].sockets[0].getsockname()[1]

    async def _serve(self, caller, called, reader, writer):
        with contextlib.suppress(OSError), contextlib.closing(writer):
            far_reader, far_writer = await asyncio.open_connection(HOST, self._peer_ports[called])
            await asyncio.gather(
                self._pipe((caller, called), reader, far_writer),
                self._pipe((called, caller), far_reader, writer),
            )

    async def _pipe(self, direction, reader, writer):
        with contextlib.suppress(OSError), contextlib.closing(writer):
            while data := await reader.read(1 << 16):
                while direction in self.cut:
                    await asyncio.sleep(0.02)
                writer.write(data)
                await writer.drain()


class Net:
    def __init__(self, folder, epoch_ms, flags):
        self.folder, self._flags = folder, flags
        self.env = launcher.environment(SMT_WALLET_DIR=folder / "wallet")
        ports = launcher.reserve_ports(2 * len(NODES))
        self._rpc_ports, self._peer_ports = ports[::2], ports[1::2]
        self.urls = [f"http://{HOST}:{port}" for port in self._rpc_ports]
        self.links, self._processes = Links(self._peer_ports), {}
        self.command(
            "genesis",
            "--out",
            folder / "genesis",
            "--shards",
            1,
            "--replicas",
            3,
            "--seed",
            1,
            "--epoch-ms",
            epoch_ms,
        )
        self._keys = sorted((folder / "genesis/keys").iterdir())
        self._peers = [
            self.command("init", "--state", folder / f"state{replica}").split()[1]
            for replica in REPLICAS
        ]
        for replica in REPLICAS:
            self.command("init", "--first-start", "--state", folder / f"state{replica}")

    def command(self, *words):
        """Runs smt-node and returns what it prints."""
        return launcher.smt(*words, env=self.env)

    def start(self, node):
        words = [
            "run",
            "--genesis",
            self.folder / "genesis/genesis.bin",
            "--state",
            self.folder / f"state{node}",
            "--log",
            "info",
            *self._flags,
        ]
        words += [
            "--listen",
            f"/ip4/{HOST}/tcp/{self._peer_ports[node]}",
            "--rpc",
            f"{HOST}:{self._rpc_ports[node]}",
        ]
        # Nobody listens at the announced address. With the true one, replicas would bypass the
        # proxies.
        words += (
            ["--follow", "root"]
            if node == FOLLOWER
            else ["--keys", self._keys[node], "--announce", f"/ip4/{HOST}/tcp/1"]
        )
        for other in set(REPLICAS) - {node}:
            port = self._peer_ports[other] if node == FOLLOWER else self.links.port(node, other)
            words += ["--bootnode", f"/ip4/{HOST}/tcp/{port}/p2p/{self._peers[other]}"]
        self._processes[node] = launcher.start(
            *words, log=self.folder / f"node{node}.log", env=self.env
        )

    def kill(self, *nodes):
        launcher.kill(*(self._processes.pop(node) for node in nodes if node in self._processes))

    def pause(self, node):
        self._processes[node].send_signal(signal.SIGSTOP)

    def mute(self, sender, *receivers):
        """Holds back what one replica sends to others. Clients and the follower still reach all of
        them."""
        self.links.cut |= {(sender, receiver) for receiver in receivers}

    def separate(self, replica, *others):
        """The same in both directions."""
        self.mute(replica, *others)
        for other in others:
            self.mute(other, replica)

    def heal(self):
        """Ends all faults, and starts the nodes that do not run."""
        self.links.cut = set()
        for node in NODES:
            if node not in self._processes:
                self.start(node)
            self._processes[node].check_running()
            self._processes[node].send_signal(signal.SIGCONT)

    def call(self, node, method, params=None):
        """Makes one call over HTTP. Returns its result, the kind of its error, or None if the node
        does not answer."""
        if reply := launcher.reply(self.urls[node], method, params):
            return reply["result"] if "result" in reply else reply["error"]["data"]["kind"]
        return None

    def epoch(self, node):
        return int(until(f"node {node} answers", lambda: self.call(node, "smt_nodeInfo"))["epoch"])

    def is_ready(self, node):
        return launcher.is_ready(self.urls[node])

    def wait_until_ready(self):
        launcher.wait_until_ready(*self.urls)
