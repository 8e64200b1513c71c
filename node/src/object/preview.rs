//! What an upgrade or a removal would do to an object's state. Every command that deletes entries
//! names them first, through this module.

use super::entries::{is_value, within};
use super::operate::PATIENCE;
use super::program::description_of;
use super::registry::confirm;
use super::session::{Known, Session, usage};
use smt_api::methods;
use smt_api::schema::ObjectStateQuery;
use smt_api::values;
use smt_api::wire::{AddressText, HexBytes};
use smt_base::output::{Exit, Failure, lines, one_line, say};
use smt_ledger::objects::{Description, Field, MAX_FUEL, Rehearsal, rehearse, row_cost};
use smt_types::gas::{BYTE_GAS, CALL_GAS};
use smt_types::{Address, Rules};
use std::collections::BTreeMap;
use std::time::SystemTime;

/// The kind of failure if the user has not agreed to an upgrade.
pub(super) const KEPT: &str = "not_confirmed";

/// The most fuel of an entry of the log during an upgrade, which has four steps.
const ENTRY_GAS: u64 = 4 * MAX_FUEL;

type State = BTreeMap<Vec<u8>, Vec<u8>>;

/// An upgrade that was tried out on a copy of the state.
pub(super) struct Preview {
    /// What it changes, for people.
    pub(super) text: String,
    /// The part of it that concerns old clients.
    remarks: Vec<String>,
    /// Whether it deletes entries.
    deletes: bool,
    /// What it needs meanwhile: for the saved state, and for all entries that it writes.
    pub(super) growth_bytes: u64,
    /// The gas with which its conversion surely ends. 0 if it has none.
    pub(super) gas: u64,
}

/// Tries an upgrade out, and names what changes for old clients. If it would delete entries, names
/// them and asks, unless the user has said `--yes`.
pub(super) fn confirm_upgrade(
    session: &Session,
    object: &Address,
    module: &[u8],
    yes: bool,
) -> Result<Preview, Failure> {
    let preview = upgrade(session, object, module)?;
    if !preview.deletes {
        say(&lines(preview.remarks.clone()));
        return Ok(preview);
    }
    say(&preview.text);
    confirm("Upgrade the object, and delete these entries for ever?", yes).map_err(|_| {
        let text = "the object keeps its program and its entries. Put the field back, or run the \
                    command with --yes to delete them";
        Failure::text(Exit::Failed, KEPT, text)
    })?;
    Ok(preview)
}

/// Names what an object stores, and returns the question whether to delete it.
pub(super) fn removal(session: &Session, object: &Address) -> Result<String, Failure> {
    let address = session.show(object);
    let (Known { description, .. }, _) = session.verified(&address, PATIENCE)?;
    let (before, nothing) = (state(session, object)?, State::new());
    let fields =
        description.state.iter().map(|field| loss(field, lost(field, [&before, &nothing])));
    say(&lines(
        [format!("Removing this {} deletes all its state.", description.name)]
            .into_iter()
            .chain(fields),
    ));
    Ok(format!("Delete {address} for ever?"))
}

