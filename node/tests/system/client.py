"""JSON-RPC calls to a node, for the scripts beside this."""

import json
import urllib.request


def reply(place, method, timeout=5, **params):
    """The text that the node at 'host:port' answers; OSError if there is none."""
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode()
    request = urllib.request.Request(f"http://{place}/", body, {"Content-Type": "application/json"})
    return urllib.request.urlopen(request, timeout=timeout).read().decode()


def call(place, method, timeout=5, **params):
    """The same, read: with a 'result' or an 'error'."""
    return json.loads(reply(place, method, timeout, **params))
