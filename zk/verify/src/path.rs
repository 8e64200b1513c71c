//! Paths from a proven global root to a header, from there to its shard's state, and on to an
//! account, a payment or a shared object.
//!
//! Bytes: kind (1: an [account](mod@crate::account), 2: a [payment](mod@crate::payment), 3: a value
//! in an [object](mod@crate::object)'s state), [header](mod@crate::header), siblings of the
//! header's leaf (two of 32 bytes a level, the leaf's level first), what S is the hash of beside
//! the account trie's sum, which is the header's supply (roots of accounts, outbox, cursors,
//! history and objects, 32 each; end of the log: position u64, entry 32), and then what the kind
//! has.
//!
//! A [link](mod@crate::link) may stand before the path: the byte 5, its length (u32) and its bytes.

use crate::account::Account;
use crate::header::Header;
use crate::link::{Link, LinkError};
use crate::object::ObjectEntry;
pub use crate::path_error::PathError;
use crate::payment::Payment;
use crate::poseidon::Poseidon;
use crate::read::{Malformed, Rest};
use crate::shard::State;

/// First byte of a link.
const LINK: u8 = 5;

/// A valid path.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub struct Path {
    /// The header that it goes through. Its time is the date of what is shown; other shards'
    /// headers in the proof may be much newer.
    pub header: Header,
    /// What is at its end.
    pub shown: Shown,
    /// The history's commitment.
    history: [u8; 32],
    link: Option<Link>,
}

impl Path {
    /// Checks that this state is that of `earlier`, or continues it. Both must have been verified
    /// under one genesis hash.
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
        // A header may claim less received or sent money than its own history shows, so the totals
        // are compared too.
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
        if link.next != old.next {
            return Err(LinkError::Committee);
        }
        Ok(())
    }
}

/// What a path has shown.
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
    /// The account, if that is what was shown.
    #[must_use]
    pub fn account(self) -> Option<Account> {
        if let Shown::Account(account) = self { Some(account) } else { None }
    }

    /// The payment, if that is what was shown.
    #[must_use]
    pub fn payment(self) -> Option<Payment> {
        if let Shown::Payment(payment) = self { Some(payment) } else { None }
    }

    /// The value in an object's state, if that is what was shown.
    #[must_use]
    pub fn object(self) -> Option<ObjectEntry> {
        if let Shown::Object(entry) = self { Some(entry) } else { None }
    }
}

/// Checks a path, and its link if it has one, against a global root.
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
