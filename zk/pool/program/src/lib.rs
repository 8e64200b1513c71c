//! The program of the shielded pool. `docs/internals/pool.md` explains its design.
//!
//! A *note* is an amount with a hidden owner. A *deposit* turns a public payment into a note. A
//! *spend* consumes two notes and publishes their *nullifiers*, so that they cannot be spent again.
//! It can create two new notes, withdraw money, or both. A spend that only withdraws is an *exit*.
//! Each deposit and each spend adds an *entry* to the pool's log.
//!
//! The pool has no owner, so it charges fees and buys its own gas and storage from the registry. It
//! *books* storage before it takes money, so even a full pool has room for all notes to exit.
//!
//! Wallets trust only the module that is built into them. After a change here, run
//! `scripts/generate pool --write`.

mod frontier;
mod nullifiers;
mod records;

pub use frontier::{DEPTH, GROUPS_MAX};
pub use records::*;

use frontier::{Frontier, ZERO};
use smt_object::*;

/// The number of log entries that are stored together in one row, to save the overhead of rows.
const ROW_ENTRIES: u32 = 8;

/// The maximum number of rows that one call of `entries` reads.
const PAGE_ROWS: usize = 12;

/// The bytes of storage that an empty pool needs for its program, its fixed rows, and two purchases
/// that wait for their replies.
pub const FIRST_BYTES: u64 = 2 << 20;

/// The bytes that are booked for a deposit or a transfer together with one later exit. That
/// includes their share of the overhead of rows.
pub const ENTRY_BYTES: u64 = (64 << 10) / ENTRIES_PER_UNIT;

/// The size of the parts in which the proving key is uploaded and downloaded, in bytes.
pub const KEY_PART_BYTES: usize = 60_000;

/// The bytes of storage that are booked for one part of the proving key.
pub const STORED_PART_BYTES: u64 = KEY_PART_BYTES as u64 * 3 / 2 + 1_000;

/// How far ahead a transfer may expire, in milliseconds.
const LIFETIME_MS_MAX: u64 = 60 * 60_000;

/// The registry's getter for an object's capacity and the price of storage.
const STORAGE: Handle<(), (Address,), (u64, u64)> = Handle::with_id(17);

/// The pool buys gas once it has collected the gas fees of this many spends.
pub const SPENDS_PER_PURCHASE: u64 = 16;

/// A shielded pool. Money enters and leaves in public. Inside, nobody sees payer, payee or amount.
/// Use it with `smt-node wallet`.
#[shared_object]
pub struct Pool {
    terms: Value<Terms>,
    head: Head,
    /// All entries. Wallets restore their notes from them, even after the shard has pruned its
    /// history.
    log: List<Vec<Entry>>,
    /// The nullifiers of all spent notes.
    spent: Map<Element, Vec<Element>>,
    frontier: Value<Frontier>,
    /// The parts of the proving key's file.
    key: List<Vec<u8>>,
    /// How many payments the pool has made.
    payments: u64,
    is_buying_gas: bool,
    is_buying_storage: bool,
}

#[shared_object]
impl Pool {
    #[init]
    fn init(&mut self, terms: Terms) {
        self.head =
            Head { booked_bytes: FIRST_BYTES, missing_key: terms.proving_key, ..Head::default() };
        self.terms.set(&terms);
    }

    /// Returns the pool's network, its keys, and the lowest price of storage.
    #[getter(1)]
    pub fn terms(&self) -> Terms {
        check_query();
        self.stored_terms()
    }

    /// Returns the length and hash of the log, and the sum of all unspent notes.
    #[getter(2)]
    pub fn head(&self) -> Head {
        check_query();
        self.head.clone()
    }

    /// Returns up to 96 entries of the log, starting at number `from`.
    #[getter(3)]
    pub fn entries(&self, from: u32) -> Vec<Entry> {
        check_query();
        let rows = (from / ROW_ENTRIES..).take(PAGE_ROWS).map_while(|index| self.log.get(index));
        rows.flatten().skip((from % ROW_ENTRIES) as usize).collect()
    }

    /// Turns a payment into a note for the owner that its memo hides.
    #[receiver(4)]
    pub fn deposit(&mut self, payment: Payment) -> Result<()> {
        let deposit = Deposit::from_memo(&payment.memo);
        let deposit = deposit
            .ok_or_else(|| Refusal::new("bad_memo", "deposit with `smt-node wallet shield`"))?;
        ensure!(
            self.head.missing_key == ZERO,
            "not_ready",
            "the pool does not have its proving key yet"
        );
        let terms = self.stored_terms();
        let least = terms.least_deposit(deposit.doublings, fee());
        ensure!(payment.amount >= least, "too_little", "the least deposit is {least}");
        let unit_price = self.book_entry(&terms, deposit.doublings)?;

        let fees = terms.storage_fee(deposit.doublings, fee());
        let amount = payment.amount.checked_sub(fees).ok_or_else(out_of_range)?;
        self.head.shielded = self.head.shielded.checked_add(amount).ok_or_else(out_of_range)?;
        let root =
            self.add_notes([poseidon(&[deposit.hidden_owner, zk::element(amount.into())]), ZERO]);
        let action = Action::Deposit(deposit.paid_by(&caller()), amount);
        self.record(Entry { time_ms: now(), root: Some(root), fees, payment: None, action });
        self.top_up_storage(unit_price);
        Ok(())
    }

