//! Lets a slow test run a fixed sample of its cases, or all of them.
//!
//! A test should take at most about a second under the README's command. One that has more cases than fit into that
//! time takes a [`sample`] of them. With `SYNOD_WHOLE_RANGE=1`, which `.ci/full` sets, it runs them all.

/// Whether tests run their whole range.
pub fn is_whole_range() -> bool {
    std::env::var_os("SYNOD_WHOLE_RANGE").is_some_and(|value| !value.is_empty() && value != "0")
}

/// Chooses between two amounts of work, such as numbers of seeds.
pub fn size<T>(of_sample: T, of_whole_range: T) -> T {
    if is_whole_range() { of_whole_range } else { of_sample }
}

/// So many of the cases, or all of them for the whole range.
///
/// The sample is the same in every run. It begins with the first case, and is spread evenly up to the last one.
pub fn sample<T>(count: usize, cases: impl IntoIterator<Item = T>) -> Vec<T> {
    let cases = Vec::from_iter(cases);
    assert!(count > 0 && !cases.is_empty(), "a test without a case checks nothing");
    if is_whole_range() { cases } else { spread(count, cases) }
}

fn spread<T>(count: usize, cases: Vec<T>) -> Vec<T> {
    let (last, gaps) = (cases.len() - 1, (count - 1).max(1));
    let places = Vec::from_iter((0..count).map(|step| step * last / gaps));

    let mut chosen = Vec::new();
    for (place, case) in cases.into_iter().enumerate() {
        if places.binary_search(&place).is_ok() {
            chosen.push(case);
        }
    }
    chosen
}

#[cfg(test)]
mod tests {
    use super::spread;

    #[test]
    fn a_sample_spans_its_range() {
        let of = |count, cases| spread(count, Vec::from_iter(0..cases));
        assert_eq!(of(1, 10), [0]);
        assert_eq!(of(2, 10), [0, 9]);
        assert_eq!(of(4, 10), [0, 3, 6, 9]);
        assert_eq!(of(5, 3), [0, 1, 2]);
    }
}
