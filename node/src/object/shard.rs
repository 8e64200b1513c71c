//! Chooses the shard in which a command works, so that any endpoint can serve it.

use super::cli::{Action, Create, Publish};
use smt_base::output::Failure;
use smt_types::{Digest, ShardAddress};
use smt_workbench::session::{Session, usage};

/// Moves `session` to the shard of the object, program or key that `action` refers to. `named` is
/// the value of `--shard`. It is the fallback, and is refused if it contradicts an address.
pub(super) fn select(
    session: Session,
    action: &Action,
    named: Option<ShardAddress>,
) -> Result<Session, Failure> {
    let session = session.in_shard(named)?;
    // Ignore a name that is no address. The command itself resolves it or reports it.
    let object = subject(action).and_then(|name| session.parse(name).ok());
    let session = match (action, object) {
        (
            Action::Publish(Publish { near: Some(near), .. })
            | Action::Create(Create { near: Some(near), .. }),
            _,
        ) => {
            let near = session.address(near)?;
            session.near(near)
        }
        (Action::Create(flags), _) if named.is_none() => {
            let program = Digest::from_hex(&flags.program);
            session.search(|at| program.is_some_and(|it| at.module(it, &at.registry()).is_ok()))
        }
        (_, Some(object)) if object.is_object() => session.at(&object),
        _ => session,
    };
    match named.filter(|named| *named != session.shard) {
        Some(named) => {
            Err(usage(format!("the address is in shard {}, not in --shard {named}", session.shard)))
        }
        None => Ok(session),
    }
}

/// Returns the name of the object whose registry `action` may have to call.
fn subject(action: &Action) -> Option<&String> {
    match action {
        Action::Publish(flags) => flags.upgrade.as_ref(),
        Action::Show(flags) => flags.holder.as_ref(),
        Action::Fund(flags) => flags.holder.as_ref(),
        Action::Release(flags) => flags.holder.as_ref(),
        Action::Rates(flags) => Some(&flags.object),
        Action::Remove(flags) => Some(&flags.name),
        Action::HandOver(flags) => Some(&flags.object),
        Action::Retry(flags) => Some(&flags.object),
        Action::Call(flags) if flags.watch => None,
        // The registry's methods take the object as their first argument.
        Action::Call(flags) if flags.object == "registry" => flags.arguments.first(),
        Action::Call(flags) => Some(&flags.object),
        Action::New(_)
        | Action::Dev(_)
        | Action::Build(_)
        | Action::DryRun
        | Action::Create(_)
        | Action::Logs(_)
        | Action::Client(_)
        | Action::Replay(_)
        | Action::State(_) => None,
    }
}
