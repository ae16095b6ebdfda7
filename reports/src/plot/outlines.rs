//! SVG writer for charts whose letters are outlines, which look alike without the font.

use super::pixels::Surface;
use std::fmt::Write as _;
use tiny_skia::{Color, Path, PathSegment, Point, Transform};

/// The elements of the picture.
#[derive(Default)]
pub(super) struct Outlines(pub(super) String);

impl Outlines {
    fn path(&mut self, path: &Path, place: Transform, attribute: &str, color: Color) {
        let Some(path) = path.clone().transform(place) else { return };
        let at = |point: Point| format!("{:.2} {:.2}", point.x, point.y);
        let steps = path.segments().map(|segment| match segment {
            PathSegment::MoveTo(to) => format!("M{}", at(to)),
            PathSegment::LineTo(to) => format!("L{}", at(to)),
            PathSegment::QuadTo(by, to) => format!("Q{} {}", at(by), at(to)),
            PathSegment::CubicTo(one, two, to) => format!("C{} {} {}", at(one), at(two), at(to)),
            PathSegment::Close => "Z".to_owned(),
        });
        let (steps, rgb, opacity) = (steps.collect::<String>(), color.to_color_u8(), color.alpha());
        let hex = format!("#{:02X}{:02X}{:02X}", rgb.red(), rgb.green(), rgb.blue());
        _ = writeln!(
            self.0,
            "<path {attribute}=\"{hex}\" opacity=\"{opacity:.2}\" d=\"{steps}\"/>"
        );
    }
}

impl Surface for Outlines {
    fn fill(&mut self, outline: &Path, color: Color, place: Transform) {
        self.path(outline, place, "fill", color);
    }

    fn stroke(&mut self, line: &Path, width: f32, color: Color, place: Transform) {
        let stroke = format!("fill=\"none\" stroke-width=\"{:.2}\" stroke", width * place.sx);
        self.path(line, place, &stroke, color);
    }
}
