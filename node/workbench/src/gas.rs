//! Reports the gas of objects and keys, and implements `object rates`.
//!
//! An object pays for its callers' gas up to its [`Rates`].
//!
//! Part of an object's balance (`kept`) is a reserve that [guests](smt_types::gas::Role) cannot
//! spend. A call is accepted only while at least `CALL_GAS` is available to it.
//!
//! An object that another object has created can share its creator's balance and rates.
//! `GasInfo::sponsor` is then the creator's address.

use super::operate::Signing;
use super::purchase::{buy_missing_gas, gas_for};
use super::registry::{bytes, call, check_owner};
use super::session::{FoundObject, Session, usage};
use serde_json::{Value, json};
use smt_api::error::ErrorKind;
use smt_api::methods;
use smt_api::schema::{GasInfo, OperationsQuery};
use smt_api::wire::Decimal;
use smt_base::output::{Failure, Report, lines, one_line, say};
use smt_ledger::objects::RegistryMethod;
use smt_types::gas::{CALL_GAS, FEE_GAS, Rates};
use smt_types::{Address, Amount};
use std::collections::BTreeMap;

/// The gas of a new object, unless the user names an amount. It costs as much as the fees of 2,000
/// payments, which is a tenth of what a faucet pays by default.
const FIRST_GAS: u64 = 2_000 * FEE_GAS;

/// The assumed gas of a call, as long as an object has no recent calls. It is about the cost of
/// posting to the example chat from the command line.
const SIMPLE_CALL_GAS: u64 = 190_000;

/// The remark that follows an estimated number of calls, because the estimate considers only gas.
const CAVEAT: &str = "storage may run out first";

