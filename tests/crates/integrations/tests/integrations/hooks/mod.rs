//! Tests hook events and their effects with real integration processes.

mod fail_closed;
mod fixture;
mod lazy_schema;
mod secrets;
mod supervisor;
mod warnings;

use std::sync::Arc;

use denobridge_core::call::PulumiMethod;
use denobridge_core::cty::{Type, Value};
use denobridge_core::provider::*;
use denobridge_core::{Call, Diagnostics, DynamicValue, Provider};
use denobridge_integrations::Hook;
use denobridge_integrations::configuration::{FailMode, Program, ValueMode};
use denobridge_integrations::protocol::HostKind;
use denobridge_integrations::run_state::RunFolder;
use serde_json::{Value as Json, json};

use crate::support::FakeIntegration;
use fixture::{
    Fixture, StubProvider, existing_state, format_diagnostics, hard_integration, named_pulumi_call, new, pulumi_call,
    received_hooks, release_response, resource_type, wait_for_call,
};

#[tokio::test]
async fn procedures_trigger_pre_and_post_events() {
    let fake = FakeIntegration::new(json!({}));
    let fixture = Fixture::new(&[&fake]);
    fixture.configure(false).await;
    fixture.read(existing_state("a")).await;
    fixture.plan(None, Some(new("a"))).await;
    fixture.plan(Some(existing_state("a")), Some(existing_state("a"))).await;
    fixture
        .plan(Some(existing_state("a")), Some(existing_state("a").with_attribute("place", Value::string("roof"))))
        .await;
    fixture.plan(Some(existing_state("a")), Some(existing_state("b"))).await;
    // The second half of the replacement, which Terraform asks for with the same configuration.
    fixture.plan(None, Some(existing_state("b"))).await;
    fixture.plan(Some(existing_state("a")), None).await;
    fixture.finish().await;
    assert_eq!(
        received_hooks(&fake),
        [
            "init_stage_start",
            "init_stage_complete",
            "plan_stage_start",
            "pre_refresh_resource",
            "post_refresh_resource",
            "pre_plan_resource",
            "post_plan_resource create",
            "pre_plan_resource",
            "post_plan_resource no-op",
            "pre_plan_resource",
            "post_plan_resource update",
            "pre_plan_resource",
            "post_plan_resource replace",
            "pre_plan_resource",
            "post_plan_resource delete",
            "plan_stage_complete",
        ]
    );
    let fake = FakeIntegration::new(json!({}));
    let fixture = Fixture::new(&[&fake]);
    fixture.configure(true).await;
    fixture.apply(None, Some(new("a"))).await;
    fixture.apply(Some(existing_state("a")), Some(existing_state("a"))).await;
    fixture.apply(Some(existing_state("a")), None).await;
    fixture.finish().await;
    let expected = ["apply_stage_start", "pre_apply_resource create", "post_apply_resource create"];
    assert_eq!(received_hooks(&fake)[2..5], expected);
    let expected = ["update", "delete"]
        .map(|action| [format!("pre_apply_resource {action}"), format!("post_apply_resource {action}")]);
    assert_eq!(received_hooks(&fake)[5..9], expected.concat());
    assert_eq!(received_hooks(&fake)[9..], ["apply_stage_complete"]);
}

#[tokio::test]
async fn reports_drift_except_after_import() {
    let fake = FakeIntegration::new(json!({}));
    let fixture = Fixture::new(&[&fake]);
    fixture.configure(false).await;
    fixture.read(existing_state("a")).await;
    let request =
        ImportResourceStateRequest { type_name: "store_thing".into(), id: "id-7".into(), ..Default::default() };
    let imported = fixture.provider.import_resource_state(&Call::new(), request).await.unwrap();
    let found = imported.imported_resources[0].state.decode(&resource_type()).unwrap();
    fixture.read(found).await;
    fixture.finish().await;
    let after: Vec<Json> =
        fake.received_messages().into_iter().filter(|line| line["method"] == "post_refresh_resource").collect();
    assert_eq!((&after[0]["params"]["drift"], &after[0]["params"]["import"]), (&json!(["place"]), &json!(false)));
    assert_eq!((&after[1]["params"]["drift"], &after[1]["params"]["import"]), (&json!([]), &json!(true)));
}

