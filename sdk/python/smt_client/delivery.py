"""Submits signed payments from a wallet's journal, and obtains proof of each outcome.

An endpoint can lie, so only two outcomes count. A payment is *final* if its receipt verifies. It is
*void* if a proof shows that its seq was skipped or went to another payment. `Evidence` fetches and
verifies both kinds of proof.

The wallet calls `Delivery.attempt` repeatedly until it succeeds or time runs out. An `Entry` is a
signed payment as the journal stores it.

`is_retryable_or_unproven` holds for a retryable error, and for any error that an endpoint has
reported without proof. Such an error fails only the current attempt. Any other error, such as a
closed connection or a broken journal, is raised at once.
"""

import contextlib
from collections.abc import Sequence

from .endpoints import Endpoints, is_retryable_or_unproven
from .error import SmtError, bad_reply
from .evidence import Evidence
from .journal import VOID, Entry
from .payment import MEMO_BYTES_MAX, Payment
from .reply import Reply, unhex

#: The maximum number of payments that are signed and submitted together. A node holds up to 1,024
#: pending payments of one payer.
RUN_MAX = 1000
#: The maximum number of payments per request if any of them has a long memo, which encodes a call
#: of an object's method. It keeps the request below the limit of 1 MiB.
_CALLS_MAX = 400
#: If a whole request fails, it may have been too large for the endpoint. So the next request has
#: half as many payments, down to this minimum.
_PART_MIN = 16
#: The errors by which an endpoint claims that a payment's seq is taken, perhaps by that very
#: payment.
_TAKEN = {"pruned", "seq_conflict", "seq_used", "void"}


class Delivery:
    """The progress of getting proven outcomes for the payments `entries`.

    `ahead` has earlier payments of the same account that may be unfinished. They are submitted too,
    because a payment cannot be applied until all lower seqs are used. Their outcomes are not
    required.
    """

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
        #: The current maximum number of payments per request.
        self._size = (
            _CALLS_MAX
            if any(len(entry.record.terms.memo) > MEMO_BYTES_MAX for entry in self._entries)
            else RUN_MAX
        )
        #: The outcomes so far, by seq: the final payment, or None if it is proven void.
        self.proven: dict[int, Payment | None] = {}

    def outcomes(self) -> list[tuple[Entry, bytes]]:
        """Returns each proven payment with its outcome for the journal: its receipt, or `VOID`."""
        known = (
            (entry, self.proven[entry.record.seq])
            for entry in self._entries
            if entry.record.seq in self.proven
        )
        return [(entry, payment.receipt if payment else VOID) for entry, payment in known]

    async def attempt(self) -> None:
        """Submits the payments that have no outcome yet, once, and verifies the replies.

        If any of `entries` still has no outcome, it raises the error of the first such payment, or
        failing that, the error of the lowest seq that has one.
        """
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
        """Submits payments in one request, and returns the unverified reply or error for each."""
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
            if not is_retryable_or_unproven(error):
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
        """Records each payment's outcome in `proven`, or its error in `errors`, by seq.

        Returns whether later payments are worth submitting. They are not if a payment has failed
        while its seq may still be unused, because that payment blocks them.
        """
        proof_failed = is_stuck = False
        # If a reply has no receipt, proving the outcome takes further requests, which we stop
        # making after the first failure. Start with the newest payment, because nodes prune old
        # proofs first.
        for entry, reply in zip(reversed(part), reversed(replies)):
            needs_proof = (
                reply.kind in _TAKEN if isinstance(reply, SmtError) else not reply.has("receipt")
            )
            if needs_proof and proof_failed:
                continue
            try:
                self.proven[entry.record.seq] = await self._outcome(entry, reply)
            except SmtError as error:
                if not is_retryable_or_unproven(error):
                    raise
                errors[entry.record.seq] = error
                proof_failed, is_stuck = proof_failed or needs_proof, is_stuck or not needs_proof
        return not is_stuck

    async def _outcome(self, entry: Entry, reply: Reply | SmtError) -> Payment | None:
        """Returns the final payment, or None if it is proven void. Raises if neither is proven."""
        if isinstance(reply, Reply):
            if reply.text("stage") != "void":
                # Verify the receipt in the reply, or fetch the receipt if the reply has none.
                return await self._evidence.receipt(entry, reply)
            reply = SmtError("void", "the endpoint says that the payment is void", from_node=True)
        # The seq is said to be taken. First look for our own receipt. Then request proof of what
        # has used the seq, which nodes look up by the id of our payment or of its rival.
        if reply.kind in _TAKEN:
            with contextlib.suppress(SmtError):
                return await self._evidence.receipt(entry)
            record = entry.record
            for known in filter(None, [record.id, unhex(reply.details.get("used_by", ""))]):
                with contextlib.suppress(SmtError):
                    # `consumer` returns the proven id of the payment that has used the seq, or None
                    # if a cut has skipped the seq.
                    if await self._evidence.consumer(record.seq, known.hex()) != record.id:
                        return None
                    # Our own payment has used the seq, so a later attempt will get its receipt.
                    break
        raise reply.with_traceback(None)
