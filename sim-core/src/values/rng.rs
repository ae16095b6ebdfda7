//! Random numbers: named ChaCha8 streams, and counter-based draws that are cheap to create.
//!
//! Nothing is dealt out in turn. A stream is keyed by its name, so that a new node, link, fault or
//! draw leaves every other draw alone. Few things (nemesis, application, adversary) have a ChaCha8
//! stream: the seed is the key, the name is the stream id. A ChaCha state takes 300 bytes and 80 ns
//! to seed, too much for a million nodes; there a draw is a pure function of a key from ChaCha,
//! the stream and a counter: [`Draw`].

mod ratio;

pub use ratio::Ratio;

use rand_chacha::ChaCha8Rng;
use rand_core::{Rng as _, SeedableRng as _};

use crate::values::digest::{ODD, fold};
use crate::values::time::{Duration, DurationRange};

/// Names of the random streams. Numbers are permanent: never reuse one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Stream {
    /// The choices of the fault schedule.
    Nemesis = 1,
    /// The contents of the clients' requests.
    Application = 2,
    /// The choices of the adversary.
    Adversary = 3,
    /// Delay and fate of messages.
    Weather = 4,
    /// The protocols' own draws.
    Nodes = 5,
    /// Latency of the disks, and what a crash leaves on them.
    Disks = 6,
    /// Drift and offset of the clocks.
    Clocks = 7,
    /// When the requests of an open loop come.
    Arrivals = 8,
    /// What a load leaves to chance for all clients together.
    Load = 9,
}

/// All random streams of one run.
#[derive(Clone, Debug)]
pub struct Streams {
    key: [u8; 32],
}

impl Streams {
    /// Returns the streams of the run with this seed.
    #[inline]
    pub fn new(seed: u64) -> Self {
        let mut key = [0; 32];
        key[..8].copy_from_slice(&seed.to_le_bytes());
        Self { key }
    }

    /// Returns the ChaCha8 stream of member `member` (below 2⁵⁶) of a family, from its beginning.
    #[inline]
    pub fn chacha(&self, name: Stream, member: u64) -> ChaCha {
        let mut rng = ChaCha8Rng::from_seed(self.key);
        rng.set_stream(member << 8 | name as u64);
        ChaCha(rng)
    }

    /// Returns the key of a family of counter-based draws.
    #[inline]
    pub fn key(&self, name: Stream) -> Key {
        let mut rng = self.chacha(name, 0);
        Key([rng.next_u64(), rng.next_u64()])
    }
}

/// The key of a family of draws.
#[derive(Clone, Copy, Debug)]
pub struct Key([u64; 2]);

impl Key {
    /// Returns the draws of member `member` of the family, from the first.
    #[inline]
    pub const fn member(self, member: u64) -> Draw {
        Draw { key: fold(self.0[0] ^ member, self.0[1] ^ ODD[3]) ^ self.0[1], counter: 0 }
    }

    /// Returns the key of a sub-family, whose draws are independent of those of the family and of
    /// other branches.
    #[inline]
    pub const fn branch(self, name: u64) -> Self {
        let one = fold(self.0[0] ^ name, self.0[1] ^ ODD[2]);
        Self([finish(one ^ self.0[1]), finish(one ^ ODD[3])])
    }

    /// Returns one draw as a pure function of its coordinates.
    #[inline]
    pub const fn at(self, place: u64, time: u64, lane: u64) -> u64 {
        let mixed = fold(self.0[0] ^ place, self.0[1] ^ time.wrapping_mul(ODD[0]));
        finish(fold(mixed ^ ODD[1], lane.wrapping_mul(ODD[2]) ^ ODD[3]) ^ mixed)
    }
}

#[inline]
const fn finish(word: u64) -> u64 {
    fold(word ^ ODD[0], word ^ ODD[1])
}

/// A random number generator, with the distributions that protocols and models need.
pub trait Random {
    /// Returns 64 uniform bits.
    fn next_u64(&mut self) -> u64;

    /// Returns a uniform number below `end`; 0 if `end` is 0. The bias is below `end`/2⁶⁴.
    #[inline]
    fn below(&mut self, end: u64) -> u64 {
        scale(self.next_u64(), end)
    }

    /// Returns a uniform duration of the range, both ends included.
    #[inline]
    fn between(&mut self, range: DurationRange) -> Duration {
        let width = (range.max - range.min).as_nanos();
        range.min + Duration::from_nanos(self.below(width.saturating_add(1)))
    }

