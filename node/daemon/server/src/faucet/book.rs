//! The bookkeeping of the [faucet](crate::faucet). Its limits apply to each of a client's
//! [networks](client_networks).

use super::Allowance;
use ipnet::IpNet;
use serde::{Deserialize, Serialize};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::wire::{Hex32, HexBytes};
use smt_base::host::{client_networks, network_name};
use smt_base::output::duration;
use smt_base::version::{Format, Version};
use smt_genesis::shape::FAUCET_MAX;
use smt_types::{Address, Amount, Canonical as _, Seq, SignedPayment};
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

/// The limit is several times the size of the largest possible book.
pub(super) const FORMAT: Format = Format::new("faucet's book", 1).up_to(8 << 20);

const DAY_US: u64 = 86_400_000_000;

/// The maximum number of payments to one client in a day. Even tiny payments count, because each
/// costs the faucet a fee and may create an account.
pub(super) const CLIENT_PAYMENTS_MAX: u32 = 20;

/// The maximum number of clients in a day. This bounds the file, which is rewritten for each
/// payment.
pub(super) const CLIENTS_MAX: usize = 10_000;

pub(super) const PENDING_MAX: usize = 64;

/// The maximum number of pending payments on a development network, where a test may fund many
/// accounts at once. It equals the number of payments that a replica holds for one payer.
const DEVELOPMENT_PENDING_MAX: usize = 1_024;

/// The faucet's *book* records what each client has received today, and the pending payments, which
/// are signed but not in a cut yet.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Book {
    version: Version<{ FORMAT.version }>,
    account: Option<Hex32>,
    /// The first seq that is neither signed nor used.
    next_seq: u64,
    pending: Vec<Pending>,
    /// The day to which `clients` refers, in days since 1970. It never decreases.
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

#[derive(Clone, Copy)]
pub(super) struct PayoutRequest {
    pub(super) client: IpAddr,
    pub(super) amount: Amount,
    /// The timestamp of the newest cut, in microseconds since 1970.
    pub(super) time_us: u64,
}

#[derive(Clone, Copy)]
pub(super) struct Funds {
    pub(super) balance: Amount,
    pub(super) fee: Amount,
}

impl Book {
    /// Binds the book to `account`, and discards the seqs and pending payments of any other
    /// account. What each client has received today is kept, so that changing the faucet's key
    /// gives nobody a second allowance.
    pub(super) fn use_account(&mut self, account: Address) {
        if self.account.replace(Hex32(account.0)) != Some(Hex32(account.0)) {
            (self.next_seq, self.pending) = (0, Vec::new());
        }
    }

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

    pub(super) fn check(
        &self,
        allowance: &Allowance,
        funds: Funds,
        request: PayoutRequest,
    ) -> Result<(), RpcError> {
        let max = allowance.client_daily;
        if request.amount.0 > max {
            let text = format!("the faucet pays a client at most {max} a day");
            return Err(RpcError::new(ErrorKind::FaucetLimit, text)
                .with("max", max)
                .retryable(false));
        }
        self.check_funds(funds, request.amount)?;
        self.check_day(allowance, request)?;
        self.check_pending(PENDING_MAX)
    }

    pub(super) fn check_without_limits(
        &self,
        funds: Funds,
        amount: Amount,
    ) -> Result<(), RpcError> {
        if amount.0 > FAUCET_MAX {
            let text = format!("the faucet pays at most {FAUCET_MAX} at a time");
            return Err(RpcError::new(ErrorKind::FaucetLimit, text)
                .with("max", FAUCET_MAX)
                .retryable(false));
        }
        self.check_funds(funds, amount)?;
        self.check_pending(DEVELOPMENT_PENDING_MAX)
    }

    fn check_pending(&self, max: usize) -> Result<(), RpcError> {
        if self.pending.len() >= max {
            let text =
                format!("{max} payments of the faucet are under way; try again in a few seconds");
            return Err(RpcError::new(ErrorKind::Overloaded, text));
        }
        Ok(())
    }

