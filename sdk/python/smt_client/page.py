"""Getters that return their rows a page at a time."""

from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Protocol, TypeVar

from .error import SmtError, invalid

_T = TypeVar("_T", covariant=True)


@dataclass
class PageRange:
    """Asks for up to `limit` rows behind the cursor `after`, up to and including `until`. None stands for an end of the query."""

    after: bytes | None = None
    until: bytes | None = None
    limit: int = 100


class _Page(Protocol[_T]):
    @property
    def items(self) -> Sequence[_T]: ...

    @property
    def next(self) -> bytes | None: ...


class _Answer(Protocol[_T]):
    def get(self, *, timeout: float | None = None) -> _T: ...


def rows(
    query: Callable[[PageRange], _Answer[_Page[_T]]],
    size: int = 100,
    *,
    timeout: float | None = None,
) -> Iterator[_T]:
    """All rows of a getter, `size` at a time. Each page is read when it is needed, within `timeout`, so together they are no snapshot."""
    asked: PageRange | None = _first(size)
    while asked:
        page = query(asked).get(timeout=timeout)
        asked = _following(asked, page.next)
        yield from page.items


async def async_rows(
    query: Callable[[PageRange], _Answer[Awaitable[_Page[_T]]]],
    size: int = 100,
    *,
    timeout: float | None = None,
) -> AsyncIterator[_T]:
    """`rows` for asyncio."""
    asked: PageRange | None = _first(size)
    while asked:
        page = await query(asked).get(timeout=timeout)
        asked = _following(asked, page.next)
        for item in page.items:
            yield item


def _first(size: int) -> PageRange:
    if type(size) is not int or size < 1:
        raise invalid("the size of a page is a whole number, and at least 1")
    return PageRange(limit=size)


def _following(asked: PageRange, cursor: bytes | None) -> PageRange | None:
    if cursor is None:
        return None
    if cursor == asked.after:
        raise SmtError(
            "unexpected_answer", "the page ends where it begins; does the getter use its range?"
        )
    return PageRange(cursor, None, asked.limit)
