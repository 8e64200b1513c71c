"""Calls with request ids, and their verdicts, in the bytes of docs/reference/formats.md."""

import struct
import time
import uuid

import cbor2
from smt_client import SmtError, new_id
from smt_client.key import address_bytes, digest
from smt_client.request import id_at

from ..launcher import until

EXPIRY_US = 300_000_000
#: The kiosk's methods.
ADD, POST = 2, 6


def lane_and_expiry(id):
    raw = uuid.UUID(id).bytes
    lane = int.from_bytes(digest("smt 2027-01-03 request lane", raw)[:8], "little")
    return lane, int.from_bytes(raw[:6]) * 1000 + EXPIRY_US


def sign(network, key, object, id, method, values):
    (lane, expiry), arguments = lane_and_expiry(id), cbor2.dumps(values)
    place = network, address_bytes(object, "smtdev"), key.public_key, lane, 0, expiry
    record = struct.pack("<I32s32sQQQQ?II", *place, 10_000_000, False, method, len(arguments))
    record += arguments
    return (record + key.sign(digest("smt 2026-12-22 operation", record))).hex()


def record(connection, key, facts):
    """Returns the id, the signed operation and the verdict of each call."""
    network, kept = connection.call("smt_nodeInfo")["network"], {}
    expired = id_at(time.time() - EXPIRY_US / 1e6 - 2)
    for name, id, method, values in [
        ("answered", new_id(), ADD, [7]),
        ("refused", new_id(), POST, ["x" * 21]),
        ("expired", expired, ADD, [9]),
    ]:
        params = {"operation": sign(network, key, facts["kiosk"], id, method, values)}
        try:
            connection.call("smt_submitOperation", params)
        except SmtError:
            assert name != "answered"
        reply = until(
            f"a verdict on the {name} call",
            lambda params=params: connection.call("smt_getVerdict", params),
            0.5,
            despite=SmtError,
        )
        kept[name] = {"id": id, "verdict": reply["verdict"], **params}
    return kept
