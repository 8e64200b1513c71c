"""Follows "Connect a client", "Python" and "Keep an account's books".

Its argument is an endpoint.
"""

import asyncio
import sys
import time
from pathlib import Path

import smt_client
from kiosk_client import AsyncKiosk, Kiosk
from smt_client import (
    AsyncConnection,
    AsyncWallet,
    Connection,
    Key,
    Payout,
    SmtError,
    Wallet,
    new_id,
)

GENESIS = "1569089fb0ba44370f20481e5f5b5d03104ef91650e6337dca6cb379c18528ac"
KIOSK = "smtdev18tgltwy3292f2qtscxzxrvktktzjuzj8d6h2k6h73ul8h8jdx3xsycvx2w"
ENDPOINT = sys.argv[1]


def failure(call, *arguments, **options):
    try:
        call(*arguments, **options)
    except SmtError as error:
        return error
    raise AssertionError(f"{call} has not failed")


def payments(connection, wallet):
    shop = Key.make().address("smtdev")
    start, id = connection.newest_cursor(shop), new_id()
    own_start, before = connection.newest_cursor(wallet.address()), wallet.balance()
    assert wallet.fee() == 1 and wallet.payable() == before - 1

    payment = wallet.pay(shop, 250, memo="tea", id=id)
    again = wallet.pay(shop, 250, memo="tea", id=id)
    assert (again.id, again.replayed) == (payment.id, True)
    verified = connection.verify_receipt(payment.receipt)
    assert (verified.payer, verified.payee, verified.amount) == (wallet.address(), shop, 250)
    mismatch = failure(wallet.pay, shop, 251, memo="tea", id=id)
    assert (mismatch.kind, mismatch.final) == ("id_mismatch", True)
    assert failure(wallet.pay, shop, 0).kind == "invalid_terms"

    unwanted = connection.new_id(wallet.address())
    assert wallet.cancel(unwanted).state == "cancelled"
    assert failure(wallet.pay, shop, 5, id=unwanted).kind == "cancelled"
    assert wallet.cancel(id).state == "paid"
    assert wallet.revoke(new_id()).state == "revoked"

    payouts = [Payout(payee=shop, amount=3, memo="January", id=new_id()) for _ in range(5)]
    results = wallet.pay_many(payouts)
    assert not any(isinstance(result, SmtError) for result in results)
    assert [result.id for result in wallet.pay_many(payouts)] == [result.id for result in results]
    spent = 251 + 2 + 5 * 4
    assert wallet.balance() == before - spent

    with connection.incoming(shop, after=start) as incoming:
        arrived = [incoming.next(timeout=120) for _ in range(6)]
    assert sorted((it.amount, it.memo_text) for it in arrived) == [(3, "January")] * 5 + [
        (250, "tea")
    ]
    with connection.incoming(shop, after=arrived[4].cursor) as incoming:
        assert next(incoming).id == arrived[5].id
    with connection.changes(wallet.address(), after=own_start) as stream:
        changes = []
        while len(changes) < 8:
            if (change := stream.next(timeout=120)).kind == "paid":
                changes.append(change)
        assert stream.cursor
    assert sum(change.amount for change in changes) == -spent
    assert payment.id in [change.payment.id for change in changes]
    # The faucet's payment may be listed first, because an epoch's entries are not chronological.
    newest = next(it for it in connection.history(wallet.address()) if it.direction == "out")
    assert newest.id in [change.payment.id for change in changes]


def publish(connection, wallet, key):
    wallet.buy_gas(wallet.address(), 900 * wallet.fee())
    wallet.buy_storage(wallet.address(), 5_000 * wallet.fee())
    program = connection.publish(Path("kiosk.wasm").read_bytes(), key)
    kiosk = Kiosk.create(connection, program, key, "Python")
    connection.give_gas(kiosk.object_address, 800_000_000, key)
    assert kiosk.motto().get() == "Python is open"
    return kiosk


