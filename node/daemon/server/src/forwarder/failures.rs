//! Holds a replica's permanent error back until an honest replica has reported it too.
//!
//! A client does not repeat a call after an error that is not retryable. If one replica's word were
//! enough, a Byzantine replica could end other people's payments and calls through honest nodes.

use smt_api::error::{ErrorKind, RpcError};

/// Returns whether a client may give up after `error`. A Byzantine replica can set the error's kind
/// and its `retryable` flag independently, and clients act on both.
pub(crate) fn is_permanent(error: &RpcError) -> bool {
    !error.retryable || !error.kind.retryable()
}

pub(super) fn count_agreeing(errors: &[RpcError], error: &RpcError) -> usize {
    errors.iter().filter(|other| agreed_part(other) == agreed_part(error)).count()
}

/// Returns whether so many of `errors` agree with `error` that no further replica need be asked.
/// That takes `one_honest` agreeing errors, and for a permanent error also more than `liars`.
pub(super) fn is_confirmed(
    errors: &[RpcError],
    error: &RpcError,
    one_honest: usize,
    liars: usize,
) -> bool {
    let count = count_agreeing(errors, error);
    count >= one_honest && (count > liars || !is_permanent(error))
}

/// Returns the part of an error on which replicas must agree. Honest messages can differ.
fn agreed_part(error: &RpcError) -> (ErrorKind, bool) {
    (error.kind, error.retryable)
}

/// The position and the `agreed_part` of each permanent error in an answer.
type Kinds = Vec<(usize, (ErrorKind, bool))>;

pub(super) struct Failures<R> {
    /// How many replicas of the committee may be Byzantine while it stays safe.
    liars: usize,
    held: Vec<(Kinds, Result<R, RpcError>)>,
}

impl<R> Failures<R> {
    pub(super) fn new(liars: usize) -> Failures<R> {
        Failures { liars, held: Vec::new() }
    }

    /// Takes a replica's answer. Returns it if it has no permanent error, or if `liars` earlier
    /// answers had the same ones. `errors` lists the error of each item, if the reply is that of a
    /// batch.
    pub(super) fn believe(
        &mut self,
        answer: Result<R, RpcError>,
        errors: impl Fn(&R) -> Vec<Option<&RpcError>>,
    ) -> Option<Result<R, RpcError>> {
        let errors = answer.as_ref().map_or_else(|error| vec![Some(error)], errors);
        // Items count from 1, so that a failed item does not confirm that the whole call failed.
        let kinds: Kinds = (usize::from(answer.is_ok())..)
            .zip(errors)
            .filter_map(|(at, error)| {
                Some((at, agreed_part(error.filter(|error| is_permanent(error))?)))
            })
            .collect();
        let agreeing = self.held.iter().filter(|(earlier, _)| *earlier == kinds).count();
        if kinds.is_empty() || agreeing >= self.liars {
            return Some(answer);
        }
        self.held.push((kinds, answer));
        None
    }

    /// Returns the answer with the fewest errors, after all replicas were asked and too few have
    /// agreed on a whole batch. Honest replicas can disagree, because some are further ahead than
    /// others. An answer counts only if more than `liars` replicas report each of its errors.
    pub(super) fn mildest(mut self) -> Option<Result<R, RpcError>> {
        self.held.sort_by_key(|(kinds, answer)| (answer.is_err(), kinds.len()));
        let at = self.held.iter().position(|(kinds, _)| {
            kinds.iter().all(|kind| {
                self.held.iter().filter(|(other, _)| other.contains(kind)).count() > self.liars
            })
        })?;
        Some(self.held.swap_remove(at).1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_final_error_of_one_replica_is_held_back_whatever_its_flag() {
        let mut failures = Failures::<()>::new(1);
        for (kind, retryable) in [(ErrorKind::SeqUsed, true), (ErrorKind::Timeout, false)] {
            let lie = RpcError::new(kind, "").retryable(retryable);
            assert_eq!(failures.believe(Err(lie), |_| Vec::new()), None);
        }
        assert_eq!(failures.mildest(), None);
    }

    #[test]
    fn a_failed_item_does_not_confirm_a_failed_batch() {
        let error = RpcError::new(ErrorKind::SeqUsed, "");
        let mut failures = Failures::<RpcError>::new(1);
        for answer in [Ok(error.clone()), Err(error)] {
            assert_eq!(failures.believe(answer, |first| vec![Some(first), None]), None);
        }
    }

    #[test]
    fn the_mildest_batch_has_no_error_that_only_a_liar_reports() {
        let batch = |failed: [bool; 3]| {
            failed.map(|has_failed| has_failed.then(|| RpcError::new(ErrorKind::SeqUsed, "")))
        };
        let mut failures = Failures::<[Option<RpcError>; 3]>::new(1);
        for failed in [[true, false, false], [false, true, true], [false, true, false]] {
            let believed = failures
                .believe(Ok(batch(failed)), |items| items.iter().map(Option::as_ref).collect());
            assert_eq!(believed, None);
        }
        assert_eq!(failures.mildest(), Some(Ok(batch([false, true, false]))));
    }
}
