//! Paths from a proven global root to a header, from there to its shard's state, and on to an account, a payment or a shared object.
//!
//! Bytes: kind (1: an [account](mod@crate::account), 2: a [payment](mod@crate::payment), 3: a value in an
//! [object](mod@crate::object)'s state), [header](mod@crate::header), siblings of the header's leaf (two of 32 bytes a level, the leaf's
//! level first), what S is the hash of beside the account trie's sum, which is the header's supply (roots of accounts,
//! outbox, cursors, history and objects, 32 each; end of the log: position u64, entry 32), and then what the kind has.
//!
//! A [link](mod@crate::link) may stand before the path: the byte 5, its length (u32) and its bytes.
//!
//! In place of a path, a file may have the byte 4 and the headers of all shards, in shard order. They give the proof its date.

use crate::account::Account;
use crate::header::Header;
use crate::link::Link;
use crate::object::ObjectEntry;
use crate::payment::Payment;
use crate::poseidon::Poseidon;
use crate::read::{Malformed, Rest, element, hash};
use alloc::vec::Vec;
use ark_bn254::Fr;
use core::ops::RangeInclusive;
use smt_trie_proof::{HistoryRoot, leading_trits};

/// First byte of the headers of all shards.
pub(crate) const HEADERS: u8 = 4;
/// First byte of a link.
const LINK: u8 = 5;
/// BLAKE3 derive-key contexts of S and of a history's root.
const STATE_CONTEXT: &str = "smt 2026-11-20 shard state";
const HISTORY_CONTEXT: &str = "smt 2026-11-20 history root";
/// Trits of [`leading_trits`].
const LEADING: u32 = 40;

/// A valid path.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub struct Path {
    /// The header that it goes through. Its time is the date of what is shown; other shards' headers in the proof may be much newer.
    pub header: Header,
    /// What is at its end.
    pub shown: Shown,
    /// The history's commitment.
    pub(crate) history: [u8; 32],
    pub(crate) link: Option<Link>,
}

/// What a path has shown.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub enum Shown {
    /// An account.
    Account(Account),
    /// A payment.
    Payment(Payment),
    /// A value in a shared object's state.
    Object(ObjectEntry),
}

impl Shown {
    /// The account, if that is what was shown.
    #[must_use]
    pub fn account(self) -> Option<Account> {
        if let Shown::Account(account) = self { Some(account) } else { None }
    }

    /// The payment, if that is what was shown.
    #[must_use]
    pub fn payment(self) -> Option<Payment> {
        if let Shown::Payment(payment) = self { Some(payment) } else { None }
    }

    /// The value in an object's state, if that is what was shown.
    #[must_use]
    pub fn object(self) -> Option<ObjectEntry> {
        if let Shown::Object(entry) = self { Some(entry) } else { None }
    }
}

/// Why what a path says is not in the proven state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum PathError {
    /// The bytes.
    #[error("the path is {0}")]
    Malformed(#[from] Malformed),
    /// A header of a shard that the network does not have.
    #[error("the header is of a shard at level {0}, and the network's are at another")]
    Level(u8),
    /// The header is not in the cut.
    #[error("the header does not lead to the proven root")]
    Root,
    /// The account, the payer or the object lives in another shard, so this one says nothing about it.
    #[error("the account or object lives in another shard than the header's")]
    Shard,
    /// The roots are not those of the header.
    #[error("the roots do not hash to the state in the header")]
    State,
    /// The trie's proof; of accounts, also if its sum is not the header's supply.
    #[error("the trie's proof does not lead to the root in the shard's state")]
    Trie,
    /// Balances do not add up to the supply on the way to the account.
    #[error("the path does not show that balances add up to the shard's supply")]
    Sums,
    /// Another network's payment, or the payer has not signed it.
    #[error("the payer has not signed this payment for this network")]
    Signature,
    /// The payment is not among those of its epoch, or these are not in the shard's history.
    #[error("the payment is not in the shard's history")]
    History,
    /// The link's consistency proof does not end at the shard's history.
    #[error("the link does not lead to the shard's history")]
    Consistency,
    /// A hand-over in the link lacks a quorum, or the hand-overs do not lead to the header's committee.
    #[error("the link's hand-overs are not signed by their committees, or do not lead to the header's committee")]
    HandOver,
}

/// What a shard's state holds of its history.
pub(crate) fn history_commitment(root: &HistoryRoot) -> [u8; 32] {
    hash(HISTORY_CONTEXT, &[&root.size.to_le_bytes(), &root.hash])
}

