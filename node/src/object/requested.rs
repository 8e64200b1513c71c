//! Makes the call in a [`WalletRequest`], for `wallet send`. The request has only a method's id and
//! bytes, so the user is shown what they mean according to the object's verified description.

use super::call;
use super::cli::{Call, Signer};
use crate::wallet::choice::Choice;
use crate::wallet::cli::{Payer, Send};
use serde_json::{Value, json};
use smt_api::values;
use smt_base::output::{Failure, Report, confirm, one_line, say};
use smt_ledger::objects::{Method, MethodKind, Type};
use smt_types::Amount;
use smt_types::gas::CALL_GAS;
use smt_wallet::defaults::only_key;
use smt_wallet::remote::Remote;
use smt_wallet::request::{WalletRequest, bad};
use smt_workbench::assets;
use smt_workbench::operate::{CALL_TIMEOUT, Signing};
use smt_workbench::session::{FoundObject, Session};

pub(super) fn call(
    choice: &Choice,
    remote: &Remote,
    request: &WalletRequest,
    Send { payer: Payer { mut from, key_file, passphrase }, once, until, yes, .. }: Send,
) -> Result<Report, Failure> {
    let session = Session::open(remote.clone(), choice.wallet_dir.as_deref())?;
    let (payee, (method, arguments)) =
        request.payee.zip(request.call.clone()).ok_or_else(|| bad("it has no call"))?;
    let (object, _) = session.verified(&session.format_address(&payee), CALL_TIMEOUT)?;
    let is_offered = |method: &&Method| method.is_listed() && method.kind == MethodKind::Mutator;
    let method = object.description.method(method).filter(is_offered);
    let method = method.ok_or_else(|| bad("the object has no such mutator"))?;
    if request.amount > Amount::ZERO && !method.payable {
        return Err(bad("the method takes no money"));
    }
    let named = named_arguments(&session, method, &arguments)?;
    describe(&session, request, (&object, method, &named))?;
    confirm("Make this call?", yes)?;

    // Name the wallet's key explicitly. On a development network, `object call` would otherwise
    // sign with the [key for objects](smt_workbench::signer).
    if from.is_none() && key_file.is_none() {
        from = Some(only_key(&choice.dir()?)?.name);
    }
    let flags = Call {
        pay: Some(request.amount),
        once,
        own_gas: request.own_gas && session.prices().is_some(),
        yes,
        timeout: until.timeout.unwrap_or(30),
        signer: Signer { from, key_file, passphrase },
        ..Call::default()
    };
    let key = || Signing::of(choice.dir()?, &session, &flags.signer.chosen());
    call::make(&session, &flags, (&object, method, arguments), key)
}

/// Decodes the arguments to a JSON object. Fails unless they have the declared types.
fn named_arguments(session: &Session, method: &Method, bytes: &[u8]) -> Result<Value, Failure> {
    let of = Type::Record { record: String::new(), fields: method.arguments.clone() };
    Some(values::read(&of, bytes, session.hrp))
        .filter(|named| *named != json!({ "hex": hex::encode(bytes) }))
        .ok_or_else(|| bad("the arguments do not fit the method"))
}

fn describe(
    session: &Session,
    request: &WalletRequest,
    (object, method, named): (&FoundObject, &Method, &Value),
) -> Result<(), Failure> {
    say(&format!("The request calls the object {}:", session.format_address(&object.address)));
    say(&one_line(&format!("  {} {named}", method.name)));
    assets::gift(session, object, method, named).into_iter().for_each(|line| say(&one_line(&line)));
    if request.amount > Amount::ZERO {
        let fee = session.pinned()?.fee();
        say(&format!("It pays {} to the object, and a fee of {fee}.", request.amount));
    } else if session.prices().is_some() && (request.own_gas || method.caller_pays) {
        say(&format!("It uses your gas, worth at most {}.", session.price_of_gas(CALL_GAS)?));
    }
    Ok(())
}
