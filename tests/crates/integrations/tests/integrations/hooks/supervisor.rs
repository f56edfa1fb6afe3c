//! Tests of the engine that provider processes share under `denobridge run`.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use denobridge_core::Diagnostic;
use denobridge_core::cty::Value;
use denobridge_integrations::configuration::FailMode;
use denobridge_integrations::protocol::HostKind;
use denobridge_integrations::run_state::HostProcess;
use denobridge_integrations::supervisor::{Endpoint, Stream, Supervisor, SupervisorOptions};
use denobridge_integrations::{Engine, RemoteEngineOptions};
use serde_json::{Value as Json, json};

use super::fixture::{
    Fixture, StubProvider, engine_options, existing_state, format_diagnostics, hard_integration, new, received_hooks,
    release_response, wait_for_call,
};
use crate::support::{FakeIntegration, wait_until};

pub(super) const OTHER_PROVIDER: &str = "registry.terraform.io/acme/other";

/// A run with a program around it.
pub(super) struct SupervisedRun<'f> {
    fakes: Vec<&'f FakeIntegration>,
    pub dir: Arc<tempfile::TempDir>,
    pub wrapper: Supervisor,
    diagnostics: Arc<Mutex<Vec<Diagnostic>>>,
}

impl<'f> SupervisedRun<'f> {
    pub(super) async fn new(fakes: &[&'f FakeIntegration], command: &str) -> Self {
        Self::with_stream(fakes, command, None).await
    }

    async fn with_stream(fakes: &[&'f FakeIntegration], command: &str, stream: Option<Arc<Stream>>) -> Self {
        let dir = Arc::new(tempfile::tempdir().unwrap());
        let diagnostics: Arc<Mutex<Vec<Diagnostic>>> = Arc::default();
        let reported = Arc::clone(&diagnostics);
        let wrapper = Supervisor::start(SupervisorOptions {
            engine: engine_options(fakes, &dir),
            arguments: command.split(' ').skip(1).map(str::to_owned).collect(),
            token: "word".into(),
            tell: Arc::new(move |diagnostic| reported.lock().unwrap().push(diagnostic.clone())),
            stream: stream.map(|stream| (stream, Arc::new(|| {}) as _)),
            checks: Default::default(),
        });
        Self { fakes: fakes.to_vec(), dir, wrapper: wrapper.await.unwrap(), diagnostics }
    }

    fn connect_engine(&self, fakes: &[&FakeIntegration], kind: HostKind) -> Arc<Engine> {
        let options = engine_options(fakes, &self.dir);
        let endpoint = Endpoint::of(&options.run).unwrap().unwrap();
        let (configuration, run, host) = (options.configuration, options.run, HostProcess::of_process());
        let patience = Duration::from_secs(60);
        Engine::within(endpoint, RemoteEngineOptions { configuration, run, host, kind, patience })
    }

    /// A provider process of the run.
    pub(super) fn connect_provider(&self, address: &str, kind: HostKind) -> Fixture {
        let engine = self.connect_engine(&self.fakes, kind);
        Fixture::with_engine(engine, address, StubProvider::default(), Arc::clone(&self.dir), kind)
    }

    fn diagnostic_summaries(&self) -> Vec<String> {
        self.diagnostics.lock().unwrap().iter().map(|diagnostic| diagnostic.summary.clone()).collect()
    }
}

fn received_events(fake: &FakeIntegration) -> Vec<Json> {
    let events = fake.received_messages().into_iter().filter(|line| line["params"].get("run").is_some());
    events.filter(|line| line["method"] != "initialize").collect()
}

fn hook_params<'e>(events: &'e [Json], hook: &str) -> Vec<&'e Json> {
    events.iter().filter(|event| event["method"] == hook).map(|event| &event["params"]).collect()
}

