"""The book's pages for operators, whose commands the tests run as they stand there."""

import re

from .launcher import ROOT

FOUNDING, RESTART = (
    (ROOT / f"docs/operate/{page}.md").read_text() for page in ("found-a-testnet", "restart")
)


def resized(page, shards, replicas):
    """Returns a page for a network of another size."""
    page = page if replicas == 4 else page.replace(', "joe.operator"', "")
    page = re.sub(r"(--replicas|replicas =) 4", rf"\1 {replicas}", page)
    page = page.replace("n in 1 2 3;", "n in $(seq 3);")
    return re.sub(r"(--seats|shards =|seq) \d+", rf"\1 {shards}", page)


def command(page, start):
    """Returns the first command of a page that begins so, without what precedes it on its line."""
    return re.search(rf"^\w+\$ .*?({re.escape(start)}.*)", page, re.M)[1]
