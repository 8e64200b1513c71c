//! A typed, blocking JSON-RPC client that calls one node over HTTP.
//!
//! For HTTPS, the endpoint's certificate must come from an authority that this system trusts, or
//! from an authority in the file that the environment variable `SSL_CERT_FILE` names.
//!
//! The client does not sanitise the texts in answers, so a malicious endpoint can put any
//! characters into them. Print them through [`smt_base::output`].

use crate::error::{ErrorKind, RpcError};
use crate::methods::{GetChallenge, GetGenesis, MethodDef};
use crate::schema::{GenesisQuery, GenesisReply};
use serde_json::{Value, json};
use smt_base::output::one_line;
use smt_client::EndpointUrl;
use smt_types::crypto::SecretKey;
use smt_types::genesis::{GENESIS_PART_BYTES, MAX_GENESIS_BYTES};
use smt_types::login::{CHALLENGE_BYTES, Challenge, Login};
use smt_types::{Canonical as _, Digest};
use std::fmt;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;
use ureq::tls::{RootCerts, TlsConfig};

/// Maximum length of a reply in bytes, somewhat more than a server sends.
const REPLY_BYTES_MAX: u64 = 16 << 20;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Extra time for a reply, beyond the time that the request asks the server to wait.
const TIMEOUT_MARGIN: Duration = Duration::from_secs(10);

/// Why a call failed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ClientError {
    /// The server answered with an error.
    #[error(transparent)]
    Rpc(#[from] RpcError),
    /// No answer. The server may or may not have handled the request.
    #[error("no answer from {url}")]
    Transport {
        /// The endpoint.
        url: String,
        /// The cause.
        #[source]
        source: Box<ureq::Error>,
    },
    /// The answer is not JSON-RPC, or does not have the type that the method returns.
    #[error("{url} sent an invalid answer to {method}: {}", one_line(text))]
    Protocol {
        /// The endpoint.
        url: String,
        /// The method.
        method: &'static str,
        /// What is wrong.
        text: String,
    },
}

impl ClientError {
    /// Returns the error's kind, if the server has answered.
    #[must_use]
    pub fn kind(&self) -> Option<ErrorKind> {
        match self {
            ClientError::Rpc(error) => Some(error.kind),
            _ => None,
        }
    }

    /// Returns whether the same call may succeed later. A call that got no answer is retryable,
    /// because a signed payment or operation takes effect at most once. But do not repeat an
    /// unanswered `smt_faucet`, which makes a new payment each time.
    #[must_use]
    pub fn retryable(&self) -> bool {
        match self {
            ClientError::Rpc(error) => error.retryable,
            ClientError::Transport { .. } => true,
            ClientError::Protocol { .. } => false,
        }
    }
}

/// Default endpoints of `smt-node dev` and `smt-node run`.
pub const DEFAULTS: [SocketAddr; 2] = [
    SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 9100),
    SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 9401),
];

/// A client of one endpoint. Clones are cheap and share connections.
#[derive(Clone)]
pub struct Client {
    url: EndpointUrl,
    agent: ureq::Agent,
    /// The value of the `Authorization` header: the URL's password, or the token for `admin_*`
    /// methods.
    authorization: Option<String>,
    next_id: Arc<AtomicU64>,
    user: OnceLock<Arc<User>>,
}

struct User {
    key: SecretKey,
    genesis_hash: Digest,
    login: Mutex<String>,
}

impl fmt::Debug for Client {
    /// Formats the URL only, so that the admin token never reaches a log.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Client").field("url", &self.url).finish_non_exhaustive()
    }
}

/// Returns the TLS settings for HTTPS, which verify certificates against the system's root
/// certificates.
#[must_use]
pub fn tls() -> TlsConfig {
    #[allow(deprecated, reason = "the workspace uses ring")]
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    TlsConfig::builder()
        .root_certs(RootCerts::PlatformVerifier)
        .unversioned_rustls_crypto_provider(provider)
        .build()
}

