"""Records a test network of four operators, its planned restart, and the files with which a third
network continues it after a disaster. test_restarts.py continues with it."""

import json
import re
import shutil
import signal
import time
from concurrent.futures import ThreadPoolExecutor

from smt_client import Connection

from ..launcher import eventually, until
from .recording import Recorded, hash_in

OPERATORS = ["ada", "ben", "eve", "joe"]
TABLES = ["payments", "postings", "operations"]
#: An archive is pruned in whole volumes of so many epochs.
VOLUME_EPOCHS = 256
#: An export saves its progress after so many seconds.
BOOKMARK_SECONDS = 2


class Restarts(Recorded):
    def __init__(self, folder, _release):
        super().__init__(folder)

    def describe(self, name, port, operators, shards, epoch_ms, rest):
        """Makes the keys and the description of a network, in the folder NAME."""
        for index, operator in enumerate(operators):
            address = f"{self.host}:{port + 2 * shards * index}"
            self.run(
                f"genesis operator {operator} --address {address} --seats {shards} --out {name}"
            )
        lines = [
            f'name = "aurora"\nkind = "test"\nshards = {shards}\nreplicas = {len(operators)}',
            f"epoch_ms = {epoch_ms}",
            f"operators = {json.dumps([f'{operator}.operator' for operator in operators])}",
            rest,
        ]
        self.write(f"{name}/aurora.toml", "\n".join(lines) + "\n")

    def continuing(self, name):
        faucet = f'faucet = {{ account = "{self.facts["faucet"]}" }}'
        return f'{faucet}\n[restart]\ncontinues = "{self.facts[name]}"'

    def found_the_first(self):
        facts = self.facts
        self.write("passphrase", "grüne Wiese, blauer Himmel\n")
        for name in ["alice", "bob", "carol"]:
            facts[name] = self.ask(f"wallet new --name {name} --kind test")["address"]
        facts["faucet"] = re.search(r"smttest1\w+", self.run("faucet --new faucet.key"))[0]
        money = f'faucet = {{ account = "{facts["faucet"]}", balance = 1_000_000_000_000 }}\n'
        money += f"[accounts]\n{facts['alice']} = 1_000_000_000"
        self.describe("first", 19500, OPERATORS, 1, 150, money)
        facts["first"] = hash_in(self.run("genesis build first/aurora.toml --out first/net"))
        for index, name in enumerate(OPERATORS):
            more = {"keys": f"first/keys/{name}-1.key"}
            more |= {"archive": "archive"} if name == "ada" else {}
            self.configure(f"first-{name}", "first/net", 19500 + 2 * index, **more)
            self.run(f"init --first-start --state state/first-{name}")
        self.start("first-*")
        self.run(f"network add aurora {self.url('first-ada')} --genesis-hash {facts['first']}")

    def use_the_first(self):
        facts = self.facts
        self.run("wallet send --from alice --to bob --amount 100000 --memo early")
        self.run("object call table put colour red --from alice --yes --own-gas")
        self.wait_for_epoch("first-ada", VOLUME_EPOCHS + 5)
        facts["old_id"] = self.ask("wallet new-id")["request_id"]
        facts["old_line"] = "wallet send --from alice --to bob --amount 250 --memo tea"
        facts["old_payment"] = self.ask(f"{facts['old_line']} --id {facts['old_id']}")["id"]
        self.run(f"wallet receipt {facts['old_payment']} --out old.receipt")
        self.wait_for_epoch("first-ada", self.epoch("first-ada") + 3)
        with Connection(self.url("first-ada").replace("http", "ws"), genesis=facts["first"]) as it:
            facts["cursor"] = it.newest_cursor(facts["bob"])
        facts["unanswered"] = "wallet send --from alice --to bob --amount 41"
        self.lose_answer(facts["unanswered"])
        facts["epochs_cursor"] = self.call("first-ada", "smt_getEpochs")["next"][0]

    def restart_as_planned(self):
        self.describe("second", 19520, OPERATORS, 1, 500, self.continuing("first"))

        def restart(name, flags=""):
            (self / f"second/{name}").mkdir(exist_ok=True)
            return self.run(
                f"restart second/aurora.toml --genesis first/net/genesis.bin --operator {name} "
                f"--state state/first-{name} --dir second/{name} {flags}"
            )

        plan = re.search(r"--confirm (\S+)", restart("ada"))[1]
        with ThreadPoolExecutor(len(OPERATORS)) as pool:
            list(pool.map(lambda name: restart(name, f"--confirm {plan}"), OPERATORS))
        self.facts["second"] = hash_in(self.run("genesis show second/ada/net"))
        self.stop("first-ada")
        self.kill_all()
        # One stopped and one crashed store are enough, and these are the largest files.
        for name in OPERATORS[2:]:
            shutil.rmtree(self / f"state/first-{name}")

    def use_the_second(self):
        facts = self.facts
        for index, name in enumerate(OPERATORS):
            state = f"second/{name}/state/{name}-1"
            self.configure(
                f"second-{name}",
                f"second/{name}/net",
                19520 + 2 * index,
                keys=f"second/keys/{name}-1.key",
                state=state,
                archive="archive" if name == "ada" else f"{state}/archive",
            )
        self.configure("second-faucet", "second/ada/net", 19530, faucet_key="faucet.key")
        self.start("second-*")
        self.run(f"network add aurora {self.url('second-ada')} --genesis-hash {facts['second']}")
        facts["payment"] = self.ask("wallet send --from alice --to bob --amount 7 --memo new")["id"]
        self.call("second-faucet", "smt_faucet", address=facts["carol"], amount="5000")
        pinned = f"archive --genesis-hash {facts['second']}"

        def is_archived():
            assert facts["carol"] in self.run(f"archive export payments {pinned}")

        eventually(is_archived)
        eventually(lambda: self.run("verify old.receipt --network aurora --out exchanged.receipt"))
        for name in OPERATORS[:2]:
            self.run(f"seat approve --rules 2 --state second/{name}/state/{name}-1 --confirm")
        replicas = [f"second-{name}" for name in OPERATORS]
        for method in ["smt_getAccount", "smt_getAccountHistory"]:
            self.note_call(replicas, method, address=facts["bob"])
        self.note("verify exchanged.receipt", "object call table get colour")

    def crash(self):
        """Only the faucet's book has its last payment, and only a receipt has Carol's."""
        facts = self.facts
        self.stop("second-joe")
        shutil.copytree(self / "second/joe/state/joe-1", self / "survivor")
        facts["late"] = self.ask("wallet send --from carol --to alice --amount 17")["id"]
        self.run(f"wallet receipt {facts['late']} --out late.receipt")
        self.kill("second-ada", "second-ben", "second-eve")
        params = {"address": facts["carol"], "amount": "600", "timeout_ms": 1000}
        self.outcome("second-faucet", "smt_faucet", params)
        self.kill_all()

    def build_the_third(self):
        facts = self.facts
        self.run(
            "genesis export --genesis second/ada/net/genesis.bin --state survivor --out exports"
        )
        shutil.copy(self / "late.receipt", self / "exports")
        self.describe("third", 19540, OPERATORS[:3], 3, 1000, self.continuing("second"))
        build = "genesis build third/aurora.toml --from exports --out third/net"
        doubt = self.attempt(build).stderr
        with open(self / "third/aurora.toml", "a") as description:
            print(f'headers = ["{hash_in(doubt)}"]', file=description)
        self.run(build)
        facts["third"] = hash_in(self.run("genesis show third/net"))
        for index in range(9):
            name = f"{OPERATORS[index // 3]}-{index % 3 + 1}"
            self.configure(
                f"third-{name}", "third/net", 19540 + 2 * index, keys=f"third/keys/{name}.key"
            )
            self.run(f"init --first-start --state state/third-{name}")

    def develop_against_a_copy(self):
        self.facts["dev_line"] = (
            "dev --state dev --from exports --shards 1 --prove=false --disk-reserve-mib 64"
        )
        with self.dev(self.facts["dev_line"]) as rpc:
            self.run(f"wallet send --from dev0 --to bob --amount 3 --wait credited {rpc}")
            self.facts["dev_balance"] = self.ask(f"wallet balance bob {rpc}")

    def audit(self):
        facts, pinned = self.facts, f"--genesis-hash {self.facts['second']}"
        for table in TABLES:
            self.run(f"archive export {table} archive {pinned} --out {table}.csv")
        self.run(f"archive statement archive {facts['bob']} {pinned} --out statement")
        self.note(f"archive verify-statement statement {pinned}")
        shutil.copytree(self / "archive", self / "pruned")
        self.run(f"archive prune pruned {pinned} --before {self.time_of_old_payment()} --yes")
        assert len(list(self.folder.glob("pruned/**/*.accounts"))) == 2
        self.run(f"archive export postings pruned {pinned} --out pruned-postings.csv")

    def time_of_old_payment(self):
        rows = self.run(
            f"archive export payments archive --genesis-hash {self.facts['second']} --format jsonl"
        )
        rows = map(json.loads, rows.splitlines())
        return next(row["time"] for row in rows if row["id"] == self.facts["old_payment"])

    def interrupt_an_export(self):
        """Pauses an export for so long that it saves its progress, and then kills it."""
        pinned = f"--genesis-hash {self.facts['second']}"
        self.facts["export_line"] = f"archive export postings pruned {pinned} --out again.csv"
        part, progress = self / "again.csv.part", self / "again.csv.progress"

        def is_interrupted():
            (self / "again.csv").unlink(missing_ok=True)
            export = self.spawn("export", self.facts["export_line"])
            until("it writes", lambda: part.exists() or export.poll() is not None, 0)
            time.sleep(0.002)
            export.send_signal(signal.SIGSTOP)
            time.sleep(BOOKMARK_SECONDS + 0.1)
            export.send_signal(signal.SIGCONT)
            until("it saves", lambda: progress.exists() or export.poll() is not None, 0)
            self.kill("export")
            return progress.exists()

        until("an export is interrupted", is_interrupted)

    STEPS = (
        found_the_first,
        use_the_first,
        restart_as_planned,
        use_the_second,
        crash,
        build_the_third,
        develop_against_a_copy,
        audit,
        interrupt_an_export,
    )
