//! `object call`: lists an object's methods, or calls one of them.
//!
//! How a method is called depends on its kind and on the flags:
//!
//! - A getter is answered by the node, without a signed operation.
//! - A mutator is signed and submitted as an operation. On a network with prices, the object
//!   normally pays the gas. The caller pays with `--own-gas`, for calls of the
//!   [registry](smt_types::registry), and for methods that are marked `caller_pays`.
//! - With `--pay`, the call is sent as a payment to the object, with the method and the arguments
//!   in the memo.
//! - With `--simulate`, the node only reports what the mutator would answer and cost.

use super::cli::Call;
use crate::wallet::commands::pay;
use serde_json::json;
use smt_api::error::ErrorKind;
use smt_api::schema::TraceQuery;
use smt_api::values::{self, text};
use smt_api::wire::Decimal;
use smt_base::output::{Exit, Failure, Report, lines, say};
use smt_base::text::without_0x;
use smt_client::Simulation;
use smt_ledger::objects::{Case, Method, MethodKind, Named, RegistryMethod, Type};
use smt_types::payment::{MAX_SENT_BYTES, call_memo};
use smt_types::{Amount, Digest};
use smt_wallet::ids::Once;
use smt_wallet::send::{Terms, resumed};
use smt_workbench::operate::{self, Signing};
use smt_workbench::purchase::buy_missing_gas;
use smt_workbench::session::{FoundObject, Session, method, usage};
use smt_workbench::{assets, gas, ownership, preview, storage, trace};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

/// How long a call may take before the command tells the user that it is waiting.
const WAIT_NOTICE_DELAY: Duration = Duration::from_secs(2);

/// Runs `object call`. `key` loads the signing key, and is called only for a mutator.
pub(super) fn run(
    session: &Session,
    flags: &Call,
    key: impl Fn() -> Result<Signing, Failure>,
) -> Result<Report, Failure> {
    let mut object = session.find(&flags.object)?;
    let Some(name) = &flags.method else { return Ok(list_interface(&object)) };
    let timeout = Duration::from_secs(flags.timeout.into());
    // Verify the description before signing. With a forged description, the node could map the name
    // to the id of another method.
    if method(&object.description, name)?.kind != MethodKind::Getter && !flags.simulate {
        (object, _) = session.verified(&flags.object, timeout)?;
    }
    let method = method(&object.description, name)?;
    let arguments = session.arguments(method, &flags.arguments).map_err(usage)?;
    make(session, flags, (&object, method, arguments), key)
}

/// Calls a method whose `arguments` are already encoded. Unless the method only reads, the object's
/// description must be verified.
pub(super) fn make(
    session: &Session,
    flags: &Call,
    (object, method, arguments): (&FoundObject, &Method, Vec<u8>),
    key: impl Fn() -> Result<Signing, Failure>,
) -> Result<Report, Failure> {
    let (name, timeout) = (&method.name, Duration::from_secs(flags.timeout.into()));
    let follow = |report: Report, id, ordinal| {
        let query =
            TraceQuery { object: session.format_address(&object.address).into(), id, ordinal };
        match Instant::now().checked_add(timeout).filter(|_| !flags.no_wait) {
            Some(deadline) => trace::follow(session, &query, deadline, report),
            None => Ok(report),
        }
    };
    if let Some(amount) = flags.pay.filter(|amount| *amount > Amount::ZERO) {
        if !method.payable {
            return Err(usage(format!("{} takes no money: leave out --pay", method.name)));
        }
        let too_long = || {
            usage(format!("the arguments of a call with money have at most {MAX_SENT_BYTES} bytes"))
        };
        let memo = call_memo(method.id, &arguments).ok_or_else(too_long)?.to_vec();
        let terms = Terms { payee: object.address, amount: Some(amount), memo };
        let report = call_paying(session, &key()?, method, (&terms, &flags.once), timeout)?;
        let id = report.json.get("id").and_then(|id| serde_json::from_value(id.clone()).ok());
        return follow(report, id, None);
    }
    if (method.kind == MethodKind::Getter || flags.simulate) && flags.once.id.is_some() {
        return Err(usage("this changes nothing, so leave out --id"));
    }
    if method.kind == MethodKind::Getter && flags.simulate {
        return Err(usage(format!(
            "{} only reads, which costs no gas: leave out --simulate",
            method.name
        )));
    }
    if method.kind == MethodKind::Getter {
        let answer = session.read_with_login(&flags.signer.chosen(), |session| {
            session.call_getter(object, method, arguments.clone(), flags.confirmed)
        })?;
        if let Some(amount) = assets::amount(session, object, &method.name, &answer) {
            say(&format!("That is {amount}. The answer counts the token's smallest units:"));
        }
        return Ok(Report::new(text(&method.returns, &answer), json!({ "answer": answer })));
    }
    let mut signer = key()?;
    let call =
        operate::Call { object: object.address, name, method: method.id, arguments: &arguments };
    let is_registry = object.address == session.registry_for(&object.address);
    let pays_itself = is_registry || flags.own_gas || method.caller_pays;
    let is_sponsored = !pays_itself && session.prices().is_some();
    if flags.own_gas && session.prices().is_none() {
        say("--own-gas has no effect, because calls are free on this network.");
    }
    if flags.simulate {
        // A simulation does not check whether the object would pay, so warn if it might not.
        let warning = if is_sponsored { gas::warning(session, &signer, object)? } else { None };
        return simulate(session, &signer, (method, call), warning);
    }
    let effect =
        if is_registry { confirm_registry_call(session, &signer, method.id, flags)? } else { None };
    if pays_itself {
        // A key has separate gas in each shard, so buy it in the object's. `None` means that there
        // is no question for the user apart from the price.
        buy_missing_gas(&session.at(&object.address), &signer, (None, flags.yes))?;
        signer = signer.with_own_gas();
    }
    signer.announce(&method.name);
    let request = signer.begin(call, &flags.once)?;
    say(&format!("id {}", request.id));
    let done = if is_sponsored {
        // Leaving this block drops `_running`, which cancels the note.
        let (_running, ended) = mpsc::channel::<()>();
        note_delay(flags.timeout, ended);
        let done = signer.attempt(call, &request, timeout);
        done.map_err(|failure| gas::advise(session, &object.address, failure))
    } else {
        signer.attempt(call, &request, timeout)
    };
    let done = match done {
        Ok(done) => done,
        Err(failure) => return Err(operate::failed(request, failure)),
    };
    let answer = values::read(&method.returns, &done.answer, session.hrp);
    let json = json!({ "answer": answer, "id": done.id, "ordinal": done.ordinal.to_string() });
    let human = effect.unwrap_or_else(|| text(&method.returns, &answer));
    follow(request.answered(Report::new(human, json)), None, Some(Decimal(done.ordinal)))
}

