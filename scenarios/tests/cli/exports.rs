//! `synod check` gives an exported history the verdict that the run's own checker gave it.

use protocols::problem::kv::{self, Indication, Request, Response};
use protocols::problem::register;
use sampling::sample;
use scenarios::export::history::{Form, history};
use sim_core::detail::{Detail, Value};
use sim_core::id::{ClientId, NodeId, NodeSet, OpId};
use sim_core::injected::{Effect, Injected};
use sim_core::time::{Duration, Time};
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

const fn op(client: u32) -> OpId {
    OpId { client: ClientId(client), sequence: 0 }
}

fn step(nanos: u64, node: u32, kind: StepKind, detail: Detail) -> Step {
    let (at, node) = (Time::from_nanos(nanos), Some(NodeId(node)));
    Step { at, event: 0, cause: 0, node, kind, ends: None, value: 0, detail }
}

#[test]
fn the_export_keeps_what_decides_the_verdict() {
    let desk = Desk::new("exports-cases");
    let first = kv::Value(op(0));
    let asks =
        |at, client, request| step(at, 0, StepKind::Request, Detail::Request(op(client), request));
    let tells =
        |at, node, op, value| step(at, node, StepKind::Indicate, Detail::Indication(op, value));
    let get = |at| asks(at, 1, Value::of(Request::Get { key: 1 }));
    let answer = |at, node, response| {
        tells(at, node, Some(op(1)), Value::of(Indication::Answered(response)))
    };
    let finds = |at, node, value| answer(at, node, Response::Value(value));
    let expiry = |at, node| {
        tells(
            at,
            node,
            None,
            Value::of(Indication::Expired { key: 1, value: first, ttl: Duration::from_secs(3) }),
        )
    };
    let read = |at| asks(at, 2, Value::of(register::Request::Read { key: 1 }));
    let found = |at, values| {
        tells(at, 0, Some(op(2)), Value::of(register::Indication::Found { values, version: None }))
    };

    let swap = Value::of(Request::CompareAndSet { key: 1, expected: Some(first) });
    let write = Value::of(register::Request::Write { key: 1 });
    let liar = Injected::on("corrupt", Effect::Byzantine, NodeSet::from_iter([NodeId(1)]));
    let (all, registers) =
        (&[Form::Json, Form::Knossos, Form::Elle][..], &[Form::Json, Form::Knossos][..]);
    for (after_a_write, forms, code) in [
        (vec![get(3), finds(4, 0, None)], all, 10),
        (vec![expiry(3, 0), get(4), finds(5, 0, None)], all, 0),
        (vec![get(3), finds(4, 0, None), expiry(4, 0)], registers, 0),
        (vec![expiry(3, 0), get(4), finds(5, 0, Some(first)), expiry(6, 1)], all, 10),
        // A failed compare-and-set is an observation; Elle has no notation for it.
        (vec![asks(3, 1, swap), answer(4, 0, Response::Swapped(false))], registers, 10),
        // Operations that share an instant overlap.
        (vec![read(2), found(3, Vec::new())], all, 0),
        (vec![asks(3, 1, write), read(4), found(5, vec![first, kv::Value(op(1))])], all, 0),
        (
            vec![
                step(3, 0, StepKind::Fault, Detail::Fault(liar)),
                get(4),
                finds(5, 1, None),
                finds(6, 0, Some(first)),
            ],
            all,
            0,
        ),
    ] {
        let mut steps = vec![
            asks(1, 0, Value::of(Request::Put { key: 1 })),
            tells(2, 0, Some(op(0)), Value::of(Indication::Answered(Response::Written))),
        ];
        steps.extend(after_a_write);
        for form in forms {
            let text = history(&steps, *form).expect("a history");
            desk.put("h", &text);
            let said = desk.synod(&["check", "h"]);
            assert_eq!(said.code, code, "{steps:?}\n{text}{}{}", said.out, said.err);
        }
    }
}
