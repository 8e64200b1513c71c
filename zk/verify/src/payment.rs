//! A payment in a shard's history: signed by its payer, and among the transactions of an epoch.
//!
//! Bytes: signed payment, epoch (u64), number of the epoch's transactions (u32), root of their trie
//! (32), the epoch's position in the history (length u16, then the proof) and to the end the trie's
//! proof of the slot, both in their own encoding (smt-trie-proof).
//!
//! A signed payment: network (u32), payer's key (32), seq (u64), payee (32), amount (u64), memo
//! (length u32, at most 64 bytes unless it is a call), after (u64), signature (64). Numbers are
//! little endian.

use crate::path_error::PathError;
use crate::read::{Malformed, Rest, hash};
use crate::shard::{State, history_commitment};
use crate::signature::is_signed;
use smt_trie_proof::{InclusionProof, Proof, Root};

/// BLAKE3 derive-key contexts.
const ADDRESS: &str = "smt 2026-11-20 account address";
const PAYMENT: &str = "smt 2026-11-20 payment";
const TRANSACTION_KEY: &str = "smt 2026-11-20 transaction key";
const EPOCH_TRANSACTIONS: &str = "smt 2026-11-20 epoch transactions";

/// Longest plain memo.
const MEMO_MAX: usize = 64;

/// Longest memo that calls a method of an object. It begins with the byte 0xFF.
const CALL_MAX: usize = 1029;

/// What a path has shown of a payment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub struct Payment {
    /// What the payer has signed.
    pub id: [u8; 32],
    /// Address of the payer.
    pub payer: [u8; 32],
    /// Its number among the payer's payments.
    pub seq: u64,
    /// Address of the payee.
    pub payee: [u8; 32],
    /// Base units.
    pub amount: u64,
    /// Epoch of the payer's shard that has it.
    pub epoch: u64,
}

/// The second half of an object's address is the complement of the first.
fn is_object(address: &[u8; 32]) -> bool {
    address.iter().zip(address.iter().skip(16)).all(|(first, second)| *first == !*second)
}

impl Payment {
    pub(crate) fn verify(state: &State, mut rest: Rest<'_>) -> Result<Payment, PathError> {
        let start = rest;
        let (network, key) = (rest.u32()?, rest.array()?);
        let (seq, payee, amount) = (rest.u64()?, rest.array()?, rest.u64()?);
        let length = usize::try_from(rest.u32()?).ok().filter(|length| *length <= CALL_MAX);
        let memo = rest.take(length.ok_or(Malformed("a memo is too long"))?)?;
        if memo.len() > MEMO_MAX && !(memo.starts_with(&[0xff]) && is_object(&payee)) {
            return Err(Malformed("a memo is too long").into());
        }
        rest.u64()?;
        let id = hash(PAYMENT, &[rest.since(start)]);
        if network != state.header.network || !is_signed(&key, &id, &rest.array()?) {
            return Err(PathError::Signature);
        }
        let payer = hash(ADDRESS, &[&key]);
        if amount == 0 || payee == payer {
            return Err(Malformed("a payment of nothing, or to its payer").into());
        }
        if !state.contains(&payer) {
            return Err(PathError::Shard);
        }

        let (epoch, count, transactions) = (rest.u64()?, rest.u32()?, rest.array()?);
        let length = usize::from(rest.u16()?);
        let history = InclusionProof::decode(rest.take(length)?)
            .map_err(|_| Malformed("no proof of a history"))?;
        let entry =
            hash(EPOCH_TRANSACTIONS, &[&epoch.to_le_bytes(), &transactions, &count.to_le_bytes()]);
        // The first epoch is entry 0, and each has one.
        let is_its_place =
            history.index().checked_add(1) == Some(epoch) && history.size() == state.header.epoch;
        if !is_its_place || history_commitment(&history.root(&entry)) != state.history {
            return Err(PathError::History);
        }
        let slot = hash(TRANSACTION_KEY, &[&payer, &seq.to_le_bytes()]);
        let proof = Proof::decode(rest.0).map_err(|_| Malformed("no trie proof"))?;
        let root = Root { hash: transactions, sum: 0 };
        let kept = proof.verify(&root, &slot).map_err(|_| PathError::History)?;
        // A slot that was passed without a payment has 1 alone.
        if kept.value().and_then(|value| value.strip_prefix(&[0])) != Some(&id) {
            return Err(PathError::History);
        }
        Ok(Payment { id, payer, seq, payee, amount, epoch })
    }
}