#[tokio::test]
async fn merges_stages_and_counts_across_providers() {
    let fake = FakeIntegration::new(json!({}));
    let run = SupervisedRun::new(&[&fake], "terraform apply").await;
    let kind = HostKind::Terraform;
    let (one, other) =
        (run.connect_provider(super::fixture::PROVIDER_ADDRESS, kind), run.connect_provider(OTHER_PROVIDER, kind));
    one.configure(false).await;
    other.configure(false).await;
    one.plan(None, Some(new("a"))).await;
    one.finish().await;
    other.plan(None, Some(new("b"))).await;
    other.finish().await;
    let (one, other) =
        (run.connect_provider(super::fixture::PROVIDER_ADDRESS, kind), run.connect_provider(OTHER_PROVIDER, kind));
    one.configure(true).await;
    one.apply(None, Some(new("a"))).await;
    one.finish().await;
    other.configure(true).await;
    other.apply(None, Some(new("b"))).await;
    other.finish().await;
    assert!(!run.wrapper.finish().await);
    assert_eq!(fake.process_ids().len(), 1, "one process for the whole run");
    assert_eq!(
        received_hooks(&fake),
        [
            "init_stage_start",
            "init_stage_complete",
            "plan_stage_start",
            "pre_plan_resource",
            "post_plan_resource create",
            "pre_plan_resource",
            "post_plan_resource create",
            "plan_stage_complete",
            "apply_stage_start",
            "pre_apply_resource create",
            "post_apply_resource create",
            "pre_apply_resource create",
            "post_apply_resource create",
            "apply_stage_complete",
        ]
    );
    let events = received_events(&fake);
    let numbers: Vec<u64> = events.iter().map(|event| event["params"]["run"]["seq"].as_u64().unwrap()).collect();
    assert_eq!(numbers, (1..=14).collect::<Vec<_>>(), "one sequence");
    for hook in ["plan_stage_complete", "apply_stage_complete"] {
        let complete = hook_params(&events, hook)[0];
        assert_eq!((&complete["counts"]["create"], &complete["run"]["provider"]), (&json!(2), &Json::Null));
        assert_eq!((&complete["operation"], &complete["run"]["id"]), (&json!("apply"), &json!("run-1")));
    }
    let providers = hook_params(&events, "pre_apply_resource");
    let address = |event: &Json| event["run"]["provider"]["address"].clone();
    assert_eq!(
        (address(providers[0]), address(providers[1])),
        (json!(super::fixture::PROVIDER_ADDRESS), json!(OTHER_PROVIDER))
    );
}

#[tokio::test]
async fn scoped_integration_starts_with_its_provider() {
    let mut fake = FakeIntegration::new(json!({}));
    fake.integration.providers = vec!["other".into()];
    let run = SupervisedRun::new(&[&fake], "terraform plan").await;
    let (one, other) = (
        run.connect_provider(super::fixture::PROVIDER_ADDRESS, HostKind::Terraform),
        run.connect_provider(OTHER_PROVIDER, HostKind::Terraform),
    );
    one.configure(false).await;
    one.plan(None, Some(new("a"))).await;
    assert!(fake.received_messages().is_empty(), "nothing is started for others");
    other.configure(false).await;
    one.finish().await;
    other.finish().await;
    run.wrapper.finish().await;
    assert_eq!(
        received_hooks(&fake),
        ["init_stage_start", "init_stage_complete", "plan_stage_start", "plan_stage_complete"]
    );
}

#[tokio::test]
async fn plan_rejection_precedes_apply_events() {
    let fake =
        hard_integration(json!({"plan_stage_complete": {"result": {"status": "fail", "message": "over budget"}}}));
    let run = SupervisedRun::new(&[&fake], "terraform apply").await;
    for address in [super::fixture::PROVIDER_ADDRESS, OTHER_PROVIDER] {
        let plan = run.connect_provider(address, HostKind::Terraform);
        plan.configure(false).await;
        plan.plan(None, Some(new("a"))).await;
        plan.finish().await;
    }
    assert!(run.diagnostic_summaries().is_empty(), "the plan of all providers is not complete yet");
    for address in [super::fixture::PROVIDER_ADDRESS, OTHER_PROVIDER] {
        let apply = run.connect_provider(address, HostKind::Terraform);
        let expected = super::fixture::REJECTED_PLAN_ERROR;
        assert_eq!(format_diagnostics(&apply.configure(true).await), [expected]);
        assert!(apply.store.requests.lock().unwrap().is_empty());
        apply.finish().await;
    }
    assert_eq!(run.diagnostic_summaries(), ["[fake] plan-stage-complete: over budget"]);
    let (diagnostics, wrapper) = (Arc::clone(&run.diagnostics), run.wrapper);
    assert!(wrapper.finish().await, "the command must not succeed");
    assert_eq!(diagnostics.lock().unwrap().len(), 1);
}

