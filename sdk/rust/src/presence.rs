//! Keeps a user present in an object.
//!
//! The object holds a *session* for the user, with a lease that has to be renewed. A session
//! belongs to one socket. Before joining, the client deposits a *will* at the node: a signed
//! `leave` call, which the node submits when the socket closes. A background task renews the lease
//! and the will, and starts a new session after a reconnect.

use crate::connection::{Link, PATIENCE};
use crate::data::arguments;
use crate::key::random;
use crate::{Data, Error, Result, SharedObject, lock};
use serde_json::json;
use smt_types::Canonical as _;
use std::sync::{Arc, Mutex, Weak};
use std::{marker::PhantomData, time::Duration};
use tokio::sync::oneshot;
use tokio::time::{self, Instant};

const JOIN: u32 = 0xFFFF_FF01;
const LEAVE: u32 = 0xFFFF_FF02;
/// The interval between renewals, which is a third of the lease.
const RENEWAL: Duration = Duration::from_secs(20);
/// The pause after a renewal that has failed.
const RETRY: Duration = Duration::from_secs(5);
/// The pause before rejoining after a lost socket.
const REJOIN: Duration = Duration::from_millis(50);

/// The presence field of an object.
pub struct Presence<T> {
    object: SharedObject,
    value: PhantomData<T>,
}

/// A user's presence. It lasts, across lost connections, until you leave, drop it, or close the
/// connection.
#[must_use = "dropping it leaves"]
pub struct PresenceSession<T> {
    member: Arc<tokio::sync::Mutex<Member<T>>>,
    error: Arc<Mutex<Option<Error>>>,
    _alive: oneshot::Sender<()>,
}

struct Member<T> {
    object: SharedObject,
    /// The last value that the object accepted. It is `None` before joining and after leaving.
    value: Option<Arc<T>>,
    will: Option<Will>,
    /// A session from an earlier socket that we still have to end, because its node may have died
    /// without submitting the will.
    abandoned: Option<u64>,
}

struct Will {
    session: u64,
    link: Weak<Link>,
    signed_at: Instant,
}

impl<T: Data> Presence<T> {
    /// Creates the presence client of an object whose program has a field `Presence<T>`.
    pub fn new(object: &SharedObject) -> Presence<T> {
        Presence { object: object.without_journal(), value: PhantomData }
    }

    /// Makes the client's key present with this value. It fails as [`SharedObject::change`] does.
    pub async fn join(&self, value: T) -> Result<PresenceSession<T>> {
        let member =
            Member { object: self.object.clone(), value: None, will: None, abandoned: None };
        let (member, error) = (Arc::new(tokio::sync::Mutex::new(member)), Arc::default());
        let (alive, dropped) = oneshot::channel();
        let mut joining = member.clone().lock_owned().await;
        // Spawn the task before joining, so that it cleans up if the join fails or is cancelled.
        tokio::spawn(maintain(member.clone(), Arc::clone(&error), dropped));
        joining.join(Arc::new(value)).await?;
        Ok(PresenceSession { member, error, _alive: alive })
    }
}

impl<T: Data> PresenceSession<T> {
    /// Changes the user's value. After an error, the session keeps its previous value.
    pub async fn update(&self, value: T) -> Result<()> {
        self.member.lock().await.join(Arc::new(value)).await
    }

    /// Ends the session, and waits until the object knows.
    pub async fn leave(self) -> Result<()> {
        self.member.lock().await.leave().await
    }

    /// Returns the error of the last renewal, if it failed. The session keeps retrying.
    pub fn error(&self) -> Option<Error> {
        lock(&self.error).clone()
    }
}

async fn maintain<T: Data>(
    member: Arc<tokio::sync::Mutex<Member<T>>>,
    error: Arc<Mutex<Option<Error>>>,
    dropped: oneshot::Receiver<()>,
) {
    let renew = async {
        loop {
            let link = member.lock().await.will.as_ref().and_then(|will| will.link.upgrade());
            let (ended, has_failed) =
                (link.map(|link| link.socket.ended()), lock(&error).is_some());
            if let Some(ended) = ended.filter(|_| !has_failed) {
                drop(time::timeout(RENEWAL, ended).await);
            }
            time::sleep(if has_failed { RETRY } else { REJOIN }).await;
            let mut member = member.lock().await;
            let Some(value) = member.value.clone() else { return };
            let outcome = member.join(value).await;
            *lock(&error) = outcome.err();
            if member.object.connection.is_closed() {
                return;
            }
        }
    };
    tokio::select! {
        _ = dropped => {}
        () = renew => {}
    }
    // If leaving fails, the session ends when its lease runs out.
    drop(member.lock().await.leave().await);
}

impl<T: Data> Member<T> {
    async fn join(&mut self, value: Arc<T>) -> Result<()> {
        let mut joined = self.join_once(&value).await;
        if joined.as_ref().is_err_and(|error| error.kind == "session_ended") {
            self.withdraw().await;
            joined = self.join_once(&value).await;
        }
        joined?;
        self.value = Some(value);
        self.end_abandoned().await;
        Ok(())
    }

    async fn join_once(&mut self, value: &T) -> Result<()> {
        let connection = &self.object.connection;
        let will = connection.repeat(connection.deadline(PATIENCE), || self.deposit()).await?;
        let session = will.session;
        let earlier = self.will.replace(will).map(|will| will.session);
        self.abandoned = self.abandoned.or(earlier.filter(|earlier| *earlier != session));
        self.object.change(JOIN, &[&session, value]).await
    }

    /// Ensures that the node at the current socket holds a recently signed will, and returns that
    /// will. A new socket gets a new session.
    async fn deposit(&self) -> Result<Will> {
        let (SharedObject { connection, address, .. }, signer) =
            (&self.object, self.object.signer()?);
        let open = connection.link().await?;
        let link = Arc::downgrade(&open);
        let session = match self.will.as_ref().filter(|will| will.link.ptr_eq(&link)) {
            Some(will) if will.signed_at.elapsed() < RENEWAL => return Ok(Will { link, ..*will }),
            Some(will) => will.session,
            None => u64::from_le_bytes(random()),
        };
        let (signed_at, arguments) = (Instant::now(), arguments(&[&session], address.prefix())?);
        let (signed, _) = connection.sign_call(signer, None, *address, LEAVE, &arguments).await?;
        let params =
            json!({ "name": session.to_string(), "operation": hex::encode(signed.to_bytes()) });
        open.socket.call("smt_setWill", &params, None).await?;
        Ok(Will { session, link, signed_at })
    }

    async fn leave(&mut self) -> Result<()> {
        self.value = None;
        let Some(Will { session, .. }) = self.will else { return Ok(()) };
        self.end_abandoned().await;
        let left = self.object.change(LEAVE, &[&session]).await;
        self.withdraw().await;
        // If the connection was closed, the node has submitted the will, so the session ends
        // anyway.
        if self.object.connection.is_closed() { Ok(()) } else { left }
    }

    async fn end_abandoned(&mut self) {
        if let Some(session) = self.abandoned.take() {
            drop(self.object.change::<()>(LEAVE, &[&session]).await);
        }
    }

    /// Withdraws the will from the node. Errors are ignored, because a leftover will only ends a
    /// session that is already over.
    async fn withdraw(&mut self) {
        if let Some((link, session)) =
            self.will.take().and_then(|will| Some((will.link.upgrade()?, will.session)))
        {
            drop(
                link.socket
                    .call("smt_setWill", &json!({ "name": session.to_string() }), None)
                    .await,
            );
        }
    }
}
