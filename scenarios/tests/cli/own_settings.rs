//! An ordering protocol has its own keys beside those of the layer.

use protocols::replication::ordering::{Context, Ordered, OrderingProtocol};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};
use sim_core::id::NodeId;
use sim_core::message::{Forger, Lie};
use sim_core::settings::SettingsError;
use sim_core::setup::Setup;
use sim_core::simulation::{Entry, Simulation};
use sim_core::time::Duration;

#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
struct Settings {
    depth: u64,
}

#[derive(Clone, Debug, Hash)]
enum Message {
    Depth(u64),
}
protocols::wire!(enum Message { Depth: "depth" });

/// It only tells the others of its setting.
#[derive(Clone, Debug, Hash)]
struct Talker;

impl OrderingProtocol for Talker {
    const NAME: &'static str = "talker";
    const SUMMARY: &'static str = "orders nothing";
    type Settings = Settings;
    type Message = Message;
    type Timer = ();
    type Record = ();

    fn boot(_: &[()], ctx: &mut Context<Self>) -> Self {
        ctx.broadcast(Message::Depth(ctx.settings().depth));
        Self
    }

    fn on_requests(&mut self, _: &mut Context<Self>) {}

    fn on_message(&mut self, _: NodeId, _: Message, _: &mut Context<Self>) {}

    fn on_timer(&mut self, (): (), _: &mut Context<Self>) {}

    fn forge(_: &Message, _: Lie, _: &mut Forger<'_>) -> Option<Message> {
        None
    }
}

fn build(protocol: &Json) -> Result<Box<dyn Simulation>, SettingsError> {
    let [protocol, workload] = [protocol, &json!({})].map(scenarios::point::settings);
    (Entry::of::<Ordered<Talker>>().build)(
        &protocol,
        &workload,
        Setup::new(4, Duration::from_millis(10)),
    )
}

#[test]
fn a_handler_reads_the_own_keys_of_its_protocol() {
    let simulation = build(&json!({ "depth": 7, "batch": 3 })).unwrap();
    let config = json!(simulation.config());
    assert_eq!([&config["depth"], &config["batch"]], [7, 3]);
    assert!(simulation.trace(0).1.steps.iter().any(|step| step.text().contains("Depth(7)")));
}

#[test]
fn a_key_of_neither_is_refused_with_the_keys_of_both() {
    let error = format!("{:?}", build(&json!({ "dept": 7 })).err().unwrap());
    assert!(error.contains("\"depth\"") && error.contains("\"batch\""), "{error}");
}

#[test]
fn a_protocol_without_the_pacemaker_refuses_its_keys() {
    let errors = build(&json!({ "leader_views": 2 })).unwrap().config_errors();
    assert_eq!(Vec::from_iter(errors.iter().map(|it| &*it.path)), ["protocol.leader_views"]);
}
