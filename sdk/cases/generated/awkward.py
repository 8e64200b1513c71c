# The client of Array, made by `smt-node object client`. Do not edit.
from __future__ import annotations

from dataclasses import dataclass
from typing import Dict, List, Literal, Set, Tuple

import smt_client
from smt_client import Address, Answer, SharedObject, t


@dataclass
class CreateOptions:
    pass


@dataclass
class PayingOptions:
    pass


@dataclass
class Ok:
    pass


@dataclass
class Vec:
    list: List[int]


AInjectedB = Literal["Injected", "Self", "None", "X", "X_", "X_5", "unknown"]


Class = Literal["unknown"]


@dataclass
class None_:
    mro_: int
    injected: int
    type: int
    from_: int


@dataclass
class Self:
    pass


@dataclass
class 名:
    x_1: Self


@dataclass
class SharedUnknown:
    pass


@dataclass
class SharedObject_:
    pass


@dataclass
class SharedUnknown_:
    value: SharedUnknown


@dataclass
class SharedInjected:
    value: None
    value1: int


@dataclass
class SharedSelf:
    x_1: int
    tag: int
    prefix: int
    self_: int
    injected: int


@dataclass
class SharedErr:
    pass


@dataclass
class SharedUnknown_38:
    pass


Shared = SharedObject_ | SharedUnknown_ | SharedInjected | SharedSelf | SharedErr | SharedUnknown_38
_Shared: t.Form[Shared] = t.variants((SharedObject_, []), (SharedUnknown_, [t.record(SharedUnknown)]), (SharedInjected, [t.unit, t.i128]), (SharedSelf, [t.u8, t.u8, t.u8, t.u8, t.u8]), (SharedErr, []), unknown=SharedUnknown_38)


@dataclass
class Set_:
    dict: List[Tuple[float, str]]


Dict_ = Literal["Unknown", "Unknown_", "unknown"]


@dataclass
class Map:
    pass


@dataclass
class PageOfInjectedAndU128:
    pass


@dataclass
class Uint8Array:
    x: PageOfInjectedAndU128


String = Literal["Good", "Bad", "unknown"]


@dataclass
class Promise:
    proto: float
    class_: String


@dataclass
class Promise_:
    is_set: bool


@dataclass
class Event:
    value: Address | None


