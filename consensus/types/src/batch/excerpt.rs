//! A part of a batch that can be verified without the rest.

use super::{Batch, BatchHeader, BatchTree, MAX_BATCH_PAYMENTS};
use crate::{Bitmap, Bounded, Digest, Signature, SignedPayment};
use borsh::{BorshDeserialize, BorshSerialize};

/// Some payments of a batch, with the Merkle proof that they are in it. It may have all of the
/// batch's payments, or none.
///
/// Replicas store batches in this form, and fetch excerpts to execute a cut. So a payment that no
/// cut includes is neither stored for good nor downloaded for a cut.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Excerpt {
    /// The batch's header.
    pub header: BatchHeader,
    /// The gateway's ed25519 signature over the header digest.
    pub signature: Signature,
    /// The payments that `bits` selects, in the batch's order.
    pub selected: Bounded<SignedPayment, { MAX_BATCH_PAYMENTS as usize }>,
    /// Which of the batch's payments are included.
    pub bits: Bitmap,
    /// The Merkle nodes that the proof needs and that cannot be computed from `selected`. They are
    /// ordered from the leaves upwards, and within a level from left to right.
    pub siblings: Bounded<Digest, { MAX_BATCH_PAYMENTS as usize }>,
}

impl From<Batch> for Excerpt {
    fn from(Batch { header, signature, payments }: Batch) -> Excerpt {
        let bits = Bitmap::from_fn(header.count, |_| true);
        Excerpt { header, signature, selected: payments, bits, siblings: Bounded::default() }
    }
}

impl Batch {
    /// Returns a value that is encoded like `Excerpt::from(self)`, without copying the payments.
    #[must_use]
    pub fn as_excerpt(&self) -> impl BorshSerialize {
        (self, Bitmap::from_fn(self.header.count, |_| true), Vec::<Digest>::new())
    }
}

impl Excerpt {
    /// Returns the batch, if the excerpt has all its payments.
    #[must_use]
    pub fn into_batch(self) -> Option<Batch> {
        let Excerpt { header, signature, selected, bits, .. } = self;
        bits.is_full().then_some(Batch { header, signature, payments: selected })
    }

    /// Returns where in `selected` the batch's payment number `index` is, if it is included.
    #[must_use]
    pub fn position(&self, index: u16) -> Option<usize> {
        let is_whole = self.selected.len() == usize::from(self.header.count);
        self.bits
            .get(index)
            .then(|| if is_whole { index.into() } else { self.bits.ones_before(index) })
    }

    /// Returns the batch's payment number `index`, if it is included.
    #[must_use]
    pub fn payment(&self, index: u16) -> Option<&SignedPayment> {
        self.selected.get(self.position(index)?)
    }

    /// Returns the tree that has the paths of the included payments, or `None` if the number of
    /// siblings is wrong. This costs about two hashes for each payment.
    #[must_use]
    pub fn tree(&self) -> Option<BatchTree> {
        let leaves = (0..self.bits.count()).map(|index| Some(self.payment(index)?.leaf()));
        let mut siblings = self.siblings.iter().copied();
        let tree = BatchTree::complete(leaves.collect(), |_, _| siblings.next())?;
        siblings.next().is_none().then_some(tree)
    }

    /// Returns whether the excerpt has at least one payment, and its payments hash to the header's
    /// root.
    #[must_use]
    pub fn is_consistent(&self) -> bool {
        self.bits.count() == self.header.count
            && self.bits.ones() as usize == self.selected.len()
            && self.tree().and_then(|tree| *tree.levels.last()?.first()?) == Some(self.header.root)
    }

    /// Reduces the excerpt to the payments `bits`. Returns `None` if it lacks one of them.
    #[must_use]
    pub fn only(self, bits: &Bitmap) -> Option<Excerpt> {
        if *bits == self.bits {
            return Some(self);
        }
        bits.is_subset(&self.bits).then(|| Excerpt::gather(&[&self], bits.clone()))?
    }

    /// Adds the payments of another excerpt. An excerpt of another batch adds nothing.
    pub fn join(&mut self, other: &Excerpt) {
        let mut bits = self.bits.clone();
        if self.header == other.header
            && bits.join(&other.bits)
            && bits != self.bits
            && let Some(both) = Excerpt::gather(&[self, other], bits)
        {
            *self = both;
        }
    }

    /// Builds the excerpt with the payments `bits` from other excerpts of one batch.
    fn gather(sources: &[&Excerpt], bits: Bitmap) -> Option<Excerpt> {
        let trees: Vec<BatchTree> = sources.iter().filter_map(|source| source.tree()).collect();
        let node_at =
            |height, position| trees.iter().find_map(|tree| tree.node_at(height, position));
        let payment = |index| sources.iter().find_map(|source| source.payment(index)).cloned();
        let selected = bits.iter().map(payment).collect::<Option<_>>()?;
        let leaf = |index: u16| node_at(0, index.into()).filter(|_| bits.get(index));
        let mut siblings = Vec::new();
        BatchTree::complete((0..bits.count()).map(leaf).collect(), |height, position| {
            node_at(height, position).inspect(|sibling| siblings.push(*sibling))
        })?;
        let first = sources.first()?;
        Some(Excerpt {
            header: first.header.clone(),
            signature: first.signature,
            selected: Bounded::truncated(selected),
            bits,
            siblings: Bounded::truncated(siblings),
        })
    }
}
