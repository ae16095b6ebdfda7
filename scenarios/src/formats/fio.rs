//! The times of syncs in the output of `fio`, as text or as JSON (`stat.c` of fio).

use serde_json::Value as Json;

use super::histogram::{Histogram, Range};
use crate::base::diagnostic::{clean, clipped};
use crate::formats::input::{Input, MOST_LINES, nanos_of};
use crate::formats::sheet::Wrong;

const HEADING: &str = "sync percentiles (";

/// The percentiles of one job in nanoseconds, with its minimum at 0 and its maximum at 100 where those are known.
type Percentiles = Vec<(f64, f64)>;

pub(crate) fn recognises(input: &Input<'_>) -> bool {
    [HEADING, "\"fio version\"", "clat percentiles (", "ioengine="]
        .iter()
        .any(|mark| input.text.contains(mark))
}

/// Times in nanoseconds that are uniform between two percentiles. All jobs weigh the same.
pub(crate) fn read(input: &Input<'_>) -> Result<Histogram, Wrong> {
    input.at_most(MOST_LINES)?;
    let jobs = match input.text.find("\"fio version\"").and_then(|at| input.text[..at].rfind('{')) {
        Some(start) => of_json(input, start)?,
        None => of_text(input)?,
    };
    let mut buckets = Vec::new();
    for mut job in jobs {
        job.sort_by(|one, other| one.0.total_cmp(&other.0));
        let (Some(&(_, first)), Some(&(_, last))) = (job.first(), job.last()) else { continue };
        // Percentiles are rounded, so the last can be above the maximum.
        let (mut share, mut lower) = (0.0, first);
        for (next, time) in job.into_iter().chain([(100.0, last)]) {
            let upper = time.max(lower);
            buckets.extend((next > share).then_some(Range { lower, upper, count: next - share }));
            (share, lower) = (next, upper);
        }
    }
    if buckets.is_empty() {
        return Err((
            0,
            "this output of fio has no sync percentiles; run fio 3.5 or later with --fdatasync=1"
                .to_owned(),
        ));
    }
    buckets.sort_by(|one, other| one.upper.total_cmp(&other.upper));
    Ok(Histogram { name: String::new(), buckets })
}

fn percentile(share: &str, nanos: f64) -> Option<(f64, f64)> {
    let share: f64 = share.trim().parse().ok()?;
    ((0.0..=100.0).contains(&share) && nanos.is_finite() && nanos >= 0.0).then_some((share, nanos))
}

/// Warnings may come before the object, and the text after it.
fn of_json(input: &Input<'_>, start: usize) -> Result<Vec<Percentiles>, Wrong> {
    let first = serde_json::Deserializer::from_str(&input.text[start..])
        .into_iter::<Json>()
        .next()
        .transpose();
    let line = input.line_finder()(start);
    let root = first
        .map_err(|error| (line, format!("the JSON of fio is incomplete: {error}")))?
        .unwrap_or_default();
    let mut jobs = Vec::new();
    for job in root["jobs"].as_array().into_iter().flatten() {
        let times = &job["sync"]["lat_ns"];
        // A job without syncs has zeros, and `total_ios` can be 0 even with syncs.
        let Some(listed) = times["percentile"].as_object().filter(|_| times["max"] != 0) else {
            continue;
        };
        let listed = listed.iter().map(|(share, time)| (share.as_str(), time));
        let all = listed.chain([("0", &times["min"]), ("100", &times["max"])]);
        let job: Option<Percentiles> =
            all.map(|(share, time)| percentile(share, time.as_f64()?)).collect();
        jobs.push(job.ok_or_else(|| {
            (line, "`sync.lat_ns` needs numbers for min, max and each percentile".to_owned())
        })?);
    }
    Ok(jobs)
}

/// The nanoseconds of the unit in a line such as `sync (usec): …`.
fn unit(line: &str) -> Option<f64> {
    nanos_of(line.split_once('(')?.1.split_once("ec)")?.0)
}

/// The minimum and the maximum of a summary. Long numbers have a suffix.
fn ends(line: &str) -> Option<Percentiles> {
    let end = |(share, key): (&str, &str)| {
        let number =
            line.split_once(key)?.1.split(',').next()?.trim().replace('k', "e3").replace('M', "e6");
        percentile(share, number.parse::<f64>().ok()? * unit(line)?)
    };
    [("0", "min="), ("100", "max=")].into_iter().map(end).collect()
}

