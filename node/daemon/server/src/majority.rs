//! Combines the replies of several replicas for a subscription to another shard, so that a
//! Byzantine replica cannot silence the subscription.
//!
//! Each function takes replies of which more than half are honest. Honest replies can differ too,
//! because some replicas are further ahead than others.

use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{OperationRecord, Operations};

pub(crate) fn missing() -> RpcError {
    RpcError::new(ErrorKind::ShardUnavailable, "too few replicas agree")
}

/// Returns the reply with the median `key`, which lies between the keys of two honest replies.
pub(crate) fn median<T, K: Ord>(mut replies: Vec<T>, key: impl Fn(&T) -> K) -> Result<T, RpcError> {
    replies.sort_by_key(key);
    let middle = replies.len() / 2;
    replies.into_iter().nth(middle).ok_or_else(missing)
}

/// Chooses among the results of a getter, each from the state at some
/// [ordinal](smt_types::log::ordinal). Honest ordinals are at least `after`. Returns the result
/// that most replies share, from a state that an honest replica has reached.
///
/// Also returns whether the result is confirmed: an honest replica has it in that state or a later
/// one. Otherwise the caller must ask again, even if it learns of no change.
pub(crate) fn choose<T>(
    mut replies: Vec<T>,
    after: u64,
    ordinal: impl Fn(&T) -> u64,
    is_same: impl Fn(&T, &T) -> bool,
) -> Option<(T, bool)> {
    replies.sort_by_key(&ordinal);
    let half = replies.len() / 2;
    let median = ordinal(replies.get(half)?);
    let support = |reply: &T, from: u64| {
        replies.iter().filter(|other| ordinal(other) >= from && is_same(reply, other)).count()
    };
    // Among replies with equal support, this takes the last and so the newest.
    let (index, chosen) = replies
        .iter()
        .enumerate()
        .filter(|(_, reply)| ordinal(reply) <= median)
        .max_by_key(|(_, reply)| (ordinal(reply) >= after, support(reply, 0)))?;
    let is_confirmed = support(chosen, ordinal(chosen)) > half;
    Some((replies.swap_remove(index), is_confirmed))
}

/// Returns what all honest replicas report alike about an operation. A replica may not know the
/// epoch yet, and the texts of logs and errors may differ between releases.
fn agreed_part(operation: &OperationRecord) -> (OperationRecord, bool) {
    let record = OperationRecord { epoch: None, log: None, error: None, ..operation.clone() };
    (record, operation.error.is_some())
}

/// Returns the page that reaches furthest among those whose operations most pages confirm. So no
/// operation or event is left out.
pub(crate) fn confirmed_page(mut pages: Vec<Operations>) -> Option<Operations> {
    let confirms = |other: &Operations, page: &Operations| {
        let covered = other.operations.iter().filter(|operation| operation.ordinal < page.next);
        other.next >= page.next
            && covered.map(agreed_part).eq(page.operations.iter().map(agreed_part))
    };
    pages.sort_by_key(|page| page.next);
    let index = pages.iter().rposition(|page| {
        pages.iter().filter(|other| confirms(other, page)).count() > pages.len() / 2
    })?;
    Some(pages.swap_remove(index))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_outdated_result_is_never_confirmed_for_a_later_state() {
        let among = |replies: [(u64, char); 3]| {
            choose(replies.to_vec(), 5, |reply| reply.0, |a, b| a.1 == b.1).unwrap()
        };
        for claimed in [0, 5, 6, 7, u64::MAX] {
            let ((ordinal, result), is_confirmed) = among([(5, 'a'), (7, 'a'), (claimed, 'x')]);
            assert!([5, 7].contains(&ordinal) && result == 'a', "{claimed}");
            assert_eq!(is_confirmed, ordinal == 5);
        }
        assert_eq!(among([(5, 'a'), (7, 'b'), (6, 'a')]), ((6, 'a'), false));
    }
}
