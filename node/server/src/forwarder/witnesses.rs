//! Weighs the answers of a shard's replicas, so that one of them cannot decide with an error or
//! with old data.

use smt_api::error::{ErrorKind, RpcError};

/// Errors that ask for patience: the replica may answer later.
const DELAYS: [ErrorKind; 3] = [ErrorKind::NotYet, ErrorKind::Overloaded, ErrorKind::Timeout];

/// How many valid answers a request needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Enough {
    /// One, because it proves itself.
    Any,
    /// So many that one of them is honest.
    OneHonest,
}

/// The answers to one request, each from another replica.
#[derive(Debug)]
pub(crate) struct Witnesses<T> {
    enough: Enough,
    /// One more replica than the shard can do without.
    one_honest: usize,
    valid: Vec<T>,
    errors: Vec<RpcError>,
}

impl<T> Witnesses<T> {
    pub(super) fn new(enough: Enough, one_honest: usize) -> Witnesses<T> {
        Witnesses { enough, one_honest, valid: Vec::new(), errors: Vec::new() }
    }

    /// Adds an answer; one that has failed its check is `None`, and counts as silence. Returns
    /// whether no more are needed.
    pub(crate) fn add(&mut self, answer: Result<Option<T>, RpcError>) -> bool {
        match answer {
            Ok(valid) => self.valid.extend(valid),
            Err(error) => self.errors.push(error),
        }
        self.has_enough()
            || self.errors.last().is_some_and(|last| self.count(last.kind) >= self.one_honest)
    }

    pub(crate) fn has_enough(&self) -> bool {
        self.valid.len() >= if self.enough == Enough::Any { 1 } else { self.one_honest }
    }

    /// The valid answer with the highest `rank`, or else the most frequent error.
    ///
    /// Too few valid answers stand only if no replica has asked for patience, or a liar would win
    /// by answering early.
    pub(crate) fn best<K: Ord>(mut self, rank: impl Fn(&T) -> K) -> Result<T, RpcError> {
        if !self.has_enough() && self.errors.iter().any(|error| DELAYS.contains(&error.kind)) {
            self.valid.clear();
        }
        let error = self.errors.iter().rev().max_by_key(|error| self.count(error.kind)).cloned();
        let silent = || RpcError::new(ErrorKind::ShardUnavailable, "no replica has a valid answer");
        self.valid.into_iter().max_by_key(rank).ok_or_else(|| error.unwrap_or_else(silent))
    }

    fn count(&self, kind: ErrorKind) -> usize {
        self.errors.iter().filter(|error| error.kind == kind).count()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ErrorKind::{InvalidParams, NotYet, Overloaded, ShardUnavailable, Timeout};

    type Answer = Result<Option<u8>, ErrorKind>;

    /// The index of the last answer that a triad's witnesses need, and their result.
    fn weigh(enough: Enough, answers: &[Answer]) -> (Option<usize>, Result<u8, ErrorKind>) {
        let mut witnesses = Witnesses::new(enough, 2);
        let last = answers
            .iter()
            .position(|answer| witnesses.add(answer.map_err(|kind| RpcError::new(kind, ""))));
        (last, witnesses.best(|epoch| *epoch).map_err(|error| error.kind))
    }

    #[test]
    fn one_false_error_or_answer_ends_nothing() {
        for lie in [Err(InvalidParams), Ok(None)] {
            assert_eq!(weigh(Enough::Any, &[lie, Ok(Some(7)), Ok(Some(8))]), (Some(1), Ok(7)));
            assert_eq!(
                weigh(Enough::Any, &[lie, Err(NotYet), Err(NotYet)]),
                (Some(2), Err(NotYet))
            );
        }
        assert_eq!(weigh(Enough::Any, &[Err(InvalidParams); 3]), (Some(1), Err(InvalidParams)));
        assert_eq!(weigh(Enough::Any, &[Ok(None)]), (None, Err(ShardUnavailable)));
    }

    #[test]
    fn an_old_answer_stands_only_if_all_others_are_silent() {
        let (old, new) = (Ok(Some(1)), Ok(Some(7)));
        assert_eq!(weigh(Enough::OneHonest, &[old, new, new]), (Some(1), Ok(7)));
        assert_eq!(weigh(Enough::OneHonest, &[Err(NotYet), new, new]), (Some(2), Ok(7)));
        for delay in [NotYet, Overloaded, Timeout] {
            assert_eq!(weigh(Enough::OneHonest, &[old, Err(delay)]), (None, Err(delay)));
            assert_eq!(weigh(Enough::OneHonest, &[old, Err(delay), new]), (Some(2), Ok(7)));
        }
        assert_eq!(weigh(Enough::OneHonest, &[old]), (None, Ok(1)));
    }

    #[test]
    fn two_liars_of_nine_are_not_enough() {
        let mut witnesses = Witnesses::new(Enough::OneHonest, 3);
        assert_eq!([1, 1, 7].map(|epoch| witnesses.add(Ok(Some(epoch)))), [false, false, true]);
    }
}
