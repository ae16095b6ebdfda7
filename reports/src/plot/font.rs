//! The font that labels are measured with and PNGs are set in: DejaVu Sans, which comes inside this
//! program, so that a bare machine draws the same letters.
//!
//! Only what this takes is read, and only in the formats that DejaVu Sans has it in (OpenType
//! specification, tables `cmap`, `hmtx`, `kern`, `loca` and `glyf`). The bytes are always the same,
//! so there is no broken font to guard against.

use super::shape::shaped;
use std::iter::repeat_n;
use std::mem::replace;
use std::sync::OnceLock;
use tiny_skia::PathBuilder;

/// Units of the font per size of the text.
pub(super) const UNITS: f32 = 2048.0;

pub(super) struct Font {
    /// Ranges of characters: the first, the last, and the glyph of the first.
    ranges: Vec<[usize; 3]>,
    /// The width of each glyph; the last one holds for all after it.
    advances: Vec<usize>,
    /// Pairs of glyphs, in order, and by how much more than the width of the first they are apart.
    kerning: Vec<([usize; 2], i16)>,
    /// Where the outline of each glyph begins in `outlines`, and where the last one ends.
    places: Vec<usize>,
    outlines: Bytes,
}

/// A letter of a line of text.
pub(super) struct Letter {
    pub(super) character: char,
    pub(super) glyph: usize,
    /// Where it begins, in units.
    pub(super) x: f32,
}

/// The file from some place on. Its numbers are big-endian.
#[derive(Clone, Copy)]
struct Bytes(&'static [u8]);

/// A point of a contour: on the curve, or one that controls it.
#[derive(Clone, Copy)]
struct Point {
    x: f32,
    y: f32,
    is_on_curve: bool,
}

impl Font {
    /// The only one there is.
    pub(super) fn get() -> &'static Self {
        static FONT: OnceLock<Font> = OnceLock::new();
        FONT.get_or_init(|| Self::new(Bytes(dejavu::sans::regular())))
    }

    fn new(file: Bytes) -> Self {
        let table = |tag: &[u8; 4]| {
            let mut records = (0..file.u16(4)).map(|index| file.from(12 + 16 * index));
            let record = records.find(|record| record.0.starts_with(tag));
            file.from(record.expect("DejaVu Sans has this table").u32(8))
        };
        let cmap = table(b"cmap");
        let mut maps = (0..cmap.u16(2)).map(|index| cmap.from(cmap.u32(8 + 8 * index)));
        // The other formats have no characters beyond the first 65,536.
        let map = maps.find(|map| map.u16(0) == 12).expect("DejaVu Sans has this format");
        let range = |index| [0, 4, 8].map(|field| map.u32(16 + 12 * index + field));
        let kern = table(b"kern");
        let pair = |index| {
            let pair = kern.from(18 + 6 * index);
            ([pair.u16(0), pair.u16(2)], pair.i16(4))
        };
        let (hmtx, loca) = (table(b"hmtx"), table(b"loca"));
        Self {
            ranges: (0..map.u32(12)).map(range).collect(),
            advances: (0..table(b"hhea").u16(34)).map(|index| hmtx.u16(4 * index)).collect(),
            kerning: (0..kern.u16(10)).map(pair).collect(),
            places: (0..=table(b"maxp").u16(4)).map(|index| loca.u32(4 * index)).collect(),
            outlines: table(b"glyf"),
        }
    }

    /// The glyph of a character; 0, an empty box, if the font has none.
    fn glyph(&self, character: char) -> usize {
        let code = u32::from(character) as usize;
        let range = self.ranges.partition_point(|[_, last, _]| *last < code);
        match self.ranges.get(range) {
            Some([first, _, glyph]) if *first <= code => glyph + code - first,
            _ => 0,
        }
    }

    pub(super) fn advance(&self, glyph: usize) -> usize {
        self.advances[glyph.min(self.advances.len() - 1)]
    }

    /// The width of a text in units: the sum of its letters, without kerning.
    pub(super) fn width(&self, text: &str) -> usize {
        text.chars().map(|character| self.advance(self.glyph(character))).sum()
    }

    /// The letters of a line of text, and its width in units.
    pub(super) fn set(&self, text: &str) -> (Vec<Letter>, f32) {
        let (mut x, mut before, mut letters) = (0.0, None, Vec::new());
        for character in shaped(text).chars() {
            let glyph = self.glyph(character);
            let pair = before.map(|before| [before, glyph]);
            let known = pair
                .and_then(|pair| self.kerning.binary_search_by_key(&pair, |(pair, _)| *pair).ok());
            x += known.map_or(0.0, |index| f32::from(self.kerning[index].1));
            letters.push(Letter { character, glyph, x });
            x += self.advance(glyph) as f32;
            before = Some(glyph);
        }
        (letters, x)
    }

    /// Their outlines: the baseline is the x axis, and y points upwards.
    pub(super) fn outlines(&self, letters: &[Letter]) -> Option<tiny_skia::Path> {
        let mut path = PathBuilder::new();
        for letter in letters {
            self.outline(letter.glyph, (letter.x, 0.0), &mut path);
        }
        path.finish()
    }

    /// Draws a glyph, with its origin at this place.
    fn outline(&self, glyph: usize, (x, y): (f32, f32), path: &mut PathBuilder) {
        if self.places[glyph] == self.places[glyph + 1] {
            return;
        }
        let glyph = self.outlines.from(self.places[glyph]);
        match usize::try_from(glyph.i16(0)) {
            Ok(contours) => {
                for contour in glyph.contours(contours) {
                    trace(contour.into_iter().map(|point| point.moved(x, y)).collect(), path);
                }
            }
            Err(_) => {
                for (part, [right, up]) in glyph.parts() {
                    self.outline(part, (x + right, y + up), path);
                }
            }
        }
    }
}

