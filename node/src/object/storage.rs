//! `show`, `fund`, `release`, `remove` and sealing: the storage of objects and keys.

use super::cli::{Fund, Release, Remove};
use super::operate::Signing;
use super::purchase::{Purchase, units};
use super::registry::{bytes, call, check_owner, confirm};
use super::session::{Session, usage};
use super::{preview, replies};
use serde_json::json;
use smt_api::error::ErrorKind;
use smt_api::schema::{QUOTA_PROGRAMS_MAX, QuotaInfo, ScheduleError};
use smt_base::output::{self, Exit, Failure, Report, say};
use smt_ledger::objects::{RegistryMethod, units_for};
use smt_types::{Address, Digest};
use std::time::Duration;

/// Longest removal that the command waits for.
const REMOVE_PATIENCE: Duration = Duration::from_secs(600);

/// A key by its address, or an object that exists.
pub(super) fn holder(session: &Session, name: &str) -> Result<Address, Failure> {
    match session.parse(name) {
        Ok(key) if !key.is_object() => Ok(key),
        _ => Ok(session.find(name)?.address),
    }
}

/// The holder that was named, or else the signer's key.
fn holder_or_own(session: &Session, signer: &Signing, name: Option<&str>) -> Result<Address, Failure> {
    name.map_or_else(|| Ok(signer.key.public().address()), |name| holder(session, name))
}

fn free_units(quota: &QuotaInfo) -> u32 {
    quota.units.saturating_sub(units_for(quota.used_bytes.0))
}

fn need_prices(session: &Session) -> Result<(), Failure> {
    let text = "storage is free on this network, so there is nothing to buy or release";
    session.prices().map(drop).ok_or_else(|| Failure::text(Exit::Failed, "no_prices", text))
}

pub(super) fn show(session: &Session, holder: &Address) -> Result<Report, Failure> {
    let (address, quota) = (session.show(holder), session.quota(holder)?);
    let object = holder.is_object().then(|| session.find(&address)).transpose()?;
    let mut lines = vec![(if object.is_some() { "object" } else { "key" }, address)];
    if let Some(object) = &object {
        let info = &object.info;
        let sealed = if info.sealed { ", sealed" } else { "" };
        lines.push(("name", object.description.name.clone()));
        lines.extend(info.program.map(|program| ("program", program.to_string())));
        lines.extend(info.owner.as_ref().map(|owner| ("owner", format!("{}{sealed}", owner.0))));
        lines.push(("balance", info.balance.0.to_string()));
        lines.extend(replies::pending(object));
        if let Some(ScheduleError { method, failures, ordinal, error, next_us }) = &info.schedule_error {
            let name = object.method_name(*method);
            let times = if *failures == 1 { "once".to_owned() } else { format!("{failures} times in a row") };
            let next = if next_us.is_some() { "will run again" } else { "does not repeat" };
            lines.push(("schedule", format!("`{name}` has failed {times}, last at ordinal {ordinal}, and {next}")));
            lines.push(("error", format!("{} ({})", error.message, error.kind.word())));
        }
    }
    lines
        .push(("storage", format!("{} of {} KiB", quota.used_bytes.0.div_ceil(1 << 10), quota.capacity_bytes.0 >> 10)));
    if let Some(prices) = session.prices() {
        let price = quota.price.map_or("sold out".to_owned(), |price| format!("{} a unit", price.0));
        lines.push(("units", format!("{}, of which {} are free", quota.units, free_units(&quota))));
        lines.push(("deposit", quota.deposit.0.to_string()));
        lines.push(("price", format!("{price}; the shard has sold {} of {}", quota.units_in_use, prices.units_max)));
    }
    lines.extend(quota.programs.iter().map(|program| ("program", program.to_string())));
    let human = output::lines(lines.iter().map(|(name, value)| format!("{name:8} {value}")));
    Ok(Report::new(human, json!({ "object": object.map(|object| object.info), "quota": quota })))
}

pub(super) fn fund(session: &Session, signer: &Signing, flags: &Fund) -> Result<Report, Failure> {
    need_prices(session)?;
    let holder = holder_or_own(session, signer, flags.holder.as_deref())?;
    let object = holder.is_object().then(|| session.find(&session.show(&holder))).transpose()?;
    if object.as_ref().is_some_and(|object| object.info.program.is_none()) {
        return Err(usage("a built-in object has a fixed quota"));
    }
    if let Some(purchase) = Purchase::quote(session, holder, flags.units)? {
        if object.is_some_and(|object| object.info.sealed) {
            say("This object is sealed: nobody will ever get this deposit back.");
        }
        confirm("Pay?", flags.yes)?;
        purchase.make(session, signer)?;
    } else {
        say("Nothing was bought, because the quota is large enough already: --units is the total, not what to add.");
    }
    show(session, &holder)
}

