"""Runs the files of node/deploy, and shows that each deployment carries payments across a kill and
a restart.

  scripts/test deployments PROGRAM [image] [compose] [systemd] [helm] [helm-restarted] [OPTION…]

  PROGRAM         the smt-node to deploy, such as target/release/smt-node, with smt-bench beside it.
                  Or the folder with the files of a release, whose image and Debian package are then
                  used
  image           three containers of the image, started as the guide says
  compose         compose.yml with compose.tls.yml; all payments go through the proxy
  systemd         three instances of the unit, under a systemd that runs in a container
  helm            the chart, with nine replicas, a follower and the faucet, and then a load test by
                  its Job of two generators
  helm-restarted  the same, for three shards that continue one
  --circuits DIR  also runs the chart's prover until a payment is proven, which takes some minutes.
                  DIR has the files of 'scripts/generate circuits --instance step-3-3-2'
  --work DIR      for images (2 GB, kept for the next run) and logs (default: target/deployments).
                  Keep its path short, since it has sockets

Without a name, all run. Each founds a test network and pays without a pause, while

  1. one replica of every shard gets SIGKILL, and the deployment has to restart it;
  2. another one is stopped, so that every quorum needs the restarted one;
  3. everything is stopped and started again.

In the end the payee must have exactly what was paid. Compose and systemd then continue their
network with three times the shards, and the payee's history must still be whole.

It needs root, and a Debian mirror in place of a registry. It installs Podman itself. Compose and
the chart also need OpenSSL and:

  micromamba create -n deploy -c conda-forge \\
    docker-compose kubernetes-helm kubernetes-client kubernetes-server etcd

Podman gets a store of its own, so your containers are not touched. Helm installs the chart into a
real API server, whose controllers create the pods and enforce the disruption budgets. There is no
kubelet: this script runs those pods with Podman, makes their Services host names, and reports their
probes.
"""

import argparse
import base64
import contextlib
import json
import os
import platform
import re
import secrets
import shutil
import signal
import ssl
import sys
import threading
import time
import tomllib
from pathlib import Path

from .containers import (
    DEPLOY,
    PATIENCE,
    SUBNETS,
    build_image,
    build_stand_in,
    check,
    clear_podman,
    load_image,
    only,
    say,
    set_up_podman,
    until,
)
from .launcher import (
    HOST,
    ROOT,
    Failed,
    Process,
    attempt,
    environment,
    exit_on_signals,
    metrics,
    reply,
    request,
    reserve_ports,
    run,
    smt,
    start,
)

IMAGE = "localhost/smt-node:trial"


def probe(address, path="/readyz"):
    status, body = request(f"http://{address}", path, seconds=5)
    check(status == 200, f"{address}{path}: {status} {body}")
    return True


def inspect(container, field):
    return run("podman", "container", "inspect", "--format", field, container)


def ip_of(container):
    addresses = inspect(
        container, "{{range .NetworkSettings.Networks}}{{.IPAddress}} {{end}}"
    ).split()
    check(addresses, f"{container} has no address")
    return addresses[0]


# --- Payments -------------------------------------------------------------------------------------


def new_key(file):
    """Creates an unencrypted key, and returns its address."""
    return re.search(r"smttest1\w+", smt("faucet", "--new", file))[0]


class Payer(threading.Thread):
    """Pays 1, 2, 3, … to one payee. After an error it repeats the command, which continues the same
    payment."""

    def __init__(self, deployment):
        super().__init__(daemon=True)
        self.deployment, self.count, self.error, self.done = deployment, 0, None, threading.Event()

    def run(self):
        self.error = None
        while self.error or not self.done.wait(0.3):
            try:
                self.deployment.pay(self.count + 1, "--timeout", 10)
                self.count, self.error = self.count + 1, None
            except Failed as error:
                self.error = error
                if self.done.wait(1):
                    return

    def pays(self, when):
        goal = self.count + 5
        until(
            f"payments become final {when}",
            lambda: self.count >= goal or check(not self.error, self.error),
        )
        say(f"payments become final {when}: {self.count} so far")