impl Client {
    /// Creates a client for `url`, which connects at its first call.
    #[must_use]
    pub fn new(url: EndpointUrl) -> Client {
        // Ignore the proxy settings in the environment, because a proxy would also receive calls to
        // this machine.
        let config = ureq::Agent::config_builder()
            .http_status_as_error(false)
            .proxy(None)
            .max_redirects(0)
            .tls_config(tls())
            .timeout_connect(Some(CONNECT_TIMEOUT))
            .build();
        Client {
            authorization: url.authorization(),
            url,
            agent: config.new_agent(),
            next_id: Arc::default(),
            user: OnceLock::new(),
        }
    }

    /// Adds the token for `admin_*` methods.
    #[must_use]
    pub fn with_token(self, token: &str) -> Client {
        Client { authorization: Some(format!("Bearer {token}")), ..self }
    }

    /// Logs in with `key`. All further calls carry the login, which is renewed when it expires. If
    /// the client has already logged in, it keeps its first key.
    ///
    /// # Errors
    /// As [`Client::login`].
    pub fn log_in(&self, key: &SecretKey, genesis_hash: Digest) -> Result<(), ClientError> {
        let login = Mutex::new(self.login(key, genesis_hash)?);
        self.user.get_or_init(|| Arc::new(User { key: key.clone(), genesis_hash, login }));
        Ok(())
    }

    /// Fetches a challenge and signs it with `key`. Returns the value for the `login` field of
    /// requests to this endpoint.
    ///
    /// # Errors
    /// As [`Client::call`]; also if the challenge is not for the network with `genesis_hash`.
    pub fn login(&self, key: &SecretKey, genesis_hash: Digest) -> Result<String, ClientError> {
        let reply = self.send(GetChallenge::NAME, &json!({}), None)?;
        let login = || {
            let bytes = hex::decode(reply.get("challenge")?.as_str()?).ok()?;
            let challenge = Challenge::from_bytes(&bytes, CHALLENGE_BYTES).ok()?;
            // The login names the host that we have dialled, so that other hosts reject it.
            let login = Login::new(challenge, key.public(), self.url.host())?;
            (challenge.genesis == genesis_hash.0).then(|| hex::encode(login.sign(key).to_bytes()))
        };
        let text = "it is no challenge of this network".to_owned();
        login().ok_or_else(|| ClientError::Protocol {
            url: self.url.to_string(),
            method: GetChallenge::NAME,
            text,
        })
    }

    /// Returns the endpoint's URL without its password, for messages.
    #[must_use]
    pub fn url(&self) -> &str {
        self.url.as_str()
    }

    /// Returns the endpoint, for opening another connection to it.
    #[must_use]
    pub fn endpoint(&self) -> &EndpointUrl {
        &self.url
    }

    /// Calls a method: `client.call::<GetAccount>(&ByAddress { address })`.
    ///
    /// # Errors
    /// [`ClientError::Rpc`] if the server has answered with an error. The other variants mean that
    /// no valid answer has arrived.
    pub fn call<M: MethodDef>(&self, params: &M::Params) -> Result<M::Reply, ClientError> {
        let protocol = |text: String| ClientError::Protocol {
            url: self.url.to_string(),
            method: M::NAME,
            text,
        };
        let params = serde_json::to_value(params).map_err(|error| protocol(error.to_string()))?;
        let reply = self.call_value(M::NAME, params)?;
        serde_json::from_value(reply).map_err(|error| protocol(error.to_string()))
    }

    /// Calls `smt_getGenesis`. If the genesis file is too large for one reply, downloads it in
    /// parts. The result has no `file` if the endpoint announces an oversized file, or sends a part
    /// that is missing or too long. Nothing in the result is verified.
    ///
    /// # Errors
    /// [`ClientError`].
    pub fn genesis(&self) -> Result<GenesisReply, ClientError> {
        let reply = self.call::<GetGenesis>(&GenesisQuery::default())?;
        let is_possible =
            |length: &u32| usize::try_from(*length).is_ok_and(|length| length <= MAX_GENESIS_BYTES);
        let (None, Some(length)) = (&reply.file, reply.file_bytes.filter(is_possible)) else {
            return Ok(reply);
        };
        let mut file = Vec::new();
        for offset in (0..length).step_by(GENESIS_PART_BYTES) {
            let part = self
                .call::<GetGenesis>(&GenesisQuery { triangle: None, offset: Some(offset) })?
                .part;
            let Some(part) = part.filter(|part| part.0.len() <= GENESIS_PART_BYTES) else {
                return Ok(reply);
            };
            file.extend(part.0);
        }
        Ok(GenesisReply { file: Some(file.into()), ..reply })
    }

