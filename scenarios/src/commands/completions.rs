//! `synod completions`: completion scripts for shells.

use crate::arguments::CompletionsArgs;
use crate::base::error::Error;
use crate::base::registry;
use crate::base::terminal::Terminal;

/// Writes the script for a shell.
///
/// # Errors
/// When it cannot be written.
pub(crate) fn completions(args: &CompletionsArgs, terminal: &mut Terminal) -> Result<u8, Error> {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut super::definition(), registry::program(), &mut script);
    let script = String::from_utf8_lossy(&script);
    script.lines().try_for_each(|line| terminal.exact(line))?;
    Ok(0)
}