class Deployment:
    """A network under test. Subclasses have `start`, and `address`, `container`, `stop_node`,
    `start_node` and `restart` for the steps."""

    def __init__(self, work, folder, options):
        self.work, self.folder, self.options = work, folder, options
        self.exits = contextlib.ExitStack()
        self.environment = environment(SMT_WALLET_DIR=folder / "wallet")
        self.payer, self.payee = new_key(folder / "payer.key"), new_key(folder / "payee.key")

    def found(self, shards, addresses, *lines):
        """Founds a network in which the operator ada has all seats, and the payer has money."""
        flags = [word for address in addresses for word in ("--address", address)]
        smt("genesis", "operator", "ada", *flags, "--out", self.folder)
        head = [
            'name = "trial"',
            'kind = "test"',
            f"shards = {shards}",
            "replicas = 3",
            'operators = ["ada.operator"]',
        ]
        (self.folder / "trial.toml").write_text(
            "\n".join([*head, *lines, "[accounts]", f"{self.payer} = 1_000_000_000_000", ""])
        )
        smt("genesis", "build", self.folder / "trial.toml", "--out", self.folder / "net")
        self.read_book((self.folder / "net/network.toml").read_text())

    def read_book(self, text):
        book = tomllib.loads(text)
        self.hash, shards = book["genesis_hash"], {}
        for entry in book["replica"]:
            shards.setdefault(entry["shard"], []).append(entry["keys"].removesuffix(".key"))
        self.shards = list(shards.values())
        self.replicas = [name for shard in self.shards for name in shard]

    def daemon(self, *command):
        self.exits.enter_context(Process(*command, log=self.folder / f"{command[0]}.log"))

    def url(self):
        """By default the endpoint of a replica that is neither killed nor stopped alone."""
        return f"http://{self.address(self.shards[0][2])}"

    def wallet(self, *words):
        return smt("wallet", "--rpc", self.endpoint, *words, env=self.environment)

    def pay(self, amount, *flags):
        key = self.folder / "payer.key"
        self.wallet(
            "send",
            "--key-file",
            key,
            "--to",
            self.payee,
            "--amount",
            amount,
            "--genesis-hash",
            self.hash,
            *flags,
        )

    def balance(self, address):
        return int(re.search(r'"balance": ?"?(\d+)', self.wallet("--json", "balance", address))[1])

    def draw_from_faucet(self, address):
        self.wallet("genesis", "--hash", self.hash)
        self.wallet("faucet", address)
        until("the faucet's money has arrived", lambda: self.balance(address) > 0)
        say("the faucet pays")

    def pid(self, name):
        return int(inspect(self.container(name), "{{.State.Pid}}"))

    def kill(self, name):
        # Not 'podman kill', which counts as a wish to keep the container stopped.
        pid = self.pid(name)
        check(pid > 0, f"{name} does not run")
        os.kill(pid, signal.SIGKILL)
        return pid

    def wait_ready(self, names):
        for name in names:
            until(f"{name} is ready", lambda: probe(self.address(name)))

    def inspect_more(self):
        """Checks what only this deployment promises."""

    def exercise(self):
        self.start()
        self.wait_ready(self.replicas)
        self.endpoint = self.url()
        self.inspect_more()
        payer = Payer(self)
        self.exits.callback(payer.done.set)
        payer.start()
        payer.pays("after the start")

        killed = {shard[0]: self.kill(shard[0]) for shard in self.shards}
        payer.pays(f"after SIGKILL for {', '.join(killed)}")
        for name, pid in killed.items():
            until(f"{name} is restarted", lambda: self.pid(name) not in (0, pid))
        self.wait_ready(killed)

        stopped = [shard[1] for shard in self.shards]
        for name in stopped:
            self.stop_node(name)
        payer.pays(f"with the restarted replicas and without {', '.join(stopped)}")
        for name in stopped:
            self.start_node(name)
        self.wait_ready(stopped)

        self.restart()
        self.wait_ready(self.replicas)
        self.endpoint = self.url()
        payer.pays("after a restart of everything")
        payer.done.set()
        payer.join()
        check(not payer.error, f"the last payment has failed: {payer.error}")
        paid = payer.count * (payer.count + 1) // 2
        until(
            f"the payee has {paid}",
            lambda: check((has := self.balance(self.payee)) == paid, f"it has {has}") or True,
        )
        say(f"the payee has exactly the {paid} of {payer.count} payments")

    def describe_successor(self, shards, addresses):
        """Makes new keys and a description in the folder `next`, and returns that folder."""
        (folder := self.folder / "next").mkdir()
        flags = [word for address in addresses for word in ("--address", address)]
        smt("genesis", "operator", "ada", *flags, "--out", folder)
        text = (self.folder / "trial.toml").read_text().split("[accounts]")[0]
        text = re.sub(r", balance = \w+", "", re.sub(r"shards = \d+", f"shards = {shards}", text))
        (folder / "trial.toml").write_text(f'{text}[restart]\ncontinues = "{self.hash}"\n')
        return folder

    def check_continued(self, endpoint):
        """The new network takes payments, and lists the payee's first one in the old network."""
        self.endpoint = endpoint
        self.pay(1_000_000, "--wait", "credited", "--timeout", PATIENCE)
        params = {"address": self.payee, "after": "", "limit": 1}
        page = until("the history is whole", lambda: self.ask("smt_getAccountHistory", params))
        check("network" in page["entries"][0], f"the history begins with {page}")
        say(f"{len(self.shards)} shards continue the network, with its history")

    def ask(self, method, params):
        return reply(self.endpoint, method, params).get("result")

    def save_logs(self):
        for name in attempt("podman", "ps", "--all", "--format", "{{.Names}}").stdout.split():
            logs = attempt("podman", "logs", name)
            (self.folder / f"{name}.log").write_text(logs.stdout + logs.stderr)


class Containers(Deployment):
    """One container for each node, which Podman restarts."""

    def address(self, name):
        return f"{ip_of(self.container(name))}:9401"

    def stop_node(self, name):
        run("podman", "stop", self.container(name))
        code = inspect(self.container(name), "{{.State.ExitCode}}")
        check(code == "0", f"{name} has ended with {code} after SIGTERM")

    def start_node(self, name):
        run("podman", "start", self.container(name))


