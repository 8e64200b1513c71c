"""Runs cases.json with the client for Python. sdk/typescript/test/cases.test.ts starts this."""

import json
import queue
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from sampler_client import Sample, Sampler
from smt_client import Connection, Key, SmtError, Wallet

address, *endpoints = sys.argv[1:]
connection, key = Connection(endpoints), Key.make()
sampler, wallet = Sampler(connection, address, key), Wallet(connection, key, "wallet")


def together(count, work):
    with ThreadPoolExecutor(count) as pool:
        return list(pool.map(work, range(count)))


def do(step):
    global wallet, watched, operations
    match step:
        case "rpc", method, params:
            return connection.insist(method, params)
        case "address", secret:
            return Key(secret).address("smtdev")
        case "echo", account:
            integers = (255, 65535, 2**32 - 1, 2**64 - 1), (-128, -32768, -(2**31), -(2**63))
            sample = Sample(*integers, [1.0, float("inf")], "\ufeffü🍵", account, ["Green", None], True)
            return sampler.echo(sample).get() == sample
        case "note", text, times:
            note = sampler.note(text * times).get()
            return [note.text, note.likes]
        case ["total"]:
            return sampler.total().get()
        case ["confirmed total"]:
            return sampler.total().confirmed()
        case "add", by:
            return sampler.add(by)
        case ["add without key"]:
            return Sampler(connection, address).add(1)
        case "add together", count:
            with Connection(endpoints[::-1]) as other:
                return sorted(together(count, lambda at: Sampler([connection, other][at % 2], address, key).add(1)))
        case "refuse", word:
            return sampler.refuse(word)
        case "paid", memo:
            return sampler.paid(memo).get()
        case ["watch"]:
            watched = queue.Queue()
            threading.Thread(target=watch, daemon=True).start()
        case ["watched"]:
            if isinstance(value := watched.get(), SmtError):
                raise value
            return value
        case "follow", start:
            operations = sampler.operations(start)
        case ["operation"]:
            operation = next(operations)
            return operation.error.kind if operation.error else operation.answer.hex()
        case ["new wallet"]:
            wallet = Wallet(connection, key, "wallet")
        case "faucet", amount:
            wallet.faucet(amount)
        case ["balance"]:
            return wallet.balance()
        case "pay", payee, amount, memo, wait:
            wallet.pay(wallet.address() if payee == "self" else address, amount, memo, wait)
        case "pay together", count, amount, memo:
            together(count, lambda _: Wallet(connection, key, "wallet").pay(address, amount, memo))
        case _:
            raise ValueError(f"unknown step {step}")


def watch():
    try:
        for total in sampler.total().watch(watched.put):
            watched.put(total)
    except SmtError as error:
        watched.put(error)


def check(step):
    try:
        while (found := do(step["do"])) != step.get("gives") and "soon" in step:
            time.sleep(0.05)
        assert "fails" not in step and found == step.get("gives", found), f"{step} gives {found}"
    except SmtError as error:
        assert error.kind == step.get("fails"), f"{step} fails: {error}"


with connection:
    for case in json.loads(Path("cases.json").read_bytes()):
        for step in case["steps"]:
            check(step)
        print(case["name"], flush=True)
