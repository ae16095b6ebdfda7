//! The times of syncs in the output of `fio`, as text or as JSON (`stat.c` of fio).

use std::collections::BTreeMap;

use serde_json::Value as Json;

use super::histogram::{Histogram, Range};
use crate::base::diagnostic::{clean, clipped};
use crate::base::numbers::spoken;
use crate::formats::input::{Input, MOST_LINES, nanos_of};
use crate::formats::sheet::Wrong;

const HEADING: &str = "sync percentiles (";

/// The percentiles of one job in nanoseconds, with its minimum at 0 and its maximum at 100 where those are known.
type Percentiles = Vec<(f64, f64)>;

/// The syncs of one job.
#[derive(Default)]
struct FioJob {
    percentiles: Percentiles,
    /// The mean that fio reports, in nanoseconds.
    mean: Option<f64>,
}

/// The job in which `fio --client` sums up the others.
const SUM_OF_CLIENTS: &str = "All clients";

/// The factor by which the mean of the distribution may differ from fio's own without a warning.
const MEAN_TOLERANCE: f64 = 1.25;

pub(crate) fn recognises(input: &Input<'_>) -> bool {
    [HEADING, "\"fio version\"", "clat percentiles (", "ioengine="]
        .iter()
        .any(|mark| input.text.contains(mark))
}

