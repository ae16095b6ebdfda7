//! The day at hand of the calendar: a sorted list that is taken from at its front and added to near either end.

/// To move up to this many entries costs less than a heap.
const SHORT: usize = 32;

/// So many places at the front are few enough for code without a loop.
const FRONT: usize = 8;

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

    /// Adds the newest entry, unless too many would have to move.
    #[inline(always)]
    pub(super) fn add(&mut self, due: Due) -> bool {
        let is_last = self.entries.last().is_none_or(|last| last.0 <= due.0);
        if is_last && self.entries.len() != self.entries.capacity() {
            self.entries.push(due);
            return true;
        }
        self.insert(due)
    }

    /// Most entries belong among the first few, which move up by one.
    #[inline(never)]
    fn insert(&mut self, due: Due) -> bool {
        let hole = self.taken.wrapping_sub(1);
        match self.entries.get_mut(hole..).and_then(<[Due]>::first_chunk_mut::<FRONT>) {
            Some([hole, earlier @ .., later]) if later.0 > due.0 => {
                shift(hole, earlier.iter_mut().take_while(|other| other.0 <= due.0), due);
                self.taken -= 1;
                true
            }
            _ => self.insert_anywhere(due),
        }
    }

    /// Moves the earlier entries or the later ones, whichever are fewer.
    #[inline(never)]
    fn insert_anywhere(&mut self, due: Due) -> bool {
        let reach = (self.entries.len() - self.taken) / 2;
        if reach <= SHORT {
            return self.insert_within(reach, due);
        }
        // A flood that comes in order often stands before one late entry, such as the next request.
        if self.entries.len() != self.entries.capacity()
            && let [.., before, last] = &mut self.entries[..]
            && (before.0..last.0).contains(&due.0)
        {
            let last = std::mem::replace(last, due);
            self.entries.push(last);
            return true;
        }
        self.insert_within(SHORT, due)
    }

    /// Moves earlier entries if they are at most so many.
    #[inline(always)]
    fn insert_within(&mut self, reach: usize, due: Due) -> bool {
        let front = self.entries.get_mut(self.taken.wrapping_sub(1)..self.taken + reach + 1);
        let Some([hole, earlier @ .., later]) = front else { return self.insert_from_end(due) };
        if later.0 <= due.0 {
            return self.insert_from_end(due);
        }
        shift(hole, earlier.iter_mut().take_while(|other| other.0 <= due.0), due);
        self.taken -= 1;
        true
    }

    #[inline(never)]
    fn insert_from_end(&mut self, due: Due) -> bool {
        if self.entries.len() == self.entries.capacity() {
            return self.make_room_for(due);
        }
        if self.entries[self.taken..].iter().nth_back(SHORT).is_some_and(|other| other.0 > due.0) {
            return false;
        }
        let taken = self.taken;
        self.entries.push(due);
        if let [waiting @ .., hole] = &mut self.entries[taken..] {
            shift(hole, waiting.iter_mut().rev().take_while(|other| other.0 > due.0), due);
        }
        true
    }

    #[cold]
    #[inline(never)]
    fn make_room_for(&mut self, due: Due) -> bool {
        let free = self.taken.min(SHORT);
        self.entries.drain(free..self.taken);
        self.entries.reserve(self.entries.len().max(8 * SHORT));
        (self.taken, self.shown) = (free, 0);
        self.insert_from_end(due)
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

/// Moves each of these entries into the hole before it, and fills the last hole.
#[inline(always)]
fn shift<'a>(mut hole: &'a mut Due, entries: impl Iterator<Item = &'a mut Due>, due: Due) {
    for entry in entries {
        *hole = *entry;
        hole = entry;
    }
    *hole = due;
}
