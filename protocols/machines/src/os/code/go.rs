//! The table of functions that Go's runtime needs, and that even a stripped file has.
//!
//! Its layout is that of `pcHeader`, `functab` and `_func` in Go's `runtime` package, since Go 1.18.

use std::ffi::CStr;

use object::{Object as _, ObjectSection as _};

use super::Elf;
use super::functions::Function;

/// Those of Go 1.18, and of Go 1.20 and later.
const MAGIC_NUMBERS: [u64; 2] = [0xffff_fff0, 0xffff_fff1];

/// The places of the fields of the header.
const COUNT: u64 = 8;
const TEXT: u64 = 24;
const NAMES: u64 = 32;
const ENTRIES: u64 = 64;

/// Later versions have the address of the first function only here, in `moduledata`.
const TEXT_OF_MODULE: u64 = 176;

/// Threads spin in the runtime, where a stall costs much and shows nothing. Go's cryptography can check its own code.
const SPARED: [&str; 5] = ["runtime.", "runtime/", "internal/", "syscall.", "crypto/"];

/// A number of so many bytes.
fn number(bytes: &[u8], at: u64, size: usize) -> Option<u64> {
    let mut word = [0; 8];
    word[..size].copy_from_slice(bytes.get(at as usize..)?.get(..size)?);
    Some(u64::from_le_bytes(word))
}

pub(super) fn functions(elf: &Elf<'_>) -> Option<Vec<Function>> {
    // In a file that can be loaded at any address, the loader fills in the pointers.
    let pointer = |name: &str, offset: u64| {
        let section = elf.section_by_name(name)?;
        let address = section.address().checked_add(offset)?;
        let moved = elf.dynamic_relocations().into_iter().flatten().find(|it| it.0 == address);
        let value = moved.map(|(_, it)| it.addend() as u64);
        value.or(number(section.data().ok()?, offset, 8)).filter(|value| *value != 0)
    };
    let names = [".gopclntab", ".data.rel.ro.gopclntab"];
    let name = names.into_iter().find(|name| elf.section_by_name(name).is_some())?;
    let text = pointer(name, TEXT).or_else(|| pointer(".go.module", TEXT_OF_MODULE))?;
    read(elf.section_by_name(name)?.data().ok()?, text)
}

fn read(table: &[u8], text: u64) -> Option<Vec<Function>> {
    if !MAGIC_NUMBERS.contains(&number(table, 0, 4)?) {
        return None;
    }
    let names = table.get(number(table, NAMES, 8)? as usize..)?;
    let entries = table.get(number(table, ENTRIES, 8)? as usize..)?;

    // Each entry has the offset of its code, and that of its description. One more entry ends the last function.
    let mut functions = Vec::new();
    for place in 0..number(table, COUNT, 8)? {
        let [start, description, end] = [0, 4, 8].map(|at| number(entries, 8 * place + at, 4));
        let name = names.get(number(entries, description? + 4, 4)? as usize..)?;
        let name = CStr::from_bytes_until_nul(name).ok()?.to_string_lossy();

        // A name without a package is one of the runtime's assembly.
        let can_stall = name.contains('.') && !SPARED.iter().any(|it| name.starts_with(it));
        let addresses = text.checked_add(start?)?..text.checked_add(end?)?;
        functions.push(Function::new(addresses, &name, can_stall));
    }
    Some(functions)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    proptest! {
        #![proptest_config(ProptestConfig { cases: 128, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn a_table_is_read_and_a_damaged_one_does_not_panic(length in 1..999_u32, place in 0..110_usize, byte in any::<u8>()) {
            let header: [u64; 9] = [0xffff_fff1, 1, 0, 0, 92, 0, 0, 0, 72];
            let entries: [u32; 5] = [16, 12, 16 + length, 16, 0];
            let mut table = header.map(u64::to_le_bytes).concat();
            table.extend(entries.map(u32::to_le_bytes).concat());
            table.extend(b"main.(*store).put\0");

            let functions = super::read(&table, 0x1000).unwrap();
            prop_assert_eq!(&functions[0].addresses, &(0x1010..0x1010 + u64::from(length)));
            prop_assert_eq!((functions[0].name(), functions[0].can_stall), ("main.(*store).put", true));

            table[place] = byte;
            prop_assert!(super::read(&table, u64::MAX - 999).is_none_or(|all| all.len() < 9));
        }
    }
}