#[tokio::test]
async fn stage_completion_includes_counts() {
    let fake = FakeIntegration::new(json!({}));
    let fixture = Fixture::new(&[&fake]);
    fixture.configure(false).await;
    fixture.plan(None, Some(new("a"))).await;
    fixture.plan(None, Some(new("b"))).await;
    fixture.plan(Some(existing_state("a")), Some(existing_state("b"))).await;
    fixture.plan(Some(existing_state("c")), None).await;
    fixture.finish().await;
    let end = fake.received_messages().into_iter().find(|line| line["method"] == "plan_stage_complete").unwrap();
    let counts = json!({"create": 2, "update": 0, "replace": 1, "delete": 1, "no_op": 0, "read": 0, "failed": 0});
    assert_eq!(end["params"]["counts"], counts);
    assert_eq!(end["params"]["summary"], "2 to create, 1 to replace, 1 to delete");
    assert_eq!(end["params"]["workspace"], "default");
    assert_eq!(fake.received_messages().last().unwrap()["params"], json!({"reason": "complete"}));
}

#[tokio::test]
async fn failure_events_include_redacted_diagnostics() {
    let fake = FakeIntegration::new(json!({}));
    let store = StubProvider { broken: true, ..StubProvider::default() };
    let fixture = Fixture::in_dir(&[&fake], store, Arc::new(tempfile::tempdir().unwrap()));
    fixture.configure(true).await;
    fixture.apply(None, Some(new("a"))).await;
    fixture.finish().await;
    let after = fake.received_messages().into_iter().find(|line| line["method"] == "post_apply_resource").unwrap();
    let expected = json!([{"severity": "error", "summary": "disk full", "detail": "for (sensitive)", "attribute": ""}]);
    assert_eq!(after["params"]["diagnostics"], expected);
    let end = fake.received_messages().into_iter().find(|line| line["method"] == "apply_stage_complete").unwrap();
    assert_eq!(end["params"]["summary"], "1 failed");
}

#[tokio::test]
async fn responses_cannot_change_requests_or_plans() {
    let says = json!({"result": {"status": "warn", "message": "hm", "planned_state": {"name": "x"}}});
    let fake = FakeIntegration::new(json!({"pre_plan_resource": says, "post_plan_resource": says}));
    let (with, without) = (Fixture::new(&[&fake]), Fixture::new(&[]));
    let mut response = with.plan(None, Some(new("a"))).await;
    assert_eq!(std::mem::take(&mut response.diagnostics).len(), 2);
    assert_eq!(response, without.plan(None, Some(new("a"))).await);
    assert_eq!(*with.store.plans.lock().unwrap(), *without.store.plans.lock().unwrap());
    with.finish().await;
}

#[tokio::test]
async fn pre_hook_denial_blocks_operation() {
    let no = json!({"result": {"status": "fail", "message": "no", "messages": ["really\nnot"]}});
    let fake = hard_integration(json!({"pre_apply_resource": no}));
    let fixture = Fixture::new(&[&fake]);
    fixture.configure(true).await;
    let response = fixture.apply(None, Some(new("a"))).await;
    assert_eq!(format_diagnostics(&response.diagnostics), ["error [fake] store_thing a: no | really not"]);
    assert_eq!(response.new_state, DynamicValue::Absent);
    assert_eq!(*fixture.store.requests.lock().unwrap(), ["configure"]);
    fixture.finish().await;
}

