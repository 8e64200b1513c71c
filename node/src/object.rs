//! Programs and shared objects on the command line: `smt-node object …`.
//!
//! | module | what |
//! | --- | --- |
//! | [`cli`] | the flags |
//! | `session` | a node and its objects |
//! | `operate` | signs operations and sends them until they are answered |
//! | `values` | arguments and answers between CBOR and JSON |
//! | `template` | the folder of a new program |
//! | `build` | compiles a program to a module |
//! | `registry` | calls the registry; asks the user |
//! | `purchase`, `storage` | buys storage; `show`, `fund`, `release` and `remove` |
//! | `publish` | uploads programs, creates and upgrades objects |
//! | `look` | `watch`, `logs` and `replay` |
//! | `client` | writes clients in TypeScript, Python and Rust |
//! | `dev` | compiles, upgrades and serves a page while a program is written |

mod build;
pub mod cli;
mod dev;
mod look;
mod operate;
mod publish;
mod purchase;
mod registry;
mod session;
mod storage;
mod template;
mod values;

pub use cli::ObjectCommand;

use crate::wallet::cli::Common;
use build::described;
use cli::{Action, Build, Call, Client, Signer};
use operate::Signing;
use serde_json::json;
use session::{Known, Session, method, usage};
use smt_base::output::{Failure, Report, finish};
use smt_ledger::objects::{Method, MethodKind, RegistryMethod, Type, UPGRADE, program_hash};
use smt_wallet::names::NetworkName;
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;
use values::text;

impl ObjectCommand {
    /// Runs the command and prints its outcome. Blocks: not for an async context.
    #[must_use]
    pub fn run(self) -> ExitCode {
        let as_json = self.common.json;
        finish(run(self), as_json).into()
    }
}

fn run(command: ObjectCommand) -> Result<Report, Failure> {
    let ObjectCommand { common: Common { mut choice, rpc, json }, action } = command;
    if matches!(action, Action::Dev(_)) {
        // Each save costs an upgrade, so it uses a shared network only on request.
        choice.network.get_or_insert_with(NetworkName::local);
    }
    let session = || Session::open(choice.remote(rpc.clone())?, &choice);
    let key = |session: &Session, signer: &Signer| Signing::of(choice.dir()?, session, signer);
    let signed = |signer: &Signer, command: &dyn Fn(&Session, &Signing) -> Result<Report, Failure>| {
        let session = session()?;
        command(&session, &key(&session, signer)?)
    };
    match action {
        Action::New(flags) => template::create(&flags.folder),
        Action::Dev(flags) => dev::run(&flags, choice.remote(rpc.clone())?, &choice),
        Action::Build(flags) => compile(&flags),
        Action::Publish(flags) => signed(&flags.signer, &|session, key| publish::run(session, key, &flags)),
        Action::Create(flags) => signed(&flags.signer, &|session, key| publish::create(session, key, &flags)),
        Action::Show(flags) => {
            let session = session()?;
            let own = || Ok(key(&session, &flags.signer)?.key.public().address());
            storage::show(&session, &flags.holder.as_ref().map_or_else(own, |name| storage::holder(&session, name))?)
        }
        Action::Fund(flags) => signed(&flags.signer, &|session, key| storage::fund(session, key, &flags)),
        Action::Release(flags) => signed(&flags.signer, &|session, key| storage::release(session, key, &flags)),
        Action::Remove(flags) => signed(&flags.signer, &|session, key| storage::remove(session, key, &flags)),
        Action::Call(flags) => {
            let session = session()?;
            call(&session, &flags, || key(&session, &flags.signer))
        }
        Action::Watch(flags) => look::watch(&session()?, &flags, json),
        Action::Logs(flags) => look::logs(&session()?, &flags, json),
        Action::Client(flags) => write_client(&flags, session),
        Action::Replay(flags) => look::replay(&session()?, &flags),
    }
}

fn call(session: &Session, flags: &Call, key: impl Fn() -> Result<Signing, Failure>) -> Result<Report, Failure> {
    let object = session.find(&flags.object)?;
    let Some(name) = &flags.method else { return Ok(offers(&object)) };
    let method = method(&object.description, name)?;
    let arguments = values::arguments(method, &flags.arguments, session.hrp).map_err(usage)?;
    if method.kind == MethodKind::Getter {
        let answer = session.ask(&object, method, arguments, flags.confirmed)?;
        return Ok(Report::new(text(&answer), json!({ "answer": answer })));
    }
    let patience = Duration::from_secs(flags.timeout.into());
    let (signer, is_seal) = (key()?, object.address == session.registry()? && method.id == RegistryMethod::Seal as u32);
    let sealed = flags.arguments.first().filter(|_| is_seal);
    let sealed = sealed.map(|name| storage::confirm_seal(session, &signer, name, flags.yes)).transpose()?;
    let done = session.operate(&signer, (object.address, method.id, arguments), patience)?;
    let answer = values::read(&method.returns, &done.answer.0, session.hrp);
    let json = json!({ "answer": answer, "id": done.id, "ordinal": done.ordinal });
    Ok(Report::new(sealed.unwrap_or_else(|| text(&answer)), json))
}

/// A type with the fields of its records.
fn spelled(of: &Type) -> String {
    match of {
        Type::Record { record, fields } => {
            let fields: Vec<String> =
                fields.iter().map(|field| format!("{}: {}", field.name, spelled(&field.of))).collect();
            format!("{record} {{{}}}", fields.join(", "))
        }
        Type::Choice { cases, .. } => cases.join(" | "),
        Type::List { list } => format!("list of {}", spelled(list)),
        Type::Option { option } => format!("{} or null", spelled(option)),
        other => other.to_string(),
    }
}

/// What an object offers.
fn offers(object: &Known) -> Report {
    let description = &object.description;
    let method = |method: &Method| {
        let arguments: Vec<String> =
            method.arguments.iter().map(|named| format!("{}: {}", named.name, spelled(&named.of))).collect();
        let kind = match method.kind {
            MethodKind::Getter => "reads  ",
            MethodKind::Mutator => "changes",
            MethodKind::Receiver => {
                return format!("  takes payments, and has {}  {}", object.info.balance.0, method.text);
            }
        };
        let returns = spelled(&method.returns);
        format!("  {kind} {}({}) -> {returns}  {}", method.name, arguments.join(", "), method.text)
    };
    let methods = description.methods.iter().filter(|method| method.id != UPGRADE).map(method);
    let lines = [format!("{}  {}", description.name, description.text)].into_iter().chain(methods);
    let lines: Vec<String> = lines.map(|line| line.trim_end().to_owned()).collect();
    Report::new(lines.join("\n"), json!(object.info))
}

fn compile(flags: &Build) -> Result<Report, Failure> {
    let (module, description) = described(&flags.folder)?;
    if let Some(out) = &flags.out {
        std::fs::write(out, &module).map_err(|error| Failure::file(out, &error))?;
    }
    let program = program_hash(&module).to_string();
    let human = format!("{} has {} bytes. Its hash is {program}", description.name, module.len());
    Ok(Report::new(human, json!({ "program": program, "bytes": module.len() })))
}

fn write_client(flags: &Client, session: impl Fn() -> Result<Session, Failure>) -> Result<Report, Failure> {
    let folder = Path::new(&flags.source);
    let description = if folder.is_dir() { described(folder)?.1 } else { session()?.find(&flags.source)?.description };
    template::write_client(&flags.out, flags.language, &description)
}
