"""Searches an account's past payments for idempotency keys that another device has used.

A wallet's journal knows only the keys that were used with that journal. So before `sender.py` signs
a payment with a new key, it runs this search to avoid paying twice.

An idempotency key determines its payment's nonce, so the search looks for nonces. It walks back
from the seq that would be signed next. It *passes* a seq only when it is certain how that seq was
used: either the journal has paid it, or a verified receipt shows the payment, or a proof shows that
the seq is void. The findings are cached in the journal as *spans* of consecutive seqs.

The search ends at seq 0, or at a payment that is older than the *period*, the time for which the
user wants keys to be remembered.

Age is counted in epochs, because the device's clock may be wrong and a gateway can backdate its
batch. A receipt gives an upper bound on the epoch of its payment, and so of all earlier seqs. A
signed header gives a lower bound on the current epoch. So a lying endpoint can only make a payment
look younger than it is, which merely makes the search longer.
"""

import contextlib
import json
from collections.abc import Iterable
from typing import NamedTuple

from .codec import Reader
from .endpoints import Endpoints, Deadline, is_retryable_or_unproven
from .error import SmtError, bad_reply
from .evidence import Evidence
from .journal import Store
from .key import digest
from .network import Network
from .payment import Payment, Record

#: The default period.
IDEMPOTENCY_PERIOD_SECONDS = 24 * 3600
#: The maximum number of spans that a search passes, and that a journal keeps. Each payment of
#: another device is one span.
_SPANS_MAX = 10_000
#: The maximum number of receipts that are fetched at once.
_PAGE_MAX = 64
#: A span of the journal's own payments justifies writing the cache only if it has at least this
#: many. Rereading fewer payments is cheaper than the write.
_OWN_WORTH_STORING = 16
#: The search fails once endpoints have answered `pruned` this many times.
_PRUNED_TRIES = 6
#: Stands for an unknown epoch. It exceeds every real epoch, so it never ends a search.
_NEVER = 2**64


class _Span(NamedTuple):
    """The seqs from `first` to `end - 1`, whose use is proven.

    A span is either one payment of another device, or any number of seqs that are void or were paid
    by this journal.
    """

    first: int
    end: int
    #: An epoch by which all seqs below `first` had been used.
    epoch: int
    #: The payment's nonce, if the span is a payment of another device.
    nonce: int | None = None


def nonce_of(payer: bytes, key: str) -> int:
    """Returns the nonce of the payment with the idempotency key `key`. `payer` is a public key."""
    return int.from_bytes(
        digest("smt 2026-12-30 idempotency key", payer, key.encode())[:8], "little"
    )


