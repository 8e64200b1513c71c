//! Presents tokens and inscriptions, which [`Asset::of`] recognises by their descriptions. None of
//! the node's answers is verified.

use super::session::{FoundObject, Session, method, usage};
use serde::Deserialize;
use serde_json::{Value, json};
use smt_base::output::{Exit, Failure, Report, one_line};
use smt_ledger::objects::{Asset, Method, NO_ARGUMENTS};
use smt_types::Address;
use smt_wallet::remote::Remote;
use std::path::Path;

/// The most pages of inscriptions that are listed for one collection.
const PAGES_MAX: usize = 100;

/// The answer of an asset's getter `metadata`.
#[derive(Deserialize)]
struct Metadata {
    name: String,
    symbol: String,
    decimals: u8,
}

impl Metadata {
    fn of(session: &Session, object: &FoundObject) -> Option<Metadata> {
        serde_json::from_value(read(session, object, "metadata")?).ok()
    }

    /// Formats a number of the token's smallest units, as in `1.5 GLD`.
    fn amount(&self, units: &Value) -> Option<String> {
        let decimals = usize::from(self.decimals);
        let digits = format!("{:0>1$}", units.as_str()?, decimals.saturating_add(1));
        let (whole, fraction) = digits.split_at_checked(digits.len().saturating_sub(decimals))?;
        let number = format!("{whole}.{}", fraction.trim_end_matches('0'));
        // A symbol such as `000 GLD` would pass for a part of the number.
        let is_word = self.symbol.bytes().all(|byte| byte.is_ascii_alphabetic());
        let symbol = if is_word { &self.symbol } else { "tokens" };
        Some(format!("{} {symbol}", number.trim_end_matches('.')))
    }
}

fn read(session: &Session, object: &FoundObject, getter: &str) -> Option<Value> {
    let method = object.description.methods.iter().find(|method| method.name == getter)?;
    session.call_getter(object, method, NO_ARGUMENTS.to_vec(), false).ok()
}

pub(crate) fn line(session: &Session, object: &FoundObject) -> Option<(&'static str, String)> {
    let (asset, metadata) = (Asset::of(&object.description)?, Metadata::of(session, object)?);
    let name = one_line(&metadata.name);
    let text = match asset {
        Asset::Token => {
            let supply = metadata.amount(&read(session, object, "supply")?)?;
            format!("a token with a supply of {supply}, named {name}")
        }
        Asset::Inscriptions => format!("inscriptions, named {name}"),
    };
    Some(("asset", text))
}

/// If `answer` of `getter` is an amount of a token that has decimals, returns it in whole tokens.
pub fn amount(
    session: &Session,
    object: &FoundObject,
    getter: &str,
    answer: &Value,
) -> Option<String> {
    let is_token = Asset::of(&object.description) == Some(Asset::Token);
    (is_token && ["balance", "supply"].contains(&getter)).then_some(())?;
    Metadata::of(session, object).filter(|metadata| metadata.decimals > 0)?.amount(answer)
}

/// Returns a sentence about what a call gives away, if it transfers an asset. `named` has the
/// arguments by name.
pub fn gift(
    session: &Session,
    object: &FoundObject,
    method: &Method,
    named: &Value,
) -> Option<String> {
    let asset = Asset::of(&object.description).filter(|_| Asset::TRANSFERS.contains(&method.id))?;
    let [to, count] = [0, 1].map(|at| named.get(&method.arguments.get(at)?.name));
    let what = match asset {
        Asset::Token => Metadata::of(session, object)?.amount(count?)?,
        Asset::Inscriptions => format!("inscription {}", count?.as_str()?),
    };
    Some(format!("It gives {what} to {}.", to?.as_str()?))
}

/// Fetches what `holder` has of an asset. Fails with `no_asset` if the object is not an asset.
pub fn holding(
    wallet_dir: &Path,
    remote: &Remote,
    asset: &Address,
    holder: &Address,
) -> Result<Report, Failure> {
    let session = Session::open(remote.clone(), Some(wallet_dir))?;
    let [address, holder] = [asset, holder].map(|address| session.format_address(address));
    let object = session.find(&address)?;
    let no_asset = || {
        let text = "the object is neither a token nor a collection of inscriptions";
        Failure::text(Exit::Failed, "no_asset", text)
    };
    let kind = Asset::of(&object.description).ok_or_else(no_asset)?;
    let metadata = Metadata::of(&session, &object).ok_or_else(no_asset)?;
    let ask = |getter: &str, given: &[String]| {
        let getter = method(&object.description, getter)?;
        session.call_getter(
            &object,
            getter,
            session.arguments(getter, given).map_err(usage)?,
            false,
        )
    };
    let (text, field, held) = match kind {
        Asset::Token => {
            let balance = ask("balance", &[holder])?;
            (metadata.amount(&balance).ok_or_else(no_asset)?, "balance", balance)
        }
        Asset::Inscriptions => {
            let numbers = all_rows(|range| ask("held_by", &[holder.clone(), range.to_string()]))?;
            let list = numbers.iter().filter_map(Value::as_str).collect::<Vec<_>>().join(", ");
            let text =
                if list.is_empty() { "nothing".into() } else { format!("inscription {list}") };
            (text, "inscriptions", numbers.into())
        }
    };
    let name = metadata.name;
    Ok(Report::new(
        format!("{text} of {name:?}"),
        json!({ "asset": address, "name": name, field: held }),
    ))
}

/// Collects the rows of a getter that returns pages. `page` calls it with a range.
fn all_rows(page: impl Fn(Value) -> Result<Value, Failure>) -> Result<Vec<Value>, Failure> {
    let (mut rows, mut after) = (Vec::new(), Value::Null);
    for _ in 0..PAGES_MAX {
        let page = page(json!({ "after": after, "until": null, "limit": 100 }))?;
        rows.extend(page.get("items").and_then(Value::as_array).into_iter().flatten().cloned());
        after = page.get("next").cloned().unwrap_or_default();
        if after.is_null() {
            return Ok(rows);
        }
    }
    Err(Failure::text(Exit::Failed, "too_many", "there are too many to list; call `held_by`"))
}
