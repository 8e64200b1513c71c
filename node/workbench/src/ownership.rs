//! `object hand-over`: gives an object to another owner.
//!
//! This transfer of ownership is unrelated to the hand-over between committees.

use super::operate::Signing;
use super::publish::FIRST_UNITS;
use super::purchase::{Supplies, buy_missing};
use super::registry::{bytes, call_at, check_owner};
use super::session::{Session, usage};
use super::{gas, storage};
use serde_json::json;
use smt_base::output::{Failure, Report, say};
use smt_ledger::objects::{RegistryMethod, program_cost, units_for};
use smt_types::{Address, Digest};

/// Makes `owner` the owner of the object `name`. Asks the user first, unless `yes` is set.
pub fn hand_over(
    session: &Session,
    signer: &Signing,
    name: &str,
    owner: Address,
    yes: bool,
) -> Result<Report, Failure> {
    let (object, effect) = confirm_hand_over(session, signer, name, &owner, yes)?;
    let arguments = (bytes(&object.0), bytes(&owner.0));
    call_at(session.registry_for(&object), signer, RegistryMethod::HandOver, &arguments)?;
    Ok(Report::new(
        effect,
        json!({
            "object": session.format_address(&object),
            "owner": session.format_address(&owner),
        }),
    ))
}

/// Asks for confirmation before an object changes its owner, and buys the storage and gas that the
/// hand-over needs. Returns the object's address and the message to print afterwards.
pub fn confirm_hand_over(
    session: &Session,
    signer: &Signing,
    name: &str,
    owner: &Address,
    yes: bool,
) -> Result<(Address, String), Failure> {
    let object = session.find(name)?;
    let program = object.info.program.ok_or_else(|| usage("a built-in object has no owner"))?;
    check_owner(session, signer, &object)?;
    let mut supplies = Supplies::default();
    if session.prices().is_some() {
        gas::warn_if_shared(session, &object.address)?;
        supplies.units = program_units(session, signer, &object.address, Digest(program.0))?;
    }
    let (kind, owner) =
        (if owner.is_object() { "object" } else { "key" }, session.format_address(owner));
    let question = format!(
        "If you hand {name} over, the {kind} {owner} gets all your rights to it, its deposit and \
         its gas. Only the new owner can give it back. Hand it over?"
    );
    buy_missing(session, signer, (None, supplies), (Some(&question), yes))?;
    supplies.transfer_to(session, signer, &object.address)?;
    Ok((object.address, format!("{name} belongs to {owner} now")))
}

/// Returns how many more units of storage the object needs before a hand-over.
///
/// While an object's owner is also the publisher of its program, the owner's quota pays for storing
/// the program. After a hand-over the object's own quota pays, and the extra units keep that from
/// eating up its free space. If somebody else has published the program, the object pays already,
/// and the result is 0.
fn program_units(
    session: &Session,
    signer: &Signing,
    object: &Address,
    program: Digest,
) -> Result<u32, Failure> {
    if !storage::may_have_published(&session.quota(&signer.key.public().address())?, program) {
        return Ok(0);
    }
    say("After a hand-over, an object pays for its program with its own storage.");
    let (quota, cost) =
        (session.quota(object)?, program_cost(session.module(program, object)?.len()));
    // Cap the purchase so that the object ends up with no more free space than a new object, which
    // has `FIRST_UNITS`. Without the cap, each repetition of an interrupted command would buy more.
    let ample = units_for(quota.used_bytes.0.saturating_add(cost)).saturating_add(FIRST_UNITS - 1);
    Ok(units_for(cost).min(ample.saturating_sub(quota.units)))
}
