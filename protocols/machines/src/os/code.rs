//! The places in the code of an executable at which a thread can stall.
//!
//! A race needs another thread to come between two steps on shared memory. So a place is an instruction that takes a lock,
//! calls a function, or touches memory outside the stack. Addresses are those of the file, as `objdump` shows them.

mod functions;
mod go;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::Read as _;
use std::os::unix::fs::MetadataExt as _;
use std::sync::{Arc, Mutex};

use iced_x86::{Decoder, DecoderOptions, Instruction, Mnemonic, OpKind, Register};
use object::{Object as _, ObjectSection as _, ObjectSymbol as _, ObjectSymbolTable as _};
use object::{RelocationTarget, SectionKind};

use self::functions::Function;
use crate::lock;

type Elf<'a> = object::read::elf::ElfFile64<'a>;

/// The names of the functions of libc and of Go by which threads wait for each other begin so.
const OF_LOCKS: [&str; 6] = ["pthread_", "sem_", "mtx_", "cnd_", "runtime.chan", "runtime.select"];

/// A stub that leads to an imported function is no longer than this.
const STUB_BYTES: usize = 16;

/// What an instruction does. Each kind gets its own share of the stalls, since there are far fewer locks than reads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Kind {
    /// It is atomic, or calls a function that locks.
    Lock,
    /// It writes, or calls any other function.
    Write,
    Read,
}

impl Kind {
    pub(super) const ALL: [Self; 3] = [Self::Lock, Self::Write, Self::Read];
}

#[derive(Default)]
pub(super) struct Code {
    pub(super) entry: u64,
    /// In the order of their addresses, as are the places of each kind.
    functions: Vec<Function>,
    places: [Vec<u64>; Kind::ALL.len()],
}

/// Each executable is read once. It is known by its device, its inode, its length and the time of its last change.
static READ: Mutex<BTreeMap<[u64; 5], Arc<Code>>> = Mutex::new(BTreeMap::new());

/// A node can write ever new executables.
const MOST_KEPT: usize = 16;

impl Code {
    pub(super) fn of_file(mut file: File) -> Option<Arc<Self>> {
        let it = file.metadata().ok()?;
        let key = [it.dev(), it.ino(), it.len(), it.mtime() as u64, it.mtime_nsec() as u64];

        let mut read = lock(&READ);
        if !read.contains_key(&key) {
            let mut bytes = Vec::new();
            file.read_to_end(&mut bytes).ok()?;
            if read.len() == MOST_KEPT {
                read.clear();
            }
            read.insert(key, Arc::new(Self::parse(&bytes).unwrap_or_default()));
        }
        read.get(&key).cloned()
    }

    fn parse(bytes: &[u8]) -> Option<Self> {
        let elf = Elf::parse(bytes).ok()?;
        let mut code =
            Self { entry: elf.entry(), functions: functions::all(&elf), ..Self::default() };
        let (text, mut lockers) = (Text::of(&elf), imported_locks(&elf));

        // Whether a call locks is known only once all functions have been read.
        let mut calls = Vec::new();
        for function in &code.functions {
            if function.has_prefix(&OF_LOCKS) {
                lockers.insert(function.addresses.start);
            }
            if !function.can_stall {
                continue;
            }
            let instructions = text.instructions(function).unwrap_or_default();
            let has_frame = instructions.iter().any(sets_frame);
            for instruction in &instructions {
                if instruction.mnemonic() == Mnemonic::Call {
                    calls.push((instruction.ip(), target_of(instruction)));
                } else if let Some(kind) = kind_of(instruction, has_frame) {
                    code.places[kind as usize].push(instruction.ip());
                    lockers.extend((kind == Kind::Lock).then_some(function.addresses.start));
                }
            }
        }

        for (call, target) in calls {
            let locks = |address: u64| lockers.contains(&address);
            let is_lock = locks(target) || text.slot_of_stub(target).is_some_and(locks);
            code.places[if is_lock { Kind::Lock } else { Kind::Write } as usize].push(call);
        }
        code.places.iter_mut().for_each(|places| places.sort_unstable());
        Some(code)
    }

    pub(super) fn places(&self, kind: Kind) -> &[u64] {
        &self.places[kind as usize]
    }

