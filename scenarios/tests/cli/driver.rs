//! Drives the binary in a folder of its own, as a person would.

use std::collections::BTreeSet;
use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};

/// A folder, and the program in it. The folder goes when the test is over.
///
/// Figures and extra runs take most of the time of a small sweep, and few tests read them. So commands run without
/// them, unless the test asks for [`Desk::verbatim`]. A sweep also repeats its first seed to check determinism, which
/// doubles the work of a single seed. That is left to the whole range of the tests.
pub(crate) struct Desk {
    folder: PathBuf,
    is_verbatim: bool,
}

/// Five agents vote; every seed of it passes.
pub(crate) const VOTE: &str = r#"
name = "vote"
horizon = "5s"

[protocol]
kind = "voting"
nodes = 5

[network]
latency = "5ms..20ms"

[workload]
options = ["yes", "no"]
opinions = ["yes", "yes", "yes", "no", "no"]
"#;

/// Three servers keep a log; every seed of it passes, and stalls if all messages are lost.
pub(crate) const LOG: &str = r#"
name = "log"
horizon = "12s"

[protocol]
kind = "raft"
nodes = 3

[workload]
rate = "20/s"
until = "4s"
"#;

impl Desk {
    /// An empty folder for the test of this name.
    pub(crate) fn new(test: &str) -> Self {
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(test);
        let is_free = taken().insert(folder.clone());
        assert!(is_free, "two tests work in `{test}` at once");
        let _ = fs::remove_dir_all(&folder);
        fs::create_dir_all(&folder).expect("a folder to work in");
        Self { folder, is_verbatim: false }
    }

    /// Runs each command as it is typed. A test needs this if it reads figures, extra runs or a command that the program
    /// repeats, and also if it asserts that one of them is absent.
    pub(crate) const fn verbatim(mut self) -> Self {
        self.is_verbatim = true;
        self
    }

    /// The folder with the scenario [`VOTE`] in it, as `vote.toml`.
    pub(crate) fn with_vote(test: &str) -> Self {
        let desk = Self::new(test);
        desk.put("vote.toml", VOTE);
        desk
    }

    /// The folder with the scenario [`LOG`] in it, as `log.toml`.
    pub(crate) fn with_log(test: &str) -> Self {
        let desk = Self::new(test);
        desk.put("log.toml", LOG);
        desk
    }

    /// The folder with the scenario [`LOG`] in it, as `log.toml`, and a network that loses all.
    pub(crate) fn with_log_that_stalls(test: &str) -> Self {
        let desk = Self::new(test);
        desk.put("log.toml", format!("{LOG}\n[network]\nloss = \"100%\"\n"));
        desk
    }

    /// The folder with the contents of an archive below `tests`.
    pub(crate) fn unpacked(test: &str, archive: &str) -> Self {
        let (desk, tests) = (Self::new(test), Path::new(env!("CARGO_MANIFEST_DIR")).join("tests"));
        let file = fs::File::open(tests.join(archive)).expect(archive);
        tar::Archive::new(flate2::read::GzDecoder::new(file)).unpack(&desk.folder).expect(archive);
        desk
    }

    /// Puts a file there.
    pub(crate) fn put(&self, name: &str, text: impl AsRef<[u8]>) {
        fs::write(self.path(name), text).expect("a file in the folder");
    }

