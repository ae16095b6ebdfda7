//! The fewest items that still show a failure.

/// Returns a part of the items that `fails` and of which no single item can be left out. The last items are tried
/// first, as a history fails at its end; then halves are left out, down to single items (Zeller and Hildebrandt,
/// *Simplifying and isolating failure-inducing input*, 2002).
pub fn minimal(items: &[usize], fails: &mut dyn FnMut(&[usize]) -> bool) -> Vec<usize> {
    let lengths =
        std::iter::successors(Some(1), |it| Some(it * 2)).take_while(|it| *it < items.len());
    let mut ends = lengths.map(|length| &items[items.len() - length..]);
    let mut part = ends.find(|end| fails(end)).unwrap_or(items).to_vec();
    let mut size = part.len().div_ceil(2);
    while size > 0 {
        let (mut start, before) = (0, part.len());
        while start < part.len() {
            let end = (start + size).min(part.len());
            let less = [&part[..start], &part[end..]].concat();
            if fails(&less) {
                part = less;
            } else {
                start = end;
            }
        }
        if size > 1 || part.len() == before {
            size /= 2;
        }
    }
    part
}
