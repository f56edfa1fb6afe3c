use super::*;

/// Plans and applies.
async fn apply(
    fake: FakeProvider,
    name: &str,
    prior: Option<ResourceState>,
) -> (Step<Option<ResourceState>>, Vec<String>) {
    with_host(fake, async |resource| {
        let plan = resource.plan(&config(name), prior.as_ref()).await.value.unwrap();
        resource.apply(&plan, &config(name)).await
    })
    .await
}

#[tokio::test]
async fn replans_create_before_apply() {
    let (step, requests) = apply(FakeProvider::default(), "a", None).await;
    let created = step.value.unwrap();
    assert_eq!(created.value, thing_value("a", Value::string("1")));
    assert_eq!((created.private, created.tainted), (Bytes::from_static(b"stored"), false));
    let twice = [r#"validate "a""#, r#"plan nothing to "a""#];
    let expected: Vec<&str> = twice.into_iter().chain(twice).chain([r#"apply nothing to "a" with "+""#]).collect();
    assert_eq!(requests, expected);
}

#[tokio::test]
async fn no_op_sends_no_apply_request() {
    let (step, requests) = apply(FakeProvider::default(), "a", Some(state("a", "1"))).await;
    assert_eq!(step.value, Some(state("a", "1")));
    assert_eq!(requests.len(), 2, "only the plan: {requests:?}");
}

#[tokio::test]
async fn replacement_deletes_before_creating() {
    let (step, requests) = apply(replacing_provider(), "b", Some(state("a", "9"))).await;
    assert!(!step.report.failed(), "{:?}", step.report.diagnostics);
    assert_eq!(step.value.unwrap().value, thing_value("b", Value::string("1")));
    let applies: Vec<_> = requests.iter().filter(|line| line.starts_with("apply")).collect();
    assert_eq!(applies, [r#"apply "a" to nothing with "p++""#, r#"apply nothing to "b" with "+""#]);
}

#[tokio::test]
async fn rejects_inconsistent_final_plan() {
    let first = std::sync::atomic::AtomicBool::new(true);
    let fake = FakeProvider {
        plan: Box::new(move |_, response| {
            let id = if first.swap(false, std::sync::atomic::Ordering::SeqCst) { "1" } else { "2" };
            PlanResourceChangeResponse { planned_state: thing_value("a", Value::string(id)).into(), ..response }
        }),
        ..FakeProvider::default()
    };
    let (step, requests) = apply(fake, "a", None).await;
    assert_eq!((step.value, violated_rules(&step.report)), (None, vec![Rule::FinalPlan]));
    assert!(!requests.iter().any(|line| line.starts_with("apply")));
}

#[tokio::test]
async fn partial_create_is_tainted() {
    let fake = FakeProvider {
        apply: Box::new(|_, response| ApplyResourceChangeResponse {
            diagnostics: error_diagnostics("half done"),
            ..response
        }),
        ..FakeProvider::default()
    };
    let (step, _) = apply(fake, "a", None).await;
    assert!(step.report.failed());
    let left = step.value.unwrap();
    assert!(left.tainted);
    assert_eq!(left.value, thing_value("a", Value::string("1")));
}

#[tokio::test]
async fn failed_update_keeps_returned_or_prior_state() {
    for (result, expected) in [(Some("half"), "half"), (None, "a")] {
        let fake = FakeProvider {
            apply: Box::new(move |_, response| ApplyResourceChangeResponse {
                new_state: result.map(|name| thing_value(name, Value::string("1")).into()).unwrap_or_default(),
                diagnostics: error_diagnostics("no"),
                ..response
            }),
            ..FakeProvider::default()
        };
        let (step, _) = apply(fake, "b", Some(state("a", "1"))).await;
        let left = step.value.unwrap();
        assert_eq!((left.value, left.tainted), (thing_value(expected, Value::string("1")), false));
    }
}

#[tokio::test]
async fn failed_delete_keeps_state() {
    let fake = FakeProvider {
        apply: Box::new(|request, response| ApplyResourceChangeResponse {
            new_state: request.prior_state.clone(),
            diagnostics: error_diagnostics("in use"),
            ..response
        }),
        ..FakeProvider::default()
    };
    let (step, _) = with_host(fake, async |resource| resource.destroy(&state("a", "1")).await).await;
    assert_eq!(step.report.diagnostics.len(), 1, "nothing is said beside the provider's own error");
    assert_eq!(step.value.unwrap().value, state("a", "1").value);
}

#[tokio::test]
async fn invalid_results_fail_and_keep_known_values() {
    let cases = [
        (thing_value("z", Value::string("1")), Rule::AppliedAsPlanned, Some(thing_value("z", Value::string("1")))),
        (
            thing_value("a", Value::unknown(Type::String)),
            Rule::KnownAfterApply,
            Some(thing_value("a", Value::null(Type::String))),
        ),
        (Value::null(schema().implied_type()), Rule::KnownAfterApply, None),
        (
            thing_value("a", Value::string("1")).with_attribute("key", Value::string("s")),
            Rule::WriteOnly,
            Some(thing_value("a", Value::string("1"))),
        ),
    ];
    for (result, rule, kept) in cases {
        let fake = FakeProvider {
            apply: Box::new(move |_, response| ApplyResourceChangeResponse {
                new_state: result.clone().into(),
                ..response
            }),
            ..FakeProvider::default()
        };
        let (step, _) = apply(fake, "a", None).await;
        assert_eq!(violated_rules(&step.report), [rule]);
        assert_eq!(step.value.as_ref().map(|left| &left.value), kept.as_ref());
        assert!(step.value.is_none_or(|left| left.tainted), "a creation with a broken result is replaced");
    }
}

#[tokio::test]
async fn rejects_unknown_config() {
    let (step, requests) = with_host(FakeProvider::default(), async |resource| {
        let open = config("a").with_attribute("name", Value::unknown(Type::String));
        let plan = resource.plan(&open, None).await.value.unwrap();
        resource.apply(&plan, &open).await
    })
    .await;
    assert!(step.report.failed() && step.value.is_none());
    assert!(!requests.iter().any(|line| line.starts_with("apply")));
}

#[tokio::test]
async fn unknown_values_may_become_known() {
    let (step, _) = with_host(FakeProvider::default(), async |resource| {
        let open = config("a").with_attribute("name", Value::unknown(Type::String));
        let plan = resource.plan(&open, None).await.value.unwrap();
        resource.apply(&plan, &config("a")).await
    })
    .await;
    assert_eq!(step.value.unwrap().value, thing_value("a", Value::string("1")));
}
