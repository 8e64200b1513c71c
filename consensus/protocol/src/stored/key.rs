//! Encodes the keys of rows. Numbers are big endian and tuples are concatenated, so the store keeps
//! rows in the order of their keys' types.

use crate::ports::RequestKey;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_types::cut::Phase;
use smt_types::{
    Address, BatchNumber, Digest, Epoch, NetworkId, OperationId, PaymentId, PublicKey,
    ReplicaIndex, Seq, ShardAddress, Slot, View,
};

/// A type that can be the key of a column, or a part of one.
pub trait Key: Sized {
    /// Appends the key's bytes.
    fn write(&self, bytes: &mut Vec<u8>);

    /// Decodes a key from the start of `bytes`, and advances past it.
    fn read(bytes: &mut &[u8]) -> Option<Self>;

    /// Returns the key's bytes.
    fn to_key(&self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(size_of::<Self>());
        self.write(&mut bytes);
        bytes
    }
}

/// The first parts of the key `K`, or all of it.
pub trait Prefix<K>: Key {}

impl<K: Key> Prefix<K> for K {}
impl Prefix<Slot> for Address {}
impl<A: Key, B> Prefix<(A, B)> for A {}
impl<A: Key, B, C> Prefix<(A, B, C)> for A {}
impl<A: Key, B: Key, C> Prefix<(A, B, C)> for (A, B) {}
impl<A: Key, B, C, D> Prefix<(A, B, C, D)> for A {}

/// Implements `Key` with a type's canonical bytes.
macro_rules! canonical {
    ($($type:ty),*) => {$(
        impl Key for $type {
            fn write(&self, bytes: &mut Vec<u8>) {
                self.serialize(bytes).expect("writing to a vector cannot fail");
            }

            fn read(bytes: &mut &[u8]) -> Option<Self> {
                Self::deserialize(bytes).ok()
            }
        }
    )*};
}

canonical!((), bool, u8, [u8; 2], [u8; 4], [u8; 8], [u8; 16], Phase, ReplicaIndex, NetworkId);
canonical!(Address, Digest, OperationId, PaymentId, PublicKey);

/// Implements `Key` with one function that converts a type to a simpler key, and one that converts
/// it back.
macro_rules! converted {
    ($($type:ty: $to:expr, $from:expr;)*) => {$(
        impl Key for $type {
            fn write(&self, bytes: &mut Vec<u8>) {
                let simplify: fn(Self) -> _ = $to;
                simplify(*self).write(bytes);
            }

            fn read(bytes: &mut &[u8]) -> Option<Self> {
                Key::read(bytes).map($from)?.into()
            }
        }
    )*};
}

converted! {
    u16: u16::to_be_bytes, u16::from_be_bytes;
    u32: u32::to_be_bytes, u32::from_be_bytes;
    u64: u64::to_be_bytes, u64::from_be_bytes;
    u128: u128::to_be_bytes, u128::from_be_bytes;
    BatchNumber: |number| number.0, BatchNumber;
    Epoch: |epoch| epoch.0, Epoch;
    Seq: |seq| seq.0, Seq;
    View: |view| view.0, View;
    Slot: |slot| (slot.payer, slot.seq), |(payer, seq)| Slot { payer, seq };
    RequestKey: |key| (key.id, key.payer), |(id, payer)| RequestKey { id, payer };
    ShardAddress: |it| (it.level(), it.index()), |(level, index)| ShardAddress::new(level, index);
}

macro_rules! tuple {
    ($($part:ident $index:tt),*) => {
        impl<$($part: Key),*> Key for ($($part),*) {
            fn write(&self, bytes: &mut Vec<u8>) {
                $(self.$index.write(bytes);)*
            }

            fn read(bytes: &mut &[u8]) -> Option<Self> {
                Some(($($part::read(bytes)?),*))
            }
        }
    };
}

tuple!(A 0, B 1);
tuple!(A 0, B 1, C 2);
tuple!(A 0, B 1, C 2, D 3);

/// `None` has no bytes, so this can only be the last part of a key.
impl<K: Key> Key for Option<K> {
    fn write(&self, bytes: &mut Vec<u8>) {
        self.iter().for_each(|key| key.write(bytes));
    }

    fn read(bytes: &mut &[u8]) -> Option<Self> {
        if bytes.is_empty() { Some(None) } else { K::read(bytes).map(Some) }
    }
}

/// The bytes have no length, so this can only be the last part of a key.
impl Key for Vec<u8> {
    fn write(&self, bytes: &mut Vec<u8>) {
        bytes.extend_from_slice(self);
    }

    fn read(bytes: &mut &[u8]) -> Option<Self> {
        Some(std::mem::take(bytes).to_vec())
    }
}
