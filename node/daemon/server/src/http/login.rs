//! Issues challenges and verifies [logins](smt_types::login). Each call carries its own login, so
//! the node keeps no sessions.
//!
//! A session would not survive a reconnect or a load balancer, would allow only one key per
//! connection, and would need a bound on its memory.

use smt_api::backend::Realm;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::LoginChallenge;
use smt_api::wire::HexBytes;
use smt_types::crypto::Cache;
use smt_types::login::{Challenge, MAX_LOGIN_BYTES, SignedLogin};
use smt_types::{Address, Canonical as _};
use std::net::IpAddr;
use std::sync::LazyLock;

const VALID_MS: u32 = 3_600_000;
const VALID_US: u64 = VALID_MS as u64 * 1_000;

/// How far the clock of another node behind the same host name may be ahead of ours, in
/// microseconds.
const SKEW_US: u64 = 60_000_000;

/// A cache of whether recent logins have valid signatures, by the hash of their bytes. Verifying a
/// signature takes longer than serving a cached read.
static SIGNED: LazyLock<Cache<bool>> = LazyLock::new(|| Cache::new(16_384));

/// Serves `smt_getChallenge`. A challenge names the network, this node and an expiry time, so the
/// node can check it later without having stored it.
pub(super) fn challenge(realm: &Realm) -> LoginChallenge {
    let expires_us = realm.time_us.saturating_add(VALID_US);
    let challenge = Challenge { genesis: realm.genesis_hash.0, node: realm.node, expires_us };
    LoginChallenge { challenge: HexBytes(challenge.to_bytes()), valid_ms: VALID_MS }
}

/// Verifies a login, and returns the address of the key that signed it. `names` are the endpoint's
/// configured host names, and `local` is the IP address that the client connected to.
pub(super) fn verify(
    text: &str,
    realm: &Realm,
    names: &[String],
    local: IpAddr,
) -> Result<Address, RpcError> {
    let bad = |text: String| RpcError::new(ErrorKind::BadLogin, text);
    let stale = |why| bad(format!("the login {why}: sign a new challenge"));
    let bytes = hex::decode(text).map_err(|_| bad("the login is not hex".to_owned()))?;
    let SignedLogin { login, signature } = SignedLogin::from_bytes(&bytes, MAX_LOGIN_BYTES)
        .map_err(|error| bad(format!("not a signed login: {error}")))?;
    let Challenge { genesis, node, expires_us } = login.challenge;
    if genesis != realm.genesis_hash.0 {
        return Err(bad("the login was signed for another network".to_owned()));
    }
    let host = String::from_utf8_lossy(&login.host);
    let is_named = names.iter().any(|name| name.eq_ignore_ascii_case(&host));
    // The login must name this endpoint's host. Without this check, a malicious endpoint could
    // reuse its own clients' logins here. A network that is not closed skips this check, because
    // all its data is public anyway. So its endpoints need not know their public addresses.
    if realm.is_closed && !is_named && !is_own(&host, local) {
        return Err(bad(format!(
            "the login was signed for the host {host:?}. If that is this endpoint, its operator \
             must add it to allowed_hosts"
        )));
    }
    // Accept another node's challenge under a configured host name, because a load balancer may
    // send the challenge and the call to different nodes.
    if node != realm.node && !is_named {
        return Err(stale("was signed for another node"));
    }
    let remaining_us = expires_us.saturating_sub(realm.time_us);
    if !(1..=VALID_US + SKEW_US).contains(&remaining_us) {
        return Err(stale("has expired, or lasts longer than a challenge"));
    }
    if !SIGNED.get(blake3::hash(&bytes).as_bytes(), || {
        login.key.verify(login.id().as_bytes(), &signature)
    }) {
        return Err(bad("the login's signature is invalid".to_owned()));
    }
    Ok(login.key.address())
}

/// Returns whether `host`, the name signed in a login, denotes this machine or the client's own
/// machine. Comparing it with the `Host` header would be unsafe, because an attacker who reuses
/// somebody's login can set that header to match.
fn is_own(host: &str, local: IpAddr) -> bool {
    let ip = host.trim_matches(['[', ']']).parse::<IpAddr>().map(|ip| ip.to_canonical());
    host == "localhost"
        || ip.is_ok_and(|ip| ip.is_loopback() || ip.is_unspecified() || ip == local.to_canonical())
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::crypto::SecretKey;
    use smt_types::login::{CHALLENGE_BYTES, Login};
    use smt_types::{Digest, NetworkId, ShardAddress};

    const REALM: Realm = Realm {
        network: NetworkId(1),
        genesis_hash: Digest([1; 32]),
        node: [2; 32],
        is_closed: true,
        time_us: 1 << 40,
        shard: ShardAddress::ROOT,
        shard_time_us: 1 << 41,
    };

    fn signed(issuer: Realm, host: &str) -> Vec<u8> {
        let challenge =
            Challenge::from_bytes(&challenge(&issuer).challenge.0, CHALLENGE_BYTES).unwrap();
        let key = SecretKey::from_seed([3; 32]);
        Login::new(challenge, key.public(), host).unwrap().sign(&key).to_bytes()
    }

    fn refusal(login: &[u8]) -> Option<ErrorKind> {
        let verified =
            verify(&hex::encode(login), &REALM, &["rpc.example".to_owned()], [192, 0, 2, 1].into());
        verified.err().map(|error| error.kind)
    }

    #[test]
    fn challenge_that_a_foreign_endpoint_has_relayed_is_refused() {
        for host in ["RPC.example", "192.0.2.1", "localhost", "127.0.0.1", "[::1]", "::1"] {
            assert_eq!(refusal(&signed(REALM, host)), None, "{host}");
        }
        for host in ["evil.example", "192.0.2.66", "localhost.evil.example", ""] {
            assert_eq!(refusal(&signed(REALM, host)), Some(ErrorKind::BadLogin), "{host}");
        }
    }

    #[test]
    fn login_holds_for_one_network_one_endpoint_and_one_hour() {
        let at = |time_us| Realm { time_us, ..REALM };
        let (sibling, refused) = (Realm { node: [9; 32], ..REALM }, Some(ErrorKind::BadLogin));
        for (issuer, host, wanted) in [
            (Realm { genesis_hash: Digest::ZERO, ..REALM }, "rpc.example", refused),
            (sibling, "localhost", refused),
            (sibling, "rpc.example", None),
            (at(REALM.time_us - VALID_US + 1), "localhost", None),
            (at(REALM.time_us - VALID_US), "localhost", refused),
            (at(REALM.time_us + SKEW_US + 1), "localhost", refused),
        ] {
            assert_eq!(refusal(&signed(issuer, host)), wanted, "{issuer:?} {host}");
        }
    }

    #[test]
    fn every_byte_of_a_login_counts() {
        let good = signed(REALM, "rpc.example");
        assert_eq!(refusal(&good), None);
        for at in 0..good.len() {
            let mut bad = good.clone();
            bad[at] ^= 1;
            assert!(refusal(&bad).is_some() && refusal(&good[..at]).is_some(), "{at}");
        }
    }
}