    /// Spends two notes. Anybody may call this, so sign with a new key to stay anonymous.
    #[mutator(5)]
    pub fn transfer(&mut self, transfer: Transfer) -> Result<()> {
        // A gateway simulates this call before it accepts it, but the state can change in between.
        // So make all checks that depend on the state before verifying the proof, which is the
        // expensive part. A call that fails after its simulation then costs the pool little gas.
        let Transfer { spend, proof } = transfer;
        check_form(&spend)?;
        let is_spent =
            spend.nullifiers.iter().any(|nullifier| nullifiers::contains(&self.spent, nullifier));
        ensure!(
            !is_spent && spend.nullifiers[0] != spend.nullifiers[1],
            "spent",
            "a note has been spent already"
        );
        let terms = self.stored_terms();
        let unit_price =
            if spend.outputs.is_some() { self.book_entry(&terms, spend.doublings)? } else { 0 };
        let (fees, released) = spend
            .fees(&terms, fee())
            .zip(spend.released(&terms, fee()))
            .ok_or_else(out_of_range)?;
        let claim = self.claim(&spend, &terms, released)?;
        ensure!(
            groth16_verify(&terms.key, &proof, &[claim]),
            "bad_proof",
            "the proof is not for this transfer"
        );

        spend
            .nullifiers
            .iter()
            .for_each(|nullifier| nullifiers::insert(&mut self.spent, nullifier));
        self.head.shielded = self.head.shielded.checked_sub(released).ok_or_else(out_of_range)?;
        self.head.for_gas += gas_fee(fee());
        let payment = spend.withdrawal.as_ref().map(|Withdrawal { payee, amount, memo }| {
            pay(*payee, *amount, memo);
            self.count_payment()
        });
        let root =
            spend.outputs.as_ref().map(|[first, second]| self.add_notes([first.note, second.note]));
        self.record(Entry {
            time_ms: now(),
            root,
            fees,
            payment,
            action: Action::Spend(Box::new(spend)),
        });
        self.top_up_gas();
        self.top_up_storage(unit_price);
        Ok(())
    }

    /// Ends a purchase of gas. Money that has come back is kept for the next purchase.
    #[reply(6)]
    fn bought_gas(&mut self, _reply: Result<()>) {
        self.head.for_gas += amount();
        self.is_buying_gas = false;
    }

    #[reply(7)]
    fn bought_storage(&mut self, _reply: Result<()>) {
        self.is_buying_storage = false;
    }

    /// Stores the next part of the proving key. `rest` is the hash of all later parts. Anybody may
    /// call this.
    #[mutator(8)]
    pub fn add_key_part(&mut self, part: Vec<u8>, rest: [u8; 32]) -> Result<()> {
        let is_next =
            self.head.missing_key != ZERO && key_hash(&part, &rest) == self.head.missing_key;
        ensure!(is_next, "wrong_part", "this is not the next part of the pool's proving key");
        self.book(STORED_PART_BYTES)?;
        self.key.push(&part);
        self.head.missing_key = rest;
        Ok(())
    }

    /// Returns a part of the proving key's file, or no bytes if there is no such part.
    #[getter(9)]
    pub fn key_part(&self, number: u32) -> Vec<u8> {
        check_query();
        self.key.get(number).unwrap_or_default()
    }

    fn stored_terms(&self) -> Terms {
        self.terms.get().expect("`init` has set them")
    }

    /// Computes the circuit's only public input, a hash of everything that the proof must match.
    /// `poseidon` refuses numbers that are not below the field's modulus, so nobody can spend a
    /// note again with a second encoding of its nullifier.
    fn claim(&self, spend: &Spend, terms: &Terms, released: u64) -> Result<Element> {
        let row = self.log.get(spend.anchor / ROW_ENTRIES).unwrap_or_default();
        let root = row.get((spend.anchor % ROW_ENTRIES) as usize).and_then(|entry| entry.root);
        let root = root.ok_or_else(|| {
            Refusal::new("unknown_root", "the anchor is no entry that has added notes")
        })?;
        let notes = match &spend.outputs {
            Some([first, second]) => [first.note, second.note],
            // The circuit always creates two notes. For an exit, both must have the amount 0, so
            // that no money is left behind.
            None => [poseidon(&[ZERO, ZERO]); 2],
        };
        let ([first, second], binding) = (spend.nullifiers, spend.binding(terms, &object()));
        Ok(poseidon(&[
            root,
            first,
            second,
            notes[0],
            notes[1],
            zk::element(released.into()),
            binding,
        ]))
    }

