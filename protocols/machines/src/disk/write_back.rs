//! Linux writes dirty pages back by their age, with the defaults of `dirty_writeback_centisecs` and `dirty_expire_centisecs`.

use sim_core::time::Duration;

use super::Disk;
use super::image::Change;

pub(crate) const WRITE_BACK_INTERVAL: Duration = Duration::from_secs(5);

/// A change expires after 30 s.
const ROUNDS_UNTIL_EXPIRY: usize = 6;

impl Disk {
    /// Makes one round.
    pub(crate) fn write_back(&mut self) {
        self.collect_all_stores();
        self.settle_if_due();
        self.ages.push_back(self.next_place);
        if self.ages.len() <= ROUNDS_UNTIL_EXPIRY {
            return;
        }

        let end = self.ages.pop_front().expect("it has several");
        let is_clean = self.dirty.is_empty() && self.dirty_directories.is_empty();
        if is_clean || self.errors.failing.lasts() {
            return;
        }
        for dirty in self.dirty.values_mut() {
            dirty.since = end.max(dirty.since);
        }
        self.append(Change::WriteBack(end));
    }
}
