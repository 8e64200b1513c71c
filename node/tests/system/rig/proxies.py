"""Delays and cuts between nodes, without the privileges that network namespaces need."""

import asyncio
import contextlib
import functools
import threading
import time

from ..launcher import HOST


class Proxies:
    """TCP proxies, each for the connections that one node opens to another. To a node, a cut link
    looks like lost packets: silence, and then everything at once."""

    def __init__(self):
        #: The pairs of sender and receiver whose traffic is held back.
        self.cut = set()
        self._loop = asyncio.new_event_loop()
        threading.Thread(target=self._loop.run_forever, daemon=True).start()

    def add(self, caller, called, delay_seconds):
        """Returns the port of a new proxy, which delays every byte in both directions."""
        serve = functools.partial(self._serve, caller, called, delay_seconds)
        starting = asyncio.start_server(serve, HOST, 0)
        server = asyncio.run_coroutine_threadsafe(starting, self._loop).result()
        return server.sockets[0].getsockname()[1]

    async def _serve(self, caller, called, delay_seconds, reader, writer):
        with contextlib.suppress(OSError), contextlib.closing(writer):
            far_reader, far_writer = await asyncio.open_connection(HOST, called.peer_port)
            await asyncio.gather(
                self._pipe((caller, called), delay_seconds, reader, far_writer),
                self._pipe((called, caller), delay_seconds, far_reader, writer),
            )

    async def _pipe(self, direction, delay_seconds, reader, writer):
        queue = asyncio.Queue()

        async def deliver():
            while item := await queue.get():
                due, data = item
                await asyncio.sleep(due - time.monotonic())
                writer.write(data)
            writer.close()

        delivering = asyncio.create_task(deliver())
        with contextlib.suppress(OSError):
            while data := await reader.read(1 << 18):
                while direction in self.cut:
                    await asyncio.sleep(0.02)
                queue.put_nowait((time.monotonic() + delay_seconds, data))
                await writer.drain()
        queue.put_nowait(None)
        await delivering
