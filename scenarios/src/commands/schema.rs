//! `synod schema`: the JSON Schema of scenario files.

use crate::base::error::Error;
use crate::base::registry;
use crate::base::terminal::Terminal;
use crate::load::schema;

/// Writes the JSON Schema of scenario files.
///
/// # Errors
/// When it cannot be written.
pub(crate) fn schema(terminal: &mut Terminal) -> Result<u8, Error> {
    terminal.document(&schema::of_scenarios(
        &[
            registry::entries(),
            crate::load::program::entry(&sim_core::settings::Settings::empty()).copied().as_slice(),
            crate::load::machines::entry().copied().as_slice(),
        ]
        .concat(),
    ))?;
    Ok(0)
}
