//! Waits for the payments and messages that `object call` has caused, and reports a refusal.

use super::session::Session;
use serde_json::json;
use smt_api::error::ErrorKind;
use smt_api::methods::GetTrace;
use smt_api::schema::{Refusal, Trace, TraceProgress, TraceQuery, TraceStep};
use smt_api::wire::Hex32;
use smt_base::output::{Exit, Failure, Report, one_line, say};
use std::time::{Duration, Instant};

const PAUSE: Duration = Duration::from_millis(250);

/// Waits until the [`Trace`] of a successful call is complete, and prints its steps. Returns
/// `report`, the call's own report. Fails instead if a step was refused, or has no outcome by the
/// `deadline`.
pub fn follow(
    session: &Session,
    query: &TraceQuery,
    deadline: Instant,
    mut report: Report,
) -> Result<Report, Failure> {
    let waited = wait(session, query, deadline);
    if let (Ok(trace), Some(fields)) = (&waited, report.json.as_object_mut()) {
        fields.insert("trace".into(), json!(trace));
    }
    let (refusal, why_open) = match &waited {
        Ok(trace) => {
            print(session, trace, None, "  ");
            let why_open = match trace.progress {
                TraceProgress::Pending => Some("some are still on their way"),
                TraceProgress::TooLong if trace.refusal.is_none() => Some("they are too many"),
                _ => None,
            };
            (trace.refusal.as_ref(), why_open)
        }
        Err(failure) => (None, Some(failure.message.as_str())),
    };
    let mut failure = match (why_open, refusal) {
        (None, None) => return Ok(report),
        // The call's id stays open, so that the same command does not make a second call.
        (Some(why), _) => {
            let text = format!(
                "the call has run, but not all its messages have an outcome: {why}. Repeat the \
                 command to wait for them, with --no-wait to stop waiting"
            );
            Failure::text(Exit::Unfinished, "messages_pending", text).with("final", false)
        }
        (None, Some(Refusal { kind, text })) => {
            let text = format!("the call has run, but a message was refused with {kind}: {text}");
            let mut failure = Failure::foreign(Exit::Failed, "message_refused", &text);
            failure.reported = report.reported;
            failure.with("refusal", kind.to_string()).with("final", true)
        }
    };
    failure.fields.extend(
        report
            .json
            .as_object()
            .into_iter()
            .flatten()
            .map(|(name, value)| (name.clone(), value.clone())),
    );
    Err(failure)
}

/// Returns the trace once it is no longer pending, or as it is at the deadline.
fn wait(session: &Session, query: &TraceQuery, deadline: Instant) -> Result<Trace, Failure> {
    let mut notice = Some("The call has run. Waiting for the messages that it has caused …");
    loop {
        let trace = session.remote.call::<GetTrace>(query);
        let may_change = match &trace {
            Ok(trace) => trace.progress == TraceProgress::Pending,
            // The replica that we ask may not know the operation yet, if another replica has
            // reported its outcome.
            Err(failure) => {
                failure.exit == Exit::Unfinished
                    || failure.kind == ErrorKind::UnknownOperation.word()
            }
        };
        if !may_change || Instant::now() >= deadline {
            return trace;
        }
        notice.take_if(|_| trace.is_ok()).into_iter().for_each(say);
        std::thread::sleep(PAUSE);
    }
}

/// Prints the steps that `parent` has caused, recursively, as an indented tree.
fn print(session: &Session, trace: &Trace, parent: Option<(usize, Hex32)>, indent: &str) {
    // Search only the steps after the parent, so that a forged trace cannot cause endless
    // recursion.
    let later =
        trace.steps.iter().enumerate().skip(parent.map_or(0, |(place, _)| place.saturating_add(1)));
    for (place, step) in later.filter(|(_, step)| step.parent == parent.map(|(_, id)| id)) {
        say(&format!("{indent}{}", one_line(&line(session, step))));
        print(session, trace, Some((place, step.id)), &format!("{indent}  "));
    }
}

fn line(session: &Session, step: &TraceStep) -> String {
    let name = |method| {
        let found = session.find(&step.to.0);
        format!(" `{}`", found.map_or(format!("{method}"), |object| object.method_name(method)))
    };
    let kind = match (step.reply, step.method) {
        (true, _) => "reply",
        (false, Some(_)) => "message",
        (false, None) => "payment",
    };
    let amount = if step.amount.0 > 0 { format!(" of {}", step.amount) } else { String::new() };
    let outcome = match &step.refusal {
        Some(refusal) if step.reply => format!("failed, {}", refusal.kind),
        Some(refusal) => format!("refused, {}", refusal.kind),
        None if step.done => "done".to_owned(),
        None => "on its way".to_owned(),
    };
    format!("{kind}{}{amount} to {}: {outcome}", step.method.map(name).unwrap_or_default(), step.to)
}
