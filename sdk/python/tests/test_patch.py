"""Patches of watched answers."""

import unittest

from smt_client import SmtError
from smt_client.patch import apply_patch, read_frame


class Patches(unittest.TestCase):
    def test_a_frame_has_the_documented_bytes(self):
        subscription, ordinal, patch, has_more = read_frame(
            bytes.fromhex("8000000000000007 0000000000000100 000000000100000002 010000000121")
        )
        self.assertEqual(
            (subscription, ordinal, apply_patch(b"abcd", patch), has_more),
            ("7", "256", b"bc!", True),
        )

    def test_malformed_and_inflating_patches_are_refused(self):
        old, everything = bytes(1 << 16), "000000000000010000"
        self.assertEqual(len(apply_patch(old, bytes.fromhex(everything * 4))), 256 << 10)
        for patch in [
            everything[:-2],
            everything * 5,
            "000000000100010000",
            "010000000200",
            "0200000000",
            "01",
        ]:
            self.assertRaises(SmtError, apply_patch, old, bytes.fromhex(patch))
