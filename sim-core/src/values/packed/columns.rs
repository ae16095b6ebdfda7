//! The encoding of a block: each field of its items is a column of numbers.
//!
//! A column is stored as runs of equal differences, or with the fewest bits that its values or its differences
//! need, whichever is shortest. Positions and terms then take almost no room, and a client three bits.

use crate::values::digest::Digest;
use crate::values::id::{ClientId, NodeId, OpId};
use crate::values::time::{Duration, Time};

/// The columns of an item; further fields share them.
const FIELDS: usize = 16;

/// The number of clients that have columns of their own; further clients share them.
const LANES: usize = 32;

/// A value that can be written as a few numbers. It may leave out what no longer matters once it is old.
pub trait Pack: Sized {
    /// Writes its numbers.
    fn pack(&self, out: &mut Packer);
    /// Reads them in the same order.
    fn unpack(from: &mut Unpacker) -> Self;
}

/// How the items of a block are packed and unpacked.
pub struct Packing<T> {
    pack: fn(&[T], &mut Packer),
    unpack: fn(&mut Unpacker, usize) -> Vec<T>,
}

impl<T> Clone for Packing<T> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<T> Copy for Packing<T> {}

impl<T> std::fmt::Debug for Packing<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Packing")
    }
}

impl<T: Pack> Packing<T> {
    /// Each item by its own fields.
    pub const OF_FIELDS: Self =
        Self::new(|items, out| out.items(items), |from, count| from.items(count));
}

impl<T> Packing<T> {
    /// Returns a packing for items that follow in part from those before them. `unpack` is told their number.
    pub const fn new(
        pack: fn(&[T], &mut Packer),
        unpack: fn(&mut Unpacker, usize) -> Vec<T>,
    ) -> Self {
        Self { pack, unpack }
    }

    pub(super) fn pack(self, items: &[T], bytes: &mut Vec<u8>) {
        let mut packer = Packer::default();
        (self.pack)(items, &mut packer);
        packer.finish(bytes);
    }

    pub(super) fn unpack(self, bytes: &[u8], count: usize) -> Vec<T> {
        (self.unpack)(&mut Unpacker::new(bytes), count)
    }
}

/// Which column the next number belongs to.
#[derive(Clone, Copy, Debug, Default)]
struct Cursor {
    field: usize,
    lane: usize,
}

impl Cursor {
    #[inline(always)]
    const fn next(&mut self, is_of_client: bool) -> usize {
        let field = self.field % FIELDS;
        self.field += 1;
        if is_of_client { (1 + self.lane) * FIELDS + field } else { field }
    }
}

/// The numbers of a column, as runs of equal differences.
#[derive(Clone, Debug, Default)]
struct Column {
    last: u64,
    /// The difference and the length of the run that is not finished.
    run: (u64, u64),
    runs: Vec<(u64, u64)>,
}

/// Takes the numbers of a block.
#[derive(Debug, Default)]
pub struct Packer {
    cursor: Cursor,
    columns: Vec<Column>,
}

impl Packer {
    /// Writes a number.
    #[inline(always)]
    pub fn put(&mut self, number: u64) {
        let column = self.cursor.next(false);
        self.add(column, number);
    }

    /// Writes a number that is regular among the operations of one client, which is that of the last [`OpId`].
    #[inline(always)]
    pub fn put_of_client(&mut self, number: u64) {
        let column = self.cursor.next(true);
        self.add(column, number);
    }

    /// Writes items into the same columns, but not their number.
    #[inline]
    pub fn items<T: Pack>(&mut self, items: &[T]) {
        let first = self.cursor.field;
        for item in items {
            self.cursor.field = first;
            item.pack(self);
        }
    }

    #[inline(always)]
    fn add(&mut self, column: usize, number: u64) {
        let column = match self.columns.get_mut(column) {
            Some(column) => column,
            None => self.add_column(column),
        };
        let difference = number.wrapping_sub(std::mem::replace(&mut column.last, number));
        if difference == column.run.0 {
            column.run.1 += 1;
        } else {
            column.runs.push(std::mem::replace(&mut column.run, (difference, 1)));
        }
    }

    #[cold]
    #[inline(never)]
    fn add_column(&mut self, column: usize) -> &mut Column {
        self.columns.resize_with(column + 1, Column::default);
        &mut self.columns[column]
    }

