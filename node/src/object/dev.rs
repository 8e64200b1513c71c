//! `smt-node object dev`: compiles a program, runs it in a network on this machine, and serves a page for it. Saving a source file upgrades the object;
//! its state stays.

use super::build::described;
use super::cli::{Dev, FIRST_UNITS};
use super::operate::Signing;
use super::registry::{bytes, call};
use super::session::Session;
use super::{look, preview, publish};
use crate::wallet::choice::Choice;
use axum::Router;
use axum::extract::State;
use axum::http::{StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use smt_api::methods;
use smt_api::schema::{ByAddress, Faucet, OperationsQuery, TIMEOUT_MS_MAX, WaitFor};
use smt_api::wire::{AddressText, Decimal};
use smt_base::output::{Exit, Failure, Report, say};
use smt_ledger::objects::{RegistryMethod, program_hash};
use smt_types::address::Hrp;
use smt_types::{Address, Digest};
use smt_wallet::remote::Remote;
use std::path::{Component, Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant, SystemTime};

/// Pause between two looks at the sources and the log.
const LOOK: Duration = Duration::from_millis(200);

/// How long a new network may take to become ready.
const READY: Duration = Duration::from_secs(90);

/// Ports that are tried.
const PORTS: u16 = 100;

/// The page for any object, and what it stands on.
const PAGE: &str = include_str!("../../explorer/object/object.html");
const SCRIPT: &str = include_str!("../../explorer/object/object.js");
const STYLE: &str = include_str!("../../explorer/object/object.css");
const LIBRARY: &str = include_str!("../../../sdk/typescript/dist/smt-client.js");

/// A network that was started for the program, stopped with it.
struct Network(Child);

impl Drop for Network {
    fn drop(&mut self) {
        // It may have ended already.
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

/// The object of a folder, in `target/smt-object.json`.
#[derive(Serialize, Deserialize)]
struct Remembered {
    genesis_hash: String,
    object: String,
}

/// What the page asks for: where the object is, and its description.
type Served = Arc<(PathBuf, Mutex<Value>)>;

pub(super) fn run(flags: &Dev, remote: Remote, choice: &Choice) -> Result<Report, Failure> {
    let folder = flags.folder.as_path();
    let mut seen = changed(folder);
    let (module, _) = described(folder)?;
    let (session, _network) = connect(remote, choice, flags.public_limits)?;
    let signer = &Signing::of(choice.dir()?, &session, &flags.signer)?;
    take_money(&session, signer)?;
    let (object, mut program) = start(&session, signer, flags, &module)?;
    let served: Served = Arc::new((folder.join("web"), Mutex::new(Value::Null)));
    let mut version = 0u32;
    let show = |version: u32| -> Result<(), Failure> {
        let found = session.find(&session.show(&object))?;
        let url = session.remote.url()?.replacen("http", "ws", 1);
        let description: Value = serde_json::from_str(&found.info.description).unwrap_or_default();
        let page =
            json!({ "endpoints": [url], "object": found.info.object, "description": description, "version": version });
        *served.1.lock().unwrap_or_else(PoisonError::into_inner) = page;
        Ok(())
    };
    show(version)?;
    let port = serve(flags.port, served.clone())?;
    say(&format!(
        "{}\n\n  http://localhost:{port}\n\nSave a source file to upgrade it. Ctrl-C ends.",
        session.show(&object)
    ));

    let address = AddressText(session.show(&object));
    let mut query = OperationsQuery { object: address, from: Some(Decimal(u64::MAX)), limit: None };
    loop {
        std::thread::sleep(LOOK);
        log(&session, &object, &mut query);
        let now = changed(folder);
        if now == seen {
            continue;
        }
        seen = now;
        let upgraded = described(folder).and_then(|(module, _)| {
            let next = program_hash(&module);
            if next != program {
                preview::confirm_upgrade(&session, &object, &module, flags.yes)?;
                publish::provide(&session, signer, (Some(&module), 0), (None, is_play_money(&session)))?;
                publish::upload(&session, signer, &module)?;
                let upgraded = publish::upgrade(&session, signer, &object, next);
                // Otherwise the versions would fill the key's storage. One that an object still runs is refused, and stays.
                let unused = if upgraded.is_ok() { program } else { next };
                drop(call(&session, signer, RegistryMethod::RemoveProgram, &(bytes(&unused.0),)));
                upgraded?;
            }
            Ok(next)
        });
        match upgraded {
            Ok(next) if next == program => say("Nothing has changed."),
            Ok(next) => {
                (program, version) = (next, version.saturating_add(1));
                show(version)?;
                say("Upgraded.");
            }
            Err(failure) if failure.kind == "does_not_fit" => {
                say(&format!("{}\nOr start again with --fresh, for a new object.", failure.message));
            }
            Err(failure) => say(&failure.message),
        }
    }
}

/// Whether deposits need no question, because a faucet hands the money out. The endpoint could invent a faucet, but not the network's number,
/// which is part of all that is signed.
fn is_play_money(session: &Session) -> bool {
    let kind = smt_types::NetworkKind::of_number(smt_types::NetworkId(session.info.network));
    kind != smt_types::NetworkKind::Value
}

/// Fills the signer's account from a development network's faucet, if storage costs money and the account is low. A test network's faucet
/// would refuse so much to anybody who has had money today.
fn take_money(session: &Session, signer: &Signing) -> Result<(), Failure> {
    let is_wanted = session.hrp == Hrp::Dev && session.prices().is_some();
    let Some(faucet) = session.info.faucet.as_ref().filter(|_| is_wanted) else { return Ok(()) };
    let address = AddressText(session.show(&signer.key.public().address()));
    let account = session.remote.call::<methods::GetAccount>(&ByAddress { address: address.clone() });
    if !account.is_ok_and(|account| account.balance.0 > faucet.amount_max.0 / 2) {
        say(&format!("Taking {} from the faucet, for deposits and fees.", faucet.amount_max));
        let (amount, wait, timeout_ms) = (Some(faucet.amount_max), Some(WaitFor::Credited), Some(TIMEOUT_MS_MAX));
        session.remote.call::<methods::CallFaucet>(&Faucet { address, amount, wait, timeout_ms })?;
    }
    Ok(())
}

/// Prints what has happened to the object since the last look.
fn log(session: &Session, object: &Address, query: &mut OperationsQuery) {
    // What fails now is printed at the next look.
    let Ok(page) = session.remote.call::<methods::GetOperations>(query) else { return };
    query.from = Some(page.next);
    if page.operations.is_empty() {
        return;
    }
    if let Ok(known) = session.find(&session.show(object)) {
        page.operations.iter().for_each(|record| say(&look::line(session, &known, record)));
    }
}

/// The node that was given or that runs here, or a new network.
fn connect(remote: Remote, choice: &Choice, public_limits: bool) -> Result<(Session, Option<Network>), Failure> {
    let is_local = remote.is_local();
    match Session::open(remote, choice) {
        Ok(session) if public_limits && session.info.limits.prices.is_none() => {
            let text =
                "--public-limits: the network that is running has no prices. Stop it, or start it with the same flag";
            return Err(Failure::text(Exit::Usage, "network", text));
        }
        Ok(session) => return Ok((session, None)),
        Err(failure) if !is_local => return Err(failure),
        Err(_) => say("No development network runs here: starting one with `smt-node dev --shards 1`."),
    }
    let failed = |error: std::io::Error| Failure::text(Exit::Failed, "network", format!("smt-node dev: {error}"));
    let mut command = Command::new(std::env::current_exe().map_err(failed)?);
    command.args(["dev", "--shards", "1"]).args(public_limits.then_some("--public-limits"));
    let child = command.stdin(Stdio::null()).stdout(Stdio::null()).spawn();
    let mut network = Network(child.map_err(failed)?);
    let started = Instant::now();
    loop {
        match Session::open(Remote::new(None), choice) {
            Ok(session) => return Ok((session, Some(network))),
            Err(failure) if started.elapsed() > READY => return Err(failure),
            Err(_) => {}
        }
        if let Some(status) = network.0.try_wait().map_err(failed)? {
            return Err(Failure::text(Exit::Failed, "network", format!("smt-node dev has ended: {status}")));
        }
        std::thread::sleep(LOOK);
    }
}

/// The folder's object, upgraded to the program; a new one if there is none in this network, or if the program does not fit it.
fn start(session: &Session, signer: &Signing, flags: &Dev, module: &[u8]) -> Result<(Address, Digest), Failure> {
    let path = flags.folder.join("target/smt-object.json");
    publish::provide(session, signer, (Some(module), 0), (None, is_play_money(session)))?;
    let program = publish::upload(session, signer, module)?;
    let genesis_hash = hex::encode(session.info.genesis_hash.0);
    let remembered = std::fs::read(&path).ok().and_then(|bytes| serde_json::from_slice::<Remembered>(&bytes).ok());
    let remembered = remembered.filter(|remembered| remembered.genesis_hash == genesis_hash && !flags.fresh);
    if let Some(known) = remembered.and_then(|remembered| session.find(&remembered.object).ok()) {
        if known.info.program.as_ref().is_some_and(|running| running.0 == program.0) {
            return Ok((known.address, program));
        }
        let confirmed = preview::confirm_upgrade(session, &known.address, module, flags.yes);
        match confirmed.and_then(|()| publish::upgrade(session, signer, &known.address, program)) {
            Ok(()) => return Ok((known.address, program)),
            // A new object would take the place of the one whose entries the user wants to keep.
            Err(failure) if failure.kind == preview::KEPT => return Err(failure),
            Err(failure) => {
                say(&format!("{}\nThe program gets a new object. The old one stays as it is.", failure.message))
            }
        }
    }
    publish::provide(session, signer, (None, FIRST_UNITS), (None, is_play_money(session)))?;
    let object = publish::create_object(session, signer, program, FIRST_UNITS)?;
    let remembered = Remembered { genesis_hash, object: session.show(&object) };
    let text = serde_json::to_vec(&remembered).unwrap_or_default();
    let folder = flags.folder.join("target");
    std::fs::create_dir_all(folder)
        .and_then(|()| std::fs::write(&path, text))
        .map_err(|error| Failure::file(&path, &error))?;
    Ok((object, program))
}

/// When the newest source file was changed.
fn changed(folder: &Path) -> Option<SystemTime> {
    let time = |path: &Path| path.metadata().and_then(|data| data.modified()).ok();
    let mut newest = time(&folder.join("Cargo.toml"));
    let mut folders = vec![folder.join("src")];
    while let Some(next) = folders.pop() {
        for entry in std::fs::read_dir(next).into_iter().flatten().flatten() {
            let path = entry.path();
            newest = newest.max(time(&path));
            if path.is_dir() {
                folders.push(path);
            }
        }
    }
    newest
}

/// Serves the page at the first free port from `first` on.
fn serve(first: u16, served: Served) -> Result<u16, Failure> {
    let failed = |error: std::io::Error| Failure::text(Exit::Failed, "port", format!("no page can be served: {error}"));
    let mut tried = (first..first.saturating_add(PORTS)).map(|port| std::net::TcpListener::bind(("127.0.0.1", port)));
    let listener = tried.find_map(Result::ok).ok_or_else(|| {
        let last = first.saturating_add(PORTS).saturating_sub(1);
        Failure::text(Exit::Failed, "port", format!("all ports from {first} to {last} are in use"))
    })?;
    listener.set_nonblocking(true).map_err(failed)?;
    let port = listener.local_addr().map_err(failed)?.port();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(failed)?;
    std::thread::spawn(move || {
        runtime.block_on(async move {
            let listener = tokio::net::TcpListener::from_std(listener)?;
            axum::serve(listener, Router::new().fallback(answer).with_state(served)).await
        })
    });
    Ok(port)
}

/// Files of the program's own folder `web`, the page for any object, and what both need.
async fn answer(State(served): State<Served>, uri: Uri) -> Response {
    let (web, page) = &*served;
    let text = |kind: &'static str, text: String| {
        ([(header::CONTENT_TYPE, kind), (header::CACHE_CONTROL, "no-store")], text).into_response()
    };
    let has_own = web.join("index.html").is_file();
    match uri.path() {
        "/object.json" => text("application/json", page.lock().unwrap_or_else(PoisonError::into_inner).to_string()),
        "/smt-client.js" => text("text/javascript", LIBRARY.to_owned()),
        "/object.js" => text("text/javascript", SCRIPT.to_owned()),
        "/object.css" => text("text/css", STYLE.to_owned()),
        "/object.html" => text("text/html; charset=utf-8", PAGE.to_owned()),
        "/" if !has_own => text("text/html; charset=utf-8", PAGE.to_owned()),
        path => {
            let name = Path::new(if path == "/" { "index.html" } else { path.trim_start_matches('/') });
            let is_inside = name.components().all(|part| matches!(part, Component::Normal(_)));
            let kind = match name.extension().and_then(|end| end.to_str()) {
                Some("html") => "text/html; charset=utf-8",
                Some("js") => "text/javascript",
                Some("css") => "text/css",
                Some("svg") => "image/svg+xml",
                _ => "application/octet-stream",
            };
            match is_inside.then(|| std::fs::read_to_string(web.join(name))) {
                Some(Ok(found)) => text(kind, found),
                _ => (StatusCode::NOT_FOUND, "not found").into_response(),
            }
        }
    }
}
