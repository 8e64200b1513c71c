"""Repeats payments until each id has a verified receipt.

Replicas let an id pay only once, so signing it again is harmless, and nothing has to be stored. One
*round* has three steps:

1. Look the ids up. If one has a receipt, verify it.
2. Sign the unused ids from the reported seq on, if the reported balance covers them.
3. Submit them, and verify the receipts.

After anything but a receipt, `Endpoints.repeat` pauses for a random time and starts another round.
An endpoint's false word can make us sign in vain or give up, but it never settles a payment.
"""

import dataclasses
import functools
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any
from uuid import UUID

from .endpoints import Deadline, Endpoints, is_retryable_or_unproven
from .error import SmtError, bad_reply
from .key import Signer, account_of, address_text, public_key_of, signature
from .network import Network
from .payment import MEMO_BYTES_MAX, REVOKE_MEMO, Payment, Record, Terms
from .reply import Reply

#: The maximum number of payments in one round. A node holds 1,024 pending payments of one payer.
ROUND_MAX = 1000
#: The maximum if the payments call methods, which keeps a submission below the limit of 1 MiB.
_CALLS_MAX = 400
#: If a whole submission fails, it may have been too large, or have collided with another wallet's.
#: So the next round has half as many payments, down to this minimum.
_ROUND_MIN = 16
#: We leave an endpoint after so many rounds in which it has made us sign in vain.
_IN_VAIN_MAX = 3
#: The errors that another wallet of the same account can cause. They are no reason to leave an
#: endpoint, because such wallets collide least if they share one.
_COLLISIONS = {"id_used", "seq_conflict", "seq_used", "void"}
_TOO_OLD = (
    "the endpoint says that replicas have forgotten this id or its receipt, so it may have paid. "
    "Revoke the id, and use a new one only if the archive's export shows no other payment with it "
    "between your order and the revocation, across restarts of the network too. "
    "If you have just made the id, this device's clock is behind: use `connection.new_id`"
)


@dataclass
class Request:
    """A payment, a cancellation or a revocation that one call of the wallet is trying to make."""

    id: UUID
    terms: Terms
    #: The signed bytes of each attempt, by seq.
    attempts: dict[int, bytes] = field(default_factory=dict)
    #: Whether the latest look-up has shown that the request has to be signed.
    is_due: bool = False
    #: The verified payment that has used the id, whatever its terms, or the reason to give up.
    result: Payment | SmtError | None = None

    def details(self) -> dict[str, Any]:
        return {"request_id": str(self.id), "signed": bool(self.attempts)}

    def error(self, kind: str, message: str, **flags: Any) -> SmtError:
        return SmtError(kind, message, details=self.details(), **flags)

    def note_error(self, error: SmtError) -> None:
        """Gives the request up if the error of its submission says that retrying cannot help."""
        if error.kind == "ended":
            self.result = self.error("ended", error.message, from_node=True)
        # An id that passed the look-up can still be `too_old`, if other replicas have forgotten it.
        elif error.kind == "too_old":
            self.note_too_old()

    def note_too_old(self) -> None:
        """Gives the request up, unless it is a revocation, which no id is too old for."""
        self.is_due = (self.terms.amount, self.terms.memo) == (0, REVOKE_MEMO)
        if not self.is_due:
            self.result = self.error("too_old", _TOO_OLD, from_node=True)

    def interrupted(self, cause: SmtError, deadline: Deadline) -> SmtError:
        """Returns the request's error after `cause` has interrupted its rounds."""
        if self.attempts or cause.kind == "timeout":
            return self.unknown(cause, deadline)
        return self.error(cause.kind, cause.message, retryable=cause.retryable, final=cause.final)

    def unknown(self, cause: SmtError, deadline: Deadline) -> SmtError:
        """Returns the error `outcome_unknown`, with the endpoint's last error as its cause."""
        advice = f"repeat it with the id {self.id}, or cancel that id"
        message = f"the payment may have happened, or may still happen, so {advice}: {cause}"
        error = self.error("outcome_unknown", message, retryable=True)
        error.details["cause"] = (deadline.cause or cause).kind
        return error


