"""Prometheus watches real nodes with the shipped rules. It raises no alert while they are healthy,
and each one when its fault is caused.

  scripts/test alerts

The rules are first checked with promtool. Prometheus then gets a copy in which a minute lasts two
seconds.
"""

import contextlib
import json
import os
import re
import shutil
import signal
import sys
import tempfile
import time
from pathlib import Path

from smt_client import Key
from smt_client.key import address_bytes, address_text

from . import launcher
from .archive import PREFIX, Net, check
from .launcher import HOST, ROOT, until

DEPLOY = ROOT / "node/deploy"
RULES = (DEPLOY / "alerts.yml").read_text()
SLOW_SYNC = "#include <unistd.h>\n#include <sys/syscall.h>\nint fdatasync(int fd) { usleep(150000); return syscall(SYS_fdatasync, fd); }\n"


class Watched(Net):
    """Three shards, and a follower that is the faucet."""

    def __init__(self, stack, replicas):
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.replicas = replicas
        faucet = re.search(r"smttest1\w+", launcher.smt("faucet", "--new", folder / "faucet.key"))[
            0
        ]
        super().__init__(
            folder,
            3,
            200,
            0,
            "--account",
            f"{address_text(address_bytes(faucet, 'smttest'), 'smtdev')}=1000000",
        )
        stack.callback(lambda: launcher.kill(*self.processes.values()))
        self.fired, self.port = set(), launcher.reserve_ports(1)[0]
        for seat in self.seats:
            self.start(seat)
        self.start_faucet(1000)
        self.wait_until_ready()
        (folder / "alerts.yml").write_text(
            re.sub(
                r"(?<=for: )(\d+)m|(?<=\[)(\d+)m",
                lambda found: f"{2 * int(found[1] or found[2])}s",
                RULES,
            )
        )
        targets = json.dumps([self.url(seat)[7:] for seat in self.processes])
        config = re.sub(
            r"(?<=targets: ).*",
            targets,
            re.sub(r"\d+s", "1s", (DEPLOY / "prometheus.yml").read_text()),
        )
        (folder / "prometheus.yml").write_text(config)
        words = [
            "prometheus",
            "--config.file=prometheus.yml",
            "--storage.tsdb.path=tsdb",
            f"--web.listen-address={HOST}:{self.port}",
        ]
        stack.enter_context(launcher.Process(*words, log=folder / "prometheus.log", cwd=folder))

    def start(self, seat, *flags, **variables):
        usual, self.env = self.env, self.env | variables
        super().start(seat, "--retain-epochs", 64, *flags)
        self.env = usual

    def start_faucet(self, daily, *flags):
        self.start("follower", "--faucet-key", "faucet.key", "--faucet-daily", daily, *flags)

    def restart(self, seat, *flags, **variables):
        self.stop(seat)
        self.start(seat, *flags, **variables)

    def query(self, expression):
        status, text = launcher.request(
            f"http://{HOST}:{self.port}", f"/api/v1/query?query={expression}"
        )
        return (
            [row["metric"] for row in json.loads(text)["data"]["result"]] if status == 200 else []
        )

    def firing(self):
        return {
            (alert["alertname"], alert["instance"])
            for alert in self.query("ALERTS{alertstate='firing'}")
        }

    def expect(self, fault, **seats):
        """Waits until each of these alerts fires for its seat."""
        wanted = {(name, self.url(seat)[7:]) for name, seat in seats.items()}
        until(f"{fault}: {wanted}", lambda: wanted <= self.firing(), pause=0.5)
        self.fired |= set(seats)
        check(True, f"{fault} raises {', '.join(seats)}")

    def expect_healthy(self, seconds):
        count = len(self.processes)
        until("Prometheus sees all nodes", lambda: len(self.query("smt_build_info")) == count)
        for _ in range(seconds):
            time.sleep(1)
            if firing := self.firing():
                check(False, f"a healthy network raises {firing}")
        check(True, "a healthy network raises no alert")

    def expect_quiet(self):
        until("all alerts end", lambda: not self.query("ALERTS"), pause=0.5)

    def library(self, source):
        launcher.run(
            "cc", "-shared", "-fPIC", "-o", library := self.folder / f"{source.stem}.so", source
        )
        return str(library)


