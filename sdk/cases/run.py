"""Runs the verbs of the common cases with the client for Python: one JSON array in each line of
input, one result in each line of output.

sdk/typescript/test/cases.test.ts starts this, and checks the results.
"""

import json
import queue
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import sampler_client as generated
from sampler_client import Sample, Sampler
from smt_client import Connection, Key, Payout, SmtError, Wallet, new_id, rows

MIXTURE = generated.Mixture(
    wide=(1, 2**128 - 1, -(2**64), -(2**127)),
    single=1.5,
    letter="🍵",
    blobs=generated.PairOfBytesAndByteArray(b"\xc8", b"\1\2"),
    lists=generated.PairOfArrayOfU8AndListOfTupleOfI8AndI8([3, 4], [(1, -1)]),
    colours={"Red", "Green"},
    scores={"a": 5},
    by_record=[(generated.PairOfU8AndBool(1, True), 2)],
    changes=[None, (None,), (7,)],
    steps=[
        generated.StepPass(),
        generated.StepPlay(card=9, face_up=True),
        generated.StepPaint("Green"),
        generated.StepMove(1, -1),
    ],
)


class Foreign:
    """A signer that is no `Key`."""

    def __init__(self, key, is_wrong):
        self.public_key = key.public_key
        self.sign = (lambda _: bytes(64)) if is_wrong else key.sign


def together(count, work):
    with ThreadPoolExecutor(count) as pool:
        return list(pool.map(work, range(count)))


def verified(payment):
    reply = {
        "answer": None if payment.answer is None else payment.answer.hex(),
        "refusal": payment.refusal and payment.refusal.kind,
    }
    return (
        {name: getattr(payment, name) for name in ("id", "payer", "payee", "amount", "seq")}
        | {"memo": payment.memo_text, "request_id": payment.request_id}
        | reply
    )


def paid(payment):
    if isinstance(payment, SmtError):
        return {"fails": payment.kind, "final": payment.final}
    return verified(payment) | {
        "receipt": payment.receipt.hex(),
        "replayed": payment.replayed,
    }


def payouts(lines):
    return [Payout(payee=to, amount=amount, memo=memo, id=id) for to, amount, memo, id in lines]


def used(payment):
    return {name: getattr(payment, name) for name in ("id", "request_id", "seq", "state")}


def outcome(answer):
    return answer.kind if isinstance(answer, SmtError) else answer.hex()


