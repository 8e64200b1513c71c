"""Submits stored payments, and verifies what the endpoint says about each."""

import contextlib
from collections.abc import Sequence

from .endpoints import Endpoints, is_unproven
from .error import SmtError, bad_reply
from .evidence import Evidence
from .journal import VOID, Entry
from .payment import MEMO_BYTES_MAX, Payment
from .reply import Reply, unhex

#: Most payments that are signed and submitted together. A node holds 1,024 of one payer.
RUN_MAX = 1000
#: Most payments in a submission if one of them calls a method, because a request has at most 1 MiB.
_CALLS_MAX = 400
#: A submission that fails as a whole may be too long for the endpoint, so the next one has half as many payments, down to this number.
_PART_MIN = 16
#: These errors claim that a payment's seq is taken, perhaps by the payment itself.
_TAKEN = {"pruned", "seq_conflict", "seq_used", "void"}


class Delivery:
    """Gets the outcomes of `entries`. Those of `ahead` are sent along, because the others may be waiting for their seqs."""

    def __init__(
        self,
        endpoints: Endpoints,
        evidence: Evidence,
        entries: Sequence[Entry],
        ahead: Sequence[Entry] = (),
    ) -> None:
        self._endpoints, self._evidence = endpoints, evidence
        self._wanted = {entry.record.seq for entry in entries if entry.outcome is None}
        by_seq = {entry.record.seq: entry for entry in (*ahead, *entries) if entry.outcome is None}
        last = max(self._wanted, default=-1)
        self._entries = [by_seq[seq] for seq in sorted(by_seq) if seq <= last]
        self._size = (
            _CALLS_MAX
            if any(len(entry.record.terms.memo) > MEMO_BYTES_MAX for entry in self._entries)
            else RUN_MAX
        )
        #: By seq: the final payment, or None if it is proven void.
        self.proven: dict[int, Payment | None] = {}

    def outcomes(self) -> list[tuple[Entry, bytes]]:
        """What is proven, as the journal stores it."""
        known = (
            (entry, self.proven[entry.record.seq])
            for entry in self._entries
            if entry.record.seq in self.proven
        )
        return [(entry, payment.receipt if payment else VOID) for entry, payment in known]

    async def attempt(self) -> None:
        """Submits the payments without an outcome once. Unless all wanted ones have one then, it raises why one has not."""
        pending, size = (
            [entry for entry in self._entries if entry.record.seq not in self.proven],
            self._size,
        )
        errors: dict[int, SmtError] = {}
        for part in (pending[at : at + size] for at in range(0, len(pending), size)):
            if not await self._verify(part, await self._submit(part), errors):
                break
        if missing := self._wanted - self.proven.keys():
            raise errors[min(missing & errors.keys() or errors)]

    async def _submit(self, part: Sequence[Entry]) -> list[Reply | SmtError]:
        """Makes one call, and returns what the endpoint says about each payment."""
        try:
            if len(part) == 1:
                return [
                    await self._endpoints.ask(
                        "smt_submitTransaction", payment=part[0].signed.hex(), wait="final"
                    )
                ]
            reply = await self._endpoints.ask(
                "smt_submitTransactions",
                payments=[entry.signed.hex() for entry in part],
                wait="final",
            )
            if len(outcomes := reply.parts("outcomes")) != len(part):
                raise bad_reply("it has not one outcome for each payment")
            return [
                outcome.error() if outcome.has("error") else outcome.part("result")
                for outcome in outcomes
            ]
        except SmtError as error:
            if not is_unproven(error):
                raise
            if len(part) > 1 and error.kind != "rate_limited":
                self._size = max(len(part) // 2, _PART_MIN)
            return [error] * len(part)

    async def _verify(
        self,
        part: Sequence[Entry],
        replies: Sequence[Reply | SmtError],
        errors: dict[int, SmtError],
    ) -> bool:
        """Notes the outcome or the error of each payment. Returns whether it is worth submitting later ones."""
        is_doubted = is_stuck = False
        # A reply without a receipt costs more requests, which end at the first failure. Newer payments are likelier to have a proof.
        for entry, reply in zip(reversed(part), reversed(replies)):
            needs_proof = (
                reply.kind in _TAKEN if isinstance(reply, SmtError) else not reply.has("receipt")
            )
            if needs_proof and is_doubted:
                continue
            try:
                self.proven[entry.record.seq] = await self._outcome(entry, reply)
            except SmtError as error:
                if not is_unproven(error):
                    raise
                errors[entry.record.seq] = error
                is_doubted, is_stuck = is_doubted or needs_proof, is_stuck or not needs_proof
        return not is_stuck

    async def _outcome(self, entry: Entry, reply: Reply | SmtError) -> Payment | None:
        if isinstance(reply, Reply):
            if reply.text("stage") != "void":
                return await self._evidence.receipt(entry, reply)
            reply = SmtError("void", "the endpoint says that the payment is void", from_node=True)
        if reply.kind in _TAKEN:
            with contextlib.suppress(SmtError):
                return await self._evidence.receipt(entry)
            record = entry.record
            for known in filter(None, [record.id, unhex(reply.details.get("used_by", ""))]):
                with contextlib.suppress(SmtError):
                    if await self._evidence.consumer(record.seq, known.hex()) != record.id:
                        return None
                    # It is paid, and its receipt will follow.
                    break
        raise reply.with_traceback(None)
