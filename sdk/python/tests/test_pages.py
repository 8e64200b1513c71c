"""Walking pages with asyncio. The common cases in sdk/cases test the blocking form against a
network."""

import unittest
from types import SimpleNamespace
from unittest.mock import AsyncMock

from smt_client import async_rows


class Pages(unittest.IsolatedAsyncioTestCase):
    async def test_an_empty_page_does_not_end_the_rows(self):
        pages = {None: ([1, 2], b"a"), b"a": ([], b"b"), b"b": ([3], None)}

        def query(asked):
            self.assertEqual(asked.limit, 2)
            items, cursor = pages.pop(asked.after)
            return SimpleNamespace(
                get=AsyncMock(return_value=SimpleNamespace(items=items, next=cursor))
            )

        self.assertEqual([row async for row in async_rows(query, size=2)], [1, 2, 3])
