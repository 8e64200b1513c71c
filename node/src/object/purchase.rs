//! Buys storage.
//!
//! Nothing is bought twice. The payment goes through the wallet's journal, so a repeated command continues it. And its memo names the size
//! that the quota is to have, so the registry would return a second payment.

use super::operate::{PATIENCE, Signing};
use super::session::{Session, usage};
use crate::wallet::commands::{balance_of, only_key, pay, signing_key};
use smt_api::error::ErrorKind;
use smt_base::output::{Exit, Failure, say};
use smt_client::send::Request;
use smt_ledger::objects::{MAX_MEMO_UNITS, funding_memo, price_of, units_for};
use smt_types::address::Hrp;
use smt_types::crypto::SecretKey;
use smt_types::limits::UNIT_BYTES;
use smt_types::{Address, Amount};

/// Units with their size, for people.
pub(super) fn units(count: u32) -> String {
    let kib = u64::from(count).saturating_mul(UNIT_BYTES >> 10);
    format!("{count} {} ({kib} KiB)", if count == 1 { "unit" } else { "units" })
}

/// The units that a quota lacks, and their price.
#[derive(Debug)]
pub(super) struct Purchase {
    holder: Address,
    /// The units that the quota has afterwards.
    target: u32,
    pub(super) deposit: Amount,
    fee: Amount,
}

impl Purchase {
    /// Says what it takes to give a quota `target` units. `None` if it has them, or if storage is free.
    pub(super) fn quote(session: &Session, holder: Address, target: u32) -> Result<Option<Purchase>, Failure> {
        let Some(prices) = session.prices() else { return Ok(None) };
        let quota = session.quota(&holder)?;
        let missing = target.saturating_sub(quota.units);
        if missing == 0 {
            return Ok(None);
        }
        let deposit = price_of(&prices, quota.units_in_use, missing).ok_or_else(|| {
            let left = prices.units_max.saturating_sub(quota.units_in_use);
            let text = format!(
                "this shard cannot sell {missing} more units; it has {left} left. Ask for fewer, or use another shard"
            );
            Failure::text(Exit::Failed, "shard_full", text)
        })?;
        if target > MAX_MEMO_UNITS {
            return Err(usage(format!("this command buys quotas of up to {MAX_MEMO_UNITS} units")));
        }
        say(&format!(
            "Buying {} of storage locks a deposit of {deposit}. The payment's fee is {}.\n\
             The owner gets a deposit back with `object release` or `object remove`, unless the object is sealed.",
            units(missing),
            prices.fee
        ));
        Ok(Some(Purchase { holder, target, deposit, fee: prices.fee }))
    }

    /// The same for the signer's key: it needs `program_bytes` more, and `object_units` to pass on to an object.
    pub(super) fn quote_for_key(
        session: &Session,
        signer: &Signing,
        program_bytes: u64,
        object_units: u32,
    ) -> Result<Option<Purchase>, Failure> {
        if session.prices().is_none() {
            return Ok(None);
        }
        let key = signer.key.public().address();
        // A key without a unit of its own could not call the registry again.
        let own = units_for(session.quota(&key)?.used_bytes.0.saturating_add(program_bytes)).max(1);
        let purchase = Purchase::quote(session, key, own.saturating_add(object_units))?;
        if purchase.is_none() {
            say("Your key's quota has enough free units, so this locks no more money.");
        }
        Ok(purchase)
    }

    /// Pays with the signer's key or its sponsor, and waits for the registry's answer.
    pub(super) fn make(&self, session: &Session, signer: &Signing) -> Result<(), Failure> {
        // Computed here, so that a node cannot name another payee.
        let inside = if self.holder.is_object() { self.holder } else { session.registry()? };
        let payee = session.registry_for(&inside);
        let memo = funding_memo(&self.holder, Some(self.target)).into_bytes();
        let request = Request::new(payee, self.deposit, memo);
        let (network, sponsor) = (session.pinned()?, self.sponsor(session, signer)?);
        let reported = match pay(network, &session.remote, sponsor.as_ref().unwrap_or(&signer.key), &request, PATIENCE)
        {
            Ok((paid, _)) => paid.reported,
            // Somebody else has bought the units meanwhile, and the registry returns the deposit.
            Err(mut refused) if refused.kind == "already_funded" => refused.reported.take(),
            Err(failure) => return Err(self.explain(session, signer, failure)),
        };
        reported.map_or(Ok(()), |payment| payment.note())?;
        if session.quota(&self.holder)?.units < self.target {
            let text =
                "the price has risen, so the deposit has bought fewer units. Repeat the command to buy what is missing";
            return Err(Failure::text(Exit::Unfinished, "not_funded", text));
        }
        Ok(())
    }

    /// The wallet's only key, if the user has named no key and only that one can pay.
    fn sponsor(&self, session: &Session, signer: &Signing) -> Result<Option<SecretKey>, Failure> {
        let Some(passphrase) = &signer.sponsor else { return Ok(None) };
        let Ok(own) = only_key(&signer.wallet_dir) else { return Ok(None) };
        let cost = self.deposit.checked_add(self.fee);
        let can_pay = |address: &Address| {
            balance_of(&session.remote, &session.show(address))
                .map(|balance| cost.is_some_and(|cost| balance >= cost.0))
        };
        if can_pay(&signer.key.public().address())? || !can_pay(&own.address)? {
            return Ok(None);
        }
        say(&format!("Your wallet's key {} pays.", own.name));
        signing_key(&signer.wallet_dir, Some(&own.name), None, passphrase).map(Some)
    }

    /// Says what to do if the key lacks money.
    fn explain(&self, session: &Session, signer: &Signing, failure: Failure) -> Failure {
        if ![ErrorKind::InsufficientFunds, ErrorKind::UnknownAccount].iter().any(|kind| failure.kind == kind.word()) {
            return failure;
        }
        let Purchase { holder, target, deposit, fee } = self;
        let (key, holder) = (session.show(&signer.key.public().address()), session.show(holder));
        let faucet = if session.hrp == Hrp::Main { String::new() } else { format!(" (smt-node wallet faucet {key})") };
        let text = format!(
            "the key {key} has too little money for a deposit of {deposit} and a fee of {fee}. Send it money{faucet}, sign with another key \
             (--from NAME), or let somebody else pay: smt-node object fund {holder} --units {target} --from NAME"
        );
        Failure::text(Exit::Failed, ErrorKind::InsufficientFunds.word(), text)
    }
}
