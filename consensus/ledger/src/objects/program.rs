//! The interface of a program: methods that read and change the state of an object.

use super::call::{CALL_FUEL, Call, Called, MAX_FUEL};
use super::description::UPGRADE;
use smt_types::operation::Outcome;

/// A program. Modules run in an engine behind this trait; built-in programs are Rust.
pub trait Program: Send + Sync {
    /// Calls a method.
    ///
    /// # Errors
    /// [`Failure`](smt_types::operation::Failure): then all that the call has changed is as it was.
    fn call(&self, method: u32, arguments: &[u8], call: &mut Call) -> Outcome;

    /// What it offers: see [`Description`](super::Description).
    fn description(&self) -> &str;

    /// Whether operations, messages and other objects may call a method. Only the ledger calls the upgrade and the receiver.
    fn offers(&self, method: u32) -> bool {
        method != UPGRADE
    }

    /// The method that takes payments.
    fn receiver(&self) -> Option<u32> {
        None
    }

    /// Most fuel that a call of it may have.
    fn fuel_max(&self) -> u64 {
        MAX_FUEL
    }
}

impl Call {
    /// Runs a method of a program in this call.
    pub(crate) fn run(mut self, program: &dyn Program, method: u32, arguments: &[u8]) -> Called {
        let fuel = self.fuel;
        let answer = self.pay(CALL_FUEL, arguments.len()).and_then(|()| program.call(method, arguments, &mut self));
        self.finish(fuel, answer)
    }
}
