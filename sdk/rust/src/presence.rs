//! Tells an object that a user is online, for example so that it can list who is in a room.
//!
//! The user joins with a value, such as a name, and the object then holds a session for the user.
//! The session has a lease, and expires unless the client renews it by joining again.
//!
//! A user who disconnects should disappear without waiting for the lease. So before joining, the
//! client deposits a will at the node: a signed `leave` call, which the node submits when the
//! socket closes. A session therefore belongs to one socket.
//!
//! A background task renews the lease and the will, and starts a new session after a reconnect.

use crate::call::Terms;
use crate::connection::{DEFAULT_TIMEOUT, Endpoint};
use crate::data::arguments;
use crate::key::random;
use crate::{Data, Error, Result, SharedObject, lock};
use serde_json::json;
use smt_types::Canonical as _;
use std::sync::{Arc, Mutex, Weak};
use std::{marker::PhantomData, time::Duration};
use tokio::sync::oneshot;
use tokio::time::{self, Instant};

/// The id of the method that starts, updates or renews a session.
const JOIN: u32 = 0xFFFF_FF01;
/// The id of the method that ends a session.
const LEAVE: u32 = 0xFFFF_FF02;
/// The interval between renewals, which is a third of the lease.
const RENEWAL: Duration = Duration::from_secs(20);
/// The pause after a renewal that has failed.
const RETRY: Duration = Duration::from_secs(5);
/// The pause before rejoining after a lost socket.
const REJOIN: Duration = Duration::from_millis(50);

/// The client for joining an object that tracks who is online. `T` is the type of each user's
/// value.
pub struct Presence<T> {
    object: SharedObject,
    value: PhantomData<T>,
}

/// A user's presence. It lasts, across lost connections, until you leave, drop it, or close the
/// connection.
#[must_use = "dropping it leaves"]
pub struct PresenceSession<T> {
    state: Arc<tokio::sync::Mutex<SessionState<T>>>,
    error: Arc<Mutex<Option<Error>>>,
    /// Dropping this sender tells the background task to leave.
    _alive: oneshot::Sender<()>,
}

struct SessionState<T> {
    object: SharedObject,
    /// The last value that the object accepted. It is `None` before joining and after leaving.
    value: Option<Arc<T>>,
    will: Option<Will>,
    /// A session from an earlier socket that we still have to end, because its node may have died
    /// without submitting the will.
    abandoned: Option<u64>,
}

struct Will {
    /// The random id of the session that the will ends.
    session: u64,
    /// The socket whose closing triggers the will.
    endpoint: Weak<Endpoint>,
    signed_at: Instant,
}

impl<T: Data> Presence<T> {
    /// Creates the presence client of an object whose program has a field `Presence<T>`.
    pub fn new(object: &SharedObject) -> Presence<T> {
        Presence { object: object.with_id(None), value: PhantomData }
    }

    /// Joins the object with `value` under the client's key, and keeps the session alive in the
    /// background. It fails with the same errors as [`SharedObject::change`].
    pub async fn join(&self, value: T) -> Result<PresenceSession<T>> {
        let state =
            SessionState { object: self.object.clone(), value: None, will: None, abandoned: None };
        let (state, error) = (Arc::new(tokio::sync::Mutex::new(state)), Arc::default());
        let (alive, dropped) = oneshot::channel();
        let mut joining = state.clone().lock_owned().await;
        // Spawn the task before joining, so that it cleans up if the join fails or is cancelled.
        tokio::spawn(maintain(state.clone(), Arc::clone(&error), dropped));
        joining.join(Arc::new(value)).await?;
        Ok(PresenceSession { state, error, _alive: alive })
    }
}

impl<T: Data> PresenceSession<T> {
    /// Changes the user's value. After an error, the session keeps its previous value.
    pub async fn update(&self, value: T) -> Result<()> {
        self.state.lock().await.join(Arc::new(value)).await
    }

    /// Ends the session, and waits until the object has run the `leave` call.
    pub async fn leave(self) -> Result<()> {
        self.state.lock().await.leave().await
    }

    /// Returns the error of the last renewal, if it failed. The session keeps retrying.
    pub fn error(&self) -> Option<Error> {
        lock(&self.error).clone()
    }
}

