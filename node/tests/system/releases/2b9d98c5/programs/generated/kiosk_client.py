# The client of Kiosk, made by `smt-node object client`. Do not edit.
from __future__ import annotations

from dataclasses import dataclass
from typing import Dict, List, Literal, Set, Tuple

import smt_client
from smt_client import Address, Answer, SharedObject, t


@dataclass
class Message:
    author: str
    text: str
    time: int


@dataclass
class Job:
    id: int
    name: str
    owner: Address
    due: int | None


@dataclass
class PageOfJob:
    items: List[Job]
    next: bytes | None


PageRange = smt_client.PageRange


@dataclass
class StageOpen:
    pass


@dataclass
class StageShipping:
    pass


@dataclass
class StageShipped:
    value: int


@dataclass
class StageUnknown:
    pass


Stage = StageOpen | StageShipping | StageShipped | StageUnknown
_Stage: t.Form[Stage] = t.variants((StageOpen, []), (StageShipping, []), (StageShipped, [t.i32]), unknown=StageUnknown)


class Kiosk(SharedObject):

    @classmethod
    def create(cls, connection: smt_client.Connection, program: str, signer: smt_client.Signer, title: str, *, near: Address | None = None, timeout: float | None = None) -> Kiosk:
        """Creates an object of a published program, owned by the signer."""
        return cls(connection, connection.create_with(program, signer, t.tuple(t.string), [title], near=near, timeout=timeout), signer)

    @property
    def online(self) -> smt_client.Presence[str]:
        return smt_client.Presence(self, t.string)

    def total(self) -> Answer[int]:
        return self.ask(1, t.tuple(), [], t.i32)

    def add(self, by: int, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> int:
        return self.change(2, t.tuple(t.i32), [by], t.i32, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def motto(self) -> Answer[str | None]:
        return self.ask(3, t.tuple(), [], t.option(t.string))

    def set_name(self, name: str, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> None:
        return self.change(4, t.tuple(t.string), [name], t.unit, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def my_name(self) -> Answer[str | None]:
        return self.ask(5, t.tuple(), [], t.option(t.string))

    def post(self, text: str, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> int:
        """Returns the message's number."""
        return self.change(6, t.tuple(t.string), [text], t.u32, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def latest(self, count: int) -> Answer[List[Message]]:
        """The newest messages, oldest first."""
        return self.ask(7, t.tuple(t.u32), [count], t.list(t.record(Message, t.string, t.string, t.u64)))

    def plan(self, name: str, due: int | None, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> int:
        return self.change(8, t.tuple(t.string, t.option(t.u64)), [name, due], t.u64, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def jobs(self, range: PageRange) -> Answer[PageOfJob]:
        return self.ask(9, t.tuple(t.record(PageRange, t.option(t.bytes), t.option(t.bytes), t.u32)), [range], t.record(PageOfJob, t.list(t.record(Job, t.u64, t.string, t.address, t.option(t.u64))), t.option(t.bytes)))

    def my_jobs(self, range: PageRange) -> Answer[PageOfJob]:
        return self.ask(10, t.tuple(t.record(PageRange, t.option(t.bytes), t.option(t.bytes), t.u32)), [range], t.record(PageOfJob, t.list(t.record(Job, t.u64, t.string, t.address, t.option(t.u64))), t.option(t.bytes)))

    def work(self, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> List[str]:
        """Takes the time off the jobs that are due, and returns their names."""
        return self.change(11, t.tuple(), [], t.list(t.string), id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def job_named(self, name: str) -> Answer[int | None]:
        return self.ask(12, t.tuple(t.string), [name], t.option(t.u64))

    def buy(self, item: int, *, pay: int = 0, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> int:
        """Sells an item for a hundred times its number."""
        return self.change_paying(13, t.tuple(t.u64), [item], t.u64, pay=pay, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def tips(self, memo: str) -> Answer[int]:
        """The sum of the payments with this memo."""
        return self.ask(15, t.tuple(t.string), [memo], t.u64)

    def pay_at(self, time: int, payee: Address, amount: int, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> None:
        return self.change(16, t.tuple(t.u64, t.address, t.u64), [time, payee, amount], t.unit, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def pay_out(self, payee: Address, amount: int, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> None:
        return self.change(17, t.tuple(t.address, t.u64), [payee, amount], t.unit, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def ship(self, carrier: Address, order: int, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> None:
        """Adds one to the total of another kiosk, in any shard."""
        return self.change(18, t.tuple(t.address, t.u64), [carrier, order], t.unit, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def stage(self, order: int) -> Answer[Stage | None]:
        return self.ask(20, t.tuple(t.u64), [order], t.option(_Stage))

    def open_branch(self, title: str, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> Tuple[Address, int]:
        """Opens a branch, and returns its address and its total after one call."""
        return self.change(21, t.tuple(t.string), [title], t.tuple(t.address, t.i32), id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def shut(self, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> None:
        return self.change(22, t.tuple(), [], t.unit, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def admit(self, user: Address, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> None:
        return self.change(23, t.tuple(t.address), [user], t.unit, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def roll(self, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> int:
        return self.change(24, t.tuple(), [], t.u32, id=id, own_gas=True, wait_for_messages=wait_for_messages, timeout=timeout)

    def statuses(self) -> Answer[List[str]]:
        return self.ask(25, t.tuple(), [], t.list(t.string))

    def on_posted(self, start: int | None = None, failed: smt_client.Failed | None = None) -> smt_client.Stream[smt_client.Event[Message]]:
        """Somebody has posted this message."""
        return self.events("posted", t.record(Message, t.string, t.string, t.u64), start, failed)


class AsyncKiosk(smt_client.AsyncSharedObject):

    @classmethod
    async def create(cls, connection: smt_client.AsyncConnection, program: str, signer: smt_client.Signer, title: str, *, near: Address | None = None, timeout: float | None = None) -> AsyncKiosk:
        """Creates an object of a published program, owned by the signer."""
        return cls(connection, await connection.create_with(program, signer, t.tuple(t.string), [title], near=near, timeout=timeout), signer)

    @property
    def online(self) -> smt_client.AsyncPresence[str]:
        return smt_client.AsyncPresence(self, t.string)

    def total(self) -> smt_client.AsyncAnswer[int]:
        return self.ask(1, t.tuple(), [], t.i32)

    async def add(self, by: int, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> int:
        return await self.change(2, t.tuple(t.i32), [by], t.i32, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def motto(self) -> smt_client.AsyncAnswer[str | None]:
        return self.ask(3, t.tuple(), [], t.option(t.string))

    async def set_name(self, name: str, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> None:
        return await self.change(4, t.tuple(t.string), [name], t.unit, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def my_name(self) -> smt_client.AsyncAnswer[str | None]:
        return self.ask(5, t.tuple(), [], t.option(t.string))

    async def post(self, text: str, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> int:
        """Returns the message's number."""
        return await self.change(6, t.tuple(t.string), [text], t.u32, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def latest(self, count: int) -> smt_client.AsyncAnswer[List[Message]]:
        """The newest messages, oldest first."""
        return self.ask(7, t.tuple(t.u32), [count], t.list(t.record(Message, t.string, t.string, t.u64)))

    async def plan(self, name: str, due: int | None, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> int:
        return await self.change(8, t.tuple(t.string, t.option(t.u64)), [name, due], t.u64, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def jobs(self, range: PageRange) -> smt_client.AsyncAnswer[PageOfJob]:
        return self.ask(9, t.tuple(t.record(PageRange, t.option(t.bytes), t.option(t.bytes), t.u32)), [range], t.record(PageOfJob, t.list(t.record(Job, t.u64, t.string, t.address, t.option(t.u64))), t.option(t.bytes)))

    def my_jobs(self, range: PageRange) -> smt_client.AsyncAnswer[PageOfJob]:
        return self.ask(10, t.tuple(t.record(PageRange, t.option(t.bytes), t.option(t.bytes), t.u32)), [range], t.record(PageOfJob, t.list(t.record(Job, t.u64, t.string, t.address, t.option(t.u64))), t.option(t.bytes)))

    async def work(self, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> List[str]:
        """Takes the time off the jobs that are due, and returns their names."""
        return await self.change(11, t.tuple(), [], t.list(t.string), id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def job_named(self, name: str) -> smt_client.AsyncAnswer[int | None]:
        return self.ask(12, t.tuple(t.string), [name], t.option(t.u64))

    async def buy(self, item: int, *, pay: int = 0, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> int:
        """Sells an item for a hundred times its number."""
        return await self.change_paying(13, t.tuple(t.u64), [item], t.u64, pay=pay, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def tips(self, memo: str) -> smt_client.AsyncAnswer[int]:
        """The sum of the payments with this memo."""
        return self.ask(15, t.tuple(t.string), [memo], t.u64)

    async def pay_at(self, time: int, payee: Address, amount: int, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> None:
        return await self.change(16, t.tuple(t.u64, t.address, t.u64), [time, payee, amount], t.unit, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    async def pay_out(self, payee: Address, amount: int, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> None:
        return await self.change(17, t.tuple(t.address, t.u64), [payee, amount], t.unit, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    async def ship(self, carrier: Address, order: int, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> None:
        """Adds one to the total of another kiosk, in any shard."""
        return await self.change(18, t.tuple(t.address, t.u64), [carrier, order], t.unit, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def stage(self, order: int) -> smt_client.AsyncAnswer[Stage | None]:
        return self.ask(20, t.tuple(t.u64), [order], t.option(_Stage))

    async def open_branch(self, title: str, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> Tuple[Address, int]:
        """Opens a branch, and returns its address and its total after one call."""
        return await self.change(21, t.tuple(t.string), [title], t.tuple(t.address, t.i32), id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    async def shut(self, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> None:
        return await self.change(22, t.tuple(), [], t.unit, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    async def admit(self, user: Address, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> None:
        return await self.change(23, t.tuple(t.address), [user], t.unit, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    async def roll(self, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> int:
        return await self.change(24, t.tuple(), [], t.u32, id=id, own_gas=True, wait_for_messages=wait_for_messages, timeout=timeout)

    def statuses(self) -> smt_client.AsyncAnswer[List[str]]:
        return self.ask(25, t.tuple(), [], t.list(t.string))

    def on_posted(self, start: int | None = None, failed: smt_client.Failed | None = None) -> smt_client.AsyncStream[smt_client.Event[Message]]:
        """Somebody has posted this message."""
        return self.events("posted", t.record(Message, t.string, t.string, t.u64), start, failed)
# Source: Kiosk at smtdev197mgpldy4ugdyqtscxzxrvktktgyjlcztdgw7t073ul8h8jdx3xs9xawpt
