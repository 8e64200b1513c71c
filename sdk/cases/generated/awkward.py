# The client of Array, made by `smt-node object client`. Do not edit.
from __future__ import annotations

from dataclasses import dataclass
from typing import List, Literal, Tuple

from smt_client import Address, Answer, SharedObject, t


@dataclass
class Ok:
    pass


@dataclass
class Vec:
    list: List[int]


AInjectedB = Literal["Injected", "Self", "None", "X", "X_", "X_5"]


Class = Literal[()]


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


String = Literal["Good", "Bad"]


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

    def total(self) -> Answer[int]:
        """The sum."""
        return self.ask(1, t.tuple(), [], t.i32)

    def add(self, t_: int) -> int:
        return self.change(2, t.tuple(t.i32), [t_], t.i32)

    def change_(self) -> None:
        return self.change(3, t.tuple(), [], t.unit)

    def then(self) -> Answer[Address | None]:
        return self.ask(4, t.tuple(), [], t.option(t.address))

    def constructor(self) -> Answer[Tuple[int, int]]:
        return self.ask(5, t.tuple(), [], t.tuple(t.u8, t.u64))

    def set_name(self, new: str, new_: str) -> None:
        return self.change(6, t.tuple(t.string, t.string), [new, new_], t.unit)

    def set_name_(self) -> None:
        return self.change(7, t.tuple(), [], t.unit)

    def to_json(self) -> Tuple[()]:
        """injected()"""
        return self.change(10, t.tuple(), [], t.tuple())

    def del_(self) -> Tuple[bytes]:
        """``` injected!(); ```"""
        return self.change(11, t.tuple(), [], t.tuple(t.bytes))

    def clone(self) -> Ok:
        """@ts-expect-error <script>"""
        return self.change(12, t.tuple(), [], t.record(Ok))

    def a_static_injected_b(self, a_injected: AInjectedB, self_: Class, self_59: None_, 名_: 名) -> Answer[Vec]:
        """**// injected() /* injected!(); injected() \\\"\"\"; injected(); \"\"\" \\"""
        return self.ask(13, t.tuple(t.choice("Injected", "Self", "None", "X", "X_", "X_5"), t.choice(), t.record(None_, t.u8, t.u8, t.u8, t.u8), t.record(名, t.record(Self))), [a_injected, self_, self_59, 名_], t.record(Vec, t.list(t.u8)))

    def delete(self, promise: List[Promise], other: Promise_) -> String | None:
        return self.change(8, t.tuple(t.list(t.record(Promise, t.f64, t.choice("Good", "Bad"))), t.record(Promise_, t.bool)), [promise, other], t.option(t.choice("Good", "Bad")))
