//! Combines the answers of several replicas of a shard to one forwarded call, so that a single
//! faulty replica cannot decide the result by returning an error or outdated data.

use super::failures::{count_agreeing, is_confirmed, is_permanent};
use smt_api::error::{ErrorKind, RpcError};

/// The errors that mean "try again later": the replica may still produce a valid answer.
const DELAYS: [ErrorKind; 3] = [ErrorKind::NotYet, ErrorKind::Overloaded, ErrorKind::Timeout];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Enough {
    /// One answer is enough, because the caller can verify it.
    Any,
    /// So many answers are needed that at least one comes from an honest replica.
    OneHonest,
}

#[derive(Debug)]
pub(crate) struct QuorumRead<T> {
    enough: Enough,
    /// The smallest number of replicas that is certain to include an honest one.
    one_honest: usize,
    /// How many replicas may be Byzantine while the shard stays safe.
    liars: usize,
    valid: Vec<T>,
    errors: Vec<RpcError>,
}

impl<T> QuorumRead<T> {
    pub(super) fn new(enough: Enough, one_honest: usize, liars: usize) -> QuorumRead<T> {
        QuorumRead { enough, one_honest, liars, valid: Vec::new(), errors: Vec::new() }
    }

    /// Adds one replica's answer, or `Ok(None)` for one that has failed verification.
    ///
    /// Returns whether the read is complete: there are enough valid answers, or so many replicas
    /// have returned the same kind of error that one of them is honest.
    pub(crate) fn add(&mut self, answer: Result<Option<T>, RpcError>) -> bool {
        match answer {
            Ok(valid) => self.valid.extend(valid),
            Err(error) => self.errors.push(error),
        }
        self.has_enough()
            || self
                .errors
                .last()
                .is_some_and(|last| is_confirmed(&self.errors, last, self.one_honest, self.liars))
    }

    pub(crate) fn has_enough(&self) -> bool {
        self.valid.len() >= if self.enough == Enough::Any { 1 } else { self.one_honest }
    }

    /// Returns the valid answer with the highest `rank`. If there is none, returns the most
    /// frequent error, but no permanent error that only liars may have reported.
    ///
    /// If there are fewer valid answers than required, the best one is normally still returned. The
    /// exception is when some replica has asked us to try again later: then the result is an error.
    /// Without this exception, a Byzantine replica could decide the result by answering before the
    /// honest ones are ready.
    pub(crate) fn best<K: Ord>(mut self, rank: impl Fn(&T) -> K) -> Result<T, RpcError> {
        if !self.has_enough() && self.errors.iter().any(|error| DELAYS.contains(&error.kind)) {
            self.valid.clear();
        }
        let count = |error: &RpcError| count_agreeing(&self.errors, error);
        let believed =
            self.errors.iter().filter(|error| !is_permanent(error) || count(error) > self.liars);
        let error = believed.rev().max_by_key(|error| count(error)).cloned();
        let silent = || RpcError::new(ErrorKind::ShardUnavailable, "no replica has a valid answer");
        self.valid.into_iter().max_by_key(rank).ok_or_else(|| error.unwrap_or_else(silent))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ErrorKind::{InvalidParams, NotYet, Overloaded, ShardUnavailable, Timeout};

    type Answer = Result<Option<u8>, ErrorKind>;

    /// The index of the last answer that a quorum read in a triad needs, and the result.
    fn weigh(enough: Enough, answers: &[Answer]) -> (Option<usize>, Result<u8, ErrorKind>) {
        let mut read = QuorumRead::new(enough, 2, 0);
        let last = answers
            .iter()
            .position(|answer| read.add(answer.map_err(|kind| RpcError::new(kind, ""))));
        (last, read.best(|epoch| *epoch).map_err(|error| error.kind))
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
    fn a_forged_error_does_not_stand_if_all_others_are_silent() {
        for kind in [InvalidParams, ShardUnavailable] {
            let mut read = QuorumRead::<u8>::new(Enough::Any, 2, 1);
            let silent = RpcError::new(ShardUnavailable, "");
            read.add(Err(RpcError::new(kind, "").retryable(false)));
            read.add(Err(silent.clone()));
            assert_eq!(read.best(|epoch| *epoch), Err(silent));
        }
    }

    #[test]
    fn two_liars_of_nine_are_not_enough() {
        let mut read = QuorumRead::new(Enough::OneHonest, 3, 4);
        assert_eq!([1, 1, 7].map(|epoch| read.add(Ok(Some(epoch)))), [false, false, true]);
    }

    #[test]
    fn four_liars_of_nine_can_delay_a_client_but_not_make_it_give_up() {
        for (kind, count, expected) in [
            (InvalidParams, 4, (false, ShardUnavailable)),
            (InvalidParams, 5, (true, InvalidParams)),
            (NotYet, 3, (true, NotYet)),
        ] {
            let mut read = QuorumRead::<u8>::new(Enough::Any, 3, 4);
            let is_complete = (0..count).any(|_| read.add(Err(RpcError::new(kind, ""))));
            assert_eq!((is_complete, read.best(|_| 0).unwrap_err().kind), expected);
        }
    }
}