# --- The deployments ------------------------------------------------------------------------------


class Image(Containers):
    def container(self, name):
        return name

    def start(self):
        self.found(1, [f"ada-{number}:9400" for number in (1, 2, 3)])
        run("podman", "network", "create", "trial")
        for name in self.replicas:
            run(
                "podman",
                "run",
                "--rm",
                "--network",
                "trial",
                "--volume",
                f"{name}:/state",
                IMAGE,
                "init",
                "--first-start",
                "--state",
                "/state",
            )
        self.create()

    def create(self):
        for name in self.replicas:
            key = self.folder / f"keys/{name}.key"
            os.chown(key, 900, 900)
            run(
                "podman",
                "run",
                "--detach",
                "--name",
                name,
                "--restart",
                "unless-stopped",
                "--network",
                "trial",
                "--read-only",
                f"--volume={self.folder}/net:/net:ro",
                "--volume",
                f"{key}:/replica.key:ro",
                "--volume",
                f"{name}:/state",
                IMAGE,
                "run",
                "--genesis",
                "/net/genesis.bin",
                "--address-book",
                "/net/network.toml",
                "--keys",
                "/replica.key",
            )

    def inspect_more(self):
        run("podman", "healthcheck", "run", self.replicas[0])
        say("the image's health check passes")

    def restart(self):
        run("podman", "rm", "--force", *self.replicas)
        self.create()


class Compose(Containers):
    def container(self, name):
        return f"smt-{name.split('-')[0]}-1"

    def read_current(self):
        """Each operator's first replica stands for its container."""
        book = until("it is founded", lambda: self.read("faucet", "/net/current/network.toml"))
        self.read_book(book)
        self.replicas = self.shards[0]

    def compose(self, *words):
        return run(
            "docker-compose",
            "-f",
            DEPLOY / "compose.yml",
            "-f",
            DEPLOY / "compose.tls.yml",
            *words,
            env=self.variables,
        )

    def start(self):
        caddy = 'ENV XDG_DATA_HOME=/data\nCMD ["caddy", "run", "--config", "/etc/caddy/Caddyfile", "--adapter", "caddyfile"]'
        build_stand_in("localhost/caddy", "caddy", caddy)
        engine = self.work / "engine.sock"
        engine.unlink(missing_ok=True)
        self.daemon("podman", "system", "service", "--time", 0, f"unix://{engine}")
        until("Podman serves Docker's interface", engine.exists)
        self.ports = dict(zip(("PORT", "HTTP_PORT", "HTTPS_PORT"), reserve_ports(3)))
        images = {"IMAGE": IMAGE, "PROXY_IMAGE": "localhost/caddy"}
        self.variables = environment(
            **self.ports, **images, DOMAIN="localhost", DOCKER_HOST=f"unix://{engine}"
        )
        for name in ("ada", "bob", "eve"):
            init = f"smt-node init --first-start --state /state/1/state/{name}-$n"
            self.compose("run", "--rm", "--no-deps", "-T", name, f"for n in 1 2 3; do {init}; done")
        self.compose("up", "--detach")
        self.read_current()
        self.shards = self.shards[:1]
        authority = until(
            "Caddy has a certificate",
            lambda: self.read("proxy-1", "/data/caddy/pki/authorities/local/root.crt"),
        )
        (self.folder / "authority.crt").write_text(authority)
        self.environment["SSL_CERT_FILE"] = str(self.folder / "authority.crt")

    def read(self, name, *files):
        return run("podman", "exec", self.container(name), "cat", *files)

    def through_proxy(self, send, *arguments):
        """`send` is `request` or `reply`."""
        tls = ssl.create_default_context(cafile=self.folder / "authority.crt")
        return send(
            f"https://localhost:{self.ports['HTTPS_PORT']}", *arguments, seconds=10, tls=tls
        )

    def url(self):
        until(
            "the faucet is ready behind the proxy",
            lambda: self.through_proxy(request, "/readyz")[0] == 200,
        )
        return f"https://localhost:{self.ports['HTTPS_PORT']}"

    def inspect_more(self):
        for name in self.replicas:
            keys = run(
                "podman",
                "exec",
                self.container(name),
                "find",
                "/net",
                "/state",
                "-name",
                "*.key",
                "!",
                "-name",
                "identity.key",
            )
            own = f"/state/1/keys/{name.split('-')[0]}-"
            check(all(key.startswith(own) for key in keys.split()), f"{name} can read {keys}")
        say("each operator has only its own keys")
        run("podman", "healthcheck", "run", self.container("ada"))
        direct = f"http://{HOST}:{self.ports['PORT']}"
        token = tomllib.loads(self.read("faucet-1", "/state/1/admin.toml"))["token"]
        admin = ("admin_setLogLevel", {"filter": "warn"}, {"Authorization": f"Bearer {token}"})
        check(
            "result" in reply(direct, *admin) and "error" in self.through_proxy(reply, *admin),
            "the proxy passes the admin token on",
        )
        check(
            (request(direct, "/metrics")[0], self.through_proxy(request, "/metrics")[0])
            == (200, 404),
            "the proxy serves the metrics",
        )
        upgrade = {
            "Connection": "Upgrade",
            "Upgrade": "websocket",
            "Sec-WebSocket-Version": "13",
            "Sec-WebSocket-Key": "A" * 22 + "==",
        }
        check(
            self.through_proxy(request, "/", None, upgrade)[0] == 101,
            "the proxy opens no WebSocket",
        )
        say("the proxy passes WebSockets on, but neither the admin token nor the metrics")
        self.draw_from_faucet(self.payer)

    def restart(self):
        self.compose("down")
        self.compose("up", "--detach")

    def exercise(self):
        super().exercise()
        env = self.variables | {"COMPOSE": "docker-compose -p smt"}
        run(DEPLOY / "compose-restart.sh", 9, env=env, timeout=3 * PATIENCE)
        self.read_current()
        self.check_continued(self.url())

    def ask(self, method, params):
        return self.through_proxy(reply, method, params).get("result")


