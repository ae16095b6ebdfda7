//! The values that clients write: each operation has its own.

use std::cell::RefCell;

use sim_core::id::{ClientId, OpId};
use sim_core::map::SortedMap;

/// Operations of one client, in numbers that JavaScript can hold.
const EACH: i64 = 1_000_000;

/// On Maelstrom's wire, values count from 0 in the order in which they are needed.
#[derive(Default)]
struct Counted {
    numbers: SortedMap<OpId, i64>,
    operations: Vec<OpId>,
}

thread_local! {
    static COUNTED: RefCell<Option<Counted>> = const { RefCell::new(None) };
}

/// Begins a run on this thread.
pub(crate) fn begin(is_maelstrom: bool) {
    COUNTED.set(is_maelstrom.then(Counted::default));
}

/// An operation as a value. On Synod's wire it is never 0, which some programs take for none.
pub(crate) fn number(op: OpId) -> i64 {
    COUNTED.with_borrow_mut(|counted| match counted {
        None => (i64::from(op.client.0) + 1) * EACH + i64::from(op.sequence),
        Some(Counted { numbers, operations }) => *numbers.entry(op).or_insert_with(|| {
            operations.push(op);
            operations.len() as i64 - 1
        }),
    })
}

/// The operation of a value; `None` if no client can have sent it.
pub(crate) fn operation(number: i64) -> Option<OpId> {
    COUNTED.with_borrow(|counted| match counted {
        None => {
            let client = u32::try_from(number / EACH - 1).ok();
            let client = client.filter(|it| *it < sim_core::setup::MAX_CLIENTS)?;
            Some(OpId { client: ClientId(client), sequence: (number % EACH) as u32 })
        }
        Some(counted) => counted.operations.get(usize::try_from(number).ok()?).copied(),
    })
}

/// How many values were made on Maelstrom's wire.
pub(crate) fn count() -> usize {
    COUNTED.with_borrow(|counted| counted.as_ref().map_or(0, |it| it.operations.len()))
}
