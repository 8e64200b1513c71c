//! The *cursor* with which a client continues a list: an account's history, or the rows of a shard
//! for an indexer. A cursor either continues exactly where it has stopped, or fails.
//!
//! Clients treat a cursor as opaque hex, which has these fields:
//!
//! | field | bytes | purpose |
//! | --- | --- | --- |
//! | generation | 2 | the number of restarts before its network, because each begins at epoch 0 |
//! | position | 17 | an epoch, and a place in that epoch |
//! | list | 9 | the shard, and the end of the account's address |
//! | header | 16 | the start of the digest of that epoch's header, or of the genesis hash, which fixes all that came before |
//!
//! Numbers are big-endian, so the cursors of one list ascend as strings, also across restarts.

use crate::node::Node;
use smt_api::error::{ErrorKind, RpcError};
use smt_consensus::stored::HistoryKey;
use smt_types::genesis::Ancestor;
use smt_types::{Address, Canonical as _, Digest, Epoch, Genesis, ShardAddress};
use std::cmp::Ordering;
use std::fmt;

/// If a cursor is ahead of an up-to-date node by more than this many epochs and more than
/// `LAG_MS_MAX`, it belongs to another chain of headers.
const LAG_EPOCHS_MAX: u64 = 10;
const LAG_MS_MAX: u64 = 60_000;

/// A position in a list. In a cursor its epoch is that of one network, and in an account's history
/// it is a running number (see [`Lineage`](smt_replica::lineage::Lineage)).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Position {
    pub(super) epoch: u64,
    /// In an account's history, an entry's direction and number. In a shard's list, zero and the
    /// number of rows that have been read.
    pub(super) place: (u8, u64),
}

impl Position {
    pub(super) fn end_of(epoch: u64) -> Position {
        Position { epoch, place: (u8::MAX, u64::MAX) }
    }

    pub(super) fn before(first: u64) -> Position {
        Position::end_of(first.saturating_sub(1))
    }

    pub(super) fn shifted(self, epochs: u64) -> Position {
        Position { epoch: self.epoch.saturating_add(epochs), ..self }
    }

    /// Returns the bytes with which a cursor names this position. The keys of an account's history
    /// in the store end with the same bytes.
    pub(super) fn to_bytes(self) -> Vec<u8> {
        let (kind, number) = self.place;
        [&self.epoch.to_be_bytes()[..], &[kind], &number.to_be_bytes()].concat()
    }

    /// Returns the position of a row in an account's history.
    pub(super) fn of((_, epoch, is_received, number): HistoryKey) -> Position {
        Position { epoch: epoch.0, place: (is_received.into(), number) }
    }

    fn at_end_of(bytes: &[u8]) -> Option<Position> {
        let (rest, number) = bytes.split_last_chunk()?;
        let (kind, rest) = rest.split_last()?;
        let epoch = u64::from_be_bytes(*rest.last_chunk()?);
        Some(Position { epoch, place: (*kind, u64::from_be_bytes(*number)) })
    }
}

/// A cursor, which is unverified until its checks have passed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Cursor {
    pub(super) generation: usize,
    pub(super) position: Position,
    /// A shard of the cursor's own network.
    pub(super) shard: ShardAddress,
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

impl Cursor {
    /// Creates a cursor into the history of `account` or, if that is `None`, into the rows of
    /// `shard`. `header` is the digest of the header of the position's epoch.
    pub(super) fn new(
        generation: usize,
        shard: ShardAddress,
        account: Option<&Address>,
        position: Position,
        header: Digest,
    ) -> Cursor {
        let (account, header) = (account_tag(account), header_tag(header));
        Cursor { generation, position, shard, account, header }
    }