class Systemd(Deployment):
    def shell(self, script):
        return run("podman", "exec", "machine", "sh", "-ec", script)

    def install(self):
        if self.options.program.is_dir():
            run("podman", "cp", only(self.options.program, "*.deb"), "machine:/smt-node.deb")
            self.shell("apt-get install -y --no-install-recommends /smt-node.deb")
        else:
            self.shell("""
                install -m 755 /program/bin/smt-node /usr/local/bin/
                install -D -m 644 -t /usr/local/lib/systemd/system /deploy/smt-node@.service
                useradd --system --home-dir /var/lib/smt --shell /usr/sbin/nologin smt
            """)

    def start(self):
        build_stand_in(
            "localhost/systemd",
            "systemd dbus libstdc++6",
            'STOPSIGNAL SIGRTMIN+3\nCMD ["/lib/systemd/systemd"]',
        )
        self.found(1, [f"machine:{port}" for port in (9400, 9402, 9404)])
        run("podman", "network", "create", "trial")
        given = {self.folder: "/given", self.work / "program": "/program", DEPLOY: "/deploy"}
        # Without the capability, systemd silently leaves out the unit's sandbox.
        run(
            "podman",
            "run",
            "--detach",
            "--name",
            "machine",
            "--hostname",
            "machine",
            "--network",
            "trial",
            "--systemd",
            "always",
            "--cap-add",
            "SYS_ADMIN",
            *(f"--volume={outside}:{inside}:ro" for outside, inside in given.items()),
            "localhost/systemd",
        )
        until("systemd runs", lambda: self.shell("systemctl is-active multi-user.target"))
        self.install()
        self.shell("""
            install -D -m 644 -t /etc/smt /given/net/genesis.bin /given/net/network.toml
            install -D -m 600 -o smt -t /etc/smt/keys /given/keys/ada-*.key
            for n in 1 2 3; do printf 'SMT_RETAIN_BYTES=35000000000\\nSMT_RPC_ADDR=0.0.0.0:950%s\\n' $n >/etc/smt/ada-$n.env; done
            install -d -m 700 -o smt -g smt /var/lib/smt/ada-1 /var/lib/smt/ada-2 /var/lib/smt/ada-3
            for n in 1 2 3; do smt-node init --first-start --state /var/lib/smt/ada-$n; done
            systemctl enable --now smt-node@ada-1 smt-node@ada-2 smt-node@ada-3
        """)

    def address(self, name):
        return f"{ip_of('machine')}:950{name[-1]}"

    def pid(self, name):
        return int(self.shell(f"systemctl show --value --property MainPID smt-node@{name}"))

    def kill(self, name):
        pid = self.pid(name)
        self.shell(f"systemctl kill --signal KILL smt-node@{name}")
        return pid

    def inspect_more(self):
        self.shell("smt-node status --state /var/lib/smt/ada-1")
        mounts = self.shell(f"cat /proc/{self.pid('ada-1')}/mounts")
        check(
            re.search(r"^\S+ / \S+ ro,", mounts, re.MULTILINE), "the unit's sandbox is not in force"
        )
        say("the unit's sandbox is in force")

    def stop_node(self, name):
        result = self.shell(
            f"systemctl stop smt-node@{name}; systemctl show --value --property Result smt-node@{name}"
        )
        check(result == "success", f"{name} has ended with {result} after SIGTERM")

    def start_node(self, name):
        self.shell(f"systemctl start smt-node@{name}")

    def restart(self):
        run("podman", "stop", "--time", 60, "machine")
        run("podman", "start", "machine")

    def exercise(self):
        super().exercise()
        self.describe_successor(3, [f"machine:{port}" for port in range(9400, 9418, 2)])
        self.shell("cp -r /given/next /var/lib/smt && chown -R smt /var/lib/smt/next")
        guide = (ROOT / "docs/operate/deployment.md").read_text()
        steps = re.search(r"```sh\n(runuser .*?)```", guide, re.S)[1].replace("aurora", "trial")
        steps = steps.replace("echo SMT_RETAIN_BYTES=12GiB", "echo SMT_RPC_ADDR=0.0.0.0:950$n")
        preview = steps.split(" --confirm")[0]
        plan = self.shell(f"cd /var/lib/smt/next; {preview}").split()[-1]
        script = f"cd /var/lib/smt/next; plan={plan}\n{steps}"
        run("podman", "exec", "machine", "bash", "-ec", script)
        self.read_book(self.shell("cat /etc/smt/network.toml"))
        self.wait_ready(self.replicas)
        self.check_continued(self.url())

    def save_logs(self):
        (self.folder / "journal.log").write_text(
            attempt("podman", "exec", "machine", "journalctl").stdout
        )


