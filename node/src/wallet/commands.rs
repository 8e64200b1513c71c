//! Runs the subcommands of `smt-node wallet`, and verifies receipts for `smt-node verify`.

mod accounts;
mod cold;
mod context;
mod faucet;
mod ids;
mod keys;
mod outcome;
mod output;
mod payments;
mod private;
mod proofs;
mod queries;
mod restarted;

pub(crate) use accounts::account_of;
pub use context::ObjectSteps;
pub(crate) use payments::pay;
pub use proofs::verify;

use super::cli::{Action, Common, Sum, WalletCommand};
use context::Context;
use smt_base::output::{Failure, Report, finish};
use smt_pool::PrivateAddress;
use smt_wallet::ids::Once;
use smt_wallet::send::Terms;
use std::process::ExitCode;

/// Runs a wallet command.
///
/// # Errors
/// [`Failure`], with the exit code.
pub fn run(command: WalletCommand, objects: ObjectSteps) -> Result<Report, Failure> {
    let Common { choice, rpc, .. } = command.common;
    let context = Context { dir: choice.dir()?, remote: choice.remote(rpc)?, choice, objects };
    // An early failure must not look final if an earlier command may have signed the payment.
    let guard = |once: &Once, amount: Sum, outcome: Result<Report, Failure>| {
        outcome.map_err(|failure| once.guard(&context.dir, &Terms::start(amount.amount()), failure))
    };
    match command.action {
        Action::New(flags) => keys::new(&context, &flags),
        Action::Phrase(flags) => keys::phrase(&context, &flags),
        Action::Recover(flags) => keys::recover(&context, &flags),
        Action::List(flags) => keys::list(&context, &flags),
        Action::Balance(flags) if flags.view.private => private::balance(&context, &flags),
        Action::Balance(flags) => queries::balance(&context, &flags),
        Action::Faucet(flags) => faucet::faucet(&context, &flags),
        Action::Send(flags) => match &flags.what {
            Some(what) => {
                let is_private = PrivateAddress::has_prefix(&what.to);
                let send = if is_private { private::send } else { payments::send };
                guard(&flags.once, what.amount, send(&context, &flags, what))
            }
            None => payments::send_requested(&context, flags),
        },
        Action::NewId => Ok(ids::new_id()),
        Action::Cancel(flags) => ids::cancel(&context, &flags),
        Action::Shield(flags) => {
            guard(&flags.once, flags.amount, private::shield(&context, &flags))
        }
        Action::Unshield(flags) => {
            guard(&flags.once, flags.what.amount, private::unshield(&context, &flags))
        }
        Action::PrivateAddress(flags) => private::address(&context, &flags),
        Action::ViewingKey(flags) => private::write_viewing_key(&context, &flags),
        Action::Pool(flags) => private::pool(&context, &flags),
        Action::Open(flags) if flags.finish => private::finish(&context, &flags),
        Action::Open(flags) => ids::list(&context, &flags),
        Action::History(flags) if flags.view.private => private::history(&context, &flags),
        Action::History(flags) => queries::history(&context, flags),
        Action::Receipt(flags) => proofs::receipt(&context, &flags),
        Action::Sign(flags) => cold::sign(&context, &flags),
        Action::Submit(flags) => cold::submit(&context, &flags),
        Action::Genesis(flags) => proofs::genesis(&context, &flags),
    }
}

impl WalletCommand {
    /// Runs the command and prints its outcome. This blocks, so do not call it from async code.
    pub fn run(self, objects: ObjectSteps) -> ExitCode {
        let as_json = self.common.json;
        finish(run(self, objects), as_json).into()
    }
}
