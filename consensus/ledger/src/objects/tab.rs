//! Keeps the item that is running within what its payer can cover.

use super::call::Called;
use super::failure::refuse;
use super::gas::Purse;
use super::queue::{Request, Source};
use super::state::States;
use super::usage;
use smt_consensus::budget::Cost;
use smt_types::credit::Credit;
use smt_types::gas::{REPLY_GAS, Shortage};

/// Who pays for an item, and how much at most.
#[derive(Clone, Debug)]
pub(super) struct Tab {
    pub(super) purse: Purse,
    /// The gas that a fee or postage has paid for. It is spent first.
    pub(super) prepaid: u64,
    /// The most that a call may cost beyond that, and succeed.
    pub(super) allowance: u64,
    pub(super) shortage: Shortage,
}

impl Tab {
    pub(super) fn new(purse: Purse, prepaid: u64, states: &States, time_us: u64) -> Tab {
        let (allowance, shortage) = purse.allowance(states, time_us);
        Tab { purse, prepaid, allowance, shortage }
    }

    /// The call as it is if it is paid for, and otherwise as a failure.
    pub(super) fn admit(&self, states: &States, called: Called) -> Called {
        let bytes =
            usage::of_call(&called).saturating_add(usage::of_changes(states, &called.changes));
        let gas = Cost { fuel: called.budget_fuel(), bytes }.gas().saturating_add(postage(&called));
        if called.outcome.is_err() || gas <= self.prepaid.saturating_add(self.allowance) {
            return called;
        }
        called.fail(refuse(
            self.shortage.word(),
            format!("the call would cost {gas} gas, and {}", self.shortage),
        ))
    }
}

/// The gas that a call pays in advance for its messages and their replies. A payment's fee covers
/// both.
pub(super) fn postage(called: &Called) -> u64 {
    let unpaid =
        called.notes.sent.iter().filter(|credit| !credit.has_money() && !credit.is_reply());
    let messages = unpaid.map(Credit::gas).map(|gas| gas.saturating_add(REPLY_GAS));
    // A payment that calls no program is answered at once, and may not even have cost a fee.
    let is_reply = |request: &Request| matches!(request, Request::Schedule(queued) if matches!(queued.source, Source::Reply(_)));
    let replies =
        called.requests.iter().filter(|(_, request)| is_reply(request)).map(|_| REPLY_GAS);
    messages.chain(replies).fold(0, u64::saturating_add)
}
