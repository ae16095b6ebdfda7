//! Rendering of all tables and charts of a sweep's folder.
//!
//! The work is spread over the threads of the caller's rayon pool. The order of the files is fixed
//! (tables first, then the charts in the order of their list) and so are the bytes. Each file appears
//! whole or not at all, so that a report opened while a sweep is being rendered again is merely old.

use crate::error::Error;
use crate::plot::Picture;
use crate::plot::{self, Asked, CHARTS, Chart, ChartSpec, Drawing, Frame, Size};
use crate::row::{HistRow, LatencyRow, Runs, Tables};
use crate::table::write_points;
use rayon::prelude::*;
use std::fs::{self, File};
use std::io::{self, BufWriter, Write as _};
use std::path::{Path, PathBuf};

/// What [`render`] made of a folder.
#[derive(Clone, Debug, Default)]
pub struct Rendered {
    /// The pictures, in the order of a report.
    pub figures: Vec<Figure>,
    /// What was not drawn, and why: whole charts, and points beyond a chart's limit.
    pub skipped: Vec<Skipped>,
    /// The statistics that `points.csv` had to leave empty, such as
    /// `W31 p0 failover_ms p99: too few samples (71 < 299)`.
    pub warnings: Vec<String>,
}

/// One picture on disk.
#[derive(Clone, Debug)]
pub struct Figure {
    /// The name of the chart that drew it, such as `availability`; `asked` for one that was asked for.
    pub chart: &'static str,
    /// The question that it answers; empty for one that was asked for.
    pub question: &'static str,
    /// Its own name, such as `availability-p0`.
    pub name: String,
    /// The title.
    pub title: String,
    /// What is to be seen, in words, for those who cannot see it.
    pub description: String,
    /// N, interval and method, horizon, censoring.
    pub caption: String,
    /// The picture.
    pub svg: PathBuf,
    /// The same picture in pixels.
    pub png: PathBuf,
    /// The data drawn.
    pub csv: PathBuf,
}

/// A chart, or a part of it, that was not drawn.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Skipped {
    /// The chart's name.
    pub chart: &'static str,
    /// Why, or what is missing.
    pub reason: String,
}

/// Reads a sweep's folder and writes `points.csv` and `figures/` into it.
///
/// Files of an earlier rendering are replaced one by one; figures that are no longer drawn stay.
///
/// # Errors
///
/// [`Error::Read`], [`Error::Syntax`], [`Error::Header`] or [`Error::Cell`] when a table is missing
/// or breaks the contract, [`Error::Write`] when the folder cannot be written to, [`Error::Draw`]
/// when a picture cannot be made.
pub fn render(dir: &Path) -> Result<Rendered, Error> {
    render_charts(dir, &[], true)
}

/// The same with these charts, which come first, and with the usual ones or without them.
///
/// # Errors
///
/// As [`render`].
fn render_charts(dir: &Path, specs: &[ChartSpec], with_usual: bool) -> Result<Rendered, Error> {
    let asked = |spec: &ChartSpec| Asked { is_printed: !with_usual, ..spec.clone().into() };
    render_asked(dir, &specs.iter().map(asked).collect::<Vec<_>>(), with_usual)
}

/// The folder within `figures` that has each picture for a page on a phone.
pub(crate) const NARROW: &str = "narrow";

/// The place of a chart on a phone.
pub(crate) fn phone() -> Frame {
    Frame { size: Size { width: 388.0, ..Size::SCREEN }, ..Frame::default() }
}

