"""Errors for common mistakes say what to write instead."""

import dataclasses
import unittest

from smt_client import Answer, SmtError, t
from smt_client.key import address_text, split_address


@dataclasses.dataclass
class Open:
    pass


class Mistakes(unittest.TestCase):
    def test_a_wrong_variant_is_shown_unless_it_may_be_a_secret(self):
        for form in [t.choice("Open"), t.variants((Open, []), unknown=object)]:
            for value, words in [
                ("open", "not 'open'"),
                ("ab" * 32, "not this str"),
                (Open, "the class Open itself"),
            ]:
                self.assertRaisesRegex(SmtError, words, form.write, value, "smt")

    def test_a_viewing_key_is_no_address_and_is_not_repeated(self):
        for prefix in ["smtview", "smttestview", "smtdevview"]:
            secret = address_text(bytes(range(32)), prefix)
            with self.assertRaises(SmtError) as refused:
                split_address(secret)
            self.assertEqual(refused.exception.kind, "bad_address")
            self.assertNotIn(secret[-20:], str(refused.exception))

    def test_an_answer_is_not_its_value(self):
        self.assertRaisesRegex(AttributeError, r"get\(\)\.items", lambda: Answer(None).items)
