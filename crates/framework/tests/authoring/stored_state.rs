use std::collections::HashMap;

use denobridge_core::planning::Action::{self, NoOp, Update};
use denobridge_framework::PlanModifier;
use denobridge_framework::host::StoredState;
use denobridge_framework::prelude::*;
use serde_json::{Value as Json, json};

use crate::{EchoResource, config, provider, start_host};

#[derive(Model)]
struct Rule {
    name: Option<String>,
    #[tf(default = 1)]
    weight: i64,
    #[tf(blocks = "set")]
    port: Vec<Port>,
}

#[derive(Model)]
struct Port {
    #[tf(default = "tcp")]
    protocol: Tf<String>,
}

#[derive(Model)]
struct Firewall {
    #[tf(default = "eu", requires_replace)]
    region: Tf<String>,
    #[tf(default = "on")]
    logging: Tf<String>,
    #[tf(blocks = "list", requires_replace)]
    list: Vec<Rule>,
    #[tf(blocks = "map")]
    map: HashMap<String, Rule>,
    #[tf(blocks = "single")]
    single: Option<Rule>,
    #[tf(blocks = "group")]
    group: Rule,
    ports: Option<Vec<Port>>,
}

/// Has no `update`. Version 0 has the default upgrade, and version 1 has a step.
struct VersionedFirewalls;

#[resource]
impl Resource for VersionedFirewalls {
    type Model = Firewall;
    const VERSION: i64 = 2;

