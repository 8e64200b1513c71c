//! `smt-node object …`: the commands for writing programs and using shared objects.

mod call;
pub mod cli;
mod dev;
mod inspect;
mod requested;
mod shard;

pub use cli::ObjectCommand;

use crate::wallet::cli::Common;
use crate::wallet::commands::{ObjectSteps, account_of};
use cli::{Action, Build, Signer};
use serde_json::json;
use smt_base::output::{Exit, Failure, Report, finish, say};
use smt_ledger::objects::program_hash;
use smt_wallet::names::NetworkName;
use smt_workbench::build::compile_program;
use smt_workbench::operate::Signing;
use smt_workbench::session::Session;
use smt_workbench::{client, gas, new, ownership, publish, replies, storage};
use std::io::Read as _;
use std::process::ExitCode;

/// The function with which `wallet send` calls an object.
pub const OBJECT_STEPS: ObjectSteps = ObjectSteps { call: requested::call };

impl ObjectCommand {
    /// Runs the command and prints its outcome. This blocks, so do not call it from async code.
    pub fn run(self) -> ExitCode {
        let as_json = self.common.json;
        finish(run(self), as_json).into()
    }
}

/// Dispatches a subcommand. The connection and the signing key are set up lazily, because some
/// subcommands work offline and loading a key can prompt for a passphrase.
fn run(command: ObjectCommand) -> Result<Report, Failure> {
    let ObjectCommand { common: Common { mut choice, rpc, json }, shard, action } = command;
    if matches!(action, Action::Dev(_)) {
        // `object dev` upgrades the object whenever a source file is saved, which can cost money.
        // So it uses the local network unless the user names another.
        choice.network.get_or_insert_with(NetworkName::local);
    }
    let session = || {
        shard::select(
            Session::open(choice.remote(rpc.clone())?, choice.wallet_dir.as_deref())?,
            &action,
            shard,
        )
    };
    let key =
        |session: &Session, signer: &Signer| Signing::of(choice.dir()?, session, &signer.chosen());
    let signed =
        |signer: &Signer, command: &dyn Fn(&Session, &Signing) -> Result<Report, Failure>| {
            let session = session()?;
            command(&session, &key(&session, signer)?)
        };
    match &action {
        Action::New(flags) => new::create(&flags.folder, flags.template),
        Action::Dev(flags) => dev::run(flags, choice.remote(rpc.clone())?, &choice, shard),
        Action::Build(flags) => compile(flags),
        Action::DryRun => dry_run(),
        Action::Publish(flags) => signed(&flags.signer, &|session, key| {
            let (program, object) =
                ((&*flags.program, &*flags.arguments), flags.upgrade.as_deref());
            publish::run(session, key, program, object, flags.supplies.wanted(), flags.yes)
        }),
        Action::Create(flags) => signed(&flags.signer, &|session, key| {
            let program = (&*flags.program, &*flags.arguments);
            publish::create(session, key, program, flags.supplies.wanted(), flags.yes)
        }),
        Action::Show(flags) => {
            let session = session()?;
            let existing_key = || -> Result<Signing, Failure> {
                if flags.signer.chosen().would_create_key(&choice.dir()?, session.hrp) {
                    let text = "you have no key for objects yet; name one of your wallet's keys \
                                with --from NAME";
                    return Err(Failure::text(Exit::Usage, "no_key", text));
                }
                key(&session, &flags.signer)
            };
            // A closed network reveals an object's errors only to its owner. So try to load the
            // key, which also logs in. The rest of the output needs no key.
            if session.info.closed
                && flags.holder.is_some()
                && let Err(failure) = existing_key()
            {
                say(&format!(
                    "note: without a login, a closed network hides an object's errors: {}",
                    failure.message
                ));
            }
            let own = || Ok(existing_key()?.key.public().address());
            let holder =
                flags.holder.as_ref().map_or_else(own, |name| storage::holder(&session, name))?;
            let report = storage::show(&session, &holder)?;
            if holder.is_object() { Ok(report) } else { storage::with_shard(&session, report) }
        }
        Action::Fund(flags) => signed(&flags.signer, &|session, key| {
            storage::fund(
                session,
                key,
                flags.holder.as_deref(),
                (flags.units, flags.gas_money),
                flags.yes,
            )
        }),
        Action::Rates(flags) => signed(&flags.signer, &|session, key| {
            gas::change_rates(session, key, &flags.object, (flags.member, flags.guests), flags.yes)
        }),
        Action::Release(flags) => {
            let session = session()?;
            let (key, holder) = (key(&session, &flags.signer)?, flags.holder.as_deref());
            let report =
                storage::release(&session, &key, holder, (flags.units, flags.gas), flags.yes)?;
            if flags.holder.is_some() { Ok(report) } else { storage::with_shard(&session, report) }
        }
        Action::Remove(flags) => signed(&flags.signer, &|session, key| {
            storage::remove(session, key, &flags.name, flags.yes, shard)
        }),
        Action::HandOver(flags) => signed(&flags.signer, &|session, key| {
            let owner = account_of(&key.keyring, &flags.owner)?;
            ownership::hand_over(session, key, &flags.object, owner, flags.yes)
        }),
        Action::Retry(flags) => signed(&flags.signer, &|session, key| {
            replies::retry(session, key, &flags.object, flags.number)
        }),
        Action::Call(flags) if flags.watch => session()?
            .read_with_login(&flags.signer.chosen(), |session| {
                inspect::watch(session, flags, json)
            }),
        Action::Call(flags) => {
            let run = |session| call::run(&session, flags, || key(&session, &flags.signer));
            let (dir, start) = (choice.dir().unwrap_or_default(), call::terms_start(flags));
            // An early failure must not look final if an earlier command may have signed the call.
            session().and_then(run).map_err(|failure| flags.once.guard(&dir, &start, failure))
        }
        Action::Logs(flags) => session()?
            .read_with_login(&flags.signer.chosen(), |session| inspect::logs(session, flags, json)),
        Action::Client(flags) => {
            let (source, out) = (flags.source.clone(), flags.out.clone());
            let cli::Client { language, library, yes, .. } = *flags;
            client::run(&client::Client { source, out, language, library, yes }, session)
        }
        Action::State(flags) => session()?.read_with_login(&flags.signer.chosen(), |session| {
            inspect::state(session, flags, json)
        }),
        Action::Replay(flags) => session()?
            .read_with_login(&flags.signer.chosen(), |session| inspect::replay(session, flags)),
    }
}