fn of_text(input: &Input<'_>) -> Result<Vec<Percentiles>, Wrong> {
    let (mut jobs, mut summary) = (Vec::new(), Percentiles::new());
    let mut lines = input
        .lines()
        .map(|(at, line)| (at, line.trim()))
        .filter(|(_, line)| !line.is_empty())
        .peekable();
    let wrong = |at: usize, line: &str, example: &str| {
        (at, format!("`{}` is not like `{example}`", clean(&clipped(line, 60))))
    };
    while let Some((at, line)) = lines.next() {
        if line.starts_with("sync (") {
            summary = ends(line).ok_or_else(|| wrong(at, line, "sync (usec): min=99, max=3765"))?;
        }
        // The block of `clat percentiles` looks the same, and times the writes.
        if !line.contains(HEADING) {
            continue;
        }
        let nanos = unit(line).ok_or_else(|| wrong(at, line, "sync percentiles (usec):"))?;
        let (mut job, mut is_complete) = (std::mem::take(&mut summary), false);
        while let Some((at, row)) = lines.next_if(|(_, row)| row.starts_with('|')) {
            for cell in row[1..].split_terminator(',') {
                let read = cell.split_once("th=[").and_then(|(share, time)| {
                    percentile(share, time.strip_suffix(']')?.trim().parse::<f64>().ok()? * nanos)
                });
                job.push(read.ok_or_else(|| wrong(at, cell.trim(), "99.00th=[ 2376]"))?);
            }
            is_complete = row.ends_with(']');
        }
        if !is_complete {
            return Err((at, "these percentiles are cut off; copy all their rows".to_owned()));
        }
        jobs.push(job);
    }
    Ok(jobs)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const TEXT: &str = "    clat percentiles (usec):\n     | 50.00th=[    7]\n  fsync/fdatasync/sync_file_range:\n\
        sync (usec): min=900, max=1200.5k, avg=1799.69, stdev=5353.54\n    sync percentiles (msec):\n\
        |  1.00th=[    1], 50.00th=[    2],\n     | 99.00th=[    8]\n  cpu : usr=0.5%\n";

    fn buckets(text: &str) -> Result<Vec<[f64; 3]>, Wrong> {
        Ok(read(&Input::new(text))?
            .buckets
            .iter()
            .map(|it| [it.lower / 1e6, it.upper / 1e6, it.count])
            .collect())
    }

    #[test]
    fn syncs_are_read_in_their_own_units_and_writes_are_not() {
        assert_eq!(
            buckets(TEXT).unwrap(),
            [[0.9, 1.0, 1.0], [1.0, 2.0, 49.0], [2.0, 8.0, 49.0], [8.0, 1200.5, 1.0]]
        );
        let until = |mark: &str| buckets(TEXT.split(mark).next().unwrap()).unwrap_err().1;
        assert!(until("fsync/").contains("--fdatasync=1"));
        assert!(until("| 99").contains("cut off"));
    }

    proptest! {
        #![proptest_config(crate::formats::input::seeded())]

        #[test]
        fn text_and_json_agree(mut times in prop::array::uniform4(1..9_000_000_u64)) {
            times.sort_unstable();
            let [min, p50, p99, max] = times;
            let text = format!("sync (nsec): min={min}, max={max}\r\nsync percentiles (nsec):\r\n | 50.00th=[{p50:9}], 99.00th=[{p99}]\r\n");
            let times = serde_json::json!({ "min": min, "max": max, "percentile": { "50.000000": p50, "99.000000": p99 } });
            let json = format!("note: x\n{}", serde_json::json!({ "fio version": "3", "jobs": [{ "sync": { "lat_ns": times } }] }));
            prop_assert_eq!(buckets(&text).unwrap(), buckets(&json).unwrap());
        }

        #[test]
        fn a_damaged_file_is_refused_or_a_distribution(at in 0..TEXT.len(), damage in ".{0,3}") {
            if let Ok(all) = buckets(&format!("{}{damage}{}", &TEXT[..at], &TEXT[at + 1..])) {
                prop_assert!(all.iter().all(|[lower, upper, count]| lower <= upper && *count > 0.0));
                prop_assert!((all.iter().map(|it| it[2]).sum::<f64>() - 100.0).abs() < 1e-6);
            }
        }
    }
}
