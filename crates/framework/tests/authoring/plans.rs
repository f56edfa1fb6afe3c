use std::collections::{BTreeSet, HashMap};

use denobridge_core::planning::Action::{Create, NoOp, Replace, Update};
use denobridge_framework::PlanModifier;
use denobridge_framework::model::{CaseInsensitive, DurationString, JsonString};
use denobridge_framework::prelude::*;
use serde_json::{Value as Json, json};

use crate::{EchoResource, apply_steps, build_error, config, provider, start_host, to_json};

#[derive(Model)]
struct Disk {
    #[tf(required, requires_replace)]
    zone: String,
    label: Option<String>,
}

#[derive(Model)]
struct NestedDisks {
    #[tf(blocks = "single")]
    single_block: Option<Disk>,
    #[tf(blocks = "list")]
    list_block: Vec<Disk>,
    #[tf(blocks = "set")]
    set_block: Vec<Disk>,
    #[tf(blocks = "map")]
    map_block: HashMap<String, Disk>,
    single: Option<Disk>,
    list: Option<Vec<Disk>>,
    #[tf(nested = "set")]
    set: Option<Vec<Disk>>,
    map: Option<HashMap<String, Disk>>,
    #[tf(nested = "object")]
    object: Option<Disk>,
    lists: Option<Vec<Vec<Disk>>>,
    tuple: Option<(Disk,)>,
}

/// Wraps an object as an attribute holds it.
type WrapFn = fn(Json) -> Json;

#[tokio::test]
async fn replacement_works_in_every_nesting() {
    let host = start_host(provider(EchoResource::<NestedDisks>(|model| model))).await;
    let holders: [(&[&str], WrapFn); 4] = [
        (&["single_block", "single", "object"], |disk| disk),
        (&["list_block", "set_block", "list", "set", "tuple"], |disk| json!([disk])),
        (&["map_block", "map"], |disk| json!({"key": disk})),
        (&["lists"], |disk| json!([[disk]])),
    ];
    for (name, hold) in holders.iter().flat_map(|(names, hold)| names.iter().map(move |name| (*name, hold))) {
        let disk = |zone, label| json!({name: hold(json!({"zone": zone, "label": label}))});
        let steps =
            [(json!({}), Create), (disk("a", "1"), Replace), (disk("a", "2"), Update), (disk("b", "2"), Replace)];
        let state = apply_steps(&host, &steps).await;
        let resource = host.resource("test_thing", "one").unwrap();
        for (written, expected) in [(disk("?", "2"), Replace), (disk("b", "?"), Update), (json!({}), Replace)] {
            let plan = resource.plan(&resource.config(&config(&written)).unwrap(), Some(&state)).await.expect_some();
            assert_eq!(plan.action, expected, "{written}");
        }
    }
}

#[tokio::test]
async fn moved_set_value_forces_replacement() {
    let host = start_host(provider(EchoResource::<NestedDisks>(|model| model))).await;
    // Each word is the zone and the label of one disk.
    let disks = |name: &str, words: &str| {
        let disks = words.split(' ').map(|word| json!({"zone": &word[..1], "label": &word[1..]}));
        json!({name: disks.collect::<Vec<_>>()})
    };
    for (before, after, expected) in [
        ("a1 b2", "b1 a2", Replace),
        ("a1 b2 c3", "b1 c2 a3", Replace),
        ("a1 b2 c3", "b1 a2 c4", Replace),
        ("a1 b2", "a3 b4", Update),
        ("a1 b2", "a2 b3", Update),
        ("a2 b3", "a1 b2", Update),
        ("a1 a2 b3", "a4 a5 b3", Update),
    ] {
        for name in ["set_block", "set"] {
            apply_steps(&host, &[(disks(name, before), Create), (disks(name, after), expected)]).await;
        }
    }
}

/// Planning a replacement for every swap that is still possible would destroy objects that only need an update.
#[tokio::test]
async fn swap_behind_unknown_values_stops_the_apply() {
    let host = start_host(provider(EchoResource::<NestedDisks>(|model| model))).await;
    let disks = |a, b| json!({"set": [{"zone": "a", "label": a}, {"zone": "b", "label": b}]});
    let state = apply_steps(&host, &[(disks("1", "2"), Create)]).await;
    let resource = host.resource("test_thing", "one").unwrap();
    let labeled = |a, b| resource.config(&config(&disks(a, b))).unwrap();

    let plan = resource.plan(&labeled("?", "?"), Some(&state)).await.expect_some();
    assert_eq!(plan.action, Update);
    resource.apply(&plan, &labeled("2", "1")).await.expect_error("changed from update to replace");
    assert_eq!(resource.plan(&labeled("2", "1"), Some(&state)).await.expect_some().action, Replace);
}

