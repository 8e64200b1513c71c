//! Uploads programs, creates objects and upgrades them.

use super::build::described;
use super::cli::{Create, Publish};
use super::operate::Signing;
use super::purchase::{Purchase, units};
use super::registry::{bytes, call, check_owner, confirm};
use super::session::{Known, Session, usage};
use super::values;
use serde_json::json;
use smt_api::methods;
use smt_api::schema::{ObjectStateQuery, ProgramQuery};
use smt_api::wire::{AddressText, Hex32, HexBytes};
use smt_base::durable;
use smt_base::output::{Exit, Failure, Report, say};
use smt_ledger::objects::{
    Description, Field, FieldKind, MAX_MODULE_BYTES, PART_BYTES, Plain, RegistryMethod, Rehearsal, StateEntry, Type,
    UPGRADE, describe, program_cost, program_hash, rehearse, row_cost, units_for,
};
use smt_types::{Address, Digest, Rules};
use std::collections::BTreeMap;
use std::time::{Duration, Instant, SystemTime};

/// How often the progress of an upgrade is looked at.
const LOOK: Duration = Duration::from_millis(100);

/// Longest upgrade that the command waits for.
const UPGRADE_PATIENCE: Duration = Duration::from_secs(600);

pub(super) fn run(session: &Session, signer: &Signing, flags: &Publish) -> Result<Report, Failure> {
    let module = if flags.program.is_dir() {
        described(&flags.program)?.0
    } else {
        durable::read(&flags.program, MAX_MODULE_BYTES).map_err(|error| Failure::file(&flags.program, &error))?
    };
    let Some(object) = &flags.upgrade else {
        if session.prices().is_some() {
            // Before any money is locked for it.
            describe(&module).map_err(|failure| Failure::text(Exit::Failed, &failure.kind, failure.text))?;
        }
        provide(session, signer, (Some(&module), flags.quota.units), (None, flags.yes))?;
        let program = upload(session, signer, &module)?;
        return Ok(created(session, &create_object(session, signer, program, flags.quota.units)?, program));
    };
    let object = session.find(object)?;
    check_owner(session, signer, &object)?;
    if object.info.sealed && object.info.program.is_some() {
        return Err(Failure::text(Exit::Failed, "sealed", "the object is sealed: it keeps its program for ever"));
    }
    let (changes, growth) = try_out(session, &object, &module)?;
    say(&changes);
    let quota = session.quota(&object.address)?;
    let missing = units_for(quota.used_bytes.0.saturating_add(growth)).saturating_sub(quota.units);
    provide(session, signer, (Some(&module), missing), (Some("Upgrade the object?"), flags.yes))?;
    let program = upload(session, signer, &module)?;
    assign(session, signer, &object.address, missing)?;
    upgrade(session, signer, &object.address, program)?;
    let address = session.show(&object.address);
    Ok(Report::new(
        format!("{address} runs {program} now"),
        json!({ "object": address, "program": program.to_string() }),
    ))
}

/// Says what storage a command needs, asks, and buys what the key lacks. `module`: what it publishes; `object_units`: what it passes on to an object.
/// `question` is asked even if there is nothing to pay.
pub(super) fn provide(
    session: &Session,
    signer: &Signing,
    (module, object_units): (Option<&[u8]>, u32),
    (question, yes): (Option<&str>, bool),
) -> Result<(), Failure> {
    let mut purchase = None;
    if session.prices().is_some() {
        let new = module.filter(|module| !is_published(session, program_hash(module)));
        let program_bytes = new.map_or(0, |module| program_cost(module.len()));
        let needs = [("program", units_for(program_bytes)), ("object", object_units)];
        for (what, count) in needs.into_iter().filter(|(_, count)| *count > 0) {
            say(&format!("The {what} takes {} of storage.", units(count)));
        }
        purchase = Purchase::quote_for_key(session, signer, program_bytes, object_units)?;
    }
    let pay = purchase.as_ref().map(|purchase| format!("Lock {}?", purchase.deposit));
    let questions: Vec<&str> = question.into_iter().chain(pay.as_deref()).collect();
    confirm(&questions.join(" "), yes || questions.is_empty())?;
    purchase.map_or(Ok(()), |purchase| purchase.make(session, signer))
}