/// A shard's state under a proven root.
pub(crate) struct State {
    pub(crate) header: Header,
    /// Root hash of the account trie.
    pub(crate) accounts: [u8; 32],
    /// The history's commitment.
    pub(crate) history: [u8; 32],
    /// Root of the object trie.
    pub(crate) objects: [u8; 32],
}

impl State {
    fn open(
        rest: &mut Rest<'_>,
        global_root: &[u8; 32],
        levels: &Levels,
        poseidon: &mut Poseidon,
    ) -> Result<State, PathError> {
        let (header, leaf) = header_and_leaf(rest, levels, poseidon)?;
        if climb(leaf, header.level, header.index, rest, poseidon)? != element(global_root)? {
            return Err(PathError::Root);
        }
        let accounts: [u8; 32] = rest.array()?;
        let links = rest.take(2 * 32)?;
        let history: [u8; 32] = rest.array()?;
        let objects: [u8; 32] = rest.array()?;
        let log = rest.take(8 + 32)?;
        let supply = header.supply.to_le_bytes();
        if hash(STATE_CONTEXT, &[&accounts, &supply, links, &history, &objects, log]) != header.state {
            return Err(PathError::State);
        }
        Ok(State { header, accounts, history, objects })
    }

    /// Whether an address lives in this shard.
    pub(crate) fn contains(&self, address: &[u8; 32]) -> bool {
        leading_trits(address) / 3u64.pow(LEADING - u32::from(self.header.level)) == u64::from(self.header.index)
    }
}

fn header_and_leaf(rest: &mut Rest<'_>, levels: &Levels, poseidon: &mut Poseidon) -> Result<(Header, Fr), PathError> {
    let (header, leaf) = Header::read(rest)?;
    if !levels.contains(&header.level) {
        return Err(PathError::Level(header.level));
    }
    Ok((header, leaf.hash(poseidon)))
}

/// The root above a leaf with the siblings that follow in `rest`.
fn climb(leaf: Fr, level: u8, mut index: u32, rest: &mut Rest<'_>, poseidon: &mut Poseidon) -> Result<Fr, Malformed> {
    let mut node = leaf;
    for _ in 0..level {
        let [first, second] = [element(&rest.array()?)?, element(&rest.array()?)?];
        node = match index % 3 {
            0 => poseidon.hash(&[node, first, second]),
            1 => poseidon.hash(&[first, node, second]),
            _ => poseidon.hash(&[first, second, node]),
        };
        index /= 3;
    }
    Ok(node)
}

/// Levels that a header's shard may be at. Each header names its own, and is hashed in another number of steps than the nodes above it: so none of
/// them passes for a header, and no header for one of another level.
pub(crate) type Levels = RangeInclusive<u8>;

/// Checks a path, and its link if it has one, against a global root.
pub(crate) fn verify(
    mut rest: Rest<'_>,
    global_root: &[u8; 32],
    levels: &Levels,
    poseidon: &mut Poseidon,
) -> Result<Path, PathError> {
    let (mut kind, mut link) = (rest.u8()?, None);
    if kind == LINK {
        let length = usize::try_from(rest.u32()?).map_err(|_| Malformed("it ends early"))?;
        link = Some(Rest(rest.take(length)?));
        kind = rest.u8()?;
    }
    let state = State::open(&mut rest, global_root, levels, poseidon)?;
    let shown = match kind {
        1 => Shown::Account(Account::verify(&state, rest)?),
        2 => Shown::Payment(Payment::verify(&state, rest)?),
        3 => Shown::Object(ObjectEntry::verify(&state, rest)?),
        _ => return Err(Malformed("of an unknown kind").into()),
    };
    let State { header, history, .. } = state;
    let link = link.map(|link| Link::verify(link, &header, &history, poseidon)).transpose()?;
    Ok(Path { header, shown, history, link })
}

/// Checks the headers of all shards against a global root. Returns the time of the oldest one.
pub(crate) fn oldest_time(
    mut rest: Rest<'_>,
    global_root: &[u8; 32],
    levels: &Levels,
    poseidon: &mut Poseidon,
) -> Result<u64, PathError> {
    let (first, leaf) = header_and_leaf(&mut rest, levels, poseidon)?;
    let (mut nodes, mut oldest) = (Vec::from([leaf]), first.time_us);
    for _ in 1..3u32.pow(u32::from(first.level)) {
        let (header, leaf) = header_and_leaf(&mut rest, &(first.level..=first.level), poseidon)?;
        nodes.push(leaf);
        oldest = oldest.min(header.time_us);
    }
    rest.end()?;
    while nodes.len() > 1 {
        nodes = nodes.chunks(3).map(|children| poseidon.hash(children)).collect();
    }
    if nodes == [element(global_root)?] { Ok(oldest) } else { Err(PathError::Root) }
}
