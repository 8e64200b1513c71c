//! Creates and verifies the operator file `NAME.operator`, in which a node operator offers replicas
//! for a new network. The operator sends the file to the [coordinator](crate::description).
//!
//! The file is TOML and holds no secret. It has the operator's name and, for each replica, an
//! address, a peer id and the public keys with their proof of possession.
//!
//! Each replica's ed25519 key also signs the name and the list of all replicas. So nobody can
//! change, add, remove or reorder anything, or copy another operator's keys into a file of their
//! own. A forger can only replace the whole file, which changes its [digest](Operator::digest).
//!
//! The versions have the same fields. They differ in the [rules](Operator::rules) with which a
//! network may start, so that old files keep giving the same genesis.

use crate::Name;
use crate::address_book::Host;
use crate::keys::ReplicaSecrets;
use serde::{Deserialize, Serialize};
use smt_base::version::{Format, FormatError};
use smt_gossip::{PeerId, SpawnError};
use smt_types::hash::{self, Domain};
use smt_types::{Canonical as _, Digest, ReplicaKeys, Rules, Signature, Signer as _};
use std::path::{Path, PathBuf};

const FORMAT: Format = Format::new("operator file", 2).since(1).up_to(BYTES_MAX);

/// The maximum number of replicas in one file, which is enough for all seats of the largest
/// network.
pub const SEATS_MAX: usize = smt_types::genesis::MAX_SEATS;

/// The maximum size of an operator file, in bytes. A replica takes less than 1 KiB.
const BYTES_MAX: usize = SEATS_MAX << 10;

/// A replica that an operator offers to run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Offer {
    /// The address at which peers reach the replica.
    pub host: Host,
    /// The replica's libp2p peer id.
    pub peer: PeerId,
    /// The replica's public keys.
    pub keys: ReplicaKeys,
}

/// The content of an operator file, signed by all keys in it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operator {
    version: u32,
    name: Name,
    offers: Vec<Offer>,
    /// Each replica's signature over `digest()`, in the order of `offers`.
    signatures: Vec<Signature>,
}

/// Why an operator file cannot be used.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum OperatorError {
    /// The file cannot be read.
    #[error(transparent)]
    File(#[from] FormatError),
    /// The file's content is invalid.
    #[error("{file} is no operator file, or it has been changed: {1}", file = .0.display())]
    Malformed(PathBuf, String),
    /// A signature does not match the content.
    #[error(
        "{} has been changed since its operator made it: its signatures do not fit its name, \
         addresses and keys. Ask the operator for the file again",
        .0.display()
    )]
    Changed(PathBuf),
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    version: u32,
    name: Name,
    replica: Vec<Entry>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    address: String,
    peer_id: String,
    keys: String,
    signature: String,
}

impl Operator {
    /// Creates the content of an operator file that offers `replicas`, and signs it with the key of
    /// each replica.
    ///
    /// # Errors
    /// [`SpawnError`] if libp2p refuses an identity key.
    pub fn sign(name: Name, replicas: &[(Host, ReplicaSecrets)]) -> Result<Operator, SpawnError> {
        let offer = |(host, secrets): &(Host, ReplicaSecrets)| {
            Ok(Offer { host: host.clone(), peer: secrets.peer_id()?, keys: secrets.public() })
        };
        let offers = replicas.iter().map(offer).collect::<Result<_, SpawnError>>()?;
        let unsigned = Operator { version: FORMAT.version, name, offers, signatures: Vec::new() };
        let digest = unsigned.digest();
        Ok(Operator {
            signatures: replicas.iter().map(|(_, secrets)| secrets.sign(&digest)).collect(),
            ..unsigned
        })
    }

    /// The operator's name.
    #[must_use]
    pub fn name(&self) -> &Name {
        &self.name
    }

    /// Returns the highest rules with which the operator's replicas may found a network.
    #[must_use]
    pub fn rules(&self) -> Rules {
        if self.version == 1 { Rules::OBJECTS } else { Rules::ALL_CHANNELS }
    }

    /// Returns the offered replicas, in the order of their key files `NAME-1.key`, `NAME-2.key`, …
    #[must_use]
    pub fn offers(&self) -> &[Offer] {
        &self.offers
    }

