//! The examples with which the help of each command begins. A test runs them, in this order, in one folder.

use std::fmt::Write as _;

use clap::Command;

use crate::base::registry;
use crate::output::screen::WIDTH;

/// The examples come before the usage.
const TEMPLATE: &str = "{about}{after-help}\n\n{usage-heading} {usage}\n\n{all-args}";

/// For each command, its examples: the words after the name of the program, and a comment.
#[rustfmt::skip]
const EXAMPLES: &[(&str, &[(&str, &str)])] = &[
    ("", &[
        ("raft crash=leader", "a protocol under a fault"),
        ("etcd kill=leader nodes=3", "a system, by its preset"),
        ("compare raft pbft loss=5%", "which is better?"),
        ("explain", "all words that a command takes"),
    ]),
    ("run", &[
        ("run raft crash=leader for=2s --seed 7", "one seed"),
        ("run pbft nodes=4 byzantine=1", "one Byzantine node of four"),
    ]),
    ("sweep", &[
        ("raft crash=leader for=2s", "`sweep` can be left out"),
        ("raft loss=0%,1%,5% fsync=5ms seeds=20", "commas vary a setting"),
        ("etcd regions=us-east-1,us-west-2,eu-west-1", "a preset, across regions"),
        ("raft crash=leader 'outage<2s' --save mine.toml", "a limit; keep it as a file"),
        ("sweep mine.toml --shard 0/2 -o part-0", "half of the runs"),
        ("sweep mine.toml --shard 1/2 -o part-1", "the other half"),
        ("sweep --resume results/latest", "continue after an interruption"),
    ]),
    ("review", &[
        ("review etcd", "three layouts under four failures"),
        ("review kafka 'rto<60s' rpo=0 failures=node,zone --save ci.toml", "keep the best as a test"),
    ]),
    ("curve", &[
        ("curve raft pbft nodes=4 payload=512B uplink=100Mbit", "peak throughput, and what limits it"),
        ("curve raft raft:batch=1 --chart curve.pdf", "two variants of a protocol"),
    ]),
    ("merge", &[("merge part-0 part-1 -o all", "the shards of `sweep --shard`")]),
    ("test", &[
        ("test mine.toml pause=leader", "a file, with one more fault"),
        ("test tests/ --junit junit.xml", "a folder, except files named _* or .*"),
    ]),
    ("compare", &[
        ("compare raft pbft crash=leader", "two protocols"),
        ("compare etcd consul kill=leader", "two systems"),
        ("compare decision agents=5 competence=80% --quick", "the coordinators for a team of agents"),
        ("compare raft pre_vote=true,false partition=n4 for=2s", "two values of a setting"),
        ("compare all mine.toml --fail-on 'outage=p99 +5%'", "stored results against a file"),
    ]),
    ("trace", &[
        ("trace", "the last failing run"),
        ("trace --open", "the same as a page, in a browser"),
        ("trace raft crash=leader --seed 7", "the story of one run"),
        ("trace raft crash=leader --from 3s --to 4s --node n1", "the events of one node"),
        ("trace raft crash=leader --save run.trace", "keep it for `replay`"),
    ]),
    ("replay", &[
        ("replay run.trace", "a file of `trace --save`"),
        ("replay results/latest --run 1", "a run of a sweep"),
        ("replay run.trace --bisect", "for `git bisect run`"),
    ]),
    ("shrink", &[
        ("shrink voting/two-liars-split -o small.toml", "a scenario that fails"),
        ("shrink raft nodes=3 crash=2 --seed 1", "two crashes of three nodes"),
    ]),
    ("explore", &[
        ("explore voting nodes=3", "all orders among three agents"),
        ("explore raft nodes=3 --events 2", "up to two timeouts, crashes and so on"),
    ]),
    ("fuzz", &[
        ("fuzz mine.toml", "search for about a minute"),
        ("fuzz etcd nodes=3 --max-time 10m", "or for as long as you say"),
    ]),
    ("frontier", &[
        ("frontier pbft", "nodes against Byzantine nodes"),
        ("frontier raft --over nodes=3,5 --over crashes=0..2:1", "nodes against crashes"),
    ]),
    ("check", &[
        ("check register.edn", "a history in Jepsen's format"),
        ("check queue.edn --model queue", "of another object"),
    ]),
    ("fmt", &[("fmt mine.toml", "rewrite a file"), ("fmt tests/ --check", "only report")]),
    ("list", &[
        ("list protocols", "one topic"),
        ("list faults -v", "with examples"),
        ("list agents", "from a need of a team to its coordinator"),
    ]),
    ("explain", &[
        ("explain", "all words that a command takes"),
        ("explain raft", "a protocol and its keys"),
        ("explain byzantine", "a fault, setting, metric or term"),
        ("explain raft crash=leader loss=5%", "every setting, with its source"),
    ]),
    ("report", &[("report results/latest", "the last sweep")]),
    ("schema", &[("schema > synod.schema.json", "then, in a file: #:schema ./synod.schema.json")]),
    ("completions", &[("completions bash > synod.bash", "then source that file")]),
    ("man", &[("man sweep | man -l -", "read one page"), ("man -o man1", "write all pages")]),
    ("maelstrom", &[(
        "maelstrom test -w broadcast --bin ./node --node-count 5 --time-limit 20 --rate 10",
        "the flags are Maelstrom's",
    )]),
    ("job", &[("job --most-calls 8 -- python3 agents.py", "it may send eight requests")]),
    ("init", &[("init demo", "then run `test cluster.toml` in that folder")]),
    ("go", &[("go build -o node .", "in place of `go build`")]),
];

/// Puts the examples at the top of the help of the program and of each command.
pub(super) fn add_to(program: Command) -> Command {
    with_examples(program, "").mut_subcommands(|command| {
        let name = command.get_name().to_owned();
        with_examples(command, &name)
    })
}

fn with_examples(command: Command, name: &str) -> Command {
    let Some((_, examples)) = EXAMPLES.iter().find(|(known, _)| *known == name) else {
        return command;
    };
    // The help wraps at the terminal's width, and a comment that is broken would read as a command.
    let program = registry::program();
    let width = examples.iter().map(|(words, _)| words.len()).max().unwrap_or(0);
    let longest = examples.iter().map(|(_, comment)| comment.len()).max().unwrap_or(0);
    let are_beside = "     # ".len() + program.len() + width + longest < WIDTH;

    let mut text = "Examples:".to_owned();
    for (words, comment) in *examples {
        let _ = if are_beside {
            write!(text, "\n  {program} {words:width$}  # {comment}")
        } else {
            write!(text, "\n  # {comment}\n  {program} {words}")
        };
    }
    command.after_help(text).help_template(TEMPLATE)
}
