//! What happens to a test network under load.

use std::collections::BTreeSet;
use std::fs;
use std::hash::{BuildHasher as _, RandomState};
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use serde_json::json;
use smt_api::methods::{GetNodeInfo, GetSnapshot};
use smt_api::schema::{Empty, SnapshotQuery};
use smt_api::wire::ShardWord;
use smt_harness::{Process, Signal, eventually, output, probe};
use smt_replica::peers::PROTOCOL_VERSION;

use super::network::Network;
use super::{LONG, under_load};
use crate::network::processes::program;
use crate::result::Outcome;

const SECOND: Duration = Duration::from_secs(1);

/// Kills one replica of every shard, again and again.
pub(super) fn kill_random(network: &mut Network<'_>) -> Result<()> {
    let below =
        |end: u8| u8::try_from(RandomState::new().hash_one(()) % u64::from(end)).unwrap_or(0);
    let replicas = network.options.replicas;
    under_load(network, network.options.seconds, "", |network, end| {
        sleep(5 * SECOND);
        // The checks at the end need all replicas.
        while Instant::now() + 10 * SECOND < end {
            let shards = (0..network.count).step_by(replicas.into());
            let victims: Vec<usize> =
                shards.map(|first| first + usize::from(below(replicas))).collect();
            victims.iter().try_for_each(|victim| network.kill(*victim))?;
            sleep(2 * SECOND);
            network.launch(&victims)?;
            // A shard that misses two replicas at once may have no quorum.
            network.wait_all()?;
            sleep(u32::from(1 + below(3)) * SECOND);
        }
        ensure!(network.kills > 0, "nobody was killed: the load ended early");
        Ok(())
    })
    .map(drop)
}

/// Starts the first shard's last replica under load, then a follower. Both must reach the shard's
/// state.
pub(super) fn late(network: &mut Network<'_>) -> Result<()> {
    let (replica, follower) = (usize::from(network.options.replicas) - 1, network.count);
    // Payments go to replicas that are there from the start.
    under_load(network, network.options.seconds, "--gateway 0", |network, _| {
        sleep(15 * SECOND);
        for (index, role) in [(replica, "a new replica"), (follower, "a follower")] {
            let begin = Instant::now();
            network.launch(&[index])?;
            probe::wait_ready(&network.url(index), 2 * LONG)?;
            eprintln!("{role} was ready {:.1?} after its start, under load", begin.elapsed());
        }
        Ok(())
    })?;
    let header = |index, epoch| {
        let query =
            SnapshotQuery { shard: ShardWord(network.first_shard().into()), epoch, round: None };
        eventually("a header", 10 * SECOND, || network.client(index).call::<GetSnapshot>(&query))
    };
    let first = header(0, None)?;
    for index in [replica, follower] {
        ensure!(
            header(index, Some(first.epoch))?.digest == first.digest,
            "the headers of epoch {} differ",
            first.epoch
        );
    }
    Ok(())
}

/// Restarts the replicas one by one, as `docs/operate/upgrades.md` describes: twice from an older
/// program, and else once.
pub(super) fn upgrade(network: &mut Network<'_>) -> Result<()> {
    let limits: &[bool] = if network.options.from.is_some() { &[true, false] } else { &[false] };
    let seconds =
        network.options.seconds.max(u64::try_from(10 + 6 * limits.len() * network.count)?);
    let mut restarts = Vec::new();
    // A payment waits for its own gateway, also while that restarts.
    let outcome = under_load(network, seconds, "--all-readers --give-up 30", |network, end| {
        // The warm-up is not measured.
        sleep(6 * SECOND);
        network.home.program = program(network.options.node.as_deref())?;
        for is_limited in limits {
            network.is_limited = *is_limited;
            for index in 0..network.count {
                probe::check_blames_nobody(&network.url(index))?;
                let (begin, mut old) = (Instant::now(), network.take(index)?);
                old.signal(Signal::TERM);
                ensure!(old.wait(LONG)?.success(), "{} did not stop cleanly", old.name);
                network.launch(&[index])?;
                let mut status =
                    network.home.command(&format!("status --rpc {}", network.url(index)));
                eventually("a replica is ready after its restart", LONG, || output(&mut status))?;
                restarts.push(begin.elapsed());
                // The generator must subscribe to this replica again before the next one leaves.
                sleep(SECOND);
            }
        }
        ensure!(
            Instant::now() < end,
            "the load ended before the last restart: give more --seconds"
        );
        Ok(())
    })?;
    eprintln!("restarts took {restarts:.1?}");
    let (pause, restart) = (all_final(&outcome)?, restarts.into_iter().max().unwrap_or_default());
    ensure!(pause <= restart, "payments paused for longer than a restart takes");
    for rpc in network.urls() {
        let versions = BTreeSet::from_iter(probe::wire_versions(&rpc)?);
        ensure!(
            versions == [Some(PROTOCOL_VERSION)].into(),
            "{rpc} uses the wire versions {versions:?}"
        );
    }
    Ok(())
}

