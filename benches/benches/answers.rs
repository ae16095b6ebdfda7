//! What the default answer costs, with its charts and its page: for `kafka crash=leader`, and for a table of recorded
//! answers with `cargo bench -p benches --bench answers -- FILE`. Linux keeps the accounts.

use std::process::{Command, ExitCode, Stdio};
use std::{env, fs};

/// Set for the process that is `synod`.
const CHILD: &str = "SYNOD_BENCH_ANSWERS";
/// The most processor seconds and megabytes for 10,000 questions and five agents.
const OF_TABLE: [f64; 2] = [20.0, 300.0];
/// The same for the failover.
const OF_FAILOVER: [f64; 2] = [5.0, 300.0];
const FAILOVER: [&str; 2] = ["kafka", "crash=leader"];

fn main() -> ExitCode {
    if env::var_os(CHILD).is_some() {
        let code = scenarios::main_with(&[protocols::REGISTRY]);
        let Some([seconds, megabytes]) = benches::process::used() else { return code };
        let limits =
            if env::args().any(|word| word == FAILOVER[1]) { OF_FAILOVER } else { OF_TABLE };
        eprintln!(
            "{seconds:.1} processor seconds of {}, {megabytes:.0} MB of {}",
            limits[0], limits[1]
        );
        return if seconds < limits[0] && megabytes < limits[1] { code } else { ExitCode::FAILURE };
    }
    let file = env::args().skip(1).find(|word| !word.starts_with("--"));
    let words = file.as_deref().map_or(FAILOVER.to_vec(), |file| vec![file]);
    let folder = env::temp_dir().join(format!("synod-answers-{}", std::process::id()));
    let mut synod = Command::new(env::current_exe().expect("this program"));
    let status =
        synod.env(CHILD, "1").args(words).arg("-o").arg(&folder).stdout(Stdio::null()).status();
    let _ = fs::remove_dir_all(&folder);
    if status.is_ok_and(|status| status.success()) { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