#[tokio::test]
async fn plan_rejection_survives_provider_disconnect() {
    let no = json!({"held": true, "result": {"status": "fail", "message": "over budget"}});
    let fake = hard_integration(json!({"plan_stage_complete": no}));
    let run = SupervisedRun::new(&[&fake], "terraform apply").await;
    let kind = HostKind::Terraform;
    let plan = run.connect_provider(super::fixture::PROVIDER_ADDRESS, kind);
    plan.configure(false).await;
    plan.plan(None, Some(new("a"))).await;
    plan.finish().await;
    let (one, other) =
        (run.connect_provider(super::fixture::PROVIDER_ADDRESS, kind), run.connect_provider(OTHER_PROVIDER, kind));
    tokio::select! {
    _ = one.configure(true) => panic!("the provider did not wait for the verdict"),
    () = wait_for_call(&fake, "plan_stage_complete") => {}
    }
    one.finish().await;
    release_response(&fake);
    let messages = format_diagnostics(&other.configure(true).await);
    assert!(messages[0].contains("rejected the plan"), "{messages:?}");
    other.finish().await;
    assert!(run.wrapper.finish().await);
    assert_eq!(received_hooks(&fake).iter().filter(|hook| *hook == "plan_stage_complete").count(), 1);
}

#[tokio::test]
async fn stage_start_denial_blocks_every_provider() {
    let fake =
        hard_integration(json!({"plan_stage_start": {"result": {"status": "fail", "message": "not on fridays"}}}));
    let run = SupervisedRun::new(&[&fake], "terraform plan").await;
    for address in [super::fixture::PROVIDER_ADDRESS, OTHER_PROVIDER] {
        let plan = run.connect_provider(address, HostKind::Terraform);
        assert_eq!(
            format_diagnostics(&plan.configure(false).await),
            ["error [fake] plan-stage-start: not on fridays | \
             If Terraform also reports \"Invalid provider configuration\", this error is the cause."]
        );
        plan.finish().await;
    }
    run.wrapper.finish().await;
    assert_eq!(received_hooks(&fake).iter().filter(|hook| *hook == "plan_stage_start").count(), 1);
}

#[tokio::test]
async fn only_destroy_has_two_plan_stages() {
    for (command, passes) in [("terraform destroy", vec![1, 2]), ("tofu apply", vec![1])] {
        let fake = FakeIntegration::new(json!({}));
        let run = SupervisedRun::new(&[&fake], command).await;
        for _ in 0..2 {
            let plan = run.connect_provider(super::fixture::PROVIDER_ADDRESS, HostKind::Terraform);
            plan.configure(false).await;
            plan.plan(None, Some(new("a"))).await;
            plan.finish().await;
        }
        run.wrapper.finish().await;
        let events = received_events(&fake);
        let complete = hook_params(&events, "plan_stage_complete");
        let seen: Vec<(u64, u64)> = complete
            .iter()
            .map(|one| (one["run"]["pass"].as_u64().unwrap(), one["counts"]["create"].as_u64().unwrap()))
            .collect();
        assert_eq!(seen, passes.iter().map(|pass| (*pass, 1)).collect::<Vec<_>>(), "{command}");
    }
}

#[tokio::test]
async fn preview_completes_when_providers_disconnect() {
    let fake = FakeIntegration::new(json!({}));
    let run = SupervisedRun::new(&[&fake], "pulumi up").await;
    let (one, other) = (
        run.connect_provider(super::fixture::PROVIDER_ADDRESS, HostKind::Pulumi),
        run.connect_provider(OTHER_PROVIDER, HostKind::Pulumi),
    );
    one.configure(false).await;
    other.configure(false).await;
    // Pulumi says so at the end of every deployment; nobody has interrupted anything.
    one.hooks.engine().interrupt();
    one.finish().await;
    assert!(!received_hooks(&fake).contains(&"plan_stage_complete".to_owned()));
    other.finish().await;
    wait_until("the plan is complete", || received_hooks(&fake).contains(&"plan_stage_complete".to_owned())).await;
    let update = run.connect_provider(super::fixture::PROVIDER_ADDRESS, HostKind::Pulumi);
    update.configure(false).await;
    update.finish().await;
    run.wrapper.finish().await;
    let stages = ["init_stage_start", "init_stage_complete", "plan_stage_start", "plan_stage_complete"];
    assert_eq!(received_hooks(&fake), [&stages[..], &["apply_stage_start", "apply_stage_complete"]].concat());
    assert_eq!(fake.received_messages().last().unwrap()["params"]["reason"], "complete");
}

