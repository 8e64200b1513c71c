//! Runs the upgrades that convert an object's state for a new program. The registry starts an
//! upgrade, and tracks its progress in the object's [`Instance`].
//!
//! A conversion can take longer than one operation may, so it is done in steps, each an item of the
//! log. A copy of the old state is kept until the conversion has succeeded:
//!
//! ```text
//! Save ─→ Index ─→ Convert ─→ Clear
//!           └─────────┴ fails ─→ Undo ─→ Restore ─→ Clear
//! ```
//!
//! `Save` copies the state. The copy has the same keys with the byte 1 in front, where no program
//! can write. `Index` builds the new program's secondary indexes. `Convert` then calls the
//! program's own `upgrade` method, which can rely on those indexes. `Clear` deletes the copy and
//! any obsolete data.
//!
//! After a failure, `Undo` deletes the half-converted state, and `Restore` copies the old state
//! back.
//!
//! Getters see the old state and program until the conversion is done. Operations wait until
//! `Clear` begins.
//!
//! The object's quota reserves space for the copy from the start, so only `Index` and `Convert` can
//! run out of storage.
//!
//! The object's gas pays for the steps. If the gas runs out, the conversion is undone. The steps
//! that only undo and delete continue without gas, because they cost less than the writes that have
//! already been paid for.
//!
//! Removing an object also takes many log entries, so it runs here as the step `Remove`.

use super::built_in::answer;
use super::call::{BYTE_FUEL, CALL_FUEL, Call, Context, MAX_FUEL};
use super::charges::admit;
use super::creation::no_owner;
use super::deposits::hand_back;
use super::description::UPGRADE;
use super::gas::{self, Purse};
use super::instance::{Instance, Step};
use super::live::{Done, LiveObjects};
use super::outbound::SEND_FUEL;
use super::queue::{counters_key, failing_key, heads};
use super::records::{self, instance_key, turn_key, upgrade_key};
use super::state::{Bytes, Changes, MAX_KEY_BYTES, SAVED};
use super::tab::Tab;
use super::tables::FILL_INDEX;
use ciborium::Value;
use smt_types::gas::CALL_GAS;
use smt_types::{Address, Canonical, Digest};
use std::io::Read;

pub(super) const ENTRY_STEPS: usize = 4;

const MOVE_FUEL: u64 = 1_000;

/// The maximum number of state entries that one step copies or deletes.
const MOVE_MAX: usize = 1_000;

const CANCEL_MAX: usize = 64;

/// The maximum number of objects whose [heir](Instance::heir) is recorded in one step of their
/// owner's removal.
const HEIRS_MAX: usize = 64;

const MOVE_BYTES: usize = 256 << 10;

/// The maximum number of times that a program's `upgrade` method is called, which is enough for
/// about five million state entries.
const CONVERT_MAX: u32 = 100_000;

/// The longest answer of the method that fills an index, in bytes. The answer is a key with its
/// CBOR length prefix.
const CURSOR_BYTES_MAX: u64 = MAX_KEY_BYTES as u64 + 3;

/// The lowest first byte of a program's own keys.
const OWN: &[u8] = &[2];

/// CBOR's `true`, which a program's `upgrade` method answers when it is done.
const DONE: &[u8] = &[0xf5];

impl LiveObjects {
    /// Returns the objects that are being upgraded, in round-robin order. The list starts after the
    /// object that had the last step.
    pub(super) fn upgrading(&self) -> impl Iterator<Item = Address> {
        let last = self.states.get(turn_key(&self.registry).as_slice()).unwrap_or_default();
        let after = |last: &[u8]| {
            let prefix = upgrade_key(&self.registry, &[]);
            let rows = self.states.after(&upgrade_key(&self.registry, last));
            rows.map_while(move |(key, _)| {
                key.strip_prefix(prefix.as_slice())?.try_into().ok().map(Address)
            })
        };
        after(last).chain(after(&[]).take_while(move |object| object.0.as_slice() <= last))
    }

    pub(crate) fn is_upgrading(&self) -> bool {
        self.upgrading().next().is_some()
    }