/// A chart that is to be drawn.
#[derive(Clone, Copy)]
enum Wanted<'a> {
    Asked(&'a Asked),
    Usual(&'static Chart),
}

impl<'a> Wanted<'a> {
    fn all(asked: &'a [Asked], with_usual: bool) -> impl Iterator<Item = Self> {
        // One chart of latency over loss is enough.
        let is_twice = asked.iter().filter(|it| !it.is_printed).any(|Asked { spec, .. }| {
            spec.x == "network_loss_pct"
                && spec.y.iter().any(|(metric, _)| metric.starts_with("decide_"))
        });
        let usual = CHARTS
            .iter()
            .filter(move |chart| with_usual && !(is_twice && chart.name == "latency-vs-loss"));
        asked.iter().map(Self::Asked).chain(usual.map(Self::Usual))
    }

    /// The name of its kind, and its question.
    const fn kind(self) -> (&'static str, &'static str) {
        match self {
            Self::Asked(_) => ("asked", ""),
            Self::Usual(chart) => (chart.name, chart.question),
        }
    }

    const fn asked(self) -> Option<&'a Asked> {
        match self {
            Self::Asked(asked) => Some(asked),
            Self::Usual(_) => None,
        }
    }

    /// Draws the usual ones in the frame of the tables, and the others in this one or else each in its own.
    fn draw(all: &[Self], tables: &Tables, frame: Option<Frame>) -> Result<Vec<Drawing>, Error> {
        let draw = |wanted: &Self| match wanted {
            Self::Asked(asked) => asked.framed(frame.unwrap_or(asked.frame())).draw(tables),
            Self::Usual(chart) => (chart.draw)(tables),
        };
        // A chart of a kind that was asked for copies the tables, so those are drawn one after the other.
        let is_copy = |it: &Self| it.asked().is_some_and(|asked| asked.spec.kind.is_some());
        let tasks: Vec<_> = all.chunk_by(|one, next| is_copy(one) && is_copy(next)).collect();
        // Few charts take most of the time, so no two tasks are bound to one thread.
        let tasks = tasks.into_par_iter().with_max_len(1);
        let drawn: Vec<_> = tasks.flat_map_iter(|task| task.iter().map(draw)).collect();
        drawn.into_iter().collect()
    }
}

fn read(dir: &Path, asked: &[Asked]) -> Result<Tables, Error> {
    let mut tables = Tables::read_pictured(dir, |runs| {
        let chosen = asked.iter().map(|asked| asked.spec.points.as_ref());
        chosen.chain([None]).flat_map(|points| plot::pictured(runs, points)).collect()
    })?;
    tables.hist.extend(HistRow::read(&dir.join(HistRow::THROUGHPUT_FILE))?);
    for row in LatencyRow::read(&dir.join(LatencyRow::FILE))? {
        row.append_to(&mut tables.hist);
    }
    Ok(tables)
}

fn folder(path: PathBuf) -> Result<PathBuf, Error> {
    fs::create_dir_all(&path).map_err(|source| Error::Write { path: path.clone(), source })?;
    Ok(path)
}

/// The same with charts that have a height, a reference curve or outlines.
///
/// # Errors
///
/// As [`render`].
fn render_asked(dir: &Path, asked: &[Asked], with_usual: bool) -> Result<Rendered, Error> {
    Charts::read(dir, asked, with_usual)?.write()
}

/// The tables of a folder, and the charts that are to be made of them. Reading is a step of its own, so
/// that other work on the runs can go on beside the drawing.
pub struct Charts<'a> {
    dir: &'a Path,
    tables: Tables,
    wanted: Vec<Wanted<'a>>,
    /// The column `protocol` of each point, where the tables have identities in its place.
    protocols: Option<Vec<String>>,
    /// What stands below each usual chart.
    footnote: Option<&'static str>,
}

/// A picture of a chart.
struct Drawn {
    /// The place of the chart among those that are wanted.
    chart: usize,
    /// The place of the picture among those of the chart.
    place: usize,
    picture: Picture,
}

impl<'a> Charts<'a> {
    /// Reads the tables of a folder for these charts, with the usual ones or without them.
    ///
    /// # Errors
    ///
    /// As [`render`].
    pub fn read(dir: &'a Path, asked: &'a [Asked], with_usual: bool) -> Result<Self, Error> {
        Ok(Self {
            dir,
            tables: read(dir, asked)?,
            wanted: Wanted::all(asked, with_usual).collect(),
            protocols: None,
            footnote: None,
        })
    }

    /// The rows of `runs.csv`.
    pub const fn runs(&self) -> &Runs {
        &self.tables.runs
    }

    /// Draws one chart in this frame, and writes nothing.
    ///
    /// # Errors
    ///
    /// [`Error::Draw`] when a picture cannot be made.
    pub fn draw(&mut self, chart: &Chart, frame: Frame) -> Result<Drawing, Error> {
        let drawing = (chart.draw)(self.tables.framed(frame))?;
        Ok(self.noted(drawing, frame))
    }

    /// The same for a chart that was asked for.
    ///
    /// # Errors
    ///
    /// As [`Self::draw`].
    pub fn draw_asked(&self, asked: &Asked, frame: Frame) -> Result<Drawing, Error> {
        asked.framed(frame).draw(&self.tables)
    }

