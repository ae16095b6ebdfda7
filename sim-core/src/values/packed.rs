//! A vector whose older items are compressed, for what a run keeps of each operation.
//!
//! A node that restarts reads its whole disk and delivers its whole log again, so logs, disks and checkers cannot
//! drop old items. They rarely touch them, though. [`PackedVec`] keeps the newest few thousand as they are and the
//! others in a few bits each, so that a short run pays almost nothing and a long one fits into memory.

mod columns;
#[cfg(test)]
mod tests;

use std::borrow::Cow;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::{Index, IndexMut, Range};
use std::sync::{Arc, OnceLock};

pub use columns::{Pack, Packer, Packing, Unpacker};

/// The number of items that are packed together.
pub const BLOCK: usize = 2_048;

/// The number of newest items that are never packed.
const RECENT: usize = 2 * BLOCK;

/// The length at which packing begins. Shorter vectors would save too little.
const SHORTEST: usize = 16 * BLOCK;

/// A vector that packs its older items. Reading or changing one of them unpacks its block for a while.
#[derive(Clone)]
pub struct PackedVec<T> {
    /// The number of items in the archive, which come before `recent`.
    packed: usize,
    recent: Vec<T>,
    archive: Option<Box<Archive<T>>>,
}

/// The blocks of a vector.
#[derive(Clone)]
struct Archive<T> {
    packing: Packing<T>,
    /// A copy of the vector shares them until it packs more.
    bytes: Arc<Vec<u8>>,
    blocks: Vec<Block<T>>,
    /// Accesses since the blocks were last closed.
    accesses: usize,
}

#[derive(Clone)]
struct Block<T> {
    bytes: Range<usize>,
    /// Its items, while it is open.
    items: OnceLock<Vec<T>>,
    is_changed: bool,
}

impl<T: Clone> Archive<T> {
    fn append(&mut self, items: &[T]) -> Range<usize> {
        let start = self.bytes.len();
        self.packing.pack(items, Arc::make_mut(&mut self.bytes));
        start..self.bytes.len()
    }

    fn unpack(&self, block: &Block<T>) -> Vec<T> {
        self.packing.unpack(&self.bytes[block.bytes.clone()], BLOCK)
    }

    /// The items of a block, which is not left open.
    fn items(&self, number: usize) -> Vec<T> {
        let block = &self.blocks[number];
        block.items.get().map_or_else(|| self.unpack(block), Vec::clone)
    }

    fn get(&self, at: usize) -> &T {
        let block = &self.blocks[at / BLOCK];
        &block.items.get_or_init(|| self.unpack(block))[at % BLOCK]
    }

    /// Closes the open blocks once the accesses have paid for opening them. A scan then has few blocks open, and
    /// random accesses cost a constant time each.
    fn count_access(&mut self) {
        self.accesses += 1;
        if self.accesses.is_multiple_of(2 * BLOCK) {
            let open = self.blocks.iter().filter(|block| block.items.get().is_some()).count();
            if self.accesses >= open * BLOCK / 2 {
                self.close();
            }
        }
    }

    fn close(&mut self) {
        self.accesses = 0;
        for number in 0..self.blocks.len() {
            let block = &mut self.blocks[number];
            let Some(items) = block.items.take() else { continue };
            if std::mem::take(&mut block.is_changed) {
                let old = block.bytes.clone();
                let new = self.append(&items);
                if self.bytes[old] == self.bytes[new.clone()] {
                    Arc::make_mut(&mut self.bytes).truncate(new.start);
                } else {
                    self.blocks[number].bytes = new;
                }
            }
        }
    }
}

impl<T> PackedVec<T> {
    /// Returns an empty vector.
    pub const fn new() -> Self {
        Self { packed: 0, recent: Vec::new(), archive: None }
    }

    /// Returns the number of items.
    #[inline(always)]
    pub const fn len(&self) -> usize {
        self.packed + self.recent.len()
    }

    /// Returns whether there are no items.
    pub const fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the number of items that are packed; they are the first ones.
    #[inline(always)]
    pub const fn packed_len(&self) -> usize {
        self.packed
    }

    /// Returns the items from `at` on; `None` if some of them are packed, or `at` is past the end.
    #[inline(always)]
    pub fn recent_from(&self, at: usize) -> Option<&[T]> {
        self.recent.get(at.wrapping_sub(self.packed)..)
    }