    /// Runs the next step of the upgrade or removal of `context.object`, if one is in progress.
    /// Applies the step's changes, and records its fuel and its payer in `done`.
    pub(super) fn upgrade(&mut self, context: Context, done: &mut Done) {
        let object = context.object;
        let Some(mut instance) =
            self.instance(&object).filter(|instance| instance.upgrade.is_some())
        else {
            return;
        };
        // The steps of a removal cost no gas, because a stranger's call may have made the object
        // destroy itself. This cannot be abused, because creating and filling the object has cost
        // more than removing it does.
        let prices = self.limits.prices.filter(|_| !instance.is_removed());
        done.tab = prices
            .map(|_| Tab::new(Purse::own(self.sponsor(&object)), 0, &self.states, context.time_us));
        // Roll the upgrade back if the payer cannot afford the most expensive call.
        if done.tab.as_ref().is_some_and(|tab| tab.allowance < CALL_GAS)
            && instance.upgrade.as_mut().is_some_and(|upgrade| upgrade.undo())
        {
            "the object has too little gas. Buy more with `smt-node object fund --gas-money`, and \
             upgrade it again"
                .clone_into(&mut instance.error);
        }
        if instance.is_removed() {
            let cancelled = self.queues(done).cancel_some(&object, CANCEL_MAX);
            done.fuel = done.fuel.saturating_add(cancelled.saturating_mul(SEND_FUEL));
        }
        let (mut changes, fuel) = self.step(&object, &mut instance, context);
        changes.insert(turn_key(&self.registry).into(), Some(object.0.as_slice().into()));
        if instance.upgrade.is_none() {
            changes.insert(upgrade_key(&self.registry, &object.0).into(), None);
        }
        changes
            .entry(instance_key(&self.registry, &object).into())
            .or_insert(Some(instance.to_bytes().into()));
        done.fuel = done.fuel.saturating_add(fuel);
        done.changed.extend(self.apply(changes));
    }

    fn step(&self, object: &Address, instance: &mut Instance, context: Context) -> (Changes, u64) {
        let bytes = u64::try_from(instance.to_bytes().len()).unwrap_or(u64::MAX);
        let (changes, fuel) = self.advance(object, instance, context);
        (changes, fuel.saturating_add(CALL_FUEL).saturating_add(bytes.saturating_mul(BYTE_FUEL)))
    }

    /// Does the work of the upgrade's current step, and updates `instance` with the step that comes
    /// next. Returns the changes to the state and their fuel.
    fn advance(
        &self,
        object: &Address,
        instance: &mut Instance,
        context: Context,
    ) -> (Changes, u64) {
        let Some(upgrade) = &mut instance.upgrade else { return (Changes::new(), 0) };
        let saved = [&object.0[..], SAVED].concat();
        let (changes, next) = match &upgrade.step {
            Step::Save(from) => {
                let (changes, last) = self.copy(&object.0, &saved, from);
                (
                    changes,
                    Some(last.map_or_else(
                        || self.first_conversion(&instance.program, &upgrade.program),
                        Step::Save,
                    )),
                )
            }
            // Delete the index's old entries first. An empty cursor then starts the filling.
            Step::Index { prefixes, cursor: None, calls } => {
                let changes = prefixes
                    .last()
                    .map(|prefix| self.delete(&object.0, prefix))
                    .unwrap_or_default();
                let cursor = (changes.len() < MOVE_MAX).then(Vec::new);
                (changes, Some(Step::Index { prefixes: prefixes.clone(), cursor, calls: *calls }))
            }
            Step::Index { .. } | Step::Convert(_) => {
                return self.convert(object, instance, context);
            }
            Step::Undo => {
                let changes = self.delete(&object.0, OWN);
                let is_done = changes.is_empty();
                (changes, Some(if is_done { Step::Restore(Vec::new()) } else { Step::Undo }))
            }
            Step::Restore(from) => {
                let (changes, last) = self.copy(&saved, &object.0, from);
                (
                    changes,
                    Some(last.map_or_else(|| Step::Clear(vec![SAVED.to_vec()]), Step::Restore)),
                )
            }
            Step::Remove if records::owned(&self.states, object).next().is_some() => {
                (self.pass_on_heir(object, instance.heir), Some(Step::Remove))
            }
            Step::Remove => match self.delete(&object.0, &[]) {
                changes if changes.is_empty() && heads(&self.states, object).next().is_none() => {
                    // The gas goes to the owner, or to `Instance::heir` if there is no owner or it
                    // has been removed. The storage quota returns to the object that created this
                    // one and lent it. If there is no such object, the quota goes with the gas.
                    let exists = |heir: &Address| !heir.is_object() || self.has(heir);
                    let owner = Some(instance.owner).filter(|owner| *owner != no_owner());
                    let heir = owner.filter(exists).or(instance.heir).unwrap_or(self.registry);
                    let lender = instance.creator.filter(exists).unwrap_or(heir);
                    let mut changes = hand_back(&self.states, object, &lender);
                    changes.extend(gas::hand_back(&self.states, object, &heir));
                    let rows = [
                        instance_key(&self.registry, object).into(),
                        counters_key(object),
                        failing_key(object),
                    ];
                    changes.extend(
                        rows.into_iter()
                            .filter(|key| self.states.contains_key(key))
                            .map(|key| (key, None)),
                    );
                    (changes, None)
                }
                changes => (changes, Some(Step::Remove)),
            },
            Step::Clear(prefixes) => match prefixes.split_first() {
                None => (Changes::new(), None),
                Some((first, rest)) => {
                    let changes = self.delete(&object.0, first);
                    let left = if changes.is_empty() { rest } else { prefixes };
                    let next = (!left.is_empty()).then(|| Step::Clear(left.to_vec()));
                    (changes, next)
                }
            },
        };
        match next {
            Some(step) => upgrade.step = step,
            None => instance.upgrade = None,
        }
        let size = |(key, value): (&Bytes, &Option<Bytes>)| {
            key.len().saturating_add(value.as_ref().map_or(0, |value| value.len()))
        };
        let bytes = u64::try_from(changes.iter().map(size).sum::<usize>()).unwrap_or(u64::MAX);
        let moved = u64::try_from(changes.len()).unwrap_or(u64::MAX).saturating_mul(MOVE_FUEL);
        (changes, moved.saturating_add(bytes.saturating_mul(BYTE_FUEL)))
    }

