//! The commands that manage the storage and the gas of objects and keys: `show`, `fund`, `release`,
//! `remove`, and sealing.

use super::operate::Signing;
use super::purchase::{Purchase, buy_missing_gas, units};
use super::registry::{bytes, call, call_for_amount, check_owner};
use super::session::{Session, usage};
use super::{gas, preview, replies};
use serde_json::{Value, json};
use smt_api::error::ErrorKind;
use smt_api::schema::{QUOTA_PROGRAMS_MAX, QuotaInfo, ScheduleError};
use smt_base::output::{Exit, Failure, Report, say};
use smt_ledger::objects::{RegistryMethod, units_for};
use smt_types::Amount;
use smt_types::{Address, Digest, ShardAddress};
use std::time::Duration;

const REMOVE_TIMEOUT: Duration = Duration::from_secs(600);

/// Resolves `name` to the address of a key, or of an object that exists.
pub fn holder(session: &Session, name: &str) -> Result<Address, Failure> {
    match session.address(name) {
        Ok(key) if !key.is_object() => Ok(key),
        _ => Ok(session.find(name)?.address),
    }
}

fn holder_or_own(
    session: &Session,
    signer: &Signing,
    name: Option<&str>,
) -> Result<Address, Failure> {
    name.map_or_else(|| Ok(signer.key.public().address()), |name| holder(session, name))
}

fn free_units(quota: &QuotaInfo) -> u32 {
    quota.units.saturating_sub(units_for(quota.used_bytes.0))
}

/// Returns whether the key with this [quota](smt_types::registry) may have published `program`. A
/// quota lists a limited number of programs, so a full list cannot rule that out.
pub(crate) fn may_have_published(quota: &QuotaInfo, program: Digest) -> bool {
    quota.programs.contains(&program.into()) || quota.programs.len() >= QUOTA_PROGRAMS_MAX
}

/// Describes an object or a key, with its storage and its gas.
pub fn show(session: &Session, holder: &Address) -> Result<Report, Failure> {
    let (address, quota) = (session.format_address(holder), session.quota(holder)?);
    let object = holder.is_object().then(|| session.find(&address)).transpose()?;
    let mut lines = vec![(if object.is_some() { "object" } else { "key" }, address)];
    if let Some(object) = &object {
        let info = &object.info;
        let sealed = if info.sealed { ", sealed" } else { "" };
        lines.push(("name", object.description.name.clone()));
        lines.extend(super::assets::line(session, object));
        lines.extend(info.program.map(|program| ("program", program.to_string())));
        lines.extend(info.owner.as_ref().map(|owner| ("owner", format!("{}{sealed}", owner.0))));
        lines.push(("balance", info.balance.0.to_string()));
        lines.extend(replies::pending(object));
        if let Some(ScheduleError { method, failures, ordinal, error, next_us }) =
            &info.schedule_error
        {
            let name = object.method_name(*method);
            let times = if *failures == 1 {
                "once".to_owned()
            } else {
                format!("{failures} times in a row")
            };
            let next = if next_us.is_some() { "will run again" } else { "does not repeat" };
            lines.push((
                "schedule",
                format!("`{name}` has failed {times}, last at ordinal {ordinal}, and {next}"),
            ));
            lines.push(("error", format!("{} ({})", error.message, error.kind.word())));
        }
    }
    let (used, capacity) = (quota.used_bytes.0, quota.capacity_bytes.0);
    // Warn only for objects. A key buys just what its programs need, so its quota is always nearly
    // full.
    let is_nearly_full = object.is_some() && used > (capacity / 10).saturating_mul(9);
    let flag =
        if is_nearly_full { ", nearly full: calls that store more will soon fail" } else { "" };
    lines.push(("storage", format!("{} of {} KiB{flag}", used.div_ceil(1 << 10), capacity >> 10)));
    let mut gas = Value::Null;
    if let Some(prices) = session.prices() {
        let price =
            quota.price.map_or("sold out".to_owned(), |price| format!("{} a unit", price.0));
        lines.push(("units", format!("{}, of which {} are free", quota.units, free_units(&quota))));
        lines.push(("deposit", quota.deposit.0.to_string()));
        lines.push((
            "price",
            format!("{price}; the shard has sold {} of {}", quota.units_in_use, prices.units_max),
        ));
        let (more, json) = gas::describe(session, holder, object.as_ref())?;
        lines.extend(more);
        gas = json;
    }
    lines.extend(quota.programs.iter().map(|program| ("program", program.to_string())));
    Ok(Report::new(
        gas::labelled(lines),
        json!({
            "object": object.map(|object| object.info), "quota": quota,
            "nearly_full": is_nearly_full, "gas": gas
        }),
    ))
}