/// Joins again whenever a renewal is due or the socket has closed, and stores the result of each
/// attempt in `error`. Leaves once the session is `dropped` or the connection is closed.
async fn maintain<T: Data>(
    state: Arc<tokio::sync::Mutex<SessionState<T>>>,
    error: Arc<Mutex<Option<Error>>>,
    dropped: oneshot::Receiver<()>,
) {
    let renew = async {
        loop {
            let endpoint =
                state.lock().await.will.as_ref().and_then(|will| will.endpoint.upgrade());
            let (ended, has_failed) =
                (endpoint.map(|endpoint| endpoint.socket.ended()), lock(&error).is_some());
            if let Some(ended) = ended.filter(|_| !has_failed) {
                drop(time::timeout(RENEWAL, ended).await);
            }
            time::sleep(if has_failed { RETRY } else { REJOIN }).await;
            let mut state = state.lock().await;
            let Some(value) = state.value.clone() else { return };
            let outcome = state.join(value).await;
            *lock(&error) = outcome.err();
            if state.object.connection.is_closed() {
                return;
            }
        }
    };
    tokio::select! {
        _ = dropped => {}
        () = renew => {}
    }
    // If leaving fails, the session ends when its lease runs out.
    drop(state.lock().await.leave().await);
}

impl<T: Data> SessionState<T> {
    /// Starts or renews the session with `value`. If the object reports that the session has
    /// already ended, this tries once more with a new session.
    async fn join(&mut self, value: Arc<T>) -> Result<()> {
        let mut joined = self.join_once(&value).await;
        if joined.as_ref().is_err_and(|error| error.kind == "session_ended") {
            self.withdraw_will().await;
            joined = self.join_once(&value).await;
        }
        joined?;
        self.value = Some(value);
        self.end_abandoned().await;
        Ok(())
    }

    /// Deposits a will, and then calls the object's `join` method for the will's session. If that
    /// is a new session, the previous session is remembered in `abandoned`.
    async fn join_once(&mut self, value: &T) -> Result<()> {
        let connection = &self.object.connection;
        let will =
            connection.repeat(connection.deadline(DEFAULT_TIMEOUT), || self.deposit_will()).await?;
        let session = will.session;
        let earlier = self.will.replace(will).map(|will| will.session);
        self.abandoned = self.abandoned.or(earlier.filter(|earlier| *earlier != session));
        self.object.change(JOIN, &[&session, value]).await
    }

    /// Ensures that the node at the current socket holds a recently signed will, and returns that
    /// will. A new socket gets a new session.
    async fn deposit_will(&self) -> Result<Will> {
        let (SharedObject { connection, address, .. }, signer) =
            (&self.object, self.object.signer()?);
        let open = connection.endpoint().await?;
        let endpoint = Arc::downgrade(&open);
        let session = match self.will.as_ref().filter(|will| will.endpoint.ptr_eq(&endpoint)) {
            Some(will) if will.signed_at.elapsed() < RENEWAL => {
                return Ok(Will { endpoint, ..*will });
            }
            Some(will) => will.session,
            None => u64::from_le_bytes(random()),
        };
        let (signed_at, arguments) = (Instant::now(), arguments(&[&session], address.prefix())?);
        // Sign the call without sending it. `None` gives it a new lane of its own.
        let terms = Terms { object: *address, method: LEAVE, arguments: &arguments };
        let (signed, _) = connection.sign_next(signer, None, terms).await?;
        let params =
            json!({ "name": session.to_string(), "operation": hex::encode(signed.to_bytes()) });
        open.socket.call("smt_setWill", &params, None).await?;
        Ok(Will { session, endpoint, signed_at })
    }

    async fn leave(&mut self) -> Result<()> {
        self.value = None;
        let Some(Will { session, .. }) = self.will else { return Ok(()) };
        self.end_abandoned().await;
        let left = self.object.change(LEAVE, &[&session]).await;
        self.withdraw_will().await;
        // If the connection was closed, the node has submitted the will, so the session ends
        // anyway.
        if self.object.connection.is_closed() { Ok(()) } else { left }
    }

    /// Ends the session of an earlier socket, if there is one. Errors are ignored, because that
    /// session's lease runs out anyway.
    async fn end_abandoned(&mut self) {
        if let Some(session) = self.abandoned.take() {
            drop(self.object.change::<()>(LEAVE, &[&session]).await);
        }
    }

    /// Withdraws the will from the node, by setting it without an operation. Errors are ignored: if
    /// the node submits the will after all, the call affects only a session that we no longer use.
    async fn withdraw_will(&mut self) {
        if let Some((endpoint, session)) =
            self.will.take().and_then(|will| Some((will.endpoint.upgrade()?, will.session)))
        {
            drop(
                endpoint
                    .socket
                    .call("smt_setWill", &json!({ "name": session.to_string() }), None)
                    .await,
            );
        }
    }
}
