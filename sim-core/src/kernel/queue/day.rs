//! The day at hand of the calendar: a sorted list that is taken from at its front and added to near its end.

/// Up to this many later entries, moving them costs less than a heap.
const SHORT: usize = 64;

/// How many entries are shown at once before their turn.
const AHEAD: usize = 16;

/// The time of an entry and the place of its body. Entries of one time stand in the order of their sequence.
pub(super) type Due = (u64, u32);

#[derive(Debug, Default)]
pub(super) struct Day {
    entries: Vec<Due>,
    /// How many of them were taken out, and how many were shown.
    taken: usize,
    shown: usize,
}

impl Day {
    #[inline]
    pub(super) fn first(&self) -> Option<Due> {
        self.entries.get(self.taken).copied()
    }

    #[inline]
    pub(super) const fn take_first(&mut self) {
        self.taken += 1;
    }

    /// Empties it, and gives the list that is to be filled in order.
    #[inline]
    pub(super) fn anew(&mut self) -> &mut Vec<Due> {
        self.entries.clear();
        (self.taken, self.shown) = (0, 0);
        &mut self.entries
    }

    /// Adds the newest entry, unless too many come after it.
    #[inline(always)]
    pub(super) fn add(&mut self, due: Due) -> bool {
        if self.entries.len() == self.entries.capacity() {
            self.make_room();
        }
        if self.entries.last().is_none_or(|last| last.0 <= due.0) {
            self.entries.push(due);
            return true;
        }
        self.insert(due)
    }

    fn insert(&mut self, due: Due) -> bool {
        let waiting = &self.entries[self.taken..];
        let before = waiting.partition_point(|other| other.0 <= due.0);
        let is_short = waiting.len() - before <= SHORT;
        if is_short {
            self.entries.insert(self.taken + before, due);
        }
        is_short
    }

    #[cold]
    fn make_room(&mut self) {
        self.entries.drain(..self.taken);
        self.entries.reserve(self.entries.len().max(2 * SHORT));
        (self.taken, self.shown) = (0, 0);
    }

    /// The next entries, once those that were shown before are taken out.
    #[inline]
    pub(super) fn ahead(&mut self) -> &[Due] {
        if self.shown > self.taken {
            return &[];
        }
        self.shown = self.entries.len().min(self.taken + AHEAD);
        &self.entries[self.taken..self.shown]
    }
}
