//! Checks the settings of a faucet (`--faucet-key`) against the network, and fills in the defaults
//! of its limits. It also creates and reads the file of its key.

use super::settings::RunSettings;
use anyhow::{Context as _, ensure};
use smt_base::durable;
use smt_genesis::shape::FAUCET_DEFAULT;
use smt_server::faucet::Allowance;
use smt_types::crypto::SecretKey;
use smt_types::{Address, Genesis, Limits, NetworkKind, ShardAddress};
use smt_wallet::secret::{Seed, read_seed};
use std::num::NonZeroU64;
use std::path::Path;
use zeroize::Zeroizing;

/// Creates a file with a new key for a faucet. An existing file is not overwritten.
pub fn create_key(file: &Path) -> anyhow::Result<SecretKey> {
    // `read_key` takes this name for standard input, so it could never read the file.
    ensure!(file != Path::new("-"), "a new key needs the name of a file, not -");
    ensure!(!file.exists(), "{} already exists and is not overwritten", file.display());
    let seed = Seed::generate()?;
    let text = Zeroizing::new(hex::encode(seed.as_bytes()));
    durable::create(file, text.as_bytes())
        .with_context(|| format!("cannot write {}", file.display()))?;
    Ok(SecretKey::from_seed(*seed.as_bytes()))
}

/// Reads a faucet's key: 64 hex digits in a file that only its owner can read.
pub fn read_key(file: &Path) -> anyhow::Result<SecretKey> {
    let seed = read_seed(file)
        .with_context(|| format!("cannot use {} as the faucet's key", file.display()))?;
    Ok(SecretKey::from_seed(*seed.as_bytes()))
}

/// The number of storage units that the default payment buys in an empty shard. That is enough for
/// dozens of programs.
const UNITS: u64 = 200;
/// The default daily limit of one client, as a number of default payments.
const CLIENT_PAYMENTS: u64 = 10;
/// The default daily limit of the faucet, as a number of clients who use up their own limit.
const CLIENTS: u64 = 1_000;

/// Checks that a node of `shard` can serve a faucet that pays from the account `address`.
pub(crate) fn check(
    address: Address,
    genesis: &Genesis,
    shard: ShardAddress,
) -> anyhow::Result<()> {
    ensure!(
        genesis.kind() != NetworkKind::Value,
        "faucet_key is set, but this network's money has value, and a faucet would give it to \
         anybody"
    );
    let (text, home) = (address.to_bech32(genesis.hrp()), address.shard(genesis.level));
    ensure!(
        home == shard,
        "the faucet's account {text} is in shard {home}, but this node is in shard {shard}. Run \
         the faucet on a node of its own, without --keys and --follow"
    );
    if !genesis.faucets.contains(&address) {
        tracing::warn!(
            "the genesis does not name {text} as a faucet, so it has only the money that is sent \
             to it"
        );
    }
    Ok(())
}

/// Returns the faucet's limits. Those that are not set get defaults that preserve `amount` ≤
/// `client_daily` ≤ `daily`.
pub(crate) fn allowance(settings: &RunSettings, limits: &Limits) -> Allowance {
    let [amount, client_daily, daily] =
        [settings.faucet_amount, settings.faucet_client_daily, settings.faucet_daily]
            .map(|set| set.map(NonZeroU64::get));
    let usual =
        limits.prices.map_or(FAUCET_DEFAULT, |prices| prices.unit_price.0.saturating_mul(UNITS));
    let amount = amount.unwrap_or(usual.min(client_daily.or(daily).unwrap_or(u64::MAX)));
    let client_daily = client_daily
        .unwrap_or(amount.saturating_mul(CLIENT_PAYMENTS).min(daily.unwrap_or(u64::MAX)));
    Allowance { amount, client_daily, daily: daily.unwrap_or(client_daily.saturating_mul(CLIENTS)) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_base::config::Layered;
    use smt_genesis::Shape;
    use smt_types::Purpose;

    #[test]
    fn defaults_fit_the_limits_that_are_set() {
        let of = |set: &[(&str, &str)]| {
            let variables =
                set.iter().map(|(name, text)| (format!("SMT_FAUCET_{name}").into(), text.into()));
            let layered = Layered::<RunSettings>::load(None, variables, Vec::new())
                .map_err(|error| error.to_string())?;
            let Allowance { amount, client_daily, daily } =
                allowance(layered.settings(), &Limits::PUBLIC);
            Ok::<_, String>([amount, client_daily, daily])
        };
        let key = ("KEY", "faucet.key");
        assert_eq!(of(&[key]), Ok([200_000, 2_000_000, 2_000_000_000]));
        assert_eq!(of(&[key, ("CLIENT_DAILY", "7")]), Ok([7, 7, 7_000]));
        assert_eq!(of(&[key, ("AMOUNT", "7"), ("DAILY", "50")]), Ok([7, 50, 50]));
        for (set, words) in [
            (&[key, ("AMOUNT", "8"), ("DAILY", "7")][..], "faucet_daily"),
            (&[key, ("DAILY", "0")], "1 or more"),
            (&[("DAILY", "7")], "needs faucet_key"),
            (&[key, ("URL", "https://faucet.example.org")], "cannot be combined"),
            (&[("URL", "faucet.example.org")], "http"),
        ] {
            let error = of(set).unwrap_err();
            assert!(error.contains(words), "{error}");
        }
    }

    #[test]
    fn a_faucet_needs_its_own_shard_and_worthless_money() {
        let genesis = Shape::new(3, 3, 1, 500).genesis();
        let address = genesis.faucets[0];
        let other = ShardAddress::all(1).find(|shard| !shard.contains(&address)).unwrap();
        check(address, &genesis, address.shard(1)).unwrap();
        assert!(
            check(address, &genesis, other)
                .unwrap_err()
                .to_string()
                .contains("without --keys and --follow")
        );
        let of_value = Genesis { purpose: Purpose::Value, ..genesis };
        assert!(
            check(address, &of_value, address.shard(1))
                .unwrap_err()
                .to_string()
                .contains("has value")
        );
    }
}