#[tokio::test]
async fn redacts_provider_secrets_from_responses() {
    let mut fake = FakeIntegration::new(json!({"post_plan_resource": {"result": {
        "status": "warn", "message": "hunter2-hunter2 is short", "metadata": {"token": "hunter2-hunter2"} }}}));
    fake.integration.values = denobridge_integrations::configuration::ValueMode::Full;
    let run = SupervisedRun::new(&[&fake], "terraform plan").await;
    let plan = run.connect_provider(super::fixture::PROVIDER_ADDRESS, HostKind::Terraform);
    plan.configure(false).await;
    let response = plan.plan(None, Some(new("a"))).await;
    let messages = format_diagnostics(&response.diagnostics);
    assert!(messages.iter().any(|line| line.contains("(sensitive) is short")), "{messages:?}");
    plan.finish().await;
    let dir = Arc::clone(&run.dir);
    run.wrapper.finish().await;
    let report = std::fs::read_to_string(dir.path().join("report/run-1.jsonl")).unwrap();
    assert!(!report.contains("hunter2") && report.contains("(sensitive)"), "{report}");
}

#[tokio::test]
async fn uses_addresses_from_terraform_output() {
    let mut fake = FakeIntegration::new(json!({}));
    fake.integration.replan_events = true;
    let stream: Arc<Stream> = Arc::default();
    let run = SupervisedRun::with_stream(&[&fake], "terraform apply -json", Some(Arc::clone(&stream))).await;
    let line = |kind: &str, address: &str, action: &str, id: &str| {
        let resource = json!({
            "addr": address, "module": "module.m", "resource_type": "store_thing", "resource_name": "web",
        });
        let hook = json!({"resource": resource, "action": action, "id_key": "id", "id_value": id});
        json!({"type": kind, "hook": hook}).to_string().into_bytes()
    };
    let apply = run.connect_provider(super::fixture::PROVIDER_ADDRESS, HostKind::Terraform);
    apply.configure(true).await;
    stream.take(&line("apply_start", "module.m.store_thing.web", "create", ""));
    // Terraform says nothing before it plans again, so this may be anything else.
    apply.plan(None, Some(new("z"))).await;
    apply.apply(None, Some(new("a"))).await;
    stream.take(&line("apply_complete", "module.m.store_thing.web", "create", "id-1"));
    stream.take(&line("apply_start", "module.m.store_thing.b", "create", ""));
    stream.take(&line("apply_start", "module.m.store_thing.c", "create", ""));
    apply.apply(None, Some(new("b"))).await;
    apply
        .apply(Some(existing_state("a")), Some(existing_state("a").with_attribute("place", Value::string("roof"))))
        .await;
    apply.finish().await;
    run.wrapper.finish().await;
    let events = received_events(&fake);
    let about = |event: &Json| {
        let resource = &event["resource"];
        let text = |name: &str| resource[name].as_str().unwrap_or("-").to_owned();
        format!("{} {} {} {}", text("address"), text("name"), text("module_path"), text("address_source"))
    };
    let seen: Vec<String> = ["pre_apply_resource", "post_apply_resource"]
        .iter()
        .flat_map(|hook| hook_params(&events, hook).into_iter().map(about).collect::<Vec<_>>())
        .collect();
    let found = "module.m.store_thing.web web module.m stream";
    // The second could be either of two, and stays so: that it then has the id of the first says nothing.
    assert_eq!(seen, [found, "- - - none", found, found, "- - - none", found]);
    assert_eq!(about(hook_params(&events, "post_plan_resource")[0]), "- - - none");
}

