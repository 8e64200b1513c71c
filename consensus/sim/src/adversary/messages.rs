//! The forgers of all messages and records, derived from the lists of their fields.
//!
//! The macros construct and match each type exhaustively. So a new message or field does not
//! compile until it is named here.

use super::forger::{Forge, Forger, Memory, Name, RECORD, Variants, Visit};
use super::plausible;
use smt_types::batch::BatchPath;
use smt_types::credit::*;
use smt_types::cut::*;
use smt_types::evidence::*;
use smt_types::header::*;
use smt_types::log::*;
use smt_types::message::*;
use smt_types::report::*;
use smt_types::vote::*;
use smt_types::*;

/// The kinds of messages that liars forge. Only the last kind, `Cursor`, is left out. A cursor
/// counts only at the sender's partner, and the liars have the same seats in all shards.
pub const KINDS: &[Name] = Message::NAMES.split_last().unwrap().1;
const _: () = assert!(matches!(Message::NAMES.last().unwrap().as_bytes(), b"Cursor"));

/// Implements [`Forge`] for structs. An invented record is a remembered one, or consists of
/// invented fields. The function after `=>` then makes those fields fit each other.
macro_rules! records {
    ($($type:ident { $($field:tt),* } $(=> $fit:path)?;)*) => {$(
        impl Forge for $type {
            fn invent(forger: &mut Forger<'_>, _: Name) -> Option<Self> {
                if forger.dares(stringify!($type), "remembered") {
                    return forger.recall(RECORD);
                }
                let record = $type { $($field: Forge::invent(forger, stringify!($field))?),* };
                $(let record = $fit(record, forger)?;)?
                Some(record)
            }

            fn alter(&mut self, forger: &mut Forger<'_>, name: Name) {
                replace(self, forger, name);
            }

            fn note(&self, memory: &mut Memory, _: Name) {
                memory.keep(RECORD, self);
            }

            fn parts(&mut self, _: Name, visit: Visit<'_>) {
                $(visit(stringify!($field), &mut self.$field);)*
            }
        }
    )*};
}

/// Implements [`Forge`] for enums. The fields of a tuple variant get their names here.
macro_rules! enums {
    ($($type:ident {
        $($variant:ident $(($($item:ident),*))? $({ $($field:ident),* })?),* $(,)?
    })*) => {$(
        #[allow(unused_variables, reason = "some enums have no fields")]
        impl Variants for $type {
            const NAMES: &[Name] = &[$(stringify!($variant)),*];

            fn variant(&self) -> Name {
                match self {
                    $($type::$variant { .. } => stringify!($variant),)*
                }
            }

            fn invent_variant(forger: &mut Forger<'_>, variant: Name) -> Option<Self> {
                match variant {
                    $(stringify!($variant) => Some($type::$variant
                        $(($(Forge::invent(forger, stringify!($item))?),*))?
                        $({ $($field: Forge::invent(forger, stringify!($field))?),* })?
                    ),)*
                    _ => panic!("{} has no variant {variant}", stringify!($type)),
                }
            }
        }

        #[allow(unused_variables, reason = "some enums have no fields")]
        impl Forge for $type {
            fn invent(forger: &mut Forger<'_>, _: Name) -> Option<Self> {
                let variant = forger.choose(stringify!($type), "variant", Self::NAMES);
                Self::invent_variant(forger, variant)
            }

            fn alter(&mut self, forger: &mut Forger<'_>, name: Name) {
                replace(self, forger, name);
            }

            fn note(&self, memory: &mut Memory, _: Name) {
                memory.keep(self.variant(), self);
            }

            fn parts(&mut self, _: Name, visit: Visit<'_>) {
                match self {
                    $($type::$variant $(($($item),*))? $({ $($field),* })? => {
                        $($(visit(stringify!($item), $item);)*)?
                        $($(visit(stringify!($field), $field);)*)?
                    })*
                }
            }
        }
    )*};
}

fn replace<T: Forge>(value: &mut T, forger: &mut Forger<'_>, name: Name) {
    if let Some(other) = T::invent(forger, name) {
        *value = other;
    }
}

