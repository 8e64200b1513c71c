//! Who may see what on a [closed](smt_types::Access) network.

use crate::schema::Topic;

/// Who gets the answer of a method, or the events of a topic, on a closed network. On an open
/// network, everybody gets everything.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Audience {
    /// Everybody. The answer reveals nothing about an object except what its program returns to the
    /// caller.
    Anyone,
    /// Everybody, but the parts of the answer that belong to other users are removed.
    Redacted,
    /// Only the object's owner, and the parts of the answer that belong to other users are removed.
    Owner,
    /// Only the object's owner, and only if no other key owns an object in the same shard. This is
    /// for Merkle proofs. A proof contains the hashes of neighbouring state entries, so its reader
    /// could check guesses about another owner's data.
    SoleOwner,
}

impl Audience {
    /// Returns the audience's name in the documentation.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Audience::Anyone => "anyone",
            Audience::Redacted => "redacted",
            Audience::Owner => "owner",
            Audience::SoleOwner => "sole owner",
        }
    }
}

impl Topic {
    /// Returns who may subscribe to this topic on a closed network. Only `Topic::Object` is
    /// restricted, because it reports every operation on an object, by any caller.
    #[must_use]
    pub const fn audience(self) -> Audience {
        match self {
            Topic::Epochs | Topic::Transaction | Topic::Account | Topic::Stages | Topic::Answer => {
                Audience::Anyone
            }
            Topic::Object => Audience::Owner,
        }
    }
}
