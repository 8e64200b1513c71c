//! The records that the shielded pool stores and receives, and its fees. Wallets use the same code.
//!
//! A *note* is an amount with a hidden owner, and its hash is a leaf of the pool's Merkle tree. The
//! pool's *log* has an entry for each deposit and each spend of notes. An *exit* is a spend that
//! only withdraws money. Storage is sold in *units*, whose price doubles as the shard fills up.

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine as _};
use smt_object::{Address, Data};

pub use smt_object::zk::Element;

/// The size of an encrypted note, in bytes.
pub const CIPHERTEXT_BYTES: usize = 152;

/// The size of a deposit's salt, in bytes. A payment's memo has no room for more.
pub const SALT_BYTES: usize = 12;

/// The start of a deposit's memo, which keeps an ordinary memo from being mistaken for one.
const MEMO_PREFIX: &str = "note";

/// How many deposits and transfers a unit of storage holds, each with room for an exit.
pub const ENTRIES_PER_UNIT: u64 = 34;

/// Returns what each spend pays for the pool's gas, given the network's fee. It buys about twice
/// the gas of the call. The surplus covers the fees for buying gas, and calls that fail although a
/// gateway has simulated them successfully.
pub fn gas_fee(fee: u64) -> u64 {
    fee.saturating_mul(3)
}

/// The parameters with which a pool is created. They never change.
#[derive(Data, Clone, Debug, PartialEq, Eq)]
pub struct Terms {
    /// The genesis hash. A program cannot ask for it, so wallets check it.
    pub network: [u8; 32],
    /// The verifying key of the circuit `Transfer`.
    pub key: Vec<u8>,
    /// The hash of the proving key's file: see [`key_hash`]. It is all zeros for the development
    /// key, which every wallet can derive.
    pub proving_key: [u8; 32],
    /// The deposit for a unit of storage in an empty shard, or 0 without prices.
    pub unit_price: u64,
}

/// A summary of the log. A wallet that has a proof of it can verify all entries.
#[derive(Data, Clone, Debug, Default, PartialEq, Eq)]
pub struct Head {
    /// The length of the log.
    pub entries: u32,
    /// The hash chain over all entries: see [`Entry::digest`].
    pub digest: [u8; 32],
    /// The sum of all unspent notes.
    pub shielded: u64,
    /// The gas fees that have not bought gas yet. The rest of the pool's balance is for storage.
    pub for_gas: u64,
    /// How many entries have added notes. Each takes a group of three leaves.
    pub groups: u32,
    /// The most storage that the pool can take, even if all its notes exit.
    pub booked_bytes: u64,
    /// The hash of those parts of the proving key that the pool still lacks. It is all zeros once
    /// the pool takes deposits.
    pub missing_key: [u8; 32],
}

/// An entry of the log.
#[derive(Data, Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The time of the entry, in milliseconds since 1970.
    pub time_ms: u64,
    /// The tree's new root, if the entry has added notes.
    pub root: Option<Element>,
    /// The sum of the fees that were paid for storage, for gas and to the network.
    pub fees: u64,
    /// For a withdrawal, the number of its payment among all that the pool has made. The payment's
    /// id follows from it.
    pub payment: Option<u64>,
    /// The deposit or the spend.
    pub action: Action,
}

/// The two things that change a pool.
#[derive(Data, Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// A payment has become a note of this amount.
    Deposit(Deposit, u64),
    /// Notes were spent.
    Spend(Box<Spend>),
}

/// The contents of a deposit's memo.
#[derive(Data, Clone, Debug, PartialEq, Eq)]
pub struct Deposit {
    /// The Poseidon hash of the note's owner and a secret blinding value.
    pub hidden_owner: Element,
    /// A public value from which the owner derives the blinding value, and so finds the note again
    /// without any records.
    pub salt: [u8; SALT_BYTES],
    /// How many doublings of the storage price the deposit pays for: see [`Terms::storage_fee`].
    pub doublings: u8,
}

/// A spend with its proof. It has no secrets, and has the same effect whoever submits it.
#[derive(Data, Clone, Debug, PartialEq, Eq)]
pub struct Transfer {
    /// The spend that the proof authorises.
    pub spend: Spend,
    /// The Groth16 proof.
    pub proof: Vec<u8>,
}

/// The public side of spending two notes. The proof binds all of it.
#[derive(Data, Clone, Debug, PartialEq, Eq)]
pub struct Spend {
    /// The number of the log entry under whose root the spent notes are proven. It may be of any
    /// age, so one transfer does not invalidate the proof of another.
    pub anchor: u32,
    /// When the spend expires, in minutes since 1970. Whole minutes reveal little about the
    /// wallet's clock.
    pub expires_min: u32,
    /// How many doublings of the storage price the spend pays for: see [`Terms::storage_fee`].
    pub doublings: u8,
    /// The nullifiers of the spent notes. The pool accepts each nullifier only once.
    pub nullifiers: [Element; 2],
    /// The new notes. A spend without them is an *exit*, for which there is always room.
    pub outputs: Option<[Output; 2]>,
    /// Money that leaves the pool.
    pub withdrawal: Option<Withdrawal>,
}

/// A new note.
#[derive(Data, Clone, Debug, PartialEq, Eq)]
pub struct Output {
    /// The note's hash, which becomes a leaf of the tree.
    pub note: Element,
    /// The note's contents, encrypted for its owner.
    pub ciphertext: [u8; CIPHERTEXT_BYTES],
}

