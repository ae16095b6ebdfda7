//! PDF writer: one page of paths and text (ISO 32000-1).
//!
//! The letters in use are embedded, so that text can be searched and looks alike everywhere.

use super::font::{Font, Letter, UNITS};
use super::pixels::Surface;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use subsetter::GlyphRemapper;
use tiny_skia::{Color, Path, PathSegment, Point, Transform};

/// PDF units (1/72 inch) per pixel (1/96 inch).
const POINTS: f32 = 0.75;

/// A page in the making.
pub(super) struct Page {
    /// Width and height in PDF units.
    size: [f32; 2],
    content: String,
    /// The opacities in use, in 255ths.
    opacities: BTreeSet<u8>,
    /// Whether letters are text, not outlines.
    has_text: bool,
    glyphs: GlyphRemapper,
    /// What each glyph of the embedded font means.
    characters: BTreeMap<u16, char>,
}

/// A compressed stream.
fn stream(bytes: &[u8]) -> Vec<u8> {
    let packed = miniz_oxide::deflate::compress_to_vec_zlib(bytes, 6);
    let head = format!(
        "<< /Length {} /Length1 {} /Filter /FlateDecode >>\nstream\n",
        packed.len(),
        bytes.len()
    );
    [head.as_bytes(), &packed, b"\nendstream"].concat()
}

impl Page {
    /// An empty one of this size in pixels.
    pub(super) fn new(width: f32, height: f32, has_text: bool) -> Self {
        let size = [width * POINTS, height * POINTS];
        Self {
            size,
            content: String::new(),
            opacities: BTreeSet::new(),
            has_text,
            glyphs: GlyphRemapper::new(),
            characters: BTreeMap::new(),
        }
    }

    /// The objects of the font, from number 5 on (sections 9.7 to 9.10).
    fn font(&self) -> Result<[Vec<u8>; 5], String> {
        let file = subsetter::subset(dejavu::sans::regular(), 0, &self.glyphs)
            .map_err(|error| error.to_string())?;
        // Different subsets in one paper need different names.
        let sum = crc32fast::hash(&file);
        let tag: String =
            (0..6).map(|at| char::from(b'A' + (sum >> (4 * at) & 15) as u8)).collect();
        let name = format!("/{tag}+DejaVuSans");
        let width = |glyph| {
            format!("{:.1} ", Font::get().advance(usize::from(glyph)) as f32 * 1000.0 / UNITS)
        };
        let widths: String = self.glyphs.remapped_gids().map(width).collect();
        let mut map = "/CIDInit /ProcSet findresource begin 12 dict begin begincmap\n\
            /CIDSystemInfo << /Registry (Adobe) /Ordering (UCS) /Supplement 0 >> def\n\
            /CMapName /Adobe-Identity-UCS def /CMapType 2 def\n\
            1 begincodespacerange <0000> <FFFF> endcodespacerange\n"
            .to_owned();
        for (glyph, character) in &self.characters {
            let code: String =
                character.encode_utf16(&mut [0; 2]).iter().map(|it| format!("{it:04X}")).collect();
            _ = writeln!(map, "1 beginbfchar <{glyph:04X}> <{code}> endbfchar");
        }
        map.push_str("endcmap CMapName currentdict /CMap defineresource pop end end");
        let font = format!(
            "<< /Type /Font /Subtype /Type0 /BaseFont {name} /Encoding /Identity-H \
             /DescendantFonts [6 0 R] /ToUnicode 9 0 R >>"
        );
        let glyphs = format!(
            "<< /Type /Font /Subtype /CIDFontType2 /BaseFont {name} /FontDescriptor 7 0 R \
             /CIDSystemInfo << /Registry (Adobe) /Ordering (Identity) /Supplement 0 >> \
             /CIDToGIDMap /Identity /W [0 [{widths}]] >>"
        );
        let descriptor = format!(
            "<< /Type /FontDescriptor /FontName {name} /Flags 4 /FontBBox [-1021 -463 1793 1232] \
             /ItalicAngle 0 /Ascent 760 /Descent -240 /CapHeight 729 /StemV 90 /FontFile2 8 0 R >>"
        );
        Ok([font.into(), glyphs.into(), descriptor.into(), stream(&file), stream(map.as_bytes())])
    }

