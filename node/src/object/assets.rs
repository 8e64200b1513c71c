//! Presents tokens and inscriptions, which [`Asset::of`] recognises by their descriptions. All that
//! is shown here is the node's word.

use super::session::{FoundObject, Session};
use serde::Deserialize;
use serde_json::Value;
use smt_base::output::one_line;
use smt_ledger::objects::{Asset, NO_ARGUMENTS};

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

/// Returns the line of `object show` that describes an asset.
pub(super) fn line(session: &Session, object: &FoundObject) -> Option<(&'static str, String)> {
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
pub(super) fn amount(
    session: &Session,
    object: &FoundObject,
    getter: &str,
    answer: &Value,
) -> Option<String> {
    let is_token = Asset::of(&object.description) == Some(Asset::Token);
    (is_token && ["balance", "supply"].contains(&getter)).then_some(())?;
    Metadata::of(session, object).filter(|metadata| metadata.decimals > 0)?.amount(answer)
}
