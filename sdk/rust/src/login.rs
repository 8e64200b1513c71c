//! Logs in to an endpoint, which proves who the client is. Some getters and networks answer only
//! clients that have logged in.
//!
//! A login is the client's signature on a challenge from the endpoint. The client signs a login
//! when the endpoint first requires it. It then attaches the login to all of that key's requests on
//! the same socket.
//!
//! A login has its own signature domain, so an endpoint cannot pass it off as another kind of
//! signature. It also names the host that was dialled, so an endpoint cannot replay it at another
//! host.
//!
//! The client logs in only on request. That keeps public reads anonymous, and the user of a
//! hardware signer need not approve them.

use crate::connection::Endpoint;
use crate::error::{bad_reply, decode};
use crate::signer::Checked;
use crate::{Connection, Error, Result, lock};
use serde_json::json;
use smt_types::Canonical as _;
use smt_types::login::{CHALLENGE_BYTES, Challenge, Login, SignedLogin};
use std::sync::Arc;

impl Connection {
    /// Sends a request, logging in if necessary. `send` makes one attempt at the given endpoint,
    /// with the given login if there is one.
    ///
    /// If this connection has a signer and the endpoint asks for a login, this logs in and sends
    /// the request again. With `must_log_in`, it logs in without waiting to be asked.
    pub(crate) async fn logged_in<T, F>(
        &self,
        must_log_in: bool,
        send: impl Fn(Arc<Endpoint>, Option<String>) -> F,
    ) -> Result<T>
    where
        F: Future<Output = Result<T>>,
    {
        let endpoint = self.endpoint().await?;
        let Some(signer) = self.reader() else { return send(endpoint, None).await };
        let key = *signer.public()?.as_bytes();
        let known = lock(&endpoint.logins).get(&key).cloned();
        let login = known.as_ref().and_then(|login| login.get().cloned());
        if login.is_some() || !must_log_in {
            match send(endpoint.clone(), login.clone()).await {
                Err(error) if error.is(&["login_required", "bad_login"]) => {}
                result => return result,
            }
        }
        // Several concurrent requests may find the same login refused, and they should share one
        // new login. So discard the stored login only if no other request has already replaced it.
        let shared = {
            let mut logins = lock(&endpoint.logins);
            let shared = logins.entry(key).or_default();
            if login.is_some() && known.is_some_and(|known| Arc::ptr_eq(&known, shared)) {
                *shared = Arc::default();
            }
            shared.clone()
        };
        let login = shared.get_or_try_init(|| Box::pin(self.log_in(&endpoint, signer))).await?;
        let result = send(endpoint.clone(), Some(login.clone())).await;
        if result.as_ref().is_err_and(|error| error.is(&["bad_login"])) {
            lock(&endpoint.logins).remove(&key);
        }
        result
    }

    /// Fetches a challenge from the endpoint, checks that it is for our network, and signs it.
    /// Returns the signed login in hex, ready to be attached to requests.
    async fn log_in(&self, endpoint: &Endpoint, signer: &Checked) -> Result<String> {
        let network = self.network().await?;
        let reply = endpoint.socket.call("smt_getChallenge", &json!({}), None).await?;
        let challenge: Challenge = decode(&reply["challenge"], "challenge", CHALLENGE_BYTES)?;
        if challenge.genesis != network.hash().0 {
            return Err(bad_reply("the endpoint's challenge is for another network"));
        }
        let login = Login::new(challenge, signer.public()?, &endpoint.host);
        let login = login
            .ok_or_else(|| Error::new("invalid_value", "the endpoint's host name is too long"))?;
        let signature = signer.sign(login.id()).await?;
        Ok(hex::encode(SignedLogin { login, signature }.to_bytes()))
    }
}
