//! The pool of a development network. The first wallet that needs it creates it, and lists it in the built-in table of the first shard.
//!
//! Two wallets may do that at once. Both sign the listing with the same public secret and the same seq, so only one of the two calls runs.
//! Anybody can change the table later. So a listed pool is verified like any other, and a wallet keeps the one that it has found.

use crate::choice::{Chosen, PoolKey};
use crate::files;
use crate::node::{Call, Node, not_shown};
use crate::reader::verify;
use smt_base::output::{Exit, Failure};
use smt_ledger::objects::{KeyValue, MAX_FUEL, built_in};
use smt_types::Address;
use smt_types::crypto::SecretKey;

/// The table's key for the pool's address.
const ENTRY: &str = "shielded pool";

/// Finds the pool, or has `create` make a sealed one with this key. It becomes the wallet's pool.
///
/// # Errors
/// Those of `create` and of [`verify`].
pub fn pool(node: &Node, create: impl FnOnce(&PoolKey) -> Result<Address, Failure>) -> Result<Chosen, Failure> {
    let key = PoolKey::adopt(node, None)?;
    let _lock = node.retry(|| files::try_lock(&node.dir()))?;
    let address = match node.retry(|| node.signed(&table(node), ENTRY.as_bytes()))?.value {
        Some(listed) => parse(&listed)?,
        None => list(node, &create(&key)?)?,
    };
    let chosen = Chosen { address, key };
    verify(node, &chosen)?;
    chosen.store(node).map(|()| chosen)
}

/// Lists a pool unless another wallet is faster, and returns the listed one.
fn list(node: &Node, pool: &Address) -> Result<Address, Failure> {
    let mut arguments = Vec::new();
    ciborium::into_writer(&(ENTRY, node.network.show(pool)), &mut arguments).expect("a vector takes any bytes");
    let method = KeyValue::method("put").expect("the built-in table has this method");
    let call = Call { object: table(node), method, arguments, fuel: MAX_FUEL };
    let key = SecretKey::from_seed(blake3::derive_key("smt-node listing of a development pool", &[]));
    node.retry(|| {
        let signed = node.signed(&call.object, ENTRY.as_bytes())?;
        if let Some(listed) = signed.value {
            return parse(&listed);
        }
        let refusal = node.submit(&key, &call, signed.time_us).err();
        Err(refusal.map_or_else(
            || not_shown("the new pool"),
            |failure| Failure::text(Exit::Unfinished, &failure.kind, &failure.message),
        ))
    })
}

/// The table that lists the pool. On a network with prices, it needs gas for that call.
#[must_use]
pub fn table(node: &Node) -> Address {
    built_in(Address::default().shard(node.network.genesis().level))
}

fn parse(listed: &[u8]) -> Result<Address, Failure> {
    Address::parse(&String::from_utf8_lossy(listed)).map(|(_, address)| address).map_err(|_| {
        let text = format!(
            "somebody has overwritten {ENTRY:?} in the built-in table; choose a pool with `smt-node wallet pool use`"
        );
        Failure::text(Exit::Failed, "no_pool", text)
    })
}