impl Bytes {
    fn from(self, at: usize) -> Self {
        Self(&self.0[at..])
    }

    fn u16(self, at: usize) -> usize {
        usize::from(u16::from_be_bytes([self.0[at], self.0[at + 1]]))
    }

    fn i16(self, at: usize) -> i16 {
        i16::from_be_bytes([self.0[at], self.0[at + 1]])
    }

    fn u32(self, at: usize) -> usize {
        self.u16(at) << 16 | self.u16(at + 2)
    }

    /// The glyphs that this one is made of, and how far right and up each is moved. DejaVu Sans
    /// neither scales nor turns them.
    fn parts(self) -> Vec<(usize, [f32; 2])> {
        const IN_WORDS: usize = 1;
        const MORE: usize = 1 << 5;
        let (mut parts, mut part) = (Vec::new(), self.from(10));
        loop {
            let (flags, glyph) = (part.u16(0), part.u16(2));
            let (moved, length) = if flags & IN_WORDS == 0 {
                ([4, 5].map(|at| f32::from(part.0[at] as i8)), 6)
            } else {
                ([4, 6].map(|at| f32::from(part.i16(at))), 8)
            };
            parts.push((glyph, moved));
            if flags & MORE == 0 {
                return parts;
            }
            part = part.from(length);
        }
    }