    /// Returns true with exactly this probability.
    #[inline]
    fn chance(&mut self, probability: Ratio) -> bool {
        probability.holds(self.next_u64())
    }

    /// Returns a uniform float of the open interval (0, 1).
    #[inline]
    fn unit(&mut self) -> f64 {
        unit(self.next_u64())
    }

    /// Shuffles the items uniformly (Fisher and Yates).
    #[inline]
    fn shuffle<T>(&mut self, items: &mut [T]) {
        for end in (1..items.len()).rev() {
            items.swap(end, self.below(end as u64 + 1) as usize);
        }
    }
}

/// Scales 64 uniform bits to a number below `end` (Lemire's multiplication).
#[inline]
pub(crate) const fn scale(bits: u64, end: u64) -> u64 {
    ((bits as u128 * end as u128) >> 64) as u64
}

/// Maps 64 uniform bits to a float of the open interval (0, 1).
#[inline]
pub(crate) fn unit(bits: u64) -> f64 {
    ((bits >> 12) as f64 + 0.5) * (1.0 / (1_u64 << 52) as f64)
}

/// A ChaCha8 stream of `rand_chacha`.
#[derive(Clone, Debug)]
pub struct ChaCha(ChaCha8Rng);

impl ChaCha {
    /// Returns a second stream of the same member, from its beginning. What is drawn from it changes no
    /// draw from this one.
    pub fn second(&self) -> Self {
        let mut rng = self.0.clone();
        // The lowest byte is the name, of which the numbers are below 128.
        rng.set_stream(rng.get_stream() | 0x80);
        rng.set_word_pos(0);
        Self(rng)
    }

    /// The same stream without its next `words` words, in constant time.
    pub(crate) fn skip(mut self, words: u64) -> Self {
        // The generator counts in words of 32 bits.
        self.0.set_word_pos(self.0.get_word_pos() + 2 * u128::from(words));
        self
    }
}

impl Random for ChaCha {
    #[inline]
    fn next_u64(&mut self) -> u64 {
        self.0.next_u64()
    }
}

/// A counter-based stream: 16 bytes, and the `k`-th draw depends on key and `k` alone.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Draw {
    key: u64,
    counter: u64,
}

impl Draw {
    /// How many words were drawn.
    #[inline]
    pub(crate) const fn count(self) -> u64 {
        self.counter
    }

    /// The same draws, so many words from the first.
    #[inline]
    pub(crate) const fn from(self, counter: u64) -> Self {
        Self { counter, ..self }
    }
}

