//! Reads objects' past operations from the stored log, and converts each [`Item`] to the record
//! that clients receive.

use super::errors::failed;
use crate::node::store_error;
use smt_api::error::RpcError;
use smt_api::schema::{self, OperationRecord, Origin};
use smt_api::wire::{Decimal, HexBytes, SafeText};
use smt_consensus::budget::{Cost, ENTRY_BYTES};
use smt_consensus::stored;
use smt_consensus::stored::Key as _;
use smt_replica::ReplicaHandle;
use smt_store::Store;
use smt_store::{KeyRange, Order};
use smt_types::address::Hrp;
use smt_types::credit::Credit;
use smt_types::log::{Entry, Item, ordinal, position_of};
use smt_types::operation::{DueCall, NestedCall, Outputs};
use smt_types::{Address, Epoch, Payer, PaymentId, SignedOperation};
use std::ops::Range;
use std::sync::Arc;

pub(super) const PAGE_BYTES: usize = 1 << 20;

/// The approximate number of log bytes that one call scans. The limit is in bytes because untrusted
/// users control the length of entries.
const SCAN_BYTES: u64 = 4 << 20;

pub(super) struct Log {
    pub(super) handle: Arc<ReplicaHandle>,
    pub(super) hrp: Hrp,
    /// The current sequencer's [term](smt_types::log), to which the entries after the newest cut
    /// belong.
    pub(super) newest: Epoch,
}

impl Log {
    fn reader(&self) -> &Store {
        self.handle.store()
    }

    /// Returns the entry at `position`, and the epoch of the cut that contains the entry, if any.
    pub(super) fn entry(&self, position: u64) -> Option<(Entry, Option<Epoch>)> {
        // Entries are stored by position and term. The cut that contains an entry records its term.
        let cut = stored::log_cut(self.reader(), position);
        let term = cut.map_or(self.newest, |(_, _, _, term)| term);
        Some((stored::ENTRIES.get(self.reader(), (position, term))?, cut.map(|(epoch, ..)| epoch)))
    }

    /// Returns the operation at [`ordinal`]. If `object` is given, returns the operation from that
    /// object's point of view, or `None` if it did not call that object.
    pub(super) fn operation_at(
        &self,
        ordinal: u64,
        object: Option<Address>,
    ) -> Option<OperationRecord> {
        let (entry, epoch) = self.entry(position_of(ordinal).0)?;
        let (_, item) = entry.numbered().find(|(found, _)| *found == ordinal)?;
        self.operation_record(
            object.or(item.object())?,
            ordinal,
            item,
            entry.signed.header.dense.time_us,
            epoch,
        )
    }