#[tokio::test]
async fn post_apply_failure_preserves_state() {
    let no = json!({"result": {"status": "fail", "message": "no"}});
    let fake = hard_integration(json!({"post_apply_resource": no, "post_plan_resource": no}));
    let fixture = Fixture::new(&[&fake]);
    fixture.configure(false).await;
    let plan = fixture.plan(None, Some(new("a"))).await;
    assert_eq!(format_diagnostics(&plan.diagnostics), ["error [fake] store_thing a: no | "]);
    let applied = fixture.apply(None, Some(new("a"))).await;
    assert_eq!(format_diagnostics(&applied.diagnostics), ["warning [fake] store_thing a: no | "]);
    assert_eq!(applied.new_state.decode(&resource_type()).unwrap().attribute("id").unwrap().as_str(), Some("id-1"));
    fixture.finish().await;
}

#[tokio::test]
async fn halt_blocks_later_operations() {
    let fake = hard_integration(
        json!({"post_apply_resource": {"result": {"status": "pass", "action": "halt", "message": "stop"}}}),
    );
    let other = FakeIntegration::new(json!({}));
    let fixture = Fixture::new(&[&fake]);
    fixture.configure(true).await;
    fixture.apply(None, Some(new("a"))).await;
    let halted = fixture.apply(None, Some(new("b"))).await;
    let expected = "error [fake] store_thing b: skipped because this integration halted the run | Reason: stop";
    assert_eq!(format_diagnostics(&halted.diagnostics), [expected]);
    // Another provider of the same run, which has not heard of that integration.
    let neighbour = Fixture::in_dir(&[&other], StubProvider::default(), Arc::clone(&fixture.dir));
    assert_eq!(format_diagnostics(&neighbour.plan(None, Some(new("c"))).await.diagnostics).len(), 1);
    fixture.finish().await;
    neighbour.finish().await;
}

#[tokio::test]
async fn soft_integration_cannot_halt() {
    let stop = json!({"result": {"status": "fail", "action": "halt", "message": "stop"}});
    let fake = FakeIntegration::new(json!({"pre_apply_resource": stop, "post_apply_resource": stop}));
    let fixture = Fixture::new(&[&fake]);
    fixture.configure(true).await;
    let applied = fixture.apply(None, Some(new("a"))).await;
    assert_eq!(
        format_diagnostics(&applied.diagnostics),
        ["warning [fake] store_thing a: stop | ", "warning [fake] store_thing a: stop (2) | "]
    );
    assert!(
        format_diagnostics(&fixture.apply(None, Some(new("b"))).await.diagnostics)
            .iter()
            .all(|line| line.starts_with("warning"))
    );
    fixture.finish().await;
}

#[tokio::test]
async fn warning_summaries_are_unique() {
    let fake =
        FakeIntegration::new(json!({"post_plan_resource": {"result": {"status": "warn", "message": "expensive"}}}));
    let fixture = Fixture::new(&[&fake]);
    let mut summaries = std::collections::BTreeSet::new();
    for index in 0..10 {
        for name in ["same".to_owned(), format!("n{index}")] {
            summaries.extend(format_diagnostics(&fixture.plan(None, Some(new(&name))).await.diagnostics));
        }
    }
    assert_eq!(summaries.len(), 20, "{summaries:#?}");
    fixture.finish().await;
}

#[tokio::test]
async fn merges_responses_in_declaration_order() {
    let says = |name: &str, delay: u64| {
        let result = json!({"status": "warn", "message": name});
        let mut fake = FakeIntegration::new(json!({"pre_plan_resource": {"delay": delay, "result": result}}));
        fake.integration.name = name.into();
        fake
    };
    let fakes = [says("slow", 300), says("slower", 150), says("quick", 0)];
    let fixture = Fixture::new(&fakes.each_ref());
    let response = fixture.plan(None, Some(new("a"))).await;
    let expected = ["slow", "slower", "quick"].map(|name| format!("warning [{name}] store_thing a: {name} | "));
    assert_eq!(format_diagnostics(&response.diagnostics), expected);
    fixture.finish().await;
}

