"""Uses a generated client. sdk/typescript/test/generated.test.ts runs this."""

import ast
import asyncio
import doctest
import inspect
import sys
import threading
import unittest

import awkward
from smt_client import AsyncConnection, Connection, Key, SmtError

calls = [ast.unparse(node.func) for node in ast.walk(ast.parse(inspect.getsource(awkward))) if isinstance(node, ast.Call)]
own = {"self.ask", "self.change", "self.change_paying", "self.events", "cls", "connection.create_with", "smt_client.Presence", "smt_client.AsyncPresence"}
assert all(call in own or call.startswith("t.") for call in calls), calls
assert doctest.testmod(awkward).attempted == 0

connection = Connection(sys.argv[1])
counter = awkward.Array(connection, sys.argv[2], Key.make())
for wrong in ("5", 5.0, True, None, 2**31):
    unittest.TestCase().assertRaisesRegex(SmtError, "invalid_value", counter.add, wrong)
totals = counter.total().watch()
assert [counter.add(5), counter.total().get(), next(totals)] == [5, 5, 5]
threading.Timer(0.1, connection.close).start()
unittest.TestCase().assertRaisesRegex(SmtError, "closed", list, totals)


async def use_twin():
    async with AsyncConnection(sys.argv[1]) as connection:
        counter = awkward.AsyncArray(connection, sys.argv[2], Key.make())
        assert [await counter.add(1), await counter.total().get(), await anext(counter.total().watch())] == [6, 6, 6]


asyncio.run(use_twin())
