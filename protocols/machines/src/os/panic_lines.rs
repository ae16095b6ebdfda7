//! Recognises a panic or an uncaught exception by what the runtime of a program prints.

/// What a line says of a panic.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Sign {
    /// The exit statuses with which that runtime then ends the process.
    pub(super) statuses: &'static [u8],
    /// Whether the error stands right after this line. Otherwise it is among the last lines of the output.
    pub(super) is_first_line: bool,
}

const GO_OR_RUST: Sign = Sign { statuses: &[2, 101], is_first_line: true };
const JAVA: Sign = Sign { statuses: &[1], is_first_line: true };
const PYTHON: Sign = Sign { statuses: &[1], is_first_line: false };
const NODE_JS: Sign = Sign { statuses: &[1, 7], is_first_line: false };

/// In Python and Java, an exception ends any other thread than the main one alone. So does a panic in a handler of Go's
/// HTTP server.
const OF_THREAD: Sign = Sign { statuses: &[], is_first_line: true };

/// Whether a line is the heading of a traceback of Python.
pub(super) fn begins_traceback(line: &str) -> bool {
    let heading = line.strip_prefix("  + Exception Group ").unwrap_or(line);
    heading == "Traceback (most recent call last):"
}

/// `follows_heading` says that the line before [begins a traceback](begins_traceback).
pub(super) fn sign(line: &str, follows_heading: bool) -> Option<Sign> {
    // A traceback begins with the function that has caught the exception, or else with the script itself.
    let is_outermost =
        line.ends_with(", in <module>") || line.ends_with(", in _run_module_as_main");
    // Node.js prints its version after an uncaught error, from release 17 on.
    let is_version =
        |rest: &str| !rest.is_empty() && rest.split('.').all(|it| it.parse::<u32>().is_ok());

    if line.starts_with("panic: ")
        || line.starts_with("fatal error: ")
        || line.starts_with("thread '") && line.contains(" panicked at ")
    {
        Some(GO_OR_RUST)
    } else if line.starts_with("Exception in thread \"main\" ") {
        Some(JAVA)
    } else if line.starts_with("Exception in thread ") || line.contains("http: panic serving ") {
        Some(OF_THREAD)
    } else if follows_heading && is_outermost {
        Some(PYTHON)
    } else if line.strip_prefix("Node.js v").is_some_and(is_version) {
        Some(NODE_JS)
    } else {
        None
    }
}