#[tokio::test]
async fn schema_and_validation_start_no_process() {
    let fake = FakeIntegration::new(json!({}));
    let fixture = Fixture::new(&[&fake]);
    fixture.provider.get_provider_schema(&Call::new(), GetProviderSchemaRequest {}).await.unwrap();
    let request = ValidateResourceConfigRequest { type_name: "store_thing".into(), ..Default::default() };
    fixture.provider.validate_resource_config(&Call::new(), request).await.unwrap();
    fixture.finish().await;
    assert!(fake.called_methods().is_empty(), "{:?}", fake.called_methods());
}

#[tokio::test]
async fn out_of_scope_events_start_no_process() {
    let mut fake = FakeIntegration::new(json!({}));
    fake.integration.providers = vec!["aws".into()];
    let fixture = Fixture::new(&[&fake]);
    fixture.configure(false).await;
    fixture.plan(None, Some(new("a"))).await;
    fixture.finish().await;
    assert!(fake.called_methods().is_empty(), "{:?}", fake.called_methods());
}

#[tokio::test]
async fn rejected_plan_blocks_apply() {
    let fake =
        hard_integration(json!({"plan_stage_complete": {"result": {"status": "fail", "message": "over budget"}}}));
    let plan = Fixture::new(&[&fake]);
    plan.configure(false).await;
    plan.plan(None, Some(new("a"))).await;
    plan.finish().await;
    let apply = Fixture::in_dir(&[&fake], StubProvider::default(), Arc::clone(&plan.dir));
    let expected = fixture::REJECTED_PLAN_ERROR;
    assert_eq!(format_diagnostics(&apply.configure(true).await), [expected]);
    assert!(apply.store.requests.lock().unwrap().is_empty());
    apply.finish().await;
}

#[tokio::test]
async fn infers_apply_from_first_change() {
    let fake =
        hard_integration(json!({"plan_stage_complete": {"result": {"status": "fail", "message": "over budget"}}}));
    let fixture = Fixture::new(&[&fake]);
    fixture.configure(false).await;
    fixture.finish().await;
    let apply = Fixture::in_dir(&[&fake], StubProvider::default(), Arc::clone(&fixture.dir));
    apply.configure(false).await;
    assert!(format_diagnostics(&apply.apply(None, Some(new("a"))).await.diagnostics)[0].contains("over budget"));
    apply.finish().await;
}

#[tokio::test]
async fn data_sources_and_actions_trigger_events() {
    use futures::StreamExt as _;
    let fake = FakeIntegration::new(json!({"post_invoke_action": {"result": {"status": "warn", "message": "late"}}}));
    let fixture = Fixture::new(&[&fake]);
    fixture.configure(true).await;
    let config = DynamicValue::from(new("a"));
    let request =
        ReadDataSourceRequest { type_name: "store_thing".into(), config: config.clone(), ..Default::default() };
    fixture.provider.read_data_source(&Call::new(), request).await.unwrap();
    let request = InvokeActionRequest { type_name: "store_count".into(), config, ..Default::default() };
    let events: Vec<_> = fixture.provider.invoke_action(&Call::new(), request).await.unwrap().events.collect().await;
    let [InvokeActionEvent::Progress(_), InvokeActionEvent::Completed(diagnostics)] = &events[..] else {
        panic!("{events:?}")
    };
    assert_eq!(format_diagnostics(diagnostics), ["warning [fake] store_count a: late | "]);
    fixture.finish().await;
    let expected = ["pre_read_data_source", "post_read_data_source", "pre_invoke_action", "post_invoke_action"];
    assert_eq!(received_hooks(&fake)[3..7], expected);
}