impl Random for Draw {
    #[inline]
    fn next_u64(&mut self) -> u64 {
        self.counter += 1;
        finish(fold(self.key ^ ODD[2], self.counter.wrapping_mul(ODD[0])) ^ self.key)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stream_does_not_depend_on_other_streams() {
        let streams = Streams::new(7);
        let mut alone = streams.chacha(Stream::Nemesis, 0);
        let first = alone.next_u64();
        let mut other = streams.chacha(Stream::Application, 0);
        other.next_u64();
        assert_eq!(streams.chacha(Stream::Nemesis, 0).next_u64(), first);
        assert_ne!(streams.chacha(Stream::Application, 0).next_u64(), first);
    }

    #[test]
    fn draws_go_on_from_their_count() {
        let mut draw = Streams::new(7).key(Stream::Nodes).member(3);
        let fresh = draw;
        for _ in 0..5 {
            assert_eq!(fresh.from(draw.count()).next_u64(), draw.next_u64());
        }
    }

    #[test]
    fn a_skipped_stream_goes_on_as_if_its_words_had_been_drawn() {
        let stream = || Streams::new(7).chacha(Stream::Nemesis, 3);
        let words: Vec<u64> = (0..100).scan(stream(), |draw, _| Some(draw.next_u64())).collect();
        for (place, word) in words.iter().enumerate() {
            assert_eq!(stream().skip(place as u64).next_u64(), *word, "{place}");
        }
        let mut begun = stream();
        begun.next_u64();
        assert_eq!(begun.skip(40).next_u64(), words[41]);
    }

    #[test]
    fn a_second_stream_is_another_one_and_leaves_the_first_alone() {
        let stream = || Streams::new(7).chacha(Stream::Application, 3);
        let (mut begun, mut fresh) = (stream(), stream());
        let first = begun.next_u64();
        let mut second = begun.second();
        let words: Vec<u64> = (0..40).map(|_| second.next_u64()).collect();
        let mut same = fresh.second();
        assert!(words.iter().all(|word| *word == same.next_u64()));
        assert_eq!((fresh.next_u64(), fresh.next_u64()), (first, begun.next_u64()));
        assert!(!words.contains(&first));
    }

    /// The share of ones among `count` words at each bit lies within 5 standard deviations.
    fn bits_are_balanced(words: impl Iterator<Item = u64>, count: u32) {
        let mut ones = [0_u32; 64];
        for word in words.take(count as usize) {
            for (bit, ones) in ones.iter_mut().enumerate() {
                *ones += (word >> bit & 1) as u32;
            }
        }
        let slack = 5.0 * (f64::from(count) / 4.0).sqrt();
        for (bit, ones) in ones.into_iter().enumerate() {
            let off = (f64::from(ones) - f64::from(count) / 2.0).abs();
            assert!(off < slack, "bit {bit} is one in {ones} of {count}");
        }
    }

    /// Chi-square over 256 cells of eight bits of each word: mean 255, standard deviation 22.6.
    fn cells_are_even(words: impl Iterator<Item = u64>, count: u32, shift: u32) {
        let mut cells = [0_u32; 256];
        for word in words.take(count as usize) {
            cells[(word >> shift & 255) as usize] += 1;
        }
        let expected = f64::from(count) / 256.0;
        let chi: f64 = cells.iter().map(|n| (f64::from(*n) - expected).powi(2) / expected).sum();
        assert!((142.0..368.0).contains(&chi), "chi-square of bits {shift}.. is {chi}");
    }

    fn is_uniform(words: impl Iterator<Item = u64> + Clone) {
        let count = sampling::size(2_000, 200_000);
        bits_are_balanced(words.clone(), count);
        cells_are_even(words.clone(), count, 0);
        cells_are_even(words.clone(), count, 56);
        // Neighbours: the difference of successive words is as uniform as the words.
        let next = words.clone().skip(1);
        bits_are_balanced(words.zip(next).map(|(a, b)| a ^ b), count);
    }

    fn key() -> Key {
        Streams::new(42).key(Stream::Weather)
    }

    #[test]
    fn draws_of_one_member_are_uniform() {
        let mut draw = key().member(3);
        is_uniform((0..300_000).map(|_| draw.next_u64()).collect::<Vec<_>>().into_iter());
    }

    #[test]
    fn first_draws_of_neighbouring_members_are_uniform() {
        is_uniform((0..300_000).map(|member| key().member(member).next_u64()));
    }

    #[test]
    fn first_draws_of_neighbouring_seeds_are_uniform() {
        is_uniform(
            (0..300_000).map(|seed| Streams::new(seed).key(Stream::Nodes).member(0).next_u64()),
        );
    }

    #[test]
    fn the_field_is_uniform_along_each_of_its_axes() {
        is_uniform((0..300_000).map(|place| key().at(place, 1_000_000, 0)));
        is_uniform((0..300_000).map(|from| key().at(from << 32, 1_000_000, 0)));
        is_uniform((0..300_000).map(|time| key().at(1, time, 0)));
        is_uniform((0..300_000).map(|time| key().at(1, time * 1_000_000, 0)));
        is_uniform((0..300_000).map(|lane| key().at(1, 1_000_000, lane)));
        is_uniform((0..300_000).map(|name| key().branch(name).at(1, 1_000_000, 0)));
        let branch = key().branch(1);
        is_uniform((0..300_000).map(|time| branch.at(1, time, 0)));
        is_uniform((0..300_000).map(|time| branch.at(1, time, 0) ^ key().at(1, time, 0)));
    }

    #[test]
    fn exact_ratios_come_out_as_often_as_they_say() {
        let mut draw = key().member(9);
        let third = Ratio::new(1, 3);
        let hits = (0..300_000).filter(|_| draw.chance(third)).count();
        assert!((98_700..101_300).contains(&hits), "{hits} of 300000");
        assert!(!Ratio::NEVER.holds(0) && Ratio::new(1, 1).holds(u64::MAX));
    }

    #[test]
    fn spans_between_two_ends_include_both() {
        let mut draw = key().member(1);
        let range = DurationRange { min: Duration::from_nanos(5), max: Duration::from_nanos(7) };
        let mut seen = [0; 8];
        (0..1_000).for_each(|_| seen[draw.between(range).as_nanos() as usize] += 1);
        assert!(seen[..5] == [0; 5] && seen[5..].iter().all(|count| *count > 250), "{seen:?}");
    }
}
