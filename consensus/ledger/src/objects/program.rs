//! The interface of a program: methods that read and change the state of an object.

use super::bill::Expense;
use super::call::{CALL_FUEL, Call, Called, MAX_FUEL};
use super::description::UPGRADE;
use smt_types::operation::{Cause, Outcome};

/// A program, which is either a WebAssembly module running in an engine, or a built-in one written
/// in Rust.
pub trait Program: Send + Sync {
    /// Calls a method.
    ///
    /// # Errors
    /// Returns a [`Failure`](smt_types::operation::Failure), in which case all changes of the call
    /// are discarded.
    fn call(&self, method: u32, arguments: &[u8], call: &mut Call) -> Outcome;

    /// Returns the JSON text of the program's [`Description`](super::Description).
    fn description(&self) -> &str;

    /// Returns whether operations, messages and other objects may call a method. They may not call
    /// `init`, the upgrade method, or the methods that handle payments and replies. Only the ledger
    /// calls those.
    fn offers(&self, method: u32) -> bool {
        method != UPGRADE
    }

    /// Whether a message that calls this method may carry money.
    fn is_payable(&self, _method: u32) -> bool {
        false
    }

    /// The method that takes plain payments.
    fn receiver(&self) -> Option<u32> {
        None
    }

    /// Returns the most fuel that a call of this program may have.
    fn fuel_max(&self) -> u64 {
        MAX_FUEL
    }
}

impl Call {
    /// Runs a method of a program in this call.
    pub(crate) fn run(mut self, program: &dyn Program, method: u32, arguments: &[u8]) -> Called {
        let fuel = self.fuel;
        let started = self.spend(Expense::Start, CALL_FUEL, arguments.len());
        let mut answer = started.and_then(|()| program.call(method, arguments, &mut self));
        match &mut answer {
            Ok(_) if self.is_last => answer = self.remove_own_object().and(answer),
            Err(failure) if failure.cause == Cause::OutOfFuel && failure.text.is_empty() => {
                failure.text = self.bill.explain(fuel, program.fuel_max());
            }
            _ => {}
        }
        self.finish(fuel, answer)
    }
}
