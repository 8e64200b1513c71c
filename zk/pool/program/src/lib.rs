//! The shielded pool. `docs/internals/pool.md` explains its design.
//!
//! Wallets trust only the module that is built into them. After a change here, run `scripts/generate pool --write`.

mod frontier;
mod records;

pub use frontier::{DEPTH, GROUPS_MAX};
pub use records::*;

use frontier::{Frontier, ZERO};
use smt_object::*;

/// Most entries that `entries` returns.
const PAGE: u32 = 128;

/// A row of this length takes more storage than the longest exit: its entry, two nullifiers, counters that grow, and what a purchase of gas
/// takes beyond its padding.
const RESERVE_BYTES: usize = 1_190;

/// A row of this length takes slightly less storage than a payment that waits for its reply.
const PURCHASE_BYTES: usize = 1_900;

/// The method that takes the registry's reply to a purchase of gas.
const BOUGHT_GAS: u32 = 6;

/// The pool buys storage each time it has got so many more groups of notes.
pub const GROUPS_PER_PURCHASE: u32 = 16;

/// It buys gas once it has the fees of so many spends.
pub const SPENDS_PER_PURCHASE: u64 = 16;

/// A shielded pool. Money enters and leaves in public. Inside, nobody sees payer, payee or amount. Use it with `smt-node wallet`.
#[shared_object]
pub struct Pool {
    terms: Value<Terms>,
    head: Head,
    log: List<Entry>,
    /// The nullifiers of all spent notes.
    spent: Map<Element, ()>,
    frontier: Value<Frontier>,
    /// Padding that keeps room for exits. There are at least as many rows as unspent notes of any value.
    reserve: List<Vec<u8>>,
    /// Padding that keeps room for a purchase of gas, so that even a full pool can make one. It is empty while a purchase is under way.
    purchase: List<Vec<u8>>,
}

#[shared_object]
impl Pool {
    #[init]
    fn init(&mut self, terms: Terms) {
        self.terms.set(&terms);
        // The first row of a map also makes its counter, for which an exit might have no room.
        self.spent.insert(&ZERO, &());
        self.purchase.push(&vec![0; PURCHASE_BYTES]);
    }

    /// Always fails. Otherwise an owner could plant notes with another program, upgrade to this one, and seal the object.
    #[mutator(0)]
    pub fn upgrade(&mut self) -> bool {
        panic!("an existing object cannot become a pool; create a new one")
    }

    /// The network, the verifying key and the storage fee.
    #[getter(1)]
    pub fn terms(&self) -> Terms {
        check_query();
        self.stored_terms()
    }

    /// The length and hash of the log, and the sum of all unspent notes.
    #[getter(2)]
    pub fn head(&self) -> Head {
        check_query();
        self.head.clone()
    }

    /// Up to 128 entries of the log.
    #[getter(3)]
    pub fn entries(&self, from: u32) -> Vec<Entry> {
        check_query();
        (from..from.saturating_add(PAGE)).map_while(|index| self.log.get(index)).collect()
    }

    /// Turns a payment into a note for the owner that its memo hides.
    #[receiver(4)]
    pub fn deposit(&mut self, payment: Payment) -> Result<()> {
        if payment.returned {
            // The registry's change, which the next purchase uses.
            return Ok(());
        }
        let deposit = Deposit::from_memo(&payment.memo);
        let deposit = deposit.ok_or_else(|| Refusal::new("bad_memo", "deposit with `smt-node wallet shield`"))?;
        let terms = self.stored_terms();
        let least = terms.least_deposit(fee());
        ensure!(payment.amount >= least, "too_little", "the least deposit is {least}");
        let amount = payment.amount.checked_sub(terms.storage_fee).ok_or_else(out_of_range)?;
        self.head.shielded = self.head.shielded.checked_add(amount).ok_or_else(out_of_range)?;
        let root = self.add_notes([poseidon(&[deposit.hidden_owner, zk::element(amount.into())]), ZERO])?;
        self.record(Some(root), terms.storage_fee, Action::Deposit(deposit, amount));
        Ok(())
    }