    /// The file.
    pub(super) fn finish(self) -> Result<Vec<u8>, String> {
        let [width, height] = self.size;
        let states: String = self
            .opacities
            .iter()
            .map(|alpha| {
                let share = f32::from(*alpha) / 255.0;
                format!("/A{alpha} << /ca {share:.3} /CA {share:.3} >> ")
            })
            .collect();
        let font = if self.has_text { "/Font << /F 5 0 R >> " } else { "" };

        let objects = [
            "<< /Type /Catalog /Pages 2 0 R >>".to_owned(),
            "<< /Type /Pages /Kids [3 0 R] /Count 1 >>".to_owned(),
            format!(
                "<< /Type /Page /Parent 2 0 R /MediaBox [0 0 {width:.2} {height:.2}] /Contents 4 0 R \
                 /Resources << {font}/ExtGState << {states}>> >> >>"
            ),
        ];
        let mut objects = objects.map(String::into_bytes).to_vec();
        objects.push(stream(self.content.as_bytes()));
        if self.has_text {
            objects.extend(self.font()?);
        }
        let mut file = b"%PDF-1.4\n%Made with Synod\n".to_vec();
        let mut places = String::new();
        for (number, object) in (1..).zip(&objects) {
            _ = writeln!(places, "{:010} 00000 n ", file.len());
            file.extend(format!("{number} 0 obj\n").bytes());
            file.extend(object);
            file.extend(b"\nendobj\n");
        }
        let start = file.len();
        let count = objects.len() + 1;
        file.extend(
            format!(
                "xref\n0 {count}\n0000000000 65535 f \n{places}trailer\n<< /Size {count} /Root 1 0 R >>\n\
                 startxref\n{start}\n%%EOF\n"
            )
            .bytes(),
        );
        Ok(file)
    }

    /// Writes a path. The pixels' y runs down, and that of a page runs up.
    fn path(&mut self, path: &Path, place: Transform) {
        let Some(path) = path.clone().transform(place.post_scale(POINTS, POINTS)) else { return };
        let height = self.size[1];
        let at = |point: Point| format!("{:.2} {:.2}", point.x, height - point.y);
        let mut last = Point::zero();
        for segment in path.segments() {
            _ = match segment {
                PathSegment::MoveTo(to) => writeln!(self.content, "{} m", at(to)),
                PathSegment::LineTo(to) => writeln!(self.content, "{} l", at(to)),
                PathSegment::QuadTo(by, to) => {
                    // PDF knows cubic curves only.
                    let third = |end: Point| {
                        Point::from_xy(
                            end.x + (by.x - end.x) * 2.0 / 3.0,
                            end.y + (by.y - end.y) * 2.0 / 3.0,
                        )
                    };
                    writeln!(self.content, "{} {} {} c", at(third(last)), at(third(to)), at(to))
                }
                PathSegment::CubicTo(one, two, to) => {
                    writeln!(self.content, "{} {} {} c", at(one), at(two), at(to))
                }
                PathSegment::Close => writeln!(self.content, "h"),
            };
            if let PathSegment::MoveTo(to)
            | PathSegment::LineTo(to)
            | PathSegment::QuadTo(_, to)
            | PathSegment::CubicTo(.., to) = segment
            {
                last = to;
            }
        }
    }

    /// Chooses a colour; the operator is that of fills or of strokes.
    fn colour(&mut self, color: Color, operator: &str) {
        let alpha = color.to_color_u8().alpha();
        self.opacities.insert(alpha);
        let [r, g, b] = [color.red(), color.green(), color.blue()];
        _ = writeln!(self.content, "/A{alpha} gs {r:.3} {g:.3} {b:.3} {operator}");
    }
}

impl Surface for Page {
    fn text(&mut self, letters: &[Letter], color: Color, place: Transform) -> bool {
        if !self.has_text {
            return false;
        }
        self.colour(color, "rg");
        let Transform { sx, ky, kx, sy, tx, ty } = place
            .pre_scale(UNITS, UNITS)
            .post_scale(POINTS, -POINTS)
            .post_translate(0.0, self.size[1]);
        _ = write!(
            self.content,
            "BT /F 1 Tf {sx:.3} {ky:.3} {kx:.3} {sy:.3} {tx:.2} {ty:.2} Tm [<"
        );
        let mut pen = 0.0;
        for &Letter { character, glyph, x } in letters {
            if x != pen {
                _ = write!(self.content, "> {:.1} <", (pen - x) * 1000.0 / UNITS);
            }
            let id = self.glyphs.remap(glyph as u16);
            self.characters
                .insert(id, if glyph == 0 { char::REPLACEMENT_CHARACTER } else { character });
            _ = write!(self.content, "{id:04X}");
            pen = x + Font::get().advance(glyph) as f32;
        }
        self.content.push_str(">] TJ ET\n");
        true
    }

    fn fill(&mut self, outline: &Path, color: Color, place: Transform) {
        self.colour(color, "rg");
        self.path(outline, place);
        self.content.push_str("f\n");
    }

    fn stroke(&mut self, line: &Path, width: f32, color: Color, place: Transform) {
        self.colour(color, "RG");
        _ = writeln!(self.content, "{:.3} w", width * place.sx * POINTS);
        self.path(line, place);
        self.content.push_str("S\n");
    }
}
