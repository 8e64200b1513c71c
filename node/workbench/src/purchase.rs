//! Buys storage and gas for the `object` commands.
//!
//! A purchase is a payment to a shard's [registry](smt_types::registry), whose memo states what is
//! bought and for whom.
//!
//! Repeating an interrupted command never buys anything twice:
//!
//! - Payments have [request ids](smt_wallet::ids), so a repeated command continues them.
//! - When a command needs storage and gas for an object, it buys them for the signer's key and
//!   moves them to the object afterwards. A repeated command sees that the key already has them.
//! - The memo of a payment for storage states the quota's target size. If the quota already has
//!   that size, the registry refunds the payment.

use super::operate::{CALL_TIMEOUT, Signing, closed};
use super::registry::{bytes, call};
use super::session::{Session, usage};
use serde_json::Value;
use smt_api::error::ErrorKind;
use smt_base::output::{Exit, Failure, Report, Reported, confirm, say};
use smt_client::Stage;
use smt_ledger::objects::{
    MAX_MEMO_UNITS, RegistryMethod, funding_memo, gas_memo, price_of, program_cost, units_for,
};
use smt_types::address::Hrp;
use smt_types::crypto::SecretKey;
use smt_types::gas::{CALL_GAS, LEAST_GAS};
use smt_types::limits::UNIT_BYTES;
use smt_types::{Address, Amount};
use smt_wallet::defaults::{only_key, signing_key};
use smt_wallet::ids::{Once, open_ids};
use smt_wallet::send::Terms;
use smt_wallet::send::{Sender, failed};
use smt_wallet::silence;

/// The gas that a key needs for the calls of one command, not counting an upload. A call is
/// accepted only if the key has at least `CALL_GAS` left, so that amount is included as a reserve
/// for the last call.
const COMMAND_GAS: u64 = CALL_GAS + 16_000_000;

/// The gas for uploading and compiling one byte of a program's WebAssembly module, rounded up.
const MODULE_BYTE_GAS: u64 = 200;

pub(crate) fn units(count: u32) -> String {
    let kib = u64::from(count).saturating_mul(UNIT_BYTES >> 10);
    format!("{count} {} ({kib} KiB)", if count == 1 { "unit" } else { "units" })
}

/// The storage units and the gas that a key passes on to an object.
#[derive(Clone, Copy, Debug, Default)]
pub struct Supplies {
    /// Storage, in units of 64 KiB.
    pub units: u32,
    /// The amount of gas.
    pub gas: u64,
}

impl Supplies {
    /// Moves the units and the gas from the signer's key to `object`. Does nothing on a network
    /// without prices.
    pub(crate) fn transfer_to(
        self,
        session: &Session,
        signer: &Signing,
        object: &Address,
    ) -> Result<(), Failure> {
        for (method, count) in
            [(RegistryMethod::Assign, self.units.into()), (RegistryMethod::GiveGas, self.gas)]
        {
            if count > 0 && session.prices().is_some() {
                call(session, signer, method, &(bytes(&object.0), count))?;
            }
        }
        Ok(())
    }
}

/// Makes sure that the signer's key has what a command needs, and buys what is missing after asking
/// the user.
///
/// The key needs gas for its own calls, storage for the compiled program in `upload`, and the
/// `supplies` that it will pass on to an object. `question` is the command's own request for
/// confirmation, and is asked even if there is nothing to pay. `yes` skips all questions.
pub(crate) fn buy_missing(
    session: &Session,
    signer: &Signing,
    (upload, supplies): (Option<&[u8]>, Supplies),
    (question, yes): (Option<&str>, bool),
) -> Result<(), Failure> {
    let key = signer.key.public().address();
    let (mut purchase, mut needed) = (Purchase::new(key), 0);
    if session.prices().is_some() {
        let program_bytes = upload.map_or(0, |module| program_cost(module.len()));
        let needs = [("program", units_for(program_bytes)), ("object", supplies.units)];
        for (what, count) in needs.into_iter().filter(|(_, count)| *count > 0) {
            say(&format!("The {what} takes {} of storage.", units(count)));
        }
        if supplies.gas > 0 {
            say(&format!("The object gets {} gas.", supplies.gas));
        }
        let own = units_for(session.quota(&key)?.used_bytes.0.saturating_add(program_bytes));
        purchase.add_storage(session, own.saturating_add(supplies.units))?;

        let module_gas =
            upload.map_or(0, |module| (module.len() as u64).saturating_mul(MODULE_BYTE_GAS));
        needed = COMMAND_GAS.saturating_add(module_gas).saturating_add(supplies.gas);
        if let Some(missing @ 1..) = needed.checked_sub(session.gas(&key)?.balance.0) {
            say("Your key needs gas for its own calls. `object release --gas` pays back what \
                 they leave.");
            // Buy an extra `CALL_GAS`, so that the next commands need not pay again.
            purchase.add_gas(session, session.price_of_gas(missing.saturating_add(CALL_GAS))?)?;
        }
    }
    purchase.make(session, signer, (question, yes))?.map_or(Ok(()), |payment| payment.note())?;
    // Check the key's gas again. The purchase may not have paid anything new, if it merely
    // continued an equal payment of an interrupted command. The gas from that payment may have been
    // spent since.
    if purchase.gas.is_some() && session.gas(&key)?.balance.0 < needed {
        let text = "the key still has too little gas. Repeat the command to buy what is missing";
        return Err(Failure::text(Exit::Unfinished, "not_funded", text));
    }
    Ok(())
}

