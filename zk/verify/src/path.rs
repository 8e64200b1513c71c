//! Verifies paths for the light client. A path is a Merkle proof that starts at the proven root of
//! a global cut. It leads to a shard's header, from there to the shard's state, and on to an
//! account, a payment or a value in a shared object.
//!
//! The bytes are, in this order:
//!
//! - the kind: 1 for an [account](mod@crate::account), 2 for a [payment](mod@crate::payment), and 3
//!   for a value in an [object](mod@crate::object)'s state;
//! - the [header](mod@crate::header);
//! - the siblings of the header's leaf, two of 32 bytes for each level, beginning at the leaf;
//! - the inputs of the state root S: the roots of accounts, outbox, cursors, history and objects
//!   (32 each), and the end of the log (position u64, entry 32). The account trie's sum is left
//!   out, because it is the header's supply;
//! - the bytes that are specific to the kind.
//!
//! A [link](mod@crate::link) may precede the path. Such a link is encoded as the byte 5, its length
//! (u32) and its bytes.

use crate::account::Account;
use crate::header::Header;
use crate::link::{Link, LinkError};
use crate::object::ObjectEntry;
pub use crate::path_error::PathError;
use crate::payment::Payment;
use crate::poseidon::Poseidon;
use crate::read::{Malformed, Rest};
use crate::shard::State;

/// The first byte of a path that begins with a link.
const LINK: u8 = 5;

/// A verified path.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub struct Path {
    /// The shard's header that the path goes through. Its time is the date of `shown`. The headers
    /// of other shards in the same proof may be much newer.
    pub header: Header,
    /// The account, payment or value at the end of the path.
    pub shown: Shown,
    history: [u8; 32],
    /// The earlier state that this state is proven to continue, if the path came with a link.
    link: Option<Link>,
}

impl Path {
    /// Checks that this path's state equals that of `earlier`, or continues it. Both paths must
    /// have been verified under the same genesis hash.
    ///
    /// # Errors
    /// [`LinkError`].
    pub fn follows(&self, earlier: &Path) -> Result<(), LinkError> {
        let (old, new) = (&earlier.header, &self.header);
        if !old.is_of_same_shard(new) {
            return Err(LinkError::Shard);
        }
        if new.epoch < old.epoch {
            return Err(LinkError::Older { earlier: old.epoch, epoch: new.epoch });
        }
        if new.epoch == old.epoch {
            return if new == old { Ok(()) } else { Err(LinkError::Header(old.epoch)) };
        }
        let link = self
            .link
            .filter(|link| link.epoch == old.epoch)
            .ok_or(LinkError::Missing(old.epoch))?;
        if link.history != earlier.history {
            return Err(LinkError::History(old.epoch));
        }
        // A dishonest header could claim less money received or sent than its own history shows, so
        // compare the totals too.
        if new
            .received
            .iter()
            .flatten()
            .zip(old.received.iter().flatten())
            .any(|(new, old)| new < old)
        {
            return Err(LinkError::Credits(old.epoch));
        }
        if new.sent.iter().flatten().zip(old.sent.iter().flatten()).any(|(new, old)| new < old) {
            return Err(LinkError::Debits(old.epoch));
        }
        // The link's hand-overs must start at the committee that the earlier header has appointed.
        if link.next != old.next {
            return Err(LinkError::Committee);
        }
        Ok(())
    }
}

/// The item that a path proves.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub enum Shown {
    /// An account.
    Account(Account),
    /// A payment.
    Payment(Payment),
    /// A value in a shared object's state.
    Object(ObjectEntry),
}

impl Shown {
    /// Returns the account, or `None` if the path proves something else.
    #[must_use]
    pub fn account(self) -> Option<Account> {
        if let Shown::Account(account) = self { Some(account) } else { None }
    }

    /// Returns the payment, or `None` if the path proves something else.
    #[must_use]
    pub fn payment(self) -> Option<Payment> {
        if let Shown::Payment(payment) = self { Some(payment) } else { None }
    }

    /// Returns the entry of an object's state, or `None` if the path proves something else.
    #[must_use]
    pub fn object(self) -> Option<ObjectEntry> {
        if let Shown::Object(entry) = self { Some(entry) } else { None }
    }
}

pub(crate) fn verify(
    mut rest: Rest<'_>,
    global_root: &[u8; 32],
    poseidon: &mut Poseidon,
) -> Result<Path, PathError> {
    let (mut kind, mut link) = (rest.u8()?, None);
    if kind == LINK {
        let length = usize::try_from(rest.u32()?).map_err(|_| Malformed("it ends early"))?;
        link = Some(Rest(rest.take(length)?));
        kind = rest.u8()?;
    }
    let state = State::open(&mut rest, global_root, poseidon)?;
    let shown = match kind {
        1 => Shown::Account(Account::verify(&state, rest)?),
        2 => Shown::Payment(Payment::verify(&state, rest)?),
        3 => Shown::Object(ObjectEntry::verify(&state, rest)?),
        _ => return Err(Malformed("of an unknown kind").into()),
    };
    let State { header, history, .. } = state;
    let link = link.map(|link| Link::verify(link, &header, &history, poseidon)).transpose()?;
    Ok(Path { header, shown, history, link })
}
