//! Charts in other formats: from SVG to PNG and PDF.
//!
//! The same picture, not another drawing of it. Charts consist of few elements, and no others are
//! known here: whatever else an SVG holds is an error, so nothing is missing from a PNG unnoticed.

use super::font::{self, Font};
use super::outlines::Outlines;
use super::pdf::Page;
use super::pixels::{self, Surface};
use roxmltree::{Document, Node};
use tiny_skia::{Color, Path, PathBuilder, Pixmap, PixmapPaint, Rect, Transform};

/// Pixels of the PNG per pixel of the SVG: enough for slides.
const ZOOM: f32 = 2.0;

/// Pixels of the largest PNG: a gigabyte while it is drawn.
const PIXELS_MAX: u64 = 1 << 28;

/// Rasterises the SVG of a chart to PNG at twice its size.
///
/// # Errors
///
/// The first element, attribute or value that is not one of a chart, with its line.
pub fn png(svg: &str) -> Result<Vec<u8>, String> {
    painted(svg).map(|pixels| pixels::png(&pixels))
}

/// Writes the SVG of a chart as a page of PDF in its size.
///
/// # Errors
///
/// As [`png`].
pub fn pdf(svg: &str) -> Result<Vec<u8>, String> {
    drawn(svg, 1.0, |width, height| Ok(Page::new(width, height, true)))?.finish()
}

/// The SVG and the PDF of a chart with outlines for its letters.
pub(crate) fn outlined(svg: &str) -> Result<(String, Vec<u8>), String> {
    let told = svg.find(" role=").zip(svg.find("<metadata>")).ok_or("it is no chart")?;
    let root = |w, h| {
        let size = format!("width=\"{w}\" height=\"{h}\" viewBox=\"0 0 {w} {h}\"");
        Ok(Outlines(format!(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" {size}{}",
            &svg[told.0..told.1]
        )))
    };
    let pdf = drawn(svg, 1.0, |width, height| Ok(Page::new(width, height, false)))?.finish()?;
    Ok((drawn(svg, 1.0, root)?.0 + "</svg>\n", pdf))
}

/// Charts of one width side by side in a PNG.
pub(crate) fn contact_sheet(charts: &[String], is_dark: bool) -> Result<Vec<u8>, String> {
    const GAP: u32 = 16;
    const WIDEST: u32 = 2_700;
    let paint =
        |svg: &String| if is_dark { painted(&super::palette::darkened(svg)) } else { painted(svg) };
    let charts = charts.iter().map(paint).collect::<Result<Vec<_>, _>>()?;
    let cell = charts.first().ok_or("no chart has data")?.width() + GAP;
    let columns = (WIDEST / cell).max(2).min(charts.len() as u32);
    let rows = charts.chunks(columns as usize);
    let tall = |row: &[Pixmap]| row.iter().map(Pixmap::height).max().unwrap_or(0) + GAP;
    let mut sheet = Pixmap::new(columns * cell + GAP, rows.clone().map(tall).sum::<u32>() + GAP)
        .ok_or("it is too large")?;
    sheet.fill(Color::from_rgba8(128, 128, 128, 255));
    let mut y = GAP;
    for row in rows {
        for (chart, x) in row.iter().zip((GAP as i32..).step_by(cell as usize)) {
            sheet.draw_pixmap(
                x,
                y as i32,
                chart.as_ref(),
                &PixmapPaint::default(),
                Transform::identity(),
                None,
            );
        }
        y += tall(row);
    }
    Ok(pixels::png(&sheet))
}

/// The pixels of a picture, white where nothing is drawn.
fn painted(svg: &str) -> Result<Pixmap, String> {
    drawn(svg, ZOOM, |width, height| {
        let [columns, rows] = [width as u32, height as u32];
        if u64::from(columns) * u64::from(rows) > PIXELS_MAX {
            return Err(format!("{columns} by {rows} pixels are more than {PIXELS_MAX}"));
        }
        let mut pixels = Pixmap::new(columns, rows).ok_or("it has no size")?;
        pixels.fill(Color::WHITE);
        Ok(pixels)
    })
}

