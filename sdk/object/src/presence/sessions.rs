//! Stores the sessions of users in an object's state, in the layout that [`presence`](super)
//! describes.

use crate::data::Address;
use crate::host;
use crate::state::{key, read, write};

/// How long a session lasts without a renewal, in milliseconds.
pub(super) const LEASE_MS: u64 = 60_000;

/// How long a user is remembered after leaving, in milliseconds. By then, any renewals that a
/// client has signed have expired.
const MEMORY_MS: u64 = 120_000;

/// The maximum number of open sessions of a user.
const OPEN_MAX: usize = 8;
/// The maximum number of ended sessions that are remembered for a user.
const ENDED_MAX: usize = 16;

/// The storage that is reserved for each present user, in bytes. When the user leaves, the object
/// has to store a scheduled call of `#[left]`, and the reserve is released to make room for it.
/// Without the reserve, nobody could leave an object whose quota is used up.
const RESERVE_BYTES: usize = 200;

/// The tag bytes that distinguish the kinds of entries in their keys.
pub(super) const VALUES: u8 = b'v';
const SESSIONS: u8 = b's';
const RESERVE: u8 = b'r';
const DUE: u8 = b'd';

#[derive(crate::Data)]
struct Session {
    id: u64,
    /// The end of the lease, in milliseconds since 1970.
    until: u64,
    /// The encoded value that the session shows to other users, such as a status.
    value: Vec<u8>,
}

/// The stored record of one user.
#[derive(crate::Data, Default)]
pub(super) struct Sessions {
    /// The open sessions, in the order in which they last changed their values.
    open: Vec<Session>,
    /// The ids of sessions that have left, so that a late renewal cannot revive them.
    ended: Vec<u64>,
    /// The time at which the sweep has to visit the user: when the first lease ends, or, for an
    /// absent user, when the user is forgotten. It is `None` if the user is unknown.
    pub(super) due: Option<u64>,
    /// The number of the scheduled call of `#[left]`, until that call has succeeded.
    pub(super) farewell: Option<u64>,
}

impl Sessions {
    pub(super) fn is_present(&self) -> bool {
        !self.open.is_empty()
    }

    pub(super) fn has_ended(&self, id: u64) -> bool {
        self.ended.contains(&id)
    }

    /// Opens or renews a session. If the user already has the maximum number of sessions, a new
    /// session replaces the one whose lease ends first. If new sessions were refused instead, the
    /// sessions of lost connections could lock their user out.
    pub(super) fn renew(&mut self, id: u64, value: Vec<u8>, now: u64) {
        let until = now + LEASE_MS;
        if let Some(same) = self.open.iter_mut().find(|open| open.id == id && open.value == value) {
            same.until = until;
            return;
        }
        self.open.retain(|open| open.id != id);
        if self.open.len() == OPEN_MAX {
            self.open
                .remove((0..OPEN_MAX).min_by_key(|place| self.open[*place].until).unwrap_or(0));
        }
        self.open.push(Session { id, until, value });
    }

    /// Closes a session whose client has left, and remembers its id so that it cannot be renewed.
    /// Forgets the oldest such id if the list is full.
    pub(super) fn end(&mut self, id: u64) {
        self.open.retain(|open| open.id != id);
        if self.ended.len() == ENDED_MAX {
            self.ended.remove(0);
        }
        self.ended.push(id);
    }

    /// Closes the sessions whose leases have run out. Unlike a session that has left, an expired
    /// one may join again, for example after its computer has slept.
    pub(super) fn expire(&mut self, now: u64) {
        self.open.retain(|open| open.until > now);
    }
}

/// Access to the state entries of the presence field with this name.
#[derive(Clone, Copy)]
pub(super) struct SessionStore(pub(super) &'static str);

impl SessionStore {
    pub(super) fn len(self) -> u32 {
        read(&key(self.0, &[])).unwrap_or(0)
    }

    pub(super) fn sessions(self, user: &Address) -> Sessions {
        read(&self.key(SESSIONS, user)).unwrap_or_default()
    }

    /// Stores a user's sessions, and updates the entries that are derived from them: the number of
    /// present users, the reserved storage, the user's visible value, and the time of the sweep's
    /// next visit. `was_present` tells whether the user was present before the change.
    pub(super) fn store(self, user: &Address, mut sessions: Sessions, was_present: bool, now: u64) {
        let is_present = sessions.is_present();
        if is_present && !was_present {
            write(&key(self.0, &[]), &(self.len() + 1));
            write(&self.key(RESERVE, user), &vec![0u8; RESERVE_BYTES]);
        } else if was_present && !is_present {
            write(&key(self.0, &[]), &(self.len() - 1));
            host::remove(&self.key(RESERVE, user));
        }
        match sessions.open.last() {
            Some(shown) => host::write(&self.key(VALUES, user), &shown.value),
            None => host::remove(&self.key(VALUES, user)),
        }
        let due = sessions.open.iter().map(|open| open.until).min().unwrap_or(now + MEMORY_MS);
        if let Some(old) = sessions.due.replace(due) {
            host::remove(&self.due_key(old, user));
        }
        host::write(&self.due_key(due, user), &[]);
        write(&self.key(SESSIONS, user), &sessions);
    }

    /// Removes the entries of a user who is not present.
    pub(super) fn forget(self, user: &Address, due: u64) {
        host::remove(&self.due_key(due, user));
        host::remove(&self.key(SESSIONS, user));
    }

    /// Returns the earliest time at which the sweep is due, and the user that it is due for.
    pub(super) fn first_due(self) -> Option<(u64, Address)> {
        let prefix = key(self.0, &[DUE]);
        let (found, _) = host::next(&prefix, &prefix)?;
        Some((
            u64::from_be_bytes(*found[prefix.len()..].first_chunk()?),
            Address(*found.last_chunk()?),
        ))
    }

    pub(super) fn key(self, kind: u8, user: &Address) -> Vec<u8> {
        key(self.0, &[&[kind], &user.0[..]].concat())
    }

    /// Returns the key that queues `user` for the sweep at the time `due`. The time is big-endian,
    /// so these keys sort by time.
    fn due_key(self, due: u64, user: &Address) -> Vec<u8> {
        key(self.0, &[&[DUE], &due.to_be_bytes()[..], &user.0].concat())
    }
}