    /// Books `bytes` of storage, or fails if the pool has no room for them. Returns the current
    /// price of a unit of storage, or 0 if none is for sale.
    fn book(&mut self, bytes: u64) -> Result<u64> {
        let (capacity, unit_price) = call(registry(), STORAGE, (object(),))?;
        self.head.booked_bytes += bytes;
        // While a purchase is under way, keep room for one more entry. If that purchase fails, it
        // takes a new entry to start the next one.
        let needed = self.head.booked_bytes + if self.is_buying_storage { ENTRY_BYTES } else { 0 };
        ensure!(needed <= capacity, "state_full", "the pool has no room; withdraw whole notes");
        Ok(unit_price)
    }

    /// Books storage for an entry that adds notes and for one exit, and returns the price as `book`
    /// does. One exit is enough, because a transfer can make two notes of value only by spending at
    /// least one. So exits need no booking, and always have room.
    fn book_entry(&mut self, terms: &Terms, doublings: u8) -> Result<u64> {
        ensure!(
            self.head.groups < GROUPS_MAX,
            "tree_full",
            "the pool takes no more notes; withdraw whole notes"
        );
        let unit_price = self.book(ENTRY_BYTES)?;
        ensure!(
            terms.price_after(doublings) >= unit_price,
            "fee_too_low",
            "the price of storage has risen"
        );
        Ok(unit_price)
    }

    /// Appends two notes to the Merkle tree of all notes, and returns its new root.
    fn add_notes(&mut self, notes: [Element; 2]) -> Element {
        let mut frontier = self.frontier.get().unwrap_or_default();
        let root = frontier.append(self.head.groups, notes);
        self.frontier.set(&frontier);
        self.head.groups += 1;
        root
    }

    /// Buys storage if the collected fees pay for a unit, unless a purchase is under way.
    fn top_up_storage(&mut self, unit_price: u64) {
        let offer =
            balance().saturating_sub(self.head.shielded + self.head.for_gas).saturating_sub(fee());
        if unit_price > 0 && offer >= unit_price && !self.is_buying_storage {
            buy_storage(offer).then(Self::BOUGHT_STORAGE, ());
            self.count_payment();
            self.is_buying_storage = true;
        }
    }

    /// Buys gas if enough fees have been collected, unless a purchase is under way.
    fn top_up_gas(&mut self) {
        let least = gas_fee(fee()).saturating_mul(SPENDS_PER_PURCHASE).max(1);
        if self.head.for_gas >= least && !self.is_buying_gas {
            buy_gas(std::mem::take(&mut self.head.for_gas) - fee()).then(Self::BOUGHT_GAS, ());
            self.count_payment();
            self.is_buying_gas = true;
        }
    }

    /// Counts the payment that the pool has just made, and returns the number that the ledger has
    /// given to it.
    fn count_payment(&mut self) -> u64 {
        self.payments += 1;
        self.payments - 1
    }

    /// Appends an entry to the log, and extends the log's hash chain.
    fn record(&mut self, entry: Entry) {
        self.head.digest = entry.digest(&self.head.digest);
        let index = self.head.entries / ROW_ENTRIES;
        if let Some(mut row) = self.log.get(index) {
            row.push(entry);
            self.log.set(index, &row);
        } else {
            self.log.push(&vec![entry]);
        }
        self.head.entries += 1;
    }
}

/// Aborts a getter that runs as an operation or a message, because it would use the pool's gas
/// without paying a fee. A query is recognised by its random seed, which is all zeros.
fn check_query() {
    assert!(host::seed() == [0; 32], "read the pool with a query; it does not pay for getters");
}

/// Checks a spend's expiry and its withdrawal, which do not depend on the pool's state.
fn check_form(spend: &Spend) -> Result<()> {
    ensure!(
        spend.expires_ms() <= now() + LIFETIME_MS_MAX,
        "bad_transfer",
        "a transfer has to expire within an hour"
    );
    // The call must expire before the transfer does. The ledger then drops a late call for free,
    // instead of running it at the pool's cost.
    ensure!(
        deadline() < spend.expires_ms(),
        "expired",
        "the transfer has expired, or expires before its call does"
    );
    // An exit must withdraw money. Otherwise anybody could make exits from notes of amount 0, and
    // use up the room that is booked for the exits of others.
    let Some(withdrawal) = &spend.withdrawal else {
        ensure!(
            spend.outputs.is_some(),
            "bad_transfer",
            "a transfer has to make notes or withdraw money"
        );
        return Ok(());
    };
    ensure!(withdrawal.amount > 0, "bad_transfer", "a withdrawal of 0 is not possible");
    // An object can refuse a payment, and the pool could not tell whose money has come back.
    ensure!(
        !withdrawal.payee.is_object(),
        "bad_transfer",
        "withdraw to a key, and pay the object from there"
    );
    Ok(())
}

fn out_of_range() -> Refusal {
    Refusal::new("bad_transfer", "the amount is more than the pool can have")
}
