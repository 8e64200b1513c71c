//! Parses wallet requests, as `docs/reference/wallet-requests.md` specifies them. The web wallet
//! has the same rules in `sdk/typescript/src/wallet-request.ts`, and
//! `sdk/cases/wallet-requests.json` keeps the two equal.

use crate::network::Network;
use smt_base::output::{Exit, Failure};
use smt_ledger::objects::{NO_ARGUMENTS, registry_of};
use smt_types::address::Hrp;
use smt_types::hash::{self, Domain};
use smt_types::operation::MAX_ARGUMENT_BYTES;
use smt_types::payment::{MAX_MEMO_BYTES, MAX_SENT_BYTES};
use smt_types::{Address, Amount, Digest, RequestId};
use std::collections::BTreeMap;

/// How far an id may be dated ahead, in microseconds. This allows for the sender's clock.
const AHEAD_US_MAX: u64 = 60_000_000;

const FIELDS: [&str; 8] =
    ["network", "amount", "memo", "method", "arguments", "gas", "asset", "id"];

/// What a page, a link or a QR code asks a user's wallet to do. Its sender is not trusted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WalletRequest {
    /// The genesis hash of the network.
    pub network: Digest,
    /// The account or object. It is absent if the request only proposes an asset.
    pub payee: Option<Address>,
    /// The money. With 0 and no call, the user chooses the amount.
    pub amount: Amount,
    /// The text for the payee, which is empty for a call.
    pub memo: String,
    /// The id of a method of the payee, and its arguments in CBOR.
    pub call: Option<(u32, Vec<u8>)>,
    /// Whether the user's own gas is to pay for a call without money.
    pub own_gas: bool,
    /// An object that the sender proposes for the user's [list](crate::assets).
    pub asset: Option<Address>,
    /// The sender's id, which is never signed itself.
    id: Option<RequestId>,
    prefixes: Vec<Hrp>,
}

impl WalletRequest {
    /// Parses a request, or a link that has one after its `#`.
    ///
    /// # Errors
    /// `bad_request`. The message never quotes the text, which might be a secret.
    pub fn parse(text: &str) -> Result<WalletRequest, Failure> {
        // Refuse control characters. A browser drops tabs and line feeds from a link, so two
        // wallets could read different memos from one request, and both pay.
        let text = text.trim_ascii();
        need(text.bytes().all(|byte| byte >= b' '), "it has a control character")?;
        let body =
            text.strip_prefix("smt:").or_else(|| text.split_once('#')?.1.strip_prefix("smt:"));
        let (payee, query) = body
            .and_then(|body| body.split_once('?'))
            .ok_or_else(|| bad("it does not have the form smt:ADDRESS?network=…"))?;
        let mut fields = BTreeMap::new();
        for (name, value) in form_urlencoded::parse(query.as_bytes()) {
            let is_new = FIELDS.contains(&&*name) && fields.insert(name, value).is_none();
            need(is_new, "a field is unknown or repeated")?;
        }
        let field = |name: &str| fields.get(name).map(|value| &**value);
        let payee = read(Some(payee).filter(|text| !text.is_empty()), "payee", address)?;
        let asset = read(field("asset"), "asset", address)?;
        let method =
            read(field("method"), "method", |text| Amount::parse(text)?.0.try_into().ok())?;
        let arguments = read(field("arguments"), "arguments", |text| hex::decode(text).ok())?;
        need(method.is_some() || arguments.is_none(), "it has arguments, but no method")?;
        let hash = |text: &str| hex::FromHex::from_hex(text).ok().map(Digest);
        let request = WalletRequest {
            network: read(field("network"), "network", hash)?
                .ok_or_else(|| bad("it names no network"))?,
            payee: payee.map(|(_, address)| address),
            amount: read(field("amount"), "amount", Amount::parse)?.unwrap_or_default(),
            memo: field("memo").unwrap_or_default().to_owned(),
            call: method.map(|method| (method, arguments.unwrap_or(NO_ARGUMENTS.to_vec()))),
            own_gas: read(field("gas"), "gas", |text| (text == "own").then_some(()))?.is_some(),
            asset: asset.map(|(_, address)| address),
            id: read(field("id"), "id", |text| text.parse().ok())?,
            prefixes: payee.iter().chain(&asset).map(|(hrp, _)| *hrp).collect(),
        };
        request.check_shape().map(|()| request)
    }

