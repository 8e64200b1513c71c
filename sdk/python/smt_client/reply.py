"""Validating accessors for the JSON that an endpoint sends.

Endpoints are not trusted, so the library reads their replies through `Reply`. A missing or
malformed field raises the retryable error `bad_reply`.
"""

import itertools
import re
from typing import Any, TypeVar

from .error import SmtError, bad_reply
from .key import Address, split_address

_T = TypeVar("_T")
#: Each text in an endpoint's error is truncated to this length.
TEXT_CHARACTERS_MAX = 2000
_DETAILS_MAX = 32


class Reply:
    """A JSON object from an endpoint."""

    def __init__(self, fields: object) -> None:
        if not isinstance(fields, dict):
            raise bad_reply("it is no JSON object")
        self.fields: dict[str, Any] = fields

    def has(self, name: str) -> bool:
        return self.fields.get(name) is not None

    def text(self, name: str) -> str:
        return self._get(name, str)

    def flag(self, name: str) -> bool:
        """Returns a boolean field, or False if it is absent."""
        return self.has(name) and self._get(name, bool)

    def count(self, name: str) -> int:
        """Returns a u32 field, which is sent as a JSON number."""
        if not 0 <= (count := self._get(name, int)) < 2**32:
            raise bad_reply(f"`{name}` is out of range")
        return count

    def number(self, name: str, absent: int | None = None) -> int:
        """Returns a u64 field, which is sent as a decimal string. `absent` is its default."""
        if absent is not None and not self.has(name):
            return absent
        if (number := decimal(self.text(name))) is None:
            raise bad_reply(f"`{name}` is no number")
        return number

    def hex(self, name: str, length: int | None = None) -> bytes:
        """Returns the bytes of a hex field, and checks their number if `length` is given."""
        found = unhex(self.text(name))
        if found is None or length not in (None, len(found)):
            raise bad_reply(f"`{name}` is not the expected hex")
        return found

    def address(self, name: str) -> Address:
        """Returns a field that holds a valid address, in lower case."""
        try:
            split_address(self.text(name))
        except SmtError:
            raise bad_reply(f"`{name}` is no address") from None
        return self.text(name).lower()

    def part(self, name: str) -> "Reply":
        """Returns a nested JSON object."""
        return Reply(self.fields.get(name))

    def parts(self, name: str, optional: bool = False) -> list["Reply"]:
        """Returns a list of nested JSON objects. If it is `optional`, an absent list is empty."""
        return (
            []
            if optional and not self.has(name)
            else [Reply(part) for part in self._get(name, list)]
        )

    def texts(self, name: str) -> list[str]:
        """Returns a list of strings, or an empty list if the field is absent."""
        return (
            [Reply({name: text}).text(name) for text in self._get(name, list)]
            if self.has(name)
            else []
        )

    def error(self) -> SmtError:
        """Converts the JSON-RPC error in the field `error` to an `SmtError`.

        If an object's program has refused a call, the node sends the kind `refused`, and the
        program's own kind in `details.refusal`. The result then has the program's kind, and is
        never retryable.
        """
        error = self.part("error")
        data = error.part("data")
        reported = (
            itertools.islice(data.part("details").fields.items(), _DETAILS_MAX)
            if data.has("details")
            else ()
        )
        details = {
            name[:TEXT_CHARACTERS_MAX]: text[:TEXT_CHARACTERS_MAX]
            for name, text in reported
            if isinstance(text, str)
        }
        refused = data.text("kind") == "refused"
        kind = data.text("kind")[:TEXT_CHARACTERS_MAX]
        return SmtError(
            details.get("refusal", kind) if refused else kind,
            error.text("message")[:TEXT_CHARACTERS_MAX],
            data.flag("retryable") and not refused,
            details,
            data.text("stage")[:TEXT_CHARACTERS_MAX] if data.has("stage") else None,
            refused=refused,
            from_node=True,
        )

    def _get(self, name: str, kind: type[_T]) -> _T:
        """Returns a field of exactly the type `kind`, so a boolean does not pass for an integer."""
        value = self.fields.get(name)
        if type(value) is not kind:
            raise bad_reply(f"`{name}` is missing or has a wrong type")
        return value


def decimal(text: str) -> int | None:
    """Parses a decimal u64, or returns None if the text is not one."""
    return int(text) if re.fullmatch("[0-9]{1,20}", text) and int(text) < 2**64 else None


def unhex(text: str) -> bytes | None:
    """Decodes hex, or returns None if the text is not hex."""
    try:
        return bytes.fromhex(text)
    except ValueError:
        return None