    /// Calls a method by name with parameters in JSON form. If the node refuses the client's login,
    /// which may have expired, logs in again and retries once.
    ///
    /// # Errors
    /// As [`Client::call`].
    pub fn call_value(&self, method: &'static str, params: Value) -> Result<Value, ClientError> {
        let Some(user) = self.user.get() else { return self.send(method, &params, None) };
        let cached_login = || user.login.lock().unwrap_or_else(PoisonError::into_inner);
        let login = cached_login().clone();
        match self.send(method, &params, Some(login)) {
            Err(error) if error.kind() == Some(ErrorKind::BadLogin) => {
                let login = self.login(&user.key, user.genesis_hash)?;
                cached_login().clone_from(&login);
                self.send(method, &params, Some(login))
            }
            reply => reply,
        }
    }

    /// Fetches the text of the node's `/metrics`. Returns `None` if the node does not answer or a
    /// proxy hides that path.
    #[must_use]
    pub fn metrics(&self) -> Option<String> {
        let request = self.authorized(self.agent.get(self.url.join("metrics")));
        let mut response =
            request.config().timeout_global(Some(TIMEOUT_MARGIN)).build().call().ok()?;
        response.body_mut().read_to_string().ok().filter(|_| response.status().is_success())
    }

    fn authorized<B>(&self, request: ureq::RequestBuilder<B>) -> ureq::RequestBuilder<B> {
        match &self.authorization {
            Some(authorization) => request.header("authorization", authorization),
            None => request,
        }
    }

    /// Sends one JSON-RPC request and returns its result. The time limit is the request's
    /// `timeout_ms`, which is how long the server may wait before it answers, plus
    /// `TIMEOUT_MARGIN`.
    fn send(
        &self,
        method: &'static str,
        params: &Value,
        login: Option<String>,
    ) -> Result<Value, ClientError> {
        let protocol =
            |text: String| ClientError::Protocol { url: self.url.to_string(), method, text };
        let transport = |source: ureq::Error| ClientError::Transport {
            url: self.url.to_string(),
            source: Box::new(source),
        };
        let wait = params
            .get("timeout_ms")
            .and_then(Value::as_u64)
            .unwrap_or(u64::from(crate::schema::TIMEOUT_MS_DEFAULT))
            .min(u64::from(crate::schema::TIMEOUT_MS_MAX));
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        let mut request = json!({ "jsonrpc": "2.0", "id": id, "method": method, "params": params });
        if let Some((fields, login)) = request.as_object_mut().zip(login) {
            fields.insert("login".to_owned(), login.into());
        }
        let call = self
            .agent
            .post(self.url())
            .config()
            .timeout_global(Some(Duration::from_millis(wait).saturating_add(TIMEOUT_MARGIN)))
            .build()
            .header("content-type", "application/json");
        let mut response = self.authorized(call).send(request.to_string()).map_err(transport)?;
        let body = response
            .body_mut()
            .with_config()
            .limit(REPLY_BYTES_MAX)
            .read_to_vec()
            .map_err(transport)?;
        let Ok(Value::Object(mut reply)) = serde_json::from_slice(&body) else {
            if response.status() == 401 {
                let text = "status 401, so the URL's user or password is missing or wrong";
                return Err(protocol(text.into()));
            }
            return Err(protocol(format!(
                "status {}, {} bytes that are no JSON object",
                response.status(),
                body.len()
            )));
        };
        if let Some(error) = reply.remove("error") {
            return match serde_json::from_value::<RpcError>(error) {
                Ok(error) => Err(ClientError::Rpc(error)),
                Err(error) => Err(protocol(format!("an unreadable error: {error}"))),
            };
        }
        if reply.get("id").and_then(Value::as_u64) != Some(id) {
            return Err(protocol("the reply has another id".into()));
        }
        reply.remove("result").ok_or_else(|| protocol("neither result nor error".into()))
    }
}
