use super::*;

#[tokio::test]
async fn validates_and_plans_create() {
    let (step, requests) =
        with_host(FakeProvider::default(), async |resource| resource.plan(&config("a"), None).await).await;
    let plan = step.value.unwrap();
    assert_eq!((plan.action, plan.after), (Action::Create, thing_value("a", Value::unknown(Type::String))));
    assert_eq!(requests, [r#"validate "a""#, r#"plan nothing to "a""#]);
}

#[tokio::test]
async fn detects_no_op_and_update() {
    let (actions, _) = with_host(FakeProvider::default(), async |resource| {
        let mut actions = Vec::new();
        for name in ["a", "b"] {
            actions.push(resource.plan(&config(name), Some(&state("a", "1"))).await.value.unwrap().action);
        }
        actions
    })
    .await;
    assert_eq!(actions, [Action::NoOp, Action::Update]);
}

#[tokio::test]
async fn replacement_is_planned_twice() {
    let (step, requests) =
        with_host(replacing_provider(), async |resource| resource.plan(&config("b"), Some(&state("a", "1"))).await)
            .await;
    let plan = step.value.unwrap();
    assert_eq!(plan.action, Action::Replace);
    assert_eq!(plan.after, thing_value("b", Value::unknown(Type::String)), "the new object's id is not the old one's");
    assert_eq!(plan.private, Bytes::from_static(b"p++"), "private data of the first leg goes into the second");
    assert_eq!(requests, [r#"validate "b""#, r#"plan "a" to "b""#, r#"plan nothing to "b""#]);
}

#[tokio::test]
async fn replaces_tainted_object() {
    let tainted = ResourceState { tainted: true, ..state("a", "1") };
    let (step, requests) =
        with_host(FakeProvider::default(), async |resource| resource.plan(&config("a"), Some(&tainted)).await).await;
    assert_eq!(step.value.unwrap().action, Action::Replace);
    assert_eq!(requests, [r#"validate "a""#, r#"plan nothing to "a""#]);
}

#[tokio::test]
async fn invalid_plan_reports_violated_rule() {
    type ResponseMutator = fn(PlanResourceChangeResponse) -> PlanResourceChangeResponse;
    let cases: [(ResponseMutator, Rule); 6] = [
        (
            |r| PlanResourceChangeResponse { planned_state: thing_value("z", Value::null(Type::String)).into(), ..r },
            Rule::PlanAttribute,
        ),
        (|r| PlanResourceChangeResponse { planned_state: Value::null(Type::Dynamic).into(), ..r }, Rule::PlanExistence),
        (|r| PlanResourceChangeResponse { planned_state: Value::string("x").into(), ..r }, Rule::Conformance),
        (|r| PlanResourceChangeResponse { deferred: Some(Deferred::Unknown), ..r }, Rule::Deferral),
        (
            |r| {
                let planned = decode_thing(&r.planned_state).with_attribute("key", Value::string("s"));
                PlanResourceChangeResponse { planned_state: planned.into(), ..r }
            },
            Rule::WriteOnly,
        ),
        (
            |r| PlanResourceChangeResponse { requires_replace: vec![Path::root().attribute("nowhere")], ..r },
            Rule::RequiresReplacePath,
        ),
    ];
    for (broken, rule) in cases {
        let fake = FakeProvider { plan: Box::new(move |_, response| broken(response)), ..FakeProvider::default() };
        let (step, _) =
            with_host(fake, async |resource| resource.plan(&config("b"), Some(&state("a", "1"))).await).await;
        assert!(step.value.is_none(), "{rule:?}");
        assert_eq!(violated_rules(&step.report), [rule]);
        let error = step.report.diagnostics.errors().next().unwrap();
        assert!(error.detail.contains("fake_thing.x") && error.summary == rule.summary(), "{error:?}");
    }
}

/// A report shows the violation, its path and the exchanges, without secrets.
#[tokio::test]
async fn report_shows_violation_without_secrets() {
    let fake = FakeProvider {
        plan: Box::new(|_, response| PlanResourceChangeResponse {
            planned_state: thing_value("z", Value::null(Type::String))
                .with_attribute("pin", Value::string("1234"))
                .into(),
            ..response
        }),
        ..FakeProvider::default()
    };
    let secret = config("a").with_attribute("pin", Value::string("1234"));
    let (step, _) = with_host(fake, async |resource| resource.plan(&secret, None).await).await;
    assert_eq!(
        step.report.to_string(),
        r#"error: Provider produced invalid plan (at name)
  fake_thing.x: name: planned value "z" does not match config value "a".
  This is a bug in the provider. Report it to the provider developers.
ValidateResourceConfig fake_thing
  -> config: {"id": null(string), "key": null(string), "name": "a", "pin": (sensitive)}
PlanResourceChange fake_thing
  -> prior state: null
  -> config: {"id": null(string), "key": null(string), "name": "a", "pin": (sensitive)}
  -> proposed new state: {"id": null(string), "key": null(string), "name": "a", "pin": (sensitive)}
  <- planned state: {"id": null(string), "key": null(string), "name": "z", "pin": (sensitive)}
  violation (PlanAttribute): name: planned value "z" does not match config value "a"
"#
    );
}

#[tokio::test]
async fn assertions_panic_on_unexpected_outcome() {
    let (plans, _) = with_host(replacing_provider(), async |resource| {
        [resource.plan(&config("b"), None).await, resource.plan(&config("b"), None).await]
    })
    .await;
    let outcome = |expect: fn(Step<Option<Plan>>)| {
        let step = plans[0].clone();
        std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| expect(step))).is_ok()
    };
    assert!(outcome(|step| drop(step.expect_ok())) && outcome(|step| drop(step.expect_some())));
    assert!(!outcome(Step::expect_none) && !outcome(|step| drop(step.expect_error("wrong"))));
    assert!(!outcome(|step| drop(step.expect_violation(Rule::PlanAttribute))));
    let mut broken = plans[1].clone();
    broken.report.add_violations("x", vec![Violation::new(Rule::PlanAttribute, Path::root(), "wrong")]);
    let outcome = |expect: fn(Step<Option<Plan>>)| {
        let step = broken.clone();
        std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| expect(step))).is_ok()
    };
    assert!(!outcome(|step| drop(step.expect_ok())) && !outcome(Step::expect_none));
    assert!(outcome(|step| drop(step.expect_error("wrong"))) && !outcome(|step| drop(step.expect_error("right"))));
    assert!(outcome(|step| drop(step.expect_violation(Rule::PlanAttribute))));
    assert!(!outcome(|step| drop(step.expect_violation(Rule::PlanBlock))));
}

#[tokio::test]
async fn tolerates_legacy_type_system() {
    let fake = FakeProvider {
        plan: Box::new(|_, response| PlanResourceChangeResponse {
            planned_state: thing_value("z", Value::null(Type::String)).into(),
            legacy_type_system: true,
            ..response
        }),
        ..FakeProvider::default()
    };
    let (step, _) = with_host(fake, async |resource| resource.plan(&config("a"), None).await).await;
    assert!(!step.report.failed() && step.value.is_some());
}

#[tokio::test]
async fn destroy_plan_requires_capability() {
    for plan_destroy in [false, true] {
        let fake = FakeProvider { plan_destroy, ..FakeProvider::default() };
        let (step, requests) = with_host(fake, async |resource| resource.plan_destroy(&state("a", "1")).await).await;
        assert_eq!(step.value.unwrap().action, Action::Delete);
        assert_eq!(requests.len(), usize::from(plan_destroy));
    }
}

#[tokio::test]
async fn missing_response_is_an_error() {
    struct UnresponsiveProvider;
    #[async_trait]
    impl Provider for UnresponsiveProvider {}
    let diagnostics = Host::start(Arc::new(UnresponsiveProvider), HostOptions::default()).await.err().unwrap();
    assert!(diagnostics.errors().next().unwrap().detail.contains("does not implement GetProviderSchema"));
}

#[tokio::test]
async fn observers_see_marked_values() {
    #[derive(Default)]
    struct RecordingObserver(Mutex<Vec<String>>);
    impl Observer for RecordingObserver {
        fn answered(&self, exchange: &Exchange) {
            self.0.lock().unwrap().push(format!("{exchange:?}"));
        }
    }
    let seen = Arc::new(RecordingObserver::default());
    let options = HostOptions { observer: Arc::clone(&seen) as _, ..HostOptions::default() };
    let host = Host::start(Arc::new(FakeProvider::default()), options).await.unwrap();
    let resource = host.resource("fake_thing", "x").unwrap();
    let secret =
        config("a").with_attribute("pin", Value::string("hunter2")).with_attribute("key", Value::string("hunter3"));
    let plan = resource.plan(&secret, None).await.value.unwrap();
    let applied = resource.apply(&plan, &secret).await;
    assert!(!applied.report.failed(), "{:?}", applied.report);
    let seen = seen.0.lock().unwrap().join("\n");
    assert!(seen.contains("ApplyResourceChange") && seen.contains("(sensitive)"));
    assert!(!seen.contains("hunter"), "{seen}");
}
