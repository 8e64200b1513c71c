//! Verifies for the light client that a shard has executed a payment.
//!
//! This is the last part of a [path](crate::path).
//!
//! The payer must have signed the payment, and the payment must be in the trie of an epoch's
//! transactions. That trie's root must be in the shard's history.
//!
//! The bytes are, in this order:
//!
//! - the signed payment;
//! - the epoch (u64), the number of its transactions (u32), and the root of their trie (32);
//! - the proof of the epoch's entry in the history (length u16, then the proof);
//! - in all remaining bytes, the trie proof of the payment's slot.
//!
//! Both proofs are in the encoding of smt-trie-proof.
//!
//! A signed payment consists of the network (u32), the payer's key (32), the seq (u64), the payee
//! (32), the amount (u64), the memo (length u32, then at most 64 bytes unless it is a call), the
//! request id (16) and the signature (64). Numbers are little endian.

use crate::path_error::PathError;
use crate::read::{Malformed, Rest, hash};
use crate::shard::{State, history_commitment};
use crate::signature::is_signed;
use smt_trie_proof::{InclusionProof, Proof, Root};

const ADDRESS: &str = "smt 2026-11-20 account address";
const PAYMENT: &str = "smt 2026-11-20 payment";
const TRANSACTION_KEY: &str = "smt 2026-11-20 transaction key";
const EPOCH_TRANSACTIONS: &str = "smt 2026-11-20 epoch transactions";

const MEMO_MAX: usize = 64;

/// The size limit for a memo that calls an object's method, in bytes. Such a memo begins with the
/// byte 0xFF.
const CALL_MAX: usize = 1029;

/// A payment, as a verified path proves it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub struct Payment {
    /// The payment's id, which is the digest that the payer has signed.
    pub id: [u8; 32],
    /// Address of the payer.
    pub payer: [u8; 32],
    /// The payment's number among the payer's payments.
    pub seq: u64,
    /// Address of the payee.
    pub payee: [u8; 32],
    /// The amount, in base units. It is 0 if the payment cancels or revokes a request id.
    pub amount: u64,
    /// The epoch of the payer's shard that contains the payment.
    pub epoch: u64,
}

/// Returns whether `address` belongs to an object. The second half of such an address is the
/// bitwise complement of the first.
fn is_object(address: &[u8; 32]) -> bool {
    address.iter().zip(address.iter().skip(16)).all(|(first, second)| *first == !*second)
}

impl Payment {
    /// Decodes a payment, and verifies its signature and its proofs against `state`.
    pub(crate) fn verify(state: &State, mut rest: Rest<'_>) -> Result<Payment, PathError> {
        let start = rest;
        let (network, key) = (rest.u32()?, rest.array()?);
        let (seq, payee, amount) = (rest.u64()?, rest.array()?, rest.u64()?);
        let length = usize::try_from(rest.u32()?).ok().filter(|length| *length <= CALL_MAX);
        let memo = rest.take(length.ok_or(Malformed("a memo is too long"))?)?;
        if memo.len() > MEMO_MAX && !(memo.starts_with(&[0xff]) && is_object(&payee)) {
            return Err(Malformed("a memo is too long").into());
        }
        // The request id is needed here only as part of the signed bytes.
        rest.array::<16>()?;
        let id = hash(PAYMENT, &[rest.since(start)]);
        if network != state.header.network || !is_signed(&key, &id, &rest.array()?) {
            return Err(PathError::Signature);
        }
        let payer = hash(ADDRESS, &[&key]);
        // A payment of 0 to oneself cancels or revokes a request id. It takes a seq and a fee, so
        // an audit has to include it.
        if (amount == 0) != (payee == payer) {
            return Err(
                Malformed("a payment of nothing to another, or of money to its payer").into()
            );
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
        // The history has one entry for each epoch, and epoch 1 is at index 0.
        let position_matches =
            history.index().checked_add(1) == Some(epoch) && history.size() == state.header.epoch;
        if !position_matches || history_commitment(&history.root(&entry)) != state.history {
            return Err(PathError::History);
        }
        let slot = hash(TRANSACTION_KEY, &[&payer, &seq.to_le_bytes()]);
        let proof = Proof::decode(rest.0).map_err(|_| Malformed("no trie proof"))?;
        // The trie of transactions holds no balances, so its sum is 0.
        let root = Root { hash: transactions, sum: 0 };
        let proven = proof.verify(&root, &slot).map_err(|_| PathError::History)?;
        // A slot with a payment holds the byte 0 followed by the payment's id. A void slot holds
        // only the byte 1.
        if proven.value().and_then(|value| value.strip_prefix(&[0])) != Some(&id) {
            return Err(PathError::History);
        }
        Ok(Payment { id, payer, seq, payee, amount, epoch })
    }
}