fn is_published(session: &Session, program: Digest) -> bool {
    session.remote.call::<methods::GetProgram>(&ProgramQuery { program: program.into() }).is_ok()
}

/// Moves units from the signer's quota to an object's, on a network with prices.
fn assign(session: &Session, signer: &Signing, object: &Address, count: u32) -> Result<(), Failure> {
    if count > 0 && session.prices().is_some() {
        call(session, signer, RegistryMethod::Assign, &(bytes(&object.0), count))?;
    }
    Ok(())
}

/// Publishes a program, unless it is published already.
pub(super) fn upload(session: &Session, signer: &Signing, module: &[u8]) -> Result<Digest, Failure> {
    let program = program_hash(module);
    if is_published(session, program) {
        return Ok(program);
    }
    let parts: Vec<&[u8]> = module.chunks(PART_BYTES).collect();
    for (part, number) in parts.iter().zip(0u32..) {
        call(session, signer, RegistryMethod::Upload, &(bytes(&program.0), number, bytes(part)))?;
    }
    call(session, signer, RegistryMethod::Publish, &(bytes(&program.0), parts.len()))?;
    Ok(program)
}

/// Creates another object of a published program.
pub(super) fn create(session: &Session, signer: &Signing, flags: &Create) -> Result<Report, Failure> {
    let program = Digest::from_hex(&flags.program).ok_or_else(|| usage("a program is named by 64 hex digits"))?;
    // Before any money is locked for it.
    session.remote.call::<methods::GetProgram>(&ProgramQuery { program: program.into() })?;
    provide(session, signer, (None, flags.quota.units), (None, flags.yes))?;
    Ok(created(session, &create_object(session, signer, program, flags.quota.units)?, program))
}

fn created(session: &Session, object: &Address, program: Digest) -> Report {
    let address = session.show(object);
    let human = format!("object   {address}\nprogram  {program}");
    Report::new(human, json!({ "object": address, "program": program.to_string() }))
}

/// Creates an object with so many units from the signer's quota.
pub(super) fn create_object(
    session: &Session,
    signer: &Signing,
    program: Digest,
    count: u32,
) -> Result<Address, Failure> {
    let answer = call(session, signer, RegistryMethod::Create, &(bytes(&program.0),))?;
    let address = values::read(&Type::Plain(Plain::Address), &answer, session.hrp);
    let object = session.parse(address.as_str().unwrap_or_default())?;
    // `create` has moved the first one.
    if let Err(failure) = assign(session, signer, &object, count.saturating_sub(1)) {
        say(&format!("The object may have only one unit of storage; `object fund` buys more: {}", failure.message));
    }
    Ok(object)
}

/// Upgrades an object and waits until that is done.
pub(super) fn upgrade(session: &Session, signer: &Signing, object: &Address, program: Digest) -> Result<(), Failure> {
    call(session, signer, RegistryMethod::Upgrade, &(bytes(&object.0), bytes(&program.0)))?;
    let started = Instant::now();
    loop {
        let info = session.find(&session.show(object))?.info;
        match (info.upgrade, info.upgrade_error) {
            (None, None) => return Ok(()),
            (None, Some(error)) => {
                let text = format!("the upgrade has failed and changed nothing: {error}");
                return Err(Failure::text(Exit::Failed, "upgrade_failed", text));
            }
            (Some(_), _) if started.elapsed() > UPGRADE_PATIENCE => {
                let text = "the upgrade is still going on; `object call` shows when it is done";
                return Err(Failure::text(Exit::Unfinished, "upgrading", text));
            }
            (Some(_), _) => std::thread::sleep(LOOK),
        }
    }
}

