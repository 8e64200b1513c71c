//! The four mutators that a [`Presence`](super::Presence) field adds to its object.
//!
//! The program can have two hooks: its `#[joined]` method runs when a user becomes present, and its
//! `#[left]` method when the user's last session has ended. The mutators load the object's other
//! fields only to run a hook.
//!
//! Clients call `join` and `leave` for their sessions, and renew a session's lease by joining
//! again. The object schedules the other two mutators itself: the [sweep](super) expires leases,
//! and a farewell runs the `#[left]` hook for one user.

use super::sessions::{LEASE_MS, SessionStore, Sessions};
use crate::call::{Answer, Result};
use crate::cbor::Reader;
use crate::context::{caller, now, object};
use crate::data::{Address, Data};
use crate::description::{Method, Named};
use crate::dispatch::{Entry, Handler, INIT, Object, presence_field};
use crate::reach::{Arguments, cancel};
use crate::state::{read, write};
use crate::{ensure, host};

// The method ids, from the range that is reserved for the SDK.
pub(crate) const JOIN: u32 = INIT + 1;
pub(crate) const LEAVE: u32 = INIT + 2;
const SWEEP: u32 = INIT + 3;
const FAREWELL: u32 = INIT + 4;

/// The maximum size of the value that a session shows to other users, such as a status.
const VALUE_BYTES_MAX: usize = 1024;

/// The maximum number of users that one sweep visits. A call's fuel suffices for that many even if
/// each has the maximum number of sessions, with values of the maximum size.
const BATCH: usize = 32;

/// The period of the sweep, in milliseconds. The sweep is a repeated call, so that it runs again
/// after a failure.
const REPEAT_MS: u64 = 1_000;

/// The key that stores the number of the scheduled sweep. It does not contain the field's name, so
/// that the sweep can still be cancelled after an upgrade has renamed the field.
const TIMER: &[u8] = b"#presence\0";

pub(super) const fn all<O: Object, T: Data>() -> [Entry; 4] {
    const SESSION: Named = Named { name: "session", of: <u64 as Data>::TYPE };
    /// Describes a mutator that accepts no money and returns nothing.
    const fn entry(
        id: u32,
        name: &'static str,
        arguments: &'static [Named],
        handler: Handler,
    ) -> Entry {
        Entry {
            method: Method {
                id,
                name,
                text: "",
                kind: "mutator",
                is_payable: false,
                caller_pays: false,
                arguments,
                returns: <() as Data>::TYPE,
            },
            handler,
        }
    }
    [
        entry(
            JOIN,
            "presence_join",
            const { &[SESSION, Named { name: "value", of: <T as Data>::TYPE }] },
            |from| {
                let (session, value): (u64, T) = arguments(from)?;
                join::<O>(session, value.to_bytes()).into_bytes()
            },
        ),
        entry(LEAVE, "presence_leave", &[SESSION], |from| {
            arguments(from).map(|(id,)| leave::<O>(id)).into_bytes()
        }),
        entry(SWEEP, "presence_sweep", &[], |_| {
            ensure_scheduled().map(|()| sweep::<O>()).into_bytes()
        }),
        entry(
            FAREWELL,
            "presence_left",
            &[Named { name: "user", of: <Address as Data>::TYPE }],
            |from| {
                ensure_scheduled()
                    .and(arguments(from))
                    .and_then(|(user,)| farewell::<O>(user))
                    .into_bytes()
            },
        ),
    ]
}

fn arguments<A: Data>(from: &Reader) -> Result<A> {
    Ok(A::from_bytes(from.0)?)
}

/// Fails unless the caller is the object itself, as it is in a scheduled call.
fn ensure_scheduled() -> Result<()> {
    ensure!(caller() == object(), "not_allowed", "only the object itself calls this method");
    Ok(())
}

fn session_store<O: Object>() -> SessionStore {
    SessionStore(
        const { presence_field(O::FIELDS).expect("only a presence field brings these methods") },
    )
}