class Helm(Containers):
    def container(self, name):
        return f"smt-{name}-0-node"

    def kubectl(self, *words, **options):
        return run("kubectl", *words, **options)

    def objects(self, kind):
        return {
            item["metadata"]["name"]: item
            for item in json.loads(self.kubectl("get", kind, "-o", "json"))["items"]
        }

    def start_cluster(self):
        folder, token = self.folder, secrets.token_hex()
        store, peers, api = (f"{HOST}:{port}" for port in reserve_ports(3))
        run("openssl", "genrsa", "-out", folder / "accounts.pem", 2048)
        (folder / "tokens.csv").write_text(f"{token},admin,admin,system:masters\n")
        os.environ["KUBECONFIG"] = str(folder / "kubeconfig")
        (folder / "kubeconfig").write_text(
            json.dumps(
                {
                    "clusters": [
                        {
                            "name": "trial",
                            "cluster": {
                                "server": f"https://{api}",
                                "insecure-skip-tls-verify": True,
                            },
                        }
                    ],
                    "users": [{"name": "admin", "user": {"token": token}}],
                    "contexts": [
                        {
                            "name": "trial",
                            "context": {"cluster": "trial", "user": "admin", "namespace": "trial"},
                        }
                    ],
                    "current-context": "trial",
                }
            )
        )
        self.daemon(
            "etcd",
            "--data-dir",
            folder / "etcd",
            "--unsafe-no-fsync",
            "--listen-peer-urls",
            f"http://{peers}",
            "--listen-client-urls",
            f"http://{store}",
            "--advertise-client-urls",
            f"http://{store}",
        )
        self.daemon(
            "kube-apiserver",
            "--etcd-servers",
            f"http://{store}",
            "--bind-address",
            "127.0.0.1",
            "--secure-port",
            api.split(":")[1],
            "--advertise-address",
            "192.0.2.1",
            "--cert-dir",
            folder / "certificates",
            "--token-auth-file",
            folder / "tokens.csv",
            "--authorization-mode",
            "RBAC",
            "--service-cluster-ip-range",
            "10.79.0.0/24",
            "--service-account-issuer",
            "trial",
            "--service-account-key-file",
            folder / "accounts.pem",
            "--service-account-signing-key-file",
            folder / "accounts.pem",
        )
        until("the API server is ready", lambda: self.kubectl("get", "--raw", "/readyz"))
        self.daemon(
            "kube-controller-manager",
            "--kubeconfig",
            folder / "kubeconfig",
            "--leader-elect=false",
            "--secure-port",
            0,
            "--controllers",
            "statefulset,deployment,replicaset,job,disruption,serviceaccount",
        )
        self.kubectl("create", "namespace", "trial")
        self.kubectl("label", "namespace", "trial", "pod-security.kubernetes.io/enforce=restricted")
        until("the controllers run", lambda: self.objects("serviceaccounts"))

    def make_prover(self):
        """Returns the line for the description, and the chart's values."""
        circuits = self.folder / "circuits"
        circuits.mkdir()
        for ending in ("r1cs", "wasm"):
            shutil.copy(self.options.circuits / f"step-3-3-2.{ending}", circuits)
        say("making the key for proofs")
        smt(
            "zk",
            "setup",
            "--replicas",
            3,
            "--circuits",
            circuits,
            "--out",
            self.folder / "proof.vk",
        )
        build_image(
            self.work / "program",
            "localhost/smt-prover:trial",
            "--target",
            "prover",
            "--build-context",
            f"circuits={circuits}",
        )
        shutil.rmtree(circuits)
        return ['verifying_key = "proof.vk"'], [
            "--set",
            "provers.triangles={root},provers.image=localhost/smt-prover:trial",
        ]

    def start(self):
        lines, values = self.make_prover() if self.options.circuits else ([], [])
        faucet = f'faucet = {{ account = "{new_key(self.folder / "faucet.key")}", balance = 1_000_000_000_000 }}'
        values += self.make_network([f"smt-ada-{n}:9400" for n in range(1, 10)], faucet, *lines)
        self.start_cluster()
        self.keys = {name: self.folder / f"keys/{name}.key" for name in self.replicas} | {
            "faucet": self.folder / "faucet.key"
        }
        for name, file in self.keys.items():
            self.kubectl("create", "secret", "generic", name, "--from-file", file)
        run("helm", "lint", "--strict", DEPLOY / "helm")
        run(
            "helm",
            "install",
            "smt",
            DEPLOY / "helm",
            "--set-file",
            f"addressBook={self.folder}/net/network.toml",
            "--set-file",
            "genesis=/dev/stdin",
            "--set",
            f"image={IMAGE},replicas.operator=ada,followers.count=1,faucet.secret=faucet",
            "--set",
            f"replicas.exempt={{{SUBNETS}}}",
            *values,
            input=run("base64", self.folder / "net/genesis.bin"),
        )
        self.pods = [f"{name}-0" for name in self.objects("statefulsets,deployments")]
        run("podman", "network", "create", "trial")
        self.permit_first_starts()
        replicas = [f"smt-{name}-0" for name in self.replicas]
        self.play(*replicas)
        # Followers exit until there is a replica to join through, and Podman would restart them
        # without a pause.
        self.wait_ready(self.replicas)
        self.play(*(pod for pod in self.pods if pod not in replicas))
        say(f"the API server has admitted {len(self.pods)} pods under the policy 'restricted'")

    def make_network(self, addresses, *lines):
        """Leaves a network's files in `net` and `keys`, and returns more flags for Helm."""
        self.found(3, addresses, *lines)
        return []

    def permit_first_starts(self):
        """Creates the chart's Jobs as the guide says, and runs their pods."""
        check(not self.objects("jobs"), "the release has a Job that nobody has asked for")
        self.create_jobs("first-start", f"replicas.firstStart={{{','.join(self.replicas)}}}")
        for name, job in self.objects("jobs").items():
            spec = job["spec"]["template"]["spec"]
            for volume in spec["volumes"]:
                self.provide(volume, {}, name)
            pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}
            run("podman", "kube", "play", "--network", "trial", "-", input=json.dumps(pod))
            check(run("podman", "wait", f"{name}-init") == "0", f"the Job {name} has failed")
            run("podman", "pod", "rm", "--force", name)
        self.kubectl("delete", "jobs", "--all")

    def create_jobs(self, template, more_values):
        values = run("helm", "get", "values", "smt", "-o", "yaml")
        jobs = run(
            "helm",
            "template",
            "smt",
            DEPLOY / "helm",
            "-f",
            "-",
            "--set",
            more_values,
            "--show-only",
            f"templates/{template}.yaml",
            input=values,
        )
        self.kubectl("create", "-f", "-", input=jobs)

    def run_generators(self):
        """Runs a load test as the guide says, with the payer's key."""

        def charged():
            return sum(
                metrics(f"http://{self.address(name)}")["smt_rpc_charged_seconds_total"]
                for name in self.replicas
            )

        self.kubectl(
            "create",
            "secret",
            "generic",
            "load",
            "--from-file",
            f"load.key={self.folder}/payer.key",
        )
        before = charged()
        self.create_jobs(
            "generators",
            "generators.count=2,generators.secret=load,"
            "generators.args={--accounts=200,--rate=50,--cross-share=0.5,--warm-up=1,--duration=5}",
        )
        pods = until(
            "the Job has two pods",
            lambda: (
                len(pods := [pod for pod in self.objects("pods") if "generators" in pod]) == 2
                and pods
            ),
        )
        self.play(*pods)
        parts = [self.folder / f"{pod}.json" for pod in pods]
        for pod, part in zip(pods, parts):
            check(
                run("podman", "wait", f"{pod}-generator") == "0", f"the generator {pod} has failed"
            )
            part.write_text(
                "".join(re.findall(r"(?m)^\{.*", run("podman", "logs", f"{pod}-generator")))
            )
        run(self.work / "program/bin/smt-bench", "merge", *parts, "--require", "rate>=40")
        check(charged() == before, "the replicas have charged the generators, which are exempt")
        say(
            "two generators of the Job have measured the network without a rate limit, and their results are merged"
        )

    def named_pods(self):
        """The API server's pods. That of a Deployment has a random name, so it is listed as that of
        a StatefulSet would be."""
        return {
            re.sub(r"^(smt-prover-root)-.*", r"\1-0", name): pod
            for name, pod in self.objects("pods").items()
        }

    def play(self, *names):
        """Runs pods of the API server, as a kubelet would."""
        pods = until(
            "the controllers have created their pods",
            lambda: (pods := self.named_pods()).keys() >= {*names} and pods,
        )
        services, mounted = self.objects("services"), self.objects("secrets,configmaps")
        for name in names:
            spec, labels = pods[name]["spec"], pods[name]["metadata"]["labels"]
            for volume in spec.get("volumes", []):
                self.provide(volume, mounted, name)
            for container in spec["containers"]:
                # Podman would publish the ports on this machine, and probe with a curl in the
                # image.
                for field in ("ports", "startupProbe", "livenessProbe", "readinessProbe"):
                    container.pop(field, None)
                # Podman cannot look up the pod's own fields, such as its index in a Job.
                for variable in container.get("env", []):
                    if source := variable.pop("valueFrom", None):
                        kind, key = re.fullmatch(
                            r"metadata\.(\w+)\['(.*)'\]", source["fieldRef"]["fieldPath"]
                        ).groups()
                        variable["value"] = pods[name]["metadata"][kind][key]
            aliases = [
                f"alias={service}"
                for service, item in services.items()
                if item["spec"]["selector"].items() <= labels.items()
            ]
            pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}
            run(
                "podman",
                "kube",
                "play",
                "--network",
                f"trial:{','.join(aliases or [f'alias={name}'])}",
                "-",
                input=json.dumps(pod),
            )

    def provide(self, volume, mounted, pod):
        """Replaces a volume with a folder that has the owner and modes which fsGroup gives it."""
        if claim := volume.pop("persistentVolumeClaim", None):
            name, mode, files = claim["claimName"], None, {}
        elif volume.pop("emptyDir", None) is not None:
            name, mode, files = f"{pod}-{volume['name']}", None, {}
        else:
            source = volume.pop("secret", None) or volume.pop("configMap")
            name, mode = source.get("secretName") or source["name"], source["defaultMode"]
            item = mounted[name]
            decode = str.encode if item["kind"] == "ConfigMap" else base64.b64decode
            files = {file: decode(text) for file, text in item["data"].items()}
            files |= {
                file: base64.b64decode(text) for file, text in item.get("binaryData", {}).items()
            }
        folder = self.folder / "volumes" / name
        if not folder.exists():
            folder.mkdir(parents=True)
            os.chown(folder, 0, 900)
            folder.chmod(0o2775)
            for file, content in files.items():
                (folder / file).write_bytes(content)
                (folder / file).chmod(mode)
        volume["hostPath"] = {"path": str(folder), "type": "Directory"}

    def wait_ready(self, names):
        """Waits until the probes of these nodes pass, and tells the API server."""
        pods = self.objects("pods")
        for name in names:
            container = pods[f"smt-{name}-0"]["spec"]["containers"][0]
            ports = {port["name"]: port["containerPort"] for port in container["ports"]}
            for kind in ("startupProbe", "livenessProbe", "readinessProbe"):
                get = container[kind]["httpGet"]
                until(
                    f"{name} passes its {kind}",
                    lambda: probe(
                        f"{ip_of(self.container(name))}:{ports[get['port']]}", get["path"]
                    ),
                )
            status = {
                "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
            }
            self.kubectl(
                "patch",
                "pod",
                f"smt-{name}-0",
                "--subresource",
                "status",
                "--patch",
                json.dumps(status),
            )

    def url(self):
        self.wait_ready(["followers", "faucet"])
        return f"http://{self.address('followers')}"

    def inspect_more(self):
        for name in [*self.keys, "followers"]:
            seen = run(
                "podman",
                "exec",
                self.container(name),
                "sh",
                "-c",
                "cat /keys/* /run/secrets/kubernetes.io/*/token; true",
            )
            check(
                seen == (self.keys[name].read_text().strip() if name in self.keys else ""),
                f"{name} has other secrets than its own",
            )
        say("each pod has only its own secret")
        follower, self.endpoint = self.endpoint, f"http://{self.address('faucet')}"
        self.draw_from_faucet(new_key(self.folder / "stranger.key"))
        self.endpoint = follower

    def evict(self, name):
        eviction = {
            "apiVersion": "policy/v1",
            "kind": "Eviction",
            "metadata": {"name": f"smt-{name}-0"},
        }
        path = f"/api/v1/namespaces/trial/pods/smt-{name}-0/eviction"
        return attempt("kubectl", "create", "--raw", path, "-f", "-", input=json.dumps(eviction))

    def stop_node(self, name):
        until(f"the budget lets {name} go", lambda: self.evict(name).returncode == 0)
        super().stop_node(name)
        run("podman", "pod", "rm", "--force", f"smt-{name}-0")
        other = next(shard[0] for shard in self.shards if name in shard)
        check(
            "disruption budget" in self.evict(other).stderr,
            f"the budget lets {other} go as well as {name}",
        )
        say(f"the budget lets {name} go, and then keeps {other}")

    def start_node(self, name):
        self.play(f"smt-{name}-0")

    def restart(self):
        self.kubectl("delete", "pods", "--all", "--wait=false")
        run("podman", "pod", "rm", "--all", "--force")
        self.play(*self.pods)

    def exercise(self):
        super().exercise()
        self.run_generators()
        if self.options.circuits:
            os.kill(int(inspect("smt-prover-root-0-prover", "{{.State.Pid}}")), signal.SIGKILL)
            self.pay(1_000_000, "--wait", "proven", "--timeout", 6 * PATIENCE)
            say("a payment is proven after SIGKILL for the prover")


