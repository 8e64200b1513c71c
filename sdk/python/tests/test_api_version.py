"""Endpoints of a later release."""

import contextlib
import json
import unittest

from smt_client import AsyncConnection, SmtError
from websockets.asyncio.server import serve
from websockets.exceptions import ConnectionClosed


class ApiVersion(unittest.IsolatedAsyncioTestCase):
    async def endpoint(self, version):
        async def answer(client):
            with contextlib.suppress(ConnectionClosed):
                async for text in client:
                    result = {"network": 7, "api_version": version}
                    await client.send(json.dumps({"id": json.loads(text)["id"], "result": result}))

        server = await self.enterAsyncContext(serve(answer, "127.0.0.1", 0))
        return f"ws://127.0.0.1:{server.sockets[0].getsockname()[1]}"

    async def test_an_endpoint_with_a_later_api_is_skipped(self):
        later, current = await self.endpoint("2.0.0"), await self.endpoint("1.9.0")
        async with AsyncConnection(later) as alone:
            with self.assertRaisesRegex(SmtError, "API version 2.*newer release"):
                await alone.info(timeout=2)
        async with AsyncConnection([later, current]) as both:
            self.assertEqual((await both.info())["api_version"], "1.9.0")
