//! `synod init`: writes a small working test of real programs.

use std::fs;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use crate::base::diagnostic::quoted;
use crate::base::error::Error;
use crate::base::overwrite::{self, Output};
use crate::base::registry::program;
use crate::base::terminal::{Terminal, Volume};
use crate::base::text_file;

const SCENARIO: &str = "cluster.toml";

const FILES: [(&str, &str); 3] = [
    (SCENARIO, include_str!("init/cluster.toml")),
    ("server.py", include_str!("init/server.py")),
    ("client.py", include_str!("init/client.py")),
];

#[derive(clap::Args)]
pub(crate) struct InitArgs {
    /// Where to write them; default: here.
    #[arg(value_name = "DIR")]
    folder: Option<PathBuf>,
}

/// Writes all of the files, or none.
pub(super) fn init(args: &InitArgs) -> Result<u8, Error> {
    let folder = args.folder.as_deref().unwrap_or(Path::new(""));
    let has_content = |name: &str| overwrite::check(&folder.join(name), Output::Saved).is_err();
    if let Some((name, _)) = FILES.iter().find(|(name, _)| has_content(name)) {
        let message =
            format!("{} exists already; nothing was written", folder.join(name).display());
        return Err(Error::usage(message, "synod init NEW-FOLDER"));
    }
    fs::create_dir_all(Path::new(".").join(folder)).map_err(Error::io("create", folder))?;

    for (written, (name, text)) in FILES.into_iter().enumerate() {
        let text = match interpreter().filter(|_| name == SCENARIO) {
            Some(path) => text.replace("\"python3 ", &format!("\"{} ", path.display())),
            None => text.to_owned(),
        };
        if let Err(error) = text_file::write(&folder.join(name), Output::Saved, text) {
            // A part of the files would refuse the repeated command.
            FILES[..written].iter().for_each(|(name, _)| _ = fs::remove_file(folder.join(name)));
            return Err(error);
        }
    }

    let mut terminal = Terminal::new(Volume::Normal);
    for (name, _) in FILES {
        terminal.exact(&format!("wrote    {}", folder.join(name).display()))?;
    }
    let scenario = quoted(&folder.join(SCENARIO).to_string_lossy());
    terminal.exact(&format!("next     {} test {scenario}", program())).map(|()| 0)
}

/// The path of Python, if the name `python3` leads to a wrapper such as that of pyenv, which needs child processes.
fn interpreter() -> Option<PathBuf> {
    let is_script = |path: &PathBuf| {
        let mut start = [0; 2];
        fs::File::open(path).and_then(|mut file| file.read_exact(&mut start)).is_ok()
            && start == *b"#!"
    };
    let is_plain = |path: &PathBuf| path.to_str().is_some_and(|text| quoted(text) == text);

    let folders = std::env::var_os("PATH")?;
    let mut found = std::env::split_paths(&folders)
        .map(|folder| folder.join("python3"))
        .filter(|it| it.is_file());
    found.next().filter(is_script)?;
    found.find(|path| !is_script(path) && is_plain(path))
}
