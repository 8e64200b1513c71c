//! Waits for all that a call has caused: its payments and messages, and whatever those send in
//! turn.

use crate::connection::DEFAULT_TIMEOUT;
use crate::error::{field, shorten};
use crate::{Connection, Error, Result};
use serde_json::Value;
use std::time::Duration;

const PAUSE: Duration = Duration::from_millis(400);

impl Connection {
    /// Polls `smt_getTrace` until all messages of the call in `query` have an outcome. Fails with
    /// `message_refused` or `messages_pending`. The call itself has succeeded, so neither kind
    /// tells the user to call again.
    pub(crate) async fn wait_for_messages(&self, query: &Value) -> Result<()> {
        let poll = async {
            loop {
                let read = |trace: Value| Ok((field::<String>(&trace, "progress")?, trace));
                match self.fetch("smt_getTrace", query, read).await {
                    Ok((progress, trace)) if progress != "pending" => return Ok((progress, trace)),
                    // Another replica may have reported the call before this one has run it.
                    Err(error) if !error.is(&["unknown_operation"]) => return Err(error),
                    _ => tokio::time::sleep(PAUSE).await,
                }
            }
        };
        let pending = |why: &str| {
            let text = format!("the call has run, but not all its messages have an outcome: {why}");
            Error::new("messages_pending", text)
        };
        let waited = self.within(self.deadline(DEFAULT_TIMEOUT), poll).await;
        let (progress, trace) = waited.map_err(|error| pending(&error.message))?;
        if let Some(refusal) = trace.get("refusal") {
            let [kind, text] =
                ["kind", "text"].map(|name| shorten(refusal[name].as_str().unwrap_or("")));
            let text = format!("the call has run, but a message was refused with {kind}: {text}");
            return Err(Error::proven("message_refused", text).with("refusal", kind));
        }
        if progress == "complete" { Ok(()) } else { Err(pending("they are too many")) }
    }
}
