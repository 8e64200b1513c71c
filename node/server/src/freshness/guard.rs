//! Keeps a node that is [`Behind`] from answering with its old state. Each row of the method table declares what its method [`Needs`].

use crate::freshness::Behind;
use crate::payments::accounts::Local;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::methods::{MethodDef, Needs};
use smt_types::hierarchy::is_ahead;
use std::sync::Arc;
use std::time::Duration;

/// Interval between checks for all subscriptions together.
const LOOK: Duration = Duration::from_millis(500);

/// Errors that may only mean that this node has missed something.
const MAYBE_MISSED: [ErrorKind; 9] = [
    ErrorKind::UnknownAccount,
    ErrorKind::UnknownTransaction,
    ErrorKind::UnknownObject,
    ErrorKind::UnknownOperation,
    ErrorKind::UnknownProgram,
    ErrorKind::InsufficientFunds,
    ErrorKind::SeqTooHigh,
    ErrorKind::NotYet,
    ErrorKind::Pruned,
];

impl Local {
    /// The time by the peers' clocks, as far as it is known, microseconds.
    pub(crate) fn peers_time_us(&self) -> u64 {
        let ahead_us = self.handle.clock().ahead_us.unwrap_or(0);
        self.view.clock.now().saturating_add_signed(ahead_us.saturating_neg())
    }

    /// The shard's time, microseconds. It never goes back, so it is ahead of the clocks for a while after they were set back.
    pub(crate) fn shard_time_us(&self) -> u64 {
        self.peers_time_us().max(self.handle.pulse().cut_us)
    }

    /// Whether the shard's time is far ahead of the peers' clocks.
    pub(crate) fn is_time_ahead(&self) -> bool {
        is_ahead(self.handle.pulse().cut_us, self.peers_time_us())
    }

    /// Why this node is behind, if it is. Never waits.
    pub(crate) fn behind(&self) -> Option<Behind> {
        Behind::judge(
            &self.handle.pulse(),
            self.peers_time_us(),
            u64::from(self.view.genesis.epoch_ms).saturating_mul(1000),
        )
    }

    /// # Errors
    /// [`ErrorKind::Behind`].
    pub(crate) fn check_fresh(&self) -> Result<(), RpcError> {
        let Some(why) = self.behind() else { return Ok(()) };
        let text = format!("node {} is behind: {why}; try again, or use another endpoint", self.handle.node());
        Err(RpcError::new(ErrorKind::Behind, text))
    }

    /// Ends the subscriptions that this node feeds whenever it is behind. Runs until the task is aborted.
    pub(crate) async fn announce_behind(self: Arc<Self>) {
        loop {
            if self.behind().is_some() {
                self.fell_behind.notify_waiters();
            }
            tokio::time::sleep(LOOK).await;
        }
    }

    /// Replaces an error that an old state may have caused, if this node is behind.
    pub(crate) fn doubt(&self, error: &mut RpcError) {
        if MAYBE_MISSED.contains(&error.kind)
            && let Err(behind) = self.check_fresh()
        {
            *error = behind;
        }
    }

    /// Runs `answer`, which reads the local state, as far as the method's row in the table allows it. With `only_if_fresh`, a node that is
    /// behind refuses any method.
    pub(crate) async fn guard<M: MethodDef>(
        &self,
        only_if_fresh: bool,
        answer: impl Future<Output = Result<M::Reply, RpcError>>,
    ) -> Result<M::Reply, RpcError> {
        if only_if_fresh || M::NEEDS == Needs::Present {
            self.check_fresh()?;
        }
        let mut answer = answer.await;
        if let Err(error) = &mut answer
            && M::NEEDS == Needs::Past
        {
            self.doubt(error);
        }
        answer
    }
}