/// Draws a picture, so many times as large, on a surface of the size that it has then.
fn drawn<S: Surface>(
    svg: &str,
    zoom: f32,
    surface: impl FnOnce(f32, f32) -> Result<S, String>,
) -> Result<S, String> {
    let document = Document::parse(svg).map_err(|error| error.to_string())?;
    let root = document.root_element();
    let mut canvas =
        Canvas::new(root, zoom, surface).map_err(|error| format!("the SVG's root: {error}"))?;
    for node in root.children().filter(Node::is_element) {
        canvas.draw(node).map_err(|error| {
            let line = document.text_pos_at(node.range().start).row;
            format!("line {line} of the SVG, <{}>: {error}", node.tag_name().name())
        })?;
    }
    Ok(canvas.surface)
}

struct Canvas<S> {
    surface: S,
    /// From the SVG's units to those of the surface.
    scale: Transform,
}

impl<S: Surface> Canvas<S> {
    fn new(
        root: Node<'_, '_>,
        zoom: f32,
        surface: impl FnOnce(f32, f32) -> Result<S, String>,
    ) -> Result<Self, String> {
        let names = ["width", "height", "viewBox", "role", "aria-label"];
        let [width, height, view, _, _] = attributes(root, names)?;
        let [0.0, top, units, _] = numbers(view)?[..] else {
            return Err(format!("the view box `{view}` does not begin at 0"));
        };
        let [width, height] = [number(width)? * zoom, number(height)? * zoom];
        let scale = width / units;
        Ok(Self {
            surface: surface(width, height)?,
            scale: Transform::from_scale(scale, scale).pre_translate(0.0, -top),
        })
    }

    fn draw(&mut self, node: Node<'_, '_>) -> Result<(), String> {
        if let Some(child) = node.first_element_child() {
            return Err(format!("<{}> within it is not drawn", child.tag_name().name()));
        }
        match node.tag_name().name() {
            // For those who cannot see the picture.
            "title" | "desc" | "metadata" => Ok(()),
            "rect" => {
                let names = ["x", "y", "width", "height", "opacity", "fill", "stroke"];
                let [x, y, width, height, opacity, fill, stroke] = attributes(node, names)?;
                expect(stroke, "none")?;
                let [x, y] = [number(x)?, number(y)?];
                let rect = Rect::from_xywh(x, y, number(width)?, number(height)?);
                self.fill(rect.map(PathBuilder::from_rect), self.scale, fill, opacity)
            }
            "polygon" => {
                let [opacity, fill, points] = attributes(node, ["opacity", "fill", "points"])?;
                let mut outline = through(&numbers(points)?)?;
                outline.close();
                self.fill(outline.finish(), self.scale, fill, opacity)
            }
            "polyline" => {
                let names = ["fill", "opacity", "stroke", "stroke-width", "points"];
                let [fill, opacity, stroke, width, points] = attributes(node, names)?;
                expect(fill, "none")?;
                self.stroke(&numbers(points)?, width, stroke, opacity)
            }
            "line" => {
                let names = ["opacity", "stroke", "stroke-width", "x1", "y1", "x2", "y2"];
                let [opacity, stroke, width, x1, y1, x2, y2] = attributes(node, names)?;
                let ends = [number(x1)?, number(y1)?, number(x2)?, number(y2)?];
                self.stroke(&ends, width, stroke, opacity)
            }
            "text" => self.text(node),
            _ => Err("no chart has this element".to_owned()),
        }
    }

