//! The functions of an executable, and their names.
//!
//! Only the tables by which stacks are unwound say where they are. Stripped files keep those, and a symbol may also cover
//! data, or code that the program copies, as V8 does with its built-in functions.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::OnceLock;

use gimli::{BaseAddresses, CieOrFde, EhFrame, LittleEndian, UnwindSection as _};
use object::{Object as _, ObjectSection as _, ObjectSymbol as _, SymbolKind};

use super::{Elf, go};

pub(super) struct Function {
    pub(super) addresses: Range<u64>,
    pub(super) can_stall: bool,
    symbol: String,
    /// Most are never asked for.
    name: OnceLock<String>,
}

impl Function {
    pub(super) fn new(addresses: Range<u64>, symbol: &str, can_stall: bool) -> Self {
        Self { addresses, can_stall, symbol: symbol.to_owned(), name: OnceLock::new() }
    }

    pub(super) fn has_prefix(&self, prefixes: &[&str]) -> bool {
        prefixes.iter().any(|prefix| self.symbol.starts_with(prefix))
    }

    /// As in its source. It is empty in a stripped file.
    pub(super) fn name(&self) -> &str {
        self.name.get_or_init(|| demangled(&self.symbol).replace(char::is_control, " "))
    }
}

fn demangled(symbol: &str) -> String {
    if let Ok(name) = rustc_demangle::try_demangle(symbol) {
        return format!("{name:#}");
    }
    // A short name of C would pass for a type of C++.
    let of_cpp = symbol.starts_with("_Z").then(|| cpp_demangle::Symbol::new(symbol).ok()).flatten();
    let options = cpp_demangle::DemangleOptions::new().no_params().no_return_type();
    of_cpp
        .and_then(|it| it.demangle_with_options(&options).ok())
        .unwrap_or_else(|| symbol.to_owned())
}

/// In the order of their addresses. None is empty, and none overlaps another.
pub(super) fn all(elf: &Elf<'_>) -> Vec<Function> {
    let mut symbols = BTreeMap::new();
    for symbol in elf.dynamic_symbols().chain(elf.symbols()) {
        if symbol.kind() == SymbolKind::Text && symbol.is_definition() {
            symbols.extend(symbol.name().ok().map(|name| (symbol.address(), name)));
        }
    }

    let mut functions = go::functions(elf).unwrap_or_default();
    for addresses in unwound(elf).unwrap_or_default() {
        let symbol = symbols.get(&addresses.start).copied().unwrap_or_default();
        functions.push(Function::new(addresses, symbol, true));
    }
    functions.retain(|it| !it.addresses.is_empty());
    functions.sort_by_key(|it| it.addresses.start);
    functions.dedup_by(|later, earlier| later.addresses.start < earlier.addresses.end);
    functions
}

/// The addresses that the entries of `.eh_frame` cover.
fn unwound(elf: &Elf<'_>) -> Option<Vec<Range<u64>>> {
    let section = elf.section_by_name(".eh_frame")?;
    let table = EhFrame::new(section.data().ok()?, LittleEndian);
    let bases = BaseAddresses::default().set_eh_frame(section.address());

    let (mut all, mut entries) = (Vec::new(), table.entries(&bases));
    while let Ok(Some(entry)) = entries.next() {
        if let CieOrFde::Fde(entry) = entry
            && let Ok(entry) = entry.parse(EhFrame::cie_from_offset)
        {
            all.push(entry.initial_address()..entry.end_address());
        }
    }
    Some(all)
}

#[cfg(test)]
mod tests {
    #[test]
    fn names_are_those_of_the_source() {
        for (symbol, name) in [
            ("_ZN2kv5Store3put17h0123456789abcdefE", "kv::Store::put"),
            ("_ZN2kv5Store3putEi", "kv::Store::put"),
            ("main.(*store).put", "main.(*store).put"),
            ("f", "f"),
        ] {
            assert_eq!(super::demangled(symbol), name);
        }
    }
}
