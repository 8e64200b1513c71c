"""Waits for all that a call has caused: its payments and messages, and whatever those send."""

import asyncio

from .endpoints import Deadline, Endpoints
from .error import SmtError
from .key import Signer
from .reply import Reply

_PAUSE_SECONDS = 0.4


async def until_complete(
    endpoints: Endpoints, signer: Signer | None, deadline: Deadline, **query: str
) -> None:
    """Polls `smt_getTrace` until all that the call in `query` has sent has an outcome.

    It raises only `message_refused` or `messages_pending`, because the call itself has succeeded,
    and another kind of error could make the user call again.
    """
    details = {**query, "signed": True}

    def pending(why: str) -> SmtError:
        text = f"the call has run, but not all its messages have an outcome: {why}"
        return SmtError("messages_pending", text, details=details)

    try:
        async with endpoints.within(deadline):
            while (trace := await _ask(endpoints, signer, deadline, query))[0] == "pending":
                await asyncio.sleep(_PAUSE_SECONDS)
    except SmtError as error:
        raise pending(error.message) from error
    progress, refusal = trace
    if refusal:
        kind, why = refusal
        text = f"the call has run, but a message was refused with {kind}: {why}"
        raise SmtError("message_refused", text, details={**details, "refusal": kind}, final=True)
    if progress != "complete":
        raise pending("they are too many")


async def _ask(
    endpoints: Endpoints, signer: Signer | None, deadline: Deadline, query: dict[str, str]
) -> tuple[str, list[str]]:
    """Returns a trace's progress, and the kind and the text of its refusal if it has one."""

    def read(trace: Reply) -> tuple[str, list[str]]:
        names = ("kind", "text") if trace.has("refusal") else ()
        return trace.text("progress"), [trace.part("refusal").text(name) for name in names]

    try:
        return await endpoints.insist(read, deadline, "smt_getTrace", signer, **query)
    except SmtError as error:
        # Another replica may have reported the call before this one has run it.
        if error.kind == "unknown_operation":
            return "pending", []
        raise