/// Upgrades a copy of an object's state. Returns what that changes, for people, and the bytes that it needs meanwhile: for the saved
/// state, and for all entries that it writes.
fn try_out(session: &Session, object: &Known, module: &[u8]) -> Result<(String, u64), Failure> {
    let program = object.info.program.ok_or_else(|| usage("a built-in object cannot be upgraded"))?;
    let old = session.remote.call::<methods::GetProgram>(&ProgramQuery { program: Hex32(program.0) })?.module.0;
    let mut state: Vec<StateEntry> = Vec::new();
    loop {
        let after = state.last().map(|(key, _)| HexBytes(key.clone()));
        let query = ObjectStateQuery { object: AddressText(session.show(&object.address)), after };
        let page = session.remote.call::<methods::GetObjectState>(&query)?.entries;
        if page.is_empty() {
            break;
        }
        state.extend(page.into_iter().map(|entry| (entry.key.0, entry.value.0)));
    }
    let time_us =
        SystemTime::UNIX_EPOCH.elapsed().map_or(0, |time| u64::try_from(time.as_micros()).unwrap_or(u64::MAX));
    let refused = |failure: smt_types::operation::Failure| {
        Failure::text(Exit::Failed, &failure.kind, format!("the object cannot be upgraded: {}", failure.text))
    };
    let new = describe(module).map_err(refused)?;
    let Rehearsal { state: after, entries } =
        rehearse([&old, module], state.clone(), Rules::NEWEST, time_us).map_err(refused)?;
    let [before, after] = [state, after].map(|state| state.into_iter().collect::<BTreeMap<_, _>>());
    let mut lines = vec!["The upgrade, tried out on a copy of the state:".to_owned()];
    let dropped = new.dropped(&object.description).map(str::to_owned).collect::<Vec<_>>();
    lines.extend(
        dropped.iter().map(|name| format!("- {name}: {} entries are deleted", of_field(&before, name).count())),
    );
    lines.extend(new.state.iter().map(|field| changes(session, field, &object.description, [&before, &after])));
    if entries > 0 {
        lines.push(format!("It takes {entries} entries of the log. Until then, the object cannot be changed."));
    }
    let saved = before.iter().filter(|_| new.method(UPGRADE).is_some());
    let written = after.iter().filter(|(key, value)| before.get(*key) != Some(*value));
    let cost =
        |(key, value): (&Vec<u8>, &Vec<u8>)| row_cost(object.address.0.len().saturating_add(key.len()), value.len());
    Ok((lines.join("\n"), saved.chain(written).map(cost).sum()))
}

type State = BTreeMap<Vec<u8>, Vec<u8>>;

/// The entries of a field.
fn of_field<'a>(state: &'a State, name: &str) -> impl Iterator<Item = (&'a Vec<u8>, &'a Vec<u8>)> {
    let prefix = [name.as_bytes(), &[0]].concat();
    state.range(prefix.clone()..).take_while(move |(key, _)| key.starts_with(&prefix))
}

/// What becomes of a field, with an example.
fn changes(session: &Session, field: &Field, old: &Description, [before, after]: [&State; 2]) -> String {
    let mark = if old.state.iter().any(|was| was.name == field.name) { ' ' } else { '+' };
    let is_changed = |(key, value): &(&Vec<u8>, &Vec<u8>)| before.get(*key) != Some(*value);
    // The number of a list's items is under its bare name.
    let is_item = |(key, _): &(&Vec<u8>, &Vec<u8>)| {
        field.kind != FieldKind::List || key.len() > field.name.len().saturating_add(1)
    };
    let values = || of_field(after, &field.name).filter(is_item);
    let (changed, example) = (values().filter(is_changed).count(), values().find(is_changed));
    let example = example
        .map_or(String::new(), |(_, value)| format!("; for example {}", values::read(&field.of, value, session.hrp)));
    format!("{mark} {}: {} values, {changed} new or changed{example}", field.name, values().count())
}
