//! What the pool stores and what it is sent. Wallets use the same code.

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine as _};
use smt_object::{Address, Data};

pub use smt_object::zk::Element;

/// Bytes of an encrypted note.
pub const CIPHERTEXT_BYTES: usize = 152;

/// Bytes of a deposit's salt: what a memo has room for.
pub const SALT_BYTES: usize = 12;

/// With this prefix, no memo is mistaken for a deposit's.
const MEMO_PREFIX: &str = "note";

/// How many deposits and transfers a unit of storage holds, each with room for an exit.
pub const ENTRIES_PER_UNIT: u64 = 34;

/// What each spend pays for the pool's gas, given the network's fee. It buys about twice the gas of the call. The rest covers calls that
/// pass a gateway's trial and then fail, and the fees of the purchases.
pub fn gas_fee(fee: u64) -> u64 {
    fee.saturating_mul(3)
}

/// What a pool is created with. It never changes.
#[derive(Data, Clone, Debug, PartialEq, Eq)]
pub struct Terms {
    /// The genesis hash. A program cannot ask for it, so wallets check it.
    pub network: [u8; 32],
    /// The verifying key of the circuit `Transfer`.
    pub key: Vec<u8>,
    /// The hash of the proving key's file: see [`key_hash`]. It is all zeros for the development key, which every wallet can derive.
    pub proving_key: [u8; 32],
    /// The deposit for a unit of storage in an empty shard, or 0 without prices.
    pub unit_price: u64,
}

/// A summary of the log. A proof of it is enough to check all entries.
#[derive(Data, Clone, Debug, Default, PartialEq, Eq)]
pub struct Head {
    /// The length of the log.
    pub entries: u32,
    /// The hash chain over them: see [`Entry::digest`].
    pub digest: [u8; 32],
    /// The sum of all unspent notes.
    pub shielded: u64,
    /// The gas fees that have not bought gas yet. The rest of the pool's balance is for storage.
    pub for_gas: u64,
    /// How many entries have added notes. Each takes a group of three leaves.
    pub groups: u32,
    /// The most storage that the pool can take, even if all its notes exit.
    pub booked_bytes: u64,
    /// The hash of those parts of the proving key that the pool still lacks. It is all zeros once the pool takes deposits.
    pub missing_key: [u8; 32],
}

/// An entry of the log.
#[derive(Data, Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// Milliseconds since 1970.
    pub time_ms: u64,
    /// The tree's new root, if it has added notes.
    pub root: Option<Element>,
    /// What it has paid for storage, for gas and to the network.
    pub fees: u64,
    /// For a withdrawal, the number of its payment among all that the pool has made. The payment's id follows from it.
    pub payment: Option<u64>,
    /// What has happened.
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

/// What the memo of a deposit says.
#[derive(Data, Clone, Debug, PartialEq, Eq)]
pub struct Deposit {
    /// Poseidon(owner, blinding).
    pub hidden_owner: Element,
    /// The owner derives the blinding from it, and so needs no records to find the note again.
    pub salt: [u8; SALT_BYTES],
    /// The price of storage that it pays for: see [`Terms::storage_fee`].
    pub doublings: u8,
}

/// A spend with its proof. It has no secrets, and has the same effect whoever submits it.
#[derive(Data, Clone, Debug, PartialEq, Eq)]
pub struct Transfer {
    /// What it does.
    pub spend: Spend,
    /// The Groth16 proof.
    pub proof: Vec<u8>,
}

/// The public side of spending two notes. The proof binds all of it.
#[derive(Data, Clone, Debug, PartialEq, Eq)]
pub struct Spend {
    /// The entry under whose root the notes are proven. It may be of any age, so transfers do not get in each other's way.
    pub anchor: u32,
    /// The pool refuses it from this minute since 1970 on. Whole minutes tell little about the wallet's clock.
    pub expires_min: u32,
    /// The price of storage that it pays for: see [`Terms::storage_fee`].
    pub doublings: u8,
    /// The marks of the spent notes.
    pub nullifiers: [Element; 2],
    /// The new notes. A spend without them is an *exit*, for which there is always room.
    pub outputs: Option<[Output; 2]>,
    /// Money that leaves the pool.
    pub withdrawal: Option<Withdrawal>,
}

/// A new note.
#[derive(Data, Clone, Debug, PartialEq, Eq)]
pub struct Output {
    /// Its hash, which becomes a leaf of the tree.
    pub note: Element,
    /// Its contents, for its owner.
    pub ciphertext: [u8; CIPHERTEXT_BYTES],
}

