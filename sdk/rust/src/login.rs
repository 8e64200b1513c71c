//! Tells an endpoint who is reading.
//!
//! A key logs in when the endpoint first asks for it, and the login then goes with that key's calls
//! on the same socket. It has its own signature domain and names the host that was dialled, so an
//! endpoint can use it neither as anything else nor anywhere else.

use crate::connection::Link;
use crate::endpoint::decode;
use crate::error::bad_reply;
use crate::signer::Checked;
use crate::{Connection, Error, Result, lock};
use serde_json::json;
use smt_types::Canonical as _;
use smt_types::login::{CHALLENGE_BYTES, Challenge, Login, SignedLogin};
use std::sync::Arc;

impl Connection {
    /// Sends a request with the login that the endpoint needs, if this connection has a key.
    /// `is_needed`: do not wait to be asked.
    pub(crate) async fn logged_in<T, F>(
        &self,
        is_needed: bool,
        send: impl Fn(Arc<Link>, Option<String>) -> F,
    ) -> Result<T>
    where
        F: Future<Output = Result<T>>,
    {
        let link = self.link().await?;
        let Some(signer) = self.reader() else { return send(link, None).await };
        let key = *signer.public()?.as_bytes();
        let known = lock(&link.logins).get(&key).cloned();
        let login = known.as_ref().and_then(|login| login.get().cloned());
        if login.is_some() || !is_needed {
            match send(link.clone(), login.clone()).await {
                Err(error) if error.is(&["login_required", "login_expired", "bad_login"]) => {}
                result => return result,
            }
        }
        // Requests that have met the same refusal share one new login.
        let shared = {
            let mut logins = lock(&link.logins);
            let shared = logins.entry(key).or_default();
            if login.is_some() && known.is_some_and(|known| Arc::ptr_eq(&known, shared)) {
                *shared = Arc::default();
            }
            shared.clone()
        };
        let login = shared.get_or_try_init(|| Box::pin(self.log_in(&link, signer))).await?;
        let result = send(link.clone(), Some(login.clone())).await;
        if result.as_ref().is_err_and(|error| error.is(&["login_expired", "bad_login"])) {
            lock(&link.logins).remove(&key);
        }
        result
    }

    async fn log_in(&self, link: &Link, signer: &Checked) -> Result<String> {
        let network = self.network().await?;
        let reply = link.socket.call("smt_getChallenge", &json!({}), None).await?;
        let challenge: Challenge = decode(&reply["challenge"], "challenge", CHALLENGE_BYTES)?;
        if challenge.genesis != network.hash().0 {
            return Err(bad_reply("the endpoint's challenge is for another network"));
        }
        let login = Login::new(challenge, signer.public()?, &link.host);
        let login = login
            .ok_or_else(|| Error::new("invalid_value", "the endpoint's host name is too long"))?;
        let signature = signer.sign(login.id()).await?;
        Ok(hex::encode(SignedLogin { login, signature }.to_bytes()))
    }
}
