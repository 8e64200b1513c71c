//! Converts what a cut has decided into rows for exports and indexers: one for each payment,
//! credit, void slot, operation and event.

use crate::body::Decided;
use smt_api::convert::address_text;
use smt_api::schema::{EventRow, OperationRow, PaymentKind, PaymentRow, VoidRow};
use smt_api::wire::{Decimal, HexBytes, Uuid};
use smt_ledger::history::RanEntry;
use smt_types::address::Hrp;
use smt_types::credit::{Content, Credit};
use smt_types::log::Item;
use smt_types::operation::Event;
use smt_types::proof::RanOperation;
use smt_types::{Amount, Genesis, Payment, Slot};
use std::time::{Duration, UNIX_EPOCH};

/// One row of any table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Row {
    /// A payment that one of the shard's keys or objects has made.
    Payment(PaymentRow),
    /// A payment that has arrived from another shard.
    Credit(PaymentRow),
    /// A sequence number that was used up without a payment.
    Void(VoidRow),
    /// An operation that has run, with its outcome.
    Operation(OperationRow),
    /// An event that a program has emitted during an operation.
    Event(EventRow),
}

/// Formats microseconds since 1970 as an RFC 3339 time in UTC.
#[must_use]
pub fn time_text(time_us: u64) -> String {
    // Clamp the time, because RFC 3339 ends with the year 9999.
    let since = Duration::from_micros(time_us).min(Duration::from_secs(253_402_300_799));
    humantime::format_rfc3339_micros(UNIX_EPOCH.checked_add(since).unwrap_or(UNIX_EPOCH))
        .to_string()
}

/// Returns the rows of a cut, omitting the first `skip`. The order is the same on every node. The
/// credit that collects the cut's fees is not a payment, so it has no row.
pub fn rows<'a>(
    decided: &'a Decided,
    genesis: &Genesis,
    skip: usize,
) -> impl Iterator<Item = Row> + use<'a> {
    let (body, shard) = (&decided.body, decided.cut.header.shard);
    let signed = body.payments.iter().map(|signed| Source::Signed(&signed.payment));
    let credits =
        body.credits.iter().filter(move |credit| !credit.is_fees_of(shard)).map(Source::Credit);
    let ran =
        body.entries.iter().flat_map(|entry| entry.outcomes.iter().map(move |ran| (entry, ran)));
    let operations = ran.flat_map(|(entry, ran)| {
        let events = ran
            .events
            .iter()
            .zip(0..)
            .map(move |(event, number)| Source::Event(entry, ran, number, event));
        std::iter::once(Source::Operation(entry, ran)).chain(events)
    });
    let builder = RowBuilder {
        decided,
        hrp: genesis.hrp(),
        fee: genesis.limits.fee(),
        time: time_text(decided.cut.time_us()),
    };
    // Skip before converting, because a client that pages through a large epoch skips most of it on
    // each request.
    signed
        .chain(credits)
        .chain(body.voids.iter().map(Source::Void))
        .chain(operations)
        .skip(skip)
        .map(move |source| builder.row(source))
}

enum Source<'a> {
    Signed(&'a Payment),
    Credit(&'a Credit),
    Void(&'a Slot),
    Operation(&'a RanEntry, &'a RanOperation),
    Event(&'a RanEntry, &'a RanOperation, u32, &'a Event),
}

struct RowBuilder<'a> {
    decided: &'a Decided,
    hrp: Hrp,
    fee: Amount,
    time: String,
}

impl RowBuilder<'_> {
    /// Converts one record to its row. A credit whose payer is in this shard was sent by one of the
    /// shard's objects, so it becomes a `Row::Payment`. Any other credit has arrived from another
    /// shard.
    fn row(&self, source: Source<'_>) -> Row {
        let (shard, epoch) = (self.decided.cut.header.shard, Decimal(self.decided.cut.epoch()));
        match source {
            Source::Signed(payment) => Row::Payment(PaymentRow {
                request_id: Uuid::of(payment.request),
                ..self.payment(&Credit::of_payment(payment))
            }),
            Source::Credit(credit) if shard.contains(&credit.payer) => {
                Row::Payment(self.payment(credit))
            }
            Source::Credit(credit) => Row::Credit(self.payment(credit)),
            Source::Void(slot) => Row::Void(VoidRow {
                network: self.decided.cut.header.network.0,
                epoch,
                payer: address_text(&slot.payer, self.hrp),
                seq: Decimal(slot.seq.0),
            }),
            Source::Operation(entry, ran) => Row::Operation(self.operation(entry, ran)),
            Source::Event(entry, ran, number, (object, name, value)) => Row::Event(EventRow {
                network: self.decided.cut.header.network.0,
                shard: shard.into(),
                epoch,
                time: time_text(entry.header.dense.time_us),
                operation: ran.id.0.into(),
                ordinal: Decimal(ran.ordinal),
                number,
                object: address_text(object, self.hrp),
                name: name.into(),
                value: HexBytes(value.clone()),
            }),
        }
    }

    /// Builds the row for a credit, or for a signed payment that was converted to a credit. An
    /// object's reply has no memo, so its `memo` column holds the method's result or the kind of
    /// refusal.
    fn payment(&self, credit: &Credit) -> PaymentRow {
        let (kind, memo): (_, &[u8]) = match &credit.content {
            Content::Memo(memo) | Content::Declared(_, memo) if credit.payer.is_object() => {
                (PaymentKind::Object, memo)
            }
            Content::Memo(memo) | Content::Declared(_, memo) => (PaymentKind::Signed, memo),
            Content::Answer(answer) => (PaymentKind::Answer, answer),
            Content::Refusal(kind, _) => (PaymentKind::Refusal, kind),
            Content::Adjustment { is_debit: true } => (PaymentKind::AdjustedDown, &[]),
            Content::Adjustment { is_debit: false } => (PaymentKind::AdjustedUp, &[]),
        };
        PaymentRow {
            network: self.decided.cut.header.network.0,
            shard: self.decided.cut.header.shard.into(),
            epoch: Decimal(self.decided.cut.epoch()),
            time: self.time.clone(),
            id: credit.payment.into(),
            kind,
            payer: address_text(&credit.payer, self.hrp),
            seq: Decimal(credit.seq.0),
            payee: address_text(&credit.payee, self.hrp),
            amount: Decimal(credit.amount.0),
            fee: Decimal(credit.fee(self.fee).0),
            memo: HexBytes(memo.to_vec()),
            request_id: None,
        }
    }

    /// Builds the row for the outcome `ran` of an item of the log entry `entry`. Only a signed
    /// operation has a caller, a method and arguments in its row. A task, such as a scheduled call,
    /// does not.
    fn operation(&self, entry: &RanEntry, ran: &RanOperation) -> OperationRow {
        let item = entry.item_of(ran);
        let signed = item.and_then(Item::signed).map(|signed| &signed.operation);
        OperationRow {
            network: self.decided.cut.header.network.0,
            shard: self.decided.cut.header.shard.into(),
            epoch: Decimal(self.decided.cut.epoch()),
            time: time_text(entry.header.dense.time_us),
            id: ran.id.0.into(),
            ordinal: Decimal(ran.ordinal),
            object: item.and_then(Item::object).map(|object| address_text(&object, self.hrp)),
            caller: signed.map(|operation| address_text(&operation.caller.address(), self.hrp)),
            method: signed.map(|operation| operation.method),
            arguments: signed.map(|operation| HexBytes(operation.arguments.to_vec())),
            answer: ran.outcome.clone().ok().map(HexBytes),
            error: ran.outcome.as_ref().err().map(Into::into),
        }
    }
}