    /// Reads at most `limit` operations of an object from the log, between the ordinal `from` and
    /// the position `last`. Returns `None` if this node lacks one of those entries.
    pub(super) fn page(
        &self,
        object: Address,
        from: u64,
        last: u64,
        limit: usize,
    ) -> Option<schema::Operations> {
        let (mut operations, mut next, mut bytes, mut scanned) = (Vec::new(), from, 0usize, 0u64);
        for position in position_of(from).0..=last {
            let (entry, epoch) = self.entry(position)?;
            let own = self.items_of(object, &entry).filter(|(ordinal, _)| *ordinal >= from);
            let time_us = entry.signed.header.dense.time_us;
            for record in own.filter_map(|(ordinal, item)| {
                self.operation_record(object, ordinal, item, time_us, epoch)
            }) {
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

    /// Returns the last `limit` operations of an object among `ordinals`, newest first. `next` in
    /// the result is the exclusive upper bound for the next page, or 0 if there is no further page.
    pub(super) fn page_back(
        &self,
        object: Address,
        ordinals: Range<u64>,
        limit: usize,
    ) -> Result<schema::Operations, RpcError> {
        let (mut operations, mut bytes, mut scanned) = (Vec::new(), 0usize, 0u64);
        // Fetch two more positions than `limit`. The first extra one is needed because the newest
        // entry's operations may all lie outside `ordinals`. The second tells whether another page
        // follows.
        let positions = self.positions(object, &ordinals, limit.saturating_add(2))?;
        // Stop at the first missing entry, because all older ones have been deleted too.
        for (entry, epoch) in positions.into_iter().map_while(|position| self.entry(position)) {
            let own =
                self.items_of(object, &entry).filter(|(ordinal, _)| ordinals.contains(ordinal));
            for (ordinal, item) in Vec::from_iter(own).into_iter().rev() {
                if operations.len() >= limit || bytes >= PAGE_BYTES || scanned >= SCAN_BYTES {
                    return Ok(schema::Operations {
                        operations,
                        next: Decimal(ordinal.saturating_add(1)),
                    });
                }
                let record = self.operation_record(
                    object,
                    ordinal,
                    item,
                    entry.signed.header.dense.time_us,
                    epoch,
                );
                bytes = bytes.saturating_add(record.as_ref().map_or(0, OperationRecord::bytes));
                operations.extend(record);
            }
            scanned = scanned.saturating_add(bytes_of(&entry));
        }
        Ok(schema::Operations { operations, next: Decimal(0) })
    }

    /// Returns the positions of the last `limit` entries that overlap `ordinals` and contain an
    /// operation of `object`, newest first.
    pub(super) fn positions(
        &self,
        object: Address,
        ordinals: &Range<u64>,
        limit: usize,
    ) -> Result<Vec<u64>, RpcError> {
        let Some(last) = ordinals.clone().next_back() else { return Ok(Vec::new()) };
        let [first, end] = [position_of(ordinals.start).0, position_of(last).0.saturating_add(1)]
            .map(|position| (object, position).to_key());
        let rows = self.handle.store().select(
            stored::OBJECT_LOG,
            &KeyRange::all().from(&first).before(&end),
            Order::Descending,
            limit,
        );
        Ok(rows.map_err(store_error)?.into_iter().map(|((_, position), _)| position).collect())
    }

    fn items_of<'a>(
        &self,
        object: Address,
        entry: &'a Entry,
    ) -> impl Iterator<Item = (u64, &'a Item)> + use<'a> {
        let key = (object, entry.signed.header.position);
        let ordinals = stored::OBJECT_LOG.get(self.reader(), key).unwrap_or_default();
        entry.numbered().filter(move |(ordinal, _)| ordinals.binary_search(ordinal).is_ok())
    }

    /// Builds the record of an item and its outcome from the point of view of `object`. Returns
    /// `None` if the item did not run at this ordinal, or did not call that object.
    fn operation_record(
        &self,
        object: Address,
        ordinal: u64,
        item: &Item,
        time_us: u64,
        epoch: Option<Epoch>,
    ) -> Option<OperationRecord> {
        let (reader, text) =
            (self.reader(), |address: &Address| smt_api::convert::address_text(address, self.hrp));
        let (id, mut outcome) = stored::outcome_at(reader, ordinal, item)?;
        // `log` has the call's debug lines, `calls` its nested calls, and `due` the method and
        // arguments of a queued call.
        let Outputs { mut events, mut log, mut sent, calls, due, mut gas, awaited: _ } =
            stored::outputs(reader, &id);
        let (mut lane, mut credit, mut payer) = (None, None, None);
        let (origin, caller, seq, method, arguments) = match (item, &due) {
            // The item ran at another object, which then called `object`. Show only that nested
            // call, with the events and credits of `object`.
            _ if item.object() != Some(object) => {
                let NestedCall { caller, method, .. } =
                    calls.into_iter().find(|call| call.object == object)?;
                events.retain(|(by, ..)| *by == object);
                sent.retain(|sent| sent.payer == object);
                (log, outcome, gas) = (String::new(), Ok(Vec::new()), 0);
                (Origin::Call, caller, 0, method, &[][..])
            }
            (Item::Operation(SignedOperation { operation, .. }), _) => {
                lane = Some(Decimal(operation.lane));
                payer = (operation.payer == Payer::Caller).then_some(schema::Payer::Caller);
                (
                    Origin::Signed,
                    operation.caller.address(),
                    operation.seq.0,
                    operation.method,
                    &*operation.arguments,
                )
            }
            // The call came from the object's queue. An incoming credit caused it, or else the
            // object had scheduled it.
            (Item::Due { call, .. }, Some(DueCall { method, arguments, credit: cause })) => {
                credit = cause.as_ref();
                let origin = match credit {
                    Some(credit) if credit.is_reply() => Origin::Reply,
                    Some(credit) if credit.call().is_some() => Origin::Message,
                    Some(_) => Origin::Payment,
                    None => Origin::Schedule,
                };
                (
                    origin,
                    credit.map_or(object, |credit| credit.payer),
                    *call,
                    *method,
                    arguments.as_slice(),
                )
            }
            _ => return None,
        };
        let (answer, error) = answer_or_error(outcome, ordinal);
        let event = |(by, name, value)| schema::ObjectEvent {
            object: text(&by),
            name: SafeText::from(name),
            value: HexBytes(value),
        };
        let one_sent = |credit: &Credit| schema::Sent {
            id: credit.payment.into(),
            from: text(&credit.payer),
            to: text(&credit.payee),
            amount: Decimal(credit.amount.0),
            method: credit.call().map(|(method, _)| method),
            reply: credit.is_reply().then_some(true),
        };
        // The cause of a reply is the message that this object had sent.
        let cause = |credit: &Credit| {
            if credit.is_reply() {
                PaymentId::of_message(&object, credit.seq)
            } else {
                credit.payment
            }
        };
        Some(OperationRecord {
            id: id.0.into(),
            object: text(&object),
            ordinal: Decimal(ordinal),
            origin,
            caller: text(&caller),
            lane,
            seq: Decimal(seq),
            method,
            arguments: HexBytes(arguments.to_vec()),
            time_us: Decimal(time_us),
            answer,
            error,
            epoch: epoch.map(|epoch| Decimal(epoch.0)),
            events: (!events.is_empty()).then(|| events.into_iter().map(event).collect()),
            log: (!log.is_empty()).then(|| log.lines().map(SafeText::from).collect()),
            cause: credit.map(|credit| cause(credit).into()),
            amount: credit
                .filter(|credit| credit.has_money())
                .map(|credit| Decimal(credit.amount.0)),
            sent: (!sent.is_empty()).then(|| sent.iter().map(one_sent).collect()),
            gas: (gas > 0).then_some(Decimal(gas)),
            payer,
        })
    }
}

fn bytes_of(entry: &Entry) -> u64 {
    entry
        .items
        .iter()
        .map(|item| Cost::of_listing(item).bytes)
        .fold(ENTRY_BYTES, u64::saturating_add)
}

fn answer_or_error(
    outcome: smt_types::operation::Outcome,
    ordinal: u64,
) -> (Option<HexBytes>, Option<RpcError>) {
    match outcome {
        Ok(answer) => (Some(HexBytes(answer)), None),
        Err(failure) => (None, Some(failed(&failure, ordinal))),
    }
}