/// Adds the shard to a report about a key. The text mentions it only if there are several shards.
pub fn with_shard(session: &Session, mut report: Report) -> Result<Report, Failure> {
    let shard = session.shard;
    if let Some(fields) = report.json.as_object_mut() {
        fields.insert("shard".into(), json!(shard.to_string()));
    }
    if session.info.level > 0 {
        report.human.push_str(&format!(
            "\nThis is shard {shard}. A key has separate storage and gas in each shard, and \
             --shard selects another. A restart that splits a shard moves them to its first child."
        ));
    }
    Ok(report)
}

/// Buys storage up to `total_units`, and gas for `gas_money`, for `holder` or else the signing key.
pub fn fund(
    session: &Session,
    signer: &Signing,
    holder: Option<&str>,
    (total_units, gas_money): (Option<u32>, Option<Amount>),
    yes: bool,
) -> Result<Report, Failure> {
    let holder = holder_or_own(session, signer, holder)?;
    let object =
        holder.is_object().then(|| session.find(&session.format_address(&holder))).transpose()?;
    let mut purchase = Purchase::new(holder);
    if let Some(target) = total_units {
        if object.as_ref().is_some_and(|object| object.info.program.is_none()) {
            return Err(usage("a built-in object has a fixed quota"));
        }
        purchase.add_storage(session, target)?;
        if purchase.storage.is_none() {
            say("The quota is large enough already: --units is the total, not what to add.");
        }
    }
    if let Some(amount) = gas_money {
        if holder == session.registry_for(&holder) {
            return Err(usage(
                "the registry's callers pay for themselves: leave out the address to buy gas for \
                 your key",
            ));
        }
        purchase.add_gas(session, amount)?;
    }
    if object.is_some_and(|object| object.info.sealed || object.info.program.is_none()) {
        say("This object is sealed or built in: nobody will ever get money back from it.");
    }
    // `reported` closes the id of the payment for gas once the report is printed. Until
    // then, repeating the command does not pay again.
    let reported = purchase.make(session, signer, (None, yes))?;
    Ok(Report { reported, ..show(session, &holder)? })
}

/// Runs `object release`: releases unused storage, or all gas with `--gas`, of the signer's key or
/// of an object that the signer owns. The refund goes to the signer.
pub fn release(
    session: &Session,
    signer: &Signing,
    holder: Option<&str>,
    (wanted_units, is_gas): (Option<u32>, bool),
    yes: bool,
) -> Result<Report, Failure> {
    session.need_prices()?;
    let holder = holder_or_own(session, signer, holder)?;
    if holder.is_object() {
        check_owner(session, signer, &session.find(&session.format_address(&holder))?)?;
    }
    let (address, free) = (session.format_address(&holder), free_units(&session.quota(&holder)?));
    let count = if is_gas { 0 } else { wanted_units.unwrap_or(free) };
    if count > free {
        let text = format!(
            "{address} has only {} free. Leave out --units to release what is free",
            units(free)
        );
        return Err(Failure::text(Exit::Failed, "too_few_units", text));
    }
    let with_gas = is_gas && gas::is_worth_releasing(session, &holder)?;
    if count == 0 && !with_gas {
        // There is nothing to release, so `pay_back` only builds the report.
        let nothing = if is_gas { "gas of its own that is worth releasing" } else { "free units" };
        return pay_back(
            session,
            signer,
            &holder,
            (0, false),
            &format!("{address} has no {nothing}"),
        );
    }
    // The key pays for its calls of the registry.
    buy_missing_gas(session, signer, (None, yes))?;
    pay_back(session, signer, &holder, (count, with_gas), "")
}

/// Asks for confirmation before an object is sealed. Returns the message to print afterwards.
pub fn confirm_seal(
    session: &Session,
    signer: &Signing,
    name: &str,
    yes: bool,
) -> Result<String, Failure> {
    let object = session.find(name)?;
    check_owner(session, signer, &object)?;
    let mut effect = "it keeps its program and its storage for ever".to_owned();
    if session.prices().is_some() {
        effect.push_str(&format!(
            ". Its deposit of {} stays locked, and so does that of its program. Its gas can no \
             longer be released, and its rates can only rise",
            session.quota(&object.address)?.deposit.0
        ));
        gas::warn_if_shared(session, &object.address)?;
    }
    buy_missing_gas(
        session,
        signer,
        (Some(&format!("If you seal {name}, {effect}. Seal it?")), yes),
    )?;
    Ok(format!("{name} is sealed: {effect}"))
}

