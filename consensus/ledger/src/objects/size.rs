//! Defines how storage is measured, and how much of it each object or key may use
//! (`docs/internals/protocol.md`, "Storage quotas").
//!
//! Rows such as an object's data or an uploaded program count in the [`Usage`] of their
//! [holder](smt_types::registry). On a network with prices, the usage is limited by the holder's
//! [`Quota`]. Without prices, each holder has its own limit of [`FREE_BYTES`], so that no holder
//! can fill another's space.
//!
//! The accounting rows below are stored under the all-zero address. A row whose value would be all
//! zeros is left out.
//!
//! | key | value |
//! | --- | --- |
//! | `b`, holder | [`Usage`] |
//! | `p`, program | [`Users`] |
//! | `u` | the units of all quotas together |
//! | `u`, holder | [`Quota`] |
//!
//! A row is charged about twice the memory that it usually needs. The charge cannot follow a
//! replica's actual memory use, because usage is part of the state root. All replicas must compute
//! the same number, so the formula is fixed. It must also cover bad cases, such as long keys, or a
//! row of which the live state and the newest cut each have their own copy.

use super::state::{Bytes, States, decode, ledger_key};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_types::limits::UNIT_BYTES;
use smt_types::{Address, Amount, Canonical, Digest, Prices};
use std::collections::BTreeMap;

/// The storage limit of each object and each key on a network without prices, in bytes.
pub(super) const FREE_BYTES: u64 = 256 << 20;

/// The storage limit of each built-in object on a network with prices, in bytes. This storage needs
/// no deposit.
const BUILT_IN_BYTES: u64 = 256 * UNIT_BYTES;

/// The bytes that an object is charged before it stores anything.
///
/// They cover the rows that the ledger keeps for the object: its registry record at its longest,
/// its balance and counters, the time of its next queued call, its last failed scheduled call, its
/// gas and its quota. The ledger also changes these rows outside of calls, where it cannot fail for
/// lack of space. So they are paid for in advance.
pub const OBJECT_BYTES: u64 = 13 << 10;

/// The overhead of a row on top of its key and value, in bytes. The in-memory map and the Merkle
/// trie over the rows need about half of this overhead, and more while the live state and the
/// newest cut each have their own copy of the row.
const ROW_BYTES: u64 = 512;

/// Returns the bytes charged for a row: `ROW_BYTES` plus 1.5 times its length. This is a generous
/// estimate of the memory that a replica needs. `key_len` includes the object's address.
#[must_use]
pub fn row_cost(key_len: usize, value_len: usize) -> u64 {
    let bytes = u64::try_from(key_len.saturating_add(value_len)).unwrap_or(u64::MAX);
    ROW_BYTES.saturating_add(bytes).saturating_add(bytes / 2)
}

/// Returns the bytes charged for keeping the compiled code of a module in memory. `length` is the
/// module's size before compiling.
#[must_use]
pub fn compiled_cost(length: u64) -> u64 {
    length.saturating_mul(16).saturating_add(256 << 10)
}

/// Storage that somebody has bought for an object or a key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Quota {
    /// The size of the quota, in units of [`UNIT_BYTES`].
    pub units: u32,
    /// The money that was paid for these units. The registry holds it until they are released.
    pub deposit: Amount,
}

/// Counts the objects that run a program or are being upgraded to it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(super) struct Users {
    pub(super) covered: u64,
    pub(super) paying: u64,
}

impl Users {
    /// Adds an object (`step` is 1) or removes one (`step` is −1). `program_bytes` is what the
    /// program takes from that object's quota, or 0 if the publisher's quota covers it.
    pub(super) fn count(&mut self, program_bytes: u64, step: i64) {
        let count = if program_bytes == 0 { &mut self.covered } else { &mut self.paying };
        *count = count.saturating_add_signed(step);
    }
}

