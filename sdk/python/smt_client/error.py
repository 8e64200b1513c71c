"""`SmtError`, the exception by which this library reports all its failures."""

import re
from typing import Any

#: Control characters, and those that change the direction of writing.
_UNPRINTABLE = re.compile("[\x00-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069\ud800-\udfff]")


class SmtError(Exception):
    """A failure of this library, of a node, or of an object's program.

    In code, branch on `kind`, a short identifier such as `timeout`. `message` is for people.
    """

    def __init__(
        self,
        kind: str,
        message: str,
        retryable: bool = False,
        details: dict[str, Any] | None = None,
        stage: str | None = None,
        *,
        final: bool = False,
        refused: bool = False,
        from_node: bool = False,
    ) -> None:
        super().__init__(kind, message)
        self.kind, self.message = kind, message
        #: Whether the same call can succeed later.
        self.retryable = retryable
        #: Whether it is proven that this payment or call can never happen. Any other error settles
        #: nothing, so keep the id, and repeat or cancel it.
        self.final = final
        #: For a payment or a call with an id, this has `request_id`, and in `signed` whether an
        #: attempt was signed before the error.
        self.details = details or {}
        #: For an error about a payment, how far the payment has got, such as `final` or `void`.
        self.stage = stage
        #: Whether an object's program has refused the call. If so, the program has chosen `kind`,
        #: even if a node's error has the same name.
        self.refused = refused
        #: Whether an endpoint has reported the error, without proof. False if this client has
        #: detected it.
        self.from_node = from_node

    def __str__(self) -> str:
        """Returns the message and the kind, with control characters escaped.

        Endpoints and programs choose these texts, and could otherwise forge lines on a terminal.
        """
        return _UNPRINTABLE.sub(
            lambda found: ascii(found[0])[1:-1], f"{self.message} ({self.kind})"
        )


def bad_reply(why: str) -> SmtError:
    """Returns the error for a reply that no honest node sends.

    It is retryable, because another endpoint may answer correctly.
    """
    return SmtError("bad_reply", f"the endpoint's reply is invalid: {why}", True)


def invalid(why: str) -> SmtError:
    """Returns the error for an invalid argument.

    `why` must not quote the value, which could be a secret that was passed by mistake.
    """
    return SmtError("invalid_value", why)
