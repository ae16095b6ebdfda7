//! 64-bit hash that is the same on every machine and in every release.
//!
//! The standard library's hasher may change between releases and is keyed at random in maps; a
//! fingerprint that is compared across machines needs a fixed function. It is not a defence
//! against somebody who looks for collisions.

use std::hash::{Hash, Hasher};

/// The product of two words, folded: the high half carries what the low half lost.
#[inline]
pub(crate) const fn fold(a: u64, b: u64) -> u64 {
    let product = a as u128 * b as u128;
    (product >> 64) as u64 ^ product as u64
}

// Odd, with balanced bits: digits of the fractional parts of √2, √3, √5 and √7.
pub(crate) const ODD: [u64; 4] =
    [0x6a09_e667_f3bc_c909, 0xbb67_ae85_84ca_a73b, 0x3c6e_f372_fe94_f82b, 0xa54f_f53a_5f1d_36f1];

/// A 64-bit hasher for words or any `Hash` value.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Digest(pub(super) u64);

impl Default for Digest {
    #[inline]
    fn default() -> Self {
        Self(ODD[0])
    }
}

impl Digest {
    /// Returns the digest of a value.
    #[inline]
    pub fn of<T: Hash + ?Sized>(value: &T) -> u64 {
        let mut digest = Self::default();
        value.hash(&mut digest);
        digest.finish()
    }

    /// Adds a word to the digest.
    #[inline]
    pub fn word(&mut self, word: u64) {
        self.0 = fold(self.0 ^ ODD[1], word ^ ODD[2]) ^ self.0.rotate_left(29);
    }

    /// Adds two words to the digest, at the cost of one.
    #[inline]
    pub fn pair(&mut self, one: u64, other: u64) {
        let mixed = fold(self.0 ^ one ^ ODD[1], other ^ self.0.rotate_left(32) ^ ODD[2]);
        self.0 = mixed ^ self.0.rotate_left(29);
    }

    /// Returns the digest of everything added so far.
    #[inline]
    pub const fn value(self) -> u64 {
        fold(self.0 ^ ODD[2], ODD[3])
    }
}

impl Hasher for Digest {
    #[inline]
    fn finish(&self) -> u64 {
        self.value()
    }

    #[inline(always)]
    fn write(&mut self, bytes: &[u8]) {
        let (words, rest) = bytes.as_chunks();
        words.iter().for_each(|word| self.word(u64::from_le_bytes(*word)));
        if !rest.is_empty() {
            self.word(rest.iter().rev().fold(0, |word, byte| word << 8 | u64::from(*byte)));
        }
        self.word(bytes.len() as u64);
    }

    // Integers by value, so that neither byte order nor the width of `usize` shows.
    #[inline]
    fn write_u8(&mut self, value: u8) {
        self.word(u64::from(value));
    }

    #[inline]
    fn write_u16(&mut self, value: u16) {
        self.word(u64::from(value));
    }

    #[inline]
    fn write_u32(&mut self, value: u32) {
        self.word(u64::from(value));
    }

    #[inline]
    fn write_u64(&mut self, value: u64) {
        self.word(value);
    }

    #[inline]
    fn write_u128(&mut self, value: u128) {
        self.word(value as u64);
        self.word((value >> 64) as u64);
    }

    #[inline]
    fn write_usize(&mut self, value: usize) {
        self.word(value as u64);
    }

    #[inline]
    fn write_i64(&mut self, value: i64) {
        self.word(value as u64);
    }

    #[inline]
    fn write_isize(&mut self, value: isize) {
        self.word(value as u64);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_digest_never_changes() {
        assert_eq!(Digest::of(&(1_u32, "react", [2_u64, 3])), 14_266_641_761_829_056_528);
    }

    #[test]
    fn order_and_length_matter() {
        assert_ne!(Digest::of(&[1_u64, 2]), Digest::of(&[2_u64, 1]));
        assert_ne!(Digest::of("a"), Digest::of("a\0"));
        assert_ne!(Digest::of(&(0_u64,)), Digest::of(&(0_u64, 0_u64)));
    }
}