class Sender:
    """Signs and submits the payments of one wallet."""

    def __init__(self, endpoints: Endpoints, network: Network, signer: Signer) -> None:
        self.network, self._endpoints, self._signer = network, endpoints, signer
        self._payer = public_key_of(signer)
        self.address = address_text(account_of(self._payer), network.prefix)
        #: The seqs below this one are used, as verified receipts have shown.
        self._used = 0

    async def settle(self, group: Sequence[Request], deadline: Deadline) -> None:
        """Runs rounds until each of up to `ROUND_MAX` requests has a result.

        The caller must enforce the deadline with `Endpoints.within`.
        """
        has_calls = any(len(request.terms.memo) > MEMO_BYTES_MAX for request in group)
        size, in_vain = _CALLS_MAX if has_calls else ROUND_MAX, 0

        async def run_round() -> None:
            nonlocal size, in_vain
            asked = _unsettled(group)
            next_seq, balance = await self._look_up(asked)
            self._check_funds(group, balance)
            if not (due := _due(group)[:size]):
                if len(_unsettled(group)) == len(asked):
                    raise SmtError("not_yet", "the id is used, but has no receipt yet", True)
                return
            has_signed = await self._sign(due, next_seq)
            try:
                await self._submit(due, next_seq, deadline)
            except SmtError as error:
                if len(_unsettled(due)) == len(due):
                    in_vain += has_signed
                    size = size if error.kind == "rate_limited" else max(len(due) // 2, _ROUND_MIN)
                error.retryable |= error.kind in _COLLISIONS
                if in_vain == _IN_VAIN_MAX:
                    in_vain = 0
                    self._endpoints.leave()
                raise

        while _unsettled(group):
            await self._endpoints.repeat(run_round, deadline, is_retryable_or_unproven)
        if any(isinstance(request.result, SmtError) for request in group):
            self._endpoints.leave()

    async def check_list(self, groups: Sequence[Sequence[Request]], timeout: float | None) -> None:
        """Looks all ids up, and fails the unused ones unless the balance covers them together."""
        balance = 0
        for group in groups:
            async with self._endpoints.within(Deadline(timeout)) as deadline:
                look_up = functools.partial(self._look_up, group)
                found = await self._endpoints.repeat(look_up, deadline, is_retryable_or_unproven)
            # Another wallet may be paying the same list, which lowers the later balances.
            balance = max(balance, found[1])
        self._check_funds([request for group in groups for request in group], balance)

    async def _look_up(self, requests: Sequence[Request]) -> tuple[int, int]:
        """Asks once what has become of the ids. Returns the reported next seq and balance."""
        ids = [str(request.id) for request in requests]
        reply = await self._endpoints.ask("smt_getRequests", address=self.address, ids=ids)
        if len(reports := reply.parts("requests")) != len(requests):
            raise bad_reply("it has not one entry for each id")
        for request, report in zip(requests, reports):
            request.is_due = report.text("state") == "unused"
            if report.has("receipt"):
                self._accept(request, report)
            elif report.text("state") == "too_old":
                request.note_too_old()
        if _due(requests):
            self.check_recent(reply.number("next_seq"))
        return reply.number("next_seq"), reply.number("balance")

    def check_recent(self, next_seq: int) -> None:
        """Raises a retryable error if the endpoint's `next_seq` lacks a payment that we know."""
        if next_seq < self._used:
            raise SmtError("not_yet", "this replica has not applied the last payment yet", True)

    def _check_funds(self, requests: Sequence[Request], balance: int) -> None:
        due = _due(requests)
        amount, fees = sum(request.terms.amount for request in due), len(due) * self.network.fee
        if balance < amount + fees:
            message = (
                f"the account has {balance}, but needs {amount} and fees of {fees}; pay in what is "
                "missing, and repeat with the same id"
            )
            for request in due:
                request.result = request.error("insufficient_funds", message, from_node=True)

    async def _sign(self, due: Sequence[Request], first_seq: int) -> bool:
        """Signs the requests at consecutive seqs. Returns whether any signature is new."""
        if first_seq + len(due) > 2**64:
            raise bad_reply("the next seq is out of range")
        new = [(seq, one) for seq, one in enumerate(due, first_seq) if seq not in one.attempts]
        for seq, request in new:
            record = Record(self.network.number, self._payer, seq, request.terms, request.id)
            signed = await signature(self._signer, self._payer, record.id)
            request.attempts[seq] = record.encode() + signed
        return bool(new)

    async def _submit(self, due: Sequence[Request], first_seq: int, deadline: Deadline) -> None:
        """Submits the attempts once, and raises the first error unless all get a receipt."""
        ask = functools.partial(self._endpoints.ask_next, deadline)
        signed = [request.attempts[seq].hex() for seq, request in enumerate(due, first_seq)]
        if len(due) == 1:
            try:
                reply = await ask("smt_submitTransaction", payment=signed[0], wait="final")
            except SmtError as error:
                due[0].note_error(error)
                if due[0].result is None:
                    raise
                return
            outcomes = [Reply({"result": reply.fields})]
        else:
            reply = await ask("smt_submitTransactions", payments=signed, wait="final")
            outcomes = reply.parts("outcomes")
        for request, outcome in zip(due, outcomes):
            if outcome.has("result") and outcome.part("result").has("receipt"):
                self._accept(request, outcome.part("result"))
            elif outcome.has("error"):
                request.note_error(outcome.error())
        if _unsettled(due):
            errors = (outcome.error() for outcome in outcomes if outcome.has("error"))
            raise next(errors, SmtError("not_yet", "the payment has no receipt yet", True))

    def _accept(self, request: Request, reply: Reply) -> None:
        """Verifies that the receipt in `reply` is for the request's id, and makes it the result."""
        try:
            payment = self.network.verify_receipt(reply.hex("receipt"))
        except SmtError as error:
            raise bad_reply(error.message) from None
        if (payment.payer, payment.request_id) != (self.address, str(request.id)):
            raise bad_reply("the receipt is for another payment")
        self._used = max(self._used, payment.seq + 1)
        request.result = dataclasses.replace(payment, replayed=not request.attempts)


def _unsettled(requests: Sequence[Request]) -> list[Request]:
    return [request for request in requests if request.result is None]


def _due(requests: Sequence[Request]) -> list[Request]:
    return [request for request in _unsettled(requests) if request.is_due]
