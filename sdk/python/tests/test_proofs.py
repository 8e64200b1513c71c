"""The verifiers, against the vectors that the node's own code is tested with, and the worked
example of the book."""

import asyncio
import json
import re
import time
import unittest
from pathlib import Path
from unittest import mock

from smt_client import Key, Network, SmtError, babyjub, evidence, new_id, proofs, t
from smt_client.codec import Reader, Unproven
from smt_client.committee import (
    Committee,
    HandOver,
    Header,
    Succession,
    read_members,
    read_signatures,
)
from smt_client.key import address_bytes, address_text, digest, is_signed
from smt_client.network import genesis_hash
from smt_client.poseidon import poseidon
from smt_client.reply import Reply
from smt_client.request import parse_id, time_us

ROOT = Path(__file__).parents[3]
EXAMPLE = dict(
    re.findall(
        r"(?m)^\| (.+?) \| `(\w+)` \|$", (ROOT / "docs/reference/formats.md").read_text("utf-8")
    )
)
PAYER = bytes.fromhex(EXAMPLE["payer's address"])


def vectors(path):
    return json.loads((ROOT / path).read_bytes())


def example(name):
    return bytes.fromhex(EXAMPLE[name])


def flipped(data):
    """Each byte with one bit flipped."""
    return (data[:at] + bytes([data[at] ^ 1 << at % 8]) + data[at + 1 :] for at in range(len(data)))


RECORDS = vectors("consensus/types/vectors/records.json")
MEMBERS = bytes.fromhex(RECORDS["committee"]["members"])
HOME = bytes.fromhex(RECORDS["header"]["bytes"])[:9]


def network():
    """Three shards, of which the first has the committee of the vectors."""
    return Network(
        "",
        b"gens\1"
        + bytes.fromhex("07000000 01 01 e8030000 03000000")
        + 3 * MEMBERS
        + bytes(4 + 4 + 22 + 1 + 4),
    )


class Primitives(unittest.TestCase):
    def test_poseidon_is_that_of_circomlib(self):
        for case in vectors("consensus/crypto/vectors/poseidon.json")["hashes"]:
            self.assertEqual(
                poseidon([int(element) for element in case["inputs"]]), int(case["hash"])
            )

    def test_signatures_count_exactly_if_nodes_accept_them(self):
        cases = vectors("consensus/crypto/vectors/ed25519.json")
        for case in cases["signatures"]:
            signed = [bytes.fromhex(case[name]) for name in ("public", "digest", "signature")]
            self.assertEqual(is_signed(*signed), case["valid"], case["what"])
        for weak in map(bytes.fromhex, cases["weak"]):
            self.assertFalse(is_signed(weak, bytes(32), weak + bytes(32)))

    def test_babyjub_signatures_count_exactly_if_circomlib_accepts_them(self):
        cases = vectors("consensus/crypto/vectors/babyjub.json")
        for case in cases["signatures"] + cases["verdicts"]:
            key, signature = bytes.fromhex(case["public"]), bytes.fromhex(case["signature"])
            is_valid = babyjub.is_signed(key, int(case["message"]), signature)
            self.assertEqual(is_valid, case.get("valid", True), case)

    def test_an_id_is_a_uuid_of_version_7_in_its_usual_form(self):
        # This is the example of RFC 9562.
        id = "017F22E2-79B0-7CC3-98C4-DC0C0C07398F"
        self.assertEqual(time_us(parse_id(id)), 1_645_557_742_000_000)
        self.assertAlmostEqual(time_us(parse_id(new_id())) / 1e6, time.time(), delta=60)
        others = [id.replace(*change) for change in [("-7C", "-4C"), ("-98", "-C8"), ("-", "")]]
        for wrong in [*others, re.sub("[^-]", "0", id), id + "\n", "order 1041", None]:
            self.assertRaisesRegex(SmtError, "invalid_terms", parse_id, wrong)

    def test_the_genesis_hash_covers_the_file(self):
        file, headers = (
            example("genesis file"),
            [example(f"header of shard {shard}, epoch 0") for shard in range(3)],
        )
        supply = sum(int.from_bytes(header[81:89], "little") for header in headers)
        reply = Reply({"root": EXAMPLE["root of the global cut"], "supply": str(supply)})
        self.assertEqual(genesis_hash(file, reply), EXAMPLE["genesis hash"])
        self.assertNotEqual(
            genesis_hash(file[:9] + b"\1" + file[10:], reply), EXAMPLE["genesis hash"]
        )
        read = Network("", file)
        self.assertEqual(
            (read.number, read.prefix, read.level, read.is_development), (7, "smt", 1, False)
        )

    def test_a_genesis_has_one_key_for_proofs_or_two(self):
        file, key = example("genesis file"), b"\xaa" * 296
        for purpose in (
            b"\2" + key + b"\0",
            b"\2" + key + b"\1" + key,
            b"\3\1" + key + b"\1" + key,
        ):
            self.assertEqual(Network("", file[:9] + purpose + file[10:]).level, 1)

    def test_a_development_genesis_with_the_number_of_another_network_has_value(self):
        self.assertEqual((network().kind, network().is_development), ("development", False))


