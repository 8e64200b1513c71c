//! Publishes the program of the shielded pool, creates a pool and seals it.

use super::cli::Signer;
use super::gas::set_rates;
use super::operate::Signing;
use super::publish::deploy;
use super::purchase::{Purchase, Supplies};
use super::registry::{bytes, call};
use super::session::Session;
use crate::wallet::choice::Choice;
use crate::wallet::cli::Payer;
use crate::wallet::cli::private::{CreatePool, POOL_UNITS};
use smt_api::schema::{Faucet, TIMEOUT_MS_MAX, WaitFor};
use smt_api::wire::Decimal;
use smt_base::output::{Failure, say};
use smt_genesis::shape::FAUCET_MAX;
use smt_ledger::objects::RegistryMethod;
use smt_pool::{FIRST_GAS, GUESTS_RATE, PROGRAM};
use smt_private::{Node, PoolKey, development};
use smt_types::gas::{LEAST_GAS, Rates};
use smt_types::{Address, Amount};

/// Creates a sealed pool in the node's shard. Without flags it is that of a development network, which costs the user nothing.
///
/// # Errors
/// Those of `object publish`.
pub fn create_pool(
    choice: &Choice,
    node: &Node,
    key: &PoolKey,
    flags: Option<&CreatePool>,
) -> Result<Address, Failure> {
    let session = &Session::open(node.remote().clone(), choice)?;
    let (signer, units, yes) = match flags {
        Some(CreatePool { payer: Payer { from, key_file, passphrase }, units, yes, .. }) => {
            let signer = Signer { from: from.clone(), key_file: key_file.clone(), passphrase: passphrase.clone() };
            (Signing::of(choice.dir()?, session, &signer)?, *units, *yes)
        }
        None => (funded_by_faucet(session, node)?, POOL_UNITS, true),
    };
    let unit_price = session.quota(&signer.key.public().address())?.price;
    let arguments = key.pool_arguments(node, unit_price.map(|price| Amount(price.0)))?;
    let question = "A pool is sealed, so it keeps its program, its storage and its gas for ever. Create it?";
    let supplies = Supplies { units, gas: FIRST_GAS };
    let pool = deploy(session, &signer, (PROGRAM, &arguments), supplies, (Some(question), yes))?;
    if flags.is_none() && session.prices().is_some() {
        fund_listing(session, &signer, node)?;
    }
    say(&format!("Sealing {}.", session.show(&pool)));
    set_rates(session, &signer, &pool, Rates { member: 0, guests: GUESTS_RATE })?;
    call(session, &signer, RegistryMethod::Seal, &(bytes(&pool.0),)).map(|_| pool)
}

/// Buys the built-in table enough gas for the call that lists a development network's pool.
fn fund_listing(session: &Session, signer: &Signing, node: &Node) -> Result<(), Failure> {
    let mut purchase = Purchase::new(development::table(node));
    purchase.gas = Some(session.price_of_gas(2 * LEAST_GAS)?);
    purchase.make(session, signer, (None, true))?.map_or(Ok(()), |payment| payment.note())
}

/// A key for this pool alone, with the faucet's money if the network has prices.
fn funded_by_faucet(session: &Session, node: &Node) -> Result<Signing, Failure> {
    let mut signer = Signing::of(node.dir(), session, &Signer::default())?;
    signer.sponsor = None;
    if session.prices().is_some() {
        let request = Faucet {
            address: session.show(&signer.key.public().address()).into(),
            amount: Some(Decimal(FAUCET_MAX)),
            wait: Some(WaitFor::Credited),
            timeout_ms: Some(TIMEOUT_MS_MAX),
        };
        // If the key is left without money, the purchase says what to do.
        drop(session.remote.call_faucet(&request));
    }
    Ok(signer)
}