/// Runs `object remove`: deletes a program (named by its hash) or an object, and releases the
/// storage that this frees. Also releases the key's gas, unless the key still has programs.
/// `shard` is the value of `--shard`, without which the shards are searched for the program.
pub fn remove(
    session: &Session,
    signer: &Signing,
    name: &str,
    yes: bool,
    shard: Option<ShardAddress>,
) -> Result<Report, Failure> {
    let key = signer.key.public().address();
    let program = Digest::from_hex(name);
    let session = &match (program, shard) {
        (Some(program), None) => session
            .clone()
            .search(|at| at.quota(&key).is_ok_and(|quota| may_have_published(&quota, program))),
        _ => session.clone(),
    };
    let (freed, done) = match program {
        Some(program) => {
            (remove_program(session, signer, program, yes)?, format!("removed program {program}"))
        }
        None => (remove_object(session, signer, name, yes)?, format!("removed {}", name)),
    };
    // If the key still has programs, do not pay out any gas, because removing those programs will
    // need gas too. Paying out only the removed object's gas is not possible: it has been added to
    // the key's gas, and the registry releases only a whole balance.
    let keeps_gas = session.prices().is_some() && !session.quota(&key)?.programs.is_empty();
    let with_gas = !keeps_gas && gas::is_worth_releasing(session, &key)?;
    let mut report = pay_back(session, signer, &key, (freed, with_gas), &done)?;
    if keeps_gas {
        let (quota, gas) =
            (session.quota(&key)?, gas::priced(session, session.gas(&key)?.balance.0));
        let flag = session.shard_flag();
        let commands: String = quota
            .programs
            .iter()
            .map(|hash| format!("\n  smt-node object remove {hash}{flag}"))
            .collect();
        report.human.push_str(&format!(
            "\nYour key still has a deposit of {} locked for its programs. Remove those that none \
             of your objects runs:{commands}\nIt keeps {gas}. Removing the last program pays that \
             out, and so does `object release{flag} --gas`.",
            quota.deposit.0
        ));
    }
    Ok(report)
}

/// Removes one of the key's programs. Returns how many units this frees in the key's quota.
fn remove_program(
    session: &Session,
    signer: &Signing,
    program: Digest,
    yes: bool,
) -> Result<u32, Failure> {
    let key = signer.key.public().address();
    let quota = session.quota(&key)?;
    // Check before sending the hash. A secret key pasted by mistake has 64 hex digits too, and the
    // call would publish it.
    if !may_have_published(&quota, program) {
        let text = format!(
            "the key {} has no such program in shard {}. It was removed already, is another \
             key's (--from), or is in a shard that was not searched (--shard)",
            session.format_address(&key),
            session.shard
        );
        return Err(Failure::text(Exit::Failed, ErrorKind::UnknownProgram.word(), text));
    }
    buy_missing_gas(session, signer, (None, yes))?;
    call(session, signer, RegistryMethod::RemoveProgram, &(bytes(&program.0),))?;
    Ok(free_units(&session.quota(&key)?).saturating_sub(free_units(&quota)))
}

/// Removes an object, and waits until its state is deleted. Returns how many units this moves to
/// the key's quota.
fn remove_object(
    session: &Session,
    signer: &Signing,
    name: &str,
    yes: bool,
) -> Result<u32, Failure> {
    let found = session.find(name)?;
    check_owner(session, signer, &found)?;
    let object = found.address;
    let freed = session.quota(&object)?.units;
    buy_missing_gas(session, signer, (Some(&preview::removal(session, &object)?), yes))?;
    call(session, signer, RegistryMethod::Remove, &(bytes(&object.0),))?;
    if session.await_quota(&object, REMOVE_TIMEOUT, |quota| quota.used_bytes.0 == 0)?.is_none() {
        let flag = session.shard_flag();
        let text = format!(
            "the object is removed, but its state is still being deleted; then `object \
             release{flag}` pays its deposit back, and `object release{flag} --gas` its gas"
        );
        return Err(Failure::text(Exit::Unfinished, "removing", text));
    }
    Ok(freed)
}

/// Releases `count` units of `holder`, and all its gas if `with_gas` is set. The report begins with
/// the text `done`.
fn pay_back(
    session: &Session,
    signer: &Signing,
    holder: &Address,
    (count, with_gas): (u32, bool),
    done: &str,
) -> Result<Report, Failure> {
    let (mut human, mut paid) = (done.to_owned(), 0u64);
    let mut note = |what: &str, amount: u64| {
        let key = session.format_address(&signer.key.public().address());
        human.push_str(&format!("\nreleased {what}; {amount} is on its way to {key}"));
        paid = paid.saturating_add(amount);
    };
    if count > 0 {
        note(
            &units(count),
            call_for_amount(session, signer, RegistryMethod::Release, &(bytes(&holder.0), count))?,
        );
    }
    if with_gas {
        note(
            "the gas",
            call_for_amount(session, signer, RegistryMethod::ReleaseGas, &(bytes(&holder.0),))?,
        );
    }
    Ok(Report::new(human.trim_start(), json!({ "released": count, "paid": paid.to_string() })))
}