    /// Removes all items.
    pub fn clear(&mut self) {
        self.recent.clear();
        (self.packed, self.archive) = (0, None);
    }
}

impl<T: Clone> PackedVec<T> {
    /// Appends an item.
    #[inline(always)]
    pub fn push(&mut self, item: T)
    where
        T: Pack,
    {
        self.push_with(item, Some(Packing::OF_FIELDS));
    }

    /// Appends an item of a type that may have no packing; without one, nothing is packed.
    #[inline(always)]
    pub fn push_with(&mut self, item: T, packing: Option<Packing<T>>) {
        match packing {
            Some(packing) if self.recent.len() == self.recent.capacity() => {
                self.push_to_full(item, packing);
            }
            _ => self.recent.push(item),
        }
    }

    #[cold]
    #[inline(never)]
    fn push_to_full(&mut self, item: T, packing: Packing<T>) {
        self.pack_oldest(packing);
        self.recent.push(item);
    }

    /// Appends what `fill` returns until there are `len` items.
    #[inline]
    pub fn grow(&mut self, len: usize, fill: impl FnMut() -> T, packing: Option<Packing<T>>) {
        if let Some(packing) = packing.filter(|_| self.recent.len() >= 2 * RECENT) {
            self.pack_oldest(packing);
        }
        self.recent.resize_with(len.max(self.len()) - self.packed, fill);
    }

    #[cold]
    #[inline(never)]
    fn pack_oldest(&mut self, packing: Packing<T>) {
        if self.recent.len() < 2 * RECENT || self.len() < SHORTEST {
            return;
        }
        let archive = self.archive.get_or_insert_with(|| {
            Box::new(Archive { packing, bytes: Arc::default(), blocks: Vec::new(), accesses: 0 })
        });
        archive.close();
        let count = (self.recent.len() - RECENT) / BLOCK * BLOCK;
        for items in self.recent[..count].chunks(BLOCK) {
            let bytes = archive.append(items);
            archive.blocks.push(Block { bytes, items: OnceLock::new(), is_changed: false });
        }
        self.recent.drain(..count);
        self.recent.shrink_to(2 * RECENT);
        self.packed += count;
    }

    /// Returns an item. Its block stays open until the vector has grown: to read many old items, use
    /// [`read`](Self::read) or [`iter_from`](Self::iter_from).
    #[inline(always)]
    pub fn get(&self, at: usize) -> Option<&T> {
        match self.recent.get(at.wrapping_sub(self.packed)) {
            None if at < self.packed => self.get_packed(at),
            found => found,
        }
    }

    #[cold]
    #[inline(never)]
    fn get_packed(&self, at: usize) -> Option<&T> {
        Some(self.archive.as_ref()?.get(at))
    }

    /// Returns an item, and closes blocks that are no longer read.
    #[inline(always)]
    pub fn read(&mut self, at: usize) -> Option<&T> {
        let place = at.wrapping_sub(self.packed);
        if place < self.recent.len() {
            Some(&self.recent[place])
        } else if at < self.packed {
            self.open(at, false).map(|item| &*item)
        } else {
            None
        }
    }

    /// Returns an item that can be changed.
    #[inline(always)]
    pub fn get_mut(&mut self, at: usize) -> Option<&mut T> {
        let place = at.wrapping_sub(self.packed);
        if place < self.recent.len() {
            Some(&mut self.recent[place])
        } else if at < self.packed {
            self.open(at, true)
        } else {
            None
        }
    }

    /// Returns an item that can be changed; `missing` first makes the vector long enough, if it is not.
    #[inline(always)]
    pub fn get_or_grow(&mut self, at: usize, missing: impl FnOnce(&mut Self)) -> &mut T {
        let place = at.wrapping_sub(self.packed);
        if place < self.recent.len() { &mut self.recent[place] } else { self.reach(at, missing) }
    }

    #[cold]
    #[inline(never)]
    fn reach(&mut self, at: usize, missing: impl FnOnce(&mut Self)) -> &mut T {
        if at >= self.len() {
            missing(self);
        }
        &mut self[at]
    }

    #[cold]
    #[inline(never)]
    fn open(&mut self, at: usize, changes: bool) -> Option<&mut T> {
        let archive = self.archive.as_mut()?;
        archive.count_access();
        archive.get(at);
        let block = &mut archive.blocks[at / BLOCK];
        block.is_changed |= changes;
        block.items.get_mut()?.get_mut(at % BLOCK)
    }

