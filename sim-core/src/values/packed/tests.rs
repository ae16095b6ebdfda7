//! A packed vector behaves as a plain one, and is small.

use sampling::size;

use super::*;
use crate::values::digest::Digest;
use crate::values::id::{ClientId, OpId};
use crate::values::rng::{Random, Stream, Streams};

type Item = (u64, Option<(OpId, u64)>);

/// Numbers of all sizes: regular, small, or of any width.
fn item(shape: u64, at: usize, random: &mut impl Random) -> Item {
    let number = match shape {
        0 => at as u64 * 3,
        1 => random.below(5),
        2 => u64::MAX - at as u64 / 100,
        3 => random.below(u64::MAX),
        _ => random.below(u64::MAX) >> random.below(64),
    };
    let op = OpId { client: ClientId(random.below(70) as u32), sequence: at as u32 };
    (number, (random.below(4) > 0).then_some((op, number.wrapping_neg())))
}

#[test]
fn any_operations_leave_the_items_of_a_plain_vector() {
    // The last seed changes, removes and truncates packed items within its first steps.
    for seed in size(9..10, 0..10) {
        let mut random = Streams::new(seed).chacha(Stream::Load, 0);
        let (mut packed, mut plain, mut was_packed) = (PackedVec::new(), Vec::new(), 0);
        for _ in 0..size(22, 60) {
            let [at, other] = [(); 2].map(|()| random.below(plain.len() as u64 + 1) as usize);
            match random.below(12) {
                0 => {
                    packed.truncate(at.max(other));
                    plain.truncate(at.max(other));
                }
                1 => {
                    packed.remove(at / 2..at);
                    plain.drain(at / 2..at);
                }
                2 | 3 => {
                    for at in (at..plain.len()).step_by(1 + other % 3) {
                        plain[at] = item(seed % 5, at, &mut random);
                        packed[at] = plain[at];
                        assert_eq!(packed.read(at / 2), plain.get(at / 2));
                    }
                }
                4 => {
                    packed.grow(at + 3_000, || (7, None), Some(Packing::OF_FIELDS));
                    plain.resize(plain.len().max(at + 3_000), (7, None));
                }
                _ => {
                    for _ in 0..random.below(16_000) {
                        plain.push(item(seed % 5, plain.len(), &mut random));
                        packed.push(plain[plain.len() - 1]);
                    }
                }
            }
            assert_eq!((packed.len(), packed.get(other)), (plain.len(), plain.get(other)));
            let expected: Vec<Item> = plain.iter().skip(at).take(other).copied().collect();
            assert_eq!(packed.slice(at, other), expected);
            was_packed += usize::from(packed.packed_len() > 0);
        }
        assert!(packed.iter().eq(plain.iter().copied()), "seed {seed}");
        assert_eq!(Digest::of(&packed), Digest::of(&plain));
        assert!(was_packed > size(7, 20), "seed {seed}: {was_packed}");
    }
}

#[test]
fn a_search_finds_packed_and_recent_items() {
    let mut numbers = PackedVec::new();
    (0..40_000_u64).for_each(|number| numbers.push(number));
    for first in [0, 1, 5_000, numbers.packed_len(), numbers.packed_len() + 1, 39_999, 40_000] {
        assert_eq!(numbers.partition_point(|number| *number < first as u64), first);
    }
}

#[test]
fn operations_of_five_clients_take_half_a_byte_and_a_scan_leaves_few_blocks_open() {
    let mut random = Streams::new(1).chacha(Stream::Load, 0);
    let (mut ops, mut next) = (PackedVec::new(), [0; 5]);
    for position in 0..100_000_u64 {
        let client = random.below(5) as usize;
        next[client] += 1;
        ops.push((position, OpId { client: ClientId(client as u32), sequence: next[client] }));
    }
    for at in 0..ops.len() {
        assert_eq!(ops[at].0, at as u64);
        ops[at].0 = at as u64;
        let blocks = &ops.archive.as_ref().unwrap().blocks;
        assert!(blocks.iter().filter(|block| block.items.get().is_some()).count() <= 3);
    }
    assert!(ops.archive.as_ref().unwrap().bytes.len() < ops.packed_len() / 2);
}
