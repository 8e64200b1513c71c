//! Previews what an upgrade or a removal would do to an object's state. Every command that deletes
//! stored data first lists that data through this module.
//!
//! An upgrade is previewed by downloading the state and running the upgrade locally.

use super::entries::{is_value, within};
use super::operate::CALL_TIMEOUT;
use super::program::description_of;
use super::session::{FoundObject, Session, usage};
use smt_api::methods;
use smt_api::schema::{ObjectStateQuery, StateEntry};
use smt_api::values;
use smt_api::wire::{AddressText, HexBytes};
use smt_base::output::{Exit, Failure, confirm, lines, one_line, say};
use smt_ledger::objects::{
    Description, Field, MAX_FUEL, UpgradePreview, preview_upgrade, row_cost,
};
use smt_types::gas::{BYTE_GAS, CALL_GAS};
use smt_types::limits::UNIT_BYTES;
use smt_types::{Address, NetworkKind, Rules};
use std::collections::BTreeMap;
use std::time::SystemTime;

/// The kind of failure if the user has not agreed to an upgrade.
pub const NOT_CONFIRMED: &str = "not_confirmed";

/// The maximum fuel that one entry of the shard's log spends on an upgrade. An upgrade converts the
/// state in steps, and one log entry runs four of them.
const ENTRY_GAS: u64 = 4 * MAX_FUEL;

/// The largest state that is downloaded, in units of storage (2 GiB), unless the network's shards
/// have more units than this.
const DOWNLOAD_UNITS: u32 = 1 << 15;

type State = BTreeMap<Vec<u8>, Vec<u8>>;

/// An upgrade that was tried out on a copy of the state.
pub struct Preview {
    /// A description of the changes, for the user.
    pub text: String,
    /// The lines of `text` about changes that affect clients written for the old program.
    remarks: Vec<String>,
    /// Whether the upgrade may delete entries.
    deletes: bool,
    /// The extra storage that the upgrade needs while it runs, in bytes. It covers all entries that
    /// are written, and the backup of the old state that is kept until a conversion has succeeded.
    pub(crate) growth_bytes: u64,
    /// An amount of gas that is certainly enough to convert the state, or 0 if no conversion is
    /// needed.
    pub(crate) gas: u64,
}

/// Previews an upgrade, and prints what changes for existing clients. If the upgrade may delete
/// entries, this lists them and asks for confirmation, unless `yes` is set.
pub fn confirm_upgrade(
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
        Failure::text(Exit::Failed, NOT_CONFIRMED, text)
    })?;
    Ok(preview)
}

