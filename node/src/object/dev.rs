//! `smt-node object dev`: compiles a program, runs it in a network on this machine, and serves a
//! page for it. Saving a source file upgrades the object and keeps its state.
//!
//! The page comes with a [workbench](smt_workbench::dev).
//!
//! A program *fits* an object if the object can be upgraded to it.

mod network;

use super::cli::Dev;
use super::inspect;
use crate::wallet::choice::Choice;
use network::Network;
use serde_json::{Value, json};
use smt_api::methods;
use smt_api::schema::{ByAddress, Faucet, OperationsQuery, TIMEOUT_MS_MAX, WaitFor};
use smt_api::wire::{AddressText, Decimal};
use smt_base::output::{Exit, Failure, Report, say};
use smt_ledger::objects::{RegistryMethod, program_hash};
use smt_server::http::pages;
use smt_types::address::Hrp;
use smt_types::{Address, Digest, ShardAddress};
use smt_wallet::remote::Remote;
use smt_workbench::dev::owner::Owner;
use smt_workbench::dev::remembered::Remembered;
use smt_workbench::dev::server::{Build, Site};
use smt_workbench::dev::watch::Sources;
use smt_workbench::dev::{page, server};
use smt_workbench::operate::Signing;
use smt_workbench::publish::{self, FIRST_UNITS};
use smt_workbench::purchase::Supplies;
use smt_workbench::registry::{bytes, call};
use smt_workbench::session::Session;
use smt_workbench::{gas, preview};
use std::sync::Arc;
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Runs `object dev` until it is interrupted.
///
/// A failed build or upgrade is reported, and the loop continues.
pub(super) fn run(
    flags: &Dev,
    remote: Remote,
    choice: &Choice,
    shard: Option<ShardAddress>,
) -> Result<Report, Failure> {
    let folder = flags.folder.as_path();
    let mut sources = Sources::new(folder);
    let (module, description) = sources.build()?;
    page::write_clients(folder, &description)?;
    // Run the page's `npm run watch`, if it has that script, until this function returns.
    let _bundler = page::Bundler::start(folder)?;
    let (session, own_network) = connect(remote, choice, flags)?;
    let session = session.in_shard(shard)?;
    let signer = &Signing::of(choice.dir()?, &session, &flags.signer.chosen())?;
    top_up_from_faucet(&session, signer)?;
    let (object, mut program) = create_or_upgrade(&session, signer, flags, &module)?;
    let session = session.at(&object);
    say(&gas::labelled(gas::summary(&session, &object).0));
    let site = site(&session, signer, flags, object, own_network.is_some())?;
    let mut version = 0u32;
    // Tells the web pages where the object is and which methods it has. `version` counts upgrades.
    let show = |version: u32| -> Result<(), Failure> {
        let found = session.find(&session.format_address(&object))?;
        let url = session.remote.url()?.as_str().replacen("http", "ws", 1);
        let description: Value = serde_json::from_str(&found.info.description).unwrap_or_default();
        let page = json!({
            "endpoints": [url], "genesis": session.info.genesis_hash, "object": found.info.object,
            "description": description, "version": version,
        });
        site.show(page);
        Ok(())
    };
    show(version)?;
    site.show_build(&Build::Ok);
    let port = server::serve(flags.port, site.clone())?;
    say(&format!(
        "{}\n\n{}\n\nSave a source file to upgrade it. Ctrl-C ends.",
        session.format_address(&object),
        site.urls(port)
    ));

    let address = AddressText(session.format_address(&object));
    // Start beyond the end of the log, so that only new operations are printed.
    let mut query = OperationsQuery {
        object: address,
        from: Some(Decimal(u64::MAX)),
        before: None,
        limit: None,
    };
    loop {
        std::thread::sleep(POLL_INTERVAL);
        print_new_operations(&session, &object, &mut query);
        if !sources.have_changed() {
            continue;
        }
        site.show_build(&Build::Building);
        let upgraded = sources.build().and_then(|(module, description)| {
            let next = program_hash(&module);
            if next != program {
                prepare_upgrade(&session, signer, flags, &object, &module)?;
                let upgraded = publish::upgrade(&session, signer, &object, next);
                // Remove the version of the program that the object does not run now, or old
                // versions would fill the key's storage. Ignore an error, because the registry
                // refuses to remove a program that any object still runs.
                let unused = if upgraded.is_ok() { program } else { next };
                drop(call(&session, signer, RegistryMethod::RemoveProgram, &(bytes(&unused.0),)));
                upgraded?;
            }
            page::write_clients(folder, &description)
                .unwrap_or_else(|failure| say(&failure.message));
            Ok(next)
        });
        match upgraded {
            Ok(next) if next == program => say("Nothing has changed."),
            Ok(next) => {
                (program, version) = (next, version.saturating_add(1));
                show(version)?;
                say("Upgraded.");
            }
            Err(failure) => {
                let mut message = failure.message.clone();
                if failure.kind == "does_not_fit" {
                    message.push_str("\nOr start again with --fresh, for a new object.");
                }
                say(&message);
                site.show_build(&Build::Failed(format!("{}{message}", sources.errors())));
                continue;
            }
        }
        site.show_build(&Build::Ok);
    }
}