#[derive(Model)]
struct Rule {
    #[tf(required)]
    port: u16,
    #[tf(default = 1)]
    weight: i64,
    #[tf(computed)]
    id: Tf<String>,
}

#[derive(Model)]
struct Firewall {
    note: Option<String>,
    #[tf(blocks = "list", requires_replace)]
    fixed: Vec<Rule>,
    #[tf(blocks = "set")]
    rule: Vec<Rule>,
    #[tf(optional, computed, requires_replace)]
    zone: Tf<String>,
    #[tf(requires_replace_if = is_shrinking)]
    size: Option<u32>,
}

fn is_shrinking(prior: Option<&u32>, planned: Option<&u32>) -> bool {
    planned < prior
}

fn firewall_provider() -> ProviderBuilder {
    provider(EchoResource(|mut firewall: Firewall| {
        firewall.fixed.iter_mut().chain(&mut firewall.rule).for_each(|rule| rule.id = rule.port.to_string().into());
        Firewall { zone: firewall.zone.into_known().unwrap_or_default().into(), ..firewall }
    }))
}

#[tokio::test]
async fn computed_values_never_force_replacement() {
    let steps = [
        (json!({"fixed": [{"port": 1}]}), Create),
        (json!({"fixed": [{"port": 1}], "note": "edited"}), Update),
        (json!({"fixed": [{"port": 2}]}), Replace),
        (json!({"fixed": [{"port": 2}], "zone": "b"}), Replace),
    ];
    apply_steps(&start_host(firewall_provider()).await, &steps).await;
}

#[tokio::test]
async fn replaces_only_when_condition_holds() {
    let steps = [(json!({"size": 2}), Create), (json!({"size": 3}), Update), (json!({"size": 1}), Replace)];
    apply_steps(&start_host(firewall_provider()).await, &steps).await;
}

#[tokio::test]
async fn restores_default_in_set_element() {
    let steps = [
        (json!({"rule": [{"port": 1, "weight": 5}, {"port": 2}]}), Create),
        (json!({"rule": [{"port": 1}, {"port": 2}]}), Update),
        (json!({"rule": [{"port": 1, "weight": 1}, {"port": 2}]}), NoOp),
        (json!({"rule": [{"port": 1, "weight": 5}, {"port": 1}]}), Update),
    ];
    let state = apply_steps(&start_host(firewall_provider()).await, &steps).await;
    let expected = json!([{"id": "1", "port": 1, "weight": 1}, {"id": "1", "port": 1, "weight": 5}]);
    assert_eq!(to_json(&state.value)["rule"], expected);
}

#[tokio::test]
async fn applies_defaults_to_plain_fields() {
    #[derive(Model)]
    struct Pool {
        #[tf(default = 1)]
        size: i64,
        #[tf(default = ["b", "a"])]
        zones: BTreeSet<String>,
        #[tf(default = [])]
        tags: HashMap<String, String>,
    }
    let state =
        apply_steps(&start_host(provider(EchoResource::<Pool>(|pool| pool))).await, &[(json!({}), Create)]).await;
    assert_eq!(to_json(&state.value), json!({"size": 1, "tags": {}, "zones": ["a", "b"]}));
}

#[tokio::test]
async fn nested_attribute_uses_prior_state() {
    #[derive(Model)]
    struct Weights {
        #[tf(required)]
        passing: u32,
    }
    #[derive(Model)]
    struct Service {
        note: Option<String>,
        #[tf(optional, computed, use_state_for_unknown)]
        weights: Tf<Weights>,
        #[tf(computed)]
        revision: Tf<u32>,
    }
    let server = |service| Service { weights: Weights { passing: 1 }.into(), revision: 1.into(), ..service };
    let steps = [(json!({}), Create), (json!({}), NoOp), (json!({"note": "edited"}), Update)];
    apply_steps(&start_host(provider(EchoResource(server))).await, &steps).await;
}

#[derive(Model, PartialEq, Eq, PartialOrd, Ord)]
struct Member {
    #[tf(required)]
    name: CaseInsensitive,
    #[tf(computed)]
    id: Tf<String>,
}

#[derive(Model)]
struct SemanticValues {
    policy: Option<JsonString>,
    #[tf(requires_replace)]
    name: Option<CaseInsensitive>,
    delays: Option<Vec<DurationString>>,
    #[tf(blocks = "set")]
    member: BTreeSet<Member>,
    #[tf(equal = |left: &str, right: &str| left.trim_end_matches('.') == right.trim_end_matches('.'))]
    host: Option<String>,
}

