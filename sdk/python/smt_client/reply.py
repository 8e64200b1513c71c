"""Reads an endpoint's JSON. A missing field, or one of another type, raises `bad_reply`."""

import itertools
import re
from typing import Any, TypeVar

from .error import SmtError, bad_reply
from .key import Address, split_address

_T = TypeVar("_T")
#: The rest of an error's message or kind is dropped.
_TEXT_CHARACTERS_MAX = 2000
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
        """An absent flag is false."""
        return self.has(name) and self._get(name, bool)

    def count(self, name: str) -> int:
        """A u32, which is a JSON number."""
        if not 0 <= (count := self._get(name, int)) < 2**32:
            raise bad_reply(f"`{name}` is out of range")
        return count

    def number(self, name: str, absent: int | None = None) -> int:
        """A u64, which is a decimal string."""
        if absent is not None and not self.has(name):
            return absent
        if (number := decimal(self.text(name))) is None:
            raise bad_reply(f"`{name}` is no number")
        return number

    def hex(self, name: str, length: int | None = None) -> bytes:
        found = unhex(self.text(name))
        if found is None or length not in (None, len(found)):
            raise bad_reply(f"`{name}` is not the expected hex")
        return found

    def address(self, name: str) -> Address:
        try:
            split_address(self.text(name))
        except SmtError:
            raise bad_reply(f"`{name}` is no address") from None
        return self.text(name).lower()

    def part(self, name: str) -> "Reply":
        return Reply(self.fields.get(name))

    def parts(self, name: str, optional: bool = False) -> list["Reply"]:
        return (
            []
            if optional and not self.has(name)
            else [Reply(part) for part in self._get(name, list)]
        )

    def texts(self, name: str) -> list[str]:
        """An absent list is empty."""
        return (
            [Reply({name: text}).text(name) for text in self._get(name, list)]
            if self.has(name)
            else []
        )

    def error(self) -> SmtError:
        """The error in the field `error`."""
        error = self.part("error")
        data = error.part("data")
        said = (
            itertools.islice(data.part("details").fields.items(), _DETAILS_MAX)
            if data.has("details")
            else ()
        )
        details = {
            name[:_TEXT_CHARACTERS_MAX]: text[:_TEXT_CHARACTERS_MAX]
            for name, text in said
            if isinstance(text, str)
        }
        refused = data.text("kind") == "refused"
        kind = data.text("kind")[:_TEXT_CHARACTERS_MAX]
        return SmtError(
            details.get("refusal", kind) if refused else kind,
            error.text("message")[:_TEXT_CHARACTERS_MAX],
            data.flag("retryable") and not refused,
            details,
            data.text("stage")[:_TEXT_CHARACTERS_MAX] if data.has("stage") else None,
            refused=refused,
            from_node=True,
        )

    def _get(self, name: str, kind: type[_T]) -> _T:
        value = self.fields.get(name)
        if type(value) is not kind:
            raise bad_reply(f"`{name}` is missing or has a wrong type")
        return value


def decimal(text: str) -> int | None:
    """The u64 in a text, if it is one."""
    return int(text) if re.fullmatch("[0-9]{1,20}", text) and int(text) < 2**64 else None


def unhex(text: str) -> bytes | None:
    """The bytes in a text, if it is hex."""
    try:
        return bytes.fromhex(text)
    except ValueError:
        return None
