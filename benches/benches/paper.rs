//! What the whole curve of a paper takes, at 10 and at 50 nodes: `cargo bench -p benches --bench paper`. Further words,
//! such as `-- tcp=false`, change the set-up.

use std::process::{Command, ExitCode};
use std::{env, fs};

/// Set for the process that is `synod`.
const CHILD: &str = "SYNOD_BENCH_PAPER";
const SCENARIO: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/papers/aws.toml");

/// Each size, with the most processor seconds and megabytes.
const SIZES: [(&str, [f64; 2]); 2] =
    [("nodes=10", [30.0, 1_000.0]), ("nodes=50", [300.0, 2_000.0])];

fn main() -> ExitCode {
    if let Some((size, most)) =
        SIZES.iter().find(|(size, _)| env::var(CHILD).is_ok_and(|it| it == *size))
    {
        let code = scenarios::main_with(&[protocols::REGISTRY]);
        let [seconds, megabytes] = benches::process::used().expect("this benchmark needs Linux");
        eprintln!(
            "{size}: {seconds:.0} processor seconds of {}, {megabytes:.0} MB of {}",
            most[0], most[1]
        );
        return if seconds <= most[0] && megabytes <= most[1] { code } else { ExitCode::FAILURE };
    }

    let folder = env::temp_dir().join(format!("synod-paper-{}", std::process::id()));
    let mut code = ExitCode::SUCCESS;
    for (size, _) in SIZES {
        let mut synod = Command::new(env::current_exe().expect("this program"));
        synod.env(CHILD, size).args(["curve", SCENARIO, size, "-j", "2", "-o"]).arg(&folder);
        synod.args(env::args().skip(1).filter(|word| !word.starts_with("--")));
        if !synod.status().is_ok_and(|status| status.success()) {
            code = ExitCode::FAILURE;
        }
        let _ = fs::remove_dir_all(&folder);
    }
    code
}
