"""The pauses and the errors of a connection whose endpoints are down."""

import asyncio

import pytest

from smt_client import SmtError
from smt_client.endpoints import PAUSE_SECONDS_MAX, Deadline, Endpoints, Retry


@pytest.mark.parametrize("count", [1, 2, 5])
def test_a_round_of_all_endpoints_takes_one_pause(count, monkeypatch):
    pauses = []

    async def record(seconds):
        pauses.append(seconds)

    async def fail_repeatedly():
        endpoints = Endpoints([f"ws://127.0.0.1:1/{at}" for at in range(count)], None, None)
        retry = Retry(endpoints)
        for _ in range(20):
            with pytest.raises(SmtError) as failure:
                await endpoints.channel()
            await retry.back_off(failure.value)

    monkeypatch.setattr(asyncio, "sleep", record)
    asyncio.run(fail_repeatedly())
    assert PAUSE_SECONDS_MAX / 2 <= sum(pauses[-count:]) <= PAUSE_SECONDS_MAX


@pytest.mark.parametrize(
    ("errors", "expected"),
    [
        (["unreachable"], "unreachable"),
        (["unreachable", "bad_reply", "unreachable"], "timeout"),
        (["wrong_network", "unreachable"], "wrong_network"),
        (["disconnected", "unreachable", "unreachable"], "unreachable"),
    ],
)
def test_a_dead_endpoint_does_not_hide_what_the_other_says(errors, expected):
    async def error_after_the_attempts():
        endpoints = Endpoints(["ws://127.0.0.1:1/a", "ws://127.0.0.1:1/b"], None, None)
        deadline, kinds = Deadline(None), iter(errors)

        async def attempt():
            if kind := next(kinds, None):
                raise SmtError(kind, "the attempt has failed", True)
            return deadline.error()

        return await endpoints.repeat(attempt, deadline)

    assert asyncio.run(error_after_the_attempts()).kind == expected