/// Replica 0/1 loses its disk and gets new keys, as `docs/operate/seats.md` describes. Then 0/0 is
/// killed, so the shard depends on the new replica.
pub(super) fn replace(network: &mut Network<'_>) -> Result<()> {
    let mut command =
        network.home.command(&format!("prove --json --rpc {}", network.url(network.count - 1)));
    command.arg("--circuits").args(&network.options.circuits);
    let mut prover = Process::spawn("the prover", command, Some(&network.home.path("prover.log")))?;
    verify_proof(network, &mut prover, "")?;
    let mut payment = String::new();
    // A gateway that stays, so that every payment's fate is known.
    let outcome = under_load(
        network,
        network.options.seconds,
        "--gateway 2 --all-readers",
        |network, end| {
            sleep(8 * SECOND);
            pay_and_add(network, "before", "1")?;
            probe::check_blames_nobody(&network.url(1))?;
            network.kill(1)?;
            replace_seat(network, end)?;
            // The generator must subscribe to the new replica before its other reader leaves.
            sleep(3 * SECOND);
            probe::check_blames_nobody(&network.url(0))?;
            network.kill(0)?;
            payment = pay_and_add(network, "after", "2")?;
            let left = end.saturating_duration_since(Instant::now());
            ensure!(
                left >= 15 * SECOND,
                "too little load is left without replica 0/0: give more --seconds"
            );
            // The checks at the end need all replicas.
            sleep(left.saturating_sub(10 * SECOND));
            network.launch(&[0])
        },
    )?;
    all_final(&outcome)?;
    for receipt in ["before.receipt", "after.receipt"] {
        eprint!("{}", smt(network, &format!("verify {receipt} --genesis net/genesis.bin"))?);
    }
    verify_proof(network, &mut prover, &format!("--payment {payment}"))
}

fn replace_seat(network: &mut Network<'_>, end: Instant) -> Result<()> {
    fs::remove_dir_all(network.home.state("0-1"))?;
    fs::remove_file(network.home.keys("0-1"))?;
    let begin = Instant::now();
    let request =
        smt(network, "seat request --genesis net/genesis.bin --seat 0-1 --out net/keys/0-1b.key")?;
    let fingerprint = request
        .lines()
        .find_map(|line| line.strip_prefix("fingerprint "))
        .context("no fingerprint")?;
    network.names[1] = "0-1b".into();
    network.launch(&[1])?;
    let approve = "seat approve net/keys/0-1b.request --state";
    eprint!("{}", smt(network, &format!("{approve} state/0-0"))?);
    for name in ["0-0", "0-2"] {
        let mut command = network.home.command(&format!("{approve} state/{name}"));
        output(command.args(["--confirm", fingerprint]).current_dir(&network.home.dir))?;
    }
    eventually("the seat is replaced", end.saturating_duration_since(Instant::now()), || {
        sleep(SECOND / 5);
        let status = smt(network, "status --seats --state state/0-1b")?;
        ensure!(status.lines().any(|line| line.starts_with("done")), "{status}");
        Ok(())
    })?;
    eprintln!("the new replica votes {:.0?} after the loss", begin.elapsed());
    Ok(())
}

/// Makes a payment and an operation in the first shard. Writes `NAME.receipt` and returns the
/// payment's id.
fn pay_and_add(network: &Network<'_>, name: &str, sum: &str) -> Result<String> {
    let client = network.client(2);
    let address = client.call::<GetNodeInfo>(&Empty {})?.object;
    let paid = client
        .call_value("smt_faucet", json!({ "address": address, "amount": "1", "wait": "final" }))?;
    let text = |key: &str| paid[key].as_str().with_context(|| format!("no {key} in {paid}"));
    fs::write(network.home.path(&format!("{name}.receipt")), hex::decode(text("receipt")?)?)?;
    let answer = smt(
        network,
        &format!("object call table add n 1 --rpc {} --wallet-dir wallet", network.url(1)),
    )?;
    ensure!(answer.trim() == sum, "the operation answers {answer:?} instead of {sum}");
    eprintln!("{name}: a payment is final, and the operation 'add n 1' answers {sum}");
    Ok(text("id")?.to_owned())
}

/// Waits until replica 0/2 has the proof that `flags` ask for, and verifies it with the genesis
/// hash alone.
fn verify_proof(network: &Network<'_>, prover: &mut Process, flags: &str) -> Result<()> {
    eprintln!("waiting for a proof {flags}");
    let hash = network.client(2).call::<GetNodeInfo>(&Empty {})?.genesis_hash;
    eventually("a proof", 15 * LONG, || {
        sleep(SECOND);
        let fetched =
            smt(network, &format!("light fetch --rpc {} --out proof {flags}", network.url(2)));
        if prover.check_running().is_ok() { fetched.map(drop) } else { Ok(()) }
    })?;
    prover.check_running()?;
    eprint!("{}", smt(network, &format!("light verify proof --development --genesis {hash}"))?);
    Ok(())
}

/// Runs `smt-node` in the network's directory.
fn smt(network: &Network<'_>, line: &str) -> Result<String> {
    output(network.home.command(line).current_dir(&network.home.dir))
}

/// Fails if a payment was lost. Returns the longest pause of a shard's payments.
fn all_final(outcome: &Outcome) -> Result<Duration> {
    let (offered, paid) = (outcome.counts.offered, outcome.counts.r#final);
    let pause =
        Duration::from_secs_f64(outcome.pause_ms_max.context("no pause was measured")? / 1000.0);
    eprintln!(
        "{paid} of {offered} payments are final; longest pause of a shard's payments {pause:.0?}"
    );
    ensure!(paid == offered, "payments were lost");
    Ok(pause)
}
