//! Removes an object, either at its owner's request or because the object destroys itself.
//!
//! The object ceases to exist at once. Later items of the log refuse the messages that wait in its
//! queue (`scheduled.rs`), and delete its state (`upgrade.rs`).
//!
//! The storage units of a removed object move to the quota of its creator or owner. If neither
//! exists, they go to its [heir](Instance::heir). The heir is looked up only at removal, so it
//! reflects every change of owner until then. The deposit that was paid for the units is not
//! refunded automatically. Such a refund would belong to no call, and every payment by the registry
//! should come from a call whose outcome clients can look up.

use super::bill::Expense;
use super::call::{Call, READ_FUEL};
use super::creation::no_owner;
use super::failure::{invalid_arguments, refuse, unknown_object};
use super::instance::{Instance, Step, Upgrade};
use super::outbound::SEND_FUEL;
use super::queue::Counters;
use super::records::{instance_key, upgrade_key};
use super::state::decode;
use smt_types::credit::{Content, Credit};
use smt_types::operation::Failure;
use smt_types::{Address, Amount, Bounded, Canonical};

/// Fails if an object still awaits replies to messages that it has sent. Such an object must not be
/// removed, because the replies may bring money back.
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

fn destroyed() -> Content {
    Content::refusal("destroyed", "the object has been destroyed, and this is its balance")
}

/// Takes a reply whose payee no longer exists. If it carries the balance of a destroyed object,
/// returns the credit that forwards this money to the heir that the reply names.
pub(super) fn forward_to_heir(reply: &Credit) -> Option<Credit> {
    let Content::Answer(heir) = &reply.content else { return None };
    let payee = Address(*heir.first_chunk()?);
    reply.has_money().then(|| Credit { payee, ..reply.reply(reply.amount, destroyed()) })
}

impl Call {
    /// Returns the registry's record of an object, if the object exists after the operation's
    /// changes so far.
    pub(super) fn instance(&self, registry: &Address, object: &Address) -> Option<Instance> {
        self.get(&instance_key(registry, object))
            .and_then(decode::<Instance>)
            .filter(|found| !found.is_removed())
    }

    /// Follows the chain of owners from the record of `object`, and returns the key or
    /// [founded](super::founded_address) object at its top. Fails if the chain leads back to
    /// `object`.
    pub(super) fn find_heir(
        &mut self,
        object: &Address,
        record: &Instance,
    ) -> Result<Address, Failure> {
        let (mut owner, mut heir) = (record.owner, record.heir);
        while heir.is_none() && owner.is_object() {
            if owner == *object {
                let text =
                    "an object cannot own itself, not even through others. To give it up, seal it";
                return Err(invalid_arguments(text));
            }
            self.spend(Expense::Read, READ_FUEL, 0)?;
            // A removed owner's record stays until each object that it owns has an heir recorded.
            let found = self.get(&instance_key(&self.context.registry, &owner)).and_then(decode);
            Instance { owner, heir, .. } = found.ok_or_else(unknown_object)?;
        }
        Ok(heir.unwrap_or(owner))
    }

    pub(super) fn destroy(&mut self) -> Result<(), Failure> {
        self.begin_effect(SEND_FUEL, 0)?;
        // The registry calls an object only to run its constructor, `init`.
        if self.chain.last() == Some(&self.context.registry) {
            return Err(refuse(
                "not_allowed",
                "`init` cannot destroy its object. Return an error instead",
            ));
        }
        self.is_last = true;
        Ok(())
    }

    /// Removes the called object at the end of a call that has used `destroy`, and sends its
    /// balance to its owner or, if it has none, to the founded object from which it descends.
    pub(super) fn remove_own_object(&mut self) -> Result<(), Failure> {
        let (object, counters) = (self.context.object, self.counters());
        let instance = self.instance(&self.context.registry, &object).ok_or_else(unknown_object)?;
        if instance.owner == no_owner() && instance.creator.is_none() {
            // The address of a founded object depends only on its shard and on the parameters of
            // its creation. If it were destroyed, anyone could create it again at the same address,
            // and its messages would then reuse the ids of earlier ones.
            return Err(refuse("not_allowed", "a founded object cannot be destroyed"));
        }
        check_no_pending(&counters)?;
        let heir = self.find_heir(&object, &instance)?;
        if counters.balance != Amount::ZERO {
            let payee = if instance.owner == no_owner() { heir } else { instance.owner };
            // Send the balance as a reply. A reply costs no fee, so even the smallest balance can
            // leave, and an owner that is an object cannot send it back. But such an owner may be
            // gone by the time the reply arrives, so name the heir for `forward_to_heir`.
            let content = if instance.owner.is_object() {
                Content::Answer(Bounded::truncated(heir.0.to_vec()))
            } else {
                destroyed()
            };
            self.send(payee, counters.balance, content)?;
        }
        self.remove_object(&object, instance, heir);
        Ok(())
    }

    /// Marks an object as removed in the registry. The removal is recorded as an upgrade with the
    /// step `Remove`, because upgrades already have the means to delete a state over many log
    /// entries.
    pub(super) fn remove_object(
        &mut self,
        object: &Address,
        mut instance: Instance,
        heir: Address,
    ) {
        let registry = self.context.registry;
        let mut set =
            |key: Vec<u8>, value: &[u8]| self.changes.insert(key.into(), Some(value.into()));
        instance.heir = Some(heir);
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
