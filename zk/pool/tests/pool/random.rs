//! Random deposits, payments, withdrawals and replays, against a table of balances. Transfers wait,
//! so they overtake and exclude each other, and expire.
//!
//! `SMT_SEED` and `SMT_STEPS` choose other and longer runs.

use crate::world::*;
use ark_ff::UniformRand as _;
use smt_pool::{Draft, Status, Transfer};
use smt_pool_program::{ENTRY_BYTES, FIRST_BYTES};
use smt_types::credit::Content;
use smt_types::{Bounded, Limits};
use smt_zk::Seeded;
use std::collections::BTreeMap;

const USERS: usize = 3;

/// A transfer that has been proven. Without a payee it is a withdrawal.
#[derive(Clone)]
struct Proven {
    payer: usize,
    payee: Option<usize>,
    draft: Draft,
    transfer: Transfer,
}

struct Run {
    world: World,
    random: Seeded,
    proven: Vec<Proven>,
    balances: [u64; USERS],
    withdrawn: u64,
    /// The first deposit for the pool's quota, and all storage fees.
    for_storage: u64,
}

impl Run {
    fn below(&mut self, end: usize) -> usize {
        (u64::rand(&mut self.random) % end as u64) as usize
    }

    /// Returns what has happened.
    fn step(&mut self) -> &'static str {
        let (payer, payee) = (self.below(USERS), self.below(USERS));
        // Large amounts need merges.
        let (balance, tenths) = (self.balances[payer], [0, 0, 8][self.below(3)]);
        let least = balance * tenths / 10;
        let amount = 1 + least + self.below((balance - least) as usize + 100) as u64;
        let (order, payee) = match self.below(10) {
            0..3 => return self.deposit(payer),
            3..7 => (send(payee as u8, amount), Some(payee)),
            7 | 8 => (withdraw(amount), None),
            _ => (exit(), None),
        };
        let Ok(draft) = self.world.draft(payer as u8, &order) else { return "insufficient" };
        self.proven.push(Proven { payer, payee, transfer: prove_quickly(&draft), draft });
        let age = self.below(8).saturating_sub(4);
        if self.below(12) == 0 {
            self.world.shard.wait_until(self.world.shard.now_ms() + 180_000);
        }
        self.submit(self.proven[self.proven.len().saturating_sub(1 + age)].clone())
    }

    fn deposit(&mut self, user: usize) -> &'static str {
        let (least, fee) = (self.world.pool.least_deposit().0, self.world.pool.storage_fee().0);
        let amount = [1, least, 5_000, 5_000, 5_000, 7_777][self.below(6)];
        assert_eq!(self.world.deposit(user as u8, amount).is_ok(), amount >= least);
        if amount < least {
            return "returned";
        }
        self.balances[user] += amount - fee;
        self.for_storage += fee;
        "deposit"
    }

    fn submit(&mut self, Proven { payer, payee, draft, transfer }: Proven) -> &'static str {
        let is_late = self.world.shard.now_ms() >= transfer.spend.expires_ms();
        let (status, outcome) = (self.world.status(&transfer), self.world.submit(&transfer));
        if status != Status::Open {
            let kind = if is_late { "expired" } else { "spent" };
            assert_eq!(outcome.unwrap_err(), kind);
            return kind;
        }
        outcome.unwrap();
        self.balances[payer] -= draft.amount.0 + draft.fees.0;
        *payee.map_or(&mut self.withdrawn, |payee| &mut self.balances[payee]) += draft.amount.0;
        if transfer.spend.outputs.is_none() {
            return "exit";
        }
        self.for_storage += self.world.pool.storage_fee().0;
        if draft.is_merge { "merge" } else { payee.map_or("withdrawal", |_| "payment") }
    }

    fn check(&self) {
        let (World { shard, pool }, head, log) = (&self.world, self.world.head(), self.world.log());
        let accounts: [_; USERS] =
            std::array::from_fn(|user| log.scan(&key(user as u8).viewing_key()));
        assert_eq!(accounts.each_ref().map(|account| account.balance().0), self.balances);
        let unspent: u64 = self.balances.iter().sum();
        let storage = Content::Memo(Bounded::truncated("storage".into()));
        let purchases = shard
            .sent
            .iter()
            .filter(|credit| credit.payer == pool.address && credit.content == storage)
            .count() as u64;
        let spare = head.for_gas + self.for_storage
            - shard.objects().quota(&pool.address).deposit.0
            - purchases * pool.fee.0;
        assert_eq!((head.shielded, shard.balance(pool.address)), (unspent, unspent + spare));
        assert_eq!(shard.balance(SHOP), self.withdrawn);
        let notes: usize = accounts.iter().map(|account| account.notes.len()).sum();
        // Each group has booked one exit.
        assert!(notes as u32 + head.entries - head.groups <= head.groups);
        assert_eq!(head.booked_bytes, FIRST_BYTES + u64::from(head.groups) * ENTRY_BYTES);
        self.world.check_storage();
        self.world.check_payments(&log);
    }
}

fn run(world: World) {
    let setting =
        |name, default: u64| std::env::var(name).map_or(default, |text| text.parse().unwrap());
    let (seed, steps) = (setting("SMT_SEED", 1), setting("SMT_STEPS", 100));
    let random = Seeded::new(blake3::hash(&seed.to_le_bytes()).as_bytes());
    let for_storage = world.shard.objects().quota(&world.pool.address).deposit.0;
    let mut run =
        Run { world, random, proven: Vec::new(), balances: [0; USERS], withdrawn: 0, for_storage };
    let mut counts = BTreeMap::new();
    for step in 1..=steps {
        *counts.entry(run.step()).or_insert(0) += 1;
        run.check();
        if step % 100 == 0 {
            println!("seed {seed}, step {step} of {steps}: {counts:?}");
        }
    }
    for kind in ["deposit", "payment", "withdrawal", "exit", "merge", "spent", "expired"] {
        assert!(counts.contains_key(kind), "the run has no {kind}: {counts:?}");
    }
}

#[test]
fn without_prices_the_balance_is_the_sum_of_the_unspent_notes() {
    run(World::with(Limits::DEVELOPMENT));
}

#[test]
fn with_prices_the_balance_is_that_sum_and_the_unspent_fees() {
    run(World::new(&[]));
}
