//! Size of a chart: its width, its height, its text, and what it leaves out.

/// The width of a chart for a page on a screen, in pixels.
pub(crate) const WIDTH: f64 = 960.0;
/// The size of labels and tick marks' numbers there.
pub(crate) const SMALL: f64 = 12.0;

/// The size of a chart, in pixels of 1/96 inch.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Size {
    /// The width of the whole chart.
    pub width: f64,
    /// The size of its smaller text.
    pub text: f64,
}

impl Size {
    /// For a page on a screen.
    pub const SCREEN: Self = Self { width: WIDTH, text: SMALL };

    /// How many times as large it is as a chart for the screen, by its text.
    pub(crate) fn zoom(self) -> f64 {
        self.text / SMALL
    }

    /// The width that it has room for, in pixels of a chart for the screen.
    pub(crate) fn canvas(self) -> f64 {
        self.width / self.zoom()
    }
}

impl Default for Size {
    fn default() -> Self {
        Self::SCREEN
    }
}

/// How a chart is fitted into the place where it is used.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Fit {
    /// Its height in pixels; `None` for as much as it takes.
    pub height: Option<f64>,
    /// Whether the title is drawn.
    pub title: bool,
    /// Whether the note on N and method is drawn.
    pub note: bool,
}

impl Default for Fit {
    fn default() -> Self {
        Self { height: None, title: true, note: true }
    }
}

/// The place where a chart is used.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Frame {
    /// Its width and its text.
    pub size: Size,
    /// Its height and its parts.
    pub fit: Fit,
}

impl Frame {
    /// A slide, and a column and the page of a two-column paper, whose caption has title and note.
    pub const PRESETS: [(&str, Self); 3] = [
        ("slide", Self::SLIDE),
        ("column", Self::print(85.0, 70.0)),
        ("page", Self::print(170.0, 85.0)),
    ];

    const SLIDE: Self = Self {
        size: Size { width: 1280.0, text: 18.0 },
        fit: Fit { height: Some(720.0), title: true, note: false },
    };

    /// So many millimetres, with text of 8 pt.
    const fn print(width: f64, height: f64) -> Self {
        Self {
            size: Size { width: width * 96.0 / 25.4, text: 8.0 * 96.0 / 72.0 },
            fit: Fit { height: Some(height * 96.0 / 25.4), title: false, note: false },
        }
    }
}
