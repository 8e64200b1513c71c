//! The attacks on the honest objects themselves. Each attacker who calls them has a client address
//! of his own, and meets its limits.
//!
//! At the chat they change their names instead of posting. Posts would fill its storage, which is
//! for its program to prevent.

use std::collections::{BTreeMap, VecDeque};
use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::{Context, Result};
use serde_json::Value;
use smt_api::error::RpcError;
use smt_types::Address;

use super::attacks::{Armed, Round, equip, mailings, schedules};
use super::chat::SET_NAME;
use super::pool::{self, Forger};
use super::user::{BATCH, Invocation, User, encode, join, replies, result_of};
use super::victim::{CROWDS, Victim};

/// Each flood sends a batch so often. That is 200 calls a second, as many as one address may send.
const PAUSE: Duration = Duration::from_millis(250);

/// A flood reads the replies to a batch so many rounds later. By then its calls have timed out, so
/// nothing slows the flood down.
const ROUNDS_OPEN: usize = 8;
const TIMEOUT_MS: u32 = 1_500;

/// The storage of an attacker's key or object, as much as the chat has. An attacker buys a little
/// more for a program.
const UNITS: u32 = 256;
const PROGRAM_UNITS: u32 = 16;

/// The gas of a message to the chat, and of one that has enough for the pool to verify its proof.
const NAME_GAS: u64 = 200_000;
const PROOF_GAS: u64 = 3_000_000;

/// For each flood, how many of its calls have run, and how many have got each kind of error.
pub(super) type Answers = BTreeMap<&'static str, BTreeMap<String, u32>>;

/// What the floods have been told so far.
#[derive(Clone, Debug, Default)]
pub(super) struct Tally(Arc<Mutex<Answers>>);

impl Tally {
    pub(super) fn answers(&self) -> Answers {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn count(&self, flood: &'static str, reply: &Value) {
        let kind = match result_of(reply).map_err(anyhow::Error::downcast::<RpcError>) {
            Ok(_) => "ran".to_owned(),
            Err(Ok(error)) => {
                error.details.get("refusal").cloned().unwrap_or_else(|| error.kind.to_string())
            }
            Err(Err(_)) => "unreadable".to_owned(),
        };
        let mut answers = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let count = answers.entry(flood).or_default().entry(kind).or_default();
        *count = count.saturating_add(1);
    }

    /// Rounds that repeat one call. `caller` turns the stranger of a round, and its number, into
    /// the user who sends the batch.
    fn flood(
        &self,
        name: &'static str,
        call: Invocation,
        caller: impl Fn(User, u32) -> User + Send + 'static,
    ) -> Round {
        let (tally, mut open) = (self.clone(), VecDeque::new());
        Box::new(move |stranger, number| {
            let user = caller(stranger.clone(), number);
            let calls = user.sign_all(std::iter::repeat_n(call.clone(), BATCH), TIMEOUT_MS);
            open.push_back(user.send("smt_submitOperation", &calls)?);
            // A replica may close a connection of his at any time.
            let oldest = open.drain(..open.len().saturating_sub(ROUNDS_OPEN));
            oldest.flat_map(replies).flatten().for_each(|reply| tally.count(name, &reply));
            Ok(())
        })
    }
}

/// An attacker's client address.
fn origin(number: u32) -> Ipv4Addr {
    let [last, ..] = number.to_le_bytes();
    Ipv4Addr::new(192, 0, 2, last)
}

/// Prepares the attacks on `chat` and on the forger's pool, if there is one.
pub(super) fn arm(
    victim: &Victim,
    chat: Address,
    forger: Option<&Forger>,
    tally: &Tally,
) -> Result<Vec<Armed>> {
    let prices = victim.prices()?;
    let rename: Invocation = (chat, SET_NAME, vec!["Mallory".into()]);
    let cheat = |forger: &Forger| -> Result<Invocation> {
        Ok((forger.pool.address, smt_pool::TRANSFER, pool::arguments(&forger.falsify())?))
    };
    let cheat = forger.map(cheat).transpose()?;
    let funded = |name, number: u32, prepare: &(dyn Fn(User) -> Result<_> + Sync)| {
        let attacker = victim.user(CROWDS.saturating_add(number))?.patient();
        anyhow::Ok(Armed::new(
            name,
            PAUSE,
            equip(attacker, &prices, UNITS + PROGRAM_UNITS, prepare).context(name)?,
        ))
    };
    let mail = |name, number, (object, method, arguments): &Invocation, gas| {
        let source = mailings(Some(*object), *method, &encode(arguments), gas);
        funded(name, number, &|user| schedules(user, UNITS, &source, 1))
    };
    let pay = |name| {
        funded(name, 2, &|user| {
            let (payers, user) = (vec![user.address()], user.paying().located(origin(100)));
            Ok((tally.flood(name, rename.clone(), move |_, _| user.clone()), payers))
        })
    };
    let free = |name, call: &Invocation, caller: fn(User, u32) -> User| {
        Armed::new(name, PAUSE, (tally.flood(name, call.clone(), caller), Vec::new()))
    };
    std::thread::scope(|scope| {
        let mut threads = vec![
            scope.spawn(|| pay("a paying caller at the chat")),
            scope.spawn(|| mail("messages to the chat", 0, &rename, NAME_GAS)),
        ];
        let mut guests = vec![free("guests at the chat", &rename, |user, round| {
            user.located(origin(round % 4))
        })];
        if let Some(cheat) = &cheat {
            threads.push(scope.spawn(|| mail("false proofs in messages", 1, cheat, PROOF_GAS)));
            guests.push(free("false proofs of guests", cheat, |user, _| user.located(origin(101))));
        }
        guests.into_iter().map(Ok).chain(threads.into_iter().map(join)).collect()
    })
}
