//! Ends an object, because its owner removes it or because it destroys itself.
//!
//! The object ceases to exist at once. Later items of the log return what waits in its queue (`scheduled.rs`), and delete the rest
//! (`upgrade.rs`).

use super::call::Call;
use super::failure::{refuse, unknown_object};
use super::instance::{Instance, Step, Upgrade};
use super::outbound::SEND_FUEL;
use super::records::{former_key, instance_key, upgrade_key};
use super::state::{decode, full_key};
use smt_types::credit::Content;
use smt_types::operation::Failure;
use smt_types::{Address, Amount, Bounded, Canonical};

/// The memo with which the owner gets the balance.
const MEMO: &str = "object destroyed";

impl Call {
    /// The record of an object that exists at this point of the operation.
    pub(super) fn instance(&self, registry: &Address, object: &Address) -> Option<Instance> {
        self.get(&instance_key(registry, object)).and_then(decode::<Instance>).filter(|found| !found.is_removed())
    }

    /// Makes this call the object's last one, and pays for its removal.
    pub(super) fn destroy(&mut self) -> Result<(), Failure> {
        self.act(SEND_FUEL, 0)?;
        if self.chain.last() == Some(&self.context.registry) {
            return Err(refuse("not_allowed", "`init` cannot destroy its object. Return an error instead"));
        }
        self.is_last = true;
        Ok(())
    }

    /// Ends such a call.
    pub(super) fn remove_own_object(&mut self) -> Result<(), Failure> {
        let (object, counters) = (self.context.object, self.counters());
        let instance = self.instance(&self.context.registry, &object).ok_or_else(unknown_object)?;
        if counters.balance != Amount::ZERO {
            // A return costs no fee, so even the smallest balance can leave.
            self.send(instance.owner, counters.balance, Content::Returned(Bounded::truncated(MEMO.into())))?;
        }
        self.remove_object(&object, instance, counters.sent > 0);
        Ok(())
    }

    /// Marks an object as removed. `needs_heir`: money may come back to it. Without fees there is no fee account to take that.
    pub(super) fn remove_object(&mut self, object: &Address, mut instance: Instance, needs_heir: bool) {
        let registry = self.context.registry;
        let mut set = |key: Vec<u8>, value: &[u8]| self.changes.insert(key.into(), Some(value.into()));
        if needs_heir && self.context.fee == Amount::ZERO {
            set(full_key(&registry, &former_key(object)), &instance.owner.0);
        }
        instance.upgrade = Some(Upgrade { program: instance.program, step: Step::Remove, reserved: 0 });
        set(upgrade_key(&registry, &object.0), &[]);
        set(instance_key(&registry, object), &instance.to_bytes());
    }
}
