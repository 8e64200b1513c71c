"""Searches an account's earlier seqs for the payments of idempotency keys, which another device may have made.

The key determines the payment's nonce. The search walks back from the seq that would be signed, and passes a seq only if the journal has
paid it, or with a verified receipt or seq proof. It ends at seq 0, or at a payment that is older than the period.

Age is counted in epochs, because the device's clock may be wrong and a gateway can backdate its batch. A receipt names the last epoch that
can have its payment, and with it all earlier seqs. A signed header names an epoch that has passed. A lie can only raise the first and lower
the second, which makes the search longer.
"""

import contextlib
import json
from collections.abc import Iterable
from typing import NamedTuple

from .codec import Reader
from .endpoints import Endpoints, Wait, is_unproven
from .error import SmtError, bad_reply
from .evidence import Evidence
from .journal import Store
from .key import digest
from .network import Network
from .payment import Payment, Record

#: How far back a wallet searches, unless it is told otherwise.
IDEMPOTENCY_PERIOD_SECONDS = 24 * 3600
#: Most spans that a search passes, and that a journal keeps. Each payment of another device is one.
_SPANS_MAX = 10_000
#: Most receipts in a reply.
_PAGE_MAX = 64
#: Looking at fewer payments of the journal again is cheaper than storing that they were searched.
_OWN_WORTH_STORING = 16
#: How often endpoints have to answer `pruned` before the search fails.
_PRUNED_TRIES = 6
#: Stands for an unknown epoch.
_NEVER = 2**64


class _Span(NamedTuple):
    """The seqs from `first` to before `end`: one payment of another device, or any number that are void or paid by this journal."""

    first: int
    end: int
    #: All seqs before the span were settled by this epoch.
    epoch: int
    #: The nonce of the other device's payment.
    nonce: int | None = None


def nonce_of(payer: bytes, key: str) -> int:
    """The nonce of the payment with an idempotency key. `payer` is a public key."""
    return int.from_bytes(
        digest("smt 2026-12-30 idempotency key", payer, key.encode())[:8], "little"
    )


