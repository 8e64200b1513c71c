"""Prometheus watches real nodes with the shipped rules. It raises no alert while they are healthy,
and each one when its fault is caused.

  scripts/test alerts

The rules are first checked with promtool. Prometheus then gets a copy in which a minute lasts two
seconds.
"""

import json
import os
import re
import shutil
import sys
import time

from smt_client import Key
from smt_client.key import address_bytes, address_text

from . import launcher
from .launcher import HOST, ROOT, check, until
from .rig import PREFIX, Network

DEPLOY = ROOT / "node/deploy"
RULES = (DEPLOY / "alerts.yml").read_text()
SLOW_SYNC = "#include <unistd.h>\n#include <sys/syscall.h>\nint fdatasync(int fd) { usleep(150000); return syscall(SYS_fdatasync, fd); }\n"


class Watched(Network):
    """Three shards, and a follower that is the faucet."""

    def start(self, replicas):
        folder = self.folder
        faucet = re.search(r"smttest1\w+", self.smt("faucet", "--new", "faucet.key"))[0]
        account = address_text(address_bytes(faucet, "smttest"), PREFIX)
        self.found(3, replicas, 200, "--account", f"{account}=1000000")
        self.add_follower("--faucet-key", "faucet.key")
        self.introduce()
        self.fired, self.port = set(), next(self.free_ports)
        for node in self.nodes:
            node.command += ["--retain-epochs", 64]
        for node in self.replicas:
            node.start()
        self["follower"].start("--faucet-daily", 1000)
        self.wait_until_ready()
        (folder / "alerts.yml").write_text(
            re.sub(
                r"(?<=for: )(\d+)m|(?<=\[)(\d+)m",
                lambda found: f"{2 * int(found[1] or found[2])}s",
                RULES,
            )
        )
        targets = json.dumps([node.endpoint for node in self.nodes])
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
        self.machine.spawn("prometheus", *words)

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
        wanted = {(name, self[seat].endpoint) for name, seat in seats.items()}
        until(f"{fault}: {wanted}", lambda: wanted <= self.firing(), pause=0.5)
        self.fired |= set(seats)
        check(True, f"{fault} raises {', '.join(seats)}")

    def expect_healthy(self, seconds):
        count = len(self.running())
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
        net["2-0"].start()
        net[partner].start()
        net.wait_until_ready(net["2-0"], net[partner])
        goal = max(beyond, net[partner].metric("smt_epoch")) + 5
        until(f"{partner} reaches epoch {goal}", lambda: net[partner].metric("smt_epoch") >= goal)
        net["2-0"].stop()
        reached = net[partner].metric("smt_epoch")
        net[partner].stop()
        return reached

    # The other shards stop too, because their gossip could pass the headers of the first history to
    # the second, which would then end early.
    net.stop()
    shutil.copytree(net.folder / "2-0", net.folder / "backup")
    reached = make_cuts("2-1")
    net["2-0"].lose_disk()
    (net.folder / "backup").rename(net.folder / "2-0")
    # The second history is longer, so 2-1 fetches a cut that does not extend its own. It answers
    # with its newest header, in which 2-2 finds the conflicting signature of 2-0.
    make_cuts("2-2", beyond=reached)
    net["2-1"].start()
    net["2-2"].start()


def cause_faults(net):
    net.expect_healthy(45)

    # These faults do not affect each other.
    (net.folder / "slow_sync.c").write_text(SLOW_SYNC)
    net["0-0"].restart(settings={"LD_PRELOAD": net.library(net.folder / "slow_sync.c")})
    clock = net.library(ROOT / "node/tests/all/support/wrongclock.c")
    net["1-0"].restart(settings={"LD_PRELOAD": clock, "WRONGCLOCK_S": "60"})
    net["2-0"].restart("--disk-reserve-mib", (shutil.disk_usage(net.folder).free >> 20) - 1000)
    net["follower"].stop()
    net["follower"].lose_disk()
    until(
        "the replicas have pruned",
        lambda: min(node.metric("smt_first_epoch") for node in net.replicas) > 0,
    )
    net["follower"].start("--faucet-daily", 2_000_000, "--archive", "archive")
    net.smt("seat", "approve", "--fuel-per-second", 50_000_000, "--state", "2-1", "--confirm")
    net.expect("a slow disk", SmtDiskSlow="0-0")
    net.expect("a wrong clock", SmtClockWrong="1-0", SmtNodeNotReady="1-0")
    net.expect("a disk that is nearly full", SmtDiskLow="2-0")
    net.expect("a faucet with too little money", SmtFaucetLow="follower")
    net.expect("an archive that nobody can fill", SmtArchiveGap="follower")
    net.expect("an approval", SmtChangeApproved="2-2")
    net.smt("seat", "withdraw", "--budgets", "--state", "2-1")
    for seat in ("0-0", "1-0", "2-0"):
        net[seat].restart()
    net["follower"].stop()
    net["follower"].start("--faucet-daily", 1000)
    net.expect_quiet()
    check(True, "the alerts end with their faults")

    def lose_disk(seat):
        net[seat].stop()
        shutil.rmtree(net.folder / seat / "store")
        net[seat].permit_first_start()
        net[seat].start()

    lose_disk("0-1")
    net.expect(
        "a lost disk whose node is still connected", SmtSeatSilent="0-0", SmtReplicaStopped="0-1"
    )
    check(not any(name == "SmtNoQuorum" for name, _ in net.firing()), "the shard keeps its quorum")
    net["0-2"].stop()
    net.expect("a second loss", SmtNodeDown="0-2", SmtNoQuorum="0-0", SmtShardSilent="1-0")

    cause_fork(net)
    net.expect("a store that was restored from a backup", SmtFork="2-2")
    return net.fired


