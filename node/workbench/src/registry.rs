//! Helpers for calling a shard's [registry](smt_types::registry).

use super::operate::{Call, Signing};
use super::session::{FoundObject, Session, usage};
use smt_base::output::{Exit, Failure};
use smt_ledger::objects::RegistryMethod;
use smt_types::Address;

/// How the message "Signing … with …" refers to registry calls.
pub(crate) const CALLS: &str = "calls of the registry";

/// Calls a mutator of the registry of the session's shard. Returns the answer as CBOR.
pub fn call(
    session: &Session,
    signer: &Signing,
    method: RegistryMethod,
    arguments: &impl serde::Serialize,
) -> Result<Vec<u8>, Failure> {
    call_at(session.registry(), signer, method, arguments)
}

/// Calls a registry method that pays money to the signer, and returns the amount.
pub(crate) fn call_for_amount(
    session: &Session,
    signer: &Signing,
    method: RegistryMethod,
    arguments: &impl serde::Serialize,
) -> Result<u64, Failure> {
    let unreadable =
        |_| Failure::text(Exit::Failed, "protocol", "the registry has not answered an amount");
    ciborium::from_reader(call(session, signer, method, arguments)?.as_slice()).map_err(unreadable)
}

pub(crate) fn call_at(
    registry: Address,
    signer: &Signing,
    method: RegistryMethod,
    arguments: &impl serde::Serialize,
) -> Result<Vec<u8>, Failure> {
    signer.announce(CALLS);
    let (name, arguments) = (&format!("{method:?}"), &encode(arguments)?);
    Ok(signer.operate(Call { object: registry, name, method: method as u32, arguments })?.answer)
}

pub(crate) fn encode(arguments: &impl serde::Serialize) -> Result<Vec<u8>, Failure> {
    let mut bytes = Vec::new();
    ciborium::into_writer(arguments, &mut bytes).map_err(|error| usage(error.to_string()))?;
    Ok(bytes)
}

pub(crate) fn check_owner(
    session: &Session,
    signer: &Signing,
    object: &FoundObject,
) -> Result<(), Failure> {
    let key = session.format_address(&signer.key.public().address());
    object.info.owner.as_ref().filter(|owner| owner.0 != key).map_or(Ok(()), |owner| {
        let text = format!(
            "only the object's owner {owner} may do this, but {key} signs. Name the owner's key \
             with --from"
        );
        Err(Failure::text(Exit::Failed, "not_owner", text))
    })
}

/// Wraps bytes so that they are encoded as a CBOR byte string, and not as an array of numbers.
pub fn bytes(bytes: &[u8]) -> ciborium::Value {
    ciborium::Value::Bytes(bytes.to_vec())
}