/// A public payment from the pool.
#[derive(Data, Clone, Debug, PartialEq, Eq)]
pub struct Withdrawal {
    /// The address of a key.
    pub payee: Address,
    /// What the payee gets.
    pub amount: u64,
    /// At most 64 bytes.
    pub memo: String,
}

impl Terms {
    /// The arguments that create a pool.
    pub fn to_arguments(&self) -> Vec<u8> {
        (self.clone(),).to_bytes()
    }

    /// The deposit for a unit of storage after its price has doubled so often.
    pub fn price_after(&self, doublings: u8) -> u64 {
        self.unit_price.saturating_mul(2u64.saturating_pow(doublings.into()))
    }

    /// What a deposit, or a transfer that makes notes, pays for storage at that price: its part of a unit, and of the network's `fee` for
    /// buying one.
    pub fn storage_fee(&self, doublings: u8, fee: u64) -> u64 {
        self.price_after(doublings).saturating_add(fee).div_ceil(ENTRIES_PER_UNIT)
    }

    /// The least deposit whose note is worth withdrawing.
    pub fn least_deposit(&self, doublings: u8, fee: u64) -> u64 {
        self.storage_fee(doublings, fee).saturating_add(gas_fee(fee)).saturating_add(fee).saturating_add(1)
    }
}

/// The hash of a part of the proving key's file and all later parts, whose hash is `rest`. That of no parts is all zeros. So the pool can
/// check each part as it arrives.
pub fn key_hash(part: &[u8], rest: &[u8; 32]) -> [u8; 32] {
    blake3::Hasher::new_derive_key("smt 2026-12-31 pool proving key").update(rest).update(part).finalize().into()
}

impl Entry {
    /// The digest of a log that ends with this entry. That of the empty log is all zeros.
    pub fn digest(&self, before: &[u8; 32]) -> [u8; 32] {
        blake3::derive_key("smt 2026-12-28 pool log", &[before.as_slice(), &self.to_bytes()].concat())
    }
}

impl Deposit {
    /// The memo, of 64 characters.
    pub fn to_memo(&self) -> String {
        let bytes = [self.hidden_owner.as_slice(), &self.salt, &[self.doublings]].concat();
        MEMO_PREFIX.to_owned() + &BASE64_URL_SAFE_NO_PAD.encode(bytes)
    }

    /// Reads such a memo.
    pub fn from_memo(memo: &str) -> Option<Deposit> {
        let bytes = BASE64_URL_SAFE_NO_PAD.decode(memo.strip_prefix(MEMO_PREFIX)?).ok()?;
        let (hidden_owner, rest) = bytes.split_first_chunk()?;
        let (doublings, salt) = rest.split_last()?;
        Some(Deposit { hidden_owner: *hidden_owner, salt: salt.try_into().ok()?, doublings: *doublings })
    }

    /// The deposit as the log records it. Its salt then depends on the payer, so a copy of somebody else's memo makes a note that no
    /// wallet finds.
    pub fn paid_by(self, payer: &Address) -> Deposit {
        let hash = blake3::derive_key("smt 2026-12-31 pool deposit payer", &[payer.0.as_slice(), &self.salt].concat());
        Deposit { salt: std::array::from_fn(|index| hash[index]), ..self }
    }
}

impl Transfer {
    /// The arguments of the method `transfer`.
    pub fn to_arguments(&self) -> Vec<u8> {
        (self.clone(),).to_bytes()
    }
}

impl Spend {
    /// When it expires, in milliseconds since 1970.
    pub fn expires_ms(&self) -> u64 {
        u64::from(self.expires_min) * 60_000
    }

    /// What it pays for storage, for gas and to the network, whose fee is `fee`.
    pub fn fees(&self, terms: &Terms, fee: u64) -> Option<u64> {
        let storage = if self.outputs.is_some() { terms.storage_fee(self.doublings, fee) } else { 0 };
        storage.checked_add(gas_fee(fee))?.checked_add(if self.withdrawal.is_some() { fee } else { 0 })
    }

    /// By how much the spent notes exceed the new ones: the fees and the withdrawal.
    pub fn released(&self, terms: &Terms, fee: u64) -> Option<u64> {
        self.fees(terms, fee)?.checked_add(self.withdrawal.as_ref().map_or(0, |withdrawal| withdrawal.amount))
    }

    /// The hash that ties a proof to this spend, pool and network.
    pub fn binding(&self, terms: &Terms, pool: &Address) -> Element {
        let bytes = [terms.network.as_slice(), &pool.0, &self.to_bytes()].concat();
        let mut hash = blake3::derive_key("smt 2026-12-28 pool binding", &bytes);
        // Below the modulus.
        hash[0] = 0;
        hash
    }
}
