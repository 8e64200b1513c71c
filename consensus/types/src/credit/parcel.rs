//! Parcels: the units in which credits are hashed, stored and sent.
//!
//! A parcel names the state of its channel before it, and its hash is the state after it. So
//! whoever trusts a point of a channel can verify the parcels that end there, and then trusts the
//! point at which they begin. A backlog of any length is verified that way, backwards and one
//! message at a time.

use super::Credit;
use crate::Bounded;
use crate::codec::invalid;
use crate::hash::{self, Digest, Domain};
use borsh::{BorshDeserialize, BorshSerialize};
use std::io;
use std::sync::Arc;

/// Most credits in a parcel. So many are hashed at the processor's full speed, and a store writes
/// them as one row.
pub const MAX_PARCEL_CREDITS: usize = 128;

/// Most parcels in a [`Stretch`].
const MAX_STRETCH_PARCELS: usize = 2048;

/// A sender adds no further parcel to a [`Stretch`] of this many bytes.
const STRETCH_BYTES: usize = 2 << 20;

/// How far a channel from one shard to another has come: an outbox at the source, a cursor at the
/// destination.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, BorshSerialize, BorshDeserialize)]
pub struct Channel {
    /// The number of credits so far, which is also the number of the next one.
    pub count: u64,
    /// Their sum. It is never reset, and turnover exceeds the supply, so 64 bits would overflow.
    pub sum: u128,
    /// The hash of the last [`Parcel`], which commits to all earlier ones. It is zero before the
    /// first.
    pub chain: Digest,
}

/// Consecutive credits that one cut has issued for one channel. Its *body* is the [`Channel`]
/// before it and the list of the credits, and it is encoded as the byte string of its body.
///
/// A parcel is hashed when it is made or decoded. It keeps its body, so storing and sending it only
/// copy bytes. Clones share everything.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Parcel {
    before: Channel,
    after: Channel,
    credits: Arc<Vec<Credit>>,
    body: Arc<Vec<u8>>,
}

impl Parcel {
    /// The parcel that continues a channel. `None` unless it has 1 to [`MAX_PARCEL_CREDITS`]
    /// credits and the channel's counters do not overflow.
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
    /// `None` if a counter overflows.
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

    /// The channel before this parcel.
    #[must_use]
    pub fn before(&self) -> Channel {
        self.before
    }

    /// The channel after this parcel.
    #[must_use]
    pub fn after(&self) -> Channel {
        self.after
    }

    /// Its credits, in the order of their numbers.
    #[must_use]
    pub fn credits(&self) -> &[Credit] {
        &self.credits
    }

    /// Its credits, each with its number in the channel.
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
        let body = Vec::<u8>::deserialize_reader(reader)?;
        let (before, credits) =
            borsh::from_slice::<(Channel, Bounded<Credit, MAX_PARCEL_CREDITS>)>(&body)?;
        let parcel = Parcel::with_body(before, credits.into_inner(), body);
        parcel.ok_or_else(|| invalid("a parcel is empty, or overflows its channel"))
    }
}

/// As many consecutive parcels of a channel as fit one message, oldest first. Nothing about them is
/// verified until [`Descent::take`] does that.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Stretch(pub Bounded<Parcel, MAX_STRETCH_PARCELS>);

impl Stretch {
    /// The end of the credits numbered from `first` up to `count`. `ending_at` finds the parcel
    /// after which the channel has a given count. `None` if it does not find the last one.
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

/// The verification of a channel from a trusted point backwards. It holds the earliest point that
/// is trusted so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Descent {
    /// The number of credits up to that point. The next stretch has to end there.
    pub count: u64,
    /// The [chain](Channel::chain) over them.
    pub chain: Digest,
}

impl From<Channel> for Descent {
    fn from(Channel { count, chain, .. }: Channel) -> Descent {
        Descent { count, chain }
    }
}

impl Descent {
    /// Verifies the parcels of a stretch that end at the trusted point, on the way down to credit
    /// number `first`. Returns them, and trusts their beginning from then on.
    ///
    /// It refuses a short stretch that does not reach `first`, because a peer could otherwise slow
    /// the descent down by trickling parcels.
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
        let credits = (0..count)
            .map(|number| Credit::of_fees(Address([1; 32]), Epoch(number), Amount(number)));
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