/// A public payment from the pool.
#[derive(Data, Clone, Debug, PartialEq, Eq)]
pub struct Withdrawal {
    /// The payee, which must be a key and not an object.
    pub payee: Address,
    /// What the payee gets.
    pub amount: u64,
    /// The payment's memo, of at most 64 bytes.
    pub memo: String,
}

impl Terms {
    /// Encodes the terms as the arguments with which a pool is created.
    pub fn to_arguments(&self) -> Vec<u8> {
        (self.clone(),).to_bytes()
    }

    /// Returns the price of a unit of storage after it has doubled `doublings` times.
    pub fn price_after(&self, doublings: u8) -> u64 {
        self.unit_price.saturating_mul(2u64.saturating_pow(doublings.into()))
    }

    /// Returns what a deposit, or a transfer that creates notes, pays for storage. That is its
    /// share of a unit's price after `doublings`, and of the network's `fee` for buying the unit.
    pub fn storage_fee(&self, doublings: u8, fee: u64) -> u64 {
        self.price_after(doublings).saturating_add(fee).div_ceil(ENTRIES_PER_UNIT)
    }

    /// Returns the smallest deposit that leaves any money after the fees for depositing and
    /// withdrawing it.
    pub fn least_deposit(&self, doublings: u8, fee: u64) -> u64 {
        self.storage_fee(doublings, fee)
            .saturating_add(gas_fee(fee))
            .saturating_add(fee)
            .saturating_add(1)
    }
}

/// Hashes a part of the proving key's file together with `rest`, the hash of all later parts. For
/// the last part, `rest` is all zeros. This chain lets the pool verify each part as it arrives.
pub fn key_hash(part: &[u8], rest: &[u8; 32]) -> [u8; 32] {
    blake3::Hasher::new_derive_key("smt 2026-12-31 pool proving key")
        .update(rest)
        .update(part)
        .finalize()
        .into()
}

impl Entry {
    /// Returns the log's digest after this entry, given its digest `before`. The digest of the
    /// empty log is all zeros.
    pub fn digest(&self, before: &[u8; 32]) -> [u8; 32] {
        blake3::derive_key(
            "smt 2026-12-28 pool log",
            &[before.as_slice(), &self.to_bytes()].concat(),
        )
    }
}

impl Deposit {
    /// Encodes the deposit as a memo of 64 characters.
    pub fn to_memo(&self) -> String {
        let bytes = [self.hidden_owner.as_slice(), &self.salt, &[self.doublings]].concat();
        MEMO_PREFIX.to_owned() + &BASE64_URL_SAFE_NO_PAD.encode(bytes)
    }

    /// Decodes a deposit's memo, or returns `None` for any other memo.
    pub fn from_memo(memo: &str) -> Option<Deposit> {
        let bytes = BASE64_URL_SAFE_NO_PAD.decode(memo.strip_prefix(MEMO_PREFIX)?).ok()?;
        let (hidden_owner, rest) = bytes.split_first_chunk()?;
        let (doublings, salt) = rest.split_last()?;
        Some(Deposit {
            hidden_owner: *hidden_owner,
            salt: salt.try_into().ok()?,
            doublings: *doublings,
        })
    }

    /// Returns the deposit as the log records it, with the payer hashed into its salt. So a copy of
    /// somebody else's memo makes a note that no wallet finds.
    pub fn paid_by(self, payer: &Address) -> Deposit {
        let hash = blake3::derive_key(
            "smt 2026-12-31 pool deposit payer",
            &[payer.0.as_slice(), &self.salt].concat(),
        );
        Deposit { salt: std::array::from_fn(|index| hash[index]), ..self }
    }
}

impl Transfer {
    /// Encodes the transfer as the arguments of the pool's method `transfer`.
    pub fn to_arguments(&self) -> Vec<u8> {
        (self.clone(),).to_bytes()
    }
}

impl Spend {
    /// Returns when the spend expires, in milliseconds since 1970.
    pub fn expires_ms(&self) -> u64 {
        u64::from(self.expires_min) * 60_000
    }

    /// Returns what the spend pays for storage, for gas and to the network, whose fee is `fee`.
    /// Returns `None` on overflow.
    pub fn fees(&self, terms: &Terms, fee: u64) -> Option<u64> {
        let storage =
            if self.outputs.is_some() { terms.storage_fee(self.doublings, fee) } else { 0 };
        storage.checked_add(gas_fee(fee))?.checked_add(if self.withdrawal.is_some() {
            fee
        } else {
            0
        })
    }

    /// Returns the fees plus the withdrawal, which is the amount by which the spent notes must
    /// exceed the new ones. Returns `None` on overflow.
    pub fn released(&self, terms: &Terms, fee: u64) -> Option<u64> {
        self.fees(terms, fee)?
            .checked_add(self.withdrawal.as_ref().map_or(0, |withdrawal| withdrawal.amount))
    }

    /// Returns the hash that ties a proof to this spend, pool and network.
    pub fn binding(&self, terms: &Terms, pool: &Address) -> Element {
        let bytes = [terms.network.as_slice(), &pool.0, &self.to_bytes()].concat();
        let mut hash = blake3::derive_key("smt 2026-12-28 pool binding", &bytes);
        // Clear the highest byte, so that the hash is below the field's modulus.
        hash[0] = 0;
        hash
    }
}
