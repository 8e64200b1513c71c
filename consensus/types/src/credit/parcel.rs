//! Parcels: the units in which credits are hashed, stored and sent.
//!
//! The parcels of a [`Channel`] form a hash chain. Each parcel contains the channel's state before
//! it, and its hash is part of the state after it. So a receiver that trusts one state of the
//! channel can verify the parcels that end there, and can then trust the state at which they begin.
//! It verifies a backlog of any length in this way, backwards and one message at a time.

use super::Credit;
use crate::Bounded;
use crate::codec::{invalid, read_bytes};
use crate::hash::{self, Digest, Domain};
use borsh::{BorshDeserialize, BorshSerialize};
use std::io;
use std::sync::Arc;

/// The maximum number of credits in a parcel. A full parcel is large enough to be hashed at the
/// processor's full speed, and the store writes it as one value.
pub const MAX_PARCEL_CREDITS: usize = 128;

const MAX_STRETCH_PARCELS: usize = 2048;

/// The size in bytes at which a sender stops adding parcels to a [`Stretch`].
const STRETCH_BYTES: usize = 2 << 20;

/// The state of a channel from one shard to another. The source keeps it as its *outbox* (what it
/// has sent), and the destination as its *cursor* (what it has consumed).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, BorshSerialize, BorshDeserialize)]
pub struct Channel {
    /// The number of credits so far, which is also the number of the next one.
    pub count: u64,
    /// The total amount of the credits so far. It is never reset and can exceed the money supply,
    /// so 64 bits would overflow.
    pub sum: u128,
    /// The hash of the last [`Parcel`], which commits to all earlier ones. It is zero before the
    /// first.
    pub chain: Digest,
}

/// A *parcel*: consecutive credits that one cut has issued for one channel.
///
/// A parcel's body is the encoding of the [`Channel`] before it and of the list of its credits. On
/// the wire, a parcel is its body as a byte string. The hash is computed when a parcel is created
/// or decoded, and the body is kept, so storing and sending only copy bytes. Clones share the
/// credits and the body.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Parcel {
    before: Channel,
    after: Channel,
    credits: Arc<Vec<Credit>>,
    body: Arc<Vec<u8>>,
}

impl Parcel {
    /// Creates the parcel that appends `credits` to a channel in the state `before`. Returns `None`
    /// unless there are 1 to [`MAX_PARCEL_CREDITS`] credits and the channel's counters do not
    /// overflow.
    #[must_use]
    pub fn new(before: Channel, credits: Vec<Credit>) -> Option<Parcel> {
        let body = crate::codec::to_bytes(&(before, &credits));
        Parcel::with_body(before, credits, body)
    }

    fn with_body(before: Channel, credits: Vec<Credit>, body: Vec<u8>) -> Option<Parcel> {
        if !(1..=MAX_PARCEL_CREDITS).contains(&credits.len()) {
            return None;
        }
        let after = Channel {
            count: before.count.checked_add(u64::try_from(credits.len()).ok()?)?,
            sum: credits
                .iter()
                .try_fold(before.sum, |sum, credit| sum.checked_add(credit.amount.0.into()))?,
            chain: hash::hash(Domain::OutboxChain, &body),
        };
        Some(Parcel { before, after, credits: Arc::new(credits), body: Arc::new(body) })
    }

    /// Packs any number of credits into parcels that continue a channel, all full except the last.
    /// Returns `None` if a counter overflows.
    #[must_use]
    pub fn pack(
        mut channel: Channel,
        credits: impl IntoIterator<Item = Credit>,
    ) -> Option<Vec<Parcel>> {
        let (mut credits, mut parcels) = (credits.into_iter().peekable(), Vec::new());
        while credits.peek().is_some() {
            let parcel = Parcel::new(channel, credits.by_ref().take(MAX_PARCEL_CREDITS).collect())?;
            channel = parcel.after;
            parcels.push(parcel);
        }
        Some(parcels)
    }

    /// Returns the channel's state before this parcel.
    #[must_use]
    pub fn before(&self) -> Channel {
        self.before
    }

    /// Returns the channel's state after this parcel.
    #[must_use]
    pub fn after(&self) -> Channel {
        self.after
    }

    /// Returns the parcel's credits, in the order of their numbers.
    #[must_use]
    pub fn credits(&self) -> &[Credit] {
        &self.credits
    }

    /// Iterates over the parcel's credits, each with its number in the channel.
    pub fn numbered(&self) -> impl Iterator<Item = (u64, &Credit)> {
        (self.before.count..self.after.count).zip(self.credits.iter())
    }
}

impl BorshSerialize for Parcel {
    fn serialize<W: io::Write>(&self, writer: &mut W) -> io::Result<()> {
        self.body.as_slice().serialize(writer)
    }
}

impl BorshDeserialize for Parcel {
    fn deserialize_reader<R: io::Read>(reader: &mut R) -> io::Result<Parcel> {
        let body = read_bytes(reader)?;
        let (before, credits) =
            borsh::from_slice::<(Channel, Bounded<Credit, MAX_PARCEL_CREDITS>)>(&body)?;
        let parcel = Parcel::with_body(before, credits.into_inner(), body);
        parcel.ok_or_else(|| invalid("a parcel is empty, or overflows its channel"))
    }
}

/// Consecutive parcels of a channel that fit into one message, oldest first. They are untrusted
/// until [`Descent::take`] has verified them.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Stretch(pub Bounded<Parcel, MAX_STRETCH_PARCELS>);