class HelmRestarted(Helm):
    def make_network(self, addresses, *lines):
        """Runs one shard on this machine, and lets three continue it."""
        self.found(1, [f"{HOST}:{port}" for port in reserve_ports(6)[::2]], *lines)
        net, states = self.folder / "net", [self.folder / name for name in self.replicas]
        with contextlib.ExitStack() as nodes:
            for state in states:
                smt("init", "--first-start", "--state", state)
                files = ["--genesis", net / "genesis.bin", "--address-book", net / "network.toml"]
                files += ["--keys", self.folder / f"keys/{state.name}.key", "--state", state]
                nodes.enter_context(start("run", *files, log=state.with_suffix(".log")))
            admin = until("it runs", (state / "admin.toml").read_text)
            self.endpoint, payee = tomllib.loads(admin)["rpc"], self.payee
            self.payee = self.first_payee = new_key(self.folder / "first.key")
            self.pay(5)
            self.payee, folder = payee, self.describe_successor(3, addresses)
            restart = ["restart", folder / "trial.toml", "--genesis", net / "genesis.bin"]
            restart += ["--operator", "ada", "--dir", folder, "--state", *states]
            smt(*restart, "--confirm", smt(*restart).split()[-1])
        volume = self.folder / "volumes/second"
        for name in ("net", "keys"):
            shutil.rmtree(self.folder / name)
            shutil.copytree(folder / name, self.folder / name)
        for name in ("net", "state"):
            shutil.copytree(folder / name, volume / name)
        run("chown", "-R", 900, volume)
        self.read_book((net / "network.toml").read_text())
        return ["--set", "netVolume.persistentVolumeClaim.claimName=second"]

    def exercise(self):
        Deployment.exercise(self)
        self.payee = self.first_payee
        # A follower has no archive, so it reports the old history of its own shard as pruned.
        self.check_continued(f"http://{self.address(self.replicas[0])}")


