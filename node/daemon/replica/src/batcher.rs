//! Verifies the signatures on clients' calls that submit payments or operations. Calls are verified
//! in groups, because that is faster per signature. The valid calls of a group become one job for
//! the core thread, in the order of their arrival.
//!
//! No call waits for a timer. A group consists of the calls that the RPC endpoint has read in one
//! pass over its sockets, or while the previous group was being verified.
//!
//! A small group is verified on the endpoint's async runtime, because waking another thread would
//! take as long as the verification. Large groups go to a dedicated verifier thread, which keeps
//! working until the queue is empty, however busy the endpoint is.

use std::collections::VecDeque;
use std::sync::mpsc::{Sender, SyncSender, TrySendError, channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The maximum number of signatures that are verified on the endpoint's runtime at once. They take
/// less than a millisecond.
const INLINE_SIGNATURES_MAX: usize = 16;

/// The maximum number of signatures in a group of several calls. Larger groups are no faster per
/// signature.
const GROUP_MAX: usize = 1_024;

struct Queue<T> {
    calls: VecDeque<(T, usize)>,
    signatures: usize,
    /// Whether an endpoint task or the thread is already draining the queue. Only one of them does
    /// so at a time, which preserves the order.
    is_draining: bool,
}

type Verify<T, J> = Box<dyn Fn(Vec<T>) -> Option<J> + Send + Sync>;

struct Shared<T, J> {
    queue: Mutex<Queue<T>>,
    verify: Verify<T, J>,
    core: SyncSender<J>,
}

impl<T, J> Shared<T, J> {
    fn queue(&self) -> MutexGuard<'_, Queue<T>> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Removes the next group from the queue. If the queue is empty, returns `None` and clears
    /// `is_draining`. The caller must then stop, because the next `push` starts a new draining
    /// task.
    fn pop(&self) -> Option<Vec<T>> {
        let (mut queue, mut group, mut count) = (self.queue(), Vec::new(), 0usize);
        while let Some((call, signatures)) = queue
            .calls
            .pop_front_if(|(_, more)| count == 0 || count.saturating_add(*more) <= GROUP_MAX)
        {
            count = count.saturating_add(signatures);
            group.push(call);
        }
        queue.signatures = queue.signatures.saturating_sub(count);
        queue.is_draining = !group.is_empty();
        queue.is_draining.then_some(group)
    }

    /// Drains the queue, after sending `first`, a job that the endpoint's task could not deliver.
    /// This blocks while the core's queue is full, so that calls pile up and further clients are
    /// refused. If the core thread has exited, the calls are dropped.
    fn drain_on_thread(&self, first: Option<J>) {
        for job in
            first.into_iter().chain(std::iter::from_fn(|| self.pop()).filter_map(&self.verify))
        {
            drop(self.core.send(job));
        }
    }

    async fn drain_inline(self: Arc<Self>, thread: Sender<Option<J>>) {
        let is_few = || self.queue().signatures <= INLINE_SIGNATURES_MAX;
        let mut job = None;
        while job.is_none() && is_few() {
            // Yield, so that requests that arrived together can join the group.
            tokio::task::yield_now().await;
            if is_few() {
                let Some(group) = self.pop() else { return };
                if let Some(Err(TrySendError::Full(back))) =
                    (self.verify)(group).map(|job| self.core.try_send(job))
                {
                    job = Some(back);
                }
            }
        }
        // The send cannot fail, because the thread runs as long as a sender exists.
        drop(thread.send(job));
    }
}

/// A queue that verifies calls of type `T` and turns them into jobs of type `J`. It is unbounded,
/// so callers must limit its length.
pub(crate) struct Batcher<T, J> {
    shared: Arc<Shared<T, J>>,
    /// Tells the verifier thread to drain the queue, optionally with a job to deliver first.
    thread: Sender<Option<J>>,
}

impl<T: Send + 'static, J: Send + 'static> Batcher<T, J> {
    pub(crate) fn start(
        name: String,
        core: SyncSender<J>,
        verify: impl Fn(Vec<T>) -> Option<J> + Send + Sync + 'static,
    ) -> std::io::Result<Self> {
        let queue = Mutex::new(Queue { calls: VecDeque::new(), signatures: 0, is_draining: false });
        let shared = Arc::new(Shared { queue, verify: Box::new(verify), core });
        let (thread, turns) = channel();
        let batcher = Batcher { shared: shared.clone(), thread };
        std::thread::Builder::new()
            .name(name)
            .spawn(move || turns.iter().for_each(|job| shared.drain_on_thread(job)))?;
        Ok(batcher)
    }

    /// Queues a call that carries `signatures` signatures. It must be called within a tokio
    /// runtime.
    pub(crate) fn push(&self, call: T, signatures: usize) {
        let mut queue = self.shared.queue();
        queue.calls.push_back((call, signatures));
        queue.signatures = queue.signatures.saturating_add(signatures);
        if !std::mem::replace(&mut queue.is_draining, true) {
            // Drain in a separate task, because the caller may be cancelled while other calls
            // depend on the draining.
            tokio::spawn(self.shared.clone().drain_inline(self.thread.clone()));
        }
    }

    pub(crate) fn queued(&self) -> usize {
        self.shared.queue().signatures
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::mpsc::{Receiver, sync_channel};

    /// A group, and whether the thread has verified it.
    type Group = (Vec<usize>, bool);

    fn start(room: usize) -> (Batcher<usize, Group>, Receiver<Group>) {
        let (core, jobs) = sync_channel(room);
        let verify = |calls| Some((calls, std::thread::current().name() == Some("verify")));
        (Batcher::start("verify".into(), core, verify).unwrap(), jobs)
    }

    async fn until_idle<T, J>(batcher: &Batcher<T, J>) {
        while batcher.shared.queue().is_draining {
            tokio::task::yield_now().await;
        }
    }

    #[tokio::test]
    async fn calls_that_come_together_share_a_group_and_only_large_ones_wake_the_thread() {
        let (batcher, jobs) = start(8);
        for sizes in [&[1][..], &[1, 2, 3], &[1, INLINE_SIGNATURES_MAX], &[1, GROUP_MAX, 2]] {
            sizes.iter().for_each(|size| batcher.push(*size, *size));
            until_idle(&batcher).await;
        }
        let (groups, on_thread): (Vec<_>, Vec<_>) = jobs.try_iter().unzip();
        assert_eq!(
            groups,
            [&[1][..], &[1, 2, 3], &[1, INLINE_SIGNATURES_MAX], &[1], &[GROUP_MAX], &[2]]
        );
        assert_eq!((on_thread, batcher.queued()), (vec![false, false, true, true, true, true], 0));
    }

    #[tokio::test]
    async fn a_full_core_blocks_no_client_and_gets_every_call_in_order() {
        let (batcher, jobs) = start(1);
        for call in 0..100 {
            batcher.push(call, 1);
            tokio::task::yield_now().await;
        }
        assert!(jobs.iter().flat_map(|(calls, _)| calls).take(100).eq(0..100));
    }

    #[tokio::test]
    async fn calls_for_a_core_that_has_ended_are_dropped() {
        let batcher = Batcher::start("verify".into(), sync_channel(1).0, Some).unwrap();
        for signatures in [1, INLINE_SIGNATURES_MAX + 1, 1] {
            let (reply, answer) = tokio::sync::oneshot::channel::<()>();
            batcher.push(reply, signatures);
            assert!(answer.await.is_err());
        }
    }
}