    /// Checks that the balance covers `amount` and its fee, after all pending payments.
    fn check_funds(&self, Funds { balance, fee }: Funds, amount: Amount) -> Result<(), RpcError> {
        let left = self
            .pending
            .iter()
            .try_fold(balance, |left, pending| left.after_paying(Amount(pending.amount), fee));
        let left = left.and_then(|left| left.0.checked_sub(fee.0)).unwrap_or(0);
        if amount.0 <= left {
            return Ok(());
        }
        let text = format!(
            "the faucet is drained: it can pay {left}, not {}. Ask its operator to refill it",
            amount.0
        );
        Err(RpcError::new(ErrorKind::FaucetDrained, text).with("left", left))
    }

    /// Checks that a request fits into today's limits for its client and for all clients.
    fn check_day(
        &self,
        allowance: &Allowance,
        PayoutRequest { client, amount, time_us }: PayoutRequest,
    ) -> Result<(), RpcError> {
        if time_us / DAY_US > self.day {
            // A new day has begun, so nothing is used up yet. The amount fits, because `check` has
            // compared it with a client's daily limit, which is at most the limit for all clients.
            return Ok(());
        }
        // Of the networks that contain the client, the one with the least allowance left decides.
        let usage = client_networks(client).map(|(network, multiple)| {
            let (taken, max) =
                (self.taken_in(network), allowance.client_daily.saturating_mul(multiple.into()));
            let payments_max = CLIENT_PAYMENTS_MAX.saturating_mul(multiple);
            let left =
                if taken.payments < payments_max { max.saturating_sub(taken.amount) } else { 0 };
            (left, network, taken, max, payments_max)
        });
        let Some((own_left, network, taken, max, payments_max)) =
            usage.min_by_key(|(left, ..)| *left)
        else {
            return Ok(());
        };
        let all_left =
            match self.clients.contains_key(&key(client)) || self.clients.len() < CLIENTS_MAX {
                true => self
                    .clients
                    .values()
                    .fold(allowance.daily, |left, taken| left.saturating_sub(taken.amount)),
                false => 0,
            };
        let left = own_left.min(all_left);
        if amount.0 <= left {
            return Ok(());
        }
        let why = if amount.0 > own_left {
            let (name, Taken { amount, payments }) = (network_name(network), taken);
            let noun = if payments == 1 { "payment" } else { "payments" };
            format!(
                "{name} has had {amount} in {payments} {noun}, and gets at most {max} in \
                 {payments_max} a day"
            )
        } else {
            "the faucet has reached today's limit for all clients together".to_owned()
        };
        let less = if left > 0 { format!("ask for at most {left}, or ") } else { String::new() };
        let wait = Duration::from_micros(
            self.day.saturating_add(1).saturating_mul(DAY_US).saturating_sub(time_us),
        );
        let text = format!("{why}; {less}try again in {}, at midnight UTC", duration(wait));
        Err(RpcError::new(ErrorKind::FaucetLimit, text)
            .with("left", left)
            .with("retry_after_ms", wait.as_millis()))
    }

    fn taken_in(&self, network: IpNet) -> Taken {
        let clients = self.clients.range(network.network()..=network.broadcast());
        clients.fold(Taken::default(), |sum, (_, taken)| Taken {
            amount: sum.amount.saturating_add(taken.amount),
            payments: sum.payments.saturating_add(taken.payments),
        })
    }

    /// Adds a payment that [`Book::check`] has allowed to the client's total for today.
    pub(super) fn count(&mut self, request: PayoutRequest) {
        let today = request.time_us / DAY_US;
        if today > self.day {
            (self.day, self.clients) = (today, BTreeMap::new());
        }
        let taken = self.clients.entry(key(request.client)).or_default();
        taken.amount = taken.amount.saturating_add(request.amount.0);
        taken.payments = taken.payments.saturating_add(1);
    }

    pub(super) fn add_pending(&mut self, signed: SignedPayment) -> SignedPayment {
        let (amount, payment) = (signed.payment.amount.0, HexBytes(signed.to_bytes()));
        self.pending.push(Pending { seq: self.next_seq, amount, payment });
        self.next_seq = self.next_seq.saturating_add(1);
        signed
    }
}

fn key(client: IpAddr) -> IpAddr {
    client_networks(client).next().map_or(client, |(network, _)| network.network())
}