    fn upgrades(&self) -> Upgrades {
        Upgrades::default().step(1, |old: Firewall| Ok(old))
    }

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Firewall> {
        Ok(request.plan)
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Firewall>, Failure> {
        Ok(Some(request.state))
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

/// Loads and refreshes the stored `attributes`, and plans the `written` configuration.
async fn plan_stored(resource: impl Resource, schema_version: i64, attributes: &Json, written: &Json) -> Action {
    plan_with(provider(resource), schema_version, attributes, written).await
}

async fn plan_with(provider: ProviderBuilder, schema_version: i64, attributes: &Json, written: &Json) -> Action {
    let host = start_host(provider).await;
    let resource = host.resource("test_thing", "one").unwrap();

    let stored = json!({"type": "test_thing", "schema_version": schema_version, "attributes": attributes});
    let stored: StoredState = serde_json::from_value(stored).unwrap();
    let state = resource.load(&stored).await.expect_some();
    let state = resource.refresh(&state).await.expect_some();

    let written = resource.config(&config(written)).unwrap();
    resource.plan(&written, Some(&state)).await.expect_some().action
}

#[tokio::test]
async fn new_blocks_and_defaults_change_nothing() {
    let nested = json!({"list": [{"port": [{}]}], "map": {"a": {}}, "single": {}, "ports": [{}]});

    for old in [json!({}), nested] {
        assert_eq!(plan_stored(EchoResource::<Firewall>(|model| model), 0, &old, &old).await, NoOp, "{old}");

        for version in 0..=2 {
            assert_eq!(plan_stored(VersionedFirewalls, version, &old, &old).await, NoOp, "{version}: {old}");
        }
    }
}

/// Pulumi sends new fields as null.
#[tokio::test]
async fn null_fields_replace_nothing() {
    let rule = json!({"weight": null, "port": [{"protocol": null}]});
    let old = json!({"region": null, "list": [rule], "map": null, "group": null});
    let written = json!({"list": [{"port": [{}]}]});
    assert_eq!(plan_stored(EchoResource::<Firewall>(|model| model), 0, &old, &written).await, NoOp);

    for version in 0..=2 {
        assert_eq!(plan_stored(VersionedFirewalls, version, &json!({"logging": null}), &json!({})).await, NoOp);
    }
}

#[tokio::test]
async fn drift_from_a_default_is_still_corrected() {
    for drifted in [json!({"logging": null}), json!({"logging": "off"})] {
        assert_eq!(plan_stored(EchoResource::<Firewall>(|model| model), 0, &drifted, &json!({})).await, Update);
    }
}

#[derive(Model)]
struct Machine {
    #[tf(default = "eu")]
    region: Option<String>,
    #[tf(blocks = "set")]
    disk: Vec<Disk>,
}

#[derive(Model)]
struct Disk {
    #[tf(requires_replace)]
    path: Option<String>,
    #[tf(default = true)]
    write: Option<bool>,
    source: Option<Source>,
}

#[derive(Model)]
struct Source {
    #[tf(requires_replace)]
    image: Option<String>,
    #[tf(default = true)]
    verify: Option<bool>,
}

/// Replaces through a plan modifier instead of a field option.
struct Machines;

#[resource]
impl Resource for Machines {
    type Model = Machine;
    const VERSION: i64 = 1;

    fn plan_modifiers(&self) -> Vec<PlanModifier> {
        vec![PlanModifier::RequiresReplace(Path::root().attribute("region"))]
    }

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Machine> {
        Ok(request.plan)
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Machine>, Failure> {
        Ok(Some(request.state))
    }

    async fn update(&self, context: &Context, request: UpdateRequest<'_, Self>) -> Outcome<Machine> {
        self.create(context, request.into()).await
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

#[tokio::test]
async fn null_field_with_replace_modifier_replaces_nothing() {
    for version in 0..=1 {
        assert_eq!(plan_stored(Machines, version, &json!({"region": null}), &json!({})).await, NoOp, "{version}");
    }
}

#[tokio::test]
async fn null_fields_in_sets_replace_nothing() {
    let old = json!({"disk": [{"path": "a", "write": null}, {"path": "b", "write": null}]});
    let written = json!({"disk": [{"path": "a"}, {"path": "b"}]});
    assert_eq!(plan_stored(Machines, 1, &old, &written).await, Update);

    // These elements differ only in the field that gains a default.
    let disk = |image: &str| json!({"source": {"image": image, "verify": null}});
    let old = json!({"disk": [disk("a"), disk("b")]});
    assert_eq!(plan_stored(Machines, 1, &old, &old).await, NoOp);
}

#[derive(Model)]
struct Bucket {
    #[tf(default = "standard")]
    class: Tf<String>,
}

/// Replaces through `modify_plan`.
struct Buckets;

#[resource]
impl Resource for Buckets {
    type Model = Bucket;

    async fn modify_plan(&self, _: &Context, request: &mut ModifyPlanRequest<'_, Bucket>) -> Result<(), Failure> {
        request.require_replace(Path::root().attribute("class"));
        Ok(())
    }

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Bucket> {
        Ok(request.plan)
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Bucket>, Failure> {
        Ok(Some(request.state))
    }

    async fn update(&self, context: &Context, request: UpdateRequest<'_, Self>) -> Outcome<Bucket> {
        self.create(context, request.into()).await
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

#[tokio::test]
async fn plan_hook_replaces_nothing_for_a_new_default() {
    for (stored, written, expected) in [
        (json!({"class": null}), json!({}), Update),
        (json!({"class": null}), json!({"class": "cold"}), Action::Replace),
        (json!({"class": "cold"}), json!({}), Action::Replace),
    ] {
        let action = plan_with(provider(Buckets), 0, &stored, &written).await;
        assert_eq!(action, expected, "{stored} to {written}");
    }
}

#[derive(Model)]
struct Exchange {
    #[tf(blocks = "set")]
    binding: Vec<Binding>,
}

#[derive(Model)]
struct Binding {
    #[tf(computed, use_state_for_unknown)]
    uid: Tf<String>,
    #[tf(default = "all")]
    mode: Option<String>,
}

#[tokio::test]
async fn null_field_keeps_the_state_of_its_set_element() {
    let old = json!({"binding": [{"uid": "b-1", "mode": null}]});
    let written = json!({"binding": [{}]});

    assert_eq!(plan_stored(EchoResource::<Exchange>(|model| model), 0, &old, &written).await, NoOp);
}
