"""The end of a genesis file, which may close the network, and name its money and its pool."""

import pathlib
import re
import unittest

from smt_client import Network
from smt_client.codec import Unproven

FORMATS = pathlib.Path(__file__).parents[3] / "docs/reference/formats.md"
NAMED = "0202000000417506"
POOL = "03" + "ab" * (32 + 576 + 32)


def ending(end):
    file = re.search(r"\| genesis file \| `(\w+)`", FORMATS.read_text())[1]
    return Network("", bytes.fromhex(file + end))


class Currency(unittest.TestCase):
    def test_it_follows_the_access(self):
        found = [
            (network.is_closed, network.currency)
            for network in map(ending, ["", "01", NAMED, "01" + NAMED])
        ]
        self.assertEqual(
            found, [(False, None), (True, None), (False, ("Au", 6)), (True, ("Au", 6))]
        )

    def test_a_pool_follows_it(self):
        self.assertEqual([ending(end).currency for end in [POOL, NAMED + POOL]], [None, ("Au", 6)])
        for end in ["03", POOL[:-2], POOL + "00", POOL + NAMED, POOL + POOL, "04" + POOL[2:]]:
            with self.subTest(end[:20]), self.assertRaises(Unproven):
                ending(end)

    def test_it_has_one_form(self):
        for end in [
            "00",
            "0101",
            "02",
            NAMED + "01",
            "020000000006",
            "0202000000413106",
            "0202000000417513",
        ]:
            with self.subTest(end), self.assertRaises(Unproven):
                ending(end)
