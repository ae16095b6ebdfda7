//! Text files as people save them: in UTF-8 with or without a byte-order mark, in UTF-16, or in
//! Windows-1252, which spreadsheets and editors of Windows write.

use std::fs::{self, File};
use std::io::Read as _;
use std::io::{BufWriter, Write};
use std::path::Path;

use crate::base::error::Error;
use crate::base::overwrite;

/// The largest file that is read, in bytes.
pub const LARGEST: u64 = 256 << 20;

/// What the bytes from 0x80 to 0x9f stand for in Windows-1252; 0 for nothing.
const WINDOWS: [u16; 32] = [
    0x20ac, 0, 0x201a, 0x0192, 0x201e, 0x2026, 0x2020, 0x2021, 0x02c6, 0x2030, 0x0160, 0x2039,
    0x0152, 0, 0x017d, 0, 0, 0x2018, 0x2019, 0x201c, 0x201d, 0x2022, 0x2013, 0x2014, 0x02dc,
    0x2122, 0x0161, 0x203a, 0x0153, 0, 0x017e, 0x0178,
];

/// The text of a file, with line feeds alone at the ends of lines.
///
/// # Errors
/// When it cannot be read, or is larger than [`LARGEST`].
pub fn read(path: &Path) -> Result<String, Error> {
    let mut bytes = Vec::new();
    let file = File::open(path).map_err(Error::io("read", path))?;
    let is_larger = file.metadata().is_ok_and(|it| it.len() > LARGEST);
    if is_larger
        || file.take(LARGEST + 1).read_to_end(&mut bytes).map_err(Error::io("read", path))? as u64
            > LARGEST
    {
        let message = format!("{} is larger than {} MiB", path.display(), LARGEST >> 20);
        return Err(Error::usage(message, "the same command with a part of it"));
    }
    Ok(text(&bytes))
}

/// Writes an output, unless it would replace an input or a server's configuration.
pub(crate) fn write(path: &Path, bytes: impl AsRef<[u8]>) -> Result<(), Error> {
    write_with(path, |file| file.write_all(bytes.as_ref()).map_err(Error::io("write", path)))
}

/// The same with what `fill` writes, which need not fit into memory.
pub(crate) fn write_with(
    path: &Path,
    fill: impl FnOnce(&mut dyn Write) -> Result<(), Error>,
) -> Result<(), Error> {
    overwrite::check(path)?;
    replace(path, fill)
}

/// Writes a scenario back that the command has read in order to change it.
#[cfg(feature = "command-line")]
pub(crate) fn rewrite(path: &Path, text: &str) -> Result<(), Error> {
    replace(path, |file| file.write_all(text.as_bytes()).map_err(Error::io("write", path)))
}

/// Writes a file under another name first, so that a full disk leaves no cut file and keeps an old one.
fn replace(
    path: &Path,
    fill: impl FnOnce(&mut dyn Write) -> Result<(), Error>,
) -> Result<(), Error> {
    let create = |file: &Path| {
        let mut file = BufWriter::new(fs::File::create(file).map_err(Error::io("write", path))?);
        fill(&mut file)?;
        file.flush().map_err(Error::io("write", path))
    };
    let old = fs::metadata(path).ok();
    // A renamed file would take the place of a device, or of the file that the shell has opened.
    let is_stream =
        ["/dev/stdout", "/dev/stderr", "/dev/fd", "/proc"].iter().any(|it| path.starts_with(it));
    if is_stream || old.as_ref().is_some_and(|it| !it.is_file()) {
        return create(path);
    }
    let target = fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
    let part = target.with_added_extension(format!("{}.part", std::process::id()));
    let rename = |()| {
        old.map_or(Ok(()), |it| fs::set_permissions(&part, it.permissions()))
            .and_then(|()| fs::rename(&part, &target))
            .map_err(Error::io("write", path))
    };
    create(&part).and_then(rename).inspect_err(|_| _ = fs::remove_file(&part))
}

/// The text that these bytes stand for.
pub fn text(bytes: &[u8]) -> String {
    let pairs = |from_bytes: fn([u8; 2]) -> u16| {
        let units = bytes[2..].chunks_exact(2).map(|pair| from_bytes([pair[0], pair[1]]));
        char::decode_utf16(units).map(|unit| unit.unwrap_or(char::REPLACEMENT_CHARACTER)).collect()
    };
    let text: String = match bytes {
        [0xff, 0xfe, ..] => pairs(u16::from_le_bytes),
        [0xfe, 0xff, ..] => pairs(u16::from_be_bytes),
        _ => match std::str::from_utf8(bytes) {
            Ok(text) => text.trim_start_matches('\u{feff}').to_owned(),
            Err(_) => bytes.iter().map(|byte| windows(*byte)).collect(),
        },
    };
    if text.contains('\r') { text.replace("\r\n", "\n").replace('\r', "\n") } else { text }
}

fn windows(byte: u8) -> char {
    match byte {
        0x80..=0x9f => match WINDOWS[usize::from(byte - 0x80)] {
            0 => char::REPLACEMENT_CHARACTER,
            code => char::from_u32(u32::from(code)).unwrap_or(char::REPLACEMENT_CHARACTER),
        },
        byte => char::from(byte),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_the_same_however_it_is_saved() {
        let plain = "größe;1\nend – €\n";
        let utf16 = |mark: [u8; 2], to_bytes: fn(u16) -> [u8; 2]| {
            mark.into_iter().chain(plain.encode_utf16().flat_map(to_bytes)).collect::<Vec<u8>>()
        };
        let windows = b"gr\xf6\xdfe;1\r\nend \x96 \x80\r\n".to_vec();
        for bytes in [
            plain.as_bytes().to_vec(),
            [b"\xef\xbb\xbf", plain.as_bytes()].concat(),
            plain.replace('\n', "\r\n").into_bytes(),
            utf16([0xff, 0xfe], u16::to_le_bytes),
            utf16([0xfe, 0xff], u16::to_be_bytes),
            windows,
        ] {
            assert_eq!(text(&bytes), plain);
        }
    }
}