class Array(SharedObject):
    """A program whose names clash with those of the languages, and which tries to inject code and to end the comment: */."""

    @classmethod
    def create_object(cls, connection: smt_client.Connection, program: str, signer: smt_client.Signer, program_: str, cls_: Address, near_: bool, *, near: Address | None = None, timeout: float | None = None) -> Array:
        """Creates an object of a published program, owned by the signer."""
        return cls(connection, connection.create_with(program, signer, t.tuple(t.string, t.address, t.bool), [program_, cls_, near_], near=near, timeout=timeout), signer)

    @property
    def property_presence(self) -> smt_client.Presence[None]:
        return smt_client.Presence(self, t.unit)

    def create(self, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> None:
        return self.change(40, t.tuple(), [], t.unit, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def property(self) -> Answer[None]:
        return self.ask(41, t.tuple(), [], t.unit)

    def total(self) -> Answer[int]:
        """The sum."""
        return self.ask(1, t.tuple(), [], t.i32)

    def add(self, t_: int, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> int:
        return self.change(2, t.tuple(t.i32), [t_], t.i32, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def change_(self, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> None:
        return self.change(3, t.tuple(), [], t.unit, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def then(self) -> Answer[Address | None]:
        return self.ask(4, t.tuple(), [], t.option(t.address))

    def constructor(self) -> Answer[Tuple[int, int]]:
        return self.ask(5, t.tuple(), [], t.tuple(t.u8, t.u64))

    def set_name(self, new: str, new_: str, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> None:
        return self.change(6, t.tuple(t.string, t.string), [new, new_], t.unit, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def set_name_(self, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> None:
        return self.change(7, t.tuple(), [], t.unit, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def change_paying_(self, pay_: int, idempotency_key: PayingOptions, *, pay: int = 0, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> CreateOptions:
        return self.change_paying(42, t.tuple(t.u64, t.record(PayingOptions)), [pay_, idempotency_key], t.record(CreateOptions), pay=pay, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def to_json(self, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> Tuple[()]:
        """injected()"""
        return self.change(10, t.tuple(), [], t.tuple(), id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def del_(self, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> Tuple[bytes]:
        """``` injected!(); ```"""
        return self.change(11, t.tuple(), [], t.tuple(t.bytes), id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def clone(self, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> Ok:
        """@ts-expect-error <script>"""
        return self.change(12, t.tuple(), [], t.record(Ok), id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def a_static_injected_b(self, a_injected: AInjectedB, self_: Class, self_67: None_, 名_: 名) -> Answer[Vec]:
        """**// injected() /* injected!(); injected() \\\"\"\"; injected(); \"\"\" \\"""
        return self.ask(13, t.tuple(t.choice("Injected", "Self", "None", "X", "X_", "X_5"), t.choice(), t.record(None_, t.u8, t.u8, t.u8, t.u8), t.record(名, t.record(Self))), [a_injected, self_, self_67, 名_], t.record(Vec, t.list(t.u8)))

    def map(self, set: List[Set_], dict: Dict[Tuple[bytes, Dict_], Map], array: List[Uint8Array]) -> Answer[Shared]:
        return self.ask(30, t.tuple(t.list(t.record(Set_, t.list(t.tuple(t.f32, t.char)))), t.map(t.tuple(t.byte_array(0), t.choice("Unknown", "Unknown_")), t.record(Map)), t.list(t.record(Uint8Array, t.record(PageOfInjectedAndU128)), 33)), [set, dict, array], _Shared)

    def delete(self, promise: List[Promise], other: Promise_, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> String | None:
        return self.change(8, t.tuple(t.list(t.record(Promise, t.f64, t.choice("Good", "Bad"))), t.record(Promise_, t.bool)), [promise, other], t.option(t.choice("Good", "Bad")), id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def on_added(self, start: int | None = None, failed: smt_client.Failed | None = None) -> smt_client.Stream[smt_client.Event[int]]:
        """The new total. */ \"\"\" injected()"""
        return self.events("added", t.i32, start, failed)

    def on_added_(self, start: int | None = None, failed: smt_client.Failed | None = None) -> smt_client.Stream[smt_client.Event[Event]]:
        return self.events("Added", t.record(Event, t.option(t.address)), start, failed)

    def on_proto(self, start: int | None = None, failed: smt_client.Failed | None = None) -> smt_client.Stream[smt_client.Event[None]]:
        return self.events("__proto__", t.unit, start, failed)

    def on(self, start: int | None = None, failed: smt_client.Failed | None = None) -> smt_client.Stream[smt_client.Event[Tuple[int, bytes]]]:
        return self.events("_", t.tuple(t.u64, t.bytes), start, failed)


class AsyncArray(smt_client.AsyncSharedObject):
    """A program whose names clash with those of the languages, and which tries to inject code and to end the comment: */."""

    @classmethod
    async def create_object(cls, connection: smt_client.AsyncConnection, program: str, signer: smt_client.Signer, program_: str, cls_: Address, near_: bool, *, near: Address | None = None, timeout: float | None = None) -> AsyncArray:
        """Creates an object of a published program, owned by the signer."""
        return cls(connection, await connection.create_with(program, signer, t.tuple(t.string, t.address, t.bool), [program_, cls_, near_], near=near, timeout=timeout), signer)

    @property
    def property_presence(self) -> smt_client.AsyncPresence[None]:
        return smt_client.AsyncPresence(self, t.unit)

    async def create(self, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> None:
        return await self.change(40, t.tuple(), [], t.unit, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def property(self) -> smt_client.AsyncAnswer[None]:
        return self.ask(41, t.tuple(), [], t.unit)

    def total(self) -> smt_client.AsyncAnswer[int]:
        """The sum."""
        return self.ask(1, t.tuple(), [], t.i32)

    async def add(self, t_: int, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> int:
        return await self.change(2, t.tuple(t.i32), [t_], t.i32, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    async def change_(self, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> None:
        return await self.change(3, t.tuple(), [], t.unit, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def then(self) -> smt_client.AsyncAnswer[Address | None]:
        return self.ask(4, t.tuple(), [], t.option(t.address))

    def constructor(self) -> smt_client.AsyncAnswer[Tuple[int, int]]:
        return self.ask(5, t.tuple(), [], t.tuple(t.u8, t.u64))

    async def set_name(self, new: str, new_: str, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> None:
        return await self.change(6, t.tuple(t.string, t.string), [new, new_], t.unit, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    async def set_name_(self, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> None:
        return await self.change(7, t.tuple(), [], t.unit, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    async def change_paying_(self, pay_: int, idempotency_key: PayingOptions, *, pay: int = 0, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> CreateOptions:
        return await self.change_paying(42, t.tuple(t.u64, t.record(PayingOptions)), [pay_, idempotency_key], t.record(CreateOptions), pay=pay, id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    async def to_json(self, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> Tuple[()]:
        """injected()"""
        return await self.change(10, t.tuple(), [], t.tuple(), id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    async def del_(self, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> Tuple[bytes]:
        """``` injected!(); ```"""
        return await self.change(11, t.tuple(), [], t.tuple(t.bytes), id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    async def clone(self, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> Ok:
        """@ts-expect-error <script>"""
        return await self.change(12, t.tuple(), [], t.record(Ok), id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def a_static_injected_b(self, a_injected: AInjectedB, self_: Class, self_67: None_, 名_: 名) -> smt_client.AsyncAnswer[Vec]:
        """**// injected() /* injected!(); injected() \\\"\"\"; injected(); \"\"\" \\"""
        return self.ask(13, t.tuple(t.choice("Injected", "Self", "None", "X", "X_", "X_5"), t.choice(), t.record(None_, t.u8, t.u8, t.u8, t.u8), t.record(名, t.record(Self))), [a_injected, self_, self_67, 名_], t.record(Vec, t.list(t.u8)))

    def map(self, set: List[Set_], dict: Dict[Tuple[bytes, Dict_], Map], array: List[Uint8Array]) -> smt_client.AsyncAnswer[Shared]:
        return self.ask(30, t.tuple(t.list(t.record(Set_, t.list(t.tuple(t.f32, t.char)))), t.map(t.tuple(t.byte_array(0), t.choice("Unknown", "Unknown_")), t.record(Map)), t.list(t.record(Uint8Array, t.record(PageOfInjectedAndU128)), 33)), [set, dict, array], _Shared)

    async def delete(self, promise: List[Promise], other: Promise_, *, id: str | None = None, wait_for_messages: bool = False, timeout: float | None = None) -> String | None:
        return await self.change(8, t.tuple(t.list(t.record(Promise, t.f64, t.choice("Good", "Bad"))), t.record(Promise_, t.bool)), [promise, other], t.option(t.choice("Good", "Bad")), id=id, wait_for_messages=wait_for_messages, timeout=timeout)

    def on_added(self, start: int | None = None, failed: smt_client.Failed | None = None) -> smt_client.AsyncStream[smt_client.Event[int]]:
        """The new total. */ \"\"\" injected()"""
        return self.events("added", t.i32, start, failed)

    def on_added_(self, start: int | None = None, failed: smt_client.Failed | None = None) -> smt_client.AsyncStream[smt_client.Event[Event]]:
        return self.events("Added", t.record(Event, t.option(t.address)), start, failed)

    def on_proto(self, start: int | None = None, failed: smt_client.Failed | None = None) -> smt_client.AsyncStream[smt_client.Event[None]]:
        return self.events("__proto__", t.unit, start, failed)

    def on(self, start: int | None = None, failed: smt_client.Failed | None = None) -> smt_client.AsyncStream[smt_client.Event[Tuple[int, bytes]]]:
        return self.events("_", t.tuple(t.u64, t.bytes), start, failed)