    /// Parses the parameter `name` as a cursor of this network or one before a restart. It must
    /// point into the history of `account` or, if that is `None`, into a shard's rows.
    ///
    /// # Errors
    /// `invalid_params` if it belongs to another list. `undone` if a restart has abandoned its
    /// epoch.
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
        let is_kept = match genesis.ancestors().iter().rev().nth(cursor.generation) {
            Some(old) => cursor.is_kept_by(old),
            None if cursor.generation == genesis.ancestors().len() => {
                cursor.shard.level() == genesis.level
            }
            None => return Err(invalid("is from after a restart, and this node is not")),
        };
        if is_kept { Ok(cursor) } else { Err(undone()) }
    }

    fn decode(text: &str) -> Option<Cursor> {
        let bytes = hex::decode(text).ok()?;
        let (generation, position, shard, account, header) =
            <([u8; 2], [u8; 17], ShardAddress, _, _)>::from_bytes(&bytes, bytes.len()).ok()?;
        let (generation, position) =
            (u16::from_be_bytes(generation).into(), Position::at_end_of(&position)?);
        Some(Cursor { generation, position, shard, account, header })
    }

    /// Returns whether the cursor can lie in the part of its network `old` that the restart has
    /// kept.
    fn is_kept_by(&self, old: &Ancestor) -> bool {
        let end = old.end_of(self.shard).filter(|(shard, _)| *shard == self.shard);
        end.is_some_and(|(_, last)| match self.position.epoch.cmp(&last.epoch.0) {
            Ordering::Less => true,
            Ordering::Equal => header_tag(last.digest) == self.header,
            Ordering::Greater => false,
        })
    }

    pub(super) fn running(&self, node: &Node) -> Position {
        self.position.shifted(node.handle.lineage.generation(self.generation).offset)
    }

    /// Checks the cursor against this node's chain of headers. A cursor that is slightly ahead of
    /// the node passes unchecked, so the caller must serve nothing for it.
    ///
    /// # Errors
    /// `undone` if the chain has another header, or `pruned` if the node no longer knows.
    pub(super) async fn check_header(&self, node: &Node) -> Result<(), RpcError> {
        let (generation, epoch, running) =
            (self.generation, self.position.epoch, self.running(node).epoch);
        let lead = running.saturating_sub(node.running(Epoch(node.handle.past.newest())));
        if lead > 0 {
            let lead_ms = lead.saturating_mul(node.view.genesis.epoch_ms.into());
            // No node of this chain can be so far ahead, and the client would wait in vain.
            let is_far = lead > LAG_EPOCHS_MAX && lead_ms > LAG_MS_MAX;
            return if is_far { Err(undone()) } else { Ok(()) };
        }
        match node
            .read_headers(running, move |all| all.generation(generation).digest_of(epoch))
            .await?
        {
            Some(digest) if header_tag(digest) == self.header => Ok(()),
            Some(_) => Err(undone()),
            None => {
                let first = node.handle.lineage.first_complete(node.first_in_store());
                Err(node.pruned_before("the cursor's epoch was deleted here", first))
            }
        }
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Cursor { generation, position, shard, account, header } = *self;
        let (generation, rest) = (
            u16::try_from(generation).map_err(|_| fmt::Error)?,
            (shard, account, header).to_bytes(),
        );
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

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::genesis::{LastHeader, Predecessor};
    use smt_types::{Amount, Bounded, NetworkId};

    const ANN: Address = Address([1; 32]);
    const LAST: Digest = Digest([5; 32]);

    /// A network of one shard whose ancestors have each ended with the header `LAST` of epoch 500.
    fn after_restarts(count: usize) -> Genesis {
        let last = LastHeader { epoch: Epoch(500), digest: LAST, time_us: 0 };
        let ancestor = Ancestor {
            network: NetworkId(1),
            genesis_hash: Digest::ZERO,
            fee: Amount::ZERO,
            level: 0,
            last_headers: Bounded::truncated(vec![last]),
        };
        let predecessor = (count > 0).then(|| Predecessor {
            ancestors: Bounded::truncated(vec![ancestor; count]),
            starts: Bounded::default(),
            pool: None,
        });
        Genesis {
            predecessor: predecessor.map(Box::new),
            level: 0,
            ..smt_api::example::genesis().0
        }
    }

    fn text(restarts: usize, position: Position, header: Digest) -> String {
        Cursor::new(restarts, ShardAddress::ROOT, Some(&ANN), position, header).to_string()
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
        use ErrorKind::{InvalidParams, Undone};
        let end = |restarts, epoch, header| text(restarts, Position::end_of(epoch), header);
        let cases = [
            ("another account", 0, Some(Address([2; 32])), end(0, 1, LAST), InvalidParams),
            ("a shard's list", 0, None, end(0, 1, LAST), InvalidParams),
            ("cut off", 0, Some(ANN), end(0, 1, LAST)[..86].to_owned(), InvalidParams),
            ("too long", 0, Some(ANN), end(0, 1, LAST) + "00", InvalidParams),
            ("a later network", 0, Some(ANN), end(1, 1, LAST), InvalidParams),
            ("the other side of a fork", 1, Some(ANN), end(0, 500, Digest::ZERO), Undone),
            ("a lost epoch", 1, Some(ANN), end(0, 501, LAST), Undone),
            ("lost two restarts ago", 2, Some(ANN), end(0, 501, LAST), Undone),
        ];
        for (case, restarts, account, text, kind) in cases {
            let parsed = Cursor::parse(&after_restarts(restarts), account.as_ref(), "after", &text);
            assert_eq!(parsed.unwrap_err().kind, kind, "{case}");
        }
        for kept in [end(0, 499, Digest::ZERO), end(0, 500, LAST), end(1, 500, LAST)] {
            Cursor::parse(&after_restarts(2), Some(&ANN), "after", &kept).unwrap();
        }
    }
}
