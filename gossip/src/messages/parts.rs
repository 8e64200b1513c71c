//! The state that the connections of a swarm share for one-way messages.

use libp2p::{PeerId, StreamProtocol};
use std::collections::HashMap;
use std::io;
use std::sync::{Arc, Mutex, PoisonError};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::codec::invalid;
use crate::config::MESSAGE_BYTES_MAX;
use crate::handle::Shared;
use crate::handshake::Admission;
use crate::inbox::Inbox;

/// Bodies up to this size need no budget.
const FREE_BYTES: usize = 132 << 10;

/// A reserved share of the reading budget, which is released when dropped. It is `None` for a small
/// body.
pub(crate) type Budget = Option<OwnedSemaphorePermit>;

/// The reading budget, which limits the total bytes of large bodies being read at once. Clones
/// share the budget.
#[derive(Debug, Clone)]
pub(crate) struct ReadingBudget(Arc<Semaphore>);

impl ReadingBudget {
    pub(crate) fn new(bytes_max: usize) -> Self {
        Self(Arc::new(Semaphore::new(bytes_max.min(Semaphore::MAX_PERMITS))))
    }

    /// Reserves `length` bytes, unless the body is small enough to need none.
    ///
    /// # Errors
    /// `OutOfMemory` if other bodies have used up the budget. This does not wait for the budget,
    /// because the sender will retry.
    pub(crate) fn budget(&self, length: usize) -> io::Result<Budget> {
        if length <= FREE_BYTES {
            return Ok(None);
        }
        let permits = u32::try_from(length).map_err(|_| invalid("length"))?;
        let permit = Arc::clone(&self.0)
            .try_acquire_many_owned(permits)
            .map_err(|_| io::Error::new(io::ErrorKind::OutOfMemory, "reading budget in use"))?;
        Ok(Some(permit))
    }
}

#[derive(Debug, Clone)]
pub(crate) struct Parts {
    pub(crate) protocol: StreamProtocol,
    pub(crate) shared: Arc<Shared>,
    pub(crate) inbox: Inbox,
    pub(crate) reading: ReadingBudget,
    pub(crate) admission: Arc<dyn Admission>,
    /// The additional budget that each sender has for itself, by the sender's number.
    pub(crate) sender_budgets: Arc<Mutex<HashMap<usize, ReadingBudget>>>,
}

impl Parts {
    /// Reserves memory for a message of `length` bytes, or fails if there is none.
    ///
    /// A faulty peer can occupy the shared budget with bodies that it never finishes. A sender then
    /// falls back on its own budget, which is enough because its messages are read one at a time.
    pub(super) fn budget(&self, from: PeerId, length: usize) -> io::Result<Budget> {
        self.reading.budget(length).or_else(|error| {
            let number = self.admission.sender_number(from).ok_or(error)?;
            let mut budgets = self.sender_budgets.lock().unwrap_or_else(PoisonError::into_inner);
            let own =
                budgets.entry(number).or_insert_with(|| ReadingBudget::new(MESSAGE_BYTES_MAX));
            own.budget(length)
        })
    }
}