    /// Returns the items in a range, as far as there are any.
    #[inline(always)]
    pub fn slice(&self, from: usize, count: usize) -> Cow<'_, [T]> {
        match self.recent_from(from) {
            Some(items) => Cow::Borrowed(&items[..count.min(items.len())]),
            None => Cow::Owned(self.copies(from, count)),
        }
    }

    #[cold]
    #[inline(never)]
    fn copies(&self, from: usize, count: usize) -> Vec<T> {
        self.iter_from(from).take(count).collect()
    }

    /// Returns copies of all items.
    pub fn iter(&self) -> impl Iterator<Item = T> + '_ {
        self.iter_from(0)
    }

    /// Returns copies of the items from `at` on. One block at a time is unpacked.
    pub fn iter_from(&self, at: usize) -> impl Iterator<Item = T> + '_ {
        Iter {
            archive: self.archive.as_deref().filter(|_| at < self.packed),
            next: at,
            block: Vec::new().into_iter(),
            recent: self.recent[at.saturating_sub(self.packed).min(self.recent.len())..].iter(),
        }
    }

    /// Keeps the first `len` items.
    pub fn truncate(&mut self, len: usize) {
        if let Some(archive) = self.archive.as_mut().filter(|_| len < self.packed) {
            self.recent = archive.items(len / BLOCK);
            archive.blocks.truncate(len / BLOCK);
            self.packed = len / BLOCK * BLOCK;
        }
        self.recent.truncate(len - self.packed);
    }

    /// Removes the items in a range.
    ///
    /// # Panics
    /// If the range reaches past the end.
    pub fn remove(&mut self, range: Range<usize>) {
        if range.start >= self.packed {
            self.recent.drain(range.start - self.packed..range.end - self.packed);
        } else if !range.is_empty() {
            let packing = self.archive.as_ref().map(|archive| archive.packing);
            let mut rest = Self::new();
            for item in self.iter().take(range.start).chain(self.iter_from(range.end)) {
                rest.push_with(item, packing);
            }
            *self = rest;
        }
    }

    /// Returns the number of first items for which `is_before` holds, given that it holds for none after them.
    pub fn partition_point(&self, is_before: impl Fn(&T) -> bool) -> usize {
        if self.packed == 0 || self.recent.first().is_some_and(&is_before) {
            return self.packed + self.recent.partition_point(is_before);
        }
        let (mut low, mut high) = (0, self.packed);
        while low < high {
            let middle = low.midpoint(high);
            if is_before(&self[middle]) { low = middle + 1 } else { high = middle }
        }
        low
    }
}

struct Iter<'a, T> {
    /// `None` once its items were all returned.
    archive: Option<&'a Archive<T>>,
    /// The place of the first item after those of `block`.
    next: usize,
    block: std::vec::IntoIter<T>,
    recent: std::slice::Iter<'a, T>,
}

impl<T: Clone> Iter<'_, T> {
    #[inline(never)]
    fn next_packed(&mut self, archive: &Archive<T>) -> Option<T> {
        if let Some(item) = self.block.next() {
            return Some(item);
        }
        let (number, skipped) = (self.next / BLOCK, self.next % BLOCK);
        if number == archive.blocks.len() {
            self.archive = None;
            return self.recent.next().cloned();
        }
        self.block = archive.items(number).into_iter();
        self.next = (number + 1) * BLOCK;
        self.block.nth(skipped)
    }
}

impl<T: Clone> Iterator for Iter<'_, T> {
    type Item = T;

    #[inline(always)]
    fn next(&mut self) -> Option<T> {
        match self.archive {
            None => self.recent.next().cloned(),
            Some(archive) => self.next_packed(archive),
        }
    }
}

impl<T> Default for PackedVec<T> {
    fn default() -> Self {
        Self::new()
    }
}

impl<T: Clone> Index<usize> for PackedVec<T> {
    type Output = T;

    #[inline(always)]
    fn index(&self, at: usize) -> &T {
        self.get(at).expect("the index is less than the length")
    }
}

impl<T: Clone> IndexMut<usize> for PackedVec<T> {
    #[inline(always)]
    fn index_mut(&mut self, at: usize) -> &mut T {
        self.get_mut(at).expect("the index is less than the length")
    }
}

impl<T: Clone + fmt::Debug> fmt::Debug for PackedVec<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

impl<T: Clone + Hash> Hash for PackedVec<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.slice(0, usize::MAX).hash(state);
    }
}
