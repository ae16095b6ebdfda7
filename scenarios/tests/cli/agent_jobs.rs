//! A user's own program of agents, against the simulated provider.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

use crate::driver::Desk;
use crate::pages::root;
use crate::teams::sweep;

const TUTORIAL: &str = include_str!("../../../docs/agent-code.md");

const TOOL: &str = "[[tool]]\nurl = \"http://pay.internal:8080/refunds\"\n";

/// A desk whose `job.toml` runs one job of `nodes/job.py`, with more lines after its command.
fn desk_of(test: &str, job: &str, more: &str) -> Desk {
    let desk = Desk::new(&format!("agent-job-{test}"));
    desk.put("job.py", include_str!("../nodes/job.py"));
    desk.put("job.toml", format!("[job]\ncommand = \"/usr/bin/python3 -S job.py {job}\"\n{more}"));
    desk
}

fn incident(kind: &str, more: &str) -> String {
    format!("[[incident]]\nkind = \"{kind}\"\nrequest = 1\n{more}\n")
}

#[test]
fn mistakes_in_the_file_of_a_job_are_refused() {
    let (lost, priced) =
        (incident("lost-reply", ""), "[[agent]]\nname = \"m\"\ncompetence = \"80%\"");
    desk_of("saved", "good", "").says("job --save job.py -- /bin/true", 2, "exists already");
    for (more, words) in [
        ("most_cost = 1", "needs an [[agent]] with a `price`"),
        ("result = \".*\"", "matches every line"),
        ("env.OPENAI_API_KEY = \"a\"", "needs no key"),
        ("[[tool]]\nurl = \"https://pay\"", "TLS is not simulated"),
        ("[[script]]\nwhen = \"a\"", "either `answer`"),
        ("[providers]\nprovider_down = \"b\"", "no [[agent]] has the provider"),
        (&lost, "only at a tool"),
        (priced, "has `wrong` texts"),
    ] {
        desk_of("mistakes", "good", more).says("test job.toml", 3, words);
    }
}

#[test]
#[ignore = "needs /usr/bin/python3"]
fn a_job_that_never_calls_the_provider_does_not_pass() {
    let desk = Desk::new("agent-job-idle");
    desk.says("job -- /bin/true", 20, "never called the provider");
    desk.says("results/true/true.toml seeds=2 --no-figures", 20, "");

    desk_of("strays", "strays", "").says("test job.toml", 10, "looked for api.example.com");
    let desk = desk_of("forgotten", "swallows", "");
    desk.says("test job.toml --seeds 0..3", 20, "looked for pay.internal");
    desk.says("test job.toml --seeds 0..3 --set job.unreachable=[\"pay.internal\"]", 0, "PASS");
    desk_of("moderates", "moderates", "").says("test job.toml", 70, "POST /v1/moderations");
    desk_of("floods", "floods", "").says("test job.toml", 70, "more than 8 MiB");
    desk_of("model", "good", "[[agent]]\nname = \"other\"").says(
        "test job.toml",
        70,
        "the model \"m\"",
    );
    desk_of("unused", "good", TOOL).says("test job.toml --seeds 0..3", 20, "never asked the tool");
    let late = "[[incident]]\nkind = \"hang\"\nrequest = 2";
    desk_of("late", "good", late).says(
        "job.toml seeds=2 --no-figures",
        20,
        "name a request that the job makes",
    );
    let second = format!("{}{late}0", incident("overload", ""));
    desk_of("second", "good", &second).says(
        "job.toml seeds=2 --no-figures",
        20,
        "incident 2 (hang)",
    );
}

#[test]
#[ignore = "needs /usr/bin/python3"]
fn an_incident_is_a_fault_in_a_table_in_a_word_and_in_the_story() {
    let words = "overload at request 1 to the provider, 2 times in a row";
    let table = desk_of("as-table", "good", &incident("overload", "times = 2"));
    table.says("job.toml seeds=1 --no-figures", 0, words);
    let fragile = desk_of("in-story", "fragile", &incident("overload", ""));
    fragile.says(
        "trace job.toml --seed 0",
        0,
        "Faults before it: overload at request 1 to the provider.",
    );

    // Stored runs and cases of 0.1.9 have their incidents among the keys of the protocol.
    let stored = desk_of("as-stored", "good", "");
    let job = "job = { command = '/usr/bin/python3 -S job.py good' }";
    let listed = "incident = [{ kind = 'overload', request = 1, times = 2 }]";
    stored.put("job.toml", format!("format = 9\n[protocol]\nkind = 'machines'\n{job}\n{listed}\n"));
    stored.says("job.toml seeds=1 --no-figures", 0, words);

    let word = desk_of("as-word", "good", "");
    word.says("job.toml incident=overload times=2 seeds=1 --no-figures", 0, words);
    word.says("job.toml incident=lost-reply", 3, "this happens only at a tool");
    word.says("job.toml incident=hang at=5s", 3, "`at` does not apply");
    word.says("raft incident=hang", 3, "an incident hits a request of a [job], and raft has none");
}