    fn finish(self, bytes: &mut Vec<u8>) {
        for (number, Column { run, mut runs, .. }) in self.columns.into_iter().enumerate() {
            if run.1 > 0 {
                runs.push(run);
                // A column begins with an empty run, unless its first number is 0.
                let first = usize::from(runs[0].1 == 0);
                write_number(number as u64, bytes);
                write_column(&runs[first..], bytes);
            }
        }
    }
}

/// How a column is stored.
const RUNS: u8 = 0;
const VALUES: u8 = 1;
const DIFFERENCES: u8 = 2;

/// The least of some numbers, and the bits that the others need above it.
fn spread(numbers: &[u64]) -> (u64, u32) {
    let (least, most) = numbers.iter().fold((i64::MAX, i64::MIN), |(least, most), number| {
        (least.min(number.cast_signed()), most.max(number.cast_signed()))
    });
    (least.cast_unsigned(), most.wrapping_sub(least).cast_unsigned().bit_width())
}

fn write_column(runs: &[(u64, u64)], bytes: &mut Vec<u8>) {
    let count: u64 = runs.iter().map(|(_, length)| length).sum();
    // A run takes two bytes at least, and a number one bit.
    if runs.len() as u64 * 16 > count && runs.len() > 2 {
        let mut differences = Vec::with_capacity(count as usize);
        for &(difference, length) in runs {
            differences.extend(std::iter::repeat_n(difference, length as usize));
        }
        let mut value = 0_u64;
        let sum = |difference: &u64| {
            value = value.wrapping_add(*difference);
            value
        };
        let values: Vec<u64> = differences.iter().map(sum).collect();
        let (of_values, of_differences) = (spread(&values[1..]), spread(&differences[1..]));
        let (kind, numbers, (least, bits)) = match of_values.1 <= of_differences.1 {
            true => (VALUES, &values, of_values),
            false => (DIFFERENCES, &differences, of_differences),
        };
        if count * u64::from(bits) < runs.len() as u64 * u64::from(16 + of_differences.1) {
            bytes.extend([kind, bits as u8]);
            [count, numbers[0], least].into_iter().for_each(|it| write_number(it, bytes));
            return write_bits(numbers[1..].iter().map(|it| it.wrapping_sub(least)), bits, bytes);
        }
    }
    bytes.push(RUNS);
    write_number(runs.len() as u64, bytes);
    for &(difference, length) in runs {
        write_number(difference, bytes);
        write_number(length, bytes);
    }
}

fn read_column(bytes: &mut &[u8]) -> Vec<u64> {
    let (kind, mut numbers) = (read_byte(bytes), Vec::new());
    if kind == RUNS {
        for _ in 0..read_number(bytes) {
            let (difference, length) = (read_number(bytes), read_number(bytes));
            numbers.extend(std::iter::repeat_n(difference, length as usize));
        }
    } else {
        let bits = u32::from(read_byte(bytes));
        let [count, first, least] = [(); 3].map(|()| read_number(bytes));
        numbers.reserve(count as usize);
        numbers.push(first);
        let (mut buffer, mut filled) = (0_u128, 0);
        for _ in 1..count {
            while filled < bits {
                buffer |= u128::from(read_byte(bytes)) << filled;
                filled += 8;
            }
            numbers.push(((buffer & ((1 << bits) - 1)) as u64).wrapping_add(least));
            (buffer, filled) = (buffer >> bits, filled - bits);
        }
    }
    if kind != VALUES {
        let mut value = 0_u64;
        for number in &mut numbers {
            value = value.wrapping_add(*number);
            *number = value;
        }
    }
    numbers
}

fn write_bits(numbers: impl Iterator<Item = u64>, bits: u32, bytes: &mut Vec<u8>) {
    let (mut buffer, mut filled) = (0_u128, 0);
    for number in numbers {
        buffer |= u128::from(number) << filled;
        filled += bits;
        if filled >= 64 {
            bytes.extend((buffer as u64).to_le_bytes());
            (buffer, filled) = (buffer >> 64, filled - 64);
        }
    }
    bytes.extend(&buffer.to_le_bytes()[..filled.div_ceil(8) as usize]);
}

