//! The command `synod`.

use std::process::ExitCode;

fn main() -> ExitCode {
    #[cfg(feature = "machines")]
    scenarios::install_machines(machines::entry(scenarios::judge));
    scenarios::main_with(&[protocols::REGISTRY])
}