/// What the rows of a holder cost, in bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Usage {
    /// An object's state, and the copy that an upgrade has saved.
    pub state: u64,
    /// The bytes that an upgrade has reserved for saving a copy of the state and for restoring it.
    /// The holder is charged the larger of this and `state`.
    pub reserved: u64,
    /// The messages that an object has sent and that await a reply, with space for those replies.
    pub messages: u64,
    /// Everything else. For an object, this is its fixed cost, its scheduled calls and its members.
    /// It includes the object's program, unless the publisher's quota covers that. For a key, this
    /// is the parts of modules that it has uploaded and the programs that it has published.
    pub other: u64,
}

impl Usage {
    /// Returns the total usage in bytes.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.state.max(self.reserved).saturating_add(self.messages).saturating_add(self.other)
    }

    fn combine(self, with: Usage, by: fn(u64, u64) -> u64) -> Usage {
        Usage {
            state: by(self.state, with.state),
            reserved: by(self.reserved, with.reserved),
            messages: by(self.messages, with.messages),
            other: by(self.other, with.other),
        }
    }
}

/// Returns the number of storage units needed for `bytes`.
#[must_use]
pub fn units_for(bytes: u64) -> u32 {
    u32::try_from(bytes.div_ceil(UNIT_BYTES)).unwrap_or(u32::MAX)
}

pub(super) type Charge = (Address, Usage);

pub(super) fn usage_key(holder: &Address) -> Bytes {
    ledger_key(b'b', &[&holder.0])
}

pub(super) fn users_key(program: &Digest) -> Bytes {
    ledger_key(b'p', &[&program.0])
}

/// The key under the all-zero address that holds the number of units in use, as a `u32`. The row is
/// absent if that number is 0.
pub const UNITS_KEY: u8 = b'u';

pub(super) fn units_key() -> Bytes {
    ledger_key(UNITS_KEY, &[])
}

pub(super) fn quota_key(holder: &Address) -> Bytes {
    ledger_key(b'u', &[&holder.0])
}

/// Decodes an accounting row. An absent row has the default value.
pub(super) fn value<T: Canonical + Default>(row: Option<&[u8]>) -> T {
    row.and_then(decode).unwrap_or_default()
}

pub(super) fn row<T: Canonical + Default + PartialEq>(value: &T) -> Option<Bytes> {
    (*value != T::default()).then(|| value.to_bytes().into())
}

pub(super) fn usage(states: &States, holder: &Address) -> Usage {
    value(states.get(&usage_key(holder)))
}

pub(super) fn quota(states: &States, holder: &Address) -> Quota {
    value(states.get(&quota_key(holder)))
}

/// The usage of holders before and after some rows change.
#[derive(Debug, Default)]
pub(super) struct Tally(pub(super) BTreeMap<Address, (Usage, Usage)>);

impl Tally {
    /// Records that a row's charge changes from `old` to `new`. A holder's initial usage is read
    /// from `states`.
    pub(super) fn change(&mut self, states: &States, old: Option<Charge>, new: Option<Charge>) {
        if old == new {
            return;
        }
        for (charge, by) in
            [(old, u64::saturating_sub as fn(u64, u64) -> u64), (new, u64::saturating_add)]
        {
            let Some((holder, cost)) = charge else { continue };
            let (_, after) = self.0.entry(holder).or_insert_with(|| {
                let before = usage(states, &holder);
                (before, before)
            });
            *after = after.combine(cost, by);
        }
    }

    pub(super) fn rows(self) -> impl Iterator<Item = (Bytes, Option<Bytes>)> {
        let changed = self.0.into_iter().filter(|(_, (before, after))| before != after);
        changed.map(|(holder, (_, after))| (usage_key(&holder), row(&after)))
    }
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Storage {
    /// The address of the built-in key-value table.
    pub(super) table: Address,
    pub(super) registry: Address,
    pub(super) prices: Option<Prices>,
}

impl Storage {
    pub(super) fn is_built_in(&self, holder: &Address) -> bool {
        [self.table, self.registry].contains(holder)
    }

    pub(super) fn capacity(&self, holder: &Address, quota: Quota) -> u64 {
        match self.prices {
            None => FREE_BYTES,
            Some(_) if self.is_built_in(holder) => BUILT_IN_BYTES,
            Some(_) => u64::from(quota.units).saturating_mul(UNIT_BYTES),
        }
    }
}