    /// Draws the charts, and writes `points.csv` and `figures/`.
    ///
    /// # Errors
    ///
    /// As [`render`].
    pub fn write(&mut self) -> Result<Rendered, Error> {
        let Rendered { mut figures, mut skipped, mut warnings } = Rendered::default();
        let drawings = Wanted::draw(&self.wanted, self.tables.framed(Frame::default()), None)?;
        let pictures = self.named(self.all_noted(drawings, Frame::default()), &mut skipped);
        let phone = phone();
        let tables = self.tables.framed(phone);
        let narrow = || Wanted::draw(&self.wanted, tables, Some(phone));
        let formats = || {
            let each = pictures.par_iter().with_max_len(1);
            each.map(|it| formats(&it.picture, self.wanted[it.chart].asked())).collect()
        };
        let points = || {
            write_atomically(&self.dir.join("points.csv"), |file| {
                warnings = write_points(&tables.runs, self.protocols.as_deref(), file)?;
                Ok(())
            })
        };
        let ((narrow, formats), points): ((_, Vec<_>), _) =
            rayon::join(|| rayon::join(narrow, formats), points);
        let narrow = self.all_noted(narrow?, phone);
        points?;
        let home = folder(self.dir.join("figures"))?;
        let phone = folder(home.join(NARROW))?;
        for (Drawn { chart, place, picture }, formats) in pictures.iter().zip(formats) {
            if let Some(narrow) = narrow[*chart].pictures.get(*place) {
                let path = phone.join(format!("fig-{}.svg", picture.name));
                write_atomically(&path, |file| file.write_all(narrow.svg.as_bytes()))?;
            }
            figures.push(written(&home, self.wanted[*chart].kind(), picture, &formats?)?);
        }
        Ok(Rendered { figures, skipped, warnings })
    }

    /// Names settings as people write them, such as `crash=frankfurt`, in the charts and on the page. `label` takes
    /// the id of a point and the name of a column.
    #[doc(hidden)]
    pub fn with_labels(mut self, label: &dyn Fn(&str, &str) -> Option<String>) -> Self {
        self.tables.runs.set_labels(label);
        self
    }

    /// Names each configuration by its identity, such as `etcd`, in the charts and on the page, and adds that to
    /// `points.csv`. `identity` takes the id of a point.
    #[doc(hidden)]
    pub fn with_identities(mut self, identity: &dyn Fn(&str) -> Option<String>) -> Self {
        let points = &mut self.tables.runs.points;
        self.protocols.get_or_insert_with(|| points.iter().map(|it| it.protocol.clone()).collect());
        for point in points {
            if let Some(name) = identity(&point.id) {
                point.protocol = name;
            }
        }
        self
    }

    /// Puts a sentence below each usual chart. One that was asked for has its own remark.
    #[doc(hidden)]
    pub const fn with_footnote(mut self, sentence: Option<&'static str>) -> Self {
        self.footnote = sentence;
        self
    }

    fn noted(&self, mut drawing: Drawing, frame: Frame) -> Drawing {
        if let Some(sentence) = self.footnote {
            drawing.pictures.iter_mut().for_each(|it| it.add_footnote(sentence, frame.size));
        }
        drawing
    }

    fn all_noted(&self, drawings: Vec<Drawing>, frame: Frame) -> Vec<Drawing> {
        let noted = |(drawing, wanted): (Drawing, &Wanted<'_>)| match wanted {
            Wanted::Asked(_) => drawing,
            Wanted::Usual(_) => self.noted(drawing, frame),
        };
        drawings.into_iter().zip(&self.wanted).map(noted).collect()
    }

    /// The pictures of all charts, each under a name of its own.
    fn named(&self, drawings: Vec<Drawing>, skipped: &mut Vec<Skipped>) -> Vec<Drawn> {
        let mut pictures: Vec<Drawn> = Vec::new();
        for (chart, (wanted, drawing)) in self.wanted.iter().zip(drawings).enumerate() {
            let fit = wanted.asked().map(Asked::frame).unwrap_or_default().fit;
            for (place, mut picture) in drawing.pictures.into_iter().enumerate() {
                // A chart for print takes the name of its kind, and the one for the screen stays beside it.
                if pictures.iter().any(|known| known.picture.name == picture.name) {
                    picture.name.push_str("-screen");
                }
                let too_high = picture.too_high(fit);
                skipped.extend(too_high.map(|reason| Skipped { chart: "height", reason }));
                pictures.push(Drawn { chart, place, picture });
            }
            let chart = wanted.kind().0;
            skipped.extend(drawing.left_out.map(|reason| Skipped { chart, reason }));
        }
        pictures
    }
}

