//! Lists an object's pending messages, and implements `object retry`.
//!
//! A message is pending until its reply has arrived and the sender's reply method has handled it.
//! If that method fails, the message stays pending until somebody retries the method, by calling
//! the reserved method id `RETRY` with the message's number.

use super::operate::{Call, Signing};
use super::registry::encode;
use super::session::{FoundObject, Session};
use serde_json::json;
use smt_base::output::{Exit, Failure, Report, lines};
use smt_types::registry::RETRY;

pub(crate) fn pending(object: &FoundObject) -> Vec<(&'static str, String)> {
    let count = object.info.pending;
    let text = format!(
        "{count} {} for a reply, or for a retry",
        if count == 1 { "message waits" } else { "messages wait" }
    );
    let mut lines = Vec::from_iter((count > 0).then_some(("pending", text)));
    lines.extend(object.info.failed_replies.iter().flatten().map(|failed| {
        let (method, to) = (object.method_name(failed.method), &failed.to.0);
        let text = format!(
            "`{method}` for message {} to {to}: {} at ordinal {}",
            failed.number, failed.kind, failed.ordinal
        );
        ("failed", text)
    }));
    lines
}

/// Reruns the failed reply methods. If one fails again, the others still run, because replies do
/// not depend on each other.
pub fn retry(
    session: &Session,
    signer: &Signing,
    name: &str,
    number: Option<u64>,
) -> Result<Report, Failure> {
    let object = session.find(name)?;
    let listed = object.info.failed_replies.iter().flatten().map(|failed| failed.number.0);
    let numbers: Vec<u64> = number.map_or_else(|| listed.collect(), |number| vec![number]);
    let (mut text, mut retried, mut first_failure) = (Vec::new(), Vec::new(), None);
    for number in numbers {
        signer.announce("the retry of failed replies");
        let arguments = &encode(&(number,))?;
        match signer.operate(Call {
            object: object.address,
            name: "retry",
            method: RETRY,
            arguments,
        }) {
            Ok(done) => {
                text.push(format!(
                    "the reply to message {number} has run as operation {}",
                    done.ordinal
                ));
                retried.push(number.to_string());
            }
            Err(failure) if failure.exit == Exit::Failed => {
                text.push(format!(
                    "the reply to message {number} has not run: {}",
                    failure.message
                ));
                first_failure.get_or_insert(failure);
            }
            Err(failure) => return Err(failure),
        }
    }
    let human =
        if text.is_empty() { "no reply of this object has failed".to_owned() } else { lines(text) };
    match first_failure {
        Some(failure) => {
            Err(Failure::text(Exit::Failed, &failure.kind, human).with("retried", retried))
        }
        None => Ok(Report::new(human, json!({ "retried": retried }))),
    }
}
