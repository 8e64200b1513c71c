//! The faucet's book: what each client has got today, and the payments that are not in a cut yet.

use super::Allowance;
use serde::{Deserialize, Serialize};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::wire::{Hex32, HexBytes};
use smt_base::output::duration;
use smt_types::{Address, Amount, Canonical as _, Seq, SignedPayment};
use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv6Addr};
use std::time::Duration;

/// Only later versions of the book's file have the field `version`.
pub(super) const VERSION: u32 = 1;

const DAY_US: u64 = 86_400_000_000;

/// Payments to one client in a day, however small: each costs the faucet a fee, and may create an account.
pub(super) const CLIENT_PAYMENTS_MAX: u32 = 20;

/// Clients in a day. This bounds the file, which is rewritten for each payment.
pub(super) const CLIENTS_MAX: usize = 10_000;

/// Payments that are not in a cut yet. They fit into one request of a follower.
pub(super) const PENDING_MAX: usize = 64;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Book {
    /// The account that `next_seq` and `pending` belong to.
    account: Option<Hex32>,
    /// The first seq that is neither signed nor used.
    next_seq: u64,
    pending: Vec<Pending>,
    /// The day that `clients` is about, counted from 1970. It never goes back.
    day: u64,
    clients: BTreeMap<IpAddr, Taken>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Pending {
    seq: u64,
    amount: u64,
    payment: HexBytes,
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Taken {
    amount: u64,
    payments: u32,
}

/// A client's request, at the time of the newest cut.
#[derive(Clone, Copy)]
pub(super) struct Wish {
    pub(super) client: IpAddr,
    pub(super) amount: Amount,
    pub(super) time_us: u64,
}

/// The balance in the newest cut, and the fee of a payment.
#[derive(Clone, Copy)]
pub(super) struct Funds {
    pub(super) balance: Amount,
    pub(super) fee: Amount,
}

impl Book {
    /// Forgets the seqs of another account. The limits stay, so that a new key gives nobody a second allowance.
    pub(super) fn use_account(&mut self, account: Address) {
        if self.account.replace(Hex32(account.0)) != Some(Hex32(account.0)) {
            (self.next_seq, self.pending) = (0, Vec::new());
        }
    }

    /// Notes that a cut has used all seqs below `next_seq`.
    pub(super) fn settle(&mut self, next_seq: Seq) {
        self.pending.retain(|pending| pending.seq >= next_seq.0);
        self.next_seq = self.next_seq.max(next_seq.0);
    }

    pub(super) fn next_seq(&self) -> Seq {
        Seq(self.next_seq)
    }

    pub(super) fn pending(&self) -> Vec<HexBytes> {
        self.pending.iter().map(|pending| pending.payment.clone()).collect()
    }

    /// Whether the faucet may pay.
    pub(super) fn check(&self, allowance: &Allowance, funds: Funds, wish: Wish) -> Result<(), RpcError> {
        let max = allowance.client_daily;
        if wish.amount.0 > max {
            let text = format!("the faucet pays a client at most {max} a day");
            return Err(RpcError::new(ErrorKind::FaucetLimit, text).with("max", max).retryable(false));
        }
        self.check_funds(funds, wish.amount)?;
        self.check_day(allowance, wish)?;
        if self.pending.len() >= PENDING_MAX {
            let text = format!("{PENDING_MAX} payments of the faucet are under way; try again in a few seconds");
            return Err(RpcError::new(ErrorKind::Overloaded, text));
        }
        Ok(())
    }

    fn check_funds(&self, Funds { balance, fee }: Funds, amount: Amount) -> Result<(), RpcError> {
        let left =
            self.pending.iter().try_fold(balance, |left, pending| left.after_paying(Amount(pending.amount), fee));
        let left = left.and_then(|left| left.0.checked_sub(fee.0)).unwrap_or(0);
        if amount.0 <= left {
            return Ok(());
        }
        let text = format!("the faucet is drained: it can pay {left}, not {}. Ask its operator to refill it", amount.0);
        Err(RpcError::new(ErrorKind::FaucetDrained, text).with("left", left))
    }

    fn check_day(&self, allowance: &Allowance, Wish { client, amount, time_us }: Wish) -> Result<(), RpcError> {
        if time_us / DAY_US > self.day {
            // No single amount exceeds a day's limits.
            return Ok(());
        }
        let own = self.clients.get(&group(client));
        let taken = own.copied().unwrap_or_default();
        let own_left = match taken.payments < CLIENT_PAYMENTS_MAX {
            true => allowance.client_daily.saturating_sub(taken.amount),
            false => 0,
        };
        let all_left = match own.is_some() || self.clients.len() < CLIENTS_MAX {
            true => self.clients.values().fold(allowance.daily, |left, taken| left.saturating_sub(taken.amount)),
            false => 0,
        };
        let left = own_left.min(all_left);
        if amount.0 <= left {
            return Ok(());
        }
        let why = if amount.0 > own_left {
            format!(
                "the faucet pays a client at most {} a day, in at most {CLIENT_PAYMENTS_MAX} payments, and {client} has had {} in {}",
                allowance.client_daily, taken.amount, taken.payments
            )
        } else {
            "the faucet has reached today's limit for all clients together".to_owned()
        };
        let less = if left > 0 { format!("ask for at most {left}, or ") } else { String::new() };
        let wait = Duration::from_micros(self.day.saturating_add(1).saturating_mul(DAY_US).saturating_sub(time_us));
        let text = format!("{why}; {less}try again in {}, at midnight UTC", duration(wait));
        Err(RpcError::new(ErrorKind::FaucetLimit, text).with("left", left).with("retry_after_ms", wait.as_millis()))
    }

    /// Counts a payment that [`Book::check`] has allowed, and that has the next seq.
    pub(super) fn enter(&mut self, wish: Wish, signed: &SignedPayment) {
        let today = wish.time_us / DAY_US;
        if today > self.day {
            (self.day, self.clients) = (today, BTreeMap::new());
        }
        let taken = self.clients.entry(group(wish.client)).or_default();
        taken.amount = taken.amount.saturating_add(wish.amount.0);
        taken.payments = taken.payments.saturating_add(1);
        self.pending.push(Pending { seq: self.next_seq, amount: wish.amount.0, payment: HexBytes(signed.to_bytes()) });
        self.next_seq = self.next_seq.saturating_add(1);
    }
}

/// What counts as one client: an IPv4 address, or the /48 of an IPv6 address, because anybody can get that many for free.
fn group(client: IpAddr) -> IpAddr {
    match client.to_canonical() {
        IpAddr::V6(address) => IpAddr::V6(Ipv6Addr::from_bits(address.to_bits() & (u128::MAX << 80))),
        ipv4 => ipv4,
    }
}