#[test]
#[ignore = "needs /usr/bin/python3"]
fn each_check_of_a_job_fails_a_bad_one() {
    let priced = "most_cost = 0.3\n[[agent]]\nname = \"m\"\nprice = 0.1";
    for (job, more, words) in [
        ("fragile", "", "shrunk to: overload at request 1 to the provider."),
        ("good", "result = \"^done\"", "no line of its output matches"),
        ("stubborn", "deadline = \"3m\"", "has not ended within 180s"),
        ("stubborn", "most_calls = 9", "call number 10"),
        ("many", priced, "calls cost 0.4"),
        ("swallows", TOOL, "that it has without incidents"),
        ("swallows", &format!("{TOOL}most_effects = 2"), "after 1 of 2 effects"),
        (
            "pretends",
            &format!("result = \"^got\"\n{}", incident("outage", "")),
            "only by exiting with an error",
        ),
        ("fragile", &incident("stall", ""), "stops in the middle of its answer"),
        (
            "hurries",
            "tolerates = 0\n[providers]\nrate_limit = \"2/min\"",
            "refusals that it has caused",
        ),
        ("pays", TOOL, "request 2 repeats the effect of request 1"),
        ("pays-with-new-key", TOOL, "shrunk to: kill at request 1 to pay.internal."),
        ("pays-with-key", &format!("{TOOL}idempotency_keys = false"), "repeats the effect"),
    ] {
        desk_of("bad", job, more).says("test job.toml", 10, words);
    }

    desk_of("stamps", "stamps", TOOL).says("test job.toml --seeds 0..12", 20, "Set `most_effects`");
    desk_of("stamps", "stamps", &format!("{TOOL}most_effects = 1")).says(
        "test job.toml",
        10,
        "number 2",
    );

    let good = desk_of("good", "pays-with-key", &format!("most_calls = 8\n{TOOL}most_effects = 1"));
    let said = good.says("test job.toml --seeds 0..40", 0, "PASS");
    assert!(said.out.split_once("in no run:").is_some_and(|it| it.1.contains("lie")), "{said:?}");
}

#[test]
#[ignore = "needs /usr/bin/python3"]
fn a_saved_case_of_a_job_replays_without_its_snapshot() {
    let desk = desk_of("snapshot", "pays", TOOL);
    desk.says("test job.toml -j 1", 10, "Found in run");
    desk.says("test job.toml --set job.snapshot=false", 10, "A kept case");
    desk.says("trace job.synod/effects_once.toml", 0, "carries out request 2: effect number 2");
}

#[test]
#[ignore = "needs /usr/bin/python3"]
fn the_provider_of_a_job_follows_its_team() {
    let team = "[[agent]]\nname = \"m\"\nthinking = \"2s\"\nprice = 0.5\n";
    let desk = desk_of("team", "many", "");
    desk.put("team.toml", team);

    // After a burst, a call is admitted each 6 s, and the job obeys `Retry-After`.
    let (_, runs) = sweep(&desk, "job.toml team=team.toml providers.rate_limit=10/min seeds=1");
    assert_eq!(["price_units", "jobs_failed_ratio"].map(|it| runs[0].get(it)), [20.0, 0.0]);
    assert!((182e3..184e3).contains(&runs[0].get("job_ms")), "{}", runs[0].get("job_ms"));
    assert_eq!(runs[0].get("model_calls_count"), 40.0 + runs[0].get("failed_calls_count"));

    let script = "competence = \"70%\"\n[[script]]\nanswer = \"yes\"\nwrong = [\"no\"]";
    let desk = desk_of("competence", "good", &format!("result = \"yes\"\n{team}{script}"));
    desk.says("job.toml seeds=40 --no-figures", 0, "of the jobs failed");

    let desk = desk_of("versions", "{{job}}", &format!("{team}[vars]\njob = \"good\""));
    desk.says("compare job.toml vars.job=good,hurries seeds=8 --no-figures", 0, "Cost: 0.5 with");

    let desk = desk_of("outage", "good", &incident("outage", ""));
    desk.says("job.toml seeds=2 --no-figures", 0, "100 % of the jobs failed");
}

#[test]
#[ignore = "needs /usr/bin/python3"]
fn recorded_answers_reach_a_job_as_they_were_written() {
    let desk = desk_of("recorded", "asks q10 q1", "result = \"'007', 'Yes, b'\"");
    for table in [
        "question,truth,m,other\nq1,x,\"Yes, b\",y\nq10,x,007,y",
        "question,agent,answer\nq1,m,\"Yes, b\"\nq10,m,007",
    ] {
        desk.put("answers.csv", table);
        desk.says("job.toml --set script=answers.csv seeds=1 --no-figures", 0, "PASS");
    }
}

