//! Stores the wills of a WebSocket connection.

use crate::lock;
use smt_api::backend::Realm;
use smt_api::convert::signed_operation;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::memory::{Charge, Share};
use smt_api::schema::{WILL_BYTES_MAX, WILLS_MAX, Will, WillCount};
use smt_api::wire::HexBytes;
use smt_types::SignedOperation;
use std::collections::BTreeMap;
use std::sync::Mutex;

/// The approximate memory of a will besides its operation, in bytes.
const ENTRY_BYTES: usize = 256;

/// A connection's *wills*, by the names that the client has given them. A will, as in MQTT, is a
/// signed operation that the node submits when the connection ends, for example to mark a user as
/// offline.
#[derive(Default)]
pub(crate) struct Wills(Mutex<BTreeMap<String, (HexBytes, Charge)>>);

impl Wills {
    /// Deposits or replaces a will, or withdraws it if `will` has no operation. On an error, the
    /// previous will of that name stays.
    pub(super) fn set(
        &self,
        will: Will,
        realm: &Realm,
        memory: &Share,
    ) -> Result<WillCount, RpcError> {
        let mut wills = lock(&self.0);
        if let Some(operation) = will.operation {
            if wills.len() >= WILLS_MAX && !wills.contains_key(&will.name) {
                let text = format!("this connection already has {WILLS_MAX} wills, the maximum");
                return Err(RpcError::new(ErrorKind::ConnectionFull, text).with("max", WILLS_MAX));
            }
            check(&signed_operation(&operation, WILL_BYTES_MAX)?, realm)?;
            let charge = memory.take(operation.0.len().saturating_add(ENTRY_BYTES))?;
            wills.insert(will.name, (operation, charge));
        } else {
            wills.remove(&will.name);
        }
        Ok(WillCount { wills: u32::try_from(wills.len()).unwrap_or(u32::MAX) })
    }

    pub(super) fn take(&self) -> Vec<(HexBytes, Charge)> {
        std::mem::take(&mut *lock(&self.0)).into_values().collect()
    }
}

/// Checks a will when it is deposited, because the client will be gone when it is submitted.
fn check(
    SignedOperation { operation, signature }: &SignedOperation,
    realm: &Realm,
) -> Result<(), RpcError> {
    // An expiry that is too far in the future can be detected only if the object is in this shard.
    // We do not know the time of another shard, which may be ahead of ours by any amount.
    let is_here = operation.object.shard(realm.shard.level()) == realm.shard;
    let time_us = if is_here { realm.shard_time_us } else { realm.time_us };
    let (kind, text) = if operation.network != realm.network {
        (ErrorKind::WrongNetwork, "the will was signed for another network")
    } else if operation.expires_us <= time_us {
        (ErrorKind::OperationExpired, "the will has expired")
    } else if is_here && !operation.is_timely(time_us) {
        (ErrorKind::ExpiresTooLate, "the will expires more than ten minutes from now")
    } else if !operation.caller.verify(operation.id().0.as_bytes(), signature) {
        (ErrorKind::BadSignature, "the caller's signature is invalid")
    } else {
        return Ok(());
    };
    Err(RpcError::new(kind, text))
}