/// Buys the gas that the signing key lacks for a call in the session's shard. `ask` is a question
/// for the user, and whether to go on without asking.
pub fn buy_missing_gas(
    session: &Session,
    signer: &Signing,
    ask: (Option<&str>, bool),
) -> Result<(), Failure> {
    buy_missing(session, signer, (None, Supplies::default()), ask)
}

/// The payments that buy storage and gas for a key or an object.
#[derive(Debug)]
pub(crate) struct Purchase {
    /// The key or object that receives the storage and gas.
    holder: Address,
    /// The deposit to pay for storage, and the quota's size in units afterwards.
    pub(crate) storage: Option<(Amount, u32)>,
    /// The amount that is spent on gas.
    pub(crate) gas: Option<Amount>,
}

impl Purchase {
    pub(crate) fn new(holder: Address) -> Purchase {
        Purchase { holder, storage: None, gas: None }
    }

    /// Adds the units that the quota needs to reach `target`, and tells the user their price.
    pub(crate) fn add_storage(&mut self, session: &Session, target: u32) -> Result<(), Failure> {
        let (prices, quota) = (session.need_prices()?, session.quota(&self.holder)?);
        let missing = target.saturating_sub(quota.units);
        if missing == 0 {
            return Ok(());
        }
        let deposit = price_of(&prices, quota.units_in_use, missing).ok_or_else(|| {
            let left = prices.units_max.saturating_sub(quota.units_in_use);
            let text = format!(
                "this shard cannot sell {missing} more units; it has {left} left. Ask for fewer, \
                 or use another shard"
            );
            Failure::text(Exit::Failed, "shard_full", text)
        })?;
        if target > MAX_MEMO_UNITS {
            return Err(usage(format!("this command buys quotas of up to {MAX_MEMO_UNITS} units")));
        }
        say(&format!(
            "Buying {} of storage locks a deposit of {deposit}. The payment's fee is {}.\nThe \
             owner gets a deposit back with `object release` or `object remove`, unless the \
             object is sealed.",
            units(missing),
            prices.fee
        ));
        self.storage = Some((deposit, target));
        Ok(())
    }

    /// Adds the gas that `amount` buys, and tells the user how much gas that is.
    pub(crate) fn add_gas(&mut self, session: &Session, amount: Amount) -> Result<(), Failure> {
        let gas = gas_for(session, amount, session.gas(&self.holder)?.balance.0)?;
        say(&format!(
            "Buying {gas} gas costs {amount}. The payment's fee is {}.",
            session.need_prices()?.fee
        ));
        self.gas = Some(amount);
        Ok(())
    }

    /// Asks for confirmation, pays, and waits for the registry's answers. The signer's key pays if
    /// it has enough money, and otherwise the key from `fallback_payer`.
    ///
    /// Returns a handle to the payment for gas, if there is such a payment. The caller must call
    /// `note` on the handle to close the payment's id. Until then, an identical
    /// purchase continues that payment instead of paying again.
    pub(crate) fn make(
        &self,
        session: &Session,
        signer: &Signing,
        (question, yes): (Option<&str>, bool),
    ) -> Result<Option<Box<dyn Reported>>, Failure> {
        let storage = self
            .storage
            .map(|(deposit, target)| (deposit, funding_memo(&self.holder, Some(target))));
        let gas = self.gas.map(|amount| (amount, gas_memo(&self.holder)));
        let total = with_fees(session, storage.iter().chain(&gas));
        let offer = (total > 0).then(|| format!("Pay {total} in all?"));
        let questions: Vec<&str> = question.into_iter().chain(offer.as_deref()).collect();
        confirm(&questions.join(" "), yes || questions.is_empty())?;
        if total == 0 {
            return Ok(None);
        }
        // Compute the registry's address locally, so that a node cannot redirect the payment.
        let payee = session.registry();
        let network = session.pinned()?;
        // When checking whether a key can afford the purchase, leave out payments that an
        // interrupted command may have signed. Those payments are continued, and their money may
        // have left the account already.
        let terms = |(amount, memo): &(Amount, String)| Terms {
            payee,
            amount: Some(*amount),
            memo: memo.clone().into_bytes(),
        };
        let can_pay = |payer: &Address| {
            let open = open_ids(network, payer)?;
            let is_new = |payment: &&(Amount, String)| {
                open.iter().all(|(_, open)| *open != terms(payment).describe(network))
            };
            let due = with_fees(session, storage.iter().chain(&gas).filter(is_new));
            Ok(session.remote.balance(&session.format_address(payer))? >= due)
        };
        let is_covered = can_pay(&signer.key.public().address())?;
        let fallback = if is_covered { None } else { fallback_payer(signer, can_pay)? };
        if !is_covered && fallback.is_none() {
            return Err(self.insufficient_funds(session, signer, total));
        }
        let key = fallback.as_ref().unwrap_or(&signer.key);
        let buy = |payment: (Amount, String)| {
            match pay(session, key, &terms(&payment)) {
                Ok(paid) => Ok(paid.reported),
                // Somebody else has bought the units meanwhile, so the registry returns the
                // deposit. This counts as success.
                Err(mut refused) if refused.kind == "already_funded" => Ok(refused.reported.take()),
                Err(failure) => Err(closed(failure)),
            }
        };
        if let Some((payment, (_, target))) = storage.zip(self.storage) {
            buy(payment)?.map_or(Ok(()), |payment| payment.note())?;
            if session.quota(&self.holder)?.units < target {
                let text = "the price has risen, so the deposit has bought fewer units. Repeat \
                            the command to buy what is missing";
                return Err(Failure::text(Exit::Unfinished, "not_funded", text));
            }
        }
        gas.map_or(Ok(None), buy).map_err(|mut failure| {
            if let Some((deposit, _)) = self.storage {
                failure.message.push_str(&format!(
                    "\nThe storage is bought, with a deposit of {deposit}. Repeat the command for \
                     the gas, or let the owner get the deposit back: smt-node object release {}",
                    session.format_address(&self.holder)
                ));
                return failure.with("deposit", deposit.to_string());
            }
            failure
        })
    }

