"""The one exception that this library raises."""

import re

#: Control characters, and those that change the direction of writing.
_UNPRINTABLE = re.compile("[\x00-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069\ud800-\udfff]")


class SmtError(Exception):
    """A call has failed. Act on `kind`: the program's own word, or one of the node or of this client. The message is for people."""

    def __init__(
        self,
        kind: str,
        message: str,
        retryable: bool = False,
        details: dict[str, str] | None = None,
        stage: str | None = None,
        *,
        refused: bool = False,
        from_node: bool = False,
    ) -> None:
        super().__init__(kind, message)
        self.kind, self.message = kind, message
        #: The same call can succeed later.
        self.retryable = retryable
        self.details = details or {}
        #: The stage that a payment has reached.
        self.stage = stage
        #: A program has refused the call, so `kind` is the program's word, even if the node has that word too.
        self.refused = refused
        #: The error is an endpoint's word, not a finding of this client.
        self.from_node = from_node

    def __str__(self) -> str:
        """Escapes what could forge lines on a terminal: endpoints and programs choose these texts."""
        return _UNPRINTABLE.sub(
            lambda found: ascii(found[0])[1:-1], f"{self.message} ({self.kind})"
        )


def bad_reply(why: str) -> SmtError:
    """An endpoint has sent something that no honest node sends. Another one may do better."""
    return SmtError("bad_reply", f"the endpoint's reply is invalid: {why}", True)


def invalid(why: str) -> SmtError:
    """The caller has passed a wrong value. `why` must not repeat it, because it may be a secret in the wrong place."""
    return SmtError("invalid_value", why)
