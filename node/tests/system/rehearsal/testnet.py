"""Founds the network and restarts it, with the commands and the descriptions that the book has
today."""

import math
import re
import shlex
import shutil
import tomllib
from concurrent.futures import ThreadPoolExecutor

from smt_client import Connection

from .. import pages
from ..launcher import until
from ..rig import Machine, Network, Node
from . import plan

FOLLOWER_PORT = 9500
FOUNDING = pages.resized(pages.FOUNDING, 1, len(plan.OPERATORS))
RESTART = pages.resized(pages.RESTART, plan.RESTARTED_SHARDS, len(plan.OPERATORS))


def find(pattern, text):
    if not (found := re.search(pattern, text, re.MULTILINE)):
        raise ValueError(f"expected {pattern} in: {text}")
    return found[1]


def spawn(machine, name, line, ready=None):
    return machine.spawn(name, *shlex.split(line), ready=ready)


class Testnet(Network):
    """The machines and their nodes. Ada coordinates, and runs the follower with the faucet, the
    prover and the archive."""

    def __init__(self, stack, options, rate):
        self.options, self.program = options, options.release / "bin/smt-node"
        super().__init__(options.work, self.program)
        stack.enter_context(self)
        bench = options.release / "bin/smt-bench"
        self.bench = shlex.quote(str(bench))
        count = math.ceil(rate / plan.GENERATOR_RATE_MAX)
        generators = [f"generator-{number}" for number in range(1, count + 1)]
        names = [*plan.OPERATORS, *generators, "attackers"]
        *others, self.attackers = (self._machine(name, at) for at, name in enumerate(names))
        self.operators, self.generators = others[: len(plan.OPERATORS)], others[-count:]
        self.users = self._machine("users")
        self.users.install(self.program)
        #: The genesis hash that users know. It is None while the network is being restarted.
        self.published = None
        delay = ["--delay-ms", plan.DELAY_MS, "--jitter-ms", plan.JITTER_MS]
        self.shape(len(names), bench, "--mtu", 9000, *delay)

    def _machine(self, name, number=None):
        machine = Machine(self.stack, self.folder / name, number)
        machine.env = {"PATH": machine.env["PATH"], "HOME": str(machine.home)}
        return machine

    def found(self, accounts):
        """Funds the accounts, and starts all nodes."""
        for operator in self.operators:
            operator.install(self.options.previous or self.program)
            # The only setting that is not shipped. It lets the attackers claim many addresses.
            operator.env["SMT_RPC_PROXIES"] = self.attackers.host
        ada = self.operators[0]
        self._faucet = find(
            r"^address +(\w+)", ada.run(pages.command(FOUNDING, "smt-node faucet --new"))
        )
        if self.options.keys:
            self._reuse_proof_keys(self.options.keys)
        else:
            ada.run(pages.command(FOUNDING, "smt-node zk setup"))
        balances = "".join(f"{account} = {plan.BALANCE}\n" for account in accounts)
        self._describe(FOUNDING, f"[accounts]\n{balances}")
        summaries = [
            each.run(pages.command(FOUNDING, "smt-node genesis build")) for each in self.operators
        ]
        self._agree(summaries, r"^genesis +(\w+)")
        self.memory_bound = int(find(r"(\d+) GiB of memory", summaries[0])) << 30
        run = find(r'run\(\) \{ (.*) "\$@"', FOUNDING)
        self._place(run)
        for node in self.replicas:
            node.permit_first_start()
        flags = find(r"\$ .*run (--faucet-key .*) --state", FOUNDING)
        self._start(f"{run} {flags} --archive faucet-archive")

    def restart(self):
        """Follows "A planned restart". Returns the old nodes, which it has stopped."""
        old_nodes, old_home = self.nodes, self.operators[0].home
        for operator in self.operators:
            operator.home /= "second"
            operator.home.mkdir()
        # The size of the committees stays, so the key for proofs still fits.
        self._reuse_proof_keys(old_home)
        self._describe(RESTART.replace("OLD-HASH", self.genesis))
        line = pages.command(RESTART, "smt-node restart")
        fingerprint = self._as(self.operators[0], line).split()[-1]
        self.published = None
        with ThreadPoolExecutor() as pool:
            confirm = f"{line} --confirm {fingerprint}"
            summaries = list(pool.map(lambda each: self._as(each, confirm), self.operators))
        self._agree(summaries, r"new genesis hash is (\w+)")
        self.stop(*old_nodes)
        self._place(find(r"do (smt-node run .*?) --keys", RESTART))
        for node in self.replicas:
            node.command += ["--archive", f"{node.state}/archive"]
        follower = pages.command(RESTART, "smt-node run --faucet-key")
        self._start(re.sub(r" --state \S+| --rpc .*", "", follower))
        return old_nodes

    def send(self, sender, file):
        for other in set(self.operators) - {sender}:
            shutil.copy(sender.home / file, other.home / file)

    def nodes_of(self, operator):
        """Returns the operator's nodes that are meant to be running."""
        return [node for node in self.running() if node.machine is operator]

    def urls(self, address, first=0):
        """Returns the endpoints of an address's shard, from the replica with the index `first`."""
        urls = [node.url for node in self.replicas_of(address)]
        return urls[first:] + urls[:first]

    def connect(self, urls):
        return self.stack.enter_context(Connection(urls, self.genesis))

    def settle(self, address):
        """Waits until all replicas of an address's shard have a cut with everything that is final
        now, and returns its epoch. The next cut may have been proposed already."""
        nodes = self.replicas_of(address)
        epoch = max(node.metric("smt_epoch") for node in nodes) + 2
        until(
            f"all replicas have epoch {epoch}",
            lambda: all(node.metric("smt_epoch") >= epoch for node in nodes),
            0.2,
        )
        return epoch

    def balances(self, address):
        """Returns the set of balances that the replicas report for an address."""
        return {
            int(node.insist("smt_getAccount", {"address": address})["balance"])
            for node in self.replicas_of(address)
        }

    def _reuse_proof_keys(self, folder):
        for name in ("proof.vk", "proving-keys"):
            (self.operators[0].home / name).symlink_to((folder / name).resolve(strict=True))

    def _as(self, operator, line):
        """Runs a line with the variables that the book gives each operator."""
        return operator.run(f"name={operator.name} address={operator.host}:9400; {line}")

    def _describe(self, page, more=""):
        """Each operator makes keys, and Ada sends the description to all."""
        for operator in self.operators:
            self._as(operator, pages.command(page, "smt-node genesis operator"))
            self.send(operator, f"{operator.name}.operator")
        ada, text = (
            self.operators[0],
            find(r"```toml\n([^`]*)", page).replace("smttest1…", self._faucet),
        )
        (ada.home / "aurora.toml").write_text(
            f"{text}[limits]\nunit_price = {plan.UNIT_PRICE}\n{more}"
        )
        self.send(ada, "aurora.toml")
        self.send(ada, "proof.vk")

    def _agree(self, summaries, hash_pattern):
        self.genesis, *others = {find(hash_pattern, summary) for summary in summaries}
        if others:
            raise RuntimeError("the operators have built different genesis files")
        self.supply = int(find(r"^money +(\d+)", summaries[0]))

    def _place(self, command):
        """Makes a replica for each seat of the address book."""
        shards, self.addresses = {}, {}
        book = tomllib.loads((self.operators[0].home / "net/network.toml").read_text())
        for seat in book["replica"]:
            machine = self.operators[plan.OPERATORS.index(seat["operator"])]
            name, port = f"{seat['shard']}-{seat['replica']}", int(find(r":(\d+)", seat["rpc"]))
            state = f"state/{seat['keys'].removesuffix('.key')}"
            node = Node(name, machine, port, f"keys/{seat['keys']}", state)
            node.command = shlex.split(command)
            shards.setdefault(seat["shard"], []).append(node)
            self.addresses[name] = f"{seat['multiaddr']}/p2p/{seat['peer_id']}"
        self.shards = list(shards.values())

    def _start(self, followers_command):
        self.follower = Node("faucet", self.operators[0], FOLLOWER_PORT, state="state/faucet")
        self.follower.command, self.followers = shlex.split(followers_command), [self.follower]
        for node in self.nodes:
            node.start()
        self.wait_until_ready()
        self.users.run(
            f"smt-node network add aurora {self.follower.url} --genesis-hash {self.genesis}"
        )
        self.published = self.genesis
