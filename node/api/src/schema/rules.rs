//! Validates RPC requests beyond what their types express, and supplies the defaults of optional
//! parameters.
//!
//! These checks have nothing to do with a shard's numbered [`Rules`](smt_types::Rules).

use super::{
    self as schema, ENTRIES_LIMIT_MAX, HISTORY_LIMIT_MAX, IDS_PER_CALL_MAX, OPERATIONS_LIMIT_MAX,
    PAYMENTS_PER_CALL_MAX, REQUESTS_PER_CALL_MAX, STAGES_FOLLOWED, TIMEOUT_MS_DEFAULT,
    TIMEOUT_MS_MAX, Topic, WaitFor,
};
use crate::check::Check;
use smt_types::operation::MAX_ARGUMENT_BYTES;
use std::time::Duration;

// These requests need no checks here beyond their types.
impl Check for schema::ActivityQuery {}
impl Check for schema::ByAddress {}
impl Check for schema::ById {}
impl Check for schema::Empty {}
impl Check for schema::GenesisQuery {}
impl Check for schema::GlobalCutQuery {}
impl Check for schema::HandOversQuery {}
impl Check for schema::HolderQuery {}
impl Check for schema::LogFilter {}
impl Check for schema::ObjectProofQuery {}
impl Check for schema::ObjectQuery {}
impl Check for schema::ProgramQuery {}
impl Check for schema::ReadObject {}
impl Check for schema::RecordQuery {}
impl Check for schema::ReplayQuery {}
impl Check for schema::ReplicaQuery {}
impl Check for schema::SnapshotQuery {}
impl Check for schema::StatePartsQuery {}
impl Check for schema::TriangleProof {}
impl Check for schema::TriangleProofQuery {}
impl Check for schema::Unsubscribe {}
impl Check for schema::VerdictQuery {}

/// Checks that a request's timeout, if it has one, is at most `TIMEOUT_MS_MAX`.
fn check_timeout(timeout_ms: Option<u32>) -> Result<(), String> {
    match timeout_ms {
        Some(ms) if ms > TIMEOUT_MS_MAX => {
            Err(format!("timeout_ms is {ms}; at most {TIMEOUT_MS_MAX} is allowed"))
        }
        _ => Ok(()),
    }
}

/// Implements `wait_for` for requests that wait until a payment has reached a given stage.
macro_rules! waits {
    ($($ty:ty),*) => {$(
        impl $ty {
            /// Returns the stage to wait for, which is `final` by default.
            #[must_use]
            pub fn wait_for(&self) -> WaitFor {
                self.wait.unwrap_or(WaitFor::Final)
            }
        }
    )*};
}
waits!(schema::SubmitTransaction, schema::SubmitTransactions, schema::Faucet);

/// Implements `timeout` for requests that have the parameter `timeout_ms`.
macro_rules! timeouts {
    ($($ty:ty),*) => {$(
        impl $ty {
            /// Returns how long to wait, using the default if the request has no timeout.
            #[must_use]
            pub fn timeout(&self) -> Duration {
                Duration::from_millis(u64::from(self.timeout_ms.unwrap_or(TIMEOUT_MS_DEFAULT)))
            }
        }
    )*};
}
timeouts!(
    schema::SubmitTransaction,
    schema::SubmitTransactions,
    schema::Faucet,
    schema::SubmitOperation,
    schema::OutcomeQuery,
    schema::EpochsQuery
);

impl Check for schema::EpochsQuery {
    fn check(&self) -> Result<(), String> {
        match (&self.cursor, &self.shard, self.epoch.map(|epoch| epoch.0)) {
            (None, Some(_), Some(0)) => {
                Err("epoch is 0, which is the genesis; the first cut has epoch 1".to_owned())
            }
            (None, Some(_), Some(_)) | (_, None, None) => check_timeout(self.timeout_ms),
            _ => Err("give either `cursor`, or both `shard` and `epoch`".to_owned()),
        }
    }
}

fn check_id_or_ordinal(has_id: bool, has_ordinal: bool) -> Result<(), String> {
    if has_id == has_ordinal { Err("give either `id` or `ordinal`".to_owned()) } else { Ok(()) }
}

impl Check for schema::OperationQuery {
    fn check(&self) -> Result<(), String> {
        check_id_or_ordinal(self.id.is_some(), self.ordinal.is_some())
    }
}

impl Check for schema::TraceQuery {
    fn check(&self) -> Result<(), String> {
        check_id_or_ordinal(self.id.is_some(), self.ordinal.is_some())
    }
}

impl Check for schema::OutcomeQuery {
    fn check(&self) -> Result<(), String> {
        check_timeout(self.timeout_ms)
    }
}

impl Check for schema::SubmitTransaction {
    fn check(&self) -> Result<(), String> {
        check_timeout(self.timeout_ms)
    }
}

impl Check for schema::SubmitTransactions {
    fn check(&self) -> Result<(), String> {
        match self.payments.len() {
            1..=PAYMENTS_PER_CALL_MAX => check_timeout(self.timeout_ms),
            count => {
                Err(format!("payments has {count} items; 1 to {PAYMENTS_PER_CALL_MAX} are allowed"))
            }
        }
    }
}

impl Check for schema::ByIds {
    fn check(&self) -> Result<(), String> {
        match self.ids.len() {
            1..=IDS_PER_CALL_MAX => Ok(()),
            count => Err(format!("ids has {count} items; 1 to {IDS_PER_CALL_MAX} are allowed")),
        }
    }
}