#[tokio::test]
async fn report_is_complete_and_redacted() {
    let metadata = json!({"monthly": 12});
    let too_large = json!({"x": "y".repeat(20_000)});
    let fake = FakeIntegration::new(json!({
        "pre_plan_resource": {"result": {"status": "pass", "metadata": metadata}},
        "post_plan_resource": {"result": {"status": "warn", "message": "big", "metadata": too_large}},
    }));
    let fixture = Fixture::new(&[&fake]);
    fixture.configure(false).await;
    let response = fixture.plan(None, Some(new("a"))).await;
    assert_eq!(
        format_diagnostics(&response.diagnostics),
        ["warning [fake] store_thing a: big | "],
        "the result counts nevertheless"
    );
    fixture.finish().await;
    let report = fixture.read_report();
    let of = |kind: &str, hook: &str| {
        let found = report.iter().find(|line| line["kind"] == kind && line["hook"] == hook);
        found.unwrap_or_else(|| panic!("{kind} {hook}")).clone()
    };
    assert_eq!(of("event", "pre_plan_resource")["params"]["proposed_state"]["name"], "a");
    let response = of("answer", "pre_plan_resource");
    let fields = ["run", "subject", "integration", "status", "effect"].map(|name| response[name].as_str().unwrap());
    assert_eq!(fields, ["run-1", "store_thing a", "fake", "pass", "noted"]);
    assert_eq!(response["metadata"], json!({"monthly": 12}));
    assert_eq!(of("answer", "post_plan_resource").get("metadata"), None);
    assert!(!format!("{report:?}{:?}", fake.received_messages()).contains("hunter2"));
}

#[tokio::test]
async fn unavailable_integration_respects_fail_mode() {
    let mut soft = FakeIntegration::new(json!({}));
    soft.integration.program = Program::Command(vec!["./is-not-there".into()]);
    let mut hard = FakeIntegration::new(json!({}));
    (hard.integration.program, hard.integration.fail_mode) = (soft.integration.program.clone(), FailMode::Hard);
    let fixture = Fixture::new(&[&soft]);
    let first = format_diagnostics(&fixture.plan(None, Some(new("a"))).await.diagnostics);
    assert!(
        first.len() == 1 && first[0].starts_with("warning [fake] store_thing a: pre-plan hook failed:"),
        "{first:?}"
    );
    assert!(first[0].ends_with("continues because the integration's fail_mode is \"soft\"."), "{first:?}");
    assert_eq!(fixture.plan(None, Some(new("b"))).await.diagnostics, Diagnostics::new());
    assert_eq!(*fixture.store.requests.lock().unwrap(), ["plan", "plan"]);
    let fixture = Fixture::new(&[&hard]);
    for name in ["a", "b"] {
        let denied = format_diagnostics(&fixture.plan(None, Some(new(name))).await.diagnostics);
        assert!(
            denied[0].starts_with(&format!("error [fake] store_thing {name}: pre-plan hook failed:")),
            "{denied:?}"
        );
    }
    assert!(fixture.store.requests.lock().unwrap().is_empty());
}

#[tokio::test]
async fn timeout_warns_or_fails_each_call() {
    let silent = json!({"pre_apply_resource": {"silent": true}, "post_apply_resource": {"silent": true}});
    for (mut fake, word) in [(FakeIntegration::new(silent.clone()), "warning"), (FakeIntegration::new(silent), "error")]
    {
        fake = fake.with_timeout(300);
        fake.integration.hooks = Some([Hook::PreApply, Hook::PostApply].into());
        fake.integration.fail_mode = if word == "error" { FailMode::Hard } else { FailMode::Soft };
        let fixture = Fixture::new(&[&fake]);
        fixture.configure(true).await;
        let messages = format_diagnostics(&fixture.apply(None, Some(new("a"))).await.diagnostics);
        let expected = format!("{word} [fake] store_thing a: pre-apply hook failed: ");
        assert!(messages[0].starts_with(&expected) && messages[0].contains("0.3s"), "{messages:?}");
        assert_eq!(fixture.store.requests.lock().unwrap().contains(&"apply"), word == "warning");
        fixture.finish().await;
    }
}

#[tokio::test]
async fn reports_disabled_integration_once() {
    let silent = json!({"pre_plan_resource": {"silent": true}, "post_plan_resource": {"silent": true}});
    let mut fake = FakeIntegration::new(silent).with_timeout(300);
    fake.integration.hooks = Some([Hook::PrePlan, Hook::PostPlan].into());
    let fixture = Fixture::new(&[&fake]);
    fixture.configure(false).await;
    let mut messages = Vec::new();
    for name in ["a", "b", "c"] {
        messages.extend(format_diagnostics(&fixture.plan(None, Some(new(name))).await.diagnostics));
    }
    // Before and after the first plan, and before the second.
    let late = |line: &String| line.contains("_plan_resource` timed out after 0.3s");
    assert!(messages.len() == 4 && messages[..3].iter().all(late), "{messages:?}");
    assert!(
        messages[3].contains("store_thing b") && messages[3].contains("is disabled for the rest of this run"),
        "{messages:?}"
    );
    fixture.finish().await;
}

