//! Checks after the run. A check that cannot be made has not passed, and says why.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use smt_api::client::Client;
use smt_api::error::ErrorKind;
use smt_api::methods::{GetGlobalCut, GetReceipt, GetSnapshot};
use smt_api::schema::{ById, GlobalCutQuery, SnapshotQuery};
use smt_api::wire::{Decimal, ShardWord};
use smt_harness::eventually;
use smt_types::ShardAddress;

use super::ledger::LoadLedger;
use super::schedule::to_f64;
use crate::network::target::{Held, Target, retry};
use crate::result::{Check, Checks, Counts, Verdict};

/// Accounts whose balances are compared.
const ACCOUNTS_MAX: u32 = 200;
/// Longest wait for credits after the last payment, and for a replica that is behind.
const PATIENCE: Duration = Duration::from_secs(15);

/// Makes all checks.
pub fn all(target: &Target, ledger: &LoadLedger) -> Checks {
    Checks {
        accounting: accounting(&ledger.counts(), true),
        conservation: verdict(conservation(target)),
        equal_roots: match target.width() {
            0 | 1 => Check {
                verdict: Verdict::NotMade,
                text: "this needs two replicas of each shard among the endpoints".into(),
            },
            _ => verdict(equal_roots(target)),
        },
        receipts_checked: receipts(target, ledger),
        balances: balances(target, ledger),
    }
}

fn verdict(outcome: Result<String>) -> Check {
    match outcome {
        Ok(text) => Check { verdict: Verdict::Pass, text },
        Err(error) => Check { verdict: Verdict::Fail, text: format!("{error:#}") },
    }
}