CLUSTER_TOOLS = ["helm", "kubectl", "kube-apiserver", "kube-controller-manager", "etcd", "openssl"]
DEPLOYMENTS = {
    "image": (Image, []),
    "compose": (Compose, ["docker-compose"]),
    "systemd": (Systemd, []),
    "helm": (Helm, CLUSTER_TOOLS),
    "helm-restarted": (HelmRestarted, CLUSTER_TOOLS),
}


def show(name, work, options):
    """Runs one deployment, and returns its line of the summary."""
    say(f"== {name}")
    folder, started = work / name, time.monotonic()
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(mode=0o700)
    os.environ["KUBECACHEDIR"] = str(folder / "cache")
    deployment = DEPLOYMENTS[name][0](work, folder, options)
    with deployment.exits:
        try:
            deployment.exercise()
            return f"ok, {time.monotonic() - started:.0f} s"
        except Failed as error:
            say(f"error: {error}")
            return f"FAILED; the logs are in {folder}"
        finally:
            deployment.save_logs()
            clear_podman()


def prepare(work, program):
    """Names the program in SMT_NODE, and makes IMAGE."""
    prefix = work / "program"
    shutil.rmtree(prefix, ignore_errors=True)
    (prefix / "bin").mkdir(parents=True)
    os.environ["SMT_NODE"] = str(prefix / "bin/smt-node")
    if program.is_dir():
        run(
            "tar",
            "-xzf",
            only(program, "*-x86_64-linux.tar.gz"),
            "-C",
            prefix,
            "--strip-components",
            1,
        )
        set_up_podman(work)
        run("podman", "tag", load_image(program), IMAGE)
    else:
        check(
            program.with_name("smt-bench").exists(),
            f"the image also has smt-bench, but there is none beside {program}; build both",
        )
        shutil.copy2(program, prefix / "bin/smt-node")
        shutil.copy2(program.with_name("smt-bench"), prefix / "bin")
        # The program needs the libraries of the system that has compiled it.
        set_up_podman(work, platform.freedesktop_os_release()["VERSION_CODENAME"])
        build_image(prefix, IMAGE)