class Search:
    """One search, for any number of nonces.

    `store` is the journal, and `evidence` fetches and verifies proofs. If the network was restarted
    with a new genesis, `ancestors` has this device's journals for the earlier networks.
    """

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
        #: A proven lower bound on the shard's current epoch.
        self._epoch = 0
        #: The known spans, highest seqs first. There can be gaps between them.
        self._spans: list[_Span] = []
        self._is_worth_storing = False
        #: The search's position: it has passed this seq and all higher ones.
        self._reached = 0
        #: The number of `pruned` errors so far.
        self._pruned = 0
        #: The nonces that are not found yet.
        self._wanted: set[int] = set()
        #: Fetched payments with a wanted nonce, by seq. Each moves to `_found`, which is keyed by
        #: nonce, when the search reaches its seq.
        self._fetched: dict[int, Payment] = {}
        self._found: dict[int, Payment] = {}

    async def find(
        self, next_seq: int, nonces: Iterable[int], period: float, deadline: Deadline
    ) -> dict[int, Payment]:
        """Returns the payments below `next_seq` that have one of `nonces`, by nonce.

        No other device has used the remaining nonces in the last `period` seconds. If that cannot
        be proven, it raises `outcome_unknown`. The caller must enforce the deadline with
        `Endpoints.within`.
        """
        self._wanted = set(nonces)
        stored = await self._store.searched(self._payer)
        # Ignore a missing or damaged cache, which only makes the search longer.
        with contextlib.suppress(TypeError, ValueError):
            epoch, spans = json.loads(stored or "")
            self._epoch, self._spans = epoch, [_Span(*span) for span in spans]
        # If the deadline passes, `explain` rewrites the timeout error. `repeat` retries the walk,
        # with backoff and failover, as long as `_should_retry` allows.
        deadline.explain = self._search_error
        try:
            await self._endpoints.repeat(
                lambda: self._walk(next_seq, self._epochs_in(period)), deadline, self._should_retry
            )
        except SmtError as error:
            # A closed connection and a failure of our own journal are raised unchanged.
            raise (
                error
                if error.kind in ("closed", "store") and not error.from_node
                else self._search_error(error)
            ) from None
        finally:
            if self._is_worth_storing:
                await self._save_spans(self._epochs_in(max(period, IDEMPOTENCY_PERIOD_SECONDS)))
        deadline.explain = None
        return self._found

    def _epochs_in(self, period: float) -> float:
        """Returns an upper bound on the number of epochs that can pass in `period` seconds.

        It allows 2.5 epochs per epoch length, plus 8, because epochs can be shorter than
        configured:

        - If the replicas' clocks differ, two epochs can pass per epoch length.
        - While a shard's time is ahead of the real time, the epoch length is at most a second.
        - A shard can cut early. That adds a few epochs at once, and then one every two seconds.
        """
        return 2500 * period / min(self._network.epoch_ms, 1000) + 8

    async def _walk(self, next_seq: int, epochs: float) -> None:
        """Makes one attempt at the search, from `next_seq` back over `epochs` epochs.

        Each iteration looks at the seq just below `_reached`. If a known span covers that seq, we
        collect its payment if it is wanted, and pass the span. Otherwise we fill the gap, from the
        journal if possible, or else from the endpoint. The spans are kept for the next attempt.
        """
        # All seqs below `_reached` were used by the epoch `settled_by`. `at` indexes `_spans`.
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
            elif own := await self._own_span(span.end):
                self._spans.insert(at, own)
            elif not has_epoch:
                # Before fetching receipts, update the current epoch once. The last span that we
                # passed may then turn out to be old enough to end the search.
                self._epoch = max(self._epoch, await self._evidence.epoch())
                has_epoch = self._is_worth_storing = True
            else:
                self._spans[at:at] = await self._fetch_or_end(
                    min(_PAGE_MAX, self._reached - span.end)
                )

    async def _fetch_or_end(self, limit: int) -> list[_Span]:
        """Fetches spans like `_fetch`, but ends the search at a restart of the network.

        No node has the payments from before a restart. So if the next seq is pruned, and this
        device has its receipt from an earlier network, this returns one span for all remaining
        seqs. A payment that was only signed does not count, because another device may have used
        its seq after the restart.
        """
        try:
            return await self._fetch(limit)
        except SmtError as error:
            if error.kind == "pruned" and any(
                [await old.paid_before(self._payer, self._reached, 1) for old in self._ancestors]
            ):
                return [_Span(0, self._reached, 0)]
            raise

    async def _own_span(self, floor: int) -> _Span | None:
        """Returns the span of the journal's own paid seqs just below `_reached`, if there are any.

        The span goes no lower than `floor`. Its nonces need no check, because the wallet has
        already looked up the idempotency keys in the journal.
        """
        end = first = self._reached
        receipt = b""
        # `paid_before` returns the journal's receipts of consecutive seqs below `first`, in
        # descending order. So `receipt` ends up as that of the span's lowest seq.
        while first > floor and (
            paid := await self._store.paid_before(self._payer, first, min(_PAGE_MAX, first - floor))
        ):
            first, receipt = first - len(paid), paid[-1]
        if first == end:
            return None
        self._is_worth_storing |= end - first >= _OWN_WORTH_STORING
        return _Span(first, end, self._network.verify_receipt(receipt).epoch)

    async def _fetch(self, limit: int) -> list[_Span]:
        """Fetches and verifies 1 to `limit` seqs just below `_reached`, and returns their spans.

        Payments with a wanted nonce are added to `_fetched`.
        """
        found = await self._evidence.receipts(self._reached, limit)
        spans = [
            _Span(paid.seq, paid.seq + 1, paid.epoch, Record.read(Reader(paid.signed)).nonce)
            for paid in found
        ]
        self._fetched |= {
            paid.seq: paid for paid, span in zip(found, spans) if span.nonce in self._wanted
        }
        # An empty list of receipts means that the next seq is proven void.
        return spans or [_Span(self._reached - 1, self._reached, _NEVER)]

    async def _save_spans(self, epochs: float) -> None:
        """Caches the spans of the last `epochs` epochs in the journal.

        Adjacent spans without a nonce are merged.
        """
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

    def _should_retry(self, error: SmtError) -> bool:
        """Counts `pruned` errors, and returns whether to make another attempt after `error`."""
        self._pruned += error.kind == "pruned"
        return is_retryable_or_unproven(error) and self._pruned < _PRUNED_TRIES

    def _search_error(self, cause: SmtError) -> SmtError:
        """Returns the error that tells the user where the search has stopped, and what to do."""
        seq = self._reached - 1
        if cause.kind == "unsearched":
            why = cause.message
        elif cause.kind != "pruned":
            why = f"{cause.message}; try again, or use another node"
        elif self._network.ancestors and cause.details.get("first_epoch") == "0":
            # A node that has pruned nothing lacks only the payments from before a restart.
            why = (
                "the node reports it as older than the network's restart, and only the old "
                "network's archive has such payments"
            )
        else:
            why = f"{cause.message}; use a node with a longer history"
        message = (
            "nothing was signed, because another device may have paid with this idempotency key: "
            f"the search of the account's payments stopped at seq {seq} ({why}). "
            "If you know that the key is unused, set `idempotency_period` to 0, "
            "which turns the search off"
        )
        return SmtError("outcome_unknown", message, True, {"unsearched_seq": str(seq)})