    /// Such as `new_id+0x2c`, or the address if the file has no name for it.
    pub(super) fn name(&self, place: u64) -> String {
        let after = self.functions.partition_point(|it| it.addresses.start <= place);
        let function = &self.functions[after.checked_sub(1).expect("a place is in a function")];
        match function.name() {
            "" => format!("{place:#x}"),
            name => format!("{name}+{:#x}", place - function.addresses.start),
        }
    }

    /// The places that a name means. That may also be a function. An edit moves the places within one, so an offset that
    /// has none means the whole function too.
    pub(super) fn find(&self, name: &str) -> Vec<(u64, Kind)> {
        let number = |text: &str| u64::from_str_radix(text.strip_prefix("0x")?, 16).ok();
        if let Some(address) = number(name) {
            return self.between(address, address.saturating_add(1));
        }
        let with_offset =
            name.rsplit_once('+').and_then(|(name, rest)| Some((name, Some(number(rest)?))));
        let (name, offset) = with_offset.unwrap_or((name, None));

        let (mut exact, mut all) = (Vec::new(), Vec::new());
        for function in self.functions.iter().filter(|it| !name.is_empty() && it.name() == name) {
            let start = function.addresses.start;
            for place in self.between(start, function.addresses.end) {
                exact.extend((Some(place.0 - start) == offset).then_some(place));
                all.push(place);
            }
        }
        if exact.is_empty() { all } else { exact }
    }

    fn between(&self, start: u64, end: u64) -> Vec<(u64, Kind)> {
        let mut found = Vec::new();
        for kind in Kind::ALL {
            let places = self.places(kind);
            let [first, last] = [start, end].map(|it| places.partition_point(|place| *place < it));
            found.extend(places[first..last].iter().map(|place| (*place, kind)));
        }
        found
    }
}

/// The sections that have instructions, each with its address.
struct Text<'a>(Vec<(u64, &'a [u8])>);

impl<'a> Text<'a> {
    fn of(elf: &Elf<'a>) -> Self {
        let sections = elf.sections().filter(|it| it.kind() == SectionKind::Text);
        Self(sections.filter_map(|it| Some((it.address(), it.data().ok()?))).collect())
    }

    /// The bytes from an address to the end of its section.
    fn from(&self, address: u64) -> Option<&'a [u8]> {
        self.0.iter().find_map(|(start, bytes)| {
            bytes.get(address.checked_sub(*start)? as usize..).filter(|rest| !rest.is_empty())
        })
    }

    /// `None` if the function has other bytes too. A breakpoint would corrupt those.
    fn instructions(&self, function: &Function) -> Option<Vec<Instruction>> {
        let (start, end) = (function.addresses.start, function.addresses.end);
        let bytes = self.from(start)?.get(..(end - start) as usize)?;
        let all = Vec::from_iter(Decoder::with_ip(64, bytes, start, DecoderOptions::NONE));
        (!all.iter().any(Instruction::is_invalid)).then_some(all)
    }

    /// Where the address of an imported function stands, if the code at an address only jumps to that.
    fn slot_of_stub(&self, address: u64) -> Option<u64> {
        let bytes = self.from(address)?;
        let stub = &bytes[..bytes.len().min(STUB_BYTES)];
        let mut instructions =
            Decoder::with_ip(64, stub, address, DecoderOptions::NONE).into_iter();
        let first = instructions.find(|it| it.mnemonic() != Mnemonic::Endbr64)?;
        (first.mnemonic() == Mnemonic::Jmp).then(|| target_of(&first))
    }
}

/// Where the loader puts the addresses of the imported functions that lock.
fn imported_locks(elf: &Elf<'_>) -> BTreeSet<u64> {
    let mut slots = BTreeSet::new();
    for (slot, relocation) in elf.dynamic_relocations().into_iter().flatten() {
        if let RelocationTarget::Symbol(index) = relocation.target()
            && let Some(Ok(symbol)) = elf.dynamic_symbol_table().map(|it| it.symbol_by_index(index))
            && let Ok(name) = symbol.name()
            && OF_LOCKS.iter().any(|prefix| name.starts_with(prefix))
        {
            slots.insert(slot);
        }
    }
    slots
}