fn compile(flags: &Build) -> Result<Report, Failure> {
    let (module, description) = compile_program(&flags.folder)?;
    if let Some(out) = &flags.out {
        std::fs::write(out, &module).map_err(|error| Failure::file(out, &error))?;
    }
    let program = program_hash(&module).to_string();
    let human = format!("{} has {} bytes. Its hash is {program}", description.name, module.len());
    Ok(Report::new(human, json!({ "program": program, "bytes": module.len() })))
}

/// Runs the hidden command `object dry-run`, which a program's unit tests start through the SDK's
/// `Local::dry_run` to measure a call's exact fuel.
///
/// Compiles the program in the current folder, reads an object's state and one call from standard
/// input, runs the call without a network, and reports the encoded reply in hex.
fn dry_run() -> Result<Report, Failure> {
    let (failed, mut request) =
        (|text: String| Failure::text(Exit::Failed, "dry_run", text), Vec::new());
    std::io::stdin().read_to_end(&mut request).map_err(|error| failed(error.to_string()))?;
    let reply = smt_ledger::objects::dry_run(&compile_program(".".as_ref())?.0, &request);
    let reply = hex::encode(reply.map_err(|refusal| failed(refusal.text))?);
    Ok(Report::new(reply.clone(), json!({ "reply": reply })))
}
