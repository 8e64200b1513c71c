//! Funds the load's accounts from one key, and returns what is left.
//!
//! All accounts are derived from the key's secret, so only its holder can spend from them, and
//! every run finds the same ones. The key pays a *treasury* for each generator, and each treasury
//! tops up that generator's accounts.
//!
//! Generators share the key but no storage, and two different payments with one seq would block its
//! account. So among several generators, the key's payment with seq s follows from s and the flags
//! alone: it pays a fixed grant to treasury s mod N. A generator that needs money submits these
//! payments up to its own turn, and others that do so at the same time submit the same bytes. So
//! funding payments, which are not measured, have no request id.

use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use smt_harness::eventually;
use smt_types::crypto::SecretKey;
use smt_types::{Address, Amount, NetworkKind, Payment, Seq, ShardAddress, SignedPayment};

use super::accounts::{AMOUNT_MAX, Accounts};
use super::options::Options;
use super::part::PARTS_MAX;
use super::progress::Progress;
use crate::network::access::Access;
use crate::network::target::{Held, Target};
use crate::report::text::count;

/// Payments in one call.
const CHUNK: usize = 500;
/// Longest wait until money is credited.
const CREDITED: Duration = Duration::from_secs(120);
/// A refund looks at so many accounts of each shard at a time. A generator that has never run
/// leaves far smaller gaps.
const BLOCK: u32 = 256;
/// A refund reads all accounts at most so many times.
const PASSES: u32 = 20;
const TOO_MUCH: &str = "this run would need more money than an account can hold";

/// Load account `index` of each shard, in shard order.
pub fn load_accounts(key: &SecretKey, level: u8, index: u32) -> Vec<SecretKey> {
    derive("smt 2026-12-31 load account of a key", key, level, index)
}

/// A generator's treasury. It is in the key's shard, where a grant can be spent at once.
fn treasury(key: &SecretKey, level: u8, part: u32) -> Result<SecretKey> {
    let shard = key.public().address().shard(level);
    let mut row = derive("smt 2026-12-31 load treasury of a key", key, level, part).into_iter();
    row.find(|treasury| shard.contains(&treasury.public().address()))
        .context("no treasury in the key's shard")
}

fn derive(context: &str, key: &SecretKey, level: u8, index: u32) -> Vec<SecretKey> {
    let candidate = |attempt: u32| {
        let mut hasher = blake3::Hasher::new_derive_key(context);
        hasher.update(&key.seed()[..]).update(&index.to_le_bytes()).update(&attempt.to_le_bytes());
        SecretKey::from_seed(*hasher.finalize().as_bytes())
    };
    ShardAddress::first_of_each(
        level,
        (0..u32::MAX).map(candidate).map(|key| (key.public().address(), key)),
    )
}

