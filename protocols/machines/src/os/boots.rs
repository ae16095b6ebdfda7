//! The booted clusters that a thread keeps, so that later runs with the same seed can go on from copies of them.
//!
//! A copy changes no result. So it does not matter to a search which thread makes a run, or what that has kept.

use std::cell::RefCell;
use std::sync::Arc;

use synod_tracer::{Boot, Booted, Booting};

use crate::runtime::Sharing;

/// A search takes turns between two seeds, and each other run has one of its own.
const MOST_KEPT: usize = 4;
const MOST_BYTES: usize = 1 << 30;

/// With the digest of what each depends on, and the latest first. `None` stands for a boot that cannot be copied.
type Boots = Vec<(u64, Option<Arc<Boot>>)>;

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
    if let Some(boot) = earlier.flatten()
        && let Booted::Kept(boot) = follow(Some(boot), run)
    {
        keep(key, Some(boot));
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
        Booted::Kept(boot) => keep(key, Some(boot).filter(|it| it.bytes() <= MOST_BYTES)),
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

fn keep(key: u64, boot: Option<Arc<Boot>>) {
    KEPT.with_borrow_mut(|all| {
        all.insert(0, (key, boot));
        all.truncate(MOST_KEPT);
        while all.iter().flat_map(|(_, boot)| boot).map(|it| it.bytes()).sum::<usize>() > MOST_BYTES
        {
            all.pop();
        }
    });
}

/// Ends the boot of the current run, if that is shared and not over.
pub(super) fn end_boot() {
    BOOTING.with_borrow_mut(|booting| booting.as_mut().map(Booting::end_boot));
}
