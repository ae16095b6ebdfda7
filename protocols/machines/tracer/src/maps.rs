//! The mappings of a real process, as `/proc/PID/maps` lists them.

use std::io;
use std::ops::Range;

/// One line of that file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Mapping {
    /// Where it is.
    pub addresses: Range<usize>,
    /// Such as `rw-s`.
    pub access: String,
    /// The place in its file at which it begins.
    pub offset: u64,
    /// That of its file, or 0.
    pub inode: u64,
    /// The path of its file, a word such as `[stack]`, or nothing.
    pub name: String,
}

impl Mapping {
    /// Those of a process, in the order of their addresses.
    ///
    /// # Errors
    /// If `/proc` is not mounted.
    pub fn all(process: u32) -> io::Result<Vec<Self>> {
        let bytes = crate::tape::read_proc(process, "maps")?;
        Ok(String::from_utf8_lossy(&bytes).lines().filter_map(Self::parse).collect())
    }

    /// Whether its file is [one in memory](crate::memory_file).
    pub fn is_in_memory(&self) -> bool {
        self.name.starts_with("/memfd:")
    }

    /// `None` if the line has another form.
    pub fn parse(line: &str) -> Option<Self> {
        let mut fields = line.splitn(6, ' ');
        let (start, end) = fields.next()?.split_once('-')?;
        let [start, end] = [start, end].map(|text| usize::from_str_radix(text, 16).ok());
        let (access, offset, _device) = (fields.next()?, fields.next()?, fields.next()?);
        Some(Self {
            addresses: start?..end?,
            access: access.to_owned(),
            offset: u64::from_str_radix(offset, 16).ok()?,
            inode: fields.next()?.parse().ok()?,
            name: fields.next().unwrap_or_default().trim_start().to_owned(),
        })
    }
}

/// Its line, without the device, which differs between machines.
impl std::fmt::Display for Mapping {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { addresses: Range { start, end }, access, offset, inode, name } = self;
        write!(f, "{start:08x}-{end:08x} {access} {offset:08x} 00:00 {inode} {name}")
    }
}
