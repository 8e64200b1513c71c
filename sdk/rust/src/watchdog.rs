//! Decides when a connection leaves an endpoint that is late, without waiting for a timeout.
//!
//! All three libraries follow the rule in "Use several endpoints" of `docs/build/clients.md`. Waits
//! are counted in ticks, so that an endpoint is not blamed for time in which the client did not
//! run.

use crate::lock;
use serde_json::Value;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::time::Instant;

/// The interval between calls of [`Watchdog::tick`].
pub(crate) const TICK: Duration = Duration::from_millis(250);
/// How long an endpoint may take to accept a socket or to answer, and how overdue its cut may be.
pub(crate) const LATE: Duration = Duration::from_secs(2);
/// The most switches to another endpoint in a row. If that many have not helped, the network is
/// slow, and more would only add load.
pub(crate) const SWITCHES_MAX: usize = 2;
/// The interval between probes, which request `smt_nodeInfo` to learn the endpoint's epoch.
const PROBE: Duration = Duration::from_secs(1);
/// The count of switches starts over when nothing has been late for this long.
const CALM: Duration = Duration::from_secs(20);
/// A request with a longer `timeout_ms` is never late, because its caller has chosen to wait.
const WAIT_MS_MAX: u64 = 10_000;
/// The number of bytes that a slow link uploads in one tick.
const TICK_BYTES: usize = 8_192;
/// The most ticks that are allowed for an upload.
const UPLOAD_TICKS_MAX: u32 = 32;

/// Limits how often one connection leaves an endpoint for one cause. Its clones share the count of
/// switches, and the last time at which an endpoint was late.
#[derive(Clone, Default)]
pub(crate) struct Allowance(Arc<Mutex<Option<(usize, Instant)>>>);

impl Allowance {
    /// Records that the endpoint is late, and returns whether to leave it.
    pub(crate) fn take(&self) -> bool {
        let mut state = lock(&*self.0);
        let count = match *state {
            Some((count, late_at)) if late_at.elapsed() <= CALM => count,
            _ => 0,
        };
        *state = Some((SWITCHES_MAX.min(count + 1), Instant::now()));
        count < SWITCHES_MAX
    }
}

/// A connection's allowances. There are two, so that a busy shard's late answers do not use up the
/// switches that are needed to leave a hung replica.
#[derive(Clone, Default)]
pub(crate) struct Switches {
    /// For an endpoint whose socket, probe or cut is late.
    pub(crate) stalled: Allowance,
    /// For an endpoint whose answer to any other request is late.
    slow: Allowance,
}

/// What the watchdog knows about an unanswered request.
#[derive(Clone, Copy)]
pub(crate) struct Sent {
    /// The time after which the reply is late.
    due: Duration,
    is_info: bool,
    is_faucet: bool,
}

pub(crate) enum Action {
    Leave,
    Probe,
    Wait,
}

/// Watches one socket. Its times begin when the socket opens, and are counted in ticks.
#[derive(Default)]
pub(crate) struct Watchdog {
    /// `None` if the connection has no other endpoint.
    switches: Option<Switches>,
    now: Duration,
    probed_at: Duration,
    /// When a slow link would finish its upload. Later requests, such as probes, wait behind it.
    uploaded_at: Duration,
    was_used: bool,
    epoch: Value,
    epoch_length: Duration,
    /// A lower bound on the time for which the endpoint has stayed in `epoch`.
    epoch_age: Duration,
}

impl Watchdog {
    pub(crate) fn new(switches: Option<Switches>) -> Watchdog {
        Watchdog { switches, epoch_length: Duration::from_secs(1), ..Watchdog::default() }
    }

    pub(crate) fn sent(&mut self, method: &str, params: &Value, bytes: usize) -> Sent {
        let ticks = u32::try_from(bytes / TICK_BYTES).unwrap_or(u32::MAX).min(UPLOAD_TICKS_MAX);
        self.uploaded_at = self.uploaded_at.max(self.now + TICK * ticks);
        let is_info = method == "smt_nodeInfo";
        self.was_used |= !is_info;
        let needs_cuts = matches!(params["wait"].as_str(), Some("snapshotted" | "credited"))
            || matches!(method, "smt_getOutcome" | "smt_getEpochs");
        let due = match params["timeout_ms"].as_u64() {
            Some(wait_ms) if wait_ms > WAIT_MS_MAX => Duration::MAX,
            _ if needs_cuts => self.uploaded_at + LATE + self.epoch_length * 2,
            _ => self.uploaded_at + LATE,
        };
        Sent { due, is_info, is_faucet: method == "smt_faucet" }
    }

    /// Records the result of the handshake or of a probe. A malformed one is ignored.
    pub(crate) fn observe(&mut self, info: &Value) {
        let Some(epoch_ms) = info["epoch_ms"].as_u64() else { return };
        let is_same = info["epoch"] == self.epoch;
        self.epoch_age = if is_same { self.epoch_age + PROBE } else { Duration::ZERO };
        self.epoch = info["epoch"].clone();
        self.epoch_length = Duration::from_millis(epoch_ms);
    }

    /// Advances the time by [`TICK`]. `pending` has the unanswered requests.
    pub(crate) fn tick(&mut self, pending: &[Sent], has_subscriptions: bool) -> Action {
        let Some(switches) = &self.switches else { return Action::Wait };
        self.now += TICK;
        let is_in_use = !pending.is_empty() || has_subscriptions || self.was_used;
        // A request to the faucet cannot be repeated elsewhere, so it keeps its socket.
        if !is_in_use || pending.iter().any(|sent| sent.is_faucet) {
            return Action::Wait;
        }
        let is_late = |sent: &Sent| self.now > sent.due;
        let is_stalled = pending.iter().any(|sent| sent.is_info && is_late(sent))
            || self.epoch_age >= self.epoch_length + LATE;
        let allowance = if is_stalled { &switches.stalled } else { &switches.slow };
        if (is_stalled || pending.iter().any(is_late)) && allowance.take() {
            return Action::Leave;
        }
        if pending.iter().any(|sent| sent.is_info) || self.now < self.probed_at + PROBE {
            return Action::Wait;
        }
        (self.probed_at, self.was_used) = (self.now, false);
        Action::Probe
    }
}