    /// Returns the digest that the replicas' keys sign. It does not depend on comments or line
    /// endings, which mail programs may change.
    #[must_use]
    pub fn digest(&self) -> Digest {
        let offers = self
            .offers
            .iter()
            .map(|Offer { host, peer, keys }| (host.to_string(), peer.to_bytes(), keys));
        // This hash uses the same domain as a replica's proof that it possesses its keys. The two
        // cannot be confused, because that proof hashes exactly 64 bytes and this input is always
        // longer.
        hash::hash_of(
            Domain::Possession,
            &("operator file", self.version, self.name.to_string(), offers.collect::<Vec<_>>()),
        )
    }

    /// Serialises the offers and signatures as the text of an operator file.
    #[must_use]
    pub fn to_toml(&self) -> String {
        let entry = |(offer, signature): (&Offer, &Signature)| Entry {
            address: offer.host.to_string(),
            peer_id: offer.peer.to_string(),
            keys: hex::encode(offer.keys.to_bytes()),
            signature: hex::encode(signature.to_bytes()),
        };
        let replica = self.offers.iter().zip(&self.signatures).map(entry).collect();
        // Serialising numbers and strings as TOML cannot fail.
        let text =
            toml::to_string(&File { version: self.version, name: self.name.clone(), replica })
                .unwrap_or_default();
        format!(
            "# An operator file, for `smt-node genesis build`. It holds no secret. It is signed, \
             so do not edit it.\n{text}"
        )
    }

    /// Reads an operator file, and verifies its signatures and proofs of possession. This takes
    /// about a millisecond per replica.
    ///
    /// # Errors
    /// [`OperatorError`].
    pub fn read(file: &Path) -> Result<Operator, OperatorError> {
        let parsed = match FORMAT.toml(file) {
            Err(FormatError::Invalid(_, _, detail)) => Err(detail),
            table => Operator::parse(table?),
        };
        let operator =
            parsed.map_err(|detail| OperatorError::Malformed(file.to_owned(), detail))?;
        let digest = operator.digest();
        let is_signed = |(Offer { keys, .. }, signature): (&Offer, &Signature)| {
            keys.ed25519.verify(digest.as_bytes(), signature) && keys.are_possessed()
        };
        if !operator.offers.iter().zip(&operator.signatures).all(is_signed) {
            return Err(OperatorError::Changed(file.to_owned()));
        }
        Ok(operator)
    }

    /// Parses an operator file without verifying its signatures.
    fn parse(table: toml::Table) -> Result<Operator, String> {
        if table.contains_key("ed25519") {
            return Err("it is a secret key file, which must not leave its machine. Send \
                        NAME.operator instead"
                .to_owned());
        }
        // Strip control characters, because the file comes from a stranger.
        let message = |error: toml::de::Error| error.message().replace(char::is_control, " ");
        let File { version, name, replica } = table.try_into().map_err(message)?;
        if !(1..=SEATS_MAX).contains(&replica.len()) {
            return Err(format!("it has {} replicas instead of 1 to {SEATS_MAX}", replica.len()));
        }
        let entries = replica.iter().zip(1..=SEATS_MAX);
        let parsed = entries.map(|(entry, number)| {
            entry.parse().map_err(|what| format!("replica {number}: {what}"))
        });
        let (offers, signatures) = parsed.collect::<Result<_, _>>()?;
        Ok(Operator { version, name, offers, signatures })
    }
}

impl Entry {
    fn parse(&self) -> Result<(Offer, Signature), &'static str> {
        let bytes = |text: &str| hex::decode(text).unwrap_or_default();
        let offer = Offer {
            host: self.address.parse()?,
            peer: self.peer_id.parse().map_err(|_| "peer_id is no libp2p peer id")?,
            keys: ReplicaKeys::from_bytes(&bytes(&self.keys), BYTES_MAX)
                .map_err(|_| "its keys are damaged")?,
        };
        Ok((
            offer,
            Signature::from_bytes(&bytes(&self.signature), BYTES_MAX)
                .map_err(|_| "its signature is damaged")?,
        ))
    }
}