def cause_fraud(net):
    """Somebody who has the keys of shard 1 pays a thief in shard 0 with money that does not exist."""
    addresses = (Key.make().address(PREFIX) for _ in range(1000))
    thief = next(address for address in addresses if net.shard_of(address) == "0")
    payer = next(address for address in addresses if net.shard_of(address) == "1")
    peers = [node.address() for node in net.shards[0]]

    def forge(epoch, metric, least):
        def has_worked():
            forger = os.environ["SMT_TEST_FORGER"]
            launcher.run(forger, net.folder / "net", 1, epoch, payer, thief, 32_000, *peers)
            return net["0-0"].metrics().get(metric, 0) >= least

        until(f"a forged header changes {metric}", has_worked)

    net["2-0"].restart("--archive", "archive")
    net.expect_healthy(10)
    (net.folder / "archive").rename(net.folder / "moved")
    (net.folder / "archive").touch()
    net["1-3"].stop()
    forge(1_000_000, 'smt_payments_total{stage="credited"}', 1)
    credited = time.monotonic()
    account = net["0-0"].call("smt_getAccount", {"address": thief})
    check(account["balance"] == "32000", "a header signed with development keys forges a credit")
    net.expect("a forged credit", SmtChannelUnmatched="1-0")
    print(f"the alert has come after {time.monotonic() - credited:.0f} s")
    reasons = net["1-0"].call("smt_nodeInfo")["readiness_reasons"]
    check(any("shard 0 is unmatched" in reason for reason in reasons), "`status` shows the channel")
    check("a channel is unmatched" in net["1-0"].log(), "the log shows it")
    net.expect("a header that declares it", SmtFalseSum="0-0")
    net.expect("a partner that is down", SmtPartnerSilent="0-3")
    net.expect("an archive that cannot be written", SmtArchiveBehind="2-0")
    forge(1_000_000, "smt_other_shard_forked", 1)
    net.expect("a second header for one epoch", SmtOtherShardForked="0-0")

    net["1-2"].stop()
    net.expect(
        "an unmatched channel without cuts", SmtChannelInDoubt="1-0", SmtChannelStaysUnmatched="1-0"
    )
    net["2-3"].pause()
    paused = net["2-1"].metric("smt_epoch")
    net["2-0"].restart()
    until("the others have pruned", lambda: net["2-1"].metric("smt_first_epoch") > paused + 20)
    net["2-3"].resume()
    net.expect("a replica that is starved of cuts", SmtCutsSkipped="2-3")

    clock = net.library(ROOT / "node/tests/all/support/wrongclock.c")
    for settings in ({"LD_PRELOAD": clock, "WRONGCLOCK_S": "3600"}, {}):
        net.stop(*net.shards[2])
        for node in net.shards[2]:
            node.start(settings=settings)
        net.wait_until_ready(*net.shards[2])
    net.expect("cuts that were stamped an hour ahead", SmtTimeAhead="2-1")
    return net.fired


def main():
    check_files()
    unfired = set(re.findall(r"alert: (\w+)", RULES))
    for cause, replicas in ((cause_fraud, 4), (cause_faults, 3)):
        with Watched() as net:
            net.start(replicas)
            unfired -= cause(net)
    # Only a bug makes replicas compute different states. Proofs and new seats take long, so Rust's
    # tests check those two metrics. alerts.test.yml covers the rules of all three.
    others = {"SmtHeadersMissing", "SmtProofOverdue", "SmtSeatLost"}
    check(unfired == others, "all other alerts have fired")
    print("test alerts ... ok")


if __name__ == "__main__":
    sys.exit(main())