    fn insufficient_funds(&self, session: &Session, signer: &Signing, total: u64) -> Failure {
        let (key, holder) = (
            session.format_address(&signer.key.public().address()),
            session.format_address(&self.holder),
        );
        let faucet = if session.hrp == Hrp::Main {
            String::new()
        } else {
            format!(" (smt-node wallet faucet {key})")
        };
        let units =
            self.storage.map(|(_, target)| format!(" --units {target}")).unwrap_or_default();
        let gas = self.gas.map(|amount| format!(" --gas-money {amount}")).unwrap_or_default();
        let text = format!(
            "the key {key} has too little money to pay {total}, so nothing was bought. Send it \
             money{faucet}, use another key, or let somebody else pay: \
             smt-node object fund {holder}{units}{gas} --from NAME"
        );
        Failure::text(Exit::Failed, ErrorKind::InsufficientFunds.word(), text)
    }
}

/// Pays the registry, and waits for its answer. The report is empty, and serves only to close the
/// payment's id. Until then, equal terms continue this payment.
fn pay(session: &Session, key: &SecretKey, terms: &Terms) -> Result<Report, Failure> {
    let (network, payer) = (session.pinned()?, key.public().address());
    silence::warn(network, &session.remote, &payer, &terms.payee);
    let sender = Sender::new(&session.remote, network, payer, CALL_TIMEOUT)?;
    let request = sender.begin(terms.describe(network), &Once::default())?;
    match sender.pay(key, &request, terms, |paid| terms.are_met_by(paid), Stage::Credited) {
        Ok(_) => Ok(request.answered(Report::new("", Value::Null))),
        Err(failure) => Err(failed(request, failure)),
    }
}

/// Returns the gas that `amount` buys. Fails if `balance` plus that gas would be less than the
/// registry's minimum.
pub(crate) fn gas_for(session: &Session, amount: Amount, balance: u64) -> Result<u64, Failure> {
    let gas = session
        .need_prices()?
        .gas_for(amount)
        .ok_or_else(|| usage("no balance can hold so much gas"))?;
    let least = LEAST_GAS.saturating_sub(balance).max(1);
    if gas < least {
        let price = session.price_of_gas(least)?;
        return Err(usage(format!(
            "--gas-money must be at least {price}, because a refill has to leave {LEAST_GAS} gas"
        )));
    }
    Ok(gas)
}

fn with_fees<'a>(session: &Session, payments: impl Iterator<Item = &'a (Amount, String)>) -> u64 {
    let fee = session.prices().map_or(0, |prices| prices.fee.0);
    payments.map(|(amount, _)| amount.0.saturating_add(fee)).fold(0, u64::saturating_add)
}

/// Loads the wallet's only key, to pay in place of a signer that has too little money.
///
/// This applies only if the signer is the key that is generated automatically on a development
/// network. Returns `None` for any other signer, if the wallet does not have exactly one key, or if
/// that key cannot pay either.
fn fallback_payer(
    signer: &Signing,
    can_pay: impl Fn(&Address) -> Result<bool, Failure>,
) -> Result<Option<SecretKey>, Failure> {
    let Some(passphrase) = &signer.fallback_passphrase else { return Ok(None) };
    let Ok(own) = only_key(&signer.keyring.wallet_dir) else { return Ok(None) };
    if !can_pay(&own.address)? {
        return Ok(None);
    }
    say(&format!("Your wallet's key {} pays.", own.name));
    signing_key(&signer.keyring, Some(&own.name), None, passphrase).map(Some)
}
