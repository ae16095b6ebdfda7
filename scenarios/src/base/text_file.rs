//! Reads text files as people save them, in UTF-8 or in UTF-16 with its byte-order mark, and writes whole files.

use std::fs::{self, File};
use std::io::Read as _;
use std::io::{BufWriter, Write};
use std::path::Path;

use crate::base::diagnostic::clean;
use crate::base::error::Error;
use crate::base::overwrite::{self, Output};

/// The largest file that is read, in bytes.
pub(crate) const LARGEST: u64 = 256 << 20;

/// The format of the scenarios, cases, traces and manifests that this release writes.
pub(crate) const FORMAT: u32 = 10;

/// The text of a file, with line feeds alone at the ends of lines.
///
/// # Errors
/// When it cannot be read, is in another encoding, or is larger than [`LARGEST`].
pub(crate) fn read(path: &Path) -> Result<String, Error> {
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
    text(&bytes, &path.to_string_lossy())
}

/// Writes a file that a user has named, if [the rule for outputs](overwrite) allows that.
pub(crate) fn write(path: &Path, output: Output, bytes: impl AsRef<[u8]>) -> Result<(), Error> {
    overwrite::check(path, output)?;
    store(path, bytes)
}

/// The same with what `fill` writes, which need not fit into memory.
pub(crate) fn write_with(
    path: &Path,
    output: Output,
    fill: impl FnOnce(&mut dyn Write) -> Result<(), Error>,
) -> Result<(), Error> {
    overwrite::check(path, output)?;
    replace(path, fill)
}

/// Writes a file whose place is Synod's own, such as one in the folder of a sweep, or one that it was asked to rewrite.
pub(crate) fn store(path: &Path, bytes: impl AsRef<[u8]>) -> Result<(), Error> {
    replace(path, |file| file.write_all(bytes.as_ref()).map_err(Error::io("write", path)))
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
    if overwrite::is_stream(path) {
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

/// The text in the bytes of the file that is `shown` so, with its own ends of lines.
pub(crate) fn decoded(bytes: &[u8], shown: &str) -> Result<String, Error> {
    // A byte-order mark selects the encoding, and is removed.
    let (text, encoding, is_wrong) = encoding_rs::UTF_8.decode(bytes);
    if !is_wrong {
        return Ok(text.into_owned());
    }
    let before = text.split(char::REPLACEMENT_CHARACTER).next().unwrap_or_default();
    let line = 1 + with_line_feeds(before.to_owned()).matches('\n').count();
    Err(Error::Invalid(format!(
        "error: {}:{line}: this line is not {}. Save the file as UTF-8; in a spreadsheet, choose \"CSV UTF-8\"",
        clean(shown),
        encoding.name()
    )))
}

/// The same with line feeds alone at the ends of lines.
pub(crate) fn text(bytes: &[u8], shown: &str) -> Result<String, Error> {
    decoded(bytes, shown).map(with_line_feeds)
}

fn with_line_feeds(text: String) -> String {
    if text.contains('\r') { text.replace("\r\n", "\n").replace('\r', "\n") } else { text }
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
        for bytes in [
            plain.as_bytes().to_vec(),
            [b"\xef\xbb\xbf", plain.as_bytes()].concat(),
            plain.replace('\n', "\r\n").into_bytes(),
            utf16([0xff, 0xfe], u16::to_le_bytes),
            utf16([0xfe, 0xff], u16::to_be_bytes),
        ] {
            assert_eq!(text(&bytes, "a.csv").unwrap(), plain);
        }
    }

    #[test]
    fn other_bytes_are_refused_with_their_line() {
        let error = text(b"gr\xc3\xb6\xc3\x9fe\r\nK\xf6ln\r\n", "a.csv").unwrap_err().to_string();
        assert!(
            error.contains("a.csv:2: this line is not UTF-8. Save the file as UTF-8"),
            "{error}"
        );
    }
}
