//! Signs as the object's owner on behalf of the [workbench](super).
//!
//! The page never gets the key, because the key may be used on other networks too. For the same
//! reason, this module never signs a bare hash. The page must send the whole record to be signed.
//! That record must be for this development network, and must be either a login or a call of this
//! one object.

use serde::Deserialize;
use smt_api::wire::HexBytes;
use smt_types::crypto::SecretKey;
use smt_types::login::{Login, MAX_LOGIN_BYTES};
use smt_types::operation::MAX_OPERATION_BYTES;
use smt_types::{
    Address, Canonical as _, Digest, NetworkId, NetworkKind, Operation, PublicKey, Signature,
};

/// The canonical bytes of a record without its signature.
#[derive(Deserialize)]
#[serde(tag = "domain", content = "record", rename_all = "lowercase")]
pub(crate) enum Unsigned {
    Operation(HexBytes),
    Login(HexBytes),
}

/// The owner's key, with the only network and object for which it signs.
pub struct Owner {
    key: SecretKey,
    network: NetworkId,
    genesis_hash: Digest,
    object: Address,
}

impl Owner {
    /// Returns `None` unless the network is a development network. `network` and `genesis_hash`
    /// must come from a verified genesis file.
    pub fn new(
        key: SecretKey,
        network: NetworkId,
        genesis_hash: Digest,
        object: Address,
    ) -> Option<Owner> {
        (NetworkKind::of_number(network) == NetworkKind::Development).then_some(Owner {
            key,
            network,
            genesis_hash,
            object,
        })
    }

    /// Returns the key that owns the object.
    pub fn public(&self) -> PublicKey {
        self.key.public()
    }

    pub(crate) fn sign(&self, unsigned: &Unsigned) -> Result<Signature, &'static str> {
        match unsigned {
            Unsigned::Operation(bytes) => {
                let operation = Operation::from_bytes(&bytes.0, MAX_OPERATION_BYTES)
                    .map_err(|_| "the record is not an operation")?;
                if (operation.network, operation.object, operation.caller)
                    != (self.network, self.object, self.public())
                {
                    return Err("`object dev` signs only the owner's calls of its own object");
                }
                Ok(operation.sign(&self.key).signature)
            }
            Unsigned::Login(bytes) => {
                let login = Login::from_bytes(&bytes.0, MAX_LOGIN_BYTES)
                    .map_err(|_| "the record is not a login")?;
                if (login.challenge.genesis, login.key) != (self.genesis_hash.0, self.public()) {
                    return Err("`object dev` signs only the owner's logins to its own network");
                }
                Ok(login.sign(&self.key).signature)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_api::example;
    use smt_types::login::Challenge;

    #[test]
    fn only_calls_of_the_object_and_logins_to_its_development_network_are_signed() {
        let call =
            Operation { network: NetworkId(u32::MAX), ..example::signed_operation().operation };
        let owner = |network| Owner::new(example::payer(), network, Digest([1; 32]), call.object);
        assert!(owner(example::NETWORK).is_none());
        let owner = owner(call.network).unwrap();
        let sign = |bytes| owner.sign(&Unsigned::Operation(HexBytes(bytes)));
        assert!(owner.public().verify(call.id().0.as_bytes(), &sign(call.to_bytes()).unwrap()));
        for other in [
            Operation { network: example::NETWORK, ..call.clone() }.to_bytes(),
            Operation { object: Address([7; 32]), ..call.clone() }.to_bytes(),
            example::signed_payment().payment.to_bytes(),
            call.id().0.to_bytes(),
        ] {
            assert!(sign(other).is_err());
        }
        let signs_login = |genesis| {
            let login = Login::new(
                Challenge { genesis, node: [0; 32], expires_us: 0 },
                owner.public(),
                "localhost",
            );
            owner.sign(&Unsigned::Login(HexBytes(login.unwrap().to_bytes()))).is_ok()
        };
        assert_eq!([[1; 32], [2; 32]].map(signs_login), [true, false]);
    }
}
