//! Faults that wait for printed lines or hit the leader, and the commands of an operator.

use crate::driver::Desk;

/// The first machine leads at first. The second takes over after five seconds.
const ELECTION: &str = "if [ $1 = 0 ]; then [ -e led ] || echo 'I lead term 7'; : >led; else sleep 5; echo 'I lead term 8'; fi\n\
                        exec sleep 9999\n";

fn desk_of(test: &str, text: &str, script: &str) -> Desk {
    let desk = Desk::new(test);
    let machines = "[[machine]]\nname = 'db'\ncount = 2\ncommand = '/bin/sh run.sh {{index}}'\n";
    desk.put("cluster.toml", text.replace("MACHINES", machines));
    desk.put("run.sh", script);
    desk
}

/// That of the only run of the last sweep.
fn metric(desk: &Desk, name: &str) -> String {
    let text = desk.text("results/latest/runs.csv");
    let mut table = csv::Reader::from_reader(text.as_bytes());
    let place = table.headers().unwrap().iter().position(|it| it == name).expect(name);
    table.records().next().unwrap().unwrap()[place].to_owned()
}

#[test]
fn a_pattern_names_the_leader_for_faults_and_metrics() {
    let text = "MACHINES[client]\nworkload = 'own'\ncommands.run = '/bin/true'\n";
    let desk = desk_of("lines-leader", text, ELECTION);
    desk.says("cluster.toml crash=leader", 3, "give the line that a new leader prints");

    let sweep = "at=3s for=4s rate=2/s seeds=1 --no-figures";
    for (pattern, kind) in [(r"lead.term.(\d+)", "crash"), ("I.lead", "kill")] {
        desk.says(&format!("cluster.toml leader={pattern} {kind}=leader {sweep}"), 0, "PASS");
        let failover: f64 = metric(&desk, "failover_ms").parse().unwrap();
        assert!((1_990.0..2_050.0).contains(&failover), "{kind}: {failover}");
        assert!(metric(&desk, "leaders_count").parse::<u32>().unwrap() >= 2);
        assert_eq!(metric(&desk, "elections_count"), "", "no line shows a candidacy");
    }
    desk.says(&format!("cluster.toml kill=db0 {sweep}"), 0, "PASS");
    assert_eq!(metric(&desk, "leaders_count"), "", "nothing shows who leads");
    desk.says("trace cluster.toml leader=I.lead crash=leader at=6s for=1s", 0, "crash {db1}");
    desk.says(
        &format!("cluster.toml leader=elected crash=leader {sweep}"),
        20,
        r#"no run satisfied leader "elected""#,
    );
}

#[test]
fn a_pattern_that_followers_match_too_is_no_pass() {
    let desk = desk_of("lines-rivals", "MACHINES", "echo db0 leads term 3\nexec sleep 9999\n");
    for pattern in [r"leads.term.(\d+)", "leads"] {
        let sweep =
            format!("cluster.toml leader={pattern} crash=leader for=1s seeds=1 --no-figures");
        desk.says(&sweep, 20, "no run satisfied leader");
    }
    desk.says("test cluster.toml leader=leads search.runs=4", 20, "both printed a line");
}

#[test]
fn the_search_ends_a_process_only_in_the_ways_that_the_test_names() {
    let script = "trap 'echo was stopped; exit' TERM\nsleep 9999 &\nwait\n";
    let desk = desk_of(
        "lines-named",
        "never = ['was stopped']\nMACHINES",
        &format!("echo boots\n{script}"),
    );
    let said = desk.says("test cluster.toml search.faults=['crash'] search.runs=40", 0, "PASS");
    assert!(said.out.contains("; in no run: kill,"), "{}", said.out);
}

#[test]
fn a_fault_comes_between_a_line_and_the_next_call() {
    let fault = "[[fault]]\nkind = 'crash'\nhow = 'kill'\non = 'line'\nmatches = 'begins on 1'\ntarget = 'source'\nrestart_after = '1s'\n";
    let script = "[ -e begun ] && [ ! -e done ] && echo torn on $1\nsleep 2\n: >begun\necho begins on $1\n: >done\nexec sleep 9999\n";
    let desk = desk_of("lines-fault", &format!("never = ['torn']\nMACHINES{fault}"), script);
    desk.says("cluster.toml seeds=1 --no-figures", 10, "torn on 1");

    desk.put("run.sh", script.replace("begins", "starts"));
    desk.says("cluster.toml seeds=2 --no-figures", 20, "had an effect");
}

#[test]
fn a_pass_names_the_steps_that_few_runs_have_had() {
    // Only a fault in the first boot leaves one file without the other.
    let script = "echo boot $$\nif [ -e begun ] && [ ! -e done ]; then echo repairs 17 with $TOKEN; : >log.$$; fi\n\
                  : >begun; sync; : >done; sync\nexec sleep 9999\n";
    let desk = desk_of("lines-rare", "MACHINESenv.TOKEN = 'swordfish-7'\n", script);
    let test = "test cluster.toml search.runs=30 search.faults=['kill']";
    let output = desk.says(test, 0, "rare steps: 2 of 5").out;
    assert!(output.contains("  prints repairs # with ***\n"), "{output}");
    assert!(output.contains("  creates log.#\n") && !output.contains("prints boot"), "{output}");
}