/// Writes seven bits to a byte (LEB128), with the sign in the lowest bit so that small negative numbers are short.
fn write_number(number: u64, bytes: &mut Vec<u8>) {
    let mut rest = number << 1 ^ (number.cast_signed() >> 63).cast_unsigned();
    while rest >= 0x80 {
        bytes.push(rest as u8 | 0x80);
        rest >>= 7;
    }
    bytes.push(rest as u8);
}

fn read_number(bytes: &mut &[u8]) -> u64 {
    let (mut number, mut shift) = (0_u64, 0);
    loop {
        let byte = read_byte(bytes);
        number |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return number >> 1 ^ (number & 1).wrapping_neg();
        }
        shift += 7;
    }
}

fn read_byte(bytes: &mut &[u8]) -> u8 {
    *bytes.split_off_first().expect("a block is read as it was written")
}

/// Gives the numbers of a block.
#[derive(Debug)]
pub struct Unpacker {
    cursor: Cursor,
    columns: Vec<std::vec::IntoIter<u64>>,
}

impl Unpacker {
    fn new(mut bytes: &[u8]) -> Self {
        let mut columns = Vec::new();
        while !bytes.is_empty() {
            columns.resize_with(read_number(&mut bytes) as usize, Default::default);
            columns.push(read_column(&mut bytes).into_iter());
        }
        Self { cursor: Cursor::default(), columns }
    }

    /// Reads what [`Packer::put`] wrote.
    #[inline]
    pub fn take(&mut self) -> u64 {
        self.next(false)
    }

    /// Reads what [`Packer::put_of_client`] wrote.
    #[inline]
    pub fn take_of_client(&mut self) -> u64 {
        self.next(true)
    }

    /// Reads a value.
    #[inline]
    pub fn value<T: Pack>(&mut self) -> T {
        T::unpack(self)
    }

    /// Reads what [`Packer::items`] wrote.
    #[inline]
    pub fn items<T: Pack>(&mut self, count: usize) -> Vec<T> {
        let first = self.cursor.field;
        let item = |_| {
            self.cursor.field = first;
            T::unpack(self)
        };
        (0..count).map(item).collect()
    }

    #[inline(always)]
    fn next(&mut self, is_of_client: bool) -> u64 {
        self.columns[self.cursor.next(is_of_client)]
            .next()
            .expect("`unpack` reads what `pack` wrote")
    }
}

macro_rules! numbers {
    ($($type:ty: $pack:expr, $unpack:expr;)*) => {$(
        impl Pack for $type {
            #[inline(always)]
            fn pack(&self, out: &mut Packer) {
                out.put($pack(*self));
            }

            #[inline(always)]
            fn unpack(from: &mut Unpacker) -> Self {
                $unpack(from.take())
            }
        }
    )*};
}

numbers! {
    u64: std::convert::identity, std::convert::identity;
    u32: u64::from, |number| number as u32;
    Digest: |digest: Digest| digest.0, Digest;
    bool: u64::from, |number| number != 0;
    Time: Time::as_nanos, Time::from_nanos;
    Duration: Duration::as_nanos, Duration::from_nanos;
    NodeId: |node: NodeId| node.0.into(), |number| NodeId(number as u32);
    ClientId: |client: ClientId| client.0.into(), |number| ClientId(number as u32);
}

impl Pack for OpId {
    #[inline(always)]
    fn pack(&self, out: &mut Packer) {
        self.client.pack(out);
        out.cursor.lane = self.client.0 as usize % LANES;
        out.put_of_client(self.sequence.into());
    }

    #[inline(always)]
    fn unpack(from: &mut Unpacker) -> Self {
        let client: ClientId = from.value();
        from.cursor.lane = client.0 as usize % LANES;
        Self { client, sequence: from.take_of_client() as u32 }
    }
}

impl<T: Pack> Pack for Option<T> {
    #[inline(always)]
    fn pack(&self, out: &mut Packer) {
        self.is_some().pack(out);
        if let Some(value) = self {
            value.pack(out);
        }
    }

    #[inline(always)]
    fn unpack(from: &mut Unpacker) -> Self {
        from.value::<bool>().then(|| from.value())
    }
}

impl<A: Pack, B: Pack> Pack for (A, B) {
    #[inline(always)]
    fn pack(&self, out: &mut Packer) {
        self.0.pack(out);
        self.1.pack(out);
    }

    #[inline(always)]
    fn unpack(from: &mut Unpacker) -> Self {
        (from.value(), from.value())
    }
}
