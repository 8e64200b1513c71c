//! Uploads programs, creates objects and upgrades them, for `object publish`, `object create` and
//! `object dev`.
//!
//! On a network with prices, an object needs [`Supplies`]. `buy_missing` first buys them for the
//! signer's key, and `Supplies::transfer_to` then moves them to the object.

use super::build::compile_program;
use super::gas;
use super::operate::{CALL_TIMEOUT, Signing};
use super::preview::{self, Preview};
use super::program::description_of;
use super::purchase::{Supplies, buy_missing, units};
use super::registry::{CALLS, bytes, call, check_owner};
use super::session::{FoundObject, Session, usage};
use serde_json::json;
use smt_api::values;
use smt_base::durable;
use smt_base::output::{Exit, Failure, Report, one_line, say};
use smt_ledger::objects::{
    MAX_MODULE_BYTES, NO_ARGUMENTS, Plain, RegistryMethod, Type, program_cost, program_hash,
    units_for,
};
use smt_types::Amount;
use smt_types::address::Hrp;
use smt_types::gas::LEAST_GAS;
use smt_types::{Address, Digest};
use std::path::Path;
use std::time::{Duration, Instant};

/// The default storage of a new object, in units of 64 KiB. That is 1 MiB, or about 1,500 small
/// entries.
pub const FIRST_UNITS: u32 = 16;

/// The storage and the gas that the user has asked for a new object. `None` means the default.
#[derive(Clone, Copy, Debug)]
pub struct FirstSupplies {
    /// Storage, in units of 64 KiB.
    pub units: Option<u32>,
    /// The money to spend on gas.
    pub gas_money: Option<Amount>,
}

const POLL_INTERVAL: Duration = Duration::from_millis(100);

const UPGRADE_TIMEOUT: Duration = Duration::from_secs(600);

/// Publishes a program from its source folder or its compiled module. If `object` is given, it is
/// upgraded to the program. Otherwise a new object is created, and its `init` gets `arguments`.
pub fn run(
    session: &Session,
    signer: &Signing,
    (program, arguments): (&Path, &[String]),
    object: Option<&str>,
    supplies: FirstSupplies,
    yes: bool,
) -> Result<Report, Failure> {
    let module = if program.is_dir() {
        compile_program(program)?.0
    } else {
        durable::read(program, MAX_MODULE_BYTES).map_err(|error| Failure::file(program, &error))?
    };
    let Some(object) = object else {
        return create_from(session, signer, (&module, arguments), supplies, yes);
    };
    let object = session.find(object)?;
    check_owner(session, signer, &object)?;
    if object.info.sealed && object.info.program.is_some() {
        return Err(Failure::text(
            Exit::Failed,
            "sealed",
            "the object is sealed: it keeps its program for ever",
        ));
    }
    let preview = preview::upgrade(session, &object.address, &module)?;
    say(&preview.text);
    let program = prepare_upgrade(
        session,
        signer,
        (&object.address, &module),
        &preview,
        (Some("Upgrade the object?"), yes),
    )?;
    upgrade(session, signer, &object.address, program)?;
    let address = session.format_address(&object.address);
    Ok(Report::new(
        format!("{address} runs {program} now"),
        json!({ "object": address, "program": program.to_string() }),
    ))
}

/// Publishes a program for an upgrade, and gives the object any storage and gas that it lacks
/// according to `preview`, a local trial of the upgrade. Returns the program's hash.
///
/// `ask` is `(question, yes)`. The user has to confirm the price and the question, if there is one,
/// unless `yes` is set.
pub fn prepare_upgrade(
    session: &Session,
    signer: &Signing,
    (object, module): (&Address, &[u8]),
    preview: &Preview,
    ask: (Option<&str>, bool),
) -> Result<Digest, Failure> {
    let (new, program_bytes) = publication_needs(session, signer, module)?;
    let mut supplies = Supplies::default();
    if session.prices().is_some() {
        let (quota, balance) = (session.quota(object)?, session.gas(object)?.balance.0);
        let needed =
            quota.used_bytes.0.saturating_add(preview.growth_bytes).saturating_add(program_bytes);
        supplies.units = units_for(needed).saturating_sub(quota.units);
        // `LEAST_GAS` is the smallest balance that the registry lets a purchase result in.
        supplies.gas = if balance < preview.gas {
            preview.gas.saturating_sub(balance).max(LEAST_GAS)
        } else {
            0
        };
    }
    buy_missing(session, signer, (new, supplies), ask)?;
    upload(session, signer, new)?;
    supplies.transfer_to(session, signer, object).map(|()| program_hash(module))
}

