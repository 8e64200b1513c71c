"""The client libraries. Each verifies a receipt and pays under a request id, with its own key."""

import json

from smt_client import Connection, Key, SmtError, Wallet

from ..launcher import Failed, program
from .home import HERE


def use(home, facts, language, id):
    """Returns the ids of the payment in the stored receipt, and of the client's own payment."""
    job = {
        "endpoints": [home.url("0-0").replace("http", "ws")],
        "genesis": facts["genesis"],
        "secret": (home / f"{language}.key").read_text(),
        "receipt": (home / "receipt").read_bytes().hex(),
        "payee": facts["bob"],
        "id": id,
    }
    return LANGUAGES[language](home, job)


def python(_home, job):
    try:
        with Connection(job["endpoints"], genesis=job["genesis"]) as connection:
            wallet = Wallet(connection, Key(job["secret"]))
            return [
                connection.verify_receipt(job["receipt"]).id,
                wallet.pay(job["payee"], 7, id=job["id"]).id,
            ]
    except SmtError as error:
        raise Failed(error) from error


def typescript(home, job):
    return home.execute(["node", HERE / "client.mjs", json.dumps(job)]).split()


def rust(home, job):
    """Through the runner of the common cases, whose verbs are in sdk/cases/README.md."""
    steps = [
        ["connect", job | {"signer": "key", "object": job["payee"]}],
        ["verify receipt", job["receipt"]],
        ["pay", job["payee"], 7, "", "final", job["id"]],
    ]
    printed = home.execute([program().parent / "examples/cases"], "\n".join(map(json.dumps, steps)))
    outcomes = [json.loads(line) for line in printed.splitlines()]
    if any("fails" in outcome for outcome in outcomes):
        raise Failed(printed)
    return [outcome["gives"]["id"] for outcome in outcomes[1:]]


LANGUAGES = {"python": python, "typescript": typescript, "rust": rust}