def check_files():
    launcher.run("promtool", "check", "config", DEPLOY / "prometheus.yml")
    launcher.run("promtool", "test", "rules", ROOT / "node/tests/system/alerts.test.yml")
    check(True, "promtool accepts the rules, and its tests of them pass")


def cause_fork(net):
    """Seat 2-0 makes cuts with 2-1, goes back to an old copy of its store, and makes other cuts
    with 2-2. Then 2-1 meets 2-2."""

    def make_cuts(partner, beyond=0):
        net.start("2-0")
        net.start(partner)
        launcher.wait_until_ready(net.url("2-0"), net.url(partner))
        goal = max(beyond, net.metric(partner, "smt_epoch")) + 5
        until(f"{partner} reaches epoch {goal}", lambda: net.metric(partner, "smt_epoch") >= goal)
        net.stop("2-0")
        reached = net.metric(partner, "smt_epoch")
        net.stop(partner)
        return reached

    # The other shards stop too, because their gossip could pass the headers of the first history to
    # the second, which would then end early.
    net.stop()
    shutil.copytree(net.folder / "2-0", net.folder / "backup")
    reached = make_cuts("2-1")
    shutil.rmtree(net.folder / "2-0")
    (net.folder / "backup").rename(net.folder / "2-0")
    # The second history is longer, so 2-1 fetches a cut that does not extend its own. It answers
    # with its newest header, in which 2-2 finds the conflicting signature of 2-0.
    make_cuts("2-2", beyond=reached)
    net.start("2-1")
    net.start("2-2")


def cause_faults(net):
    net.expect_healthy(45)

    # These faults do not affect each other.
    (net.folder / "slow_sync.c").write_text(SLOW_SYNC)
    net.restart("0-0", LD_PRELOAD=net.library(net.folder / "slow_sync.c"))
    net.restart(
        "1-0",
        LD_PRELOAD=net.library(ROOT / "node/tests/all/support/wrongclock.c"),
        WRONGCLOCK_S="60",
    )
    net.restart("2-0", "--disk-reserve-mib", (shutil.disk_usage(net.folder).free >> 20) - 1000)
    net.stop("follower")
    shutil.rmtree(net.folder / "follower")
    until(
        "the replicas have pruned",
        lambda: min(net.metric(seat, "smt_first_epoch") for seat in net.seats) > 0,
    )
    net.start_faucet(2_000_000, "--archive", "archive")
    net.smt("seat", "approve", "--fuel-per-second", 50_000_000, "--state", "2-1", "--confirm")
    net.expect("a slow disk", SmtDiskSlow="0-0")
    net.expect("a wrong clock", SmtClockWrong="1-0", SmtNodeNotReady="1-0")
    net.expect("a disk that is nearly full", SmtDiskLow="2-0")
    net.expect("a faucet with too little money", SmtFaucetLow="follower")
    net.expect("an archive that nobody can fill", SmtArchiveGap="follower")
    net.expect("an approval", SmtChangeApproved="2-2")
    net.smt("seat", "withdraw", "--budgets", "--state", "2-1")
    for seat in ("0-0", "1-0", "2-0"):
        net.restart(seat)
    net.stop("follower")
    net.start_faucet(1000)
    net.expect_quiet()
    check(True, "the alerts end with their faults")

    def lose_disk(seat):
        net.stop(seat)
        shutil.rmtree(net.folder / seat / "store")
        net.smt("init", "--first-start", "--state", seat)
        net.start(seat)

    lose_disk("0-1")
    net.expect(
        "a lost disk whose node is still connected", SmtSeatSilent="0-0", SmtReplicaStopped="0-1"
    )
    check(not any(name == "SmtNoQuorum" for name, _ in net.firing()), "the shard keeps its quorum")
    net.stop("0-2")
    net.expect("a second loss", SmtNodeDown="0-2", SmtNoQuorum="0-0", SmtShardSilent="1-0")

    cause_fork(net)
    net.expect("a store that was restored from a backup", SmtFork="2-2")
    return net.fired