    /// A line of text. Line breaks around it do not count, nor does more than one space.
    fn text(&mut self, node: Node<'_, '_>) -> Result<(), String> {
        let names = [
            "x",
            "y",
            "dy",
            "text-anchor",
            "font-family",
            "font-size",
            "opacity",
            "fill",
            "transform",
        ];
        let [x, y, dy, anchor, family, size, opacity, fill, turn] = attributes(node, names)?;
        expect(family, "sans-serif")?;
        let [x, y, size] = [number(x)?, number(y)?, number(size)?];
        let below = match (dy.strip_suffix("em"), dy.strip_suffix("ex")) {
            (Some(sizes), _) => number(sizes)? * size,
            // Half of an `em`, as for any font that does not tell the height of its x.
            (_, Some(heights)) => number(heights)? * size / 2.0,
            _ => return Err(format!("dy `{dy}` is neither in `em` nor in `ex`")),
        };
        let words: Vec<&str> = node.text().unwrap_or_default().split_ascii_whitespace().collect();
        let (letters, width) = Font::get().set(&words.join(" "));

        let before = match anchor {
            "start" => 0.0,
            "middle" => width / 2.0,
            "end" => width,
            _ => return Err(format!("text-anchor `{anchor}` is unknown")),
        };
        let scale = size / font::UNITS;
        let place = self
            .scale
            .pre_concat(turned(turn)?)
            .pre_translate(x, y + below)
            .pre_scale(scale, -scale)
            .pre_translate(-before, 0.0);
        if self.surface.text(&letters, colour(fill, opacity)?, place) {
            return Ok(());
        }
        self.fill(Font::get().outlines(&letters), place, fill, opacity)
    }

    /// Fills an outline, if there is one.
    fn fill(
        &mut self,
        outline: Option<Path>,
        place: Transform,
        color: &str,
        opacity: &str,
    ) -> Result<(), String> {
        let color = colour(color, opacity)?;
        if let Some(outline) = outline {
            self.surface.fill(&outline, color, place);
        }
        Ok(())
    }

    /// Draws a line through these points, x and y by turns.
    fn stroke(
        &mut self,
        points: &[f32],
        width: &str,
        color: &str,
        opacity: &str,
    ) -> Result<(), String> {
        let (color, width) = (colour(color, opacity)?, number(width)?);
        if let Some(line) = through(points)?.finish() {
            self.surface.stroke(&line, width, color, self.scale);
        }
        Ok(())
    }
}

/// The values of these attributes, which are all that an element may have. One that is missing is
/// empty, and so neither a number nor a colour.
fn attributes<'a, const N: usize>(
    node: Node<'a, '_>,
    names: [&str; N],
) -> Result<[&'a str; N], String> {
    let unknown = node.attributes().find(|attribute| !names.contains(&attribute.name()));
    match unknown {
        Some(unknown) => Err(format!("no chart has its attribute `{}`", unknown.name())),
        None => Ok(names.map(|name| node.attribute(name).unwrap_or_default())),
    }
}

fn expect(value: &str, expected: &str) -> Result<(), String> {
    if value == expected {
        Ok(())
    } else {
        Err(format!("`{value}` stands where a chart has `{expected}`"))
    }
}

fn number(text: &str) -> Result<f32, String> {
    let number = text.parse().ok().filter(|number: &f32| number.is_finite());
    number.ok_or_else(|| format!("`{text}` is not a number"))
}

/// Numbers with spaces or commas between them.
fn numbers(text: &str) -> Result<Vec<f32>, String> {
    text.split([' ', ',']).filter(|number| !number.is_empty()).map(number).collect()
}

/// The line through these points, x and y by turns.
fn through(points: &[f32]) -> Result<PathBuilder, String> {
    let mut line = PathBuilder::new();
    for point in points.chunks(2) {
        let &[x, y] = point else { return Err("its last point has no y".to_owned()) };
        if line.is_empty() {
            line.move_to(x, y);
        } else {
            line.line_to(x, y);
        }
    }
    Ok(line)
}

/// What `rotate(270, 160, 2500)` does: quarter turns only, which need no sine.
fn turned(transform: &str) -> Result<Transform, String> {
    if transform.is_empty() {
        return Ok(Transform::identity());
    }
    let turn = transform.strip_prefix("rotate(").and_then(|rest| rest.strip_suffix(')'));
    let (sin, cos, x, y) = match numbers(turn.unwrap_or_default())?[..] {
        [90.0, x, y] => (1.0, 0.0, x, y),
        [180.0, x, y] => (0.0, -1.0, x, y),
        [270.0, x, y] => (-1.0, 0.0, x, y),
        _ => return Err(format!("transform `{transform}` is not a quarter turn around a point")),
    };
    Ok(Transform::from_row(cos, sin, -sin, cos, x, y).pre_translate(-x, -y))
}

