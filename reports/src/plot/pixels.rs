//! The surface that charts are drawn on, and the encoder of PNG.
//!
//! Without the compression the format is small (RFC 2083): a header, the rows and an end, each with
//! a checksum.

use super::font::Letter;
use tiny_skia::{Color, FillRule, Paint, Path, Pixmap, Stroke, Transform};

/// The file of a picture without transparent pixels.
pub(super) fn png(pixels: &Pixmap) -> Vec<u8> {
    let (width, height) = (pixels.width(), pixels.height());
    // Eight bits each for red, green, blue and opacity; compression and filters as everywhere, no
    // interlacing.
    let header = [&width.to_be_bytes()[..], &height.to_be_bytes(), &[8, 6, 0, 0, 0]].concat();
    let rows = rows(pixels);
    let mut file = b"\x89PNG\r\n\x1a\n".to_vec();
    chunk(&mut file, b"IHDR", &header);
    chunk(&mut file, b"tEXt", b"Software\0Synod");
    chunk(&mut file, b"IDAT", &miniz_oxide::deflate::compress_to_vec_zlib(&rows, 1));
    chunk(&mut file, b"IEND", &[]);
    file
}

/// The rows, each with the number of its filter before it: none, which does best for flat colours.
fn rows(pixels: &Pixmap) -> Vec<u8> {
    let mut rows = Vec::with_capacity(pixels.data().len() + pixels.height() as usize);
    for row in pixels.data().chunks_exact(4 * pixels.width() as usize) {
        rows.push(0);
        rows.extend_from_slice(row);
    }
    rows
}

fn chunk(file: &mut Vec<u8>, kind: &[u8; 4], data: &[u8]) {
    file.extend((data.len() as u32).to_be_bytes());
    let from = file.len();
    file.extend(kind);
    file.extend(data);
    let sum = crc32fast::hash(&file[from..]);
    file.extend(sum.to_be_bytes());
}

/// What filled outlines and lines are drawn on.
pub(super) trait Surface {
    /// Fills an outline.
    fn fill(&mut self, outline: &Path, color: Color, place: Transform);
    /// Draws a line of this width, before it is scaled.
    fn stroke(&mut self, line: &Path, width: f32, color: Color, place: Transform);
    /// Writes letters as text; `false` if it takes their outlines only.
    fn text(&mut self, _letters: &[Letter], _color: Color, _place: Transform) -> bool {
        false
    }
}

impl Surface for Pixmap {
    fn fill(&mut self, outline: &Path, color: Color, place: Transform) {
        self.fill_path(outline, &paint(color), FillRule::Winding, place, None);
    }

    fn stroke(&mut self, line: &Path, width: f32, color: Color, place: Transform) {
        let stroke = Stroke { width, ..Stroke::default() };
        self.stroke_path(line, &paint(color), &stroke, place, None);
    }
}

fn paint(color: Color) -> Paint<'static> {
    let mut paint = Paint::default();
    paint.set_color(color);
    paint
}

#[cfg(test)]
mod tests {
    use super::*;
    use miniz_oxide::inflate::decompress_to_vec_zlib;
    use tiny_skia::Color;

    #[test]
    fn a_file_holds_the_pixels_between_checked_marks() {
        let mut pixels = Pixmap::new(3, 2).expect("a size");
        pixels.fill(Color::from_rgba8(1, 2, 3, 255));
        let file = png(&pixels);
        // What every PNG without colours of its own begins and ends with.
        let header = b"\x89PNG\r\n\x1a\n\0\0\0\x0dIHDR\0\0\0\x03\0\0\0\x02\x08\x06\0\0\0";
        assert!(file.starts_with(header), "{file:?}");
        assert!(file.ends_with(b"\0\0\0\0IEND\xae\x42\x60\x82"), "{file:?}");
        let start = file.windows(4).position(|kind| kind == b"IDAT").expect("its pixels") - 4;
        let data = &file[start..file.len() - 12];
        let (length, kind) = (u32::from_be_bytes(data[..4].try_into().expect("four")), &data[4..8]);
        assert_eq!((length as usize, kind), (data.len() - 12, &b"IDAT"[..]));
        let rows = decompress_to_vec_zlib(&data[8..data.len() - 4]).expect("compressed rows");
        assert_eq!(rows, [0, 1, 2, 3, 255, 1, 2, 3, 255, 1, 2, 3, 255].repeat(2));
    }
}