    fn check_shape(&self) -> Result<(), Failure> {
        let has_terms = self.amount > Amount::ZERO || self.call.is_some();
        need(self.payee.is_some() || (self.asset.is_some() && !has_terms), "it names no payee")?;
        need(has_terms || self.id.is_none(), "it has an id, but neither amount nor method")?;
        need(self.asset.is_none_or(|asset| asset.is_object()), "its asset is no object")?;
        need(self.memo.len() <= MAX_MEMO_BYTES, "its memo is too long")?;
        let Some((_, arguments)) = &self.call else { return Ok(()) };
        need(self.payee.is_some_and(|payee| payee.is_object()), "only an object has methods")?;
        need(self.memo.is_empty(), "it has both a memo and a method")?;
        let max = if self.amount > Amount::ZERO { MAX_SENT_BYTES } else { MAX_ARGUMENT_BYTES };
        need(arguments.len() <= max, "its arguments are too long")
    }

    /// Checks that a wallet of `network` may show this request at the time `now_us`.
    ///
    /// # Errors
    /// `wrong_network`, or `bad_request`.
    pub fn check(&self, network: &Network, now_us: u64) -> Result<(), Failure> {
        let has_own_prefix = self.prefixes.iter().all(|hrp| *hrp == network.hrp());
        if !has_own_prefix || network.lineage().all(|hash| hash != self.network) {
            let text = format!(
                "the request is for another network, with genesis {}. --network chooses one",
                self.network
            );
            return Err(Failure::text(Exit::Failed, "wrong_network", text).with("final", true));
        }
        // Refuse an id from the future. A call with it could be held back, and run long after the
        // user has forgotten it.
        let latest_us = now_us.saturating_add(AHEAD_US_MAX);
        need(self.id.is_none_or(|id| id.time_us() <= latest_us), "its id is dated in the future")?;
        // A call of the registry can give away objects, storage and gas, which a one-line prompt
        // cannot explain.
        let is_registry =
            |payee: Address| payee == registry_of(payee.shard(network.genesis().level));
        need(!self.payee.is_some_and(is_registry), "its payee is a registry")
    }

    /// Returns the id that the wallet signs, if the request has an id.
    ///
    /// Ids are public. If the wallet signed the sender's id, another site could ask for a tiny
    /// payment under it first, and so block the real one. The returned id has the time of the
    /// sender's id, but its other bits are a hash of that id and the terms.
    #[must_use]
    pub fn signed_id(&self) -> Option<RequestId> {
        let (id, payee) = self.id.zip(self.payee)?;
        let memo = match &self.call {
            // Encode a call as in a payment's memo. No UTF-8 text begins with 0xff.
            Some((method, arguments)) => [&[0xff][..], &method.to_le_bytes(), arguments].concat(),
            None => self.memo.clone().into_bytes(),
        };
        let terms = [&id.0[..], &payee.0, &self.amount.0.to_le_bytes(), &memo].concat();
        let digest = hash::hash(Domain::WalletRequest, &terms);
        Some(RequestId::new(id.time_us(), *digest.0.first_chunk()?))
    }
}

fn address(text: &str) -> Option<(Hrp, Address)> {
    Address::parse(text).ok()
}

fn read<T>(
    text: Option<&str>,
    name: &str,
    parse: impl Fn(&str) -> Option<T>,
) -> Result<Option<T>, Failure> {
    text.map(|text| parse(text).ok_or_else(|| bad(&format!("`{name}` is malformed")))).transpose()
}

fn need(holds: bool, otherwise: &str) -> Result<(), Failure> {
    if holds { Ok(()) } else { Err(bad(otherwise)) }
}

/// Returns the failure of a request that no wallet accepts.
#[must_use]
pub fn bad(why: &str) -> Failure {
    Failure::foreign(Exit::Failed, "bad_request", &format!("the request is invalid: {why}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::Value;

    #[test]
    fn the_common_cases_are_accepted_with_their_ids_or_refused() {
        let cases = include_str!("../../../sdk/cases/wallet-requests.json");
        let cases: Vec<Value> = serde_json::from_str(cases).unwrap();
        assert!(cases.len() > 30);
        for case in cases {
            let (text, name) = (case["text"].as_str().unwrap(), &case["name"]);
            match (WalletRequest::parse(text), case["refused"].as_str()) {
                (Ok(request), None) => {
                    let id = request.signed_id().map(|id| id.to_string());
                    assert_eq!(id.as_deref(), case["signed_id"].as_str(), "{name}");
                }
                (Err(failure), Some(why)) => assert!(failure.message.contains(why), "{name}"),
                (outcome, _) => panic!("{name}: {outcome:?}"),
            }
        }
    }
}
