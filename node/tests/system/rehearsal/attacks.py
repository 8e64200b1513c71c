"""Runs the attacks of smt-bench, one after another."""

import json
import shutil
import time

from ..launcher import LONG_SECONDS
from . import plan
from .load import endpoints
from .testnet import spawn
from .waits import Phase


def attack(net, chat, phases):
    """Adds a phase for each attack, and yields their verdicts. `chat` is the address of the chat
    that honest people use."""
    phases.append(Phase(time.monotonic(), "the attackers buy storage and publish their programs"))
    printed = net.attackers.run(
        f"{net.bench} attack --endpoints {endpoints(net)} --follower {net.follower.endpoint}"
        f" --chat {chat} --first-account {plan.PAYERS} --duration {plan.ATTACK_SECONDS}"
    )
    assaults = [json.loads(line) for line in printed.splitlines()]
    for each in assaults:
        began = each["began_s"] - time.time() + time.monotonic()
        remark = "{rounds} rounds, {failed_rounds} failed, {budget_share:.0%} of the budget"
        phases.append(Phase(began, f"attack: {each['name']}", remark.format(**each)))
    idle = [each["name"] for each in assaults if 2 * each["failed_rounds"] >= each["rounds"]]
    yield (
        "each attack has completed most of its rounds",
        bool(assaults) and not idle,
        ", ".join(idle) or f"{len(assaults)} attacks",
    )
    share = max(each["budget_share"] for each in assaults)
    yield "some attack has used most of the shard's budget", share > 0.5, f"{share:.0%}"
    yield _flood(net, phases)


def _flood(net, phases):
    shutil.copytree(net.operators[0].home / "net", net.attackers.home / "net")
    began, peer = time.monotonic(), spawn(net.attackers, "flood", f"{net.bench} flood net")
    time.sleep(plan.ATTACK_SECONDS)
    peer.terminate()
    peer.wait(LONG_SECONDS)
    frames = json.loads(peer.log.read_text().splitlines()[-1])["frames"]
    phases.append(Phase(began, "attack: a hostile peer", f"{frames:,} frames"))
    return "the hostile peer has reached the replicas", frames > 0, f"{frames:,} frames"
