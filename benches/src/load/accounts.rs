//! The load accounts: their keys, what each pays next, and what their balances must be in the end.
//!
//! Payment `seq` of an account follows from the run's seed, the account, the seq and the time of
//! its request id. So only that time and the signature of a payment signed in advance are kept.
//!
//! Replicas check recent ids faster. If ids grew old whenever a run fell behind its plan, the run
//! would slow down further. So a payment that misses its planned time is signed anew.

use std::collections::HashMap;
use std::time::{Duration, Instant, UNIX_EPOCH};

use rayon::prelude::*;
use smt_types::crypto::SecretKey;
use smt_types::{
    Address, Amount, NetworkId, Payment, RequestId, Seq, ShardAddress, Signature, SignedPayment,
};

use super::schedule::to_f64;
use crate::network::target::Held;

/// Largest amount of one payment, base units.
pub const AMOUNT_MAX: u64 = 100;

/// How far from its planned time a payment that was signed in advance may leave, in microseconds.
const SLACK_US: u64 = 2_500_000;

/// The time that signing in advance will take is estimated from one account in so many.
const SAMPLED: usize = 20;

/// When an account pays during a step, in microseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Turn {
    /// The account.
    pub account: u32,
    /// The time from the step's start to its first payment.
    pub first_us: u64,
    /// The time between two of its payments. It is not 0.
    pub every_us: u64,
}

/// The time from which a payment's request id is dated, in microseconds since 1970, and its
/// signature.
type Signed = (u64, Signature);

/// Who pays whom.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Plan {
    /// Seed of the choices.
    pub seed: u64,
    /// Share of payments that go to another shard.
    pub cross_share: f64,
    /// Share of payments whose payee is one of the hot accounts of its shard.
    pub hot_share: f64,
    /// How many hot accounts a shard has.
    pub hot_accounts: u32,
    /// How long before its payment a request id is dated.
    pub id_age: Duration,
}

/// What a payment is, before it is signed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Planned {
    /// Index of the payee among all accounts.
    pub payee: u32,
    /// Base units.
    pub amount: u64,
    /// Whether the payee is in another shard.
    pub cross: bool,
}

/// The accounts of all shards: account i of shard s has index s · per_shard + i.
#[derive(Debug)]
pub struct Accounts {
    network: NetworkId,
    shards: u32,
    per_shard: u32,
    plan: Plan,
    keys: Vec<SecretKey>,
    addresses: Vec<Address>,
    next_seq: Vec<u64>,
    first_seq: Vec<u64>,
    first_balance: Vec<u64>,
    fee: u64,
    sent: Vec<u64>,
    received: Vec<u64>,
    /// Each account's next payments that are signed in advance, with the nearest last.
    ahead: Vec<Vec<Signed>>,
    /// The time and the signature of each account's open payment. Sending a payment again must be
    /// cheap, and must give the same bytes.
    open: HashMap<u32, Signed>,
}

impl Accounts {
    /// Derives all keys with all cores; `keys(i)` is account i of every shard, in shard order, by
    /// the network's own rule.
    pub fn derive(
        network: NetworkId,
        level: u8,
        per_shard: u32,
        plan: Plan,
        keys: impl Fn(u32) -> Vec<SecretKey> + Sync,
    ) -> Accounts {
        let shards = ShardAddress::all(level).count();
        let mut derived: Vec<_> =
            (0..per_shard).into_par_iter().map(|i| keys(i).into_iter()).collect();
        let keys: Vec<SecretKey> = (0..shards)
            .flat_map(|_| derived.iter_mut().filter_map(Iterator::next).collect::<Vec<_>>())
            .collect();
        let addresses = keys.iter().map(|key| key.public().address()).collect();
        let (zeros, first_balance) = (vec![0; keys.len()], vec![u64::MAX; keys.len()]);
        Accounts {
            network,
            shards: u32::try_from(shards).unwrap_or(1),
            per_shard,
            plan,
            keys,
            addresses,
            next_seq: zeros.clone(),
            first_seq: zeros.clone(),
            first_balance,
            fee: 0,
            sent: zeros.clone(),
            received: zeros,
            ahead: Vec::new(),
            open: HashMap::new(),
        }
    }

    /// How many there are.
    pub fn len(&self) -> u32 {
        self.shards.saturating_mul(self.per_shard)
    }

    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Number of the account's shard.
    pub fn shard_of(&self, account: u32) -> u32 {
        account.checked_div(self.per_shard).unwrap_or(0)
    }