    /// Returns the changes that record `heir` as the heir of the next few objects that a removed
    /// object owns. Each object gets an heir only once, so its creation has paid for this work.
    fn pass_on_heir(&self, removed: &Address, heir: Option<Address>) -> Changes {
        let record = |owned| {
            let instance = Instance { heir, ..self.instance(&owned)? };
            Some((instance_key(&self.registry, &owned).into(), Some(instance.to_bytes().into())))
        };
        records::owned(&self.states, removed).take(HEIRS_MAX).filter_map(record).collect()
    }

    fn first_conversion(&self, old: &Digest, new: &Digest) -> Step {
        let (Some(old), Some(new)) = (self.module(old), self.module(new)) else {
            return Step::Convert(0);
        };
        next_index_step(
            new.description
                .built_indexes(&old.description)
                .map(|(field, index)| field.prefix_of(index))
                .collect(),
            0,
        )
    }

    /// Calls the new program once, either to fill an index or to run its `upgrade` method. Switches
    /// the object to the new program once the conversion is complete, and starts a rollback if the
    /// call fails. Returns the call's changes and fuel.
    fn convert(
        &self,
        object: &Address,
        instance: &mut Instance,
        context: Context,
    ) -> (Changes, u64) {
        let Some(upgrade) = &mut instance.upgrade else { return (Changes::new(), 0) };
        let (old, new) = (self.module(&instance.program), self.module(&upgrade.program));
        let (Some(old), Some(new)) = (old, new) else {
            "a program is missing".clone_into(&mut instance.error);
            upgrade.undo();
            return (Changes::new(), 0);
        };
        let context = Context { object: *object, caller: instance.owner, ..context };
        let context = self.context(upgrade.program, instance.owner, context);
        let (mut changes, mut fuel) = (Changes::new(), 0);
        let run = |method, arguments: &[u8]| {
            let called = Call::new(context, &self.states, MAX_FUEL).run(&*new, method, arguments);
            let called = admit(&self.storage(), &self.states, called);
            (fuel, changes) = (called.budget_fuel(), called.changes);
            called
                .outcome
                .map(|answer| (answer, !changes.is_empty()))
                .map_err(|failure| failure.text)
        };
        let next = match &upgrade.step {
            Step::Index { prefixes, cursor: Some(cursor), calls } => {
                fill_index(prefixes, cursor, *calls, run).map(Some)
            }
            Step::Convert(calls) if new.description.method(UPGRADE).is_some() => {
                migrate(*calls, run)
            }
            _ => Ok(None),
        };
        match next {
            Ok(Some(step)) => upgrade.step = step,
            Ok(None) => {
                upgrade.step = Step::Clear(
                    [new.description.obsolete(&old.description), vec![SAVED.to_vec()]].concat(),
                );
                (instance.program, instance.program_bytes) =
                    (upgrade.program, upgrade.program_bytes);
            }
            Err(error) => {
                instance.error = error;
                upgrade.undo();
                changes.clear();
            }
        }
        (changes, fuel)
    }

