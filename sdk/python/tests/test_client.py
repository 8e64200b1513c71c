"""What only Python has: forks, threads, asyncio and its cancellation. The common cases in sdk/cases
test the rules of all clients.

SMT_NODE names the node's binary.
"""

import asyncio
import contextlib
import json
import multiprocessing
import os
import re
import subprocess
import sys
import threading
import time
import unittest
from pathlib import Path
from unittest import mock

from websockets.asyncio.client import connect
from websockets.asyncio.server import serve
from websockets.exceptions import ConnectionClosed

import smt_client
from smt_client import (
    AsyncConnection,
    AsyncSharedObject,
    AsyncWallet,
    Connection,
    Key,
    Payout,
    SharedObject,
    SmtError,
    Wallet,
    evidence,
    new_id,
    t,
    verdict,
)
from smt_client.codec import Unproven
from smt_client.committee import Succession
from smt_client.key import address_text
from smt_client.reply import Reply
from test_proofs import flipped

sys.path.append(str(Path(__file__).resolve().parents[3] / "node/tests"))
from system.launcher import Dev  # noqa: E402

PAYEE = Key.make().address("smtdev")
FORK = multiprocessing.get_context("fork")


@contextlib.contextmanager
def network(*flags):
    """Runs a development network of one shard, and yields its URL."""
    with Dev("--shards", 1, *flags, stderr=subprocess.DEVNULL) as node:
        yield node.urls[0].replace("http", "ws")


def setUpModule():
    global URL, TABLE
    if not os.environ.get("SMT_NODE"):
        raise unittest.SkipTest("SMT_NODE names no binary of smt-node")
    URL = unittest.enterModuleContext(network())
    with Connection(URL) as connection:
        TABLE = connection.info()["object"]


def add(table, name, by=1, **options):
    return table.change(3, t.tuple(t.string, t.i64), [name, by], t.i64, **options)


def get(table, name):
    return table.ask(4, t.tuple(t.string), [name], t.option(t.string))


def in_forks(count, work):
    """Runs `work(number)` in forked processes at once, and returns the results."""
    results = FORK.Queue()
    workers = [
        FORK.Process(target=lambda number: results.put(work(number)), args=[number])
        for number in range(count)
    ]
    for worker in workers:
        worker.start()
    found = [results.get(timeout=60) for _ in workers]
    for worker in workers:
        worker.join()
    return found