#[tokio::test]
async fn disconnect_respects_fail_mode() {
    for fail_mode in [FailMode::Hard, FailMode::Soft] {
        let mut fake = FakeIntegration::new(json!({}));
        fake.integration.fail_mode = fail_mode;
        let run = SupervisedRun::new(&[&fake], "terraform plan").await;
        let plan = run.connect_provider(super::fixture::PROVIDER_ADDRESS, HostKind::Terraform);
        plan.configure(false).await;
        let late = run.connect_provider(OTHER_PROVIDER, HostKind::Terraform);
        run.wrapper.finish().await;
        let started = std::time::Instant::now();
        let first = format_diagnostics(&plan.plan(None, Some(new("a"))).await.diagnostics);
        let second = format_diagnostics(&late.configure(false).await);
        assert!(started.elapsed() < Duration::from_secs(30), "nothing waits for it");
        let word = if fail_mode == FailMode::Hard { "error" } else { "warning" };
        for messages in [&first, &second] {
            assert!(messages[0].starts_with(&format!("{word} [fake] ")), "{messages:?}");
            assert!(messages[0].contains(" to `denobridge run`: "), "{messages:?}");
        }
        let planned = plan.store.requests.lock().unwrap().contains(&"plan");
        assert_eq!(planned, fail_mode == FailMode::Soft);
    }
}

#[tokio::test]
async fn rejects_mismatched_configuration() {
    let fake = hard_integration(json!({}));
    let run = SupervisedRun::new(&[&fake], "terraform plan").await;
    let mut changed = hard_integration(json!({}));
    changed.integration.values = denobridge_integrations::configuration::ValueMode::Full;
    let engine = run.connect_engine(&[&changed], HostKind::Terraform);
    let plan = Fixture::with_engine(
        engine,
        super::fixture::PROVIDER_ADDRESS,
        StubProvider::default(),
        Arc::clone(&run.dir),
        HostKind::Terraform,
    );
    let messages = format_diagnostics(&plan.configure(false).await);
    assert!(messages[0].contains("loaded a different integration configuration"), "{messages:?}");
    run.wrapper.finish().await;
    assert!(fake.received_messages().is_empty());
}

#[tokio::test]
async fn missing_heartbeat_counts_as_disconnect() {
    let fake = hard_integration(json!({}));
    let dir = Arc::new(tempfile::tempdir().unwrap());
    let options = engine_options(&[&fake], &dir);
    let socket = options.run.path().join("wrapper.sock");
    let _silent = tokio::net::UnixListener::bind(&socket).unwrap();
    let endpoint = json!({"place": {"unix": socket}, "token": "word"});
    std::fs::write(options.run.path().join("wrapper.json"), endpoint.to_string()).unwrap();
    let endpoint = Endpoint::of(&options.run).unwrap().unwrap();
    let (configuration, run, host) = (options.configuration, options.run, HostProcess::of_process());
    let (kind, patience) = (HostKind::Terraform, Duration::from_secs(1));
    let engine = Engine::within(endpoint, RemoteEngineOptions { configuration, run, host, kind, patience });
    let plan = Fixture::with_engine(engine, super::fixture::PROVIDER_ADDRESS, StubProvider::default(), dir, kind);
    let messages = format_diagnostics(&plan.configure(false).await);
    assert!(messages[0].contains("timed out after 1s |"), "{messages:?}");
    assert!(messages[0].ends_with("\nhint: set DENOBRIDGE_RUN_TIMEOUT to a larger number of seconds"), "{messages:?}");
}

#[tokio::test]
async fn reports_page_write_failure_at_exit() {
    let run = SupervisedRun::new(&[], "terraform plan").await;
    let dir = run.dir.path().join("report");
    std::fs::create_dir_all(dir.join("run-1.html")).unwrap();
    let process = run.connect_provider(OTHER_PROVIDER, HostKind::Terraform);
    process.configure(false).await;
    process.finish().await;
    run.wrapper.finish().await;
    let expected = format!("failed to write the report {}", dir.join("run-1.html").display());
    assert!(run.diagnostics.lock().unwrap()[0].summary.contains(&expected));
    assert_eq!(std::fs::read_dir(dir).unwrap().count(), 2, "the temporary file is removed");
}
