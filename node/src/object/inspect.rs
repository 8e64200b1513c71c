//! The commands that inspect an object: `call --watch`, `logs`, `replay` and `state`.
//!
//! The node returns arguments, answers and state as raw bytes. The commands decode them with the
//! object's [description](smt_ledger::objects::Description).
//!
//! A failure with `Exit::Unfinished` is temporary, so `call --watch` and `logs` wait and retry.

use super::cli::{Call, Logs, Replay, State};
use serde_json::{Value, json};
use smt_api::methods;
use smt_api::schema::{
    AnswerEvent, ObjectStateQuery, OperationRecord, OperationsQuery, Origin, ReplayQuery, Touched,
};
use smt_api::values::{self, shortened, text};
use smt_api::wire::{AddressText, Decimal, HexBytes};
use smt_base::output::{self, Failure, Report, one_line, say};
use smt_client::blocking::block_on;
use smt_ledger::objects::{INIT, MethodKind, Named, Plain, Type};
use smt_types::registry::RETRY;
use smt_workbench::entries::{DecodedKey, within};
use smt_workbench::session::{FoundObject, Session, method, usage};
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Prints a line immediately, even an empty one. Fails if standard output has been closed.
fn print(line: &str) -> Result<(), Failure> {
    output::print(&format!("{line}\n"))
        .map_err(|error| Failure::file("standard output".as_ref(), &error))
}

/// Tracks whether the node is unreachable, so that the user is told only once per outage.
#[derive(Default)]
struct Outage(bool);

impl Outage {
    fn begin(&mut self, why: &str) {
        if !std::mem::replace(&mut self.0, true) {
            say(&format!("waiting for the node: {why}"));
        }
    }

    fn end(&mut self) {
        if std::mem::take(&mut self.0) {
            say("the node answers again");
        }
    }
}

/// Subscribes to a topic and yields its events. Any failure silently ends the iterator, because the
/// caller then sends a plain request, which reports the error.
fn events(session: &Session, topic: &Value) -> impl Iterator<Item = AnswerEvent> + use<> {
    let mut events = session
        .remote
        .connection()
        .and_then(|connection| block_on(connection.subscribe(topic)))
        .ok();
    std::iter::from_fn(move || {
        serde_json::from_value(block_on(events.as_mut()?.next())?.ok()?).ok()
    })
}

