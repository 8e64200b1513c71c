"""Lets applications iterate over a getter that returns a long list one page at a time.

Such a getter accepts a `PageRange`. It returns a page with some of the list's items, and an opaque
cursor from which the next page continues.
"""

from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Protocol, TypeVar

from .error import SmtError, invalid

_T = TypeVar("_T", covariant=True)


@dataclass
class PageRange:
    """A request for up to `limit` rows after the cursor `after`, up to and including `until`.

    None means the start of the list for `after`, and its end for `until`.
    """

    after: bytes | None = None
    until: bytes | None = None
    limit: int = 100


class _Page(Protocol[_T]):
    """A page as a generated client returns it. `next` is the cursor, or None on the last page."""

    @property
    def items(self) -> Sequence[_T]: ...

    @property
    def next(self) -> bytes | None: ...


class _Answer(Protocol[_T]):
    """A prepared call of a getter, whose `get` fetches the result: `Answer` or `AsyncAnswer`."""

    def get(self, *, timeout: float | None = None) -> _T: ...


def rows(
    query: Callable[[PageRange], _Answer[_Page[_T]]],
    size: int = 100,
    *,
    timeout: float | None = None,
) -> Iterator[_T]:
    """Yields all rows of a getter, fetching `size` rows at a time.

    `query` calls the getter, as in `rows(lambda page: chat.messages("general", page))`. Pages are
    fetched on demand, so they can come from different states of the object. `timeout` applies to
    each page.
    """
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
    """Yields all rows of a getter like `rows`, but for an asynchronous client."""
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
    """Returns the range that continues from `cursor`, or None after the last page.

    Raises an error if the cursor has not advanced, because the iteration would never end.
    """
    if cursor is None:
        return None
    if cursor == asked.after:
        raise SmtError(
            "unexpected_answer", "the page ends where it begins; does the getter use its range?"
        )
    return PageRange(cursor, None, asked.limit)
