//! Limits the gas of a running log item to what its payer can cover.

use super::call::Called;
use super::failure::refuse;
use super::gas::Purse;
use super::queue::{Request, Source};
use super::state::States;
use super::usage;
use smt_consensus::budget::Cost;
use smt_types::credit::Credit;
use smt_types::gas::{REPLY_GAS, Shortage};

/// The payer of a log item, and the maximum gas that the item may cost.
#[derive(Clone, Debug)]
pub(super) struct Tab {
    pub(super) purse: Purse,
    /// The gas that was paid in advance, through a payment's fee or as [postage](smt_types::gas).
    /// It is spent before any gas from the purse.
    pub(super) prepaid: u64,
    /// The maximum gas that a successful call may cost on top of `prepaid`.
    pub(super) allowance: u64,
    /// The reason to report if the call costs too much, such as an empty balance.
    pub(super) shortage: Shortage,
}

impl Tab {
    pub(super) fn new(purse: Purse, prepaid: u64, states: &States, time_us: u64) -> Tab {
        let (allowance, shortage) = purse.allowance(states, time_us);
        Tab { purse, prepaid, allowance, shortage }
    }

    pub(super) fn admit(&self, states: &States, called: Called) -> Called {
        limit(states, called, self.prepaid.saturating_add(self.allowance), self.shortage)
    }
}

pub(super) fn limit(states: &States, called: Called, gas_max: u64, shortage: Shortage) -> Called {
    let bytes = usage::of_call(&called).saturating_add(usage::of_changes(states, &called.changes));
    let gas = Cost { fuel: called.budget_fuel(), bytes }.gas().saturating_add(postage(&called));
    if called.outcome.is_err() || gas <= gas_max {
        return called;
    }
    called.fail(refuse(shortage.word(), format!("the call would cost {gas} gas, and {shortage}")))
}

/// Returns the [postage](smt_types::gas) that a call pays in advance for its messages and their
/// replies. Messages with money are left out, because their fee covers both.
pub(super) fn postage(called: &Called) -> u64 {
    let unpaid =
        called.outputs.sent.iter().filter(|credit| !credit.has_money() && !credit.is_reply());
    let messages = unpaid.map(Credit::gas).map(|gas| gas.saturating_add(REPLY_GAS));
    // A program can ask for a reply to any payment. If no program receives the payment, as with a
    // payment to a key, the ledger itself queues a reply at once. A payment of 0 has no fee that
    // would cover this reply, so all such replies are charged here.
    let is_reply = |request: &Request| {
        matches!(
            request,
            Request::Schedule(queued) if matches!(queued.source, Source::Reply(_))
        )
    };
    let replies =
        called.requests.iter().filter(|(_, request)| is_reply(request)).map(|_| REPLY_GAS);
    let declared = called.outputs.awaited.iter().map(|(.., gas)| *gas);
    messages.chain(replies).chain(declared).fold(0, u64::saturating_add)
}