#[tokio::test]
async fn calls_integrations_concurrently() {
    let slow = json!({"pre_plan_resource": {"held": true}});
    let fakes = [FakeIntegration::new(slow.clone()), FakeIntegration::new(slow.clone()), FakeIntegration::new(slow)];
    let fixture = Fixture::new(&fakes.each_ref());
    fixture.configure(false).await;
    // Sequential calls would never reach the second integration.
    let release_together = async {
        for fake in &fakes {
            wait_for_call(fake, "pre_plan_resource").await;
        }
        fakes.iter().for_each(release_response);
    };
    let (response, ()) = tokio::join!(fixture.plan(None, Some(new("a"))), release_together);
    assert_eq!(response.diagnostics, Diagnostics::new());
    fixture.finish().await;
}

#[tokio::test]
async fn replan_events_are_opt_in() {
    let (quiet, mut eager) = (FakeIntegration::new(json!({})), FakeIntegration::new(json!({})));
    eager.integration.replan_events = true;
    let fixture = Fixture::new(&[&quiet, &eager]);
    fixture.configure(true).await;
    fixture.plan(None, Some(new("a"))).await;
    fixture.apply(None, Some(new("a"))).await;
    fixture.finish().await;
    let end = quiet.received_messages().into_iter().find(|line| line["method"] == "apply_stage_complete").unwrap();
    assert_eq!(end["params"]["summary"], "1 created");
    let plans = |fake: &FakeIntegration| {
        received_hooks(fake).into_iter().filter(|event| event.contains("_plan_resource")).count()
    };
    assert_eq!((plans(&quiet), plans(&eager)), (0, 2));
    let event = eager.received_messages().into_iter().find(|line| line["method"] == "pre_plan_resource").unwrap();
    assert_eq!(
        (&event["params"]["run"]["phase"], &event["params"]["run"]["stage"]),
        (&json!("apply"), &json!("apply"))
    );
}

/// Pulumi asks for a diff, for a preview of the change, and plans once more to make it; its updates come after previews.
#[tokio::test]
async fn pulumi_change_is_planned_and_applied_once() {
    let fake = FakeIntegration::new(json!({}));
    let fixture =
        Fixture::for_host(&[&fake], StubProvider::default(), Arc::new(tempfile::tempdir().unwrap()), HostKind::Pulumi);
    let changed = existing_state("a").with_attribute("place", Value::string("roof"));
    fixture.configure(false).await;
    fixture.pulumi_plan(PulumiMethod::Diff, true, changed.clone()).await;
    fixture.pulumi_plan(PulumiMethod::Update, true, changed.clone()).await;
    fixture.finish().await;
    assert_eq!(
        received_hooks(&fake)[2..],
        ["plan_stage_start", "pre_plan_resource", "post_plan_resource update", "plan_stage_complete"]
    );
    let event = fake.received_messages().into_iter().find(|line| line["method"] == "pre_plan_resource").unwrap();
    let resource = &event["params"]["resource"];
    let expected = json!(["store:index:Thing web", "urn", "web", "urn:pulumi:dev::shop::store:index:Thing::web"]);
    assert_eq!(json!([resource["address"], resource["address_source"], resource["name"], resource["urn"]]), expected);

    let update = FakeIntegration::new(json!({}));
    let fixture = Fixture::for_host(&[&update], StubProvider::default(), Arc::clone(&fixture.dir), HostKind::Pulumi);
    fixture.configure(false).await;
    fixture.pulumi_plan(PulumiMethod::Diff, true, changed.clone()).await;
    fixture.pulumi_plan(PulumiMethod::Update, false, changed.clone()).await;
    fixture.apply_with_call(&pulumi_call(PulumiMethod::Update, false), Some(existing_state("a")), Some(changed)).await;
    // What was not known in the preview is asked about when it is, once.
    let cellar = existing_state("a").with_attribute("place", Value::string("cellar"));
    fixture.pulumi_plan(PulumiMethod::Diff, true, cellar.clone()).await;
    fixture.pulumi_plan(PulumiMethod::Diff, true, cellar).await;
    // A program may make what it has not shown in the preview.
    fixture.plan_with_call(&named_pulumi_call("late", PulumiMethod::Create, false), None, Some(new("b"))).await;
    fixture.finish().await;
    let expected = [
        "apply_stage_start",
        "pre_apply_resource update",
        "post_apply_resource update",
        "pre_plan_resource",
        "post_plan_resource update",
        "pre_plan_resource",
        "post_plan_resource create",
        "apply_stage_complete",
    ];
    assert_eq!(received_hooks(&update)[2..], expected);
}