    /// Returns the changes that copy the next batch of a program's entries from the prefix `from`
    /// to the prefix `to`. `after` is the last key copied so far, or empty at the start.
    ///
    /// Also returns the last key of this batch, or `None` if nothing was left to copy.
    fn copy(&self, from: &[u8], to: &[u8], after: &[u8]) -> (Changes, Option<Vec<u8>>) {
        let first =
            if after.is_empty() { [from, OWN].concat() } else { [from, after, &[0]].concat() };
        let entries = self.states.starting_at(&first).map_while(|(key, _)| {
            Some((key.strip_prefix(from)?.to_vec(), self.states.get_shared(&key)?))
        });
        let mut length = 0usize;
        let fits = |(_, value): &(Vec<u8>, Bytes)| {
            let before = length;
            length = length.saturating_add(value.len());
            before < MOVE_BYTES
        };
        let entries: Vec<(Vec<u8>, Bytes)> = entries.take(MOVE_MAX).take_while(fits).collect();
        let last = entries.last().map(|(key, _)| key.to_vec());
        let copy = |(key, value): (Vec<u8>, Bytes)| ([to, &key].concat().into(), Some(value));
        (entries.into_iter().map(copy).collect(), last)
    }

    /// Returns the changes that delete the next batch of an object's entries whose keys begin with
    /// `first`. If `first` is [`OWN`], all of the program's entries qualify.
    fn delete(&self, object: &[u8], first: &[u8]) -> Changes {
        let start = [object, first].concat();
        let prefix = if first == OWN { object } else { &start };
        let entries = self.states.starting_at(&start);
        let keys =
            entries.map(|(key, _)| key).take_while(|key| key.starts_with(prefix)).take(MOVE_MAX);
        keys.map(|key| (key.into(), None)).collect()
    }
}

/// The new program's answer and whether it has changed anything, or why it has failed.
type ProgramResult = Result<(Vec<u8>, bool), String>;

fn next_index_step(prefixes: Vec<Vec<u8>>, calls: u32) -> Step {
    if prefixes.is_empty() {
        Step::Convert(0)
    } else {
        Step::Index { prefixes, cursor: None, calls }
    }
}

/// Calls the program through `run` to continue building an index from `cursor`, and returns the
/// next step. `prefixes` are the key prefixes of the unfinished indexes, with the current index
/// last.
///
/// To ensure that the upgrade ends, this fails if the cursor does not advance or the number of
/// `calls` exceeds `CONVERT_MAX`.
fn fill_index(
    prefixes: &[Vec<u8>],
    cursor: &[u8],
    calls: u32,
    run: impl FnOnce(u32, &[u8]) -> ProgramResult,
) -> Result<Step, String> {
    let Some((prefix, others)) = prefixes.split_last() else { return Ok(Step::Convert(0)) };
    let arguments =
        answer(&(Value::from(&prefix[..]), Value::from(cursor))).map_err(|failure| failure.text)?;
    let ((reply, _), calls) = (run(FILL_INDEX, &arguments)?, calls.saturating_add(1));
    // A valid answer has no nested values, so the recursion limit is 0.
    match ciborium::de::from_reader_with_recursion_limit(reply.as_slice().take(CURSOR_BYTES_MAX), 0)
    {
        Ok(Value::Null) => Ok(next_index_step(others.to_vec(), calls)),
        Ok(Value::Bytes(next)) if *next > *cursor && calls <= CONVERT_MAX => {
            Ok(Step::Index { prefixes: prefixes.to_vec(), cursor: Some(next), calls })
        }
        _ => Err("the program does not finish filling an index".to_owned()),
    }
}

/// Calls the program's `upgrade` method once, and returns `None` if the conversion is complete.
///
/// To ensure that the upgrade ends, this fails if an unfinished conversion has changed nothing, or
/// if the number of `calls` has reached `CONVERT_MAX`.
fn migrate(
    calls: u32,
    run: impl FnOnce(u32, &[u8]) -> ProgramResult,
) -> Result<Option<Step>, String> {
    // 0x80 is the empty CBOR array, since the method has no arguments.
    match run(UPGRADE, &[0x80])? {
        (answer, _) if answer == DONE => Ok(None),
        (_, false) => Err("`upgrade` has answered false without changing anything".to_owned()),
        _ if calls >= CONVERT_MAX => Err("`upgrade` does not end".to_owned()),
        _ => Ok(Some(Step::Convert(calls.saturating_add(1)))),
    }
}