/// Opens or renews a session of the caller, with the encoded `value`. Starts the sweep if no user
/// was stored yet. If the caller was absent, runs `#[joined]`, which can reject the caller by
/// returning an error.
fn join<O: Object>(session: u64, value: Vec<u8>) -> Result<()> {
    let (user, now, len) = (caller(), now(), value.len());
    ensure!(
        len <= VALUE_BYTES_MAX,
        "too_long",
        "a presence value has at most {VALUE_BYTES_MAX} bytes, not {len}"
    );
    let mut sessions = session_store::<O>().sessions(&user);
    ensure!(
        !sessions.has_ended(session),
        "session_ended",
        "this session has left: join with a new one"
    );
    if sessions.due.is_none() && session_store::<O>().first_due().is_none() {
        set_timer(Some(now + LEASE_MS));
    }
    let (was_present, farewell) = (sessions.is_present(), sessions.farewell.take());
    sessions.renew(session, value, now);
    session_store::<O>().store(&user, sessions, was_present, now);
    match (farewell, O::JOINED) {
        // The user is back before `#[left]` has run. Cancel that call and skip `#[joined]`, so that
        // the two hooks still alternate.
        (Some(call), _) => cancel(call),
        (None, Some(joined)) if !was_present => drop(joined(user)?),
        _ => (),
    }
    Ok(())
}

/// Ends a session of the caller for good, so that a late renewal cannot reopen it.
fn leave<O: Object>(session: u64) {
    let user = caller();
    let sessions = session_store::<O>().sessions(&user);
    // Ignore unknown users, because somebody whom `#[joined]` has never admitted must not take up
    // storage.
    if sessions.due.is_some() && !sessions.has_ended(session) {
        close::<O>(user, sessions, |sessions| sessions.end(session));
    }
}

/// Applies `close` to a user's sessions, and schedules `#[left]` if the last session has ended. The
/// hook runs in a call of its own, so that its failure can neither keep this user present nor hold
/// up other users.
fn close<O: Object>(user: Address, mut sessions: Sessions, close: impl FnOnce(&mut Sessions)) {
    let (was_present, now) = (sessions.is_present(), now());
    close(&mut sessions);
    if was_present && !sessions.is_present() && O::LEFT.is_some() {
        sessions.farewell = Some(host::schedule(now, 0, FAREWELL, &(user,).array()));
    }
    session_store::<O>().store(&user, sessions, was_present, now);
}

/// Runs the `#[left]` hook for `user` and clears the record of this scheduled call, unless the user
/// is present again.
fn farewell<O: Object>(user: Address) -> Result<()> {
    let mut sessions = session_store::<O>().sessions(&user);
    if sessions.is_present() {
        return Ok(());
    }
    if sessions.farewell.take().is_some() {
        session_store::<O>().store(&user, sessions, false, now());
    }
    O::LEFT.map_or(Ok(()), |left| left(user).map(drop))
}

/// Visits up to `BATCH` users who are due. Expires the sessions of present users whose leases have
/// run out, and deletes the records of absent users. Cancels the sweep once no user is left.
fn sweep<O: Object>() {
    let (session_store, now) = (session_store::<O>(), now());
    for visited in 0..BATCH {
        let (due, user) = match session_store.first_due() {
            None => return set_timer(None),
            Some((due, user)) if due <= now => (due, user),
            // No lease has ended yet, so schedule the sweep for when the first user is due. But
            // wait no longer than one lease period: a user may join in the meantime, and that
            // user's lease can end after one period.
            Some((due, _)) if visited == 0 => return set_timer(Some(due.min(now + LEASE_MS))),
            // No more users are due. Do not reschedule the sweep now, but leave that to its next
            // repetition. Rescheduling needs storage and can fail, which would undo the work that
            // this sweep has done.
            Some(_) => return,
        };
        match session_store.sessions(&user) {
            sessions if sessions.is_present() => {
                close::<O>(user, sessions, |sessions| sessions.expire(now))
            }
            _ => session_store.forget(&user, due),
        }
    }
    // This sweep has visited its maximum number of users, so sweep again at once. The new sweep
    // runs after the `#[left]` calls that were just scheduled, so that those calls do not pile up.
    set_timer(Some(now));
}

/// Cancels the scheduled sweep. If `time` is given, schedules a new sweep that starts then.
fn set_timer(time: Option<u64>) {
    if let Some(call) = read(TIMER) {
        cancel(call);
    }
    match time {
        Some(time) => write(TIMER, &host::schedule(time, REPEAT_MS, SWEEP, &().array())),
        None => host::remove(TIMER),
    }
}