/// Everything offered has ended in one way; in a run that was stopped some of it may be in flight.
pub fn accounting(counts: &Counts, complete: bool) -> Check {
    let Counts { offered, r#final, expired, timed_out, in_flight_at_end, .. } = counts;
    let rejected = counts.rejected_total();
    let text = format!(
        "offered {offered} = final {final} + rejected {rejected} + expired {expired} + timed out \
         {timed_out} + in flight {in_flight_at_end}"
    );
    let holds = counts.add_up() && (*in_flight_at_end == 0 || !complete);
    Check { verdict: if holds { Verdict::Pass } else { Verdict::Fail }, text }
}

/// Every replica's newest global cut holds genesis money.
fn conservation(target: &Target) -> Result<String> {
    let began = Instant::now();
    let want = u128::from(target.genesis.supply().context("the genesis")?.0);
    let mut newest = None;
    for endpoint in &target.endpoints {
        let cut = retry(began, PATIENCE, || {
            endpoint.client.call::<GetGlobalCut>(&GlobalCutQuery::default())
        })?;
        let held = cut.supply.0.checked_add(cut.in_flight.0).context("a cut's money overflows")?;
        let held = held.checked_sub(cut.early.0).context("more money is early than there is")?;
        ensure!(
            held == want,
            "epoch {} at {}: supply {} + in flight {} = {held}, genesis has {want}",
            cut.epoch,
            endpoint.client.url(),
            cut.supply,
            cut.in_flight
        );
        newest = newest.max(Some(cut.epoch.0));
    }
    let newest = newest.context("no endpoint to ask")?;
    Ok(format!(
        "genesis money {want} in the newest cut of all {} endpoints (epoch {newest})",
        target.endpoints.len()
    ))
}

/// One epoch's header, the same at all replicas of a shard.
fn equal_roots(target: &Target) -> Result<String> {
    let began = Instant::now();
    let mut told = Vec::new();
    for shard in ShardAddress::all(target.genesis.level) {
        let clients: Vec<(u8, &Client)> = target
            .of_shard(shard.index())
            .map(|endpoint| (endpoint.replica, &endpoint.client))
            .collect();
        let query = |epoch| SnapshotQuery { shard: ShardWord::from(shard), epoch, round: None };
        let mut epochs = Vec::new();
        for (_, client) in &clients {
            epochs
                .push(retry(began, PATIENCE, || client.call::<GetSnapshot>(&query(None)))?.epoch.0);
        }
        // The newest that all have.
        let epoch =
            epochs.into_iter().min().with_context(|| format!("no endpoint of shard {shard}"))?;
        let mut headers = Vec::new();
        for (replica, client) in &clients {
            let snapshot = retry(began, PATIENCE, || {
                client.call::<GetSnapshot>(&query(Some(Decimal(epoch))))
            })?;
            headers.push((*replica, snapshot.digest, snapshot.state_root));
        }
        for pair in headers.windows(2) {
            if let [(a, digest_a, root_a), (b, digest_b, root_b)] = pair {
                ensure!(
                    digest_a == digest_b && root_a == root_b,
                    "shard {shard}, epoch {epoch}: replica {a} has header {digest_a} with root \
                     {root_a}, replica {b} {digest_b} with root {root_b}"
                );
            }
        }
        told.push(format!("shard {shard}: {} replicas, epoch {epoch}", clients.len()));
    }
    Ok(format!("equal headers and state roots ({})", told.join("; ")))
}

/// Receipts of the kept payments, verified here from the genesis' committees. A healthy replica may
/// have pruned the older ones.
fn receipts(target: &Target, ledger: &LoadLedger) -> Check {
    let (samples, began, mut verified) = (ledger.samples(), Instant::now(), 0_usize);
    let network = smt_client::Network::trusted(target.genesis.clone(), target.hash);
    for sample in samples {
        let mut verify = || {
            // From the last replica: rarely a gateway or reader of everything.
            let client = &target.of_shard(sample.shard).last().context("no endpoint")?.client;
            let reply = retry(began, PATIENCE, || {
                match client.call::<GetReceipt>(&ById { id: sample.id.into() }) {
                    Err(error) if error.kind() == Some(ErrorKind::Pruned) => Ok(None),
                    reply => reply.map(Some),
                }
            });
            let Some(reply) = reply? else { return Ok(()) };
            // A replica that has got its seat since may serve a receipt from an archive.
            let (_, shown) = network.verify(&reply.receipt.0)?;
            ensure!(shown.id() == sample.id, "it is for {}", shown.id());
            verified = verified.saturating_add(1);
            Ok(())
        };
        if let Err(error) = verify() {
            return Check {
                verdict: Verdict::Fail,
                text: format!("the receipt of {}: {error:#}", sample.id),
            };
        }
    }
    let (all, pruned) = (samples.len(), samples.len().saturating_sub(verified));
    let text = format!("{verified} of {all} sampled receipts verified, {pruned} already pruned");
    Check { verdict: if verified > 0 { Verdict::Pass } else { Verdict::NotMade }, text }
}

/// Balances and seqs of a sample, against our own ledger. Waits for money that is on its way to be
/// credited.
fn balances(target: &Target, ledger: &LoadLedger) -> Check {
    let accounts = ledger.accounts();
    let uncertain = ledger.uncertain();
    if uncertain > 0 {
        let text =
            format!("{uncertain} payments have an unknown fate, so no balance can be predicted");
        return Check { verdict: Verdict::NotMade, text };
    }
    let stride = accounts.len().div_ceil(ACCOUNTS_MAX).max(1);
    let stride = usize::try_from(stride).unwrap_or(1);
    let sample: Vec<u32> = (0..accounts.len()).step_by(stride).collect();
    let compare = || {
        let mut paid = 0_u64;
        for account in &sample {
            let Held { balance, seq, .. } = target.account(&accounts.address(*account))?;
            let (want, want_seq) = (accounts.balance(*account), accounts.next_seq(*account));
            ensure!(
                (i128::from(balance), seq) == (want, want_seq),
                "account {account} has balance {balance} and next seq {seq}, our ledger says \
                 {want} and {want_seq}"
            );
            paid = paid.saturating_add(accounts.paid(*account));
        }
        let mean = to_f64(paid) / to_f64(u64::try_from(sample.len())?.max(1));
        Ok(format!("{} accounts as in our ledger, {mean:.1} payments each", sample.len()))
    };
    // A credit from another shard takes two epochs.
    verdict(eventually("the balances of our ledger", PATIENCE.max(target.epochs(3)), compare))
}
