//! This binary as a program of its own, natively or traced in a node. It does a task in place of its tests.

use std::path::Path;
use std::process::Command;
use std::sync::{Arc, Mutex};
use std::{env, process};

use synod_test::{Line, Program, Test};

const PROBE: &str = "CONFORMANCE_PROBE";
const SEQUENCES: &str = "CONFORMANCE_SEQUENCES";
const FOLDER: &str = "CONFORMANCE_FOLDER";

/// It follows the answers.
const END: &str = "the end";

/// Before `main`, the process has one thread, so each signal goes to the thread that has raised it.
#[used]
#[unsafe(link_section = ".init_array")]
static BEFORE_MAIN: extern "C" fn() = do_task;

extern "C" fn do_task() {
    let Some(folder) = env::var_os(FOLDER) else { return };
    let folder = Path::new(&folder);
    // SAFETY: Rust does the same before `main`.
    unsafe { libc::signal(libc::SIGPIPE, libc::SIG_IGN) };
    if let Ok(name) = env::var(PROBE) {
        let (_, probe) = crate::probes().find(|(own, _)| *own == name).expect("it is a probe");
        println!("{}", crate::answer_of(probe, folder));
    } else {
        for line in crate::drawn::perform_all(&env::var(SEQUENCES).unwrap(), folder) {
            println!("{line}");
        }
    }
    println!("{END}");
    process::exit(0);
}

#[derive(Clone, Copy)]
pub(crate) enum Task<'a> {
    Probe(&'a str),
    Sequences(&'a str),
}

impl<'a> Task<'a> {
    const fn variable(self) -> (&'static str, &'a str) {
        match self {
            Self::Probe(name) => (PROBE, name),
            Self::Sequences(list) => (SEQUENCES, list),
        }
    }

    /// The lines that it prints on Linux.
    pub(crate) fn natively(self, folder: &Path) -> Vec<String> {
        let (name, value) = self.variable();
        let output = Command::new(env::current_exe().unwrap())
            .env(name, value)
            .env(FOLDER, folder)
            .output()
            .unwrap();
        assert!(
            output.status.success(),
            "{}: {}",
            output.status,
            String::from_utf8_lossy(&output.stderr)
        );
        let text = String::from_utf8(output.stdout).unwrap();
        text.lines().take_while(|line| *line != END).map(str::to_owned).collect()
    }

    /// The lines that it prints in the first run of a node, or else the message of the failure.
    pub(crate) fn traced(self, folder: &Path, kept: &Path) -> Result<Vec<String>, String> {
        let (name, value) = self.variable();
        let program =
            Program::new(env::current_exe().unwrap()).env(name, value).env(FOLDER, folder);
        let printed = Arc::new(Mutex::new(Vec::new()));
        let shared = Arc::clone(&printed);
        let has_ended = move |lines: &[Line]| {
            let has_ended = lines.last().is_some_and(|line| line.text == END);
            if has_ended {
                *shared.lock().unwrap() =
                    lines[..lines.len() - 1].iter().map(|line| line.text.clone()).collect();
            }
            has_ended
        };
        let test = Test::new().program("only", program).eventually("the task ends", has_ended);
        crate::run_once(test, kept)?;
        Ok(std::mem::take(&mut printed.lock().unwrap()))
    }
}
