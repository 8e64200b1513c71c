//! Uploads programs, creates objects and upgrades them.

use super::build::described;
use super::cli::{Create, Publish};
use super::operate::{PATIENCE, Signing};
use super::preview;
use super::program::description_of;
use super::purchase::{Purchase, units};
use super::registry::{CALLS, bytes, call, check_owner, confirm};
use super::session::{Known, Session, usage};
use super::values;
use serde_json::json;
use smt_base::durable;
use smt_base::output::{Exit, Failure, Report, one_line, say};
use smt_ledger::objects::{
    MAX_MODULE_BYTES, NO_ARGUMENTS, Plain, RegistryMethod, Type, program_cost, program_hash, units_for,
};
use smt_types::address::Hrp;
use smt_types::{Address, Digest};
use std::time::{Duration, Instant};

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
        let arguments = init_arguments(session, &module, &flags.arguments)?;
        provide(session, signer, (Some(&module), flags.quota.units), (None, flags.yes))?;
        let program = upload(session, signer, &module)?;
        return Ok(created(session, &create_object(session, signer, program, &arguments, flags.quota.units)?, program));
    };
    let object = session.find(object)?;
    check_owner(session, signer, &object)?;
    if object.info.sealed && object.info.program.is_some() {
        return Err(Failure::text(Exit::Failed, "sealed", "the object is sealed: it keeps its program for ever"));
    }
    let preview = preview::upgrade(session, &object.address, &module)?;
    say(&preview.text);
    let quota = session.quota(&object.address)?;
    let missing = units_for(quota.used_bytes.0.saturating_add(preview.growth_bytes)).saturating_sub(quota.units);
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
    session.registry().and_then(|registry| session.module(program, &registry)).is_ok()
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
    signer.announce(CALLS);
    signer.publish(&session.registry()?, module)
}

/// Creates another object of a published program.
pub(super) fn create(session: &Session, signer: &Signing, flags: &Create) -> Result<Report, Failure> {
    let program = Digest::from_hex(&flags.program).ok_or_else(|| usage("a program is named by 64 hex digits"))?;
    let arguments = init_arguments(session, &session.module(program, &session.registry()?)?, &flags.arguments)?;
    provide(session, signer, (None, flags.quota.units), (None, flags.yes))?;
    Ok(created(session, &create_object(session, signer, program, &arguments, flags.quota.units)?, program))
}

/// Checks a module and encodes the arguments of its `init`, before any money is locked for it.
pub(super) fn init_arguments(session: &Session, module: &[u8], given: &[String]) -> Result<Vec<u8>, Failure> {
    let description = description_of(module)?;
    let Some(init) = description.init() else {
        let text = format!("{} has no `#[init]`, so a new object takes no arguments", one_line(&description.name));
        return if given.is_empty() { Ok(NO_ARGUMENTS.to_vec()) } else { Err(usage(text)) };
    };
    values::arguments(init, given, session.hrp)
        .map_err(|why| usage(format!("{why}. The arguments of `init` follow the program's folder, file or hash")))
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
    arguments: &[u8],
    count: u32,
) -> Result<Address, Failure> {
    let mut values = vec![bytes(&program.0), bytes(arguments)];
    values.extend(session.near.map(|near| bytes(&near.0)));
    let answer = call(session, signer, RegistryMethod::Create, &values);
    let answer = answer.map_err(|mut failure| {
        if failure.exit == Exit::Failed {
            failure.message.insert_str(0, "creating the object and running its `init` failed: ");
        }
        failure
    })?;
    let address = values::read(&Type::Plain(Plain::Address), &answer, session.hrp);
    let object = session.parse(address.as_str().unwrap_or_default())?;
    if session.prices().is_some() || session.hrp != Hrp::Dev {
        check_created(session, signer, &object, program)?;
    }
    // `create` has moved those that `init` has filled.
    let moved = session.prices().and_then(|_| session.quota(&object).ok()).map_or(1, |quota| quota.units);
    if let Err(failure) = assign(session, signer, &object, count.saturating_sub(moved)) {
        say(&format!("The object may have no storage to spare; `object fund` buys more: {}", failure.message));
    }
    Ok(object)
}

/// Fails unless the signed state shows the object as the signer's. An endpoint that named its own object would get the storage that the
/// signer has paid for, and the users' payments. A development network without prices spares the wait.
fn check_created(session: &Session, signer: &Signing, object: &Address, program: Digest) -> Result<(), Failure> {
    let (address, key) = (session.show(object), session.show(&signer.key.public().address()));
    let why = match session.verified(&address, PATIENCE) {
        Ok((Known { info, .. }, _)) if info.program == Some(program.into()) && info.owner == Some(key.into()) => {
            return Ok(());
        }
        Ok(_) => "it has another owner or program".to_owned(),
        Err(failure) => failure.message.clone(),
    };
    let text =
        format!("the node names {address} as the new object. Check that at another endpoint before you use it: {why}");
    Err(Failure::text(Exit::Failed, "not_shown", text))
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
                let text = format!("the upgrade has failed and changed nothing: {}", one_line(&error));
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
