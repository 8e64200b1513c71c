"""A long genesis file that comes in parts."""

import unittest

from smt_client import SmtError
from smt_client.download import Downloads
from smt_client.reply import Reply

PART_BYTES = 1 << 20


class Parts:
    """Stands in for a channel."""

    def __init__(self, byte, last_part_bytes):
        self.parts = {0: byte * PART_BYTES, PART_BYTES: byte * last_part_bytes}

    async def call(self, _, params):
        return {"part": self.parts[params["offset"]].hex()}


def head(genesis):
    return Reply({"hash": genesis, "file_bytes": PART_BYTES + 1})


class Download(unittest.IsolatedAsyncioTestCase):
    async def test_it_continues_only_with_the_same_endpoint_and_genesis(self):
        for endpoint, genesis, end in [(0, "01", b"ab"), (1, "01", b"bb"), (0, "02", b"bb")]:
            downloads = Downloads()
            with self.assertRaises(SmtError):
                await downloads.finish(0, Parts(b"a", 0), head("01"))
            file = await downloads.finish(endpoint, Parts(b"b", 1), head(genesis))
            self.assertEqual(file[PART_BYTES - 1 :], end)