def cause_fraud(net):
    """Somebody who has the keys of shard 1 pays a thief in shard 0 with money that does not exist."""
    addresses = (Key.make().address(PREFIX) for _ in range(1000))
    thief = next(address for address in addresses if net.shard_of(address) == "0")
    payer = next(address for address in addresses if net.shard_of(address) == "1")
    victims = [seat for seat in net.seats if seat.startswith("0-")]
    peers = [f"/ip4/{HOST}/tcp/{net.ports[seat][1]}/p2p/{net.peers[seat]}" for seat in victims]

    def forge(epoch, metric, least):
        def has_worked():
            forger = os.environ["SMT_TEST_FORGER"]
            launcher.run(forger, net.folder / "net", 1, epoch, payer, thief, 32_000, *peers)
            return net.metric("0-0", metric) >= least

        until(f"a forged header changes {metric}", has_worked)

    net.restart("2-0", "--archive", "archive")
    net.expect_healthy(10)
    (net.folder / "archive").rename(net.folder / "moved")
    (net.folder / "archive").touch()
    net.stop("1-3")
    forge(1_000_000, 'smt_payments_total{stage="credited"}', 1)
    credited = time.monotonic()
    account = launcher.call(net.url("0-0"), "smt_getAccount", {"address": thief})
    check(account["balance"] == "32000", "a header signed with development keys forges a credit")
    net.expect("a forged credit", SmtChannelUnmatched="1-0")
    print(f"the alert has come after {time.monotonic() - credited:.0f} s")
    reasons = launcher.call(net.url("1-0"), "smt_nodeInfo")["readiness_reasons"]
    check(any("shard 0 is unmatched" in reason for reason in reasons), "`status` shows the channel")
    check("a channel is unmatched" in (net.folder / "1-0.log").read_text(), "the log shows it")
    net.expect("a header that declares it", SmtFalseSum="0-0")
    net.expect("a partner that is down", SmtPartnerSilent="0-3")
    net.expect("an archive that cannot be written", SmtArchiveBehind="2-0")
    forge(1_000_000, "smt_other_shard_forked", 1)
    net.expect("a second header for one epoch", SmtOtherShardForked="0-0")

    net.stop("1-2")
    net.expect(
        "an unmatched channel without cuts", SmtChannelInDoubt="1-0", SmtChannelStaysUnmatched="1-0"
    )
    net.processes["2-3"].send_signal(signal.SIGSTOP)
    paused = net.metric("2-1", "smt_epoch")
    net.restart("2-0")
    until("the others have pruned", lambda: net.metric("2-1", "smt_first_epoch") > paused + 20)
    net.processes["2-3"].send_signal(signal.SIGCONT)
    net.expect("a replica that is starved of cuts", SmtCutsSkipped="2-3")

    clock, seats = net.library(ROOT / "node/tests/all/support/wrongclock.c"), net.seats[-4:]
    for variables in ({"LD_PRELOAD": clock, "WRONGCLOCK_S": "3600"}, {}):
        net.stop(*seats)
        for seat in seats:
            net.start(seat, **variables)
        launcher.wait_until_ready(*map(net.url, seats))
    net.expect("cuts that were stamped an hour ahead", SmtTimeAhead="2-1")
    return net.fired


def main():
    launcher.exit_on_signals()
    check_files()
    unfired = set(re.findall(r"alert: (\w+)", RULES))
    for cause, replicas in ((cause_fraud, 4), (cause_faults, 3)):
        with contextlib.ExitStack() as stack:
            unfired -= cause(Watched(stack, replicas))
    # Only a bug makes replicas compute different states. Proofs and new seats take long, so Rust's
    # tests check those two metrics. alerts.test.yml covers the rules of all three.
    others = {"SmtHeadersMissing", "SmtProofOverdue", "SmtSeatLost"}
    check(unfired == others, "all other alerts have fired")
    print("test alerts ... ok")


if __name__ == "__main__":
    sys.exit(main())