fn colour(color: &str, opacity: &str) -> Result<Color, String> {
    let is_rgb = |hex: &&str| hex.len() == 6 && hex.bytes().all(|digit| digit.is_ascii_hexdigit());
    let hex = color.strip_prefix('#').filter(is_rgb);
    let rgb = hex.and_then(|hex| u32::from_str_radix(hex, 16).ok());
    let [_, r, g, b] = rgb.ok_or_else(|| format!("`{color}` is not a colour"))?.to_be_bytes();
    let alpha = (number(opacity)? * 255.0).round() as u8;
    Ok(Color::from_rgba8(r, g, b, alpha))
}

#[cfg(test)]
mod tests {
    use super::super::label;
    use super::*;
    use rand_chacha::ChaCha8Rng;
    use rand_chacha::rand_core::{Rng, SeedableRng};

    const TEXT: &str = "<text x=\"500\" y=\"500\" dy=\"0.5ex\" text-anchor=\"middle\" \
                        font-family=\"sans-serif\" font-size=\"120\" opacity=\"1\" \
                        fill=\"#222222\">\nHaHaH\n</text>";
    const SHAPES: &str = "<rect x=\"0\" y=\"0\" width=\"1000\" height=\"200\" opacity=\"1\" \
                          fill=\"#0072B2\" stroke=\"none\"/>\n<polygon opacity=\"0.5\" \
                          fill=\"#000000\" points=\"0,300 200,300 200,500 0,500 \"/>\n<line \
                          opacity=\"1\" stroke=\"#B34700\" stroke-width=\"20\" x1=\"0\" y1=\"700\" \
                          x2=\"900\" y2=\"700\"/>\n<polyline fill=\"none\" opacity=\"1\" \
                          stroke=\"#00755A\" stroke-width=\"20\" points=\"100,900 500,900 500,600 \
                          \"/>";

    /// A picture of 100 by 100 pixels, which are ten units wide.
    fn svg(body: &str) -> String {
        format!(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"100\" height=\"100\" \
             viewBox=\"0 0 1000 1000\" role=\"img\" aria-label=\"a\">\n\
             <title>a</title>\n{body}\n</svg>\n"
        )
    }

    /// The box of all that is not white: left, top, right, bottom, in pixels of the SVG.
    fn bounds(svg: &str) -> [f64; 4] {
        let pixels = painted(svg).expect("a picture");
        let inked = pixels.pixels().iter().enumerate().filter(|(_, pixel)| pixel.red() < 200);
        let width = pixels.width() as usize;
        let (x, y): (Vec<_>, Vec<_>) = inked.map(|(at, _)| (at % width, at / width)).unzip();
        [x.iter().min(), y.iter().min(), x.iter().max(), y.iter().max()]
            .map(|edge| *edge.expect("ink") as f64 / f64::from(ZOOM))
    }

    #[test]
    fn shapes_stand_where_the_svg_says_in_its_colours() {
        let pixels = painted(&svg(SHAPES)).expect("a picture");
        assert_eq!((pixels.width(), pixels.height()), (200, 200));
        let at = |x: u32, y: u32| {
            let pixel = pixels.pixel(x * 2, y * 2).expect("within the picture");
            [pixel.red(), pixel.green(), pixel.blue()]
        };
        assert_eq!(at(99, 19), [0x00, 0x72, 0xb2]);
        assert_eq!(at(10, 40), [127; 3]);
        assert_eq!(at(21, 40), [255; 3]);
        assert_eq!(
            [at(45, 69), at(45, 70), at(95, 70)],
            [[0xb3, 0x47, 0], [0xb3, 0x47, 0], [255; 3]]
        );
        // The corner of a line is pointed.
        assert_eq!(at(50, 90), [0, 0x75, 0x5a]);
    }