/// The address that a call or a jump goes to, or the one from which it reads that. 0 if a register decides.
fn target_of(instruction: &Instruction) -> u64 {
    if instruction.is_ip_rel_memory_operand() {
        instruction.ip_rel_memory_address()
    } else {
        instruction.near_branch_target()
    }
}

/// Whether it is `mov rbp, rsp`, after which that register points into the stack.
fn sets_frame(instruction: &Instruction) -> bool {
    instruction.mnemonic() == Mnemonic::Mov
        && [instruction.op0_register(), instruction.op1_register()]
            == [Register::RBP, Register::RSP]
}

/// `None` if it touches no memory that threads share.
fn kind_of(instruction: &Instruction, has_frame: bool) -> Option<Kind> {
    use Mnemonic::{Cmp, Cmpxchg, Cmpxchg16b, Jmp, Lea, Nop, Test, Xadd, Xchg};
    let operand = instruction.op_kinds().position(|kind| kind == OpKind::Memory)?;
    let base = instruction.memory_base();
    let is_of_stack = base == Register::RSP || base == Register::RBP && has_frame;
    if is_of_stack || instruction.segment_prefix() == Register::FS {
        return None;
    }
    match instruction.mnemonic() {
        Lea | Nop | Jmp => None,
        // Other atomic instructions mostly count references.
        Cmpxchg | Cmpxchg16b | Xadd | Xchg => Some(Kind::Lock),
        Cmp | Test => Some(Kind::Read),
        _ => Some(if operand == 0 { Kind::Write } else { Kind::Read }),
    }
}

#[cfg(all(test, target_arch = "x86_64"))]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    #[inline(never)]
    fn count(counter: &Mutex<u64>, flag: &AtomicU64) {
        *lock(counter) += flag.swap(1, Ordering::SeqCst);
    }

    #[test]
    fn the_places_of_a_function_are_found_by_its_name() {
        count(&Mutex::new(0), &AtomicU64::new(0));
        let code = Code::of_file(File::open(std::env::current_exe().unwrap()).unwrap()).unwrap();
        let name = concat!(module_path!(), "::count");
        let all = code.find(name);
        assert!(all.len() > 1, "{all:?}");

        let one = code.name(all[0].0);
        assert!(one.starts_with(&format!("{name}+0x")), "{one}");
        assert_eq!(code.find(&one), all[..1]);
        assert_eq!(code.find(&format!("{:#x}", all[0].0)), all[..1]);
        assert_eq!(code.find(&format!("{name}+0xfffff")), all);
        assert_eq!(code.find("no such function"), []);
    }

    #[test]
    fn only_shared_memory_makes_a_place() {
        for (bytes, kinds) in [
            // lock cmpxchg [rdi], esi; mov [rdi], esi; mov esi, [rdi]; mov [rbp-4], esi; mov [rsp], esi; lea rax, [rdi]
            (&[0xf0, 0x0f, 0xb1, 0x37][..], [Some(Kind::Lock); 2]),
            (&[0x89, 0x37], [Some(Kind::Write); 2]),
            (&[0x8b, 0x37], [Some(Kind::Read); 2]),
            (&[0x89, 0x75, 0xfc], [Some(Kind::Write), None]),
            (&[0x89, 0x34, 0x24], [None; 2]),
            (&[0x48, 0x8d, 0x07], [None; 2]),
        ] {
            let instruction = Decoder::new(64, bytes, DecoderOptions::NONE).decode();
            assert_eq!([false, true].map(|has_frame| kind_of(&instruction, has_frame)), kinds);
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 24, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn each_place_of_a_damaged_file_has_a_name(damage in prop::collection::vec(any::<(usize, u8)>(), 0..200)) {
            let mut bytes = std::fs::read("/bin/sleep").unwrap();
            for (place, byte) in damage {
                let length = bytes.len();
                bytes[place % length] = byte;
            }
            let code = Code::parse(&bytes).unwrap_or_default();
            for place in code.places(Kind::Write).iter().step_by(20) {
                prop_assert!(code.find(&code.name(*place)).contains(&(*place, Kind::Write)));
            }
        }
    }
}
