"""Payments and shared objects of smt-node. Calls block, and threads may share everything but an iterator."""

from . import form as t
from .connection import Connection
from .error import SmtError
from .key import Address, Key
from .object import Answer, Operation, SharedObject
from .wallet import Payment, Wallet

__all__ = ["Address", "Answer", "Connection", "Key", "Operation", "Payment", "SharedObject", "SmtError", "Wallet", "t"]