    /// The path of a file there.
    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.folder.join(name)
    }

    /// The text of a file there.
    pub(crate) fn text(&self, name: &str) -> String {
        let path = self.path(name);
        fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
    }

    /// The program, about to run there.
    pub(crate) fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_synod"));
        command.args(arguments).current_dir(&self.folder).stdin(Stdio::null());
        for variable in ["LC_ALL", "LC_CTYPE", "LANG", "CLICOLOR_FORCE", "CLICOLOR"] {
            command.env_remove(variable);
        }
        command
    }

    /// Runs the program there.
    pub(crate) fn synod(&self, arguments: &[&str]) -> Said {
        let mut command = self.command(arguments);
        if !self.is_verbatim {
            command.args(self.savings(arguments));
        }
        Said::of(command.output().expect("the program"))
    }

    /// The flags that spare a command line its figures, its extra runs and its repeated runs.
    fn savings(&self, arguments: &[&str]) -> Vec<&'static str> {
        static PROGRAM: LazyLock<clap::Command> = LazyLock::new(scenarios::definition);
        let has = |flag: &str| arguments.iter().any(|word| word.split('=').next() == Some(flag));
        let Some(first) = arguments.first().filter(|first| !first.starts_with('-')) else {
            return Vec::new();
        };
        if ["--", "--chart", "--all-extra-runs", "--help"].into_iter().any(has) || *first == "help"
        {
            return Vec::new();
        }

        // A line without a command implies one, by the rule of the program.
        let implied = if has("--junit") || has("--github") || self.path(first).is_dir() {
            "test"
        } else if has("--seed") {
            "run"
        } else {
            "sweep"
        };
        let command = PROGRAM.find_subcommand(first).or(PROGRAM.find_subcommand(implied));
        let command = command.expect("a command of the program");

        let mut flags = vec!["--no-figures", "--no-extra-runs"];
        if !sampling::is_whole_range() {
            flags.push("--verify=0%");
        }
        flags.retain(|flag| {
            let name = flag.split('=').next().expect("a name");
            let is_taken = command.get_arguments().any(|it| it.get_long() == Some(&name[2..]));
            is_taken && !has(name)
        });
        flags
    }

    /// Runs a line of words, which must end with this code and say this, however it is wrapped.
    #[track_caller]
    pub(crate) fn says(&self, line: &str, code: i32, part: &str) -> Said {
        let said = self.synod(&line.split(' ').collect::<Vec<_>>()).exits(code);
        let words: Vec<&str> =
            said.err.split_whitespace().chain(said.out.split_whitespace()).collect();
        assert!(words.join(" ").contains(part), "no `{part}` in\n{}{}", said.err, said.out);
        said
    }

    /// Runs it with the details that follow a first screen.
    pub(crate) fn verbose(&self, arguments: &[&str]) -> Said {
        let loud = arguments.iter().copied().filter(|word| !["-q", "-v"].contains(word));
        self.synod(&loud.chain(["-v"]).collect::<Vec<_>>())
    }

    /// Runs the program there with this on its standard input.
    pub(crate) fn synod_reading(&self, arguments: &[&str], input: &[u8]) -> Said {
        let mut command = self.command(arguments);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().expect("the program");
        // It may stop reading early, which is its right.
        let _ = child.stdin.take().expect("its input").write_all(input);
        Said::of(child.wait_with_output().expect("the program"))
    }
}

impl Drop for Desk {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            let _ = fs::remove_dir_all(&self.folder);
        }
        taken().remove(&self.folder);
    }
}

/// A file or folder in `tests/inputs`.
pub(crate) fn input(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/inputs").join(name)
}

/// Third-party data, which is not part of the repository. A test that calls this is ignored by default.
#[track_caller]
pub(crate) fn third_party(name: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../shared").join(name);
    assert!(path.exists(), "this test needs {}", path.display());
    path
}

/// Fails unless this program is installed. A test that calls this is ignored by default.
#[track_caller]
pub(crate) fn require(program: &str) {
    assert!(Command::new(program).arg("--version").output().is_ok(), "this test needs {program}");
}

/// The folders of the tests that are running.
fn taken() -> MutexGuard<'static, BTreeSet<PathBuf>> {
    static TAKEN: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());
    TAKEN.lock().unwrap_or_else(PoisonError::into_inner)
}

/// What the program said.
#[derive(Debug)]
pub(crate) struct Said {
    /// Its exit code.
    pub(crate) code: i32,
    /// Its results.
    pub(crate) out: String,
    /// Everything else.
    pub(crate) err: String,
}

impl Said {
    fn of(output: Output) -> Self {
        let text = |bytes| String::from_utf8(bytes).expect("it speaks UTF-8");
        let code = output.status.code().expect("it was not killed");
        Self { code, out: text(output.stdout), err: text(output.stderr) }
    }

    /// The same, if this was its exit code.
    #[track_caller]
    pub(crate) fn exits(self, code: i32) -> Self {
        assert_eq!(self.code, code, "stdout:\n{}\nstderr:\n{}", self.out, self.err);
        self
    }
}

/// Sends a signal such as `-INT`. It uses the shell's `kill`, since minimal systems have no such program.
#[cfg(unix)]
pub(crate) fn signal(child: &std::process::Child, name: &str) {
    let status = Command::new("sh").args(["-c", &format!("kill {name} {}", child.id())]).status();
    assert!(status.expect("a shell").success());
}
