//! The *cursor* with which a client continues a *list*: an account's history, or the rows of a shard
//! for an indexer. A cursor either continues exactly where it has stopped, or fails.
//!
//! Clients treat a cursor as opaque hex. It has these fields:
//!
//! | field | bytes | purpose |
//! | --- | --- | --- |
//! | generation | 2 | the number of restarts before its network, because each begins at epoch 0 |
//! | position | 17 | an epoch, and a place in that epoch |
//! | list | 9 | the shard, and the end of the account's address |
//! | header | 16 | the start of the digest of that epoch's header, which fixes all that came before |
//!
//! Numbers are big-endian, so the cursors of one list ascend as strings, also across restarts.

use crate::node::{self, Node};
use smt_api::error::{ErrorKind, RpcError};
use smt_types::{Address, Canonical as _, Digest, Epoch, Genesis, ShardAddress};
use std::cmp::Ordering;
use std::fmt;

/// A node that is up to date can lag behind another by this many epochs, or by `LAG_MS_MAX`.
const LAG_EPOCHS_MAX: u64 = 10;
const LAG_MS_MAX: u64 = 60_000;

/// A position in a list of one network.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Position {
    pub(super) epoch: u64,
    /// In an account's history, an entry's direction and number. In a shard's list, zero and the
    /// number of rows that have been read.
    pub(super) place: (u8, u64),
}

impl Position {
    /// Returns the position after everything in `epoch`.
    pub(super) fn end_of(epoch: u64) -> Position {
        Position { epoch, place: (u8::MAX, u64::MAX) }
    }

    /// Returns the position just before `first`, the first epoch that a node has.
    pub(super) fn before(first: Epoch) -> Position {
        Position::end_of(first.0.saturating_sub(1))
    }

    /// Returns the bytes with which a cursor names this position. The keys of an account's history
    /// in the store end with the same bytes.
    pub(super) fn to_bytes(self) -> Vec<u8> {
        let (kind, number) = self.place;
        [&self.epoch.to_be_bytes()[..], &[kind], &number.to_be_bytes()].concat()
    }

    /// Reads the position with which `bytes` end.
    pub(super) fn at_end_of(bytes: &[u8]) -> Option<Position> {
        let (rest, number) = bytes.split_last_chunk()?;
        let (kind, rest) = rest.split_last()?;
        let epoch = u64::from_be_bytes(*rest.last_chunk()?);
        Some(Position { epoch, place: (*kind, u64::from_be_bytes(*number)) })
    }
}

/// A cursor, which is unverified until its checks have passed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Cursor {
    generation: u16,
    pub(super) position: Position,
    pub(crate) shard: ShardAddress,
    account: [u8; 4],
    header: [u8; 16],
}

/// Returns what a cursor keeps of the account whose history it belongs to. That is enough to notice
/// a mix-up.
fn account_tag(account: Option<&Address>) -> [u8; 4] {
    account.and_then(|address| address.0.last_chunk().copied()).unwrap_or_default()
}

fn header_tag(Digest(digest): Digest) -> [u8; 16] {
    digest.first_chunk().copied().unwrap_or_default()
}

fn generation(genesis: &Genesis) -> u16 {
    let ancestors = genesis.predecessor.as_ref().map_or(0, |old| old.ancestors.len());
    u16::try_from(ancestors).unwrap_or(u16::MAX)
}

impl Cursor {
    /// Creates a cursor of the history of `account`, or with `None` of the rows of `shard`. `header`
    /// is the digest of the header of the position's epoch.
    pub(super) fn new(
        genesis: &Genesis,
        shard: ShardAddress,
        account: Option<&Address>,
        position: Position,
        header: Digest,
    ) -> Cursor {
        let (account, header) = (account_tag(account), header_tag(header));
        Cursor { generation: generation(genesis), position, shard, account, header }
    }