/// Runs `object call --watch`: prints a getter's answer whenever it changes, until interrupted.
///
/// Reads the answer once, and then follows a subscription. If the subscription fails or ends, both
/// steps are repeated, so the command falls back to polling.
pub(super) fn watch(session: &Session, flags: &Call, as_json: bool) -> Result<Report, Failure> {
    let object = session.find(&flags.object)?;
    let method = method(&object.description, flags.method.as_deref().unwrap_or_default())?;
    if method.kind != MethodKind::Getter {
        return Err(usage(format!(
            "{} changes the object: only methods that read can be watched",
            method.name
        )));
    }
    let arguments = session.arguments(method, &flags.arguments).map_err(usage)?;
    let (address, encoded) = (session.format_address(&object.address), hex::encode(&arguments));
    let topic = json!({
        "topic": "answer", "address": address, "method": method.id, "arguments": encoded,
        "patches": true
    });
    let (mut last, mut outage) = (None, Outage::default());
    loop {
        // `false` asks for a plain read of the node's state, rather than a confirmed one.
        match session.call_getter(&object, method, arguments.clone(), false) {
            Ok(first) => {
                outage.end();
                let later = std::iter::once_with(|| events(session, &topic)).flatten();
                let later = later.map_while(|event| {
                    Some(values::read(&method.returns, &event.answer?.0, session.hrp))
                });
                for answer in std::iter::once(first).chain(later) {
                    if last.as_ref() != Some(&answer) {
                        print(&if as_json {
                            answer.to_string()
                        } else {
                            text(&method.returns, &answer)
                        })?;
                        last = Some(answer);
                    }
                }
            }
            Err(failure) if failure.exit == smt_base::output::Exit::Unfinished => {
                outage.begin(&failure.message)
            }
            Err(failure) => return Err(failure),
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Formats an argument. A long byte string, such as a part of a module, is replaced by its length.
fn argument(value: &Value, named: &Named) -> String {
    match (value, &named.of) {
        (Value::String(hex), Type::Plain(Plain::Bytes)) if hex.len() > 128 => {
            format!("<{} bytes>", hex.len() / 2)
        }
        _ => value.to_string(),
    }
}

pub(super) fn line(session: &Session, object: &FoundObject, record: &OperationRecord) -> String {
    operation(session, object, record, shortened)
}

/// Formats an operation with its caller, outcome and events.
fn operation(
    session: &Session,
    object: &FoundObject,
    record: &OperationRecord,
    show: fn(&str) -> String,
) -> String {
    // A reply to one of the object's messages is recorded with method 0 if no method handled it.
    let is_bare_reply = record.origin == Origin::Reply && record.method == 0;
    let method = object.description.method(record.method).filter(|_| !is_bare_reply);
    let call = method.map_or_else(
        || match record.origin {
            Origin::Payment => "payment".to_owned(),
            _ if is_bare_reply => "no method".to_owned(),
            _ if record.method == RETRY => "retry of a reply".to_owned(),
            _ if record.method == INIT => "creation".to_owned(),
            _ => format!("method {}", record.method),
        },
        |method| {
            let arguments = values::read_arguments(method, &record.arguments.0, session.hrp);
            let values = arguments.as_array().map(|all| {
                all.iter()
                    .zip(&method.arguments)
                    .map(|(value, named)| show(&argument(value, named)))
                    .collect::<Vec<_>>()
            });
            format!("{}({})", method.name, values.unwrap_or_default().join(", "))
        },
    );
    let outcome = match (&record.answer, &record.error) {
        (Some(answer), _) => {
            let of = method.map_or(Type::Plain(Plain::Unit), |method| method.returns.clone());
            show(&values::read(&of, &answer.0, session.hrp).to_string())
        }
        (None, Some(error)) => {
            // If the program has refused the call, show its own error kind.
            let word = error.details.get("refusal").map_or(error.kind.word(), String::as_str);
            format!("{word}: {}", error.message)
        }
        (None, None) => String::new(),
    };
    // A method that receives a plain payment has the amount in its arguments, so do not repeat it.
    let money = record
        .amount
        .filter(|amount| amount.0 > 0 && !(method.is_some() && record.origin == Origin::Payment));
    let money = money.map(|amount| format!(" with {amount}")).unwrap_or_default();
    let what = match record.origin {
        // The record of a call from another object has neither arguments nor an answer.
        Origin::Call => {
            format!(
                "call within an operation of another object: {}",
                method.map_or(&call, |method| &method.name)
            )
        }
        Origin::Reply => format!("reply{money}: {call} -> {outcome}"),
        _ => format!("{call}{money} -> {outcome}"),
    };
    // The record names a payer only if the caller has paid the gas, instead of the object.
    let payer = if record.payer.is_some() { " of the caller" } else { "" };
    let gas = record.gas.map(|gas| format!("  ({gas} gas{payer})"));
    let mut lines = vec![format!(
        "{}  {}  {what}{}",
        record.ordinal.0,
        record.caller.0,
        gas.unwrap_or_default()
    )];
    let log = record.log.iter().flatten().map(|line| format!("    {line}"));
    let events = record.events.iter().flatten();
    let event = events.map(|event| {
        // Decode only this object's events. An object that it has called declares its own event
        // types.
        let declared =
            object.description.event(&event.name).filter(|_| event.object == record.object);
        let read = declared
            .map(|declared| values::read(&declared.of, &event.value.0, session.hrp).to_string());
        format!(
            "    event {}: {}",
            event.name,
            show(&read.unwrap_or_else(|| hex::encode(&event.value.0)))
        )
    });
    let sent = record.sent.iter().flatten().map(|sent| match sent.method {
        _ if sent.reply == Some(true) && sent.amount.0 > 0 => {
            format!("    returned {} to {}", sent.amount, sent.to.0)
        }
        _ if sent.reply == Some(true) => format!("    replied to {}", sent.to.0),
        Some(method) if sent.amount.0 > 0 => {
            format!("    sent {} for method {method} to {}", sent.amount, sent.to.0)
        }
        Some(method) => format!("    sent a message for method {method} to {}", sent.to.0),
        None => format!("    paid {} to {}", sent.amount.0, sent.to.0),
    });
    lines.extend(log.chain(event).chain(sent));
    output::lines(lines)
}

pub(super) fn logs(session: &Session, flags: &Logs, as_json: bool) -> Result<Report, Failure> {
    let object = session.find(&flags.object)?;
    // `u64::MAX` starts beyond the end of the log, so that only new operations are printed.
    let default_start = if flags.once { 0 } else { u64::MAX };
    let mut query = OperationsQuery {
        object: AddressText(session.format_address(&object.address)),
        from: Some(Decimal(flags.since.unwrap_or(default_start))),
        before: None,
        limit: None,
    };
    let mut outage = Outage::default();
    loop {
        match session.remote.call::<methods::GetOperations>(&query) {
            Ok(page) => {
                outage.end();
                for record in &page.operations {
                    print(&if as_json {
                        json!(record).to_string()
                    } else {
                        line(session, &object, record)
                    })?;
                }
                // If the cursor has advanced, there may be more pages, so continue without a pause.
                if query.from.replace(page.next) != Some(page.next) {
                    continue;
                }
                if flags.once {
                    return Ok(Report::new("", json!({})));
                }
            }
            Err(failure) if failure.exit == smt_base::output::Exit::Unfinished => {
                outage.begin(&failure.message)
            }
            Err(failure) => {
                // The node has pruned older operations. Without `--since`, continue at the first
                // one that it has.
                let first = failure.fields.get("first_ordinal").and_then(Value::as_str);
                let first = first.and_then(|text| text.parse::<u64>().ok()).filter(|first| {
                    flags.since.is_none() && query.from.is_some_and(|from| from.0 < *first)
                });
                let Some(first) = first else { return Err(failure) };
                say(&format!("note: this node has no operations from before ordinal {first}"));
                query.from = Some(Decimal(first));
            }
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

fn entry(session: &Session, object: &FoundObject, touched: &Touched) -> String {
    let place = DecodedKey::of(&touched.key.0, &object.description, session.hrp);
    let value = |bytes: &Option<HexBytes>| {
        bytes.as_ref().map_or("nothing".to_owned(), |bytes| place.show(&bytes.0, session.hrp))
    };
    let (before, after) = (value(&touched.before), value(&touched.after));
    if before == after {
        format!("  read     {} = {before}", place.name)
    } else {
        format!("  changed  {}: {before} -> {after}", place.name)
    }
}

pub(super) fn replay(session: &Session, flags: &Replay) -> Result<Report, Failure> {
    let object = session.find(&flags.object)?;
    let query = ReplayQuery {
        object: AddressText(session.format_address(&object.address)),
        ordinal: Decimal(flags.ordinal),
    };
    let found = session.remote.call::<methods::ReplayOperation>(&query)?;
    let first = operation(session, &object, &found.operation, str::to_owned);
    let touched = found.touched.iter().map(|touched| one_line(&entry(session, &object, touched)));
    let lines: Vec<String> = [first]
        .into_iter()
        .chain(touched)
        .chain([format!("  fuel     {}", found.fuel.0)])
        .collect();
    Ok(Report::new(lines.join("\n"), json!(found)))
}

/// Prints the entries of an object's state page by page, so that a large state is never held in
/// memory.
pub(super) fn state(session: &Session, flags: &State, as_json: bool) -> Result<Report, Failure> {
    let FoundObject { address, description, .. } = session.find(&flags.object)?;
    let find = |name: &String| {
        let field = description.state.iter().find(|field| field.name == *name);
        field.ok_or_else(|| usage(format!("the object has no field `{name}`")))
    };
    let field = flags.field.as_ref().map(find).transpose()?;
    // Each page starts after the key `last`. A field's keys begin with its name, so starting after
    // the bare name skips straight to that field.
    let mut last = flags.field.clone().map(String::into_bytes);
    loop {
        let query = ObjectStateQuery::page(
            AddressText(session.format_address(&address)),
            last.clone().map(HexBytes),
        );
        let mut entries = session.remote.call::<methods::GetObjectState>(&query)?.entries;
        entries.retain(|entry| {
            Some(&entry.key.0) > last.as_ref()
                && field.is_none_or(|field| within(field, &entry.key.0).is_some())
        });
        if entries.is_empty() {
            return Ok(Report::new("", json!({})));
        }
        for entry in entries {
            let place = DecodedKey::of(&entry.key.0, &description, session.hrp);
            let text = format!("{} = {}", place.name, place.show(&entry.value.0, session.hrp));
            print(&if as_json {
                json!({ "key": entry.key, "value": entry.value, "text": text }).to_string()
            } else {
                one_line(&text)
            })?;
            last = Some(entry.key.0);
        }
    }
}