#[test]
fn a_wait_for_a_line_needs_a_pattern_and_programs() {
    let fault = "[[fault]]\nkind = 'pause'\ntarget = 'source'\nfor = '1s'\non = 'line'\n";
    for (text, words) in [
        (format!("MACHINES{fault}"), "needs `matches`"),
        (format!("MACHINES{fault}matches = '('\n"), "no regular expression"),
        (format!("protocol = 'raft'\n{fault}matches = 'x'\n"), "print lines"),
    ] {
        desk_of("lines-wrong", &text, "").says("cluster.toml", 3, words);
    }
}

const OPERATOR: &str = "never = ['half a backup']\nMACHINES[operator]\n\
                        commands.look = '/bin/echo panic: only the words of a command'\n\
                        commands.backup = ['/bin/sh', '-c', ': >{{host}}.part; mv {{host}}.part whole']\n";

const RECOVERY: &str = "echo boots\n[ -e db$1.part ] && echo half a backup\nexec sleep 9999\n";

#[test]
fn the_search_runs_each_command_and_aims_faults_into_it() {
    let desk = desk_of("operator-search", OPERATOR, RECOVERY);
    let said =
        desk.says("test cluster.toml search.faults=[\"operate\"] search.runs=5", 0, "operate");
    assert!(said.out.contains(r#"operator "backup", operator "look""#), "{}", said.out);

    desk.says("test cluster.toml search.faults=[\"operate\",\"kill\"]", 10, "half a backup");
    let case = desk.text("cluster.synod/never.toml");
    assert_eq!(case.matches("kind = \"operate\"").count(), 1, "{case}");
    assert!(case.contains("command = \"backup\""), "{case}");
}

#[test]
fn a_command_that_never_succeeds_or_does_not_exist_is_no_pass() {
    let text = OPERATOR.replace("/bin/echo panic:", "/bin/ls");
    let desk = desk_of("operator-wrong", &text, RECOVERY);
    let test = "test cluster.toml search.faults=[\"operate\"] search.runs=5";
    desk.says(
        test,
        20,
        "`look` never succeeded; at first it exited with status 2: /bin/ls: cannot access",
    );
    desk.says("cluster.toml operate=db0 command=look seeds=1 --no-figures", 20, "look");
    desk.says("cluster.toml operate=db0 command=compact", 3, "are backup, look");
    desk.says("raft operate=n0 command=compact", 3, "raft has none");
}

#[test]
fn a_command_that_never_begins_is_no_pass_unless_the_search_excludes_it() {
    let desk = desk_of("operator-owed", OPERATOR, RECOVERY);
    desk.says("test cluster.toml search.runs=2", 20, "`backup` never began");
    let test = "test cluster.toml search.faults=[\"kill\"] search.runs=4";
    desk.says(test, 0, "`backup` was not tested");
}

#[test]
fn only_a_fault_that_waits_for_its_line_excuses_a_command() {
    let text = "MACHINES[operator]\ncommands.slow = ['/bin/sh', '-c', ': >asked; sleep 5']\n\
                [[fault]]\nkind = 'operate'\ntarget = 'db0'\ncommand = 'slow'\nat = '2s'\n\
                [[fault]]\nkind = 'crash'\nhow = 'kill'\ntarget = 'db0'\nrestart_after = '1s'\n";
    let script = "until [ -e asked ]; do sleep 1; done\nrm asked\necho works\nexec sleep 9999\n";
    let (sweep, test) = ("cluster.toml seeds=1 --no-figures", "test cluster.toml search.runs=1");
    let desk = desk_of("operator-cut", &format!("{text}on = 'line'\nmatches = 'works'\n"), script);
    desk.says(sweep, 0, "PASS");
    let desk = desk_of("operator-ended", &format!("{text}at = '4s'\n"), script);
    desk.says(test, 20, "at first it was still running when its server ended");
}

#[test]
fn a_secret_of_a_command_is_not_stored() {
    let text = OPERATOR.replace("panic:", "--password hunter2hunter2");
    let desk = desk_of("operator-secret", &text, RECOVERY);
    desk.says("cluster.toml operate=db0 command=look seeds=1 --no-figures", 0, "PASS");
    assert!(!desk.text("results/latest/scenario.resolved.toml").contains("hunter2"));
    let said = desk.says("trace cluster.toml operate=db0 command=look --all", 0, "only the words");
    assert!(!said.out.contains("hunter2"), "{}", said.out);
}

#[test]
fn a_sweep_points_to_the_file_system_when_a_name_was_not_synced() {
    let script = "[ -e mark ] && { [ -e d/a ] || echo lost; exec sleep 9999; }\n\
                  mkdir d; sync; echo x >d/a; sync d/a; : >mark; sync mark .; exec sleep 9999\n";
    let desk = desk_of("sweep-file-system", "never = ['lost']\nMACHINES", script);
    let sweep = "cluster.toml crash=all at=3s for=1s seeds=8 --no-figures";
    desk.says(sweep, 10, "add file_system=common");
    desk.says(&format!("{sweep} file_system=common"), 0, "PASS");
}