#[tokio::test]
async fn replacement_is_planned_as_new_object() {
    for kind in [HostKind::Terraform, HostKind::Pulumi] {
        let fake = FakeIntegration::new(json!({}));
        let fixture =
            Fixture::for_host(&[&fake], StubProvider::default(), Arc::new(tempfile::tempdir().unwrap()), kind);
        fixture.configure(false).await;

        // The proposed state has a value of the old object that the configuration lacks.
        let config = new("b").with_attribute("place", Value::null(Type::String));
        let request = PlanResourceChangeRequest {
            type_name: "store_thing".into(),
            prior_state: existing_state("a").into(),
            proposed_new_state: existing_state("b").into(),
            config: config.into(),
            ..Default::default()
        };
        let call = if kind == HostKind::Pulumi { pulumi_call(PulumiMethod::Diff, true) } else { Call::new() };
        fixture.provider.plan_resource_change(&call, request).await.unwrap();
        fixture.finish().await;

        let event = fake.received_messages().into_iter().find(|line| line["method"] == "post_plan_resource").unwrap();
        assert_eq!(event["params"]["action"], "replace");
        assert_eq!(event["params"]["planned_state"], json!({"name": "b", "place": null}));
    }
}

/// Without a preview the first change ends the plan, and what is planned after it is planned for the first time.
#[tokio::test]
async fn pulumi_plans_every_change_without_preview() {
    let fake = FakeIntegration::new(json!({}));
    let fixture =
        Fixture::for_host(&[&fake], StubProvider::default(), Arc::new(tempfile::tempdir().unwrap()), HostKind::Pulumi);
    fixture.configure(false).await;
    let create = named_pulumi_call("first", PulumiMethod::Create, false);
    fixture.plan_with_call(&create, None, Some(new("b"))).await;
    fixture.apply_with_call(&create, None, Some(new("b"))).await;
    let changed = existing_state("a").with_attribute("place", Value::string("roof"));
    fixture.pulumi_plan(PulumiMethod::Diff, true, changed.clone()).await;
    fixture.pulumi_plan(PulumiMethod::Update, false, changed).await;
    fixture.finish().await;
    let expected = [
        "plan_stage_start",
        "pre_plan_resource",
        "post_plan_resource create",
        "plan_stage_complete",
        "apply_stage_start",
        "pre_apply_resource create",
        "post_apply_resource create",
        "pre_plan_resource",
        "post_plan_resource update",
        "apply_stage_complete",
    ];
    assert_eq!(received_hooks(&fake)[2..], expected);
}

