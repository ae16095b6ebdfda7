//! How often the intervals of means hold the truth, by drawing samples of which it is known.

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

use super::{Interval, metric_mean};

/// A distribution: its name, its mean, and how a value is made of two uniform ones.
type Distribution = (&'static str, f64, fn(f64, f64) -> f64);

const SIZES: [usize; 6] = [6, 10, 20, 50, 100, 400];

/// Without rare kinds.
const COMMON: [Distribution; 5] = [
    ("normal", 10.0, |one, two| 10.0 + normal(one, two)),
    ("uniform", 0.5, |one, _| one),
    ("exponential", 1.0, |one, _| -libm::log(one)),
    // The mean is that of e to the power of half a normal value: e^(1/8).
    ("log-normal", 1.133_148, |one, two| libm::exp(normal(one, two) / 2.0)),
    ("two kinds", 1.5, |one, two| if one < 0.5 { two } else { 2.0 + two }),
];

/// One run in 200 takes a hundred times as long.
const RARE: Distribution = ("rare", 1.495, |one, two| if one < 0.005 { 100.0 } else { 0.5 + two });

/// Of shares.
const SHARES: [Distribution; 8] = [
    ("normal", 0.8, |one, two| (0.8 + normal(one, two) / 20.0).clamp(0.6, 1.0)),
    // What lies above 1 is 1: 0.2 · (1 − e⁻⁵).
    ("exponential", 0.198_652, |one, _| (-0.2 * libm::log(one)).min(1.0)),
    ("mostly one, or any", 0.95, |one, two| if one < 0.9 { 1.0 } else { two }),
    ("mostly one, or half", 0.95, |one, _| if one < 0.9 { 1.0 } else { 0.5 }),
    ("one in 98 %, or 0", 0.98, |one, _| f64::from(u8::from(one < 0.98))),
    ("one in 90 %, or 0", 0.9, |one, _| f64::from(u8::from(one < 0.9))),
    ("one in 65 %, or 0", 0.648, |one, _| f64::from(u8::from(one < 0.648))),
    ("uniform", 0.5, |one, _| one),
];

/// A standard normal value (Box and Muller).
fn normal(one: f64, two: f64) -> f64 {
    (-2.0 * libm::log(one)).sqrt() * libm::cos(std::f64::consts::TAU * two)
}

/// Which interval of a mean.
#[derive(Clone, Copy)]
enum Which {
    Narrow,
    Cautious,
}

/// In how many per cent of `trials` samples the interval holds the mean, for each size.
fn held(
    metric: &str,
    which: Which,
    (_, truth, value): Distribution,
    trials: u32,
) -> [f64; SIZES.len()] {
    let mut rng = ChaCha8Rng::from_seed([11; 32]);
    let mut uniform = || (f64::from(rng.next_u32()) + 0.5) / 4_294_967_296.0;
    SIZES.map(|size| {
        let holds = |_: &u32| {
            let sample: Vec<f64> = (0..size).map(|_| value(uniform(), uniform())).collect();
            let found = metric_mean(metric, &sample).expect("a sample");
            let interval = match which {
                Which::Narrow => found.interval,
                Which::Cautious => found.cautious.expect("bounds"),
            };
            match interval {
                // The mean of the last digits is rounded.
                Interval { lo: Some(lo), hi: Some(hi) } => lo <= truth + 1e-6 && truth <= hi + 1e-6,
                // What is not known excludes nothing.
                _ => true,
            }
        };
        (0..trials).filter(holds).count() as f64 * 100.0 / f64::from(trials)
    })
}

/// How often they hold it for each distribution and size, in per cent.
fn table(metric: &str, which: Which, distributions: &[Distribution]) -> String {
    let row = |distribution: &Distribution| {
        let held = held(metric, which, *distribution, 2000);
        // Two thousand trials have a standard deviation of 0.5 points.
        assert!(held.iter().all(|share| *share >= 92.5), "{}: {held:?}", distribution.0);
        format!("{:20}{}\n", distribution.0, held.map(|share| format!("{share:6.1}")).concat())
    };
    std::thread::scope(|scope| {
        let rows = Vec::from_iter(distributions.iter().map(|it| scope.spawn(move || row(it))));
        rows.into_iter().map(|row| row.join().expect("a row")).collect()
    })
}

/// Rare extremes and equal values are among them.
#[test]
#[ignore = "long: statistics over many runs"]
fn the_cautious_interval_of_a_share_holds_the_truth_whatever_the_distribution() {
    expect_test::expect![[r#"
        normal               100.0 100.0 100.0  99.9  99.3  98.2
        exponential           99.8  98.8  98.8  98.2  97.4  96.0
        mostly one, or any    99.3  99.2  98.7  98.4  97.9  96.5
        mostly one, or half   98.2  98.6  99.0  97.5  97.7  97.0
        one in 98 %, or 0     99.3  98.6  99.5  97.5  98.0  96.5
        one in 90 %, or 0     98.2  98.6  99.0  97.2  95.9  95.7
        one in 65 %, or 0     97.3  98.1  96.8  96.7  96.8  95.4
        uniform              100.0  99.7  98.7  97.7  97.1  95.6
    "#]]
    .assert_eq(&table("right_ratio", Which::Cautious, &SHARES));
}

#[test]
fn the_narrow_interval_holds_the_truth_where_no_kind_of_run_is_rare() {
    expect_test::expect![[r#"
        normal                95.0  95.2  95.1  95.2  94.2  94.8
        uniform               96.4  96.4  97.3  96.2  95.8  94.7
        exponential           93.5  93.3  94.7  94.5  94.7  94.8
        log-normal            93.9  94.3  94.1  95.1  94.0  94.5
        two kinds             97.0  99.8  98.6  96.3  96.2  95.2
    "#]]
    .assert_eq(&table("msgs_count", Which::Narrow, &COMMON));
}

/// What nobody saw is not in it: a limit that only this interval decides is told with its assumption.
#[test]
fn the_narrow_interval_misses_what_is_rare() {
    let found = held("msgs_count", Which::Narrow, RARE, 2000);
    assert!(found[4] < 90.0, "{found:?}");
}