impl Check for schema::Faucet {
    fn check(&self) -> Result<(), String> {
        check_timeout(self.timeout_ms)
    }
}

impl schema::AccountHistory {
    /// Returns the requested number of entries, or the default.
    #[must_use]
    pub fn page_size(&self) -> u32 {
        self.limit.unwrap_or(HISTORY_LIMIT_MAX)
    }
}

impl Check for schema::AccountHistory {
    /// Checks the page size, and that the request pages in only one direction: towards older
    /// payments with `before`, or towards newer payments with `after`.
    fn check(&self) -> Result<(), String> {
        if self.before.is_some() && self.after.is_some() {
            return Err("give either `before` or `after`".to_owned());
        }
        check_limit(self.page_size(), HISTORY_LIMIT_MAX)
    }
}

impl Check for schema::SubmitOperation {
    fn check(&self) -> Result<(), String> {
        check_timeout(self.timeout_ms)
    }
}

impl Check for schema::SimulateQuery {
    fn check(&self) -> Result<(), String> {
        match self.arguments.0.len() {
            0..=MAX_ARGUMENT_BYTES => Ok(()),
            bytes => Err(format!(
                "arguments has {bytes} bytes; at most {MAX_ARGUMENT_BYTES} are allowed"
            )),
        }
    }
}

impl schema::OperationsQuery {
    /// Returns the requested number of operations, or the default.
    #[must_use]
    pub fn page_size(&self) -> u32 {
        self.limit.unwrap_or(OPERATIONS_LIMIT_MAX)
    }
}

impl Check for schema::RequestsQuery {
    fn check(&self) -> Result<(), String> {
        match self.ids.len() {
            1..=REQUESTS_PER_CALL_MAX => Ok(()),
            count => {
                Err(format!("ids has {count} items; 1 to {REQUESTS_PER_CALL_MAX} are allowed"))
            }
        }
    }
}

impl Check for schema::OperationsQuery {
    fn check(&self) -> Result<(), String> {
        check_limit(self.page_size(), OPERATIONS_LIMIT_MAX)
    }
}

impl Check for schema::ObjectStateQuery {
    fn check(&self) -> Result<(), String> {
        self.limit.map_or(Ok(()), |limit| check_limit(limit, ENTRIES_LIMIT_MAX))
    }
}

/// Checks that the requested page size `limit` is between 1 and `max`.
fn check_limit(limit: u32, max: u32) -> Result<(), String> {
    if (1..=max).contains(&limit) {
        Ok(())
    } else {
        Err(format!("limit is {limit}; 1 to {max} are allowed"))
    }
}

impl Check for schema::LinkQuery {
    /// Checks that the epochs are in order. The request asks for a proof that a shard's state at
    /// epoch `to` continues its state at epoch `from`.
    fn check(&self) -> Result<(), String> {
        let (from, to) = (self.from.0, self.to.0);
        if from <= to {
            Ok(())
        } else {
            Err(format!("to is {to}; it must be at least from, which is {from}"))
        }
    }
}

impl Check for schema::Subscribe {
    /// Checks that the request has all parameters that its topic needs, and none that belong only
    /// to other topics.
    fn check(&self) -> Result<(), String> {
        let given = (self.id.is_some(), self.address.is_some(), self.stages.as_deref());
        if self.from.is_some() && ![Topic::Epochs, Topic::Object].contains(&self.topic) {
            return Err("only topics epochs and object accept from".into());
        }
        if self.shard.is_some() && self.topic != Topic::Epochs {
            return Err("only topic epochs accepts shard".into());
        }
        if self.patches.is_some() && self.topic != Topic::Answer {
            return Err("only topic answer accepts patches".into());
        }
        let call = (self.method.is_some(), self.arguments.is_some());
        if call != (self.topic == Topic::Answer, self.topic == Topic::Answer) {
            return Err(
                "topic answer needs method and arguments, and no other topic accepts them".into()
            );
        }
        match (self.topic, given) {
            (Topic::Epochs, (false, false, None))
            | (Topic::Transaction, (true, false, None))
            | (Topic::Account | Topic::Object | Topic::Answer, (false, true, None)) => Ok(()),
            (Topic::Stages, (false, false, Some(stages))) => check_stages(stages),
            (Topic::Epochs, _) => Err("topic epochs accepts neither id, address nor stages".into()),
            (Topic::Transaction, _) => {
                Err("topic transaction needs id and accepts nothing else".into())
            }
            (Topic::Object, _) => Err("topic object needs address, and accepts from".into()),
            (Topic::Answer, _) => {
                Err("topic answer needs address, method and arguments, and accepts patches".into())
            }
            (Topic::Account, _) => {
                Err("topic account needs address and accepts nothing else".into())
            }
            (Topic::Stages, _) => Err("topic stages needs stages and accepts nothing else".into()),
        }
    }
}

/// Checks the payment stages to which a client subscribes. The list must be non-empty, have no
/// duplicates, and contain only stages for which the node sends events.
fn check_stages(stages: &[schema::Stage]) -> Result<(), String> {
    let has_duplicates = stages
        .iter()
        .enumerate()
        .any(|(index, stage)| stages.iter().take(index).any(|other| other == stage));
    if let Some(other) = stages.iter().find(|stage| !STAGES_FOLLOWED.contains(stage)) {
        return Err(format!("stages has {other}, which has no events"));
    }
    if stages.is_empty() || has_duplicates {
        return Err("stages must have at least one stage and no duplicates".into());
    }
    Ok(())
}