type Lines = Vec<(&'static str, String)>;

/// Returns how much gas a new object gets for `amount` of money, or the default gas if no amount is
/// given. On a network without prices, it gets none.
pub fn initial_gas(session: &Session, amount: Option<Amount>) -> Result<u64, Failure> {
    match session.prices().map(|_| amount) {
        None | Some(Some(Amount::ZERO)) => Ok(0),
        Some(None) => Ok(FIRST_GAS),
        // The 0 is the object's balance of gas so far.
        Some(Some(amount)) => gas_for(session, amount, 0),
    }
}

/// Formats an amount of gas, with its price if the network has prices.
pub fn priced(session: &Session, gas: u64) -> String {
    let price =
        session.price_of_gas(gas).map(|price| format!(", worth {price}")).unwrap_or_default();
    format!("{gas} gas{price}")
}

/// Formats lines of text behind a column of labels.
pub fn labelled(all: impl IntoIterator<Item = (&'static str, String)>) -> String {
    lines(all.into_iter().map(|(label, text)| format!("{label:8} {text}")))
}

/// Returns the first two lines of `describe`, which give an object's gas and how many calls that
/// pays for, together with the full JSON. Both are empty if the network has no prices or the node
/// does not answer.
pub fn summary(session: &Session, object: &Address) -> (Lines, Value) {
    let known = session.prices().and_then(|_| session.find(&session.format_address(object)).ok());
    let (mut lines, json) =
        known.and_then(|known| describe(session, object, Some(&known)).ok()).unwrap_or_default();
    lines.truncate(2);
    (lines, json)
}

/// Describes the gas of `holder` for `object show`, as lines of text and as JSON. The network must
/// have prices. `object` is `None` if the holder is a key.
pub(crate) fn describe(
    session: &Session,
    holder: &Address,
    object: Option<&FoundObject>,
) -> Result<(Lines, Value), Failure> {
    let info = session.gas(holder)?;
    let mut lines = vec![("funds", priced(session, info.balance.0))];
    let Some(object) = object else { return Ok((lines, json!(info))) };
    let costs = recent_costs(session, object);
    let each =
        average(&costs.values().flatten().copied().collect::<Vec<_>>()).unwrap_or(SIMPLE_CALL_GAS);
    let [members, guests] = calls_left(&info, each);
    if *holder == session.registry_for(holder) {
        // The registry's callers pay for themselves, so its balance and rates are irrelevant.
        lines.clear();
    } else {
        lines.extend([
            (
                "calls",
                format!(
                    "gas for about {members} by members, or {guests} by guests, at {each} gas \
                     each; {CAVEAT}"
                ),
            ),
            ("rates", rates_text(Rates { member: info.member_rate.0, guests: info.guests_rate.0 })),
        ]);
        if let kept @ 1.. = info.kept.0.min(info.balance.0) {
            lines.push(("kept", format!("{kept} gas for members, which guests cannot spend")));
        }
    }
    if info.sponsor != info.address {
        lines.push(("sponsor", format!("{}, whose gas and rates these are", info.sponsor.0)));
    }
    if info.waits_for_gas {
        let causes = waiting_causes(&info, &refill_advice(session, &info));
        lines.extend(causes.into_iter().map(|cause| ("waiting", cause)));
    }
    let mut methods = BTreeMap::new();
    for (method, all) in costs {
        let (name, gas) = (object.method_name(method), average(&all).unwrap_or(0));
        lines.push((
            "cost",
            format!("`{name}`: {} (the average of the last {})", priced(session, gas), all.len()),
        ));
        methods.insert(name, Decimal(gas));
    }
    let mut json = json!(info);
    if let Some(fields) = json.as_object_mut() {
        fields.insert(
            "calls".into(),
            json!({ "members": Decimal(members), "guests": Decimal(guests) }),
        );
        fields.insert("methods".into(), json!(methods));
    }
    Ok((lines, json))
}

/// Returns the gas of each successful call among an object's newest operations, by method id. The
/// result is empty if the request fails, as it does for anybody but the owner on a closed network.
fn recent_costs(session: &Session, object: &FoundObject) -> BTreeMap<u32, Vec<u64>> {
    // Page backwards from the end of the log.
    let before = Some(Decimal(u64::MAX));
    let query = OperationsQuery {
        object: session.format_address(&object.address).into(),
        from: None,
        before,
        limit: None,
    };
    let records = session.remote.call::<methods::GetOperations>(&query).map(|page| page.operations);
    let mut costs: BTreeMap<u32, Vec<u64>> = BTreeMap::new();
    for record in records.unwrap_or_default() {
        // Skip method 0. It marks the arrival of a reply from another object for which no method
        // ran.
        if let Some(gas) = record.gas.filter(|_| record.method != 0 && record.error.is_none()) {
            costs.entry(record.method).or_default().push(gas.0);
        }
    }
    costs
}

fn average(all: &[u64]) -> Option<u64> {
    all.iter().copied().fold(0, u64::saturating_add).checked_div(all.len() as u64)
}

/// Estimates how many more calls of `each` gas the object can pay for, as `[members, guests]`. The
/// numbers are rounded down to two significant digits.
fn calls_left(info: &GasInfo, each: u64) -> [u64; 2] {
    [(info.member_rate.0, 0), (info.guests_rate.0, info.kept.0)].map(|(rate, kept)| {
        // The last call can start when exactly `CALL_GAS` is left, so it is added to the count.
        let spare = info.balance.0.saturating_sub(kept).checked_sub(CALL_GAS).filter(|_| rate > 0);
        let count = spare
            .and_then(|spare| spare.checked_div(each))
            .map_or(0, |count| count.saturating_add(1));
        let step = 10u64.saturating_pow(count.checked_ilog10().unwrap_or(0).saturating_sub(1));
        count.saturating_sub(count.checked_rem(step).unwrap_or(0))
    })
}

/// Returns each possible reason why scheduled calls wait, with its remedy. There can be several,
/// because the node does not report who has caused the calls. `refill` is the advice to buy gas.
fn waiting_causes(info: &GasInfo, refill: &str) -> Vec<String> {
    let rates =
        [(info.member_rate.0, "members", "member"), (info.guests_rate.0, "guests", "guests")];
    let mut causes = Vec::new();
    for (_, callers, flag) in rates.into_iter().filter(|(rate, ..)| *rate == 0) {
        causes.push(format!(
            "calls that {callers} have scheduled wait while their rate is 0. The owner can raise \
             it: smt-node object rates {} --{flag} GAS",
            one_line(&info.sponsor.0)
        ));
    }
    if causes.is_empty() || info.balance.0.saturating_sub(info.kept.0) < CALL_GAS {
        causes.push(format!("scheduled calls wait for gas. {refill}"));
    }
    causes
}

fn refill_advice(session: &Session, info: &GasInfo) -> String {
    let price =
        session.price_of_gas(FIRST_GAS).map_or("MONEY".to_owned(), |price| price.to_string());
    format!(
        "Anybody can refill it: smt-node object fund {} --gas-money {price}",
        one_line(&info.sponsor.0)
    )
}

/// Returns a warning if the object might not pay for the signer's call. A simulation does not check
/// this, and nodes do not reveal who is a member.
pub fn warning(
    session: &Session,
    signer: &Signing,
    object: &FoundObject,
) -> Result<Option<String>, Failure> {
    let info = session.gas(&object.address)?;
    if info.balance.0 < CALL_GAS {
        return Ok(Some(format!(
            "the object has too little gas, so the call needs --own-gas. {}",
            refill_advice(session, &info)
        )));
    }
    let key = session.format_address(&signer.key.public().address());
    // The owner of an unsealed object is no guest, and may spend the reserve.
    let is_owner = !object.info.sealed && object.info.owner == Some(key.into());
    let text =
        "the object has no gas for guests, so the call needs --own-gas unless your key is a member";
    Ok((!is_owner && calls_left(&info, 1)[1] == 0).then(|| text.to_owned()))
}

/// If a call has failed because the object did not pay for it, replaces the node's general advice
/// with commands for this object.
pub fn advise(session: &Session, object: &Address, mut failure: Failure) -> Failure {
    let is_unpaid =
        [ErrorKind::NoGas, ErrorKind::RateUsedUp].iter().any(|kind| failure.kind == kind.word());
    // `refused` marks an error from the program itself, which is free to use the same error kinds.
    let is_unpaid = is_unpaid && failure.fields.get("refused") != Some(&json!(true));
    let Some(Ok(info)) = is_unpaid.then(|| session.gas(object)) else { return failure };
    let remedy = match failure.fields.get("retry_after_ms").and_then(Value::as_u64) {
        Some(wait_ms) => format!(
            "Repeat the command in {} s, or give it a longer --timeout.",
            wait_ms.div_ceil(1_000)
        ),
        // The node recommends `object fund` if the balance is too low, as opposed to the rate.
        None if failure.message.contains("object fund") => refill_advice(session, &info),
        None => format!(
            "Its owner can raise the rate with `smt-node object rates {}`.",
            one_line(&info.sponsor.0)
        ),
    };
    let cause = failure.message.split(". ").next().unwrap_or_default();
    failure.message = format!("{cause}.\n{remedy}\nTo pay yourself, add --own-gas.");
    // This field has the node's original text, which JSON output would print instead of ours.
    failure.fields.remove("message");
    failure
}

fn rates_text(Rates { member, guests }: Rates) -> String {
    format!("{member} gas a second for each member, and {guests} for all guests together")
}

/// Sets the rates of the object `name`. A rate of `None` stays as it is.
pub fn change_rates(
    session: &Session,
    signer: &Signing,
    name: &str,
    (member, guests): (Option<u64>, Option<u64>),
    yes: bool,
) -> Result<Report, Failure> {
    session.need_prices()?;
    let object = session.find(name)?;
    if object.info.program.is_none() {
        return Err(usage("a built-in object has fixed rates"));
    }
    check_owner(session, signer, &object)?;
    let old = session.gas(&object.address)?;
    let rates = Rates {
        member: member.unwrap_or(old.member_rate.0),
        guests: guests.unwrap_or(old.guests_rate.0),
    };
    let text = rates_text(rates);
    let question =
        format!("The object is sealed, so its rates can never be lowered. Let it spend {text}?");
    buy_missing_gas(session, signer, (object.info.sealed.then_some(question.as_str()), yes))?;
    set_rates(session, signer, &object.address, rates)?;
    let json =
        json!({ "member_rate": Decimal(rates.member), "guests_rate": Decimal(rates.guests) });
    Ok(Report::new(format!("the object spends at most {text}"), json))
}

/// Sets the rates at which an object pays for its callers. Does nothing on a network without
/// prices.
pub(crate) fn set_rates(
    session: &Session,
    signer: &Signing,
    object: &Address,
    rates: Rates,
) -> Result<(), Failure> {
    if session.prices().is_some() {
        call(
            session,
            signer,
            RegistryMethod::SetRates,
            &(bytes(&object.0), rates.member, rates.guests),
        )?;
    }
    Ok(())
}

/// Returns whether releasing the gas of a key or an object would pay back more than the release
/// costs in fees. Gas that an object shares with its creator does not count.
pub(crate) fn is_worth_releasing(session: &Session, holder: &Address) -> Result<bool, Failure> {
    let is_worth = |info: GasInfo| info.sponsor == info.address && info.balance.0 > 2 * FEE_GAS;
    session.prices().map_or(Ok(false), |_| session.gas(holder).map(is_worth))
}

/// Warns if an object currently spends its creator's gas. This is called before the object is
/// sealed or given to a new owner, because it needs gas of its own afterwards.
pub(crate) fn warn_if_shared(session: &Session, object: &Address) -> Result<(), Failure> {
    let GasInfo { address, sponsor, .. } = session.gas(object)?;
    if sponsor != address {
        say(&format!(
            "The object uses the gas of {sponsor}. Afterwards it needs its own: `object fund \
             {address} --gas-money MONEY`."
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waiting_calls_get_the_remedy_for_their_cause() {
        for (balance, member, guests, expected) in [
            (FIRST_GAS, 1, 0, [false, false, true]),
            (FIRST_GAS, 0, 1, [false, true, false]),
            (0, 1, 1, [true, false, false]),
            (0, 1, 0, [true, false, true]),
        ] {
            let info = GasInfo {
                address: "child".to_owned().into(),
                sponsor: "parent".to_owned().into(),
                balance: Decimal(balance),
                kept: Decimal(0),
                member_rate: Decimal(member),
                guests_rate: Decimal(guests),
                guests_allowance: Decimal(0),
                waits_for_gas: true,
            };
            let text = waiting_causes(&info, "refill").join("\n");
            let remedies = ["refill", "rates parent --member", "rates parent --guests"];
            assert_eq!(remedies.map(|remedy| text.contains(remedy)), expected, "{text}");
        }
    }
}