fn normalize(model: SemanticValues) -> SemanticValues {
    let member = |member: Member| Member { name: member.name.to_lowercase().into(), id: "1".into() };
    SemanticValues {
        policy: model.policy.map(|text| text.replace(' ', "").into()),
        name: model.name.map(|name| name.to_lowercase().into()),
        delays: model.delays.map(|delays| delays.iter().map(|delay| delay.to_duration().unwrap().into()).collect()),
        member: model.member.into_iter().map(member).collect(),
        host: model.host.map(|host| format!("{}.", host.trim_end_matches('.'))),
    }
}

#[tokio::test]
async fn ignores_equivalent_values() {
    let host = start_host(provider(EchoResource(normalize))).await;
    for (name, [first, same, other], action) in [
        ("policy", [json!(r#"{"a": 1.0, "b": 2}"#), json!(r#"{"b":2,"a":1}"#), json!(r#"{"a": "1", "b": 2}"#)], Update),
        ("name", [json!("Web"), json!("WEB"), json!("Other")], Replace),
        ("delays", [json!(["1m", "1.5h"]), json!(["60s", "1h30m"]), json!(["60s", "2h"])], Update),
        (
            "member",
            [json!([{"name": "Ann"}]), json!([{"name": "ANN"}]), json!([{"name": "ANN"}, {"name": "Bo"}])],
            Update,
        ),
        ("host", [json!("a.test"), json!("a.test."), json!("b.test")], Update),
    ] {
        apply_steps(
            &host,
            &[(json!({name: first}), Create), (json!({name: same}), NoOp), (json!({name: other}), action)],
        )
        .await;
    }
}

#[tokio::test]
async fn unknown_element_makes_collection_unknown() {
    #[derive(Model)]
    struct Thing {
        #[tf(required)]
        name: String,
        tags: Tf<BTreeSet<String>>,
    }
    let written = Value::object([("name", Value::string("a")), ("tags", config(&json!(["?", "b"])))]);
    assert!(Thing::from_value(&written).unwrap().tags.is_unknown());
}

#[test]
fn rejects_ineffective_options() {
    #[derive(Model)]
    struct Volume {
        #[tf(requires_replace_if = is_shrinking)]
        size: Option<u32>,
    }
    #[derive(Model)]
    struct Thing {
        #[tf(default = "c", one_of = ["a", "b"])]
        kind: String,
        #[tf(default = 70000)]
        port: u16,
        #[tf(default = "soon")]
        delay: DurationString,
        #[tf(write_only, requires_replace)]
        password: Option<String>,
        #[tf(env = "TEST_TOKEN")]
        token: Option<String>,
        rules: Option<Vec<Vec<Rule>>>,
        #[tf(blocks = "set")]
        volume: Vec<Volume>,
    }
    let error = build_error::<Thing>();
    for expected in [
        "kind: the default is not one of the allowed values",
        "port: invalid default: the number must be between 0 and 65535",
        r#"delay: "default" must be a duration"#,
        "password: a write-only value is not stored",
        "token: only provider settings can have `env`",
        "rules.weight: `default` cannot work in a plain object",
        "volume.size: `requires_replace_if` cannot work inside a set",
    ] {
        assert!(error.contains(expected), "{expected}: {error}");
    }
}

#[test]
fn secrets_stay_sensitive_in_every_nesting() {
    #[derive(Model)]
    struct Login {
        password: Option<Secret<String>>,
    }
    #[derive(Model)]
    struct Thing {
        #[tf(nested = "object")]
        object: Option<Login>,
        #[tf(blocks = "list")]
        disk: Vec<Secret<Disk>>,
    }
    let block = Thing::schema(0).block;
    assert!(block.attributes[0].sensitive);
    assert!(block.blocks[0].block.attributes.iter().all(|attribute| attribute.sensitive));
}

#[tokio::test]
async fn warns_about_write_only_replace_modifier() {
    #[derive(Model)]
    struct User {
        name: Option<String>,
        #[tf(write_only)]
        password: Option<String>,
    }
    struct Users;

    #[resource]
    impl Resource for Users {
        type Model = User;

        fn plan_modifiers(&self) -> Vec<PlanModifier> {
            ["name", "password"].map(|name| PlanModifier::RequiresReplace(Path::root().attribute(name))).into()
        }

        async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<User> {
            Ok(request.plan)
        }

        async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<User>, Failure> {
            Ok(Some(request.state))
        }

        async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
            Ok(())
        }
    }

    let host = start_host(provider(Users)).await;

    let summaries: Vec<&str> = host.edition_warnings().iter().map(|warning| warning.summary.as_str()).collect();
    assert_eq!(summaries, ["a change to test_thing.password does not force replacement"]);
}
