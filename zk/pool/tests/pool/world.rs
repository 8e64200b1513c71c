//! A pool on such a ledger, and its users. A user is the number that its seed repeats.

use crate::shard::{PAYER, Shard, account};
use ark_bn254::Fr;
use smt_ledger::objects::{MAX_FUEL, RegistryMethod, founded_address, price_of};
use smt_object::host;
use smt_object::test::{Local, user};
use smt_pool::*;
use smt_pool_program::{Element, Output, Withdrawal};
use smt_types::crypto::Field;
use smt_types::limits::UNIT_BYTES;
use smt_types::{Address, Amount, Limits, PaymentId, Prices, Seq, ShardAddress};
use smt_zk::{Inputs, R1cs, Solver};
use std::sync::LazyLock;

pub const ANN: u8 = 1;
pub const BOB: u8 = 2;

/// A public account.
pub const SHOP: Address = Address([5; 32]);

/// The fee of [`Limits::PUBLIC`], and the pool's fees in [`World::new`].
pub const FEE: u64 = 10;
pub const STORAGE_FEE: u64 = 30;
pub const GAS_FEE: u64 = 30;

pub static R1CS: LazyLock<R1cs> = LazyLock::new(constraints);
pub static SOLVER: LazyLock<Solver> =
    LazyLock::new(|| Solver::new(&R1CS).expect("the constraints determine every signal"));

pub fn key(user: u8) -> SpendingKey {
    SpendingKey::from_seed(&[user; 32])
}

pub fn send(payee: u8, amount: u64) -> Order {
    Order::Send {
        payee: key(payee).viewing_key().address(),
        amount: Amount(amount),
        memo: "for tea".into(),
    }
}

pub fn withdraw(amount: u64) -> Order {
    Order::Withdraw { payee: SHOP, amount: Amount(amount), memo: String::new() }
}

/// With the longest memo.
pub fn exit() -> Order {
    Order::Exit { payee: SHOP, memo: "x".repeat(64) }
}

/// Always the same, so equal amounts make equal notes.
pub fn memo(user: u8, doublings: u8) -> String {
    key(user).viewing_key().deposit_memo(&account(PAYER), &[0; 32], doublings)
}

/// Limits under which the price of storage doubles every 20 units.
pub fn small_shard() -> Limits {
    Limits {
        prices: Limits::PUBLIC.prices.map(|prices| Prices { units_max: 320, ..prices }),
        ..Limits::PUBLIC
    }
}

/// A nullifier in a narrow range. Its zeros make the key of a row as long as it can be.
pub fn mark(number: u64) -> Element {
    smt_object::zk::element(number.into())
}

pub fn elements(inputs: &Inputs) -> Vec<Fr> {
    inputs.0.iter().flat_map(|(_, values)| values).map(Field::to_ark).collect()
}

pub fn input<'a>(inputs: &'a mut Inputs, name: &str) -> &'a mut Vec<Field> {
    &mut inputs.0.iter_mut().find(|(found, _)| *found == name).unwrap().1
}

