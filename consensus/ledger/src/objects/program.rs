//! The [`Program`] trait, through which the ledger calls the code of an object.

use super::bill::Expense;
use super::call::{CALL_FUEL, Call, Called, MAX_FUEL};
use super::description::UPGRADE;
use smt_types::operation::{Cause, Outcome};

/// A program, which is either a WebAssembly module running in an engine, or a built-in one written
/// in Rust.
pub trait Program: Send + Sync {
    /// Calls the method with the id `method` and returns its answer. `arguments` is a CBOR array,
    /// and `call` gives access to the object's state and the remaining fuel.
    ///
    /// # Errors
    /// Returns a [`Failure`](smt_types::operation::Failure), in which case all changes of the call
    /// are discarded.
    fn call(&self, method: u32, arguments: &[u8], call: &mut Call) -> Outcome;

    /// Returns the JSON text of the program's [`Description`](super::Description).
    fn description(&self) -> &str;

    /// Returns whether operations, messages and other objects may call a method. Some methods are
    /// reserved for the ledger: the constructor `init`, the method that converts the state in an
    /// upgrade, and the handlers of payments and replies.
    fn offers(&self, method: u32) -> bool {
        method != UPGRADE
    }

    /// Returns whether a message that calls this method may carry money.
    fn is_payable(&self, _method: u32) -> bool {
        false
    }

    /// Returns the id of the method that handles payments which name no method, or `None` if the
    /// program refuses such payments.
    fn receiver(&self) -> Option<u32> {
        None
    }

    /// Returns the maximum fuel that a call of this program may have.
    fn fuel_max(&self) -> u64 {
        MAX_FUEL
    }
}

impl Call {
    /// Charges the base fuel of a call, runs `method` of `program`, and returns the outcome with
    /// the call's uncommitted effects.
    ///
    /// If the method succeeds and has asked to destroy its object, the object is removed. If the
    /// method runs out of fuel, the failure gets a text that lists what the fuel was spent on.
    pub(crate) fn run(mut self, program: &dyn Program, method: u32, arguments: &[u8]) -> Called {
        let fuel = self.fuel;
        let started = self.spend(Expense::Start, CALL_FUEL, arguments.len());
        let mut answer = started.and_then(|()| program.call(method, arguments, &mut self));
        match &mut answer {
            // The host function `destroy` sets `is_last`.
            Ok(_) if self.is_last => answer = self.remove_own_object().and(answer),
            Err(failure) if failure.cause == Cause::OutOfFuel && failure.text.is_empty() => {
                failure.text = self.bill.explain(fuel, program.fuel_max());
            }
            _ => {}
        }
        self.finish(fuel, answer)
    }
}
