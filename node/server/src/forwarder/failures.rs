//! Holds a replica's final error back until an honest replica has reported it too.
//!
//! A client does not repeat a call after an error that is not retryable. If one replica's word were
//! enough, a Byzantine replica could end other people's payments and calls through honest nodes.

use smt_api::error::{ErrorKind, RpcError};

/// The position and the kind of each final error in an answer.
type Kinds = Vec<(usize, ErrorKind)>;

/// The answers to one forwarded call that report final errors.
pub(super) struct Failures<R> {
    /// How many replicas of the committee may be Byzantine.
    liars: usize,
    /// Each answer that was held back, with its final errors.
    held: Vec<(Kinds, Result<R, RpcError>)>,
}

impl<R> Failures<R> {
    pub(super) fn new(liars: usize) -> Failures<R> {
        Failures { liars, held: Vec::new() }
    }

    /// Takes a replica's answer. Returns it if it has no final error, or if `liars` earlier answers
    /// had the same ones. `errors` lists the error of each item, if the reply is that of a batch.
    pub(super) fn believe(
        &mut self,
        answer: Result<R, RpcError>,
        errors: impl Fn(&R) -> Vec<Option<&RpcError>>,
    ) -> Option<Result<R, RpcError>> {
        let errors = answer.as_ref().map_or_else(|error| vec![Some(error)], errors);
        let kinds: Kinds = (0..)
            .zip(errors)
            .filter_map(|(at, error)| Some((at, error.filter(|error| !error.retryable)?.kind)))
            .collect();
        let agreeing = self.held.iter().filter(|(earlier, _)| *earlier == kinds).count();
        if kinds.is_empty() || agreeing >= self.liars {
            return Some(answer);
        }
        self.held.push((kinds, answer));
        None
    }

    /// Returns the answer with the fewest errors, after all replicas were asked and too few have
    /// agreed. Honest replicas can disagree, because some are further ahead than others. Returns
    /// `None` if all answers may be those of liars.
    pub(super) fn mildest(self) -> Option<Result<R, RpcError>> {
        let has_honest_answer = self.held.len() > self.liars;
        let mildest =
            self.held.into_iter().min_by_key(|(kinds, answer)| (answer.is_err(), kinds.len()));
        mildest.filter(|_| has_honest_answer).map(|(_, answer)| answer)
    }
}