/// A host may end a provider's process while it asks about the end of its plan. Only who is hard is waited for.
#[tokio::test]
async fn pending_hard_response_blocks_apply() {
    let silent = || json!({"plan_stage_complete": {"silent": true}});
    let never = hard_integration(silent()).with_timeout(600_000);
    let (agreed, soft) = (hard_integration(json!({})), FakeIntegration::new(silent()).with_timeout(600_000));
    for (fakes, is_denied) in [(vec![&never], true), (vec![&agreed, &soft], false)] {
        let fixture = Fixture::new(&fakes);
        fixture.configure(false).await;
        let run = RunFolder::at(fixture.dir.path().join("run"), "run-1").unwrap();
        let is_asked = || fakes[0].called_methods().contains(&"plan_stage_complete".to_owned());
        let cut_off = async {
            while !is_asked() || run.apply_denied().is_some() != is_denied {
                tokio::time::sleep(std::time::Duration::from_millis(10)).await;
            }
        };
        tokio::select! {
            () = fixture.hooks.finish() => panic!("somebody is silent"),
            () = cut_off => {}
        }
        assert_eq!(
            run.apply_denied().map(|verdict| verdict.integration),
            is_denied.then(|| never.integration.name.clone())
        );
    }
}

#[tokio::test]
async fn redacts_responses_despite_full_values() {
    let mut fake = FakeIntegration::new(json!({"pre_plan_resource": {
        "log": {"level": "warn", "message": "saw hunter2-hunter2"},
        "result": {"status": "warn", "message": "it is hunter2-hunter2", "metadata": {"found": "hunter2-hunter2"}},
    }}));
    fake.integration.values = ValueMode::Full;
    let fixture = Fixture::new(&[&fake]);
    let request = PlanResourceChangeRequest {
        type_name: "store_thing".into(),
        config: new("a").into(),
        proposed_new_state: new("a").into(),
        ..Default::default()
    };
    let log = Arc::new(crate::support::CapturedLog::default());
    let call = Call::new().with_log(Arc::clone(&log) as _);
    let response = fixture.provider.plan_resource_change(&call, request).await.unwrap();
    fixture.finish().await;
    assert!(format!("{:?}", fake.received_messages()).contains("hunter2-hunter2"), "it sees full values");
    assert!(log.contains("saw (sensitive)"), "{:?}", log.lines());
    assert!(format_diagnostics(&response.diagnostics)[0].contains("it is (sensitive)"));
    let message =
        format!("{:?} {:?} {:?}", fixture.read_report(), log.lines(), format_diagnostics(&response.diagnostics));
    assert!(message.contains("\"found\": String(\"(sensitive)\")") && !message.contains("hunter2"), "{message}");
}

#[tokio::test]
async fn hidden_values_also_hide_id() {
    let mut fake = FakeIntegration::new(json!({}));
    fake.integration.values = ValueMode::None;
    let fixture = Fixture::new(&[&fake]);
    fixture.read(existing_state("a")).await;
    fixture.finish().await;
    let event = fake.received_messages().into_iter().find(|line| line["method"] == "post_refresh_resource").unwrap();
    assert_eq!(event["params"]["resource"]["id"], Json::Null);
    assert!(!event.to_string().contains("id-1"), "{event}");
}

#[tokio::test]
async fn interrupt_respects_grace_period() {
    let mut fake = hard_integration(json!({"pre_apply_resource": {"silent": true}})).with_timeout(600_000);
    fake.limits.grace = std::time::Duration::from_millis(300);
    let fixture = Fixture::new(&[&fake]);
    fixture.configure(true).await;
    let interrupt = async {
        while !fake.called_methods().contains(&"pre_apply_resource".to_owned()) {
            tokio::time::sleep(std::time::Duration::from_millis(10)).await;
        }
        fixture.provider.stop_provider(&Call::new(), StopProviderRequest {}).await.ok();
    };
    let (response, ()) = tokio::join!(fixture.apply(None, Some(new("a"))), interrupt);
    let expected = "error store_thing a: skipped because the run was interrupted before all integrations responded | ";
    assert_eq!(format_diagnostics(&response.diagnostics), [expected]);
    assert_eq!(*fixture.store.requests.lock().unwrap(), ["configure"]);
    fixture.finish().await;
    assert_eq!(fake.received_messages().last().unwrap()["params"], json!({"reason": "interrupted"}));
}
