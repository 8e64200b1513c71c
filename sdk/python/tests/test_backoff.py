"""The pauses between the attempts of a connection whose endpoints are all down."""

import asyncio

import pytest

from smt_client import SmtError
from smt_client.endpoints import PAUSE_SECONDS_MAX, Endpoints, Retry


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
