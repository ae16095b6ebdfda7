//! A trace as text: a line per step.

/// What the columns and marks mean.
pub(crate) const LEGEND: &str = "\
seconds      event  cause node what
  ^ up   ? request   > send   < deliver   x lost   @ timer   = durable   ! indicate   * landmark
  ~ altered   # fault   ✗ violation";

/// The lines of a trace, after a legend; how many of how many they are where some are left out.
#[cfg(test)]
pub(crate) fn lines<'a>(view: &'a super::TraceSelection<'_>) -> impl Iterator<Item = String> + 'a {
    let (shown, all) = (view.shown.len(), view.steps.len());
    let steps = view.shown().map(ToString::to_string);
    std::iter::once(LEGEND.to_owned()).chain(steps).chain(count(shown, all))
}

/// The last line, if steps are left out.
pub(crate) fn count(shown: usize, all: usize) -> Option<String> {
    (shown < all).then(|| format!("{shown} of {all} steps"))
}