/// Returns the start of the terms under which this command would store its [open
/// id](smt_wallet::ids).
pub(super) fn terms_start(flags: &Call) -> String {
    match flags.pay.filter(|amount| *amount > Amount::ZERO) {
        None => operate::Call::start(flags.method.as_deref().unwrap_or_default()),
        amount => Terms::start(amount),
    }
}

/// Prints a note unless `ended` is closed soon. An object spends only a limited amount of gas per
/// second on a caller, and the client library waits silently when that limit is reached.
fn note_delay(timeout: u32, ended: mpsc::Receiver<()>) {
    std::thread::spawn(move || {
        if ended.recv_timeout(WAIT_NOTICE_DELAY) == Err(RecvTimeoutError::Timeout) {
            say(&format!(
                "Waiting up to {timeout} s in all. The object's rate of gas for this caller may \
                 be used up."
            ));
        }
    });
}

/// Reports what a call would answer and cost. The node's answer is not verified.
fn simulate(
    session: &Session,
    signer: &Signing,
    (method, call): (&Method, operate::Call<'_>),
    warning: Option<String>,
) -> Result<Report, Failure> {
    warning.iter().for_each(|text| say(&format!("warning: {text}")));
    let Simulation { answer, fuel, gas, price, .. } = signer.simulate(call)?;
    let answer = answer.map_err(|error| {
        let text = format!("the call would fail: {}", error.message);
        // `foreign` escapes the untrusted text. `refused` marks an error of the program itself.
        Failure::foreign(Exit::Failed, &error.kind, &text)
            .with("refused", error.refused)
            .with("gas", gas.to_string())
    })?;
    let answer = values::read(&method.returns, &answer, session.hrp);
    let human = [("fuel", fuel.to_string()), ("cost", gas::priced(session, gas))];
    let human = format!("answer   {}\n{}", text(&method.returns, &answer), gas::labelled(human));
    let [fuel, gas, price] = [fuel, gas, price].map(|number| number.to_string());
    Ok(Report::new(
        human,
        json!({ "answer": answer, "fuel": fuel, "gas": gas, "price": price, "warning": warning }),
    ))
}

/// Makes a call with `--pay`, as a payment whose memo holds the call. Reports the object's answer.
fn call_paying(
    session: &Session,
    signer: &Signing,
    method: &Method,
    (terms, once): (&Terms, &Once),
    timeout: Duration,
) -> Result<Report, Failure> {
    let network = session.pinned()?;
    let fee = if network.fee() > Amount::ZERO {
        format!(" and a fee of {}", network.fee())
    } else {
        String::new()
    };
    let amount = terms.amount.unwrap_or_default();
    signer.announce(&format!("{} and a payment of {amount}{fee}", method.name));
    let (mut report, answer) = pay(network, &session.remote, &signer.key, (terms, once), timeout)
        .map_err(|mut failure| {
        // Advise only if the payer lacks money. The field `refused` marks an error of the object's
        // program, which may also call its error `insufficient_funds`.
        if failure.kind == ErrorKind::InsufficientFunds.word()
            && !failure.fields.contains_key("refused")
        {
            let key = session.format_address(&signer.key.public().address());
            failure.message.push_str(&format!(
                "\nsend money to {key}, or sign with another key (--from NAME)"
            ));
        }
        failure
    })?;
    let answer = values::read(&method.returns, &answer, session.hrp);
    let is_resumed = report.json.get("resumed") == Some(&json!(true));
    say(resumed(is_resumed, once.id.is_some()).trim_start());
    report.human = text(&method.returns, &answer);
    report.json.as_object_mut().and_then(|fields| fields.insert("answer".into(), answer));
    Ok(report)
}

/// Asks for confirmation before a registry call that cannot be undone, just as `object remove` and
/// the other dedicated commands do. Returns the text to print instead of the call's answer, if any.
fn confirm_registry_call(
    session: &Session,
    signer: &Signing,
    method: u32,
    flags: &Call,
) -> Result<Option<String>, Failure> {
    match flags.arguments.as_slice() {
        [object] if method == RegistryMethod::Seal as u32 => {
            storage::confirm_seal(session, signer, object, flags.yes).map(Some)
        }
        [object, owner] if method == RegistryMethod::HandOver as u32 => {
            let confirmed = ownership::confirm_hand_over(
                session,
                signer,
                object,
                &session.address(owner)?,
                flags.yes,
            );
            confirmed.map(|(_, effect)| Some(effect))
        }
        [object] if method == RegistryMethod::Remove as u32 => {
            // Print what would be deleted. `buy_missing_gas` asks the question even if it buys
            // nothing.
            let question = preview::removal(session, &session.parse(object)?)?;
            buy_missing_gas(session, signer, (Some(&question), flags.yes)).map(|()| None)
        }
        [object, program] if method == RegistryMethod::Upgrade as u32 => {
            let program = Digest::from_hex(&without_0x(program).to_ascii_lowercase());
            let program = program.ok_or_else(|| usage("a program is named by 64 hex digits"))?;
            let object = session.parse(object)?;
            preview::confirm_upgrade(
                session,
                &object,
                &session.module(program, &object)?,
                flags.yes,
            )
            .map(|_| None)
        }
        _ => Ok(None),
    }
}

/// Appends the definition of each struct and enum within the type `of`, unless `lines` already has
/// it.
fn define(of: &Type, lines: &mut Vec<String>) {
    let case = |case: &Case| match case {
        _ if case.is_unit() => case.name.clone(),
        _ if case.is_tuple() => {
            let parts: Vec<_> = case.fields.iter().map(|field| field.of.to_string()).collect();
            format!("{}({})", case.name, parts.join(", "))
        }
        _ => format!("{} {{{}}}", case.name, listed(&case.fields)),
    };
    let body = match of {
        Type::Record { fields, .. } => Some(format!("{{{}}}", listed(fields))),
        Type::Choice { cases, .. } => Some(cases.iter().map(case).collect::<Vec<_>>().join(" | ")),
        _ => None,
    };
    let line =
        body.map(|body| format!("  type    {of} = {body}")).filter(|line| !lines.contains(line));
    lines.extend(line);
    for part in of.parts() {
        define(part, lines);
    }
}

fn listed(all: &[Named]) -> String {
    all.iter().map(|Named { name, of }| format!("{name}: {of}")).collect::<Vec<_>>().join(", ")
}

fn list_interface(object: &FoundObject) -> Report {
    let description = &object.description;
    let method = |method: &Method| {
        let kind = match method.kind {
            MethodKind::Getter => "reads  ",
            MethodKind::Mutator if method.payable => "payable",
            MethodKind::Mutator | MethodKind::Reply => "changes",
            MethodKind::Init => "creates",
            // The ledger calls this method for each plain payment to the object.
            MethodKind::Receiver => {
                return format!(
                    "  takes payments, and has {}  {}",
                    object.info.balance.0, method.text
                );
            }
        };
        let returns = &method.returns;
        format!(
            "  {kind} {}({}) -> {returns}  {}",
            method.name,
            listed(&method.arguments),
            method.text
        )
    };
    let methods = description
        .methods
        .iter()
        .filter(|method| method.is_listed() || method.kind == MethodKind::Receiver)
        .map(method);
    let events = description
        .events
        .iter()
        .map(|event| format!("  emits   {}: {}  {}", event.name, event.of, event.text));
    let mut types = Vec::new();
    let offered = description.methods.iter().filter(|method| method.is_listed());
    let used = offered
        .flat_map(|method| method.arguments.iter().map(|named| &named.of).chain([&method.returns]));
    used.chain(description.events.iter().map(|event| &event.of))
        .for_each(|of| define(of, &mut types));
    let all = [format!("{}  {}", description.name, description.text)]
        .into_iter()
        .chain(methods)
        .chain(events);
    Report::new(lines(all.chain(types).map(|line| line.trim_end().to_owned())), json!(object.info))
}