/// Writes the first picture of each chart onto one sheet for each preset, light and dark. Returns the
/// files, and which charts are too high for a preset.
///
/// # Errors
///
/// As [`render`].
pub fn contact_sheets(dir: &Path, asked: &[Asked]) -> Result<(Vec<PathBuf>, Vec<Skipped>), Error> {
    let (mut tables, figures) = (read(dir, asked)?, folder(dir.join("figures"))?);
    let (mut files, mut high) = (Vec::new(), Vec::new());
    let all: Vec<Wanted<'_>> = Wanted::all(asked, true).collect();
    for (preset, frame) in Frame::PRESETS {
        let mut charts = Vec::new();
        for drawing in Wanted::draw(&all, tables.framed(frame), Some(frame))? {
            let first = drawing.pictures.into_iter().next();
            let Some(picture) = first.filter(|it| !charts.contains(&it.svg)) else { continue };
            high.extend(
                picture.too_high(frame.fit).map(|reason| Skipped { chart: "height", reason }),
            );
            charts.push(picture.svg);
        }
        for theme in ["light", "dark"] {
            let figure = format!("contact-{preset}-{theme}.png");
            let path = figures.join(&figure);
            let png = plot::contact_sheet(&charts, theme == "dark")
                .map_err(|message| Error::Draw { figure, message })?;
            write_atomically(&path, |file| file.write_all(&png))?;
            files.push(path);
        }
    }
    Ok((files, high))
}

/// Writes a single picture, with its pixels and its data, into the folder `figures` of this one.
///
/// # Errors
///
/// [`Error::Write`] when the folder cannot be written to, [`Error::Draw`] when there are no pixels.
pub fn save(dir: &Path, chart: &'static str, picture: Picture) -> Result<Figure, Error> {
    written(&folder(dir.join("figures"))?, (chart, ""), &picture, &formats(&picture, None)?)
}

/// The same for a page, which also needs the picture at the width of a phone. `draw` gives it for a frame, or
/// `None` if it would be empty.
///
/// # Errors
///
/// As [`save`], and whatever `draw` fails with.
pub fn save_for_page(
    dir: &Path,
    chart: &'static str,
    draw: impl Fn(Frame) -> Result<Option<Picture>, Error>,
) -> Result<Option<Figure>, Error> {
    let (Some(wide), Some(narrow)) = (draw(Frame::default())?, draw(phone())?) else {
        return Ok(None);
    };
    let path = folder(dir.join("figures").join(NARROW))?.join(format!("fig-{}.svg", narrow.name));
    write_atomically(&path, |file| file.write_all(narrow.svg.as_bytes()))?;
    save(dir, chart, wide).map(Some)
}

/// The files of a picture, by their extension.
type Formats = Vec<(&'static str, Vec<u8>)>;

fn formats(picture: &Picture, asked: Option<&Asked>) -> Result<Formats, Error> {
    let failed = |message| Error::Draw { figure: picture.name.clone(), message };
    let mut svg = picture.svg.clone();
    let mut formats = vec![("png", plot::png(&svg).map_err(failed)?)];
    if asked.is_some_and(|asked| asked.outlines) {
        let pdf;
        (svg, pdf) = plot::outlined(&svg).map_err(failed)?;
        formats.push(("pdf", pdf));
    } else if asked.is_some_and(|asked| asked.is_printed) {
        formats.push(("pdf", plot::pdf(&svg).map_err(failed)?));
    }
    formats.extend([("svg", svg.into_bytes()), ("csv", picture.slice.clone().into_bytes())]);
    Ok(formats)
}

fn written(
    figures: &Path,
    (chart, question): (&'static str, &'static str),
    picture: &Picture,
    formats: &Formats,
) -> Result<Figure, Error> {
    let [name, title, description, caption] =
        [&picture.name, &picture.title, &picture.description, &picture.caption].map(String::clone);
    let path = |extension: &str| figures.join(format!("fig-{name}.{extension}"));
    for (extension, bytes) in formats {
        write_atomically(&path(extension), |file| file.write_all(bytes))?;
    }
    let [svg, png, csv] = ["svg", "png", "csv"].map(path);
    Ok(Figure { chart, question, name, title, description, caption, svg, png, csv })
}

/// Writes a file under a temporary name beside it and renames it, so that nobody ever reads half
/// of it.
fn write_atomically(
    path: &Path,
    write: impl FnOnce(&mut BufWriter<File>) -> io::Result<()>,
) -> Result<(), Error> {
    let mut name = path.file_name().unwrap_or_default().to_owned();
    name.push(".tmp");
    let temporary = path.with_file_name(name);
    let written = || {
        let mut file = BufWriter::with_capacity(1 << 16, File::create(&temporary)?);
        write(&mut file)?;
        file.flush()?;
        drop(file);
        fs::rename(&temporary, path)
    };
    written().map_err(|source| Error::Write { path: path.to_owned(), source })
}