class Runner:
    connection = timeout = incoming = changes = None

    def connect(self, endpoints, genesis, secret, object, signer, own_gas=False):
        self.close()
        self.endpoints, self.genesis, self.object = endpoints, genesis, object
        self.signer = Key(secret) if signer == "key" else Foreign(Key(secret), signer == "wrong")
        self.connection = Connection(endpoints, genesis)
        self.sampler = Sampler(self.connection, object, self.signer, own_gas=own_gas)
        self.wallet = Wallet(self.connection, self.signer)

    def close(self):
        if self.connection:
            self.connection.close()

    def do(self, step):
        match step:
            case "connect", settings:
                self.connect(**settings)
            case "timeout", milliseconds:
                self.timeout = None if milliseconds is None else milliseconds / 1000
            case ["new id"]:
                return new_id()
            case ["close"]:
                self.close()
            case "address", secret:
                return Key(secret).address("smtdev")
            case _:
                return self.call(step)

    def call(self, step):
        connection, sampler, timeout = self.connection, self.sampler, self.timeout
        match step:
            case "echo", account:
                integers = (255, 65535, 2**32 - 1, 2**64 - 1), (-128, -32768, -(2**31), -(2**63))
                sample = Sample(
                    *integers, [1.0, float("inf")], "\ufeffü🍵", account, ["Green", None], True
                )
                return sampler.echo(sample).get() == sample
            case ["mix"]:
                return sampler.mix(MIXTURE).get() == MIXTURE
            case ["return steps"]:
                return len(sampler.steps(sampler.steps([]).get()).get())
            case "note", text, times:
                note = sampler.note(text * times).get()
                return [note.text, note.likes]
            case ["total"]:
                return sampler.total().get(timeout=timeout)
            case ["confirmed total"]:
                return sampler.total().confirmed()
            case "add", by, *id:
                return sampler.add(by, id=id[0] if id else None, timeout=timeout)
            case ["add without key"]:
                return Sampler(connection, self.object).add(1)
            case "add together", count:
                with Connection(self.endpoints[::-1], self.genesis) as other:
                    return sorted(
                        together(
                            count,
                            lambda at: Sampler(
                                [connection, other][at % 2], self.object, self.signer
                            ).add(1),
                        )
                    )
            case "refuse", word, *id:
                return sampler.refuse(word, id=id[0] if id else None, timeout=timeout)
            case "ring", name, times:
                return sampler.ring(name, times)
            case "paid", memo:
                return sampler.paid(memo).get()
            case "proof", key:
                return sampler.proof_of(key)["proof"]
            case "publish", path:
                return connection.create(
                    connection.publish(Path(path).read_bytes(), self.signer), self.signer
                )
            case "publish near", path, near:
                return connection.create(
                    connection.publish(Path(path).read_bytes(), self.signer), self.signer, near=near
                )
            case "hand over", object, owner:
                connection.hand_over(object, owner, self.signer)
            case "new id near", address:
                return connection.new_id(address)
            case _:
                return self.use_gas(step)

    def use_gas(self, step):
        match step:
            case "simulate add", by:
                tried = self.sampler.simulate(self.sampler.add, by)
                return {
                    "outcome": tried.error.kind if tried.error else tried.answer,
                    "has_cost": tried.fuel * tried.gas * tried.price > 0,
                }
            case "gas", address:
                return vars(self.connection.gas(address))
            case "buy gas", holder, amount, near:
                self.wallet.buy_gas(holder, amount, near=near)
            case "buy storage", holder, amount:
                self.wallet.buy_storage(holder, amount)
            case "give gas", object, gas:
                self.connection.give_gas(object, gas, self.signer)
            case _:
                return self.use_application(step)

    def use_application(self, step):
        connection, sampler = self.connection, self.sampler
        match step:
            case "create", path, total:
                program = connection.publish(Path(path).read_bytes(), self.signer)
                return Sampler.create(connection, program, self.signer, total).object_address
            case ["me"]:
                return sampler.me().get()
            case "me as", secret:
                return Sampler(connection, self.object, secret and Key(secret)).me().get()
            case ["watch me"]:
                self.callers = sampler.me().watch()
            case ["watched me"]:
                return next(self.callers)
            case "fill", count:
                sampler.fill(count)
            case "rows", size:
                return [number.value for number in rows(sampler.numbers, size)]
            case "join", text, times:
                self.session = sampler.online.join(text * times)
            case "update", text, times:
                self.session.update(text * times)
            case ["leave"]:
                self.session.leave()
            case ["statuses"]:
                return sampler.statuses().confirmed()
            case _:
                return self.follow(step)

    def follow(self, step):
        match step:
            case ["watch"]:
                self.watched = queue.Queue()
                threading.Thread(
                    target=watch, args=[self.sampler, self.watched], daemon=True
                ).start()
            case ["watched"]:
                if isinstance(value := self.watched.get(), SmtError):
                    raise value
                return value
            case "watch many", count:
                watches = [self.sampler.note(str(at)).watch() for at in range(count)]
                try:
                    return sum(next(notes).text == str(at) for at, notes in enumerate(watches))
                finally:
                    for notes in watches:
                        notes.close()
            case "follow", start:
                self.operations = self.sampler.operations(start)
            case ["operation"]:
                done = next(self.operations)
                effects = {
                    "events": [event.name for event in done.events],
                    "log": done.log,
                    "sent": len(done.sent),
                    "has_gas": done.gas > 0,
                }
                return {
                    "outcome": outcome(done.error or done.answer),
                    "origin": done.origin,
                    "amount": done.amount,
                } | effects
            case "events", start:
                self.events = self.sampler.on_added(start)
            case ["event"]:
                return vars(next(self.events))
            case _:
                return self.pay(step)

    def pay(self, step):
        connection, wallet, timeout = self.connection, self.wallet, self.timeout
        match step:
            case "faucet", amount:
                wallet.faucet(amount)
            case ["payable"]:
                return wallet.payable()
            case ["balance"]:
                return wallet.balance()
            case "pay", payee, amount, memo, wait, id:
                return paid(wallet.pay(payee, amount, memo, wait, id=id, timeout=timeout))
            case "pay many", lines:
                return [paid(result) for result in wallet.pay_many(payouts(lines), timeout=timeout)]
            case "time many", lines:
                many, start = payouts(lines), time.perf_counter()
                for result in wallet.pay_many(many):
                    if isinstance(result, SmtError):
                        raise result
                return 1000 * (time.perf_counter() - start)
            case "time each", lines:
                start = time.perf_counter()
                for payee, amount, memo, id in lines:
                    wallet.pay(payee, amount, memo, id=id)
                return 1000 * (time.perf_counter() - start)
            case "buy", item, amount, id:
                return self.sampler.buy(item, pay=amount or 0, id=id, timeout=timeout)
            case "pay out", payee, amount:
                self.sampler.pay_out(payee, amount)
            case "pay out and wait", payee, amount:
                self.sampler.pay_out(payee, amount, wait_for_messages=True, timeout=timeout)
            case "pay together", count, payee, amount, memo, id:
                wallets = [Wallet(connection, self.signer) for _ in range(count)]
                return together(
                    count,
                    lambda at: paid(
                        wallets[at].pay(payee, amount, memo, "final", id=id, timeout=timeout)
                    ),
                )
            case "cancel", id:
                return used(wallet.cancel(id, timeout=timeout))
            case "revoke", id:
                return used(wallet.revoke(id, timeout=timeout))
            case ["history"]:
                return [entry.id for entry in wallet.history()]
            case "incoming", address, after:
                if self.incoming:
                    self.incoming.close()
                self.incoming = connection.incoming(address, after)
            case ["received"]:
                payment = next(self.incoming)
                return verified(payment) | {
                    "receipt": payment.receipt.hex(),
                    "cursor": payment.cursor,
                }
            case "changes", address, after:
                if self.changes:
                    self.changes.close()
                self.changes = connection.changes(address, after)
            case ["changed"]:
                change = next(self.changes)
                return {name: getattr(change, name) for name in ("kind", "amount", "cursor")} | {
                    "id": change.payment.id,
                    "receipt": change.payment.receipt.hex(),
                    "is_recent": time.time() - change.time.timestamp() < 3600,
                }
            case ["idle"]:
                try:
                    raise AssertionError(self.changes.next(2))
                except SmtError as error:
                    assert error.kind == "timeout", error
                return self.changes.cursor
            case "newest cursor", address:
                return connection.newest_cursor(address)
            case "verify receipt", receipt:
                return verified(connection.verify_receipt(receipt))
            case _:
                raise ValueError(f"unknown step {step}")


def watch(sampler, watched):
    try:
        for total in sampler.total().watch(watched.put):
            watched.put(total)
    except SmtError as error:
        watched.put(error)


runner = Runner()
for line in sys.stdin.buffer:
    try:
        result = {"gives": runner.do(json.loads(line))}
    except SmtError as error:
        names = "message", "retryable", "final", "refused", "details"
        result = {"fails": error.kind} | {name: getattr(error, name) for name in names}
    print(json.dumps(result), flush=True)
runner.close()
