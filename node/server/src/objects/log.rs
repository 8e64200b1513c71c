//! Reads the operations of objects from the stored log.

use super::errors::failed;
use crate::node::store_error;
use smt_api::error::RpcError;
use smt_api::schema::{self, OperationRecord, Origin};
use smt_api::wire::{Decimal, HexBytes};
use smt_consensus::archive;
use smt_consensus::budget::{Cost, ENTRY_BYTES};
use smt_replica::ReplicaHandle;
use smt_store::disk::Committed;
use smt_store::{Column, KeyRange, Order};
use smt_types::address::Hrp;
use smt_types::credit::{Content, Credit};
use smt_types::log::{Entry, Item, ordinal, position_of};
use smt_types::operation::{DueCall, Notes};
use smt_types::{Address, Epoch, SignedOperation};
use std::ops::Range;
use std::sync::Arc;

/// Bytes of one page of operations or of a state, about.
pub(super) const PAGE_BYTES: usize = 1 << 20;

/// Bytes of the log that one call looks through, about. Strangers choose how long entries are.
const SCAN_BYTES: u64 = 4 << 20;

/// The stored log.
pub(super) struct Log {
    pub(super) handle: Arc<ReplicaHandle>,
    pub(super) hrp: Hrp,
    /// The term that goes on after the newest cut.
    pub(super) newest: Epoch,
}

