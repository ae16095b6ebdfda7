//! The booted clusters that a thread keeps, so that later runs with the same seed can go on from copies of them.
//!
//! A copy changes no result. So it does not matter to a search which thread makes a run, or what that has kept.

use std::cell::RefCell;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use synod_tracer::{Boot, Booted, Booting};

use crate::runtime::Sharing;

/// Those of one thread. The storms of a search take turns between two seeds, and a run with another may come between them.
const MOST_KEPT: usize = 3;

/// Those of all threads.
const MOST_BYTES: usize = 2 << 30;
static KEPT_BYTES: AtomicUsize = AtomicUsize::new(0);

/// With the digest of what each depends on, and the latest first. `None` stands for a boot that cannot be copied.
type Boots = Vec<(u64, Option<Kept>)>;

/// A boot that counts towards that limit.
struct Kept(Arc<Boot>);

impl Kept {
    fn new(boot: Arc<Boot>) -> Self {
        KEPT_BYTES.fetch_add(boot.bytes(), Relaxed);
        Self(boot)
    }
}

impl Drop for Kept {
    fn drop(&mut self) {
        KEPT_BYTES.fetch_sub(self.0.bytes(), Relaxed);
    }
}

thread_local! {
    static KEPT: RefCell<Boots> = const { RefCell::new(Vec::new()) };
    static BOOTING: RefCell<Option<Booting>> = const { RefCell::new(None) };
}

/// Makes a run, as often as it takes until its result counts. Returns whether it has gone on from the boot of an earlier one.
pub(super) fn share(Sharing { key, records }: Sharing, run: &mut dyn FnMut()) -> bool {
    let earlier = KEPT.with_borrow_mut(|all| {
        let place = all.iter().position(|(own, _)| *own == key)?;
        Some(all.remove(place).1)
    });
    let is_hopeless = matches!(earlier, Some(None));

    // The key cannot have all that a boot depends on. Only the run shows whether it is the same.
    if let Some(kept) = earlier.flatten()
        && let Booted::Kept(_) = follow(Some(Arc::clone(&kept.0)), run)
    {
        keep(key, Some(kept));
        return true;
    }

    if !records || is_hopeless {
        run();
        if is_hopeless {
            keep(key, None);
        }
        return false;
    }
    match follow(None, run) {
        Booted::Kept(boot) => keep(key, Some(Kept::new(boot))),
        Booted::Alone => keep(key, None),
        Booted::Lost => {
            keep(key, None);
            run();
        }
    }
    false
}

fn follow(boot: Option<Arc<Boot>>, run: &mut dyn FnMut()) -> Booted {
    /// A panic must not leave its session to the next run.
    struct Ends;
    impl Drop for Ends {
        fn drop(&mut self) {
            BOOTING.take();
        }
    }

    let _ends = Ends;
    BOOTING.set(Some(Booting::begin(boot)));
    run();
    BOOTING.take().expect("it was just set").finish()
}

fn keep(key: u64, boot: Option<Kept>) {
    KEPT.with_borrow_mut(|all| {
        all.insert(0, (key, boot));
        all.truncate(MOST_KEPT);
        while KEPT_BYTES.load(Relaxed) > MOST_BYTES && !all.is_empty() {
            all.pop();
        }
    });
}

/// Ends the boot of the current run, if that is shared and not over.
pub(super) fn end_boot() {
    BOOTING.with_borrow_mut(|booting| booting.as_mut().map(Booting::end_boot));
}