class Receipts(unittest.TestCase):
    def test_valid_ones_give_their_payment(self):
        for case in RECORDS["receipts"]:
            payment = network().verify_receipt(case["bytes"])
            self.assertEqual((payment.id, payment.epoch), (case["payment"], case["epoch"]))

    def test_no_byte_can_change(self):
        receipt, known = bytes.fromhex(RECORDS["receipts"][0]["bytes"]), network()
        for wrong in [*flipped(receipt), receipt[:-1], receipt + b"\0", "no hex"]:
            self.assertRaisesRegex(SmtError, "bad_receipt", known.verify_receipt, wrong)

    def test_a_later_version_is_told_from_damage(self):
        verify, newer = network().verify_receipt, "version 2.*install a newer release"
        for receipt in (b"rcpt\2", b"hist\2"):
            self.assertRaisesRegex(SmtError, newer, verify, receipt)
        self.assertRaisesRegex(Unproven, newer, Network, "", b"gens\2")
        self.assertRaisesRegex(SmtError, "first bytes", verify, b"junk\2")

    def test_hand_overs_lead_to_later_committees(self):
        known = network()
        for case in 2 * RECORDS["seats"]["receipts"]:
            self.assertEqual(known.verify_receipt(case["bytes"]).epoch, int(case["epoch"]))

    def test_a_committee_that_is_known_to_be_closed_signs_nothing_later(self):
        # The committee closes with epoch 3, and the receipt's two records name the epochs 4 and 6.
        known, overstated = network(), bytes.fromhex(RECORDS["receipts"][0]["bytes"])
        # Sign the first record again, for epoch 5. Each record has 76 bytes.
        front, rest = overstated[:-156], overstated[-80:]
        record, batch = bytes.fromhex("000300070500000000000000"), front[front.index(HOME) :][:109]
        header = digest("smt 2026-11-20 batch header", batch)
        applied = digest("smt 2026-11-20 applied", batch[9:41], header, record)
        late = front + record + Key("10" * 32).sign(applied) + rest
        known.verify_receipt(late)
        known.verify_receipt(RECORDS["seats"]["receipts"][0]["bytes"])
        self.assertRaisesRegex(SmtError, "had closed", known.verify_receipt, late)
        known.verify_receipt(overstated)