    #[test]
    fn text_is_as_wide_as_measured_and_stands_at_its_anchor() {
        let wide = label::width("HaHaH", 12.0);
        // A letter has some room of its own at its sides.
        let near = |seen: [f64; 4], expected: [f64; 4]| {
            let all =
                seen.iter().zip(expected).all(|(seen, expected)| (seen - expected).abs() < 2.0);
            assert!(all, "{seen:?} for {expected:?}");
        };
        // Capitals are 0.73 of the size high, and their middle is at 50, a quarter of it lower.
        let (top, bottom) = (53.0 - 8.75, 53.0);
        let middle = svg(TEXT);
        near(bounds(&middle), [50.0 - wide / 2.0, top, 50.0 + wide / 2.0, bottom]);
        near(bounds(&middle.replace("middle", "end")), [50.0 - wide, top, 50.0, bottom]);
        let start = middle
            .replace("middle", "start")
            .replace("\"#222222\"", "\"#222222\" transform=\"rotate(270, 500, 500)\"");
        near(bounds(&start), [top, 50.0 - wide, bottom, 50.0]);
    }

    #[test]
    fn a_page_has_the_size_of_the_picture_and_its_objects_where_it_says() {
        let file = pdf(&svg(&[SHAPES, TEXT].concat())).expect("a page");
        let text = String::from_utf8_lossy(&file);
        assert!(text.starts_with("%PDF-1.4\n") && text.ends_with("%%EOF\n"));
        assert!(
            text.contains("/MediaBox [0 0 75.00 75.00]") && text.contains("/A128 << /ca 0.502")
        );
        let end =
            |word: &[u8]| file.windows(word.len()).rposition(|part| part == word).expect("there");
        let table = end(b"\nxref\n") + 1;
        assert!(text.ends_with(&format!("startxref\n{table}\n%%EOF\n")));
        let rows = String::from_utf8(file[table..].to_vec()).expect("a table");
        for (number, row) in (1..5).zip(rows.lines().skip(3)) {
            let at: usize = row[..10].parse().expect("a place");
            assert!(file[at..].starts_with(format!("{number} 0 obj").as_bytes()), "{row}");
        }
    }

    #[test]
    fn what_no_chart_has_is_refused_with_its_line() {
        let refused = [
            ("<circle cx=\"5\" cy=\"5\" r=\"5\"/>".to_owned(), "no chart has this element"),
            (SHAPES.replace("<rect ", "<rect rx=\"5\" "), "no chart has its attribute `rx`"),
            (SHAPES.replace("\"0.5\"", "\"half\""), "`half` is not a number"),
            (SHAPES.replace("\"#000000\"", "\"black\""), "`black` is not a colour"),
            (SHAPES.replace("200,500", "200"), "its last point has no y"),
            (TEXT.replace("HaHaH", "<tspan>Ha</tspan>"), "<tspan> within it is not drawn"),
            (TEXT.replace("sans-serif", "serif"), "`serif` stands where a chart has `sans-serif`"),
            (TEXT.replace(" dy=\"0.5ex\"", ""), "dy `` is neither in `em` nor in `ex`"),
        ];
        for (body, reason) in refused {
            let error = png(&svg(&body)).expect_err(reason);
            assert!(error.starts_with("line ") && error.contains(reason), "{error}");
        }
        let huge = svg("").replace("height=\"100\"", "height=\"1e9\"");
        let error = png(&huge).expect_err("too many pixels");
        assert_eq!(error, "the SVG's root: 200 by 2000000000 pixels are more than 268435456");
    }

    #[test]
    fn no_damage_to_an_svg_makes_it_panic() {
        let whole = svg(&[SHAPES, TEXT].concat());
        let mut draw = ChaCha8Rng::from_seed([3; 32]);
        let pieces = ["", "0", "-", "9e37", "nan", "é", "\"", "<", ",", " "];
        let mut drawn = 0;
        for _ in 0..2_000 {
            let mut pick = |from: usize| draw.next_u32() as usize % from;
            let (at, length, piece) = (pick(whole.len()), pick(4), pieces[pick(pieces.len())]);
            let end = (at + length).min(whole.len());
            drawn += usize::from(painted(&[&whole[..at], piece, &whole[end..]].concat()).is_ok());
        }
        assert!((1..2_000).contains(&drawn), "{drawn}");
    }
}
