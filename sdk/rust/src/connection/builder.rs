//! The builder with which an application configures a connection: the URLs of its endpoints, and
//! the genesis that it trusts.

use super::{Connection, Inner};
use crate::{Digest, EndpointUrl, Error, Network, Result};
use std::marker::PhantomData;
use std::sync::Arc;
use tokio::sync::{OnceCell, watch};

/// Prepares a [`Connection`], or a [blocking one](crate::blocking::Connection).
#[must_use = "`build` makes the connection"]
pub struct Builder<C = Connection> {
    endpoints: Result<Vec<EndpointUrl>>,
    genesis: Result<Option<Digest>>,
    genesis_file: Option<Vec<u8>>,
    network: Option<Network>,
    makes: PhantomData<C>,
}

impl<C: From<Connection>> Builder<C> {
    /// Starts a builder for these URLs. An invalid URL is reported later, by `build`.
    pub(crate) fn new(endpoints: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        let endpoints = endpoints
            .into_iter()
            .zip(1..)
            .map(|(url, place)| parse_endpoint(url.as_ref(), place))
            .collect();
        Builder {
            endpoints,
            genesis: Ok(None),
            genesis_file: None,
            network: None,
            makes: PhantomData,
        }
    }

    /// Sets the network's genesis hash. The connection then uses only endpoints of that network,
    /// and signs only for that network. Get the hash from a source that you trust, not from an
    /// endpoint.
    pub fn genesis(self, hash: Digest) -> Self {
        Builder { genesis: Ok(Some(hash)), ..self }
    }

    /// Like [`genesis`](Self::genesis), with the hash as 64 hex digits.
    pub fn genesis_hex(self, hash: &str) -> Self {
        let hash = Digest::from_hex(hash)
            .ok_or_else(|| Error::new("invalid_value", "a genesis hash has 64 hex digits"));
        Builder { genesis: hash.map(Some), ..self }
    }

    /// Supplies the contents of the genesis file, so that a large file need not be downloaded. The
    /// contents are verified against the genesis hash.
    pub fn genesis_file(self, file: Vec<u8>) -> Self {
        Builder { genesis_file: Some(file), ..self }
    }

    /// Supplies a network that is already verified, so that the connection need not fetch its
    /// genesis.
    pub fn network(self, network: Network) -> Self {
        Builder { network: Some(network), ..self }
    }

    /// Builds the connection, which opens its socket on the first call. Fails with `invalid_value`
    /// if there is no endpoint, if a URL or the genesis hash is malformed, or if that hash does not
    /// match the supplied network.
    pub fn build(self) -> Result<C> {
        let (endpoints, named, known) =
            (self.endpoints?, self.genesis?, self.network.as_ref().map(Network::hash));
        if endpoints.is_empty() {
            return Err(Error::new("invalid_value", "a connection needs an endpoint"));
        }
        if named.zip(known).is_some_and(|(named, known)| named != known) {
            return Err(Error::new(
                "invalid_value",
                "the network has another genesis hash than the one that is named",
            ));
        }
        let inner = Inner {
            endpoints,
            genesis: named.or(known),
            genesis_file: self.genesis_file,
            downloads: Default::default(),
            network: OnceCell::new_with(self.network),
            route: Default::default(),
            opening: Default::default(),
            is_closed: watch::Sender::new(false),
            objects: Default::default(),
            queues: Default::default(),
            clock_lags: Default::default(),
        };
        Ok(Connection {
            inner: Arc::new(inner),
            timeout: None,
            reader: None,
            near: None,
            payer: Default::default(),
        }
        .into())
    }
}

/// Parses an endpoint's URL. The error names the endpoint by its position, `place`, because the URL
/// may hold a secret.
fn parse_endpoint(text: &str, place: usize) -> Result<EndpointUrl> {
    text.parse().map_err(|why| Error::new("invalid_value", format!("endpoint {place}: {why}")))
}