    /// The points of each contour of a glyph that has so many.
    fn contours(self, count: usize) -> Vec<Vec<Point>> {
        const ON_CURVE: u8 = 1;
        const REPEATED: u8 = 1 << 3;
        // For x and for y: the step is one byte, and its sign is plus. With the first bit alone it is
        // minus, with the second alone there is no step, and without both it has two bytes.
        const STEPS: [(u8, u8); 2] = [(1 << 1, 1 << 4), (1 << 2, 1 << 5)];
        let ends: Vec<usize> = (0..count).map(|contour| self.u16(10 + 2 * contour) + 1).collect();
        let total = ends.last().copied().unwrap_or_default();
        // Instructions for coarse screens come before the points.
        let mut at = 12 + 2 * count + self.u16(10 + 2 * count);
        let mut flags = Vec::with_capacity(total);
        while flags.len() < total {
            let flag = self.0[at];
            let more = if flag & REPEATED == 0 { 0 } else { usize::from(self.0[at + 1]) };
            flags.extend(repeat_n(flag, 1 + more));
            at += if flag & REPEATED == 0 { 1 } else { 2 };
        }
        let [x, y] = STEPS.map(|(is_byte, is_positive)| {
            let mut place = 0;
            let mut step = |flag: &u8| {
                let (step, length) = match (flag & is_byte != 0, flag & is_positive != 0) {
                    (true, true) => (i16::from(self.0[at]), 1),
                    (true, false) => (-i16::from(self.0[at]), 1),
                    (false, true) => (0, 0),
                    (false, false) => (self.i16(at), 2),
                };
                at += length;
                place += step;
                f32::from(place)
            };
            flags.iter().map(&mut step).collect::<Vec<f32>>()
        });
        let point =
            |at: usize| Point { x: x[at], y: y[at], is_on_curve: flags[at] & ON_CURVE != 0 };
        let mut from = 0;
        ends.into_iter().map(|end| (replace(&mut from, end)..end).map(point).collect()).collect()
    }
}

impl Point {
    fn moved(self, right: f32, up: f32) -> Self {
        Self { x: self.x + right, y: self.y + up, ..self }
    }
}

/// Draws a closed contour of lines and parabolas.
fn trace(points: Vec<Point>, path: &mut PathBuilder) {
    let mut curve = Vec::with_capacity(2 * points.len());
    for (point, next) in points.iter().zip(points.iter().cycle().skip(1)) {
        curve.push(*point);
        // Half-way between two control points lies one of the curve, which the file leaves out.
        if !point.is_on_curve && !next.is_on_curve {
            let (x, y) = (f32::midpoint(point.x, next.x), f32::midpoint(point.y, next.y));
            curve.push(Point { x, y, is_on_curve: true });
        }
    }
    let Some(first) = curve.iter().position(|point| point.is_on_curve) else { return };
    curve.rotate_left(first);
    path.move_to(curve[0].x, curve[0].y);
    let mut control: Option<Point> = None;
    for point in curve[1..].iter().chain(&curve[..1]) {
        match control.take() {
            _ if !point.is_on_curve => control = Some(*point),
            None => path.line_to(point.x, point.y),
            Some(control) => path.quad_to(control.x, control.y, point.x, point.y),
        }
    }
    path.close();
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_glyph_fills_the_box_that_the_font_gives_it() {
        let font = Font::get();
        let mut drawn = 0;
        for glyph in 0..font.places.len() - 1 {
            let mut path = PathBuilder::new();
            font.outline(glyph, (0.0, 0.0), &mut path);
            let Some(path) = path.finish() else { continue };
            let seen = path.compute_tight_bounds().expect("finite points");
            let data = font.outlines.from(font.places[glyph]);
            let told = [2, 4, 6, 8].map(|at| f32::from(data.i16(at)));
            let seen = [seen.left(), seen.top(), seen.right(), seen.bottom()];
            let apart = seen.iter().zip(told).map(|(seen, told)| (seen - told).abs());
            // A few curves of the font bulge out of their box by up to a hundredth of the size.
            assert!(apart.fold(0.0, f32::max) < 20.0, "{glyph}: {seen:?} {told:?}");
            drawn += 1;
        }
        assert!(drawn > 6_000, "{drawn}");
    }

    #[test]
    fn letters_that_fit_into_each_other_stand_closer() {
        let font = Font::get();
        let drawn = |text| font.set(text).1;
        assert_eq!([drawn("on"), drawn("AV")], [font.width("on") as f32, 2802.0 - 131.0]);
        assert_eq!(font.width("AV"), 2802);
    }
}
