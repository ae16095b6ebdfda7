//! `synod check` gives an exported history the verdict that the run's own checker gave it.

use sampling::sample;
use scenarios::export::history::{Form, history};
use sim_core::id::NodeId;
use sim_core::time::Time;
use sim_core::trace::{Step, StepKind};

use crate::driver::Desk;

#[test]
fn every_store_exports_a_history_that_passes() {
    let desk = Desk::new("exports-stores");
    let stores = protocols::REGISTRY.iter().filter(|it| ["kv", "register"].contains(&it.problem));
    for entry in sample(2, stores) {
        let own = match entry.name {
            "raft-kv" => " ttl=400ms clock_drift_bound=10% compare_and_sets=30%",
            // It has no write-back, so its reads are linearizable only with one copy.
            "quorum-store" => " copies=1 read_quorum=1 write_quorum=1 versions=coordinator-clock",
            _ if entry.problem == "kv" => " compare_and_sets=30%",
            _ => "",
        };
        let run = format!("{} nodes=4 keys=3 rate=10/s crash=n1 for=1s{own} --seed 1", entry.name);
        for export in ["history", "edn", "elle"] {
            desk.says(&format!("trace {run} --export {export} --out h"), 0, "wrote");
            desk.says("check h", 0, if export == "elle" { "Valid" } else { "Linearizable" });
            if entry.name == "raft-kv" && export == "history" {
                assert!(desk.text("h").contains("\"client\":null"), "no key expired");
            }
        }
    }
    desk.says("trace quorum-store rate=1/s --export edn", 0, "do not guarantee linearizability");
}

/// Steps from lines such as `3 ? c0.0 put k1`: the time, the mark of the kind, and the words. `!` is of n0, `‼` of n1.
fn steps(lines: &str) -> Vec<Step> {
    let mut all = Vec::new();
    for line in lines.split(';') {
        let [at, mark, what] = line.trim().splitn(3, ' ').collect::<Vec<_>>()[..] else {
            panic!("{line} is no step")
        };
        let kind = match mark {
            "?" => StepKind::Request,
            "#" => StepKind::Fault,
            _ => StepKind::Indicate,
        };
        let (at, node) =
            (Time::from_nanos(at.parse().unwrap()), Some(NodeId((mark == "‼").into())));
        all.push(Step {
            at,
            event: 0,
            cause: 0,
            node,
            kind,
            ends: None,
            value: 0,
            what: what.into(),
        });
    }
    all
}

#[test]
fn the_export_keeps_what_decides_the_verdict() {
    let desk = Desk::new("exports-cases");
    let expiry = "Expired { key: 1, value: c0.0, ttl: 3s }";
    let (all, registers) =
        (&[Form::Json, Form::Knossos, Form::Elle][..], &[Form::Json, Form::Knossos][..]);
    for (after_a_write, forms, code) in [
        ("3 ? c1.0 get k1; 4 ! c1.0 Answered(read nothing)".to_owned(), all, 10),
        (format!("3 ! {expiry}; 4 ? c1.0 get k1; 5 ! c1.0 Answered(read nothing)"), all, 0),
        (format!("3 ? c1.0 get k1; 4 ! c1.0 Answered(read nothing); 4 ! {expiry}"), registers, 0),
        (format!("3 ! {expiry}; 4 ? c1.0 get k1; 5 ! c1.0 Answered(read c0.0); 6 ‼ {expiry}"), all, 10),
        // A failed compare-and-set is an observation; Elle has no notation for it.
        ("3 ? c1.0 set k1 if c0.0; 4 ! c1.0 Answered(not set)".to_owned(), registers, 10),
        // Operations that share an instant overlap.
        ("2 ? c0.1 read k1; 3 ! c0.1 found nothing".to_owned(), all, 0),
        ("3 ? c1.0 write k1; 4 ? c2.0 read k1; 5 ! c2.0 found [c0.0, c1.0]".to_owned(), all, 0),
        (
            "3 # corrupt {n1}; 4 ? c1.0 get k1; 5 ‼ c1.0 Answered(read nothing); 6 ! c1.0 Answered(read c0.0)"
                .to_owned(),
            all,
            0,
        ),
    ] {
        let steps = steps(&format!("1 ? c0.0 put k1; 2 ! c0.0 Answered(written); {after_a_write}"));
        for form in forms {
            let text = history(&steps, *form).expect("a history");
            desk.put("h", &text);
            let said = desk.synod(&["check", "h"]);
            assert_eq!(said.code, code, "{after_a_write}\n{text}{}{}", said.out, said.err);
        }
    }
}
