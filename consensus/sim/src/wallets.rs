//! Wallets that store nothing, and so sign one request id again and again: its payment, its
//! cancellation and its revocation, at whatever seq a gateway reports. Endpoints hold some copies
//! back and release them later. Only the ledger keeps such an id from paying twice.

use crate::keys;
use crate::random::Random;
use smt_types::payment::Intent;
use smt_types::{Payment, RequestId, Seq, SignedPayment};

const SECOND_US: i64 = 1_000_000;
const DAY_US: i64 = 86_400 * SECOND_US;

/// How far the clocks of wallets are ahead, in microseconds. Some are ahead by so little that a run
/// reaches their time.
const AHEAD_US: [i64; 10] =
    [0, 0, 0, 0, 0, -3 * SECOND_US, -DAY_US, 2 * SECOND_US, 8 * SECOND_US, 365 * DAY_US];

/// One account's wallet, together with the application that uses it.
#[derive(Debug, Default)]
pub struct Wallet {
    /// The payments that the application has ordered. Their seqs mean nothing.
    orders: Vec<Payment>,
    /// The signed copies that endpoints hold back.
    held: Vec<SignedPayment>,
    /// The payment or cancellation that the wallet repeats once the faults end.
    pub last: Option<Payment>,
}

/// A new request id with this time.
pub fn new_id(time_us: u64, random: &mut Random) -> RequestId {
    let mut bytes = [0; 10];
    bytes[2..].copy_from_slice(&random.below(u64::MAX).to_le_bytes());
    RequestId::new(time_us, bytes)
}

/// Signs an order at `seq`, or its cancellation or revocation.
#[must_use]
pub fn attempt(order: &Payment, intent: Intent, seq: u64) -> SignedPayment {
    let (Payment { network, payer, request, .. }, seq) = (order, Seq(seq));
    keys::sign_payment(match intent {
        Intent::Pay => Payment { seq, ..order.clone() },
        Intent::Cancel => Payment::cancellation(*network, *payer, seq, *request),
        Intent::Revoke => Payment::revocation(*network, *payer, seq, *request),
    })
}

impl Wallet {
    /// Adds an order, and gives it an id. That is dated by a clock which may be wrong, by the
    /// shard's time `cut_us`, or like the id before it.
    pub fn order(&mut self, terms: Payment, now: u64, cut_us: u64, random: &mut Random) {
        let by_clock = now.saturating_add_signed(random.pick(&AHEAD_US));
        let last = self.orders.last().map_or(now, |last| last.request.time_us());
        let time_us = random.pick(&[by_clock, by_clock, by_clock, now.max(cut_us), last]);
        self.orders.push(Payment { request: new_id(time_us, random), ..terms });
    }

    /// Signs attempts at consecutive seqs that begin near `next`. Most are for the newest orders.
    pub fn sign(&self, next: u64, random: &mut Random) -> Vec<SignedPayment> {
        let first = next + random.pick(&[0, 0, 0, 0, 1]);
        // Later seqs come first, so that the whole run can go into one batch.
        let seqs = (first..first + random.pick(&[1, 1, 2, 3])).rev();
        let sign = |seq| {
            let reach = random.pick(&[1, 1, 2, 4, usize::MAX]).min(self.orders.len());
            let order = &self.orders[self.orders.len() - 1 - random.index(reach)];
            let intent = match random.below(10) {
                0 => Intent::Revoke,
                1 | 2 => Intent::Cancel,
                _ => Intent::Pay,
            };
            attempt(order, intent, seq)
        };
        seqs.map(sign).collect()
    }

    /// Passes signed payments through an endpoint. It holds some back, and releases older ones.
    pub fn relay(&mut self, signed: Vec<SignedPayment>, random: &mut Random) -> Vec<SignedPayment> {
        let mut sent: Vec<_> = self.held.extract_if(.., |_| random.chance(200)).collect();
        for payment in signed {
            if random.chance(150) { self.held.push(payment) } else { sent.push(payment) }
        }
        sent
    }
}
