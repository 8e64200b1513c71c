"""Founds the network with the commands and the description that the page "Found a testnet" has
today.

The page has four operators. The rehearsal leaves out the last one and founds triads, because its
faults and its load are planned for those.
"""

import re
import shlex
import shutil
import tomllib

from smt_client import Connection

from ..launcher import ROOT
from . import plan
from .machines import Machine, Node, wait_until_ready

PAGE = ROOT / "docs/operate/found-a-testnet.md"


def find(pattern, text):
    if not (found := re.search(pattern, text, re.MULTILINE)):
        raise ValueError(f"expected {pattern} in: {text}")
    return found[1]


def from_the_book(pattern):
    page = PAGE.read_text().replace(', "joe.operator"', "")
    return find(pattern, re.sub(r"(--replicas|replicas =) 4", r"\1 3", page))


def book_command(words):
    return from_the_book(rf"\$ (smt-node {words} .*)")


class Testnet:
    def __init__(self, stack, options):
        self.options, self.program, self.bench = (
            options,
            options.release / "bin/smt-node",
            shlex.quote(str(options.bench)),
        )
        names = [*plan.OPERATORS, "attackers"]
        *self.operators, self.attackers = (
            Machine(stack, options.work / name, number) for number, name in enumerate(names)
        )
        self.users = Machine(stack, options.work / "users")
        self.users.install(self.program)
        links = f"--nodes {len(names)} --delay-ms {plan.DELAY_MS} --jitter-ms {plan.JITTER_MS} --mtu 9000"
        self.users.spawn(
            "shaper",
            f"{shlex.quote(str(ROOT / 'benches/shaper'))} {links} --router {self.bench}",
            ready="ready",
        )

    def found(self, accounts):
        """Funds the accounts, and starts all nodes."""
        for operator in self.operators:
            operator.install(self.options.previous or self.program)
            operator.run(
                f"name={operator.name} address={operator.host}:9400; {book_command('genesis operator')}"
            )
            self.send(operator, f"{operator.name}.operator")
        self._describe(self.operators[0], accounts)
        summaries = [operator.run(book_command("genesis build")) for operator in self.operators]
        self.genesis, *others = {find(r"^genesis +(\w+)", summary) for summary in summaries}
        if others:
            raise RuntimeError("the operators have built different genesis files")
        self.supply = int(find(r"^money +(\d+)", summaries[0]))
        self.bounds = {
            what: _bytes(find(rf"(\d+ [MG])iB of {what}", summaries[0]))
            for what in ("memory", "disk")
        }
        self._start()
        self.users.run(
            f"smt-node network add aurora {self.follower.url} --genesis-hash {self.genesis}"
        )

    def send(self, sender, file):
        for other in set(self.operators) - {sender}:
            shutil.copy(sender.home / file, other.home)

    def connect(self, shard, first=0):
        urls = [node.url for node in self.shards[shard]]
        return Connection(urls[first:] + urls[:first], self.genesis)

    def nodes_of(self, operator):
        return [node for node in self.nodes if node.machine is operator]

    def _describe(self, coordinator, accounts):
        faucet = find(r"^address +(\w+)", coordinator.run(book_command("faucet new")))
        if self.options.keys:
            for name in ("proof.vk", "proving-keys"):
                (coordinator.home / name).symlink_to(
                    (self.options.keys / name).resolve(strict=True)
                )
        else:
            coordinator.run(book_command("zk setup"))
        lines = [from_the_book(r"```toml\n([^`]*)").replace("smttest1…", faucet)]
        lines += ["[limits]", *(f"{name} = {value}" for name, value in plan.LIMITS.items())]
        lines += ["[accounts]", *(f"{account} = {plan.BALANCE}" for account in accounts)]
        (coordinator.home / "aurora.toml").write_text("\n".join(lines))
        self.send(coordinator, "aurora.toml")
        self.send(coordinator, "proof.vk")

    def _start(self):
        coordinator, run = self.operators[0], from_the_book(r'run\(\) \{ (.*) "\$@"')
        self.shards, self.bootnodes = [[] for _ in plan.SHARDS], {}
        for seat in tomllib.loads((coordinator.home / "net/network.toml").read_text())["replica"]:
            name, machine = (
                f"{seat['shard']}-{seat['replica']}",
                self.operators[plan.OPERATORS.index(seat["operator"])],
            )
            port = int(find(r":(\d+)", seat["rpc"]))
            self.shards[int(seat["shard"])].append(
                Node(name, machine, f"{run} --keys keys/{seat['keys']}", f"state/{name}", port)
            )
            self.bootnodes[name] = f"{seat['multiaddr']}/p2p/{seat['peer_id']}"
        flags = from_the_book(r"\$ run (--faucet-key .*) --state")
        self.follower = Node("faucet", coordinator, f"{run} {flags}", "state/faucet", 9500)
        self.replicas = [node for shard in self.shards for node in shard]
        self.nodes = [*self.replicas, self.follower]
        # All users share one address, and all attackers another. With a rate limit, the attack on
        # getters would silence the others.
        settings = {
            "SMT_RPC_CONNECTIONS_PER_ADDRESS_MAX": "256",
            "SMT_RPC_RATE_PER_S": "0",
            "SMT_LOG": "info",
        }
        # The kernel fills up the huge pages of one process after another, for hours. That would
        # look like growth with traffic.
        settings["MIMALLOC_ALLOW_THP"] = "0"
        for operator in self.operators:
            operator.env |= settings | {
                "SMT_RETAIN_EPOCHS": str(plan.retained_epochs(self.options.seconds))
            }
        for node in self.replicas:
            node.admin(from_the_book(r"smt-node (init --first-start) --state"))
        for node in self.nodes:
            node.start()
        wait_until_ready(self.nodes)


def _bytes(size):
    number, unit = size.split()
    return int(number) << {"M": 20, "G": 30}[unit]