def calls(connection, kiosk, key):
    id = connection.new_id(kiosk.object_address)
    assert [kiosk.add(5, id=id), kiosk.add(5, id=id), kiosk.total().confirmed()] == [5, 5, 5]
    tried = kiosk.simulate(kiosk.add, 2)
    assert (tried.error, tried.answer) == (None, 7) and tried.gas > 0 and tried.price >= 0
    refusal = failure(kiosk.post, "hello" * 200)
    assert (refusal.kind, refusal.refused) == ("too_long", True)
    assert Kiosk(connection, kiosk.object_address, key, own_gas=True).add(1) == 6
    assert 1 <= kiosk.roll() <= 6

    kiosk.set_name("Pia")
    assert kiosk.my_name().get() == "Pia"
    with kiosk.on_posted(0) as posts, kiosk.latest(20).watch(failed=print) as watch:
        assert next(watch) == []
        assert kiosk.post("hello") == 0
        post = next(posts)
        assert (post.value.author, post.value.text) == ("Pia", "hello") and post.ordinal > 0
        assert [message.text for message in next(watch)] == ["hello"]
    with kiosk.total().watch_with(kiosk.motto()) as both:
        assert tuple(next(both)) == (6, "Python is open")
    with kiosk.operations(post.ordinal) as operations:
        assert next(operations).events[0].name == "posted"

    names = ["a", "b", "c"]
    assert [kiosk.plan(name, None) for name in names] == [1, 2, 3]
    assert [job.name for job in smt_client.rows(lambda page: kiosk.jobs(page), size=2)] == names

    session = kiosk.online.join("here")
    session.update("away")
    assert kiosk.statuses().confirmed() == ["away"]
    session.leave()
    assert kiosk.statuses().confirmed() == []


def money_and_messages(connection, wallet, kiosk, key):
    assert kiosk.buy(7, pay=700, id=new_id()) == 8
    refusal = failure(kiosk.buy, 7, pay=1)
    assert (refusal.kind, refusal.refused, refusal.final) == ("wrong_price", True, True)
    assert wallet.pay(kiosk.object_address, 30, memo="tip", id=new_id()).answer is not None
    assert kiosk.tips("tip").confirmed() == 30

    wallet.buy_storage(kiosk.object_address, 5_000)
    branch, total = kiosk.open_branch("Branch")
    assert total == 5
    kiosk.ship(branch, 1, wait_for_messages=True, id=new_id())
    assert Kiosk(connection, branch, key).total().confirmed() == 6

    wallet.buy_storage(branch, 5_000)
    connection.hand_over(branch, Key.make().address("smtdev"), key)
    assert failure(Kiosk(connection, branch, key, own_gas=True).shut).kind == "not_owner"


async def with_asyncio(address, key):
    async with AsyncConnection(ENDPOINT, genesis=GENESIS) as connection:
        kiosk = AsyncKiosk(connection, address, key)
        async with kiosk.on_posted(0) as posts:
            assert sorted(await asyncio.gather(kiosk.post("one"), kiosk.post("two"))) == [1, 2]
            texts = {(await anext(posts)).value.text for _ in range(3)}
        assert texts == {"hello", "one", "two"}
        payee = Key.make().address("smtdev")
        assert (await AsyncWallet(connection, key).pay(payee, 250, timeout=120)).amount == 250


def key_in_first_shard(connection):
    """The endpoint has that shard. Other shards' replicas take turns, and one of them may lag."""
    while True:
        key = Key(Key.make().export())
        if connection.call("smt_getProof", {"address": key.address("smtdev")})["shard"] == "0":
            return key


def main():
    with Connection([ENDPOINT], genesis=GENESIS) as connection:
        key = key_in_first_shard(connection)
        (welcome,) = Kiosk(connection, KIOSK, key).latest(20).get()
        assert (welcome.author, welcome.text) == ("Olive", "welcome")
        assert welcome.time < time.time() * 1000
        tip = connection.verify_receipt(Path("paid.receipt").read_bytes())
        assert (tip.payee, tip.amount, tip.memo_text) == (KIOSK, 30, "tip")

        wallet = Wallet(connection, key)
        wallet.faucet(100_000, timeout=120)
        payments(connection, wallet)
        kiosk = publish(connection, wallet, key)
        calls(connection, kiosk, key)
        money_and_messages(connection, wallet, kiosk, key)
    asyncio.run(with_asyncio(kiosk.object_address, key))


main()