class Blocking(unittest.TestCase):
    def setUp(self):
        self.connection, self.key = self.enterContext(Connection(URL)), Key.make()
        self.table, self.wallet = (
            SharedObject(self.connection, TABLE, self.key),
            Wallet(self.connection, self.key),
        )

    def test_answers_that_are_watched_together_belong_to_one_state(self):
        rows = self.table.ask(
            5, t.tuple(t.string, t.u32), ["join", 1], t.list(t.tuple(t.string, t.string))
        )
        self.assertRaisesRegex(
            SmtError,
            "same object and key",
            rows.watch_with,
            get(SharedObject(self.connection, TABLE), "joint"),
        )
        add(self.table, "joint")
        writer = threading.Thread(target=lambda: [add(self.table, "joint") for _ in range(49)])
        # A change may end with the answer of a watch that is not joined.
        with (
            rows.watch_with(get(self.table, "joint"), get(self.table, "absent")) as joined,
            get(self.table, "joint").watch() as other,
        ):
            next(other)
            writer.start()
            total = None
            while total != "50":
                [(_, listed)], total, absent = joined.next(30)
                self.assertEqual((listed, absent), (total, None))
        writer.join()

    def test_forked_processes_get_their_own_answers_and_leave_the_parent_alone(self):
        add(self.table, "forks")
        totals = get(self.table, "forks").watch()
        self.assertEqual(next(totals), "1")

        def work(number):
            self.assertRaisesRegex(SmtError, "closed", next, totals)
            sums = [add(self.table, f"fork {number}", number + 1) for _ in range(5)]
            self.connection.close()
            return sums == [(number + 1) * times for times in range(1, 6)]

        self.assertEqual(in_forks(4, work), [True] * 4)
        self.assertEqual((add(self.table, "forks"), totals.next(30)), (2, "2"))

    def test_the_payable_amount_empties_an_account_despite_the_fee(self):
        with network("--public-limits") as url, Connection(url) as connection:
            wallet = Wallet(connection, self.key)
            self.assertGreater(wallet.fee(), 0)
            wallet.faucet(wallet.fee() + 5)
            self.assertEqual(wallet.pay(PAYEE, wallet.payable()).amount, 5)
            self.assertEqual((wallet.balance(), wallet.payable()), (0, 0))

    def test_forked_processes_pay_an_id_once(self):
        self.wallet.faucet(100)
        id = new_id()

        def work(_):
            return self.wallet.pay(PAYEE, 1).id, self.wallet.pay(PAYEE, 10, id=id).id

        own, shared = zip(*in_forks(4, work))
        self.wallet.pay(PAYEE, 1)
        self.assertEqual((len(set(own)), len(set(shared)), self.wallet.balance()), (4, 1, 85))

    def test_a_clock_that_is_behind_does_not_date_the_id(self):
        self.wallet.faucet(100)
        with mock.patch("time.time", lambda: 86_400.0):
            id = self.connection.new_id(TABLE)
        self.assertEqual([add(self.table, "late clock", id=id) for _ in range(2)], [1, 1])

    def test_a_watch_can_call_when_it_fails_and_ends_when_another_thread_closes(self):
        failures = []
        wrong = self.table.ask(4, t.tuple(t.string), ["nothing"], t.u8).watch(
            lambda error: failures.append(add(self.table, error.kind))
        )
        self.assertRaisesRegex(SmtError, "timeout", wrong.next, 0.5)
        self.assertEqual(failures, [1])
        threading.Timer(0.1, wrong.close).start()
        self.assertEqual(list(wrong), [])
        threading.Timer(0.1, self.connection.close).start()
        self.assertRaisesRegex(SmtError, "closed", list, get(self.table, "nothing").watch())

    def test_a_busy_lane_follows_a_shard_whose_time_runs_at_half_speed(self):
        # To the client, that looks like a clock of its own that runs too fast.
        now, gained = time.time, 0
        with mock.patch("smt_client.calls.time") as clock:
            clock.time = lambda: now() - 7200 + gained
            for count in range(1, 21):
                gained += 40
                self.assertEqual(add(self.table, "half speed"), count)

    def test_dropped_watches_do_not_count(self):
        for _ in range(1100):
            next(get(self.table, "nothing").watch())

    def test_a_thread_can_pay_after_the_main_one_has_ended_and_nothing_is_printed(self):
        script = """if True:
            import sys, threading
            from smt_client import *
            class Foreign:
                key = Key.make()
                public_key, sign = key.public_key, key.sign
            def work():
                threading.main_thread().join()
                wallet = Wallet(Connection(sys.argv[1].replace("127.0.0.1", "localhost")), Foreign())
                wallet.faucet(1)
                print(wallet.pay(sys.argv[2], 1).amount)
            threading.Thread(target=work).start()"""
        env = os.environ | {"PYTHONPATH": str(Path(smt_client.__file__).parents[1])}
        done = subprocess.run(
            [sys.executable, "-c", script, URL, PAYEE],
            env=env,
            capture_output=True,
            text=True,
            timeout=60,
        )
        self.assertEqual((done.stdout, done.stderr), ("1\n", ""))

    def test_the_copy_beside_a_generated_client_has_every_file(self):
        listed = re.search(
            r"const PYTHON(?s:.*?)\n\);",
            (Path(__file__).parents[3] / "node/workbench/src/template.rs").read_text("utf-8"),
        )[0]
        for file in Path(smt_client.__file__).parent.glob("*.*"):
            self.assertIn(f'"{file.name}"', listed)


