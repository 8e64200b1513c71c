class SmtError(Exception):
    """A call has failed. Act on `kind`: the program's own word, or one of the node or of this client. The message is for people."""

    def __init__(self, kind: str, message: str, retryable=False, details=None, stage=None):
        super().__init__(kind, message)
        self.kind, self.message = kind, message
        #: The same call can succeed later.
        self.retryable = retryable
        self.details = details or {}
        #: The stage that a payment has reached.
        self.stage = stage

    def __str__(self):
        return f"{self.message} ({self.kind})"


def node_error(error: dict) -> SmtError:
    data = error.get("data", {})
    details = data.get("details", {})
    kind = details.get("refusal", data.get("kind", "internal"))
    return SmtError(kind, error["message"], data.get("retryable", False), details, data.get("stage"))
