//! What `compare decision` costs, with its charts and its page: for the README's team, and for fifty different agents.
//! Linux keeps the accounts: `cargo bench -p benches --bench designs`.

use std::process::{Command, ExitCode, Stdio};
use std::{env, fs};

/// Set for the process that is `synod`, to the most processor seconds that it may take.
const CHILD: &str = "SYNOD_BENCH_DESIGNS";

/// Better agents tend to be dearer and slower, but some are bargains.
fn fifty_agents() -> String {
    let list = |of: fn(u32) -> String| Vec::from_iter((0..50).map(of)).join(",");
    format!(
        "competence={} price={} thinking={} provider={}",
        list(|it| format!("{}%", 60 + it / 2 + it * 7 % 9)),
        list(|it| (2 + it * it / 10 + it * 11 % 7).to_string()),
        list(|it| format!("{}s..{}s", 2 + it / 3, 8 + it)),
        list(|it| format!("p{}", it % 3)),
    )
}

fn main() -> ExitCode {
    if let Ok(most) = env::var(CHILD) {
        let code = scenarios::main_with(&[protocols::REGISTRY]);
        let Some([seconds, _]) = benches::process::used() else { return code };
        eprintln!("{seconds:.1} processor seconds of {most}");
        return if most.parse().is_ok_and(|most: f64| seconds < most) {
            code
        } else {
            ExitCode::FAILURE
        };
    }

    let folder = env::temp_dir().join(format!("synod-designs-{}", std::process::id()));
    let mut code = ExitCode::SUCCESS;
    for (team, most) in [("agents=5 competence=80%".to_owned(), "4"), (fifty_agents(), "30")] {
        let mut synod = Command::new(env::current_exe().expect("this program"));
        synod.env(CHILD, most).args(["compare", "decision"]).args(team.split(' '));
        if !synod.arg("-o").arg(&folder).stdout(Stdio::null()).status().is_ok_and(|it| it.success())
        {
            code = ExitCode::FAILURE;
        }
    }
    let _ = fs::remove_dir_all(&folder);
    code
}