/// Reads the accounts, states the cost, and tops up those that have too little for the run. Returns
/// what they hold afterwards.
///
/// # Errors
/// The key has too little money, a network of value lacks `--yes`, or the network does not take the
/// payments.
pub fn fund(
    options: &Options,
    target: &Target,
    key: &SecretKey,
    accounts: &Accounts,
    progress: &mut Progress,
) -> Result<Vec<Held>> {
    let (part, level, fee) = (options.part(), target.genesis.level, target.genesis.limits.fee().0);
    // The key is read first. If another generator has already paid our grant by then, it has long
    // arrived when we read the treasury.
    let payer = target.account(&key.public().address())?;
    let mut held = target.accounts(accounts.addresses(), progress)?;
    let own = treasury(key, level, part.offset())?;
    let till = target.account(&own.public().address())?;

    // Accounts pay in turn, but gateways do not get exactly equal shares. The first account also
    // signals to the other generators.
    let mean = options.budget().div_ceil(options.accounts().into());
    let payments = mean.saturating_add(mean / 4).saturating_add(2);
    let need = |account: usize| {
        let signals = if account == 0 { part.of.into() } else { 0 };
        payments.checked_add(signals)?.checked_mul(fee.checked_add(AMOUNT_MAX)?)
    };
    let needs: Vec<u64> = (0..held.len()).map(need).collect::<Option<_>>().context(TOO_MUCH)?;
    let lacks = accounts
        .addresses()
        .iter()
        .zip(&needs)
        .zip(&held)
        .filter(|((_, need), held)| held.balance < **need);
    let top_ups: Vec<(Address, u64, u64)> = lacks
        .map(|((address, need), held)| (*address, need.saturating_sub(held.balance), *need))
        .collect();
    let sum = with_fees(top_ups.iter().map(|(_, amount, _)| *amount), fee)?;
    let missing = sum.saturating_sub(till.balance);

    let grant = if part.of == 1 { missing } else { with_fees(needs.iter().copied(), fee)? };
    let grants = if missing == 0 { Vec::new() } else { turns(payer.seq, part.offset(), part.of) };
    let cost = with_fees(grants.iter().map(|_| grant), fee)?;
    let total = count(with_fees((0..part.of).map(|_| grant), fee)?);
    let pays = match (cost, part.of) {
        (0, _) => "has already paid enough".to_owned(),
        (_, 1) => format!("pays {total} base units"),
        (_, parts) => format!("pays up to {total} base units, once for all {parts} generators"),
    };
    // The accounts get a quarter more than the budget. A closed loop has no fixed rate, so it may
    // spend all of that.
    let most = payments.saturating_mul(options.accounts().into());
    let planned = if options.closed.is_some() { most } else { options.budget() };
    let per_shard = planned.saturating_add(u64::from(options.accounts()).saturating_mul(2));
    let fees = count(per_shard.saturating_mul(target.shards().into()).saturating_mul(fee));
    let (address, short, all) =
        (key.public().address().to_bech32(target.hrp()), top_ups.len(), accounts.len());
    progress.say(&format!(
        "{short} of {all} accounts need money. The key {address} {pays}.\nThe whole run spends \
         up to about {fees} on fees: {fee} for each payment, top-up and refund. `smt-bench refund` \
         returns the rest."
    ));
    ensure!(
        cost <= payer.balance,
        "the key has {} base units, but this run needs {total}. Send more to {address}, or lower \
         --rate, --duration, --budget or --accounts",
        count(payer.balance)
    );
    ensure!(
        options.yes || target.genesis.kind() != NetworkKind::Value,
        "this money has value; add --yes to spend it"
    );

    for (seq, turn) in grants {
        let payee = treasury(key, level, turn)?.public().address();
        target.submit(&[sign(target, key, seq, payee, grant)]).context("paying from the key")?;
    }
    await_balances(target, [(&own.public().address(), sum)])?;
    let mut seqs = till.seq..u64::MAX;
    for (chunk, done) in top_ups.chunks(CHUNK).zip((0..).step_by(CHUNK)) {
        progress.advance("funding accounts", done, short)?;
        let pay = |(&(payee, amount, _), seq): (&(Address, u64, u64), u64)| {
            sign(target, &own, seq, payee, amount)
        };
        target
            .submit(&chunk.iter().zip(&mut seqs).map(pay).collect::<Vec<_>>())
            .context("funding accounts")?;
    }
    // A shard credits the treasury's payments in their order, so the last one stands for all.
    let last =
        top_ups.chunk_by(|a, b| a.0.shard(level) == b.0.shard(level)).filter_map(<[_]>::last);
    await_balances(target, last.map(|(address, _, need)| (address, *need)))?;
    held.iter_mut().zip(needs).for_each(|(held, need)| held.balance = held.balance.max(need));
    Ok(held)
}

/// The key's seqs from `next` on, each with the treasury that it pays, up to the first one for the
/// treasury `own`.
fn turns(next: u64, own: u32, parts: u32) -> Vec<(u64, u32)> {
    let first = usize::try_from(next.checked_rem(parts.into()).unwrap_or(0)).unwrap_or(0);
    let all = (next..u64::MAX).zip((0..parts).cycle().skip(first));
    let others = all.clone().take_while(|(_, turn)| *turn != own).count();
    all.take(others.saturating_add(1)).collect()
}