class Asyncio(unittest.IsolatedAsyncioTestCase):
    """Behind an endpoint that holds back the replies to the method `self.held`."""

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.held, self.arrived = None, asyncio.Event()
        server = await self.enterAsyncContext(serve(self.relay, "127.0.0.1", 0))
        self.url, self.key = f"ws://127.0.0.1:{server.sockets[0].getsockname()[1]}", Key.make()
        self.connection = await self.enterAsyncContext(AsyncConnection(self.url))
        self.table, self.wallet = (
            AsyncSharedObject(self.connection, TABLE, self.key),
            AsyncWallet(self.connection, self.key),
        )

    async def relay(self, client):
        hidden = set()

        async def answer(node):
            async for text in node:
                if isinstance(text, str) and json.loads(text).get("id") in hidden:
                    self.arrived.set()
                else:
                    await client.send(text)

        with contextlib.suppress(ConnectionClosed):
            async with connect(URL, proxy=None, max_size=None) as node:
                answering = asyncio.gather(answer(node), return_exceptions=True)
                async for text in client:
                    if (call := json.loads(text))["method"] == self.held:
                        hidden.add(call["id"])
                    await node.send(text)
            await answering

    async def stuck(self, method, work):
        """Returns a task that has sent a call of `method`, which the node has run."""
        self.held = method
        task = asyncio.create_task(work)
        await self.arrived.wait()
        self.held = None
        return task

    async def test_an_interrupted_payment_is_found_by_its_id(self):
        await self.wallet.faucet(100)
        id = new_id()
        first = await self.stuck("smt_submitTransaction", self.wallet.pay(PAYEE, 1, id=id))
        # The cancellation does not wait for the payment that is stuck.
        self.assertEqual((await self.wallet.cancel(id)).state, "paid")
        first.cancel()
        await asyncio.wait([first])
        again = await self.wallet.pay(PAYEE, 1, id=id)
        self.assertEqual((again.seq, again.replayed, await self.wallet.balance()), (0, True, 99))

    async def test_closing_tells_what_is_signed_from_what_is_not(self):
        await self.wallet.faucet(100)
        signed = await self.stuck(
            "smt_submitTransaction", self.wallet.pay(PAYEE, 1, id=(id := new_id()))
        )
        self.held = "smt_submitTransaction"
        unsigned = asyncio.create_task(self.wallet.pay(PAYEE, 2))
        await asyncio.sleep(0.1)
        await self.connection.close()
        errors = await asyncio.gather(signed, unsigned, return_exceptions=True)
        self.assertEqual([error.kind for error in errors], ["outcome_unknown", "closed"])
        self.assertEqual([error.details["signed"] for error in errors], [True, False])
        self.assertEqual(errors[0].details["request_id"], id)

    async def test_an_interrupted_call_is_found_by_its_id(self):
        id = new_id()
        call = await self.stuck("smt_submitOperation", add(self.table, "cancelled", id=id))
        call.cancel()
        await asyncio.wait([call])
        self.assertEqual([await add(self.table, "cancelled", id=id) for id in (id, None)], [1, 2])

    async def test_concurrent_calls_run_in_order_and_a_stream_loses_none_to_cancellation(self):
        async with self.table.operations() as operations:
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(anext(operations), 0.05)
            self.assertEqual(
                await asyncio.gather(*(add(self.table, "order") for _ in range(10))),
                list(range(1, 11)),
            )
            self.assertEqual(
                [(await operations.next(30)).answer[0] for _ in range(10)], list(range(1, 11))
            )

    async def test_a_signer_that_fails_in_a_later_run_does_not_hide_the_earlier_one(self):
        key, signatures = self.key, iter(range(1000))

        class Tiring:
            public_key = key.public_key

            async def sign(self, id):
                if next(signatures, None) is None:
                    raise OSError("unplugged")
                return key.sign(id)

        await self.wallet.faucet(2000)
        payouts = [Payout(payee=PAYEE, amount=1, id=new_id()) for _ in range(1002)]
        results = await AsyncWallet(self.connection, Tiring()).pay_many(payouts, timeout=120)
        self.assertEqual([paid.seq for paid in results[:1000]], list(range(1000)))
        self.assertEqual([error.kind for error in results[1000:]], ["signer_failed"] * 2)

    async def test_a_closed_committee_cannot_refuse_a_payment(self):
        await self.wallet.faucet(100)
        nowhere = address_text(bytes(16) + b"\xff" * 16, "smtdev")
        paid = await self.wallet.pay(nowhere, 1, wait="final")
        outcome = await self.connection.insist("smt_getOutcome", {"id": paid.id, "object": nowhere})
        endpoint = mock.Mock(ask=mock.AsyncMock(return_value=Reply(outcome)))
        known = await self.connection.network()
        self.assertTrue((await evidence.reply_to(endpoint, known, paid)).refusal)
        with mock.patch.object(Succession, "closing", return_value="a later header"):
            with self.assertRaisesRegex(SmtError, "has closed"):
                await evidence.reply_to(endpoint, known, paid)

    async def test_a_verdict_counts_only_undamaged_for_its_call_and_from_an_open_committee(self):
        known, id = await self.connection.network(), new_id()
        with mock.patch.object(verdict, "verify", wraps=verdict.verify) as verify:
            await add(self.table, "verdict", id=id)
        _, genuine, object, caller, lane, expiry = verify.call_args.args
        call = [object, caller, lane, expiry]
        for wrong in [*flipped(genuine), genuine + b"\0"]:
            self.assertRaises(Unproven, verdict.verify, known, wrong, *call)
        for at, other in enumerate([caller, object, lane ^ 1, expiry + 1]):
            others = [*call[:at], other, *call[at + 1 :]]
            self.assertRaises(Unproven, verdict.verify, known, genuine, *others)
        with mock.patch.object(Succession, "closing", return_value="a later header"):
            self.assertRaisesRegex(Unproven, "has closed", verdict.verify, known, genuine, *call)

    async def test_an_asynchronous_signer_pays_and_the_payee_sees_it(self):
        key, payee = self.key, Key.make()

        class Remote:
            public_key = key.public_key

            async def sign(self, id):
                await asyncio.sleep(0)
                return key.sign(id)

        await self.wallet.faucet(100)
        paid = await AsyncWallet(self.connection, Remote()).pay(payee.address("smtdev"), 7, b"\xff")
        came = await AsyncWallet(self.connection, payee).incoming().next(30)
        self.assertEqual((came.id, came.amount, came.memo), (paid.id, 7, b"\xff"))
        self.assertEqual(
            {entry.direction: entry.amount async for entry in self.wallet.history()},
            {"in": 100, "out": 7},
        )
