"""One shard of three replicas and a follower, each a process. Replicas reach each other only through proxies, which can hold traffic back."""

import asyncio
import contextlib
import functools
import http.client
import json
import os
import random
import signal
import socket
import subprocess
import threading
import time

HOST = "127.0.0.1"
REPLICAS = range(3)
FOLLOWER = 3
NODES = range(4)
#: Longest wait for anything that a healthy network does in a moment: the machine may be busy.
LONG_SECONDS = 120


def until(what, look, pause=0.05, seconds=LONG_SECONDS):
    """Waits until `look()` returns something true, and returns that."""
    end = time.monotonic() + seconds
    while not (found := look()):
        if time.monotonic() > end:
            raise TimeoutError(f"expected within {seconds} s: {what}")
        time.sleep(pause)
    return found


def free_ports(count):
    """They lie below those of outgoing connections, which could take the port of a node while it restarts."""
    ports = []
    for port in random.sample(range(10_000, 30_000), 1000):
        with contextlib.suppress(OSError), socket.create_server((HOST, port)):
            ports.append(port)
        if len(ports) == count:
            return ports
    raise OSError("there are no free ports")


class Links:
    """A proxy for each ordered pair of replicas. To a replica, a cut link looks like lost packets: silence, and then everything at once."""

    def __init__(self, peer_ports):
        #: Pairs of sender and receiver.
        self.cut = set()
        self._peer_ports, self._loop = peer_ports, asyncio.new_event_loop()
        pairs = [(caller, called) for caller in REPLICAS for called in REPLICAS if caller != called]
        self._servers = {pair: self._loop.run_until_complete(asyncio.start_server(functools.partial(self._serve, *pair), HOST, 0)) for pair in pairs}
        threading.Thread(target=self._loop.run_forever, daemon=True).start()

    def port(self, caller, called):
        return self._servers[caller, called].sockets[0].getsockname()[1]

    async def _serve(self, caller, called, reader, writer):
        with contextlib.suppress(OSError), contextlib.closing(writer):
            far_reader, far_writer = await asyncio.open_connection(HOST, self._peer_ports[called])
            await asyncio.gather(self._pipe((caller, called), reader, far_writer), self._pipe((called, caller), far_reader, writer))

    async def _pipe(self, direction, reader, writer):
        with contextlib.suppress(OSError), contextlib.closing(writer):
            while data := await reader.read(1 << 16):
                while direction in self.cut:
                    await asyncio.sleep(0.02)
                writer.write(data)
                await writer.drain()


class Net:
    def __init__(self, binary, folder, epoch_ms, flags):
        self.binary, self.folder, self._flags = binary, folder, flags
        # smt-node refuses variables with its prefix that it does not know.
        self.env = {name: value for name, value in os.environ.items() if not name.startswith("SMT_")} | {"SMT_WALLET_DIR": f"{folder}/wallet"}
        ports = free_ports(2 * len(NODES))
        self._rpc_ports, self._peer_ports = ports[::2], ports[1::2]
        self.urls = [f"http://{HOST}:{port}" for port in self._rpc_ports]
        self.links, self._processes = Links(self._peer_ports), {}
        self.command("genesis", "--out", folder / "genesis", "--shards", 1, "--replicas", 3, "--seed", 1, "--epoch-ms", epoch_ms)
        self._keys = sorted((folder / "genesis/keys").iterdir())
        self._peers = [self.command("init", "--state", folder / f"state{replica}").split()[1] for replica in REPLICAS]

    def command(self, *words):
        """Runs smt-node and returns what it prints."""
        done = subprocess.run([self.binary, *map(str, words)], capture_output=True, text=True, env=self.env)
        if done.returncode:
            raise RuntimeError(f"smt-node {words[0]}: {done.stderr.strip()}")
        return done.stdout

    def start(self, node):
        words = ["run", "--genesis", self.folder / "genesis/genesis.bin", "--state", self.folder / f"state{node}", "--log", "info", *self._flags]
        words += ["--listen", f"/ip4/{HOST}/tcp/{self._peer_ports[node]}", "--rpc", f"{HOST}:{self._rpc_ports[node]}"]
        # Nobody listens at the announced address. With the true one, replicas would bypass the proxies.
        words += ["--follow", "root"] if node == FOLLOWER else ["--keys", self._keys[node], "--announce", f"/ip4/{HOST}/tcp/1"]
        for other in set(REPLICAS) - {node}:
            port = self._peer_ports[other] if node == FOLLOWER else self.links.port(node, other)
            words += ["--bootnode", f"/ip4/{HOST}/tcp/{port}/p2p/{self._peers[other]}"]
        with open(self.folder / f"node{node}.log", "ab") as log:
            self._processes[node] = subprocess.Popen([self.binary, *words], stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=self.env)

    def kill(self, *nodes):
        processes = [self._processes.pop(node) for node in nodes if node in self._processes]
        for process in processes:
            process.kill()
        for process in processes:
            process.wait()

    def pause(self, node):
        self._processes[node].send_signal(signal.SIGSTOP)

    def mute(self, sender, *receivers):
        """Holds back what one replica sends to others. Clients and the follower still reach all of them."""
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
            if self._processes[node].poll() is not None:
                raise RuntimeError(f"node {node} has ended by itself")
            self._processes[node].send_signal(signal.SIGCONT)

    def call(self, node, method, params=None):
        """Makes one call over HTTP. Returns its result, the kind of its error, or None if the node does not answer."""
        _, reply = self._request(node, "POST", "/", json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params or {}}))
        return reply and (reply["result"] if "result" in reply else reply["error"]["data"]["kind"])

    def epoch(self, node):
        return int(until(f"node {node} answers", lambda: self.call(node, "smt_nodeInfo"))["epoch"])

    def is_ready(self, node):
        return self._request(node, "GET", "/readyz")[0] == 200

    def wait_until_ready(self):
        until("all nodes are ready", lambda: all(map(self.is_ready, NODES)))

    def _request(self, node, verb, path, body=None):
        with contextlib.closing(http.client.HTTPConnection(HOST, self._rpc_ports[node], timeout=20)) as connection:
            try:
                connection.request(verb, path, body)
                response = connection.getresponse()
                return response.status, json.load(response)
            except (OSError, http.client.HTTPException):
                return None, None