/// Has the same outcome as proving, in a fraction of the time: checks all constraints, and forges a
/// proof of the claim that they give.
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
        let mut world = World::with(Limits::PUBLIC);
        notes.iter().for_each(|amount| world.deposit(ANN, amount + STORAGE_FEE).unwrap());
        world
    }

    pub fn with(limits: Limits) -> World {
        World::of(Shard::new(limits), first_units(0))
    }

    /// Founds the pool of the shard's terms, and gives it so many units and its first gas.
    pub fn of(mut shard: Shard, units: u32) -> World {
        let arguments = shard.terms.to_arguments();
        let address = shard.start(PROGRAM, RegistryMethod::Found, |program| {
            (program, arguments.clone(), GUESTS_RATE)
        });
        assert_eq!(
            address,
            founded_address(ShardAddress::ROOT, &program_hash(), &arguments, GUESTS_RATE)
        );
        World::at(shard, address, units)
    }

    pub fn at(mut shard: Shard, address: Address, units: u32) -> World {
        shard.fund(address, units);
        shard.buy_gas(address, FIRST_GAS);
        let pool = Pool {
            address,
            terms: shard.terms.clone(),
            fee: shard.objects().limits().fee(),
            doublings: 0,
        };
        let mut world = World { shard, pool };
        world.reprice(16);
        world
    }

    pub fn state<T: Data>(&self, key: &[u8]) -> T {
        let entries =
            self.shard.objects().entries(&self.pool.address, &key[..key.len() - 1], 4_096);
        T::from_bytes(&entries.iter().find(|(found, _)| found == key).unwrap().1).unwrap()
    }

    pub fn head(&self) -> Head {
        self.state(HEAD_KEY)
    }

    pub fn gas(&self) -> u64 {
        self.shard.objects().gas(&self.pool.address).balance
    }

    pub fn used(&self) -> u64 {
        self.shard.objects().usage(&self.pool.address).bytes()
    }

    pub fn units(&self) -> u32 {
        self.shard.objects().quota(&self.pool.address).units
    }

    /// The bytes that the pool has and has not booked.
    pub fn room(&self) -> u64 {
        u64::from(self.units()) * UNIT_BYTES - self.head().booked_bytes
    }

    pub fn check_storage(&self) {
        let (used, booked) = (self.used(), self.head().booked_bytes);
        assert!(used <= booked, "the pool uses {used} bytes and has booked {booked}");
    }

    /// Checks that the log has the ledger's numbers for all withdrawals, which go to [`SHOP`].
    pub fn check_payments(&self, log: &Log) {
        let recorded = log.entries().iter().filter_map(|entry| {
            let Action::Spend(spend) = &entry.action else { return None };
            let (amount, number) = (spend.withdrawal.as_ref()?.amount, Seq(entry.payment.unwrap()));
            Some((number, PaymentId::of_message(&self.pool.address, number), amount))
        });
        let paid = self
            .shard
            .sent
            .iter()
            .filter(|credit| credit.payer == self.pool.address && credit.payee == SHOP);
        assert_eq!(
            Vec::from_iter(recorded),
            Vec::from_iter(paid.map(|credit| (credit.seq, credit.payment, credit.amount.0)))
        );
    }

    /// From now on users pay the price of the unit that is so far ahead. A wallet looks 16 units
    /// ahead.
    pub fn reprice(&mut self, ahead: u32) {
        let Some(prices) = self.shard.objects().limits().prices else { return };
        let unit = (self.shard.objects().units_in_use() + ahead).min(prices.units_max - 1);
        self.pool.doublings =
            (price_of(&prices, unit, 1).unwrap().0 / prices.unit_price.0).ilog2() as u8;
    }

    /// Somebody else buys all the storage that is left.
    pub fn sell_out(&mut self) {
        self.shard.fund(self.shard.payer(), 99_999);
    }

    /// A spend of the greatest length, under the root of the first entry. It is an exit unless it
    /// `makes_notes`.
    pub fn longest(&self, nullifiers: [u64; 2], makes_notes: bool) -> Spend {
        let output = Output { note: [0x2f; 32], ciphertext: [0xff; _] };
        Spend {
            anchor: 0,
            expires_min: (self.shard.now_ms() / 60_000) as u32 + 30,
            doublings: self.pool.doublings,
            nullifiers: nullifiers.map(mark),
            outputs: makes_notes.then(|| [output.clone(), output]),
            withdrawal: Some(Withdrawal {
                payee: smt_object::Address(SHOP.0),
                amount: 1 << 32,
                memo: "é".repeat(32),
            }),
        }
    }

    pub fn log(&self) -> Log {
        let (head, mut entries) = (self.head(), Vec::new());
        while entries.len() < head.entries as usize {
            let arguments = (entries.len() as u32,).to_bytes();
            let page = self
                .shard
                .objects()
                .query(&self.pool.address, ENTRIES, &arguments, 0, None)
                .unwrap();
            assert!(page.fuel < MAX_FUEL / 2, "a page takes {} fuel", page.fuel);
            entries.extend(Vec::<Entry>::from_bytes(&page.outcome.unwrap()).unwrap());
        }
        Log::new(entries, &head).unwrap()
    }

    pub fn account(&self, user: u8) -> Account {
        self.log().scan(&key(user).viewing_key())
    }

    pub fn deposit(&mut self, user: u8, amount: u64) -> Result<(), String> {
        self.pay(amount, &memo(user, self.pool.doublings))
    }

    /// Pays the pool. What it does not take has to come back.
    pub fn pay(&mut self, amount: u64, memo: &str) -> Result<(), String> {
        let (before, entries) = (self.shard.balance(self.shard.payer()), self.head().entries);
        let outcome = self.shard.pay(self.pool.address, amount, memo).remove(0).outcome;
        let is_taken = self.head().entries > entries;
        let paid = before - self.shard.balance(self.shard.payer());
        assert_eq!(paid, self.pool.fee.0 + if is_taken { amount } else { 0 });
        if is_taken {
            Ok(())
        } else {
            Err(outcome.err().map_or(String::new(), |failure| failure.kind))
        }
    }

    pub fn draft(&self, user: u8, order: &Order) -> Result<Draft, DraftError> {
        let (log, key) = (self.log(), key(user));
        Draft::new(
            &self.pool,
            &log,
            &key,
            &log.scan(&key.viewing_key()),
            order,
            self.shard.now_ms(),
        )
    }

    /// The error is the kind of the refusal.
    pub fn submit(&mut self, transfer: &Transfer) -> Result<(), String> {
        let outcome = self.begin(transfer);
        self.shard.settle();
        outcome
    }

    /// The same without a cut, so its payments and purchases are still on their way.
    pub fn begin(&mut self, transfer: &Transfer) -> Result<(), String> {
        let outcome = self.shard.begin_call(
            self.pool.address,
            TRANSFER,
            transfer.to_arguments(),
            TRANSFER_FUEL,
        );
        self.check_storage();
        outcome
            .map(drop)
            .map_err(|failure| if failure.kind.is_empty() { failure.text } else { failure.kind })
    }

    /// Begins a spend with a forged proof. `log` has to reach its anchor.
    pub fn forge(&mut self, log: &Log, spend: Spend) -> Result<(), String> {
        self.begin(&insecure::forge(&self.pool, log, spend))
    }

    pub fn run(&mut self, user: u8, order: &Order) -> Result<(), String> {
        self.submit(&prove_quickly(&self.draft(user, order).unwrap()))
    }

    pub fn status(&self, transfer: &Transfer) -> Status {
        self.log().status(transfer, self.shard.now_ms())
    }

    /// The same pool in a native test, which can set its head and refuse its payments. There it can
    /// only take exits, because such a test's registry does not answer `storage`.
    pub fn to_local(&self, head: &Head) -> (Local<smt_pool_program::Pool>, Pool) {
        let mut local =
            Local::create(user(1), (self.pool.terms.clone(),)).unwrap().with_fee(self.pool.fee.0);
        let state = self.shard.objects().entries(&self.pool.address, &[], usize::MAX);
        local.by_paying(user(1), head.shielded, |_| {
            state.iter().for_each(|(key, value)| host::write(key, value));
            host::write(HEAD_KEY, &head.to_bytes());
        });
        local.pass(self.shard.now_ms() - local.now());
        let pool = Pool { address: Address(local.address().0), ..self.pool.clone() };
        (local, pool)
    }
}