    /// Spends two notes. Anybody may call this, so sign with a new key.
    #[mutator(5)]
    pub fn transfer(&mut self, transfer: Transfer) -> Result<()> {
        let (Transfer { spend, proof }, terms) = (transfer, self.stored_terms());
        check_form(&spend)?;
        for nullifier in &spend.nullifiers {
            ensure!(!self.spent.contains(nullifier), "spent", "a note has been spent already");
            self.spent.insert(nullifier, &());
        }
        let (fees, released) = spend.fees(&terms, fee()).zip(spend.released(&terms, fee())).ok_or_else(out_of_range)?;
        let claim = self.claim(&spend, &terms, released)?;
        ensure!(groth16_verify(&terms.key, &proof, &[claim]), "bad_proof", "the proof is not for this transfer");

        self.head.shielded = self.head.shielded.checked_sub(released).ok_or_else(out_of_range)?;
        if let Some(Withdrawal { payee, amount, memo }) = &spend.withdrawal {
            pay(*payee, *amount, memo);
        }
        self.head.for_gas += gas_fee(fee());
        self.top_up_gas();
        let root = match &spend.outputs {
            Some([first, second]) => Some(self.add_notes([first.note, second.note])?),
            None => {
                self.reserve.pop();
                None
            }
        };
        self.record(root, fees, Action::Spend(Box::new(spend)));
        Ok(())
    }

    /// The next purchase uses money that has come back. This cannot fail, because the padding takes less room than the payment has just freed.
    #[reply(6)]
    fn bought_gas(&mut self, _reply: Result<()>) {
        self.head.for_gas += amount();
        self.purchase.push(&vec![0; PURCHASE_BYTES]);
    }

    fn stored_terms(&self) -> Terms {
        self.terms.get().expect("`init` has set them")
    }

    /// The circuit's public value. `poseidon` refuses numbers from the modulus on, so a nullifier has only one form.
    fn claim(&self, spend: &Spend, terms: &Terms, released: u64) -> Result<Element> {
        let root = self.log.get(spend.anchor).and_then(|entry| entry.root);
        let root = root.ok_or_else(|| Refusal::new("unknown_root", "the anchor is no entry that has added notes"))?;
        let notes = match &spend.outputs {
            Some([first, second]) => [first.note, second.note],
            // Notes of amount 0, so that an exit leaves nothing behind.
            None => [poseidon(&[ZERO, ZERO]); 2],
        };
        let ([first, second], binding) = (spend.nullifiers, spend.binding(terms, &object()));
        Ok(poseidon(&[root, first, second, notes[0], notes[1], zk::element(released.into()), binding]))
    }

    /// Returns the new root. One reserved exit is enough: a transfer can make two notes of value only by spending at least one.
    fn add_notes(&mut self, notes: [Element; 2]) -> Result<Element> {
        ensure!(self.head.groups < GROUPS_MAX, "tree_full", "the pool takes no more notes; withdraw whole notes");
        let mut frontier = self.frontier.get().unwrap_or_default();
        let root = frontier.append(self.head.groups, notes);
        self.frontier.set(&frontier);
        self.reserve.push(&vec![0; RESERVE_BYTES]);
        self.head.groups += 1;
        if self.head.groups.is_multiple_of(GROUPS_PER_PURCHASE) {
            buy_storage(balance().saturating_sub(self.head.shielded + self.head.for_gas).saturating_sub(fee()));
        }
        Ok(root)
    }

    /// Spends the gas fees if there are enough, unless a purchase is under way.
    fn top_up_gas(&mut self) {
        let least = gas_fee(fee()).saturating_mul(SPENDS_PER_PURCHASE).max(1);
        if self.head.for_gas >= least && self.purchase.pop().is_some() {
            buy_gas(std::mem::take(&mut self.head.for_gas) - fee()).then(BOUGHT_GAS, ());
        }
    }

    fn record(&mut self, root: Option<Element>, fees: u64, action: Action) {
        let entry = Entry { time_ms: now(), root, fees, action };
        self.head.digest = entry.digest(&self.head.digest);
        self.head.entries = self.log.push(&entry) + 1;
    }
}

/// Ends a getter that runs as an operation or a message, which alone have a seed. It would use the pool's gas without paying a fee.
fn check_query() {
    assert!(host::seed() == [0; 32], "read the pool with a query; it does not pay for getters");
}

fn check_form(spend: &Spend) -> Result<()> {
    // An exit that needs no note of value could use up the room that is kept for others.
    let Some(withdrawal) = &spend.withdrawal else {
        ensure!(spend.outputs.is_some(), "bad_transfer", "a transfer has to make notes or withdraw money");
        return Ok(());
    };
    ensure!(withdrawal.amount > 0, "bad_transfer", "a withdrawal of 0 is not possible");
    // An object can return a payment, and a return can arrive without a call that says whose it is.
    ensure!(!withdrawal.payee.is_object(), "bad_transfer", "withdraw to a key, and pay the object from there");
    Ok(())
}

fn out_of_range() -> Refusal {
    Refusal::new("bad_transfer", "the amount is more than the pool can have")
}