    /// Its address.
    pub fn address(&self, account: u32) -> Address {
        self.addresses.get(index(account)).copied().unwrap_or_default()
    }

    /// The addresses of all accounts.
    pub fn addresses(&self) -> &[Address] {
        &self.addresses
    }

    /// Their keys.
    pub fn keys(&self) -> &[SecretKey] {
        &self.keys
    }

    /// The seq of its next payment.
    pub fn next_seq(&self, account: u32) -> u64 {
        self.next_seq.get(index(account)).copied().unwrap_or_default()
    }

    /// Sets the seq and the balance with which each account starts, and the fee of a payment.
    pub fn start_with(&mut self, held: &[Held], fee: u64) {
        self.first_seq = held.iter().map(|held| held.seq).collect();
        self.first_balance = held.iter().map(|held| held.balance).collect();
        (self.next_seq, self.fee) = (self.first_seq.clone(), fee);
    }

    /// What an account must hold once all final payments of this run are credited.
    pub fn balance(&self, account: u32) -> i128 {
        let first = self.first_balance.get(index(account)).copied().unwrap_or_default();
        let (change, _) = self.expected(account);
        let fees = i128::from(self.paid(account)).saturating_mul(self.fee.into());
        i128::from(first).saturating_add(change).saturating_sub(fees)
    }

    /// Whether an account has the money for its next payment.
    pub fn can_pay(&self, account: u32) -> bool {
        let amount = self.planned(account, self.next_seq(account)).amount;
        self.balance(account) >= amount.saturating_add(self.fee).into()
    }

    /// What payment `seq` of an account is.
    pub fn planned(&self, account: u32, seq: u64) -> Planned {
        let draw = mix(self.plan.seed ^ mix(u64::from(account) ^ mix(seq)));
        let [a, b, c, d, e, f, g, h] = draw.to_le_bytes();
        let cross = self.shards > 1 && below(u16::from_le_bytes([a, b]), self.plan.cross_share);
        let hot =
            self.plan.hot_accounts > 0 && below(u16::from_le_bytes([c, d]), self.plan.hot_share);
        let home = self.shard_of(account);
        let second = mix(draw);
        let shard = if cross {
            let others = u64::from(self.shards.saturating_sub(1));
            let step = part(second >> 48, others).saturating_add(1);
            home.saturating_add(step).checked_rem(self.shards).unwrap_or(home)
        } else {
            home
        };
        let among = if hot { self.plan.hot_accounts.min(self.per_shard) } else { self.per_shard };
        let chosen = part(second & 0xffff_ffff, u64::from(among));
        let first = shard.saturating_mul(self.per_shard);
        let mut payee = first.saturating_add(chosen);
        if payee == account {
            let next = chosen.saturating_add(1).checked_rem(self.per_shard).unwrap_or(0);
            payee = first.saturating_add(next);
        }
        let amount = u64::from(u32::from_le_bytes([e, f, g, h]))
            .checked_rem(AMOUNT_MAX)
            .unwrap_or(0)
            .saturating_add(1);
        Planned { payee, amount, cross }
    }

    fn payment(&self, account: u32, seq: u64, time_us: u64) -> Option<(Payment, &SecretKey)> {
        let key = self.keys.get(index(account))?;
        let planned = self.planned(account, seq);
        let payment = Payment::new(
            self.network,
            key.public(),
            Seq(seq),
            self.address(planned.payee),
            Amount(planned.amount),
        );
        let id_us = time_us.saturating_sub(micros(self.plan.id_age));
        Some((
            Payment { request: request_id(id_us, mix(u64::from(account) ^ mix(seq))), ..payment },
            key,
        ))
    }

    /// Signs the payments that `turns` plan for the first `span` of a step. Returns when that step
    /// should start, which is soon after the signing ends.
    pub fn sign_ahead(&mut self, turns: &[Turn], span: Duration) -> Instant {
        let began = Instant::now();
        self.sign(&Vec::from_iter(turns.iter().copied().step_by(SAMPLED)), now_us(), span);
        let needed = began.elapsed().mul_f64(1.25 * to_f64(SAMPLED as u64));
        let (start, start_us) = (Instant::now(), now_us().saturating_add(micros(needed)));
        let signed = self.sign(turns, start_us, span);
        self.ahead = vec![Vec::new(); self.keys.len()];
        for (turn, signed) in turns.iter().zip(signed) {
            if let Some(ahead) = self.ahead.get_mut(index(turn.account)) {
                *ahead = signed;
            }
        }
        start.checked_add(needed).unwrap_or(start)
    }