/// Pays all that the key's load accounts and treasuries hold back to the key, until none has more
/// than one fee or an incoming payment.
///
/// # Errors
/// No network or key is named, or the network does not take the payments.
pub fn refund(access: &Access) -> Result<()> {
    ensure!(access.is_running(), "name the network with --network or --endpoints");
    let target = access.target()?;
    let key = access
        .key(&target)?
        .context("name the key that has funded the runs, with --from or --key-file")?;
    let mut progress = Progress::new(Default::default());
    let (home, level, fee) =
        (key.public().address(), target.genesis.level, target.genesis.limits.fee().0);
    let mut returned = 0_u64;
    let treasuries =
        || (0..PARTS_MAX).map(|part| treasury(&key, level, part)).collect::<Result<Vec<_>>>();
    let rows = |first: u32| {
        (first..first.saturating_add(BLOCK)).flat_map(|index| load_accounts(&key, level, index))
    };
    for _ in 0..PASSES {
        // Payments of a killed run, or of the last pass, have to settle first, because a second
        // payment with one seq would block its account.
        std::thread::sleep(target.epochs(3));
        let blocks = (0..=Options::ACCOUNTS_MAX)
            .step_by(usize::try_from(BLOCK)?)
            .map(|first| rows(first).collect());
        let mut is_done = true;
        for (block, keys) in [treasuries()?].into_iter().chain(blocks).enumerate() {
            let addresses: Vec<Address> = keys.iter().map(|key| key.public().address()).collect();
            let held = target.accounts(&addresses, &mut progress)?;
            if block > 0 && held.iter().all(|held| *held == Held::default()) {
                break;
            }
            is_done &= held.iter().all(|held| held.balance <= fee && !held.has_incoming);
            let mut payments = Vec::new();
            for (key, held) in keys.iter().zip(&held).filter(|(_, held)| held.balance > fee) {
                let amount = held.balance.saturating_sub(fee);
                returned = returned
                    .checked_add(amount)
                    .context("the accounts claim more money than there is")?;
                payments.push(sign(&target, key, held.seq, home, amount));
            }
            payments.chunks(CHUNK).try_for_each(|chunk| target.submit(chunk))?;
            progress.now_and_then(&format!("returned {} base units so far", count(returned)));
        }
        if is_done {
            drop(progress);
            println!("returned {} base units to {}", count(returned), home.to_bech32(target.hrp()));
            return Ok(());
        }
    }
    bail!(
        "returned {} base units, but more is on its way. Stop all generators, and refund again",
        count(returned)
    )
}

/// Signs a payment with the nil id, so that generators that sign at the same seq of the key make
/// the same payment. Funding goes by balances, so it needs no id to be repeated safely.
fn sign(target: &Target, key: &SecretKey, seq: u64, payee: Address, amount: u64) -> SignedPayment {
    Payment::new(target.genesis.network, key.public(), Seq(seq), payee, Amount(amount)).sign(key)
}

/// What payments of these amounts cost their payer.
fn with_fees(mut amounts: impl Iterator<Item = u64>, fee: u64) -> Result<u64> {
    amounts
        .try_fold(0_u64, |sum, amount| sum.checked_add(amount)?.checked_add(fee))
        .context(TOO_MUCH)
}

/// Waits until all gateways know these balances, because a gateway refuses a payer that it does not
/// know yet.
fn await_balances<'a>(
    target: &Target,
    balances: impl IntoIterator<Item = (&'a Address, u64)>,
) -> Result<()> {
    balances
        .into_iter()
        .try_for_each(|(address, wanted)| await_balance(target, address, wanted))?;
    // A node may forward a payment to another replica than the one that has answered.
    if target.width() < 2 {
        std::thread::sleep(target.epochs(1));
    }
    Ok(())
}

fn await_balance(target: &Target, address: &Address, wanted: u64) -> Result<()> {
    target.of_shard(address.shard(target.genesis.level).index()).try_for_each(|endpoint| {
        eventually("the funds arrive", CREDITED, || {
            let balance = target.account_at(endpoint, address)?.balance;
            ensure!(
                balance >= wanted,
                "an account has {balance} of {wanted} at {}",
                endpoint.client.url()
            );
            Ok(())
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generators_agree_on_the_payee_of_each_seq() {
        assert_eq!(turns(7, 0, 3), [(7, 1), (8, 2), (9, 0)]);
        assert_eq!(turns(8, 2, 3), [(8, 2)]);
        assert_eq!(turns(8, 1, 3), [(8, 2), (9, 0), (10, 1)]);
        assert_eq!(turns(5, 0, 1), [(5, 0)]);
    }

    #[test]
    fn accounts_follow_from_the_secret_and_stay_what_they_are() {
        let (key, other) = (SecretKey::from_seed([1; 32]), SecretKey::from_seed([2; 32]));
        let addresses = |key, index| -> Vec<Address> {
            load_accounts(key, 1, index).iter().map(|key| key.public().address()).collect()
        };
        let row = addresses(&key, 5);
        assert!(ShardAddress::all(1).zip(&row).all(|(shard, address)| shard.contains(address)));
        assert!(row != addresses(&other, 5) && row != addresses(&key, 6));
        // Networks have money in these accounts. If the derivation changed, no refund would find
        // it.
        let pinned = [row[0], treasury(&key, 1, 5).unwrap().public().address()];
        assert_eq!(
            pinned.map(|address| hex::encode(&address.0[..8])),
            ["095b622d02d6aa09", "207c45f188fb2d4f"]
        );
    }
}
