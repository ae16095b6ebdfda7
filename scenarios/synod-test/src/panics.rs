//! Notes panics with their locations. tokio would swallow those of tasks, and a search would print thousands.

use std::cell::{Cell, RefCell};
use std::panic;
use std::sync::Once;

thread_local! {
    static IS_SEARCHING: Cell<bool> = const { Cell::new(false) };
    static FIRST: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// From now on, the panics of this thread and of all nodes are noted and not printed. Other threads keep their hook.
pub(crate) fn capture() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let usual = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            let place = info.location().map(ToString::to_string).unwrap_or_default();
            let text =
                format!("panicked at {place}: {}", info.payload_as_str().unwrap_or("no message"));
            #[cfg(feature = "tokio")]
            let Some(text) = machines::end_by_panic(text) else { return };
            if !IS_SEARCHING.get() {
                return usual(info);
            }
            FIRST.with_borrow_mut(|first| _ = first.get_or_insert(text));
        }));
    });
    IS_SEARCHING.set(true);
}

/// The first panic outside the nodes since the last call.
pub(crate) fn take() -> Option<String> {
    FIRST.take()
}