/// Upgrades a copy of an object's state, as the network would.
pub(super) fn upgrade(
    session: &Session,
    object: &Address,
    module: &[u8],
) -> Result<Preview, Failure> {
    let (Known { description: old, .. }, running) =
        session.verified(&session.show(object), PATIENCE)?;
    let running = running.ok_or_else(|| usage("a built-in object cannot be upgraded"))?;
    let new = description_of(module)?;
    // The registry's refusal has room for only a few of them.
    let misfits = new.against(&old);
    if !misfits.is_empty() {
        let text = format!(
            "the object cannot be upgraded:\n{}",
            lines(misfits.iter().map(|text| format!("- {text}")))
        );
        return Err(Failure::text(Exit::Failed, "does_not_fit", text));
    }
    let before = state(session, object)?;
    let time_us = SystemTime::UNIX_EPOCH
        .elapsed()
        .map_or(0, |time| u64::try_from(time.as_micros()).unwrap_or(u64::MAX));
    let rehearsal =
        rehearse([&running, module], before.clone().into_iter().collect(), Rules::NEWEST, time_us);
    let Rehearsal { state: after, entries } = rehearsal.map_err(|failure| {
        let text = format!("the object cannot be upgraded: {}", one_line(&failure.text));
        Failure::text(Exit::Failed, &failure.kind, text)
    })?;
    let after: State = after.into_iter().collect();
    let states = [&before, &after];

    // The program's `upgrade` can delete entries of a field that stays.
    let is_dropped = |field: &Field| new.dropped(&old).any(|name| name == field.name);
    let losses = old.state.iter().map(|field| (field, lost(field, states)));
    let losses: Vec<_> = losses.filter(|(field, count)| *count > 0 || is_dropped(field)).collect();
    let mut text = vec!["The upgrade, tried out on a copy of the state:".to_owned()];
    text.extend(losses.iter().map(|(field, count)| loss(field, *count)));
    text.extend(new.state.iter().map(|field| changes(session, field, &old, states)));
    text.extend(
        new.dropped_indexes(&old)
            .map(|(field, index)| format!("- {}.{}: the index is dropped", field.name, index.name)),
    );
    text.extend(
        new.built_indexes(&old)
            .map(|(field, index)| format!("+ {}.{}: the index is built", field.name, index.name)),
    );
    text.extend(new.remarks(&old));
    if entries > 0 {
        text.push(format!(
            "It takes {entries} entries of the log. Until then, the object cannot be changed."
        ));
    }

    let saved = new.converts(&old).then_some(&before).into_iter().flatten();
    let written = after.iter().filter(|(key, value)| before.get(*key) != Some(*value));
    let cost = |(key, value): (&Vec<u8>, &Vec<u8>)| {
        row_cost(object.0.len().saturating_add(key.len()), value.len())
    };
    let growth_bytes: u64 = saved.chain(written).map(cost).sum();
    // The rows are written, and later the saved ones are deleted. Each step starts only with
    // `CALL_GAS`.
    let gas =
        entries.saturating_mul(ENTRY_GAS).saturating_add(growth_bytes.saturating_mul(2 * BYTE_GAS));
    Ok(Preview {
        text: lines(text),
        remarks: new.remarks(&old),
        deletes: losses.iter().any(|(_, count)| *count > 0),
        growth_bytes,
        gas: if new.converts(&old) { gas.saturating_add(CALL_GAS) } else { 0 },
    })
}

/// An object's live state, by the node's word.
fn state(session: &Session, object: &Address) -> Result<State, Failure> {
    let mut state = State::new();
    loop {
        let after = state.last_key_value().map(|(key, _)| HexBytes(key.clone()));
        let query = ObjectStateQuery::page(AddressText(session.show(object)), after);
        let (page, known) =
            (session.remote.call::<methods::GetObjectState>(&query)?.entries, state.len());
        state.extend(page.into_iter().map(|entry| (entry.key.0, entry.value.0)));
        if state.len() == known {
            return Ok(state);
        }
    }
}

/// The entries that hold the values of a field.
fn of_field<'a>(
    state: &'a State,
    field: &'a Field,
) -> impl Iterator<Item = (&'a Vec<u8>, &'a Vec<u8>)> {
    let entries = state.range([field.name.as_bytes(), &[0]].concat()..);
    entries
        .take_while(|(key, _)| within(field, key).is_some())
        .filter(|(key, _)| is_value(field, key))
}

/// How many entries of a field are gone afterwards.
fn lost(field: &Field, [before, after]: [&State; 2]) -> usize {
    of_field(before, field).filter(|(key, _)| !after.contains_key(*key)).count()
}

fn loss(field: &Field, count: usize) -> String {
    format!(
        "- {}: {count} {} deleted",
        field.name,
        if count == 1 { "entry is" } else { "entries are" }
    )
}

/// What becomes of a field, with an example.
fn changes(
    session: &Session,
    field: &Field,
    old: &Description,
    [before, after]: [&State; 2],
) -> String {
    let mark = if old.state.iter().any(|was| was.name == field.name) { ' ' } else { '+' };
    let is_changed = |(key, value): &(&Vec<u8>, &Vec<u8>)| before.get(*key) != Some(*value);
    let values = || of_field(after, field);
    let (changed, example) = (values().filter(is_changed).count(), values().find(is_changed));
    let example = example.map_or(String::new(), |(_, value)| {
        format!("; for example {}", values::read(&field.of, value, session.hrp))
    });
    format!("{mark} {}: {} values, {changed} new or changed{example}", field.name, values().count())
}