impl Log {
    fn reader(&self) -> Committed<'_> {
        Committed(self.handle.store())
    }

    /// The entry at a position, and the epoch of its cut if it is in one.
    pub(super) fn entry(&self, position: u64) -> Option<(Entry, Option<Epoch>)> {
        let cut = archive::log_cut(&self.reader(), position);
        let term = cut.map_or(self.newest, |(_, _, _, term)| term);
        Some((archive::entry(&self.reader(), position, term)?, cut.map(|(epoch, ..)| epoch)))
    }

    /// The operation at an ordinal. With `object`, only if it is one of that object.
    pub(super) fn operation_at(&self, ordinal: u64, object: Option<Address>) -> Option<OperationRecord> {
        let (entry, epoch) = self.entry(position_of(ordinal).0)?;
        let (_, item) = entry.numbered().find(|(found, _)| *found == ordinal)?;
        let item = Some(item).filter(|item| object.is_none() || item.object() == object)?;
        self.operation_record(ordinal, item, entry.signed.header.dense.time_us, epoch)
    }

    /// Reads at most `limit` operations of an object from the log, between the ordinal `from` and the position `last`. Returns `None` if this
    /// node lacks one of those entries.
    pub(super) fn page(&self, object: Address, from: u64, last: u64, limit: usize) -> Option<schema::Operations> {
        let (mut operations, mut next, mut bytes, mut scanned) = (Vec::new(), from, 0usize, 0u64);
        for position in position_of(from).0..=last {
            let (entry, epoch) = self.entry(position)?;
            let own = entry.numbered().filter(|(ordinal, item)| *ordinal >= from && item.object() == Some(object));
            let time_us = entry.signed.header.dense.time_us;
            for record in own.filter_map(|(ordinal, item)| self.operation_record(ordinal, item, time_us, epoch)) {
                if operations.len() >= limit || bytes >= PAGE_BYTES {
                    return Some(schema::Operations { operations, next: record.ordinal });
                }
                bytes = bytes.saturating_add(record.bytes());
                operations.push(record);
            }
            next = ordinal(position.saturating_add(1), 0);
            scanned = scanned.saturating_add(bytes_of(&entry));
            if scanned >= SCAN_BYTES {
                break;
            }
        }
        Some(schema::Operations { operations, next: Decimal(next) })
    }

    /// The last `limit` operations of an object among `ordinals`, newest first. It reads only entries that have one.
    pub(super) fn page_back(
        &self,
        object: Address,
        ordinals: Range<u64>,
        limit: usize,
    ) -> Result<schema::Operations, RpcError> {
        let (mut operations, mut bytes, mut scanned) = (Vec::new(), 0usize, 0u64);
        // The newest entry may have nothing within the range, and one more tells whether the page is the last.
        let positions = self.positions(object, &ordinals, limit.saturating_add(2))?;
        // Older entries than one that is missing were deleted too.
        for (entry, epoch) in positions.into_iter().map_while(|position| self.entry(position)) {
            let own =
                entry.numbered().filter(|(ordinal, item)| ordinals.contains(ordinal) && item.object() == Some(object));
            for (ordinal, item) in Vec::from_iter(own).into_iter().rev() {
                if operations.len() >= limit || bytes >= PAGE_BYTES || scanned >= SCAN_BYTES {
                    return Ok(schema::Operations { operations, next: Decimal(ordinal.saturating_add(1)) });
                }
                let record = self.operation_record(ordinal, item, entry.signed.header.dense.time_us, epoch);
                bytes = bytes.saturating_add(record.as_ref().map_or(0, OperationRecord::bytes));
                operations.extend(record);
            }
            scanned = scanned.saturating_add(bytes_of(&entry));
        }
        Ok(schema::Operations { operations, next: Decimal(0) })
    }

    /// The last `limit` entries that overlap `ordinals` and have an operation of an object, newest first.
    pub(super) fn positions(&self, object: Address, ordinals: &Range<u64>, limit: usize) -> Result<Vec<u64>, RpcError> {
        let Some(last) = ordinals.clone().next_back() else { return Ok(Vec::new()) };
        let [first, end] = [position_of(ordinals.start).0, position_of(last).0.saturating_add(1)]
            .map(|position| archive::object_log_key(&object, position));
        let rows = self.handle.store().scan(
            Column::ObjectLog,
            &KeyRange::all().from(&first).before(&end),
            Order::Descending,
            limit,
        );
        Ok(rows.map_err(store_error)?.iter().filter_map(|(key, _)| archive::number_of(key)).collect())
    }

    /// An item with its outcome; `None` if it has not run at this ordinal.
    fn operation_record(
        &self,
        ordinal: u64,
        item: &Item,
        time_us: u64,
        epoch: Option<Epoch>,
    ) -> Option<OperationRecord> {
        let (reader, object) = (self.reader(), item.object()?);
        let text = |address: &Address| smt_api::convert::address_text(address, self.hrp);
        let (id, outcome) = archive::outcome_at(&reader, ordinal, item)?;
        let (answer, error) = answer_or_error(outcome, ordinal);
        let Notes { events, log, sent, due } = archive::notes(&reader, &id);
        let credit = due.as_ref().and_then(|due| due.credit.as_ref());
        let (origin, caller, seq, method, arguments) = match (item, &due) {
            (Item::Operation(SignedOperation { operation, .. }), _) => {
                (Origin::Signed, operation.caller.address(), operation.seq.0, operation.method, &*operation.arguments)
            }
            (Item::Due { call, .. }, Some(DueCall { method, arguments, .. })) => {
                let (origin, caller) = match credit {
                    Some(credit) if credit.is_payment() => (Origin::Payment, credit.payer),
                    Some(credit) => (Origin::Message, credit.payer),
                    None => (Origin::Schedule, object),
                };
                (origin, caller, *call, *method, arguments.as_slice())
            }
            _ => return None,
        };
        let event = |(by, name, value)| schema::ObjectEvent { object: text(&by), name, value: HexBytes(value) };
        let one_sent = |credit: &Credit| schema::Sent {
            id: credit.payment.into(),
            from: text(&credit.payer),
            to: text(&credit.payee),
            amount: Decimal(credit.amount.0),
            method: if let Content::Message(method, _) = credit.content { Some(method) } else { None },
        };
        Some(OperationRecord {
            id: id.0.into(),
            object: text(&object),
            ordinal: Decimal(ordinal),
            origin,
            caller: text(&caller),
            lane: item.signed().map(|signed| Decimal(signed.operation.lane)),
            seq: Decimal(seq),
            method,
            arguments: HexBytes(arguments.to_vec()),
            time_us: Decimal(time_us),
            answer,
            error,
            epoch: epoch.map(|epoch| Decimal(epoch.0)),
            events: (!events.is_empty()).then(|| events.into_iter().map(event).collect()),
            log: (!log.is_empty()).then(|| log.lines().map(str::to_owned).collect()),
            cause: credit.map(|credit| credit.payment.into()),
            amount: credit.filter(|credit| credit.is_payment()).map(|credit| Decimal(credit.amount.0)),
            sent: (!sent.is_empty()).then(|| sent.iter().map(one_sent).collect()),
        })
    }
}

fn bytes_of(entry: &Entry) -> u64 {
    entry.items.iter().map(|item| Cost::of_listing(item).bytes).fold(ENTRY_BYTES, u64::saturating_add)
}

fn answer_or_error(outcome: smt_types::operation::Outcome, ordinal: u64) -> (Option<HexBytes>, Option<RpcError>) {
    match outcome {
        Ok(answer) => (Some(HexBytes(answer)), None),
        Err(failure) => (None, Some(failed(&failure, ordinal))),
    }
}