    /// Signs the payments of each turn, the last first, for a step that starts at `start_us`.
    fn sign(&self, turns: &[Turn], start_us: u64, span: Duration) -> Vec<Vec<Signed>> {
        let each = turns.par_iter().map(|&Turn { account, first_us, every_us }| {
            let sign = |round: u64| {
                let due_us = first_us.saturating_add(every_us.saturating_mul(round));
                let time_us = start_us.saturating_add(due_us).saturating_sub(SLACK_US);
                let seq = self.next_seq(account).saturating_add(round);
                let (payment, key) = self.payment(account, seq, time_us)?;
                Some((time_us, payment.sign(key).signature))
            };
            let rounds = micros(span).saturating_sub(first_us).div_ceil(every_us);
            let mut signed = Vec::from_iter((0..rounds).rev().filter_map(sign));
            signed.shrink_to_fit();
            signed
        });
        each.collect()
    }

    /// The account's next payment, signed. `true` if the signature had to be made now.
    pub fn next_payment(&mut self, account: u32) -> Option<(SignedPayment, bool)> {
        let (seq, now_us) = (self.next_seq(account), now_us());
        // An id from the future would cost the ledger a row of its state.
        let on_time = now_us.saturating_sub(2 * SLACK_US)..=now_us;
        let ahead = || {
            let next = self.ahead.get(index(account))?.last().copied();
            next.filter(|(time_us, _)| on_time.contains(time_us))
        };
        let made = self.open.get(&account).copied().or_else(ahead);
        let time_us = made.map_or(now_us, |(time_us, _)| time_us);
        let (payment, key) = self.payment(account, seq, time_us)?;
        let signed = match made {
            Some((_, signature)) => SignedPayment { payment, signature },
            None => payment.sign(key),
        };
        self.open.insert(account, (time_us, signed.signature));
        Some((signed, made.is_none()))
    }

    /// The payment at the account's next seq is final: it counts, and the next one may go.
    pub fn settle(&mut self, account: u32) {
        let planned = self.planned(account, self.next_seq(account));
        add(&mut self.sent, account, planned.amount);
        add(&mut self.received, planned.payee, planned.amount);
        add(&mut self.next_seq, account, 1);
        self.open.remove(&account);
        self.ahead.get_mut(index(account)).map(Vec::pop);
    }

    /// How the balance must differ from the one at the start, apart from fees, and the next seq.
    pub fn expected(&self, account: u32) -> (i128, u64) {
        let get = |list: &[u64]| i128::from(list.get(index(account)).copied().unwrap_or_default());
        (get(&self.received).saturating_sub(get(&self.sent)), self.next_seq(account))
    }

    /// Payments an account has made in this run.
    pub fn paid(&self, account: u32) -> u64 {
        let first = self.first_seq.get(index(account)).copied().unwrap_or_default();
        self.next_seq(account).saturating_sub(first)
    }
}

/// A request id. `number` tells apart one payer's ids of a millisecond.
fn request_id(time_us: u64, number: u64) -> RequestId {
    let [a, b, c, d, e, f, g, h] = number.to_be_bytes();
    // The version and the variant overwrite parts of the first and the third byte.
    RequestId::new(time_us, [0, a, 0, b, c, d, e, f, g, h])
}

fn now_us() -> u64 {
    micros(UNIX_EPOCH.elapsed().unwrap_or_default())
}

fn micros(time: Duration) -> u64 {
    u64::try_from(time.as_micros()).unwrap_or(u64::MAX)
}

fn index(account: u32) -> usize {
    usize::try_from(account).unwrap_or(usize::MAX)
}

fn add(list: &mut [u64], account: u32, amount: u64) {
    if let Some(sum) = list.get_mut(index(account)) {
        *sum = sum.saturating_add(amount);
    }
}

