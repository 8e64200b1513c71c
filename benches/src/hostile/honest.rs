//! The honest objects, and what their users do and see.

use std::net::Ipv4Addr;
use std::time::Instant;

use anyhow::Result;
use ciborium::Value as Cbor;
use smt_ledger::objects::RegistryMethod::{Assign, GiveGas, Seal, SetRates};
use smt_types::gas::{CALL_GAS, Rates};
use smt_types::{Address, Amount};

use super::chat::{MESSAGES, POST, SPONSOR, newest, post};
use super::pool::{Forger, Founder};
use super::user::{User, bytes};
use super::victim::Victim;

/// Units of storage of a chat and of the pool. They are also their weights when the shard is busy,
/// and a transfer costs as much as 30 posts.
const CHAT_UNITS: u32 = 256;
const POOL_UNITS: u32 = 1_024;

/// Units for their programs.
const PROGRAM_UNITS: u32 = 256;

/// The owner's gas.
const GAS: u64 = 1 << 42;

/// The users of the chats: three of the first one, a newcomer to the second, and a follower's
/// client, who also has money.
pub(super) const REGULARS: [u32; 3] = [100, 101, 102];
pub(super) const NEWCOMER: u32 = 103;
pub(super) const OUTSIDER: u32 = 31;

/// The number of the first key that signs a transfer. No other user has one so high.
const WALLETS: u32 = 1 << 30;

/// Two chats and a pool.
pub(super) struct Honest {
    /// A chat in use, and one that nobody has posted to yet.
    pub(super) chats: [Address; 2],
    pub(super) forger: Forger,
    pub(super) owner: User,
}

impl Honest {
    /// Creates them, and makes the chats' users their members. A chat keeps the default rates, and
    /// its gas for guests lasts a minute longer than `seconds`, because the payments are also
    /// prepared and checked under attack.
    pub(super) fn create(victim: &Victim, module: &[u8], seconds: u32) -> Result<Honest> {
        let (mut owner, prices) = (victim.user(0)?, victim.prices()?);
        owner.buy(2 * CHAT_UNITS + POOL_UNITS + PROGRAM_UNITS)?;
        owner.buy_gas(&prices, GAS)?;
        let program = owner.publish(module)?;
        let chats @ [used, new] =
            [owner.create(&program, CHAT_UNITS)?, owner.create(&program, CHAT_UNITS)?];
        let lasts_s = seconds.saturating_add(60).into();
        let for_guests = Rates::default().guests.saturating_mul(lasts_s).saturating_add(CALL_GAS);
        // Half of a refill is kept for members.
        chats
            .iter()
            .try_for_each(|chat| owner.manage(GiveGas, *chat, &[for_guests.saturating_mul(2)]))?;
        let members = REGULARS
            .map(|number| (used, number))
            .into_iter()
            .chain([(used, OUTSIDER), (new, NEWCOMER)]);
        for (chat, number) in members {
            owner.call(chat, SPONSOR, &[bytes(&victim.user(number)?.address().0)])?;
        }
        (0..10).try_for_each(|_| owner.call(used, POST, &post()).map(drop))?;

        let mut founder = Founder::new(owner, Some(prices))?;
        let (owner, pool) = (founder.user.clone(), founder.pool.address);
        owner.manage(Assign, pool, &[(POOL_UNITS - 1).into()])?;
        owner.manage(GiveGas, pool, &[smt_pool::FIRST_GAS])?;
        owner.manage(SetRates, pool, &[0, smt_pool::GUESTS_RATE])?;
        owner.manage(Seal, pool, &[])?;
        founder.deposit()?;
        Ok(Honest { chats, forger: founder.forger(1)?, owner: founder.user })
    }
}

/// An honest call.
#[derive(Clone, Debug, serde::Serialize)]
pub(super) struct Call {
    pub(super) method: &'static str,
    /// When it began, in seconds of the run.
    pub(super) at_s: f64,
    pub(super) took_s: f64,
    pub(super) error: Option<String>,
}

impl Call {
    fn time<T>(method: &'static str, start: Instant, call: impl FnOnce() -> Result<T>) -> Call {
        let at_s = start.elapsed().as_secs_f64();
        let error = call().err().map(|error| format!("{error:#}"));
        Call { method, at_s, took_s: start.elapsed().as_secs_f64() - at_s, error }
    }

    /// Posts or reads, in turn. With a `payee`, every third call pays.
    pub(super) fn chat(
        user: &mut User,
        chat: Address,
        payee: Option<Address>,
        number: u32,
        start: Instant,
    ) -> Call {
        match (payee.filter(|_| number % 3 == 2), number % 2) {
            (Some(payee), _) => Call::time("pay", start, || user.pay(payee, Amount(1), Vec::new())),
            (None, 0) => Call::time("post", start, || user.call(chat, POST, &post())),
            (None, _) => Call::time("messages", start, || user.read(chat, MESSAGES, &newest())),
        }
    }

    /// Submits a transfer once, with a new key as wallets do, from one of ten client addresses.
    pub(super) fn transfer(
        victim: &Victim,
        pool: Address,
        arguments: &[Cbor],
        number: u32,
        start: Instant,
    ) -> Call {
        let [last, ..] = (number % 10).to_le_bytes();
        Call::time("transfer", start, || {
            let wallet = victim
                .user(WALLETS.saturating_add(number))?
                .located(Ipv4Addr::new(198, 51, 100, last));
            wallet.call(pool, smt_pool::TRANSFER, arguments)
        })
    }
}