fn has_text(path: &Path, text: &str) -> bool {
    match fs::read_dir(path) {
        Ok(entries) => entries.flatten().any(|entry| has_text(&entry.path(), text)),
        Err(_) => String::from_utf8_lossy(&fs::read(path).unwrap_or_default()).contains(text),
    }
}

#[test]
#[ignore = "needs /usr/bin/python3"]
fn no_key_reaches_a_job_or_its_results() {
    let desk = desk_of("keys", "shows-key", "result = \"^got simulated\"");
    desk.says("test job.toml", 10, "overload");
    let events = desk.says("trace job.synod/result.toml --export ndjson", 0, "TCP segment of");
    assert!(!events.out.contains("secret") && !has_text(&desk.path(""), "secret"));
    desk.says("job --env OPENAI_API_KEY=real -- /bin/true", 3, "needs no key");
}

/// A desk with the examples, and with the SDKs that `.ci/full` installs.
fn desk_with_sdks(test: &str) -> Desk {
    let (desk, sdks) = (Desk::new(&format!("agent-job-{test}")), root().join("target/sdks"));
    for file in fs::read_dir(root().join("scenarios/examples/jobs")).unwrap().flatten() {
        desk.put(&file.file_name().to_string_lossy(), fs::read(file.path()).unwrap());
    }
    for name in ["venv", "node_modules"] {
        symlink(sdks.join(name).canonicalize().expect("`.ci/full` installs it"), desk.path(name))
            .unwrap();
    }
    desk
}

#[test]
#[ignore = "long: the SDKs of the providers"]
fn the_sdks_accept_every_reply_of_the_provider() {
    let desk = desk_with_sdks("sdks");
    desk.put("sdks.py", include_str!("../nodes/sdks.py"));
    let script = "[[script]]\nwhen = \"hello\"\nanswer = \"Grüße from a simulated model\"\n\
                  [[script]]\ncall = \"refund\"\narguments.order = 7\n";
    let incidents = incident("rate-limit", "") + &incident("overload", "");
    desk.put(
        "sdks.toml",
        format!("[job]\ncommand = \"venv/bin/python sdks.py\"\n{script}{incidents}"),
    );
    desk.says("test sdks.toml --seeds 0..2 search.faults=[]", 0, "PASS");

    desk.put("shapes.py", include_str!("../nodes/shapes.py"));
    for kind in ["preamble", "parallel-calls", "thinking", "refusal", "stream-error"] {
        let incident = incident(kind, "");
        let job =
            format!("[job]\ncommand = 'venv/bin/python shapes.py {kind} {{{{api}}}}'\n{incident}");
        desk.put("shapes.toml", format!("vars.api = 'chat'\n{job}"));
        for api in
            ["chat", "responses", "messages"].into_iter().skip(usize::from(kind == "thinking"))
        {
            desk.says(&format!("trace shapes.toml vars.api={api} --seed 0"), 0, "has the shape");
        }
    }
}

#[test]
#[ignore = "long: ten searches of real programs"]
fn five_kinds_of_bug_in_jobs_are_found_and_their_fixes_pass() {
    let desk = desk_with_sdks("five");
    for (name, property, incident) in [
        ("retries", "budget", "outage"),
        ("stages", "result", "hang"),
        ("refund", "effects_once", "at request 1 to payments"),
        ("resume", "effects_once", "kill"),
        ("council", "result", "overload"),
    ] {
        let said =
            desk.says(&format!("test {name}.toml"), 10, &format!("`{property}` is violated"));
        let shrunk = said.out.lines().find(|line| line.contains("shrunk to:")).expect("a case");
        assert!(shrunk.contains(incident) && shrunk.matches(';').count() < 3, "{shrunk}");
        desk.says(&format!("test {name}.toml --set vars.version=fixed"), 0, "kept cases: 1");
    }
}

#[test]
#[ignore = "long: two searches of a real program"]
fn the_tutorial_of_jobs_finds_and_fixes_nested_retries() {
    let block = |start: &str| {
        TUTORIAL.split_once(start).expect(start).1.split_once("```").expect("its end").0
    };
    let (desk, program) = (desk_with_sdks("tutorial"), block("```python\n"));
    let line = block("```sh\nsynod ").trim();
    desk.put("summary.py", program);

    let said = desk.says(line, 10, "FAIL");
    for told in block("```text\n").lines().flat_map(|it| it.split('…')).map(str::trim) {
        assert!(said.out.contains(told), "{told}: {}", said.out);
    }
    desk.put("summary.py", block("```python title=\"summary.py\"\n"));
    desk.says("test summary.toml", 0, "PASS");
}
