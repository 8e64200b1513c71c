//! Ends an object, because its owner removes it or because it destroys itself.
//!
//! The object ceases to exist at once. Later items of the log refuse the messages that wait in its
//! queue (`scheduled.rs`), and delete the rest (`upgrade.rs`).

use super::call::Call;
use super::creation::no_owner;
use super::failure::{refuse, unknown_object};
use super::instance::{Instance, Step, Upgrade};
use super::outbound::SEND_FUEL;
use super::queue::Counters;
use super::records::{instance_key, upgrade_key};
use super::state::decode;
use smt_types::credit::Content;
use smt_types::operation::Failure;
use smt_types::{Address, Amount, Canonical};

/// Refuses to end an object with pending messages, because their replies may bring money back.
pub(super) fn check_no_pending(counters: &Counters) -> Result<(), Failure> {
    match counters.pending {
        0 => Ok(()),
        count => Err(refuse(
            "pending",
            format!(
                "the object cannot end before the replies to its messages have run ({count} \
                 pending)"
            ),
        )),
    }
}

impl Call {
    /// The record of an object that exists at this point of the operation.
    pub(super) fn instance(&self, registry: &Address, object: &Address) -> Option<Instance> {
        self.get(&instance_key(registry, object))
            .and_then(decode::<Instance>)
            .filter(|found| !found.is_removed())
    }

    /// Makes this call the object's last one, and pays for its removal.
    pub(super) fn destroy(&mut self) -> Result<(), Failure> {
        self.act(SEND_FUEL, 0)?;
        if self.chain.last() == Some(&self.context.registry) {
            return Err(refuse(
                "not_allowed",
                "`init` cannot destroy its object. Return an error instead",
            ));
        }
        self.is_last = true;
        Ok(())
    }

    /// Ends such a call.
    pub(super) fn remove_own_object(&mut self) -> Result<(), Failure> {
        let (object, counters) = (self.context.object, self.counters());
        let instance = self.instance(&self.context.registry, &object).ok_or_else(unknown_object)?;
        if instance.owner == no_owner() && instance.creator.is_none() {
            // Somebody could found it again, and its messages would then repeat the ids of earlier
            // ones.
            return Err(refuse("not_allowed", "a founded object cannot be destroyed"));
        }
        check_no_pending(&counters)?;
        if counters.balance != Amount::ZERO {
            // It travels as a reply, so even the smallest balance can leave, and an owner that is
            // an object cannot send it back.
            let content = Content::refusal(
                "destroyed",
                "the object has been destroyed, and this is its balance",
            );
            self.send(instance.owner, counters.balance, content)?;
        }
        self.remove_object(&object, instance);
        Ok(())
    }

    /// Marks an object as removed.
    pub(super) fn remove_object(&mut self, object: &Address, mut instance: Instance) {
        let registry = self.context.registry;
        let mut set =
            |key: Vec<u8>, value: &[u8]| self.changes.insert(key.into(), Some(value.into()));
        instance.upgrade = Some(Upgrade {
            program: instance.program,
            step: Step::Remove,
            reserved: 0,
            program_bytes: 0,
        });
        set(upgrade_key(&registry, &object.0), &[]);
        set(instance_key(&registry, object), &instance.to_bytes());
    }
}