class Headers(unittest.TestCase):
    def setUp(self):
        self.succession = Succession(Committee(HOME, 0, read_members(Reader(MEMBERS))))
        self.hand_overs = [
            HandOver.read(Reader(bytes.fromhex(text))) for text in RECORDS["seats"]["hand_overs"]
        ]
        reader = Reader(bytes.fromhex(RECORDS["header"]["certified"]))
        self.header, _links = Header.read(reader), reader.count(0)
        self.signatures = read_signatures(reader)

    def test_a_header_needs_a_quorum_of_different_replicas(self):
        self.succession.check_header(self.header, self.signatures)
        first, second = self.signatures
        for wrong in (
            [],
            [first],
            [first, first],
            [first, (second[0], first[1])],
            [first, (3, second[1])],
            [first, (second[0], second[1][:64] + first[1][64:])],
        ):
            self.assertRaises(Unproven, self.succession.check_header, self.header, wrong)

    def test_only_the_closing_header_of_a_closed_committee_counts(self):
        self.succession.follow(self.hand_overs)
        self.succession.check_header(self.hand_overs[0].header, self.hand_overs[0].signatures)
        self.assertRaisesRegex(
            Unproven, "has closed", self.succession.check_header, self.header, self.signatures
        )

    def test_no_hand_over_can_be_left_out(self):
        self.assertRaises(Unproven, self.succession.follow, self.hand_overs[1:])

    def test_only_a_certified_header_moves_the_time_of_ids(self):
        last, known = self.hand_overs[1], network()
        signatures = [
            {"replica": replica, "ed25519": both[:64].hex(), "jub": both[64:].hex()}
            for replica, both in last.signatures
        ]
        header = last.encoding[: len(RECORDS["header"]["bytes"]) // 2]

        def lead(header):
            fields = {"header": header.hex(), "signatures": signatures, **RECORDS["seats"]}
            endpoint = mock.Mock(ask=mock.AsyncMock(return_value=Reply(fields)))
            with mock.patch("smt_client.evidence.time", time=lambda: 0):
                return asyncio.run(evidence.lead(endpoint, known, address_text(PAYER, "smtdev")))

        self.assertEqual(lead(header), last.header.time_us / 1e6)
        time_at = header.index(last.header.time_us.to_bytes(8, "little"), 129)
        later = header[:time_at] + b"\x7f" * 8 + header[time_at + 8 :]
        self.assertRaisesRegex(SmtError, "bad_reply", lead, later)


class Proofs(unittest.TestCase):
    def test_only_the_path_to_a_present_key_verifies(self):
        tries = {trie["name"]: trie for trie in vectors("trie/vectors/roots.json")}
        for case in vectors("trie/vectors/proofs.json"):
            trie, proof, key = (
                tries[case["trie"]],
                bytes.fromhex(case["encoded"]),
                bytes.fromhex(case["key"]),
            )
            path = proof, bytes.fromhex(trie["hash"]), key, trie["root_depth"]
            try:
                proofs.trie_value(*path)
                self.assertEqual(case["kind"], "included", case)
            except Unproven as error:
                self.assertTrue(case["kind"] != "included" or "too long" in str(error), case)

    def test_a_seq_proof_names_what_has_taken_its_seq_only(self):
        def value(proof, seq):
            slot = proofs.SlotProof.read(Reader(proof), example("state root of the seq proofs"), 3)
            return slot.value(proofs.slot_key(PAYER, seq))

        taken, skipped = example("seq proof of seq 0"), example("seq proof of seq 1")
        self.assertEqual([value(taken, 0), value(skipped, 1)], [b"\0" + example("id"), b"\1"])
        for wrong in [*flipped(taken), skipped]:
            self.assertRaises(Unproven, value, wrong, 0)


class Texts(unittest.TestCase):
    def test_a_secret_in_the_wrong_place_is_not_repeated(self):
        key = Key.make()
        secret = key.export()
        self.assertNotIn(secret, repr(key) + repr(vars(key)))
        for attempt in (
            (address_bytes, secret, "smt"),
            (Key, secret + "0"),
            (t.u64.write, secret, ""),
            (key.address, secret),
        ):
            with self.assertRaises(SmtError) as raised:
                attempt[0](*attempt[1:])
            self.assertNotIn(secret[:16], repr(raised.exception))

    def test_a_printed_error_forges_no_line(self):
        self.assertEqual(str(SmtError("\x1b[2J", "a\nb\u202e")), r"a\nb\u202e (\x1b[2J)")
