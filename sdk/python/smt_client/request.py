"""Request ids, which make it harmless to sign a payment or a call twice.

An id is a UUID of version 7 (RFC 9562), whose first six bytes are milliseconds since 1970. Replicas
remember the ids that have been used, and refuse any id that is older than those that they remember.
"""

import re
import secrets
import time
from uuid import UUID

from .error import SmtError

_FORM = re.compile("[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}", re.I)


def new_id() -> str:
    """Makes an id for a payment or a call. Store it with your order before you use it.

    This works offline, and uses the device's clock. If that may be behind, use `Connection.new_id`.
    """
    return id_at(time.time())


def id_at(seconds: float) -> str:
    """Makes a random id that is dated at so many seconds since 1970."""
    version, variant = 7 << 76, 2 << 62
    random = secrets.randbits(12) << 64 | secrets.randbits(62)
    return str(UUID(int=int(seconds * 1000) << 80 | version | variant | random))


def parse_id(text: object) -> UUID:
    """Reads an id in its usual form, or raises `invalid_terms`."""
    if not isinstance(text, str) or not _FORM.fullmatch(text):
        message = "an id is a string with a UUID of version 7, as `new_id` makes it"
        raise SmtError("invalid_terms", message, details={"signed": False}, final=True)
    return UUID(text)


def time_us(id: UUID) -> int:
    """Returns an id's time, in microseconds since 1970."""
    return (id.int >> 80) * 1000