/// Times in nanoseconds that are uniform between two percentiles. All jobs weigh the same.
pub(crate) fn read(input: &Input<'_>) -> Result<Histogram, Wrong> {
    input.at_most(MOST_LINES)?;
    // With `--status-interval`, each report also covers the syncs of those before it.
    let jobs = match input.text.rfind("\"fio version\"").and_then(|at| input.text[..at].rfind('{'))
    {
        Some(start) => of_json(input, start)?,
        None => of_text(input)?,
    };
    let means: Option<Vec<f64>> = jobs.iter().map(|job| job.mean).collect();
    let mut buckets = Vec::new();
    for FioJob { percentiles: mut job, .. } in jobs {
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
    let syncs = Histogram { name: String::new(), buckets };
    if let Some(means) = means {
        compare_means(&syncs, means.iter().sum::<f64>() / means.len() as f64, input);
    }
    Ok(syncs)
}

/// Warns if there are too few percentiles to give the mean that fio has measured.
fn compare_means(syncs: &Histogram, measured: f64, input: &Input<'_>) {
    let sum: f64 =
        syncs.buckets.iter().map(|it| it.count * f64::midpoint(it.lower, it.upper)).sum();
    let simulated = sum / syncs.total();
    if simulated > measured * MEAN_TOLERANCE || measured > simulated * MEAN_TOLERANCE {
        let [simulated, measured] = [simulated, measured].map(|nanos| spoken(nanos / 1e6));
        input.note(
            0,
            &format!(
                "these percentiles give a mean of {simulated}, but fio measured {measured}; run fio without \
                 --percentile_list, which lists more of them"
            ),
        );
    }
}

fn percentile(share: &str, nanos: f64) -> Option<(f64, f64)> {
    let share: f64 = share.trim().parse().ok()?;
    ((0.0..=100.0).contains(&share) && nanos.is_finite() && nanos >= 0.0).then_some((share, nanos))
}

/// Warnings may come before the object, and the text after it.
fn of_json(input: &Input<'_>, start: usize) -> Result<Vec<FioJob>, Wrong> {
    let first = serde_json::Deserializer::from_str(&input.text[start..])
        .into_iter::<Json>()
        .next()
        .transpose();
    let line = input.line_finder()(start);
    let root = first
        .map_err(|error| (line, format!("the JSON of fio is incomplete: {error}")))?
        .unwrap_or_default();
    let mut jobs = Vec::new();
    let listed = ["jobs", "client_stats"].into_iter().filter_map(|key| root[key].as_array());
    for job in listed.flatten().filter(|job| job["jobname"] != SUM_OF_CLIENTS) {
        let times = &job["sync"]["lat_ns"];
        // A job without syncs has zeros, and `total_ios` can be 0 even with syncs.
        let Some(listed) = times["percentile"].as_object().filter(|_| times["max"] != 0) else {
            continue;
        };
        let listed = listed.iter().map(|(share, time)| (share.as_str(), time));
        let all = listed.chain([("0", &times["min"]), ("100", &times["max"])]);
        let job: Option<Percentiles> =
            all.map(|(share, time)| percentile(share, time.as_f64()?)).collect();
        let percentiles = job.ok_or_else(|| {
            (line, "`sync.lat_ns` needs numbers for min, max and each percentile".to_owned())
        })?;
        jobs.push(FioJob { percentiles, mean: times["mean"].as_f64() });
    }
    Ok(jobs)
}

/// The nanoseconds of the unit in a line such as `sync (usec): …`.
fn unit(line: &str) -> Option<f64> {
    nanos_of(line.split_once('(')?.1.split_once("ec)")?.0)
}

/// The nanoseconds behind a key of a summary. Long numbers have a suffix.
fn time(line: &str, key: &str) -> Option<f64> {
    let number = line.split_once(key)?.1.split(',').next()?.trim();
    Some(number.replace('k', "e3").replace('M', "e6").parse::<f64>().ok()? * unit(line)?)
}

/// The minimum, the maximum and the mean of a summary.
fn summary_of(line: &str) -> Option<FioJob> {
    let end = |(share, key): (&str, &str)| percentile(share, time(line, key)?);
    let percentiles =
        [("0", "min="), ("100", "max=")].into_iter().map(end).collect::<Option<_>>()?;
    Some(FioJob { percentiles, mean: time(line, "avg=") })
}

/// The name and the process of a job, from a line such as `wal: (groupid=0, jobs=1): err= 0: pid=7732: DATE`.
fn job_of(line: &str) -> Option<(&str, &str)> {
    let (name, rest) = line.split_once(": (groupid=")?;
    Some((name, rest.split_once("pid=")?.1.split(':').next()?))
}

fn of_text(input: &Input<'_>) -> Result<Vec<FioJob>, Wrong> {
    let (mut jobs, mut summary) = (Vec::new(), FioJob::default());
    // The job that is being read, and the place of each job that has a report so far.
    let (mut current, mut places) = (None, BTreeMap::new());
    let mut lines = input
        .lines()
        .map(|(at, line)| (at, line.trim()))
        .filter(|(_, line)| !line.is_empty())
        .peekable();
    let wrong = |at: usize, line: &str, example: &str| {
        (at, format!("`{}` is not like `{example}`", clean(&clipped(line, 60))))
    };
    while let Some((at, line)) = lines.next() {
        current = job_of(line).or(current);
        if line.starts_with("sync (") {
            summary =
                summary_of(line).ok_or_else(|| wrong(at, line, "sync (usec): min=99, max=3765"))?;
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
                job.percentiles
                    .push(read.ok_or_else(|| wrong(at, cell.trim(), "99.00th=[ 2376]"))?);
            }
            is_complete = row.ends_with(']');
        }
        if !is_complete {
            return Err((at, "these percentiles are cut off; copy all their rows".to_owned()));
        }
        match current.take() {
            Some((SUM_OF_CLIENTS, _)) => {}
            Some(id) if let Some(&place) = places.get(&id) => jobs[place] = job,
            id => {
                places.extend(id.map(|id| (id, jobs.len())));
                jobs.push(job);
            }
        }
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

    #[test]
    fn only_the_last_report_of_each_job_counts() {
        let report = |name: &str, pid: u32, max: u32| {
            format!(
                "{name}: (groupid=0, jobs=1): err= 0: pid={pid}: Mon\nsync (msec): min=1, max={max}\n\
                 sync percentiles (msec):\n| 50.00th=[2]\n"
            )
        };
        let last = report("wal", 7, 5) + &report("wal", 8, 6);
        let all =
            report("wal", 7, 3) + &report("wal", 8, 4) + &last + &report(SUM_OF_CLIENTS, 0, 6);
        assert_eq!(buckets(&last).unwrap().len(), 4);
        assert_eq!(buckets(&all), buckets(&last));

        let job = |name: &str, max: u32| {
            let times = serde_json::json!({ "min": 1e6, "max": max * 1_000_000, "percentile": { "50.000000": 2e6 } });
            serde_json::json!({ "jobname": name, "sync": { "lat_ns": times } })
        };
        for key in ["jobs", "client_stats"] {
            let document = |jobs: Json| format!("{{\"fio version\": \"3\", \"{key}\": {jobs}}}\n");
            let all = document([job("wal", 3)].into())
                + &document([job("wal", 5), job("wal", 6), job(SUM_OF_CLIENTS, 6)].into());
            assert_eq!(buckets(&all), buckets(&last), "{key}");
        }
    }

    #[test]
    fn a_mean_far_from_the_measured_one_is_noted() {
        let notes = |cells: &str| {
            let text = format!(
                "sync (usec): min=107, max=418, avg=134.51\nsync percentiles (usec):\n| {cells}\n"
            );
            let input = Input::new(&text);
            read(&input).unwrap();
            input.notes("fio.txt").concat()
        };
        assert!(
            notes("99th=[420]").contains("a mean of 0.27 ms, but fio measured 0.13 ms"),
            "{}",
            notes("99th=[420]")
        );
        assert_eq!(notes("50th=[120], 90th=[160], 99th=[420]"), "");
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