impl Stretch {
    /// Collects the parcels for the credits numbered `first..count`, working backwards from `count`
    /// until the message is full.
    ///
    /// `ending_at(n)` looks up the parcel after which the channel has n credits. Returns `None` if
    /// not even the newest parcel is found.
    pub fn gather(
        first: u64,
        mut count: u64,
        ending_at: impl Fn(u64) -> Option<Parcel>,
    ) -> Option<Stretch> {
        let (mut parcels, mut bytes) = (Vec::new(), 0usize);
        while count > first
            && !is_full(parcels.len(), bytes)
            && let Some(parcel) = ending_at(count)
        {
            (count, bytes) = (parcel.before.count, bytes.saturating_add(parcel.body.len()));
            parcels.push(parcel);
        }
        parcels.reverse();
        (!parcels.is_empty()).then(|| Stretch(Bounded::truncated(parcels)))
    }
}

fn is_full(parcels: usize, bytes: usize) -> bool {
    parcels >= MAX_STRETCH_PARCELS || bytes >= STRETCH_BYTES
}

/// The progress of verifying a channel backwards from a trusted state. It holds the earliest point
/// of the chain that is trusted so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Descent {
    /// The number of credits up to the trusted point. The next stretch has to end there.
    pub count: u64,
    /// The [chain](Channel::chain) hash at the trusted point.
    pub chain: Digest,
}

impl From<Channel> for Descent {
    fn from(Channel { count, chain, .. }: Channel) -> Descent {
        Descent { count, chain }
    }
}

impl Descent {
    /// Verifies the parcels of `stretch` backwards from the trusted point, but no further back than
    /// the parcel that holds credit number `first`. On success, returns the verified parcels and
    /// moves the trusted point to their start. On failure, returns `None` and changes nothing.
    ///
    /// A stretch must either reach `first` or fill a whole message. Without this rule, a peer could
    /// slow the verification down by sending only a few parcels at a time.
    pub fn take<'a>(&mut self, stretch: &'a Stretch, first: u64) -> Option<&'a [Parcel]> {
        let last = stretch.0.iter().position(|parcel| Descent::from(parcel.after) == *self)?;
        let parcels = stretch.0.get(..=last)?;
        let parcels =
            parcels.get(parcels.iter().position(|parcel| parcel.after.count > first)?..)?;
        let start = parcels.first()?.before;
        let is_linked =
            parcels.array_windows().all(|[earlier, later]| earlier.after == later.before);
        let is_enough = start.count <= first
            || is_full(parcels.len(), parcels.iter().map(|parcel| parcel.body.len()).sum());
        (is_linked && is_enough).then(|| {
            *self = start.into();
            parcels
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Address, Amount, Canonical as _, Epoch};

    fn parcels(count: u64) -> Vec<Parcel> {
        let credits = (0..count).map(|number| {
            Credit::of_fees(crate::NetworkId(1), Address([1; 32]), Epoch(number), Amount(number))
        });
        Parcel::pack(Channel::default(), credits).unwrap()
    }

    fn stretch(parcels: &[Parcel]) -> Stretch {
        Stretch(Bounded::truncated(parcels.to_vec()))
    }

    #[test]
    fn a_long_chain_is_verified_backwards_in_stretches_that_fit_a_message() {
        let all = parcels(50_000);
        let ending_at = |count| all.iter().find(|parcel| parcel.after.count == count).cloned();
        let (mut descent, mut verified, mut messages) =
            (Descent::from(all.last().unwrap().after), Vec::new(), 0);
        while let Some(sent) = Stretch::gather(128, descent.count, ending_at) {
            let received =
                Stretch::from_bytes(&sent.to_bytes(), crate::limits::MAX_MESSAGE_BYTES).unwrap();
            verified.splice(..0, descent.take(&received, 128).unwrap().to_vec());
            messages += 1;
        }
        assert_eq!((&verified[..], descent, messages), (&all[1..], all[0].after.into(), 3));
    }

    #[test]
    fn no_change_to_a_stretch_is_taken() {
        let all = parcels(130);
        let (end, bytes) = (Descent::from(all[1].after), stretch(&all).to_bytes());
        for position in (0..bytes.len()).step_by(7) {
            let mut changed = bytes.clone();
            changed[position] ^= 1;
            let read = Stretch::from_bytes(&changed, changed.len());
            assert!(!read.is_ok_and(|read| { end }.take(&read, 0).is_some()), "byte {position}");
        }
    }

    #[test]
    fn a_short_stretch_must_reach_the_first_credit_that_is_wanted() {
        let all = parcels(400);
        let end = Descent::from(all[2].after);
        assert_eq!({ end }.take(&stretch(&all[1..]), 0), None);
        assert_eq!({ end }.take(&stretch(&[all[0].clone(), all[2].clone()]), 0), None);
        assert_eq!({ end }.take(&stretch(&all), 128), Some(&all[1..3]));
        assert_eq!({ end }.take(&stretch(&all), 384), None);
    }

    #[test]
    fn an_empty_parcel_and_one_that_overflows_do_not_decode() {
        let credits = parcels(2)[0].credits().to_vec();
        let decodes = |before: Channel, credits: &[Credit]| {
            Parcel::from_bytes(&crate::codec::to_bytes(&(before, credits)).to_bytes(), usize::MAX)
                .is_ok()
        };
        assert!(decodes(Channel::default(), &credits));
        assert!(!decodes(Channel::default(), &[]));
        assert!(!decodes(Channel { count: u64::MAX, ..Channel::default() }, &credits));
        assert!(!decodes(Channel { sum: u128::MAX, ..Channel::default() }, &credits));
    }
}