/// Determines who publishes a program and who pays for its storage.
///
/// The first result is the module if the signer still has to publish it. The second is the number
/// of bytes that the program takes from an object's quota, which is 0 unless another key has
/// published it.
pub(crate) fn publication_needs<'a>(
    session: &Session,
    signer: &Signing,
    module: &'a [u8],
) -> Result<(Option<&'a [u8]>, u64), Failure> {
    let program = program_hash(module);
    if session.module(program, &session.registry()).is_err() {
        return Ok((Some(module), 0));
    }
    if session.prices().is_none()
        || session.quota(&signer.key.public().address())?.programs.contains(&program.into())
    {
        return Ok((None, 0));
    }
    let program_bytes = program_cost(module.len());
    let size = units(units_for(program_bytes));
    say(&format!(
        "Another key has published this program, so the object pays for it with {size} of its \
         storage."
    ));
    Ok((None, program_bytes))
}

/// Publishes `module` in the registry. Does nothing for `None`, which `publication_needs` returns
/// for a program that is already published.
pub(crate) fn upload(
    session: &Session,
    signer: &Signing,
    module: Option<&[u8]>,
) -> Result<(), Failure> {
    let Some(module) = module else { return Ok(()) };
    signer.announce(CALLS);
    signer.publish(&session.registry(), module).map(drop)
}

/// Creates another object that runs the published program with the hash `program`.
pub fn create(
    session: &Session,
    signer: &Signing,
    (program, arguments): (&str, &[String]),
    supplies: FirstSupplies,
    yes: bool,
) -> Result<Report, Failure> {
    let program =
        Digest::from_hex(program).ok_or_else(|| usage("a program is named by 64 hex digits"))?;
    let module = session.module(program, &session.registry())?;
    create_from(session, signer, (&module, arguments), supplies, yes)
}

fn create_from(
    session: &Session,
    signer: &Signing,
    (module, arguments): (&[u8], &[String]),
    FirstSupplies { units, gas_money: gas }: FirstSupplies,
    yes: bool,
) -> Result<Report, Failure> {
    let arguments = init_arguments(session, module, arguments)?;
    if session.prices().is_none() && (units.is_some() || gas.is_some()) {
        say("--units and --gas-money have no effect, because storage and calls are free on this \
             network.");
    }
    let supplies =
        Supplies { units: units.unwrap_or(FIRST_UNITS), gas: gas::initial_gas(session, gas)? };
    let object = deploy(session, signer, (module, &arguments), supplies, (None, yes))?;
    let (address, program) = (session.format_address(&object), program_hash(module).to_string());
    let (gas_lines, gas) = gas::summary(session, &object);
    let lines =
        [("object", address.clone()), ("program", program.clone())].into_iter().chain(gas_lines);
    Ok(Report::new(
        gas::labelled(lines),
        json!({ "object": address, "program": program, "gas": gas }),
    ))
}

/// Validates a module, and encodes the command-line arguments for its `init`. Callers do this
/// before buying anything, so that a mistake costs no money.
pub fn init_arguments(
    session: &Session,
    module: &[u8],
    given: &[String],
) -> Result<Vec<u8>, Failure> {
    let description = description_of(module)?;
    let Some(init) = description.init() else {
        let text = format!(
            "{} has no `#[init]`, so a new object takes no arguments",
            one_line(&description.name)
        );
        return if given.is_empty() { Ok(NO_ARGUMENTS.to_vec()) } else { Err(usage(text)) };
    };
    session.arguments(init, given).map_err(|why| {
        usage(format!("{why}. The arguments of `init` follow the program's folder, file or hash"))
    })
}