enums! {
    Message {
        Batch(batch, vote),
        Vote(vote, advice),
        Certificate(certificate),
        Applied(applied),
        Report(report),
        Proposal(proposal),
        CutVote(vote),
        ViewChange(change, value),
        Decision(decision),
        HeaderSignature(signed),
        Header(certified),
        Credits(bundle),
        Contested(pair),
        Evidence(evidence),
        Ask(ask),
        Records(records),
        Operations(operations),
        Entry(entry, vote),
        LogVote(vote),
        LogCertificate(certificate),
        HandOver(hand_over),
        Time(time),
        Chain(part),
        Excerpt(excerpt, certificate),
        Standing(standing),
        Cursor(cursor),
    }
    Ask {
        Batch(header),
        Chain { source, first, count },
        Cut(epoch),
        Headers(epoch),
        Credits { source, destination, first },
        Consumed { by, of, sent },
        Records,
        Log(term, position),
        HandOvers(known),
        RecordsIn(committee),
        Time(asked_us),
        Excerpt(header, bits),
        Applied(header),
        LogBack { term, after, last },
    }
    Evidence {
        Batches(pair),
        Votes(pair),
        Acceptances(pair),
        Headers(pair),
        CutVotes(pair),
        Omission(omission),
        BadPayment(bad),
        Entries(pair),
        LogVotes(pair),
    }
    VoteRefusal {
        SeqTooHigh(seq), SeqPassed(seq), Unfunded, Locked(rival), Certified, Frozen, Clock,
        SpentId
    }
    Item { Operation(signed), Deliver { epoch }, Due { object, call } }
    Content {
        Memo(memo), Answer(answer), Refusal(kind, text), Declared(gas, memo),
        Adjustment { is_debit }
    }
    Reconfiguration { Seat(change), Rules(rules), Budgets(budgets), End(plan) }
    Phase { Prepare, Commit }
    Payer { Object, Caller }
}

records! {
    Payment { network, payer, seq, payee, amount, memo, request } => plausible::payment;
    SignedPayment { payment, signature } => plausible::signed_payment;
    Slot { payer, seq } => plausible::slot;
    BatchHeader { network, shard, committee, gateway, number, root, count, lamport, dense }
        => plausible::batch_header;
    Batch { header, signature, payments };
    Excerpt { header, signature, selected, bits, siblings } => plausible::excerpt;
    BatchPath { index, siblings };
    Vote { committee, gateway, number, header, replica, bits, signature } => plausible::vote;
    VotePart { replica, bits, signature };
    Certificate { committee, gateway, number, header, votes } => plausible::certificate;
    Applied { committee, header, replica, bits, open_epoch, signature } => plausible::applied;

    BatchBits { gateway, number, header, bits } => plausible::batch_bits;
    SourceCount { source, count, epoch, chain } => plausible::source_count;
    Report {
        network, shard, committee, epoch, view, replica, base, bits, contested, runs, sources,
        lamport, dense, log, doubt, approvals, signature
    } => plausible::report;
    CutValue { network, shard, epoch, base, bits, voids, consumed, lamport, dense, log, announced };
    Proposal { committee, epoch, view, value, reports, view_changes, replica, signature };
    CutVote { committee, epoch, view, phase, value, replica, signature };
    PhaseCertificate { committee, epoch, view, phase, value, votes } => plausible::cut_quorum;
    ViewChange { committee, epoch, view, prepared, replica, signature };
    Decision { value, commits } => plausible::decision;

    SnapshotHeader {
        network, shard, epoch, predecessor, state, supply, vector, lamport, dense, committee, next,
        rules, more, levels, links
    };
    HeaderSignature { replica, ed25519, jub };
    SignedHeader { header, signature };
    CertifiedHeader { header, changes, signatures } => plausible::certified_header;
    ChannelChanges { 0 };
    ChannelChange { peer, sent, received };
    Channel { count, sum, chain };
    Credit { payer, seq, payment, payee, amount, content } => plausible::credit;
    Stretch { 0 } => plausible::stretch;
    CreditBundle { header, destination, parcels } => plausible::bundle;
    ChainPart { source, parcels };

    Operation { network, object, caller, lane, seq, expires_us, fuel, payer, method, arguments }
        => plausible::operation;
    SignedOperation { operation, signature } => plausible::signed_operation;
    EntryHeader {
        network, shard, committee, term, sequencer, position, before, root, count, lamport, dense,
        salt
    } => plausible::entry_header;
    SignedEntryHeader { header, signature };
    Entry { signed, items };
    LogPoint { position, entry };
    LogHead { end, term, sequencer, recency };
    Standing { term, complains, asks };
    LogVote { committee, term, point, phase, replica, signature };
    LogCertificate { committee, term, point, phase, votes } => plausible::log_quorum;

    SignedBatchHeader { header, signature };
    Acceptance { vote, header, payment, path };
    Omission { applied, header, payment, path, report };
    BadPayment { batch, payment, path };
    Records { votes, applied, report, cut_votes, view_change, batch, log_vote, entry };
    Time { asked_us, now_us };
    HandOver { header, signatures, members };
    SeatChange { seat, old, new };
    ReplicaKeys { ed25519, jub, ed25519_possession, jub_possession };
    Budgets { number, fuel_per_second, bytes_per_second };
}