    /// Parses the parameter `name`, and checks that it is a cursor of this network and of the
    /// history of `account`, or with `None` of the rows of a shard.
    ///
    /// # Errors
    /// `invalid_params` if it belongs to another list. A cursor from before a restart gives
    /// `pruned`, or `undone` if the restart has abandoned its epoch.
    pub(crate) fn parse(
        genesis: &Genesis,
        account: Option<&Address>,
        name: &str,
        text: &str,
    ) -> Result<Cursor, RpcError> {
        let invalid = |why| RpcError::new(ErrorKind::InvalidParams, format!("`{name}` {why}"));
        let list = match account {
            Some(_) => "is no cursor of this account's history",
            None => "is no cursor of a shard's epochs",
        };
        let is_of_list = |cursor: &Cursor| {
            cursor.account == account_tag(account)
                && account.is_none_or(|address| cursor.shard.contains(address))
        };
        let cursor = Cursor::decode(text).filter(is_of_list).ok_or_else(|| invalid(list))?;
        match cursor.generation.cmp(&generation(genesis)) {
            Ordering::Less if cursor.is_abandoned(genesis) => Err(undone()),
            Ordering::Less => Err(before_restart()),
            Ordering::Equal if cursor.shard.level() == genesis.level => Ok(cursor),
            Ordering::Equal => Err(undone()),
            Ordering::Greater => Err(invalid("is from after a restart, and this node is not")),
        }
    }

    fn decode(text: &str) -> Option<Cursor> {
        let bytes = hex::decode(text).ok()?;
        let (generation, position, shard, account, header) =
            <([u8; 2], [u8; 17], ShardAddress, _, _)>::from_bytes(&bytes, bytes.len()).ok()?;
        let (generation, position) =
            (u16::from_be_bytes(generation), Position::at_end_of(&position)?);
        Some(Cursor { generation, position, shard, account, header })
    }

    /// Returns whether the last restart has provably not continued from this cursor's header.
    fn is_abandoned(&self, genesis: &Genesis) -> bool {
        let is_of_predecessor = self.generation.checked_add(1) == Some(generation(genesis));
        let old = genesis.predecessor.as_ref().filter(|_| is_of_predecessor);
        old.and_then(|old| old.last_headers.get(usize::try_from(self.shard.index()).ok()?))
            .is_some_and(|last| match self.position.epoch.cmp(&last.epoch.0) {
                Ordering::Less => false,
                Ordering::Equal => header_tag(last.digest) != self.header,
                Ordering::Greater => true,
            })
    }

    /// Checks the cursor against this node's chain of headers. A cursor that is slightly ahead of
    /// the node passes unchecked, so the caller must serve nothing for it.
    ///
    /// # Errors
    /// `undone` if the chain has another header, or `pruned` if the node no longer knows.
    pub(super) async fn check_header(&self, node: &Node) -> Result<(), RpcError> {
        let epoch = self.position.epoch;
        let lead = epoch.saturating_sub(node.handle.past.newest());
        if lead > 0 {
            let lead_ms = lead.saturating_mul(node.view.genesis.epoch_ms.into());
            // No node of this chain can be so far ahead, and the client would wait in vain.
            let is_far = lead > LAG_EPOCHS_MAX && lead_ms > LAG_MS_MAX;
            return if is_far { Err(undone()) } else { Ok(()) };
        }
        match node.read_headers(epoch, move |past| past.digest_of(epoch)).await? {
            Some(digest) if header_tag(digest) == self.header => Ok(()),
            Some(_) => Err(undone()),
            None => Err(node::pruned("the cursor's epoch was deleted here", node.first_kept())),
        }
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Cursor { generation, position, shard, account, header } = *self;
        let rest = (shard, account, header).to_bytes();
        to.write_str(&hex::encode(
            [&generation.to_be_bytes()[..], &position.to_bytes(), &rest].concat(),
        ))
    }
}

