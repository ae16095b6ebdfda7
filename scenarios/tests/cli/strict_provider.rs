//! Jobs that only a provider as strict as the real ones tells apart.

use crate::driver::Desk;

const TOOL: &str = "[[tool]]\nurl = 'http://pay/refunds'\n";
const TEAM: &str =
    "[[agent]]\nname = 'small'\nprovider = 'a'\n[[agent]]\nname = 'spare'\nprovider = 'b'\n";

/// Its `job.toml` runs `nodes/pitfalls.py` with these arguments.
fn desk_of(arguments: &str, more: &str) -> Desk {
    let desk = Desk::new(&format!("strict-{}", arguments.replace(' ', "-")));
    desk.put("pitfalls.py", include_str!("../nodes/pitfalls.py"));
    let command = format!("/usr/bin/python3 -S pitfalls.py {arguments}");
    desk.put("job.toml", format!("[job]\ncommand = '{command}'\nresult = '^done'\n{more}"));
    desk
}

#[test]
#[ignore = "needs /usr/bin/python3"]
fn the_default_search_fails_each_pitfall_and_passes_its_correction() {
    for (job, more, words) in [
        ("fallback", TEAM, "It never asked \"spare\""),
        ("skips", TOOL, "0 of 1 effects at http://pay/refunds that it has without incidents"),
        ("marks", TOOL, "that it has without incidents"),
        ("hurries", "", "before `Retry-After` had passed"),
        ("resumes", TOOL, "is not followed by its result"),
        ("streams", "", "broke off there"),
        ("endless", &format!("most_calls = 30\n{TOOL}"), "shrunk to: loop"),
    ] {
        desk_of(job, more).says("test job.toml", 10, words);
        desk_of(&format!("{job} right"), more).says("test job.toml --seeds 0..40", 0, "PASS");
    }
}

#[test]
#[ignore = "needs /usr/bin/python3"]
fn each_kind_shows_its_own_pitfall() {
    for (job, kind, words) in [
        ("first-block", "preamble", "although each reply was one that a real provider may give"),
        ("first-block", "thinking", "after thinking with a call"),
        ("first-block", "parallel-calls", "is not followed by its result"),
        ("resends", "late-error", "repeats the effect of request 1"),
    ] {
        let test = format!("test job.toml search.faults=[\"{kind}\"] --seeds 0..4");
        desk_of(job, TOOL).says(&test, 10, words);
        desk_of(&format!("{job} right"), TOOL).says(&test, 0, "PASS");
    }

    let test = "test job.toml search.faults=[\"early-end\"]";
    desk_of("streams", "").says(test, 10, "ends its stream for request 1 in the middle");
    desk_of("keeps-connection", "").says("test job.toml", 10, "has been idle for 60s");
    desk_of("keeps-connection right", "").says(
        "test job.toml search.faults=[\"closed\"]",
        10,
        "shrunk to: closed",
    );
}

#[test]
#[ignore = "needs /usr/bin/python3"]
fn an_outage_excuses_a_job_only_at_a_provider_that_it_needs() {
    let (desk, sweep) = (
        desk_of("hurries outage", TEAM),
        "job.toml providers.provider_down=a seeds=2 --no-figures",
    );
    desk.says(sweep, 10, "job.needs");
    desk.says(&format!("{sweep} job.needs=[\"a\"]"), 0, "100 % of the jobs failed");
    desk.says("test job.toml job.needs=[\"c\"]", 3, "no [[agent]] has the provider");
}

#[test]
#[ignore = "needs /usr/bin/python3"]
fn idempotent_requests_repeat_no_effect() {
    let test = "test job.toml --seeds 0..24";
    desk_of("puts", TOOL).says(test, 0, "PASS");
    desk_of("names-key X-Idempotency-Key", TOOL).says(test, 0, "PASS");
    desk_of("names-key Request-Id", TOOL).says(test, 10, "repeats the effect");
    desk_of("names-key Request-Id", &format!("{TOOL}key_name = 'request-id'"))
        .says(test, 0, "PASS");
}

#[test]
#[ignore = "needs /usr/bin/python3"]
fn a_model_has_a_window_and_prices_by_token() {
    let agent = "[[agent]]\nname = 'small'\n";
    let narrow = desk_of("hurries window", &format!("{agent}context_window = 10"));
    narrow.says("test job.toml", 10, "prompt is too long");

    // The request has 98 bytes, and the answer 27.
    let priced = desk_of(
        "hurries prices",
        &format!("{agent}price = 1\ninput_price = 1e6\noutput_price = 1e8"),
    );
    let (_, runs) = crate::teams::sweep(&priced, "job.toml seeds=1");
    assert_eq!(runs[0].get("price_units"), 1.0 + 25.0 + 700.0);
}

#[test]
#[ignore = "needs /usr/bin/python3"]
fn the_snapshot_hides_no_random_choice() {
    let desk = desk_of("shuffles", &TEAM.replace("provider = 'a'", "price = 1"));
    let (_, runs) = crate::teams::sweep(&desk, "job.toml seeds=5");
    assert!([0.0, 1.0].iter().all(|price| runs.iter().any(|run| run.get("price_units") == *price)));
    desk.says("job.toml seeds=1 --no-figures", 0, "job.snapshot=false");
}

#[test]
#[ignore = "needs /usr/bin/python3"]
fn python_keeps_what_it_has_compiled_but_nothing_else() {
    let desk = desk_of("compiles", "");
    desk.put("helper.py", "");
    let program = "import os\nprint('found', os.path.exists('__pycache__'), os.path.exists('mark'))\n\
                   import helper\nopen('mark', 'w')\n";
    desk.put("pitfalls.py", program);
    desk.says("trace job.toml --seed 0", 0, "found True False");
    assert!(!desk.path("__pycache__").exists());
}
