//! `object hand-over`: gives an object to another owner.

use super::cli::HandOver;
use super::operate::Signing;
use super::registry::{bytes, call_at, check_owner, confirm};
use super::session::{Session, usage};
use crate::wallet::commands::account_of;
use serde_json::json;
use smt_base::output::{Failure, Report};
use smt_ledger::objects::RegistryMethod;
use smt_types::Address;

pub(super) fn hand_over(session: &Session, signer: &Signing, flags: &HandOver) -> Result<Report, Failure> {
    let owner = account_of(&signer.wallet_dir, session.hrp, &flags.owner)?;
    let (object, effect) = confirm_hand_over(session, signer, &flags.object, &owner, flags.yes)?;
    let arguments = (bytes(&object.0), bytes(&owner.0));
    call_at(session.registry_for(&object), signer, RegistryMethod::HandOver, &arguments)?;
    Ok(Report::new(effect, json!({ "object": session.show(&object), "owner": session.show(&owner) })))
}

/// Asks before an object changes its owner. Returns the object's address, and what to tell the user afterwards.
pub(super) fn confirm_hand_over(
    session: &Session,
    signer: &Signing,
    name: &str,
    owner: &Address,
    yes: bool,
) -> Result<(Address, String), Failure> {
    let object = session.find(name)?;
    if object.info.program.is_none() {
        return Err(usage("a built-in object has no owner"));
    }
    check_owner(session, signer, &object)?;
    let (kind, owner) = (if owner.is_object() { "object" } else { "key" }, session.show(owner));
    let question = format!(
        "If you hand {name} over, the {kind} {owner} gets all your rights to it and its deposit. Only the new owner can give it back. \
         Hand it over?"
    );
    confirm(&question, yes)?;
    Ok((object.address, format!("{name} belongs to {owner} now")))
}
