"""Records three shards of four seats with prices, and what their users keep. test_shards.py
continues with it.

It is a development network, because the key of its shielded pool can be derived instead of kept.
"""

import os
import re
import shutil
from concurrent.futures import ThreadPoolExecutor

from smt_client import Connection, Key, Payout, Wallet, new_id
from smt_client.key import address_bytes
from smt_client.payment import Record, Terms
from smt_client.request import parse_id

from .. import launcher
from ..launcher import ROOT, eventually, until
from ..rig import PREFIX, shard_index
from . import browser, calls
from .record import BEGIN, DAY
from .recording import Recorded, hash_in

#: The shard of each key file.
KEYS = {"owner": 0, "payer": 0, "shop": 0, "far": 1, "late": 1, "rival": 2, "stuck": 2, "idle": 2}
#: A node keeps at least so many epochs, and fetches a state if it has missed more.
NEAR_EPOCHS = 64
TABLES = ["payments", "credits", "postings", "operations", "events"]


def seats(shard):
    return [f"{shard}-{seat}" for seat in range(4)]


def key_in(shard):
    while shard_index((key := Key.make()).address(PREFIX), 3) != shard:
        pass
    return key


class Shards(Recorded):
    def __init__(self, folder, release):
        super().__init__(folder)
        self.release, self.keys = release, {}

    def connect(self, node="0-1"):
        return Connection(self.url(node).replace("http", "ws"), genesis=self.facts["genesis"])

    def pay(self, payer, payee, amount, wait="credited", node="0-1"):
        with self.connect(node) as connection:
            wallet = Wallet(connection, self.keys[payer])
            return wallet.pay(self.facts[payee], amount, "tea", wait, id=new_id(), timeout=100).id

    def make_keys(self):
        self.write("passphrase", "grüne Wiese, blauer Himmel\n")
        for name in ["alice", "bob", "carol"]:
            made = self.ask(f"wallet new --name {name} --shard 0 --phrase-out {name}.phrase")
            self.facts[name] = made["address"]
        for name, shard in KEYS.items():
            key = key_in(shard)
            self.write(f"{name}.key", key.export())
            self.keys[name], self.facts[name] = key, key.address(PREFIX)

    def compile_programs(self):
        self.run("object new kiosk")
        shutil.copy(self.release / "programs/kiosk.rs", self / "kiosk/src/lib.rs")
        self.run("object build kiosk --out kiosk.wasm", timeout=None)
        self.run(f"object build {ROOT}/sdk/examples/token --out token.wasm", timeout=None)

    def start_three_shards(self):
        """Replica 0-0 prunes into an archive, and shard 1 prunes without one."""
        funded = ["alice", "bob", "carol", *KEYS]
        accounts = " ".join(f"--account {self.facts[name]}=1000000" for name in funded)
        self.facts["genesis"] = hash_in(
            self.run(
                "genesis --out net --seed 2 --replicas 4 --public-limits --fee 1 --unit-price 100 "
                f"--host {self.host} --base-port 19400 {accounts}"
            )
        )
        for index, name in enumerate(seats(0) + seats(1) + seats(2)):
            more = {"archive": "archive", "retain_epochs": NEAR_EPOCHS} if name == "0-0" else {}
            more |= {"retain_epochs": NEAR_EPOCHS} if name in seats(1) else {}
            self.configure(name, "net", 19400 + 2 * index, keys=f"net/keys/{name}.key", **more)
            self.run(f"init --first-start --state state/{name}")
        with open(self / "settings/0-1.toml", "a") as settings:
            settings.write('[rpc]\nallowed_origins = ["*"]\n')
        self.start("?-?")
        pinned = f"--genesis-hash {self.facts['genesis']}"
        self.run(f"network add net {self.url('0-1')} {pinned} --default")

    def begin_an_outage(self):
        self.facts["pruned_payment"] = self.pay("far", "shop", 11)
        self.pay("payer", "far", 12)
        self.outage = self.epoch("1-3")
        self.kill("1-3")

    def use_objects(self):
        facts, by_owner = self.facts, "--key-file owner.key --yes"
        for name, words in [
            ("kiosk", "kiosk.wasm Corner"),
            ("carrier", "kiosk.wasm Carrier --shard 2"),
            ("token", "token.wasm Gold 5000 GLD 2"),
        ]:
            facts[name] = self.ask(f"object publish {words} {by_owner}")["object"]
        kiosk = facts["kiosk"]
        for words in [
            "set_name Olive",
            "post welcome",
            "plan sweep 5",
            "plan paint null",
            f"admit {facts['payer']}",
            "buy 7 --pay 700",
            f"pay_at {(BEGIN + DAY) * 1000} {facts['late']} 101",
            f"ship {facts['carrier']} 1",
        ]:
            answer = self.ask(f"object call {kiosk} {words} {by_owner}")
            if words == "post welcome":
                self.run(f"wallet receipt {answer['id']} --at {kiosk} --out operation.receipt")
        for name in ["alice", "carol"]:
            self.run(f"object call {facts['token']} transfer {facts[name]} 250 {by_owner}")
        self.run(f"wallet balance alice --add-asset {facts['token']}")
        tip = self.ask(f"wallet send --key-file payer.key --to {kiosk} --amount 30 --memo tip")
        self.run(f"wallet receipt {tip['id']} --out paid.receipt")
        self.run(f"wallet receipt {tip['id']} --outcome --out outcome.receipt")
        self.attempt(f"wallet send --key-file payer.key --to {kiosk} --amount 9 --memo bribe")
        self.note(*(f"verify {kind}.receipt" for kind in ["paid", "outcome", "operation"]))

    def develop_an_object(self):
        """Leaves the wallet's own key for objects, and the file in which `object dev` remembers."""
        self.spawn("object-dev", "object dev kiosk Draft --network net --port 0").wait_for(
            "Save a source file"
        )
        self.kill("object-dev")
        self.facts["draft"] = self.read_json("kiosk/target/smt-object.json")["object"]
        self.run(f"object call {self.facts['draft']} add 41")
        (self / "kiosk/target/smt-object.json").rename(self / "smt-object.json")
        shutil.rmtree(self / "kiosk")

    def call_with_ids(self):
        """Keeps the verdicts on an answer, a refusal and a call that was never sent."""
        with self.connect() as connection:
            self.facts["verdicts"] = calls.record(connection, self.keys["payer"], self.facts)

    def change_a_seat(self):
        self.run("seat request --genesis net/genesis.bin --seat 0-2 --out next.key")
        self.stop("0-2")
        self.configure("0-2", "net", 19404, keys="net/keys/0-2.key", next_keys="next.key")
        self.start("0-2")
        for name in ["0-0", "0-1", "0-3"]:
            self.run(f"seat approve next.request --state state/{name} --yes --although-it-votes")
        until(
            "the seat is replaced",
            lambda: "done: seat" in self.run("status --seats --state state/0-2"),
            0.5,
            despite=launcher.Failed,
        )
        self.configure("0-2", "net", 19404, keys="next.key")

    def end_the_outage(self):
        self.wait_for_epoch("1-0", self.outage + NEAR_EPOCHS + 5)
        self.start("1-3")
        self.nodes["1-3"].wait_for("fetching the state of a certified cut")

    def void_a_seq(self):
        """Sends each half of shard 2 another payment with the same seq, until neither wins."""
        number, key = self.call("2-0", "smt_nodeInfo")["network"], self.keys["rival"]

        def submit(node, record):
            signed = (record.encode() + key.sign(record.id)).hex()
            params = {"payment": signed, "wait": "snapshotted", "timeout_ms": 10_000}
            self.outcome(node, "smt_submitTransaction", params)

        def race():
            before = self.epoch("2-0")
            seq = int(self.call("2-0", "smt_getAccount", address=self.facts["rival"])["next_seq"])
            terms = (Terms(address_bytes(self.facts["idle"], PREFIX), it, b"") for it in [1, 2])
            rivals = [Record(number, key.public_key, seq, it, parse_id(new_id())) for it in terms]
            with ThreadPoolExecutor(4) as pool:
                list(pool.map(submit, seats(2), rivals * 2))
            self.wait_for_epoch("2-0", self.epoch("2-0") + 2)
            return self.call("2-0", "smt_getEpochs", shard="2", epoch=str(before))["voids"]

        self.facts["void"] = until("a cut voids a seq", race)[0]

    def pay_in_bulk(self):
        facts = self.facts
        payees = [facts[name] for name in ["shop", "far", "idle"]]
        payouts = [Payout(payee=payees[n % 3], amount=n + 1, id=new_id()) for n in range(12)]
        with self.connect() as connection:
            wallet = Wallet(connection, self.keys["payer"])
            facts["payroll"] = [
                [payout.payee, payout.amount, payout.id, payment.id]
                for payout, payment in zip(payouts, wallet.pay_many(payouts), strict=True)
            ]
            facts["cancelled"], facts["revoked"] = new_id(), new_id()
            wallet.cancel(facts["cancelled"])
            wallet.revoke(facts["revoked"])
            self.pay("payer", "shop", 13)
            self.wait_for_epoch("0-1", self.epoch("0-1") + 3)
            facts["cursor"] = connection.newest_cursor(facts["shop"])
        facts["after_cursor"] = self.pay("payer", "shop", 14)

    def use_a_browser(self):
        self.facts["browser"] = browser.run(self, "record", int(os.environ["WRONGCLOCK_S"]))
        browser.keep_only_storage(self)

    def lose_answers(self):
        """Leaves the open ids of a payment, a call and a private payment that have happened."""
        facts = self.facts
        for name in ["alice", "bob"]:
            self.run(f"wallet shield --from {name} --amount 1000 --timeout 100", timeout=None)
        facts["private"] = self.run("wallet private-address carol")
        facts["unanswered"] = {
            "payment": f"wallet send --from alice --to {facts['shop']} --amount 21",
            "call": f"object call {facts['kiosk']} add 100 --from alice --yes",
            "private": f"wallet send --from alice --to {facts['private']} --amount 250 "
            "--timeout 100",
        }
        for line in facts["unanswered"].values():
            self.lose_answer(line)
        facts["open"] = self.ask("wallet open alice")
        assert [len(facts["open"][kind]) for kind in ["requests", "private"]] == [2, 1]

    def join(self):
        pinned = f"--genesis-hash {self.facts['genesis']}"
        own = f"--rpc {self.host}:19441 --listen /ip4/{self.host}/tcp/19440 --disk-reserve-mib 64"
        own += " --follow 0 --state state/follower --wallet-dir joined"
        self.spawn("follower", f"join {self.url('0-1')} {pinned} {own}")
        eventually(lambda: self.run("status --state state/follower"))
        until("it knows its peers", (self / "state/follower/addresses").exists)
        self.stop("follower")

    def approve_changes(self):
        """Each change lacks one approval."""
        self.run("seat request --genesis net/genesis.bin --seat 0-3 --out spare.key")
        for seat in range(2):
            self.run(f"seat approve spare.request --state state/0-{seat} --yes --although-it-votes")
            self.run(f"seat approve --fuel-per-second 150000000 --state state/1-{seat} --confirm")

    def ask_every_replica(self):
        facts, kiosk = self.facts, self.facts["kiosk"]
        recent = self.pay("far", "idle", 15)
        for name in seats(0) + seats(1) + seats(2):
            self.wait_for_epoch(name, self.epoch(name) + 1)
        self.note_call(seats(1), "smt_getAccount", address=facts["far"])
        for id in [facts["pruned_payment"], recent]:
            self.note_call(seats(1), "smt_getTransaction", id=id)
        self.note_call(seats(2), "smt_getAccount", address=facts["rival"])
        self.note_call(seats(2), "smt_getAccountHistory", address=facts["rival"])
        self.note_call(seats(2), "smt_getOperations", object=facts["carrier"], **{"from": "0"})
        self.note_call(seats(2), "smt_getSnapshot", shard="2", epoch="5")
        for method in ["smt_getAccount", "smt_getAccountHistory"]:
            for name in ["payer", "shop"]:
                self.note_call(seats(0), method, address=facts[name])
        self.note_call(seats(0), "smt_getTransaction", id=facts["payroll"][1][3])
        self.note_call(seats(0), "smt_getObject", object=facts["token"])
        self.note_call(seats(0)[1:], "smt_getOperations", object=kiosk, limit=9, **{"from": "0"})
        self.note(
            "wallet balance alice",
            "wallet history alice",
            f"object state {facts['token']}",
            f"object state {facts['carrier']}",
            f"object call {kiosk} latest 9",
            f"object call {kiosk} stage 1",
            f"""object call {kiosk} jobs '{{"limit": 9}}'""",
        )

    def crash(self):
        """Seat 0 of each shard stops cleanly. The others crash, with a payment that has half of its
        votes, a credit that has not arrived, and a private transfer that was never sent."""
        facts = self.facts
        for shard in range(3):
            self.stop(f"{shard}-0")
        self.pay("late", "carol", 1, node="1-1")
        self.pay("stuck", "carol", 1, node="2-2")
        self.kill("2-1")
        facts["stuck_line"] = f"wallet send --key-file stuck.key --to {facts['idle']} --amount 22"
        done = self.attempt(f"{facts['stuck_line']} --timeout 4 --rpc {self.url('2-2')}")
        assert done.returncode == 3, done.stderr
        self.kill("2-2", "2-3")
        self.pay("late", "idle", 23, "snapshotted", "1-1")
        line = f"wallet send --from bob --to {facts['private']} --amount 300 --timeout 5"
        paying = self.spawn("bob", line)
        del self.nodes["bob"]
        paying.wait_for("proving the transfer")
        self.kill_all()
        assert paying.wait() == 3
        facts["unsent"] = re.search(r"(?m)^id (\S+)", paying.log.read_text())[1]

    def export(self):
        pinned = f"--genesis-hash {self.facts['genesis']} --shard 0"
        for table in TABLES:
            self.run(f"archive export {table} archive {pinned} --format jsonl --out {table}.jsonl")
        shutil.copytree(self / "state/0-0", self / "copy")
        self.run(
            "db export snapshot --genesis net/genesis.bin --state copy --keys net/keys/0-0.key"
        )
        shutil.rmtree(self / "copy")

    STEPS = (
        make_keys,
        compile_programs,
        start_three_shards,
        begin_an_outage,
        use_objects,
        develop_an_object,
        change_a_seat,
        call_with_ids,
        end_the_outage,
        pay_in_bulk,
        use_a_browser,
        lose_answers,
        join,
        approve_changes,
        void_a_seq,
        ask_every_replica,
        crash,
        export,
    )
