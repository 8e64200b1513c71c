//! Reports the progress of long work.

use super::points;
use rayon::iter::{IntoParallelRefIterator as _, ParallelIterator as _};

/// Items worked on between two reports of progress.
const PART: usize = 1 << 13;

/// Tells how much of a long work is done.
pub(super) struct Meter<'a> {
    total: usize,
    done: usize,
    tell: &'a mut dyn FnMut(f64),
}

impl<'a> Meter<'a> {
    pub(super) fn new(total: usize, tell: &'a mut dyn FnMut(f64)) -> Meter<'a> {
        Meter { total: total.max(1), done: 0, tell }
    }

    pub(super) fn add(&mut self, more: usize) {
        self.done = self.done.saturating_add(more);
        (self.tell)((self.done as f64 / self.total as f64).min(1.0));
    }

    /// One point of each item, on all cores.
    pub(super) fn points<T: Sync, P: points::Curve>(
        &mut self,
        items: &[T],
        point: impl Fn(&T) -> points::Projective<P> + Sync,
    ) -> Vec<points::Affine<P>> {
        let mut all = Vec::with_capacity(items.len());
        for part in items.chunks(PART) {
            let made: Vec<_> = part.par_iter().map(&point).collect();
            all.extend(<points::Projective<P> as ark_ec::CurveGroup>::normalize_batch(&made));
            self.add(part.len());
        }
        all
    }
}