/// The SplitMix64 finaliser: every bit of the result depends on every bit of the argument.
fn mix(value: u64) -> u64 {
    let value = value.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let value = (value ^ (value >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let value = (value ^ (value >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    value ^ (value >> 31)
}

fn below(draw: u16, share: f64) -> bool {
    f64::from(draw) < share * 65_536.0
}

fn part(draw: u64, of: u64) -> u32 {
    u32::try_from(draw.checked_rem(of).unwrap_or(0)).unwrap_or(0)
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    /// Accounts with keys that are cheap and in no particular shard.
    pub(crate) fn accounts(level: u8, per_shard: u32, plan: Plan) -> Accounts {
        Accounts::derive(NetworkId(7), level, per_shard, plan, |i| {
            let key = |shard: ShardAddress| {
                let mut seed = [1; 32];
                seed[..4].copy_from_slice(&i.to_le_bytes());
                seed[4..8].copy_from_slice(&shard.index().to_le_bytes());
                SecretKey::from_seed(seed)
            };
            ShardAddress::all(level).map(key).collect()
        })
    }

    pub(crate) const PLAN: Plan =
        Plan { seed: 3, cross_share: 0.0, hot_share: 0.0, hot_accounts: 0, id_age: Duration::ZERO };

    #[test]
    fn shares_are_as_asked_and_nobody_pays_himself() {
        let plan = Plan { cross_share: 0.5, hot_share: 0.2, hot_accounts: 4, ..PLAN };
        let accounts = accounts(1, 50, plan);
        let (mut cross, mut hot, mut all) = (0_u32, 0_u32, 0_u32);
        for account in 0..accounts.len() {
            for seq in 0..100 {
                let planned = accounts.planned(account, seq);
                assert_ne!(planned.payee, account);
                assert!((1..=AMOUNT_MAX).contains(&planned.amount));
                assert_eq!(
                    planned.cross,
                    accounts.shard_of(planned.payee) != accounts.shard_of(account)
                );
                all += 1;
                cross += u32::from(planned.cross);
                hot += u32::from(planned.payee % 50 < 4);
            }
        }
        assert!((7_100..7_900).contains(&cross), "{cross} of {all}");
        // 20 % asked for, and 4 in 50 of the rest by chance.
        assert!((3_600..4_400).contains(&hot), "{hot} of {all}");
    }

    const MINUTE: Duration = Duration::from_secs(60);

    /// Signs what the first account pays in a minute, for a step that has begun `late_s` ago.
    fn sign_late(accounts: &mut Accounts, every_s: u64, late_s: u64) {
        let [every_us, late_us] = [every_s, late_s].map(Duration::from_secs).map(micros);
        let turn = Turn { account: 0, first_us: 0, every_us };
        accounts.ahead = accounts.sign(&[turn], now_us().saturating_sub(late_us), MINUTE);
    }

    #[test]
    fn only_the_payments_that_are_due_are_signed_ahead() {
        let mut accounts = accounts(0, 3, PLAN);
        let turn = |account, first_s: u64| Turn {
            account,
            first_us: first_s * 1_000_000,
            every_us: 25_000_000,
        };
        accounts.sign_ahead(&[turn(2, 0), turn(0, 10), turn(1, 60)], MINUTE);
        assert_eq!(Vec::from_iter(accounts.ahead.iter().map(Vec::len)), [2, 0, 3]);
    }

    #[test]
    fn a_payment_is_signed_anew_unless_it_leaves_at_its_planned_time() {
        let mut accounts = accounts(0, 3, PLAN);
        // The payments are planned for 20 s ago, for now, and for 20 s from now.
        sign_late(&mut accounts, 20, 20);
        for is_planned in [false, true, false] {
            let (signed, is_new) = accounts.next_payment(0).unwrap();
            assert!(signed.is_signed() && is_new != is_planned);
            assert_eq!(accounts.next_payment(0), Some((signed, false)), "it is signed once");
            accounts.settle(0);
        }
    }

    #[test]
    fn ids_have_the_wanted_age_however_late_the_run_is() {
        let mut accounts = accounts(0, 3, Plan { id_age: 60 * MINUTE, ..PLAN });
        let mut ids = std::collections::BTreeSet::new();
        for late_s in [0, 100, 3_000] {
            sign_late(&mut accounts, 20, late_s);
            let (signed, _) = accounts.next_payment(0).unwrap();
            let id = signed.payment.request;
            assert!(signed.is_signed() && id.is_version_7() && ids.insert(id));
            assert_eq!(now_us().saturating_sub(id.time_us()) / 60_000_000, 60);
            accounts.settle(0);
        }
    }

    #[test]
    fn sums_over_all_accounts_balance() {
        let mut accounts = accounts(0, 5, PLAN);
        for account in [0, 1, 1, 4, 0] {
            accounts.settle(account);
        }
        let sum: i128 = (0..5).map(|account| accounts.expected(account).0).sum();
        assert_eq!(sum, 0);
        assert_eq!(
            (0..5).map(|account| accounts.expected(account).1).collect::<Vec<_>>(),
            [2, 2, 0, 0, 1]
        );
        let mut held = vec![Held::default(); accounts.addresses().len()];
        held[2].seq = 9;
        accounts.start_with(&held, 0);
        assert_eq!((accounts.next_seq(2), accounts.paid(2)), (9, 0));
    }
}