/// Creates an object with the storage and gas in `supplies`. It first buys what is missing, and
/// publishes the program if necessary. An object that has to pay for its program gets extra units
/// for that.
///
/// `ask` is as for [`prepare_upgrade`].
pub fn deploy(
    session: &Session,
    signer: &Signing,
    (module, arguments): (&[u8], &[u8]),
    mut supplies: Supplies,
    ask: (Option<&str>, bool),
) -> Result<Address, Failure> {
    let ((new, program_bytes), program) =
        (publication_needs(session, signer, module)?, program_hash(module));
    supplies.units = supplies.units.saturating_add(units_for(program_bytes));
    buy_missing(session, signer, (new, supplies), ask)?;
    upload(session, signer, new)?;
    let mut values = vec![bytes(&program.0), bytes(arguments)];
    // With `--near`, a third argument puts the object into the family of that address.
    values.extend(session.near.map(|near| bytes(&near.0)));
    let answer = call(session, signer, RegistryMethod::Create, &values);
    let answer = answer.map_err(|failure| {
        creation_failure(failure, session.prices().is_some(), &session.shard_flag())
    })?;
    let address = values::read(&Type::Plain(Plain::Address), &answer, session.hrp);
    let object = session.parse(address.as_str().unwrap_or_default())?;
    if session.prices().is_some() || session.hrp != Hrp::Dev {
        check_created(session, signer, &object, program)?;
    }
    if session.prices().is_some() {
        // A user who interrupts the command now needs the address to get the supplies back.
        say(&format!(
            "Created {}, which now gets its storage and gas.",
            session.format_address(&object)
        ));
    }
    // The registry's `create` has already given the object enough of the key's units for the state
    // that `init` wrote, so pass on only the rest.
    let moved =
        session.prices().and_then(|_| session.quota(&object).ok()).map_or(1, |quota| quota.units);
    supplies.units = supplies.units.saturating_sub(moved);
    // Only warn if this fails. An error would lead the user to repeat the command, which would
    // create a second object.
    if let Err(failure) = supplies.transfer_to(session, signer, &object) {
        say(&format!(
            "The object may lack storage and gas, which your key has kept. `object fund` buys \
             more, and `object release` pays back your key's: {}",
            failure.message
        ));
    }
    Ok(object)
}

/// Explains a failure of the registry's `create`, and what becomes of the supplies. `flag`
/// selects the shard in which they were bought. An unfinished call gets no advice, because
/// it may still create the object.
fn creation_failure(mut failure: Failure, has_prices: bool, flag: &str) -> Failure {
    if failure.exit != Exit::Failed {
        return failure;
    }
    failure.message.insert_str(0, "creating the object and running its `init` failed: ");
    if has_prices {
        failure.message.push_str(&format!(
            "\nYour key keeps the storage and the unspent gas, and your next `object create` or \
             `object publish` uses them.\nTo get the money back instead, run `smt-node object \
             release{flag}` and then `smt-node object release{flag} --gas` with the same key."
        ));
    }
    failure
}

/// Verifies against a certified header that the new object belongs to the signer and runs
/// `program`. This has to wait for the next cut.
///
/// A dishonest endpoint could otherwise return the address of its own object, which would then get
/// the storage that the signer has paid for, and the users' payments. The caller skips this wait on
/// a development network without prices.
fn check_created(
    session: &Session,
    signer: &Signing,
    object: &Address,
    program: Digest,
) -> Result<(), Failure> {
    let (address, key) =
        (session.format_address(object), session.format_address(&signer.key.public().address()));
    let why = match session.verified(&address, CALL_TIMEOUT) {
        Ok((FoundObject { info, .. }, _))
            if info.program == Some(program.into()) && info.owner == Some(key.into()) =>
        {
            return Ok(());
        }
        Ok(_) => "it has another owner or program".to_owned(),
        Err(failure) => failure.message.clone(),
    };
    let text = format!(
        "the node names {address} as the new object. Check that at another endpoint before you \
         use it: {why}"
    );
    Err(Failure::text(Exit::Failed, "not_shown", text))
}

/// Upgrades an object and waits until that is done.
pub fn upgrade(
    session: &Session,
    signer: &Signing,
    object: &Address,
    program: Digest,
) -> Result<(), Failure> {
    call(session, signer, RegistryMethod::Upgrade, &(bytes(&object.0), bytes(&program.0)))?;
    let started = Instant::now();
    loop {
        let info = session.find(&session.format_address(object))?.info;
        match (info.upgrade, info.upgrade_error) {
            (None, None) => return Ok(()),
            (None, Some(error)) => {
                let text =
                    format!("the upgrade has failed and changed nothing: {}", one_line(&error));
                return Err(Failure::text(Exit::Failed, "upgrade_failed", text));
            }
            (Some(_), _) if started.elapsed() > UPGRADE_TIMEOUT => {
                let text = "the upgrade is still going on; `object call` shows when it is done";
                return Err(Failure::text(Exit::Unfinished, "upgrading", text));
            }
            (Some(_), _) => std::thread::sleep(POLL_INTERVAL),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refused_init_says_what_becomes_of_the_supplies() {
        let message = |exit, has_prices| {
            let failure = Failure::foreign(exit, "no_rooms", "name a room");
            creation_failure(failure, has_prices, "").message.clone()
        };
        let text = message(Exit::Failed, true);
        for part in ["name a room", "key keeps", "object release`", "object release --gas`"] {
            assert!(text.contains(part), "{text}");
        }
        assert!(message(Exit::Failed, false).ends_with("failed: name a room"));
        assert_eq!(message(Exit::Unfinished, true), "name a room");
    }
}
