//! The rules of a run, and the ledger's record of a pending payment.

use std::collections::VecDeque;

use super::ids::Prefix;
use super::wire::Stage;

/// The rules of a run.
#[derive(Clone, Debug)]
pub struct Rules {
    /// Replicas that receive payments, the same in each shard.
    pub gateways: Vec<u8>,
    /// Replicas whose reports count: no payment is read back from its gateway. Without any, the
    /// gateway's answer counts.
    pub readers: Vec<u8>,
    /// Whether the first report of any reader counts, instead of one reader's for each gateway.
    any_reader: bool,
    /// A payment not final this long after its intended time is given up, nanoseconds.
    pub give_up: u64,
    /// A payment that is not known to be final this long after it was sent goes to the next
    /// gateway. The client libraries wait as long.
    pub resend: u64,
    /// Every n-th final payment's receipt is checked; 0 is none.
    pub receipt_every: u64,
}

impl Rules {
    /// The gateways of a network of `replicas`, or the one asked for, and the readers: two are
    /// enough for all gateways.
    pub fn new(replicas: u8, gateway: Option<u8>, give_up: u64, receipt_every: u64) -> Rules {
        let gateways: Vec<u8> = gateway.map_or_else(|| (0..replicas).collect(), |only| vec![only]);
        let readers = match gateway {
            _ if replicas < 2 => Vec::new(),
            Some(only) => vec![only.saturating_add(1).checked_rem(replicas).unwrap_or(0)],
            None => (0..replicas.min(2)).collect(),
        };
        Rules {
            gateways,
            readers,
            any_reader: false,
            give_up,
            resend: 2_000_000_000,
            receipt_every,
        }
    }

    /// Reads from all `replicas`, so that no report is missed while one of them is away.
    #[must_use]
    pub fn with_all_readers(self, replicas: u8) -> Rules {
        let readers = (0..replicas).filter(|_| self.is_read_back()).collect();
        Rules { readers, any_reader: true, ..self }
    }

    /// Whether another replica than its gateway reports on each payment.
    pub fn is_read_back(&self) -> bool {
        !self.readers.is_empty()
    }

    /// Whether the reports of `reader` count for payments of `gateway`.
    pub fn believes(&self, reader: u8, gateway: u8) -> bool {
        if self.any_reader { reader != gateway } else { self.reader_for(gateway) == Some(reader) }
    }

    /// The reader for payments of `gateway`.
    pub fn reader_for(&self, gateway: u8) -> Option<u8> {
        self.readers.iter().copied().find(|reader| *reader != gateway)
    }
}

/// Names a pending payment. The generation tells it apart from an earlier one with the same index.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key {
    pub(super) index: u32,
    pub(super) generation: u32,
}

/// A gateway has received it.
pub(super) const RECEIVED: u8 = 1;
/// It was sent, and there is no answer yet.
pub(super) const UNANSWERED: u8 = 2;
/// Its outcome is counted.
pub(super) const ENDED: u8 = 4;
/// The payee is in another shard.
pub(super) const CROSS: u8 = 8;
/// It waits to be sent again.
pub(super) const QUEUED: u8 = 16;
/// It ended as timed out.
pub(super) const TIMED_OUT: u8 = 32;
/// A gateway may have it without having said so. No later refusal changes that.
pub(super) const IN_DOUBT: u8 = 64;

/// A payment that was sent.
#[derive(Clone, Debug, Default)]
pub(super) struct Pending {
    pub(super) id: Option<Prefix>,
    pub(super) intended: u64,
    pub(super) account: u32,
    pub(super) generation: u32,
    pub(super) step: u32,
    /// The queue of its account.
    pub(super) queue: u16,
    /// The queue whose gateway gets it next.
    pub(super) via: u16,
    pub(super) tries: u16,
    pub(super) reached: u8,
    pub(super) flags: u8,
}

impl Pending {
    pub(super) fn has(&self, flag: u8) -> bool {
        self.flags & flag != 0
    }

    pub(super) fn is_final(&self) -> bool {
        self.reached & Stage::Final.bit() != 0
    }
}

/// Payments for one gateway of a shard.
#[derive(Debug, Default)]
pub(super) struct GatewayQueue {
    pub(super) shard: u32,
    pub(super) gateway: u8,
    pub(super) waiting: VecDeque<u64>,
    pub(super) free: VecDeque<u32>,
    pub(super) again: VecDeque<Key>,
}

/// A payment to be sent.
#[derive(Debug)]
pub struct Outgoing {
    /// Names it in the ledger.
    pub key: Key,
    /// Canonical bytes.
    pub bytes: Vec<u8>,
}

/// A final payment kept for the check of receipts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sample {
    /// Its whole id.
    pub id: smt_types::PaymentId,
    /// Shard of the payer.
    pub shard: u32,
}