fn undone() -> RpcError {
    let text = "the cursor is not in this network's history. Go back to your newest cursor that \
                is accepted, and reverse what you have booked after it";
    RpcError::new(ErrorKind::Undone, text)
}

/// Returns the error for a list that would have to reach into the time before a restart.
pub(super) fn before_restart() -> RpcError {
    let text =
        "this network was restarted, and only the old network's archive has what came before";
    node::pruned(text, Epoch(1))
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::genesis::{Ancestor, LastHeader, Predecessor};
    use smt_types::{Bounded, NetworkId};

    const ANN: Address = Address([1; 32]);
    const LAST: Digest = Digest([5; 32]);

    /// A network of one shard whose predecessor was continued from the header `LAST` of epoch 50.
    fn after_restarts(count: usize) -> Genesis {
        let ancestor = Ancestor { network: NetworkId(1), genesis_hash: Digest::ZERO };
        let last = LastHeader { epoch: Epoch(50), digest: LAST, is_forked: false };
        let predecessor = (count > 0).then(|| Predecessor {
            ancestors: Bounded::truncated(vec![ancestor; count]),
            starts: Bounded::default(),
            last_headers: Bounded::truncated(vec![last]),
            report: Digest::ZERO,
            pool: None,
        });
        Genesis {
            predecessor: predecessor.map(Box::new),
            level: 0,
            ..smt_api::example::genesis().0
        }
    }

    fn text(restarts: usize, position: Position, header: Digest) -> String {
        Cursor::new(&after_restarts(restarts), ShardAddress::ROOT, Some(&ANN), position, header)
            .to_string()
    }

    #[test]
    fn cursors_ascend_as_strings_and_read_back() {
        let at = |epoch, place| Position { epoch, place };
        let positions = [
            (0, at(1, (0, 255))),
            (0, at(1, (0, 256))),
            (0, at(1, (1, u64::MAX))),
            (0, Position::end_of(1)),
            (0, at(256, (0, 0))),
            (1, at(1, (0, 0))),
            (256, at(0, (0, 0))),
        ];
        let mut header = 255;
        let texts = positions.map(|(restarts, position)| {
            header -= 1;
            let text = text(restarts, position, Digest([header; 32]));
            let read = Cursor::parse(&after_restarts(restarts), Some(&ANN), "after", &text);
            assert_eq!(read.unwrap().position, position);
            text
        });
        assert!(texts.is_sorted_by(|one, next| one < next), "{texts:#?}");
    }

    #[test]
    fn a_cursor_of_another_list_or_network_is_refused() {
        use ErrorKind::{InvalidParams, Pruned, Undone};
        let end = |restarts, epoch, header| text(restarts, Position::end_of(epoch), header);
        let cases = [
            ("another account", 0, Some(Address([2; 32])), end(0, 1, LAST), InvalidParams),
            ("a shard's list", 0, None, end(0, 1, LAST), InvalidParams),
            ("cut off", 0, Some(ANN), end(0, 1, LAST)[..86].to_owned(), InvalidParams),
            ("too long", 0, Some(ANN), end(0, 1, LAST) + "00", InvalidParams),
            ("a later network", 0, Some(ANN), end(1, 1, LAST), InvalidParams),
            ("before the last header", 1, Some(ANN), end(0, 49, Digest::ZERO), Pruned),
            ("the last header", 1, Some(ANN), end(0, 50, LAST), Pruned),
            ("the other side of a fork", 1, Some(ANN), end(0, 50, Digest::ZERO), Undone),
            ("a lost epoch", 1, Some(ANN), end(0, 51, LAST), Undone),
            ("two restarts ago", 2, Some(ANN), end(0, 51, LAST), Pruned),
        ];
        for (case, restarts, account, text, kind) in cases {
            let parsed = Cursor::parse(&after_restarts(restarts), account.as_ref(), "after", &text);
            assert_eq!(parsed.unwrap_err().kind, kind, "{case}");
        }
    }
}
