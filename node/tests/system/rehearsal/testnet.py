"""Founds the network and restarts it, with the commands and the descriptions that the book has
today."""

import re
import shlex
import shutil
import tomllib

from smt_client import Connection

from ..launcher import ROOT, until
from ..rig import Machine, Network, Node
from . import plan

FOUNDING, RESTART = (
    (ROOT / f"docs/operate/{page}.md").read_text() for page in ("found-a-testnet", "restart")
)


def find(pattern, text):
    if not (found := re.search(pattern, text, re.MULTILINE)):
        raise ValueError(f"expected {pattern} in: {text}")
    return found[1]


def book_command(page, words):
    return find(rf"\$ (smt-node {words} .*)", page)


def wait_until_ready(nodes):
    for node in nodes:
        node.wait_until_ready()


def spawn(machine, name, line, ready=None):
    return machine.spawn(name, *shlex.split(line), ready=ready, nice=plan.NICE)


class Testnet(Network):
    """The machines and their nodes. Ada coordinates, keeps the archives and runs the public
    follower. Joe runs the archivist, a follower with a second archive of one shard."""

    def __init__(self, stack, options):
        self.options, self.program = options, options.release / "bin/smt-node"
        super().__init__(options.work, self.program)
        stack.enter_context(self)
        bench = options.release / "bin/smt-bench"
        self.bench = shlex.quote(str(bench))
        names = [*plan.OPERATORS, "attackers"]
        *self.operators, self.attackers = (
            self._machine(name, number) for number, name in enumerate(names)
        )
        self.users = self._machine("users")
        self.users.install(self.program)
        self._connections = []
        delay = ["--delay-ms", plan.DELAY_MS, "--jitter-ms", plan.JITTER_MS]
        self.shape(len(names), bench, "--mtu", 9000, *delay, nice=plan.NICE)

    def _machine(self, name, number=None):
        machine = Machine(self.stack, self.folder / name, number)
        machine.env = {"PATH": machine.env["PATH"], "HOME": str(machine.home)}
        return machine

    def found(self, accounts):
        """Funds the accounts, and starts all nodes."""
        for operator in self.operators:
            operator.install(self.options.previous or self.program)
            operator.env |= plan.settings(self.options.seconds)
        ada, *_, joe = self.operators
        self._faucet = find(r"^address +(\w+)", ada.run(book_command(FOUNDING, "faucet --new")))
        if self.options.keys:
            self._reuse_proof_keys(self.options.keys)
        else:
            ada.run(book_command(FOUNDING, "zk setup"))
        balances = "".join(f"{account} = {plan.BALANCE}\n" for account in accounts)
        self._build(FOUNDING, f"{self._description(FOUNDING)}[accounts]\n{balances}")
        self._start(FOUNDING)
        command = f"{_run(FOUNDING)} --follow {plan.ARCHIVED_SHARD} --archive archive"
        self.archivist = _node("archivist", joe, command, 9500)
        self.archivist.start()
        self.followers.append(self.archivist)

    def restart(self):
        """Continues the stopped network with nine shards."""
        for connection in self._connections:
            connection.close()
        for operator in self.operators:
            operator.run(book_command(RESTART, "genesis export"))
        for sender, file in [
            (operator, f"exports/{file.name}")
            for operator in self.operators
            for file in (operator.home / "exports").iterdir()
        ]:
            self.send(sender, file)
        old_home = self.operators[0].home
        for operator in self.operators:
            operator.home /= "second"
            operator.home.mkdir()
        # The size of the committees stays, so the key for proofs still fits.
        self._reuse_proof_keys(old_home)
        description = self._description(RESTART).replace("OLD-HASH", self.genesis)
        self._build(RESTART, f"epoch_ms = {plan.RESTARTED_EPOCH_MS}\n{description}")
        self._start(RESTART)

    def send(self, sender, file):
        for other in set(self.operators) - {sender}:
            shutil.copy(sender.home / file, other.home / file)

    def nodes_of(self, operator):
        """Returns the operator's nodes that are meant to be running."""
        return [node for node in self.running() if node.machine is operator]

    def seats_of(self, operator):
        """Returns the operator's replica of each shard."""
        return [node for node in self.replicas if node.machine is operator]

    def connect(self, address, first=0, via=None):
        """Connects to the replicas of an address's shard. The client begins at the node `via`, or
        else at the replica with the index `first`. As the book advises, it has one endpoint on each
        machine."""
        nodes = self.replicas_of(address)
        if via:
            nodes = [via, *(node for node in nodes if node.machine is not via.machine)]
        urls = [node.url for node in [*nodes[first:], *nodes[:first]]]
        self._connections.append(Connection(urls, self.genesis))
        return self._connections[-1]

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

    def _description(self, page):
        text = find(r"```toml\n([^`]*)", page).replace("smttest1…", self._faucet)
        limits = "".join(f"{name} = {value}\n" for name, value in plan.LIMITS.items())
        return f"{text}[limits]\n{limits}"

    def _build(self, page, description):
        """Each operator makes keys, and then builds the genesis."""
        for operator in self.operators:
            variables = f"name={operator.name} address={operator.host}:9400"
            operator.run(f"{variables}; {book_command(page, 'genesis operator')}")
            self.send(operator, f"{operator.name}.operator")
        ada = self.operators[0]
        (ada.home / "aurora.toml").write_text(description)
        self.send(ada, "aurora.toml")
        self.send(ada, "proof.vk")
        summaries = [each.run(book_command(page, "genesis build")) for each in self.operators]
        self.genesis, *others = {find(r"^genesis +(\w+)", summary) for summary in summaries}
        if others:
            raise RuntimeError("the operators have built different genesis files")
        self.supply = int(find(r"^money +(\d+)", summaries[0]))
        self.bounds = {
            what: _bytes(find(rf"(\d+ [MG])iB of {what}", summaries[0]))
            for what in ("memory", "disk")
        }

    def _start(self, page):
        ada, shards = self.operators[0], {}
        self.addresses = {}
        for seat in tomllib.loads((ada.home / "net/network.toml").read_text())["replica"]:
            name = f"{seat['shard']}-{seat['replica']}"
            machine = self.operators[plan.OPERATORS.index(seat["operator"])]
            archive = "--archive archive" if machine is ada else ""
            port = int(find(r":(\d+)", seat["rpc"]))
            node = _node(name, machine, f"{_run(page)} {archive}", port, f"keys/{seat['keys']}")
            node.settings = plan.REPLICA_SETTINGS
            if name.startswith(f"{plan.ATTACKED_SHARD}-"):
                node.nice = plan.ATTACKED_NICE
            node.admin(*find(r"smt-node (init --first-start) --state", page).split())
            shards.setdefault(seat["shard"], []).append(node)
            self.addresses[name] = f"{seat['multiaddr']}/p2p/{seat['peer_id']}"
        flags = find(r"\$ .*run (--faucet-key .*) --state", page)
        self.follower = _node("faucet", ada, f"{_run(page)} {flags}", 9500)
        # So each stranger has an address of their own at the follower, with the usual limits.
        self.follower.settings = {"SMT_RPC_PROXIES": self.attackers.host}
        self.shards, self.followers = list(shards.values()), [self.follower]
        for node in self.nodes:
            node.start()
        wait_until_ready(self.nodes)
        self.users.run(
            f"smt-node network add aurora {self.follower.url} --genesis-hash {self.genesis}"
        )


def _node(name, machine, line, port, keys=None):
    node = Node(name, machine, port, keys, f"state/{name}")
    node.command, node.nice = shlex.split(line), plan.NICE
    return node


def _run(page):
    """Returns the command with which a page starts a node."""
    return find(r'run\(\) \{ (.*) "\$@"', page)


def _bytes(size):
    number, unit = size.split()
    return int(number) << {"M": 20, "G": 30}[unit]
