//! What all programs of this process share: a folder with the shims, and a process group that ends with Synod.

use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::DirBuilderExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::LazyLock;

const FILES: [(&str, &str); 6] = [
    ("sitecustomize.py", include_str!("../python/sitecustomize.py")),
    ("synod_node.py", include_str!("../python/synod_node.py")),
    ("shim.cjs", include_str!("../js/shim.cjs")),
    ("synod-node.js", include_str!("../js/synod-node.js")),
    ("synod-go", include_str!("../go/synod-go")),
    ("synod.go.txt", include_str!("../go/synod.go.txt")),
];

/// Its input closes when Synod ends, also by SIGKILL. It then ends its group, and itself with it.
const WATCHDOG: &str = "trap '' HUP TERM; read _; kill -s TERM 0; rm -rf \"$0\"; kill -s KILL 0";

pub(crate) struct Home {
    pub(crate) folder: PathBuf,
    /// The leader of the group that all programs join.
    pub(crate) watchdog: Child,
}

pub(crate) fn home() -> Result<&'static Home, String> {
    static HOME: LazyLock<io::Result<Home>> = LazyLock::new(make);
    HOME.as_ref()
        .map_err(|error| format!("has no folder in {}: {error}", std::env::temp_dir().display()))
}

/// The command that builds a Go program for virtual time. It takes the arguments of `go build`.
///
/// # Errors
/// When its script cannot be written.
pub fn go_builder() -> Result<Command, String> {
    let mut command = Command::new("python3");
    // Isolated, so that the shim beside the script is not loaded.
    command.arg("-I").arg(home()?.folder.join("synod-go"));
    Ok(command)
}

fn make() -> io::Result<Home> {
    let mut copy = 0;
    let folder = loop {
        let folder = std::env::temp_dir().join(format!("synod-{}-{copy}", std::process::id()));
        match DirBuilder::new().mode(0o700).create(&folder) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => copy += 1,
            made => break made.and_then(|()| fs::canonicalize(folder))?,
        }
    };
    let mut command = Command::new("/bin/sh");
    command.args(["-c", WATCHDOG]).arg(&folder).process_group(0);
    let watchdog =
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn()?;
    FILES.iter().try_for_each(|(name, text)| fs::write(folder.join(name), text))?;
    Ok(Home { folder, watchdog })
}
