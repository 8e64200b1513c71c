//! A pool on such a ledger, and its users. A user is the number that its seed repeats.

use crate::shard::Shard;
use ark_bn254::Fr;
use smt_ledger::objects::RegistryMethod;
use smt_pool::*;
use smt_types::crypto::Field;
use smt_types::{Address, Amount, Digest, Limits};
use smt_zk::{Inputs, R1cs, Solver};
use std::sync::LazyLock;

pub const ANN: u8 = 1;
pub const BOB: u8 = 2;

/// A public account.
pub const SHOP: Address = Address([5; 32]);

/// The fee of [`Limits::PUBLIC`], and the pool's fees in [`World::new`].
pub const FEE: u64 = 10;
pub const STORAGE_FEE: u64 = 200;
pub const GAS_FEE: u64 = 30;

pub static R1CS: LazyLock<R1cs> = LazyLock::new(constraints);
pub static SOLVER: LazyLock<Solver> =
    LazyLock::new(|| Solver::new(&R1CS).expect("the constraints determine every signal"));

pub fn key(user: u8) -> SpendingKey {
    SpendingKey::from_seed(&[user; 32])
}

pub fn send(payee: u8, amount: u64) -> Order {
    Order::Send { payee: key(payee).viewing_key().address(), amount: Amount(amount), memo: "for tea".into() }
}

pub fn withdraw(amount: u64) -> Order {
    Order::Withdraw { payee: SHOP, amount: Amount(amount), memo: String::new() }
}

/// With the longest memo.
pub fn exit() -> Order {
    Order::Exit { payee: SHOP, memo: "x".repeat(64) }
}

pub fn elements(inputs: &Inputs) -> Vec<Fr> {
    inputs.0.iter().flat_map(|(_, values)| values).map(Field::to_ark).collect()
}

pub fn input<'a>(inputs: &'a mut Inputs, name: &str) -> &'a mut Vec<Field> {
    &mut inputs.0.iter_mut().find(|(found, _)| *found == name).unwrap().1
}

/// Has the same outcome as proving, in a fraction of the time: checks all constraints, and forges a proof of the claim that they give.
pub fn prove_quickly(draft: &Draft) -> Transfer {
    let signals = SOLVER.signals(&R1CS, &elements(&draft.inputs)).unwrap();
    assert_eq!(R1CS.violated(&signals), None);
    Transfer { spend: draft.spend.clone(), proof: insecure::proof_of(signals[1].into()) }
}

pub struct World {
    pub shard: Shard,
    pub pool: Pool,
}

impl World {
    /// A network with prices, in which Ann has notes of these amounts.
    pub fn new(notes: &[u64]) -> World {
        let mut world = World::with(Limits::PUBLIC, STORAGE_FEE);
        notes.iter().for_each(|amount| world.deposit(ANN, amount + STORAGE_FEE).unwrap());
        world
    }

    pub fn with(limits: Limits, storage_fee: u64) -> World {
        World::of(Shard::new(limits), terms(&Digest([9; 32]), &VerifyingKey::development(), Amount(storage_fee)))
    }

    pub fn of(mut shard: Shard, terms: Terms) -> World {
        let address = shard.create(PROGRAM, terms.to_arguments());
        shard.fund(address, 2);
        shard.buy_gas(address, FIRST_GAS);
        if shard.objects().limits().prices.is_some() {
            shard.registry(RegistryMethod::SetRates, &(address.0, 0u64, GUESTS_RATE)).unwrap();
            // The owner of a sealed object is a guest like anybody else.
            shard.registry(RegistryMethod::Seal, &(address.0,)).unwrap();
        }
        World { pool: Pool { address, terms, fee: shard.objects().limits().fee() }, shard }
    }

    pub fn state<T: Data>(&self, key: &[u8]) -> T {
        let entries = self.shard.objects().entries(&self.pool.address, &key[..key.len() - 1], 4_096);
        T::from_bytes(&entries.iter().find(|(found, _)| found == key).unwrap().1).unwrap()
    }

    pub fn head(&self) -> Head {
        self.state(HEAD_KEY)
    }

    pub fn gas(&self) -> u64 {
        self.shard.objects().gas(&self.pool.address).balance
    }

    pub fn log(&self) -> Log {
        let (head, mut entries) = (self.head(), Vec::new());
        while entries.len() < head.entries as usize {
            let arguments = entries_arguments(entries.len() as u32);
            let page = self.shard.objects().query(&self.pool.address, ENTRIES, &arguments, 0, None).unwrap();
            assert!(page.fuel < smt_ledger::objects::MAX_FUEL / 2, "a page takes {} fuel", page.fuel);
            entries.extend(Vec::<Entry>::from_bytes(&page.outcome.unwrap()).unwrap());
        }
        Log::new(entries, &head).unwrap()
    }

    pub fn account(&self, user: u8) -> Account {
        self.log().scan(&key(user).viewing_key())
    }

    /// Always with the same memo, so equal amounts make equal notes.
    pub fn deposit(&mut self, user: u8, amount: u64) -> Result<(), String> {
        self.pay(amount, &key(user).viewing_key().deposit_memo(&[0; 32]))
    }

    /// Pays the pool. What it does not take has to come back.
    pub fn pay(&mut self, amount: u64, memo: &str) -> Result<(), String> {
        let (before, entries) = (self.shard.balance(self.shard.payer()), self.head().entries);
        let outcome = self.shard.pay(self.pool.address, amount, memo).remove(0).outcome;
        let is_taken = self.head().entries > entries;
        let paid = before - self.shard.balance(self.shard.payer());
        assert_eq!(paid, self.pool.fee.0 + if is_taken { amount } else { 0 });
        if is_taken { Ok(()) } else { Err(outcome.err().map_or("no_room".into(), |failure| failure.kind)) }
    }

    pub fn draft(&self, user: u8, order: &Order) -> Result<Draft, DraftError> {
        let (log, key) = (self.log(), key(user));
        Draft::new(&self.pool, &log, &key, &log.scan(&key.viewing_key()), order)
    }

    /// The error is the kind of the refusal.
    pub fn submit(&mut self, transfer: &Transfer) -> Result<(), String> {
        let outcome = self.shard.call(self.pool.address, TRANSFER, transfer.to_arguments(), TRANSFER_FUEL);
        outcome.map(drop).map_err(|failure| if failure.kind.is_empty() { failure.text } else { failure.kind })
    }

    pub fn run(&mut self, user: u8, order: &Order) -> Result<(), String> {
        self.submit(&prove_quickly(&self.draft(user, order).unwrap()))
    }
}