fn prepare_upgrade(
    session: &Session,
    signer: &Signing,
    flags: &Dev,
    object: &Address,
    module: &[u8],
) -> Result<Digest, Failure> {
    let preview = preview::confirm_upgrade(session, object, module, flags.yes)?;
    // The last argument means: no extra question, and no confirmation for spending play money.
    publish::prepare_upgrade(
        session,
        signer,
        (object, module),
        &preview,
        (None, is_play_money(session)),
    )
}

/// Builds the web site for the object. `is_own` tells whether this command has started the network.
///
/// The workbench is given the genesis hash to verify answers against, unless the only source of
/// that hash is the endpoint itself.
fn site(
    session: &Session,
    signer: &Signing,
    flags: &Dev,
    object: Address,
    is_own: bool,
) -> Result<Arc<Site>, Failure> {
    let pinned = session.pinned()?;
    let genesis_hash = pinned.hash();
    // The hash is reliable if we started the network or the user has named it in the wallet. It is
    // also reliable for any network other than a development network, because for those the wallet
    // never accepts an endpoint's genesis unverified.
    let is_known = is_own || session.remote.name().is_some() || !pinned.genesis().is_development();
    let pin = is_known.then_some(genesis_hash);
    if session.remote.url()?.has_credentials() {
        say("note: pages do not get the endpoint's password. Log in there with your browser first");
    }
    let workbench = pages::standalone_page(
        &pages::FILES,
        Some(session.remote.url()?.as_str()),
        pin,
        Some(&session.format_address(&object)),
    );
    // On a development network, the server signs for the workbench, which never gets the key.
    let owner = Owner::new(signer.key.clone(), pinned.genesis().network, genesis_hash, object);
    // The site derives its own subdomain of `localhost` from this, which keeps the keys in the
    // browser's storage apart from those of other programs' pages.
    let identity = [genesis_hash.0, object.0].concat();
    Ok(Site::new(&flags.folder, (!flags.shared_origin).then_some(&identity), workbench, owner))
}

/// Returns whether the network's money comes from a faucet, so that purchases need no confirmation.
///
/// The answer is derived from the network's id, which encodes the kind of network. An endpoint's
/// claim to have a faucet could be false. A false id gains the endpoint nothing: everything that is
/// signed includes the id, so the signatures would be invalid on the real network.
fn is_play_money(session: &Session) -> bool {
    let kind = smt_types::NetworkKind::of_number(smt_types::NetworkId(session.info.network));
    kind != smt_types::NetworkKind::Value
}

/// Tops up the signer's account from a development network's faucet, if storage costs money and the
/// balance is low. Test networks are left out, because their faucets would refuse this amount to
/// anybody who has already had money today.
fn top_up_from_faucet(session: &Session, signer: &Signing) -> Result<(), Failure> {
    let is_wanted = session.hrp == Hrp::Dev && session.prices().is_some();
    let Some(faucet) = session.info.faucet.as_ref().filter(|_| is_wanted) else { return Ok(()) };
    let address = AddressText(session.format_address(&signer.key.public().address()));
    let account =
        session.remote.call::<methods::GetAccount>(&ByAddress { address: address.clone() });
    if !account.is_ok_and(|account| account.balance.0 > faucet.amount_max.0 / 2) {
        say(&format!("Taking {} from the faucet, for deposits, gas and fees.", faucet.amount_max));
        let (amount, wait, timeout_ms) =
            (Some(faucet.amount_max), Some(WaitFor::Credited), Some(TIMEOUT_MS_MAX));
        session.remote.call_faucet(&Faucet { address, amount, wait, timeout_ms })?;
    }
    Ok(())
}

