//! Who may see what on a closed network. Each method and each topic declares its [`Audience`], and
//! the server enforces it.

use crate::schema::Topic;

/// Who gets the answer of a method, or the events of a topic, on a closed network. On an open one,
/// everybody gets everything.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Audience {
    /// Everybody: it has nothing of an object but what its program answers to the caller.
    Anyone,
    /// Everybody, without the parts that belong to others.
    Redacted,
    /// The object's owner, without the parts that belong to others.
    Owner,
    /// The object's owner, if no other key owns an object in its shard. A Merkle proof has the
    /// hashes of neighbouring entries, against which its reader can test guesses.
    SoleOwner,
}

impl Audience {
    /// The name in documents.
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
    /// Who may subscribe on a closed network.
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