def main():
    parser = argparse.ArgumentParser(
        usage=argparse.SUPPRESS,
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("program", type=Path, help=argparse.SUPPRESS)
    parser.add_argument("names", nargs="*", help=argparse.SUPPRESS)
    parser.add_argument("--circuits", type=Path, help=argparse.SUPPRESS)
    parser.add_argument(
        "--work", type=Path, default=ROOT / "target/deployments", help=argparse.SUPPRESS
    )
    options = parser.parse_intermixed_args()
    names, work = options.names or list(DEPLOYMENTS), options.work.resolve()
    check(DEPLOYMENTS.keys() >= {*names}, f"the deployments are {', '.join(DEPLOYMENTS)}")
    check(options.program.exists(), f"there is no program {options.program}")
    tools = [tool for name in names for tool in DEPLOYMENTS[name][1]]
    missing = [tool for tool in tools if not shutil.which(tool)]
    check(not missing, f"this machine lacks {', '.join(missing)}; see --help")

    exit_on_signals()
    os.umask(0o022)
    prepare(work, options.program)
    results = {name: show(name, work, options) for name in names}
    run("podman", "image", "prune", "--force")
    for name, result in results.items():
        print(f"{name:14} {result}")
    if "helm" in names and not options.circuits:
        print("prover         SKIPPED: no --circuits")
    return any(result.startswith("FAILED") for result in results.values())


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Failed as error:
        sys.exit(f"error: {error}")