class Search:
    """One search, for any number of nonces. Its caller is `within` the wait that it passes."""

    def __init__(
        self,
        endpoints: Endpoints,
        network: Network,
        store: Store,
        evidence: Evidence,
        payer: bytes,
        ancestors: list[Store],
    ) -> None:
        self._ancestors = ancestors
        self._endpoints, self._network, self._store, self._evidence, self._payer = (
            endpoints,
            network,
            store,
            evidence,
            payer,
        )
        #: An epoch that has passed.
        self._epoch = 0
        #: What is proven, in descending order.
        self._spans: list[_Span] = []
        self._is_worth_storing = False
        #: All seqs from here on are passed.
        self._reached = 0
        self._pruned = 0
        #: The nonces that are not found yet.
        self._wanted: set[int] = set()
        #: The payments with such nonces that were fetched, by seq. They count once the search reaches them.
        self._fetched: dict[int, Payment] = {}
        self._found: dict[int, Payment] = {}

    async def find(
        self, next_seq: int, nonces: Iterable[int], period: float, wait: Wait
    ) -> dict[int, Payment]:
        """The payments below `next_seq` that have one of these nonces, by nonce. The others are proven to be unused within the period."""
        self._wanted = set(nonces)
        stored = await self._store.searched(self._payer)
        # A damaged record only costs a longer search.
        with contextlib.suppress(TypeError, ValueError):
            epoch, spans = json.loads(stored or "")
            self._epoch, self._spans = epoch, [_Span(*span) for span in spans]
        wait.explain = self._failed
        try:
            await self._endpoints.repeat(
                lambda: self._walk(next_seq, self._epochs_in(period)), wait, self._may_pass
            )
        except SmtError as error:
            raise (
                error
                if error.kind in ("closed", "store") and not error.from_node
                else self._failed(error)
            ) from None
        finally:
            if self._is_worth_storing:
                await self._keep(self._epochs_in(max(period, IDEMPOTENCY_PERIOD_SECONDS)))
        wait.explain = None
        return self._found

    def _epochs_in(self, period: float) -> float:
        """The most epochs that can pass in a period.

        Unequal clocks allow two for each epoch's length, which is a second at most while a shard's time is ahead. Early cuts add one in
        two seconds, after a few in a row.
        """
        return 2500 * period / min(self._network.epoch_ms, 1000) + 8

    async def _walk(self, next_seq: int, epochs: float) -> None:
        """Makes one attempt."""
        self._reached, settled_by, passed, has_epoch, at = next_seq, _NEVER, 0, False, 0
        while self._wanted and self._reached > 0 and settled_by + epochs > self._epoch:
            span = self._spans[at] if at < len(self._spans) else _Span(0, 0, _NEVER)
            if span.first >= self._reached:
                at += 1
            elif span.end >= self._reached and span.nonce in self._wanted:
                if span.first not in self._fetched:
                    await self._fetch(min(_PAGE_MAX, len(self._wanted), self._reached))
                if span.first not in self._fetched:
                    raise bad_reply("it has no receipt")
                self._wanted.remove(span.nonce)
                self._found[span.nonce] = self._fetched.pop(span.first)
            elif span.end >= self._reached:
                if passed >= _SPANS_MAX:
                    raise SmtError(
                        "unsearched", f"other devices have made over {_SPANS_MAX} payments since"
                    )
                self._reached, settled_by, passed = span.first, span.epoch, passed + 1
            elif own := await self._own(span.end):
                self._spans.insert(at, own)
            elif not has_epoch:
                # With a newer epoch, the last span may turn out to be old enough.
                self._epoch = max(self._epoch, await self._evidence.epoch())
                has_epoch = self._is_worth_storing = True
            else:
                self._spans[at:at] = await self._fetch_or_end(
                    min(_PAGE_MAX, self._reached - span.end)
                )

    async def _fetch_or_end(self, limit: int) -> list[_Span]:
        """No node has the payments from before a restart, so the search ends at the newest one that this device has signed."""
        try:
            return await self._fetch(limit)
        except SmtError as error:
            if error.kind == "pruned" and any(
                [await old.has(self._payer, self._reached - 1) for old in self._ancestors]
            ):
                return [_Span(0, self._reached, 0)]
            raise

    async def _own(self, floor: int) -> _Span | None:
        """The span of the journal's own payments that come next, down to `floor`. The journal knows their keys."""
        end = first = self._reached
        receipt = b""
        while first > floor and (
            paid := await self._store.paid_before(self._payer, first, min(_PAGE_MAX, first - floor))
        ):
            first, receipt = first - len(paid), paid[-1]
        if first == end:
            return None
        self._is_worth_storing |= end - first >= _OWN_WORTH_STORING
        return _Span(first, end, self._network.verify_receipt(receipt).epoch)

    async def _fetch(self, limit: int) -> list[_Span]:
        """The spans of the seqs that come next: at least one, and at most `limit`."""
        found = await self._evidence.receipts(self._reached, limit)
        spans = [
            _Span(paid.seq, paid.seq + 1, paid.epoch, Record.read(Reader(paid.signed)).nonce)
            for paid in found
        ]
        self._fetched |= {
            paid.seq: paid for paid, span in zip(found, spans) if span.nonce in self._wanted
        }
        return spans or [_Span(self._reached - 1, self._reached, _NEVER)]

    async def _keep(self, epochs: float) -> None:
        """Stores the spans that a search of so many epochs reaches. Neighbours without a nonce are joined."""
        spans: list[_Span] = []
        for span in self._spans:
            if (
                spans
                and spans[-1].first == span.end
                and spans[-1].nonce is None
                and span.nonce is None
            ):
                above = spans.pop()
                span = _Span(span.first, above.end, min(span.epoch, above.epoch))
            spans.append(span)
            if span.epoch + epochs <= self._epoch or len(spans) >= _SPANS_MAX:
                break
        await self._store.keep_searched(self._payer, json.dumps([self._epoch, spans]))

    def _may_pass(self, error: SmtError) -> bool:
        self._pruned += error.kind == "pruned"
        return is_unproven(error) and self._pruned < _PRUNED_TRIES

    def _failed(self, cause: SmtError) -> SmtError:
        seq = self._reached - 1
        message = (
            "nothing was signed, because another device may have paid with this idempotency key: the search of the account's payments "
            f"stopped at seq {seq} ({cause.message}). Try again, or use a node with a longer history. If you know that the key is unused, "
            "shorten `idempotency_period`; 0 turns the search off"
        )
        return SmtError("outcome_unknown", message, True, {"unsearched_seq": str(seq)})