/// Prints what removing an object would delete, and returns the question to ask the user.
pub fn removal(session: &Session, object: &Address) -> Result<String, Failure> {
    let address = session.format_address(object);
    let (FoundObject { description, .. }, _) = session.verified(&address, CALL_TIMEOUT)?;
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

/// Upgrades a local copy of an object's state to `module`, as the network would. Returns the
/// changes, and estimates of the storage and gas that they need. Fails if the new program is
/// incompatible with the old one, or if converting the state fails.
pub(crate) fn upgrade(
    session: &Session,
    object: &Address,
    module: &[u8],
) -> Result<Preview, Failure> {
    let (FoundObject { description: old, .. }, running) =
        session.verified(&session.format_address(object), CALL_TIMEOUT)?;
    let running = running.ok_or_else(|| usage("a built-in object cannot be upgraded"))?;
    let new = description_of(module)?;
    // Check compatibility here to list every problem. The registry's refusal has room for only a
    // few.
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
    let previewed = preview_upgrade(
        [&running, module],
        before.clone().into_iter().collect(),
        Rules::NEWEST,
        time_us,
    );
    // Here `entries` is the number of log entries that the upgrade takes.
    let UpgradePreview { state: after, entries } = previewed.map_err(|failure| {
        let text = format!("the object cannot be upgraded: {}", one_line(&failure.text));
        Failure::text(Exit::Failed, &failure.kind, text)
    })?;
    let after: State = after.into_iter().collect();
    let states = [&before, &after];

    // Count lost entries in all old fields, because the program's `upgrade` method can also delete
    // entries of a field that it keeps.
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

    // An upgrade that runs code, to convert the state or build an index, first backs the state up.
    let saved = new.converts(&old).then_some(&before).into_iter().flatten();
    let written = after.iter().filter(|(key, value)| before.get(*key) != Some(*value));
    let cost = |(key, value): (&Vec<u8>, &Vec<u8>)| {
        row_cost(object.0.len().saturating_add(key.len()), value.len())
    };
    let growth_bytes: u64 = saved.chain(written).map(cost).sum();
    // Count the extra bytes twice: once for writing them, and once for deleting the backup
    // afterwards. `CALL_GAS` is added below, because a step of the upgrade starts only if that much
    // gas is left.
    let gas =
        entries.saturating_mul(ENTRY_GAS).saturating_add(growth_bytes.saturating_mul(2 * BYTE_GAS));
    let network = NetworkKind::of_number(session.pinned()?.id());
    Ok(Preview {
        text: lines(text),
        remarks: new.remarks(&old),
        deletes: losses.iter().any(|(_, count)| needs_consent(network, *count)),
        growth_bytes,
        gas: if new.converts(&old) { gas.saturating_add(CALL_GAS) } else { 0 },
    })
}

/// Returns whether the user must agree before a field is dropped or loses entries. The `count` of
/// those entries is only the node's word, so a count of 0 is believed only in development.
fn needs_consent(network: NetworkKind, count: usize) -> bool {
    count > 0 || network != NetworkKind::Development
}

/// Fetches an object's whole current state from the node, without verifying it.
fn state(session: &Session, object: &Address) -> Result<State, Failure> {
    let units = session.prices().map_or(0, |prices| prices.units_max).max(DOWNLOAD_UNITS);
    collect_pages(u64::from(units).saturating_mul(UNIT_BYTES), |after| {
        let query = ObjectStateQuery::page(AddressText(session.format_address(object)), after);
        Ok(session.remote.call::<methods::GetObjectState>(&query)?.entries)
    })
}

/// Requests the page after the last known key until a page adds nothing. Fails once the entries
/// would take more than `bytes_max` of storage, because a node could invent pages without end.
fn collect_pages(
    bytes_max: u64,
    page_after: impl Fn(Option<HexBytes>) -> Result<Vec<StateEntry>, Failure>,
) -> Result<State, Failure> {
    let (mut state, mut bytes) = (State::new(), 0u64);
    loop {
        let after = state.last_key_value().map(|(key, _)| HexBytes(key.clone()));
        let known = state.len();
        for StateEntry { key, value } in page_after(after)? {
            bytes = bytes.saturating_add(row_cost(key.0.len(), value.0.len()));
            state.insert(key.0, value.0);
        }
        if bytes > bytes_max {
            let text = "the node has sent more state than an object can have; use another endpoint";
            return Err(Failure::text(Exit::Failed, "protocol", text));
        }
        if state.len() == known {
            return Ok(state);
        }
    }
}

/// Returns the entries that hold a field's values, without bookkeeping such as its length or
/// indexes.
fn of_field<'a>(
    state: &'a State,
    field: &'a Field,
) -> impl Iterator<Item = (&'a Vec<u8>, &'a Vec<u8>)> {
    let entries = state.range([field.name.as_bytes(), &[0]].concat()..);
    entries
        .take_while(|(key, _)| within(field, key).is_some())
        .filter(|(key, _)| is_value(field, key))
}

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_beyond_the_largest_state_are_refused() {
        let page_after = |after: Option<HexBytes>| {
            let mut key = after.unwrap_or_default();
            key.0.push(0);
            let entry = StateEntry { key, value: HexBytes::default() };
            Ok(if entry.key.0.len() <= 100 { vec![entry] } else { Vec::new() })
        };
        assert_eq!(collect_pages(100_000, page_after).unwrap().len(), 100);
        assert_eq!(collect_pages(10_000, page_after).unwrap_err().kind, "protocol");
    }

    #[test]
    fn dropping_a_field_that_looks_empty_needs_consent_except_in_development() {
        assert!(needs_consent(NetworkKind::Test, 0) && needs_consent(NetworkKind::Development, 1));
        assert!(!needs_consent(NetworkKind::Development, 0));
    }
}