fn print_new_operations(session: &Session, object: &Address, query: &mut OperationsQuery) {
    // After an error, the next poll fetches the same operations.
    let Ok(page) = session.remote.call::<methods::GetOperations>(query) else { return };
    query.from = Some(page.next);
    if page.operations.is_empty() {
        return;
    }
    if let Ok(known) = session.find(&session.format_address(object)) {
        page.operations.iter().for_each(|record| say(&inspect::line(session, &known, record)));
    }
}

/// Connects to the node that the user has named or that runs on this machine. If no local network
/// is running, this starts one and returns it too.
fn connect(
    remote: Remote,
    choice: &Choice,
    flags: &Dev,
) -> Result<(Session, Option<Network>), Failure> {
    let is_local = remote.is_local();
    match Session::open(remote, choice.wallet_dir.as_deref()) {
        Ok(session) if flags.public_limits && session.info.limits.prices.is_none() => {
            let text = "--public-limits: the network that is running has no prices. Stop it, or \
                        start it with the same flag";
            return Err(Failure::text(Exit::Usage, "network", text));
        }
        Ok(session) if flags.closed && !session.info.closed => {
            let text = "--closed: the network that is running is open. Stop it, or start it with \
                        the same flag";
            return Err(Failure::text(Exit::Usage, "network", text));
        }
        Ok(session) => return Ok((session, None)),
        Err(failure) if !is_local => return Err(failure),
        Err(_) => say("No development network runs here: starting one with `smt-node dev \
                       --shards 1 --prove=false`."),
    }
    let network = Network::start(flags)?;
    Ok((Session::open(Remote::new(None), choice.wallet_dir.as_deref())?, Some(network)))
}

/// Returns the folder's object, upgraded to `module`, and the program's hash. Creates a new object
/// if the folder has none in this network, or if the program does not fit the existing one.
fn create_or_upgrade(
    session: &Session,
    signer: &Signing,
    flags: &Dev,
    module: &[u8],
) -> Result<(Address, Digest), Failure> {
    let program = program_hash(module);
    let genesis_hash = hex::encode(session.info.genesis_hash.0);
    let remembered = Remembered::read(&flags.folder, flags.fresh)?;
    let remembered = remembered.filter(|remembered| remembered.genesis_hash == genesis_hash);
    let found = match remembered.map(|remembered| session.find(&remembered.object)) {
        // `Unfinished` marks a temporary failure, so the object may still exist.
        Some(Err(failure)) if failure.exit == Exit::Unfinished => return Err(failure),
        found => found.and_then(Result::ok),
    };
    if let Some(known) = found {
        let session = &session.at(&known.address);
        if !flags.arguments.is_empty() {
            say("The folder has an object already, whose `init` does not run again. --fresh \
                 creates a new one.");
        }
        if known.info.program.as_ref().is_some_and(|running| running.0 == program.0) {
            return Ok((known.address, program));
        }
        let prepared = prepare_upgrade(session, signer, flags, &known.address, module);
        match prepared.and_then(|_| publish::upgrade(session, signer, &known.address, program)) {
            Ok(()) => return Ok((known.address, program)),
            // Do not replace the object if the user chose to keep its entries, or if the upgrade
            // may succeed later.
            Err(failure)
                if failure.kind == preview::NOT_CONFIRMED || failure.exit == Exit::Unfinished =>
            {
                return Err(failure);
            }
            Err(failure) => say(&format!(
                "{}\nThe program gets a new object. The old one stays as it is.",
                failure.message
            )),
        }
    }
    let arguments = publish::init_arguments(session, module, &flags.arguments)?;
    let supplies = Supplies { units: FIRST_UNITS, gas: gas::initial_gas(session, None)? };
    // The last argument means: no extra question, and no confirmation for spending play money.
    let object = publish::deploy(
        session,
        signer,
        (module, &arguments),
        supplies,
        (None, is_play_money(session)),
    )?;
    Remembered { genesis_hash, object: session.format_address(&object) }.write(&flags.folder)?;
    Ok((object, program))
}