pub(super) fn release(session: &Session, signer: &Signing, flags: &Release) -> Result<Report, Failure> {
    need_prices(session)?;
    let holder = holder_or_own(session, signer, flags.holder.as_deref())?;
    check_shard(session, &holder)?;
    if holder.is_object() {
        check_owner(session, signer, &session.find(&session.show(&holder))?)?;
    }
    let free = free_units(&session.quota(&holder)?);
    let count = flags.units.unwrap_or(free);
    if count > free {
        let text = format!(
            "{} has only {} free. Leave out --units to release what is free",
            session.show(&holder),
            units(free)
        );
        return Err(Failure::text(Exit::Failed, "too_few_units", text));
    }
    pay_back(session, signer, &holder, count, "")
}

/// Asks before an object is sealed. Returns what to tell the user afterwards.
pub(super) fn confirm_seal(session: &Session, signer: &Signing, name: &str, yes: bool) -> Result<String, Failure> {
    let object = session.find(name)?;
    check_owner(session, signer, &object)?;
    let deposit = session.quota(&object.address)?.deposit.0;
    let locked = format!(". Its deposit of {deposit} stays locked, and so does that of its program");
    let locked = if session.prices().is_some() { locked.as_str() } else { "" };
    let effect = format!("it keeps its program and its storage for ever{locked}");
    confirm(&format!("If you seal {name}, {effect}. Seal it?"), yes)?;
    Ok(format!("{name} is sealed: {effect}"))
}

pub(super) fn remove(session: &Session, signer: &Signing, flags: &Remove) -> Result<Report, Failure> {
    let key = signer.key.public().address();
    if let Some(program) = Digest::from_hex(&flags.name) {
        let quota = session.quota(&key)?;
        // A secret key has 64 hex digits too, and the call would publish it.
        if !quota.programs.contains(&program.into()) && quota.programs.len() < QUOTA_PROGRAMS_MAX {
            let text = format!(
                "the key {} has no such program in this shard. It was removed already, or is another key's: name that key with --from",
                session.show(&key)
            );
            return Err(Failure::text(Exit::Failed, ErrorKind::UnknownProgram.word(), text));
        }
        let before = free_units(&quota);
        call(session, signer, RegistryMethod::RemoveProgram, &(bytes(&program.0),))?;
        let freed = free_units(&session.quota(&key)?).saturating_sub(before);
        return pay_back(session, signer, &key, freed, &format!("removed program {program}"));
    }
    let found = session.find(&flags.name)?;
    check_owner(session, signer, &found)?;
    let object = found.address;
    check_shard(session, &object)?;
    let (address, freed) = (session.show(&object), session.quota(&object)?.units);
    preview::confirm_removal(session, &object, flags.yes)?;
    call(session, signer, RegistryMethod::Remove, &(bytes(&object.0),))?;
    if session.await_quota(&object, REMOVE_PATIENCE, |quota| quota.used_bytes.0 == 0)?.is_none() {
        let text =
            "the object is removed, but its state is still being deleted; then `object release` pays its deposit back";
        return Err(Failure::text(Exit::Unfinished, "removing", text));
    }
    pay_back(session, signer, &key, freed, &format!("removed {address}"))
}

/// The registry of the node's shard knows only the objects of that shard.
fn check_shard(session: &Session, holder: &Address) -> Result<(), Failure> {
    let shard = holder.shard(session.info.level);
    let is_here = !holder.is_object() || shard.contains(&session.registry()?);
    if is_here {
        Ok(())
    } else {
        Err(usage(format!("the object is in shard {shard}: name a node of that shard with --rpc")))
    }
}

/// Releases units, and reports that after what else was `done`.
fn pay_back(session: &Session, signer: &Signing, holder: &Address, count: u32, done: &str) -> Result<Report, Failure> {
    if count == 0 {
        let human =
            if done.is_empty() { format!("{} has no free units", session.show(holder)) } else { done.to_owned() };
        return Ok(Report::new(human, json!({ "released": 0, "paid": "0" })));
    }
    let answer = call(session, signer, RegistryMethod::Release, &(bytes(&holder.0), count))?;
    let unreadable = |_| Failure::text(Exit::Failed, "protocol", "the registry has not answered an amount");
    let paid: u64 = ciborium::from_reader(answer.as_slice()).map_err(unreadable)?;
    let key = session.show(&signer.key.public().address());
    let human = format!("{done}\nreleased {}; {paid} is on its way to {key}", units(count));
    Ok(Report::new(human.trim_start(), json!({ "released": count, "paid": paid.to_string() })))
}
