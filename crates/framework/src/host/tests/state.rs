use super::*;

#[tokio::test]
async fn validates_read_results() {
    type StateFactory = fn() -> Value;
    let cases: [(StateFactory, Option<&str>, Vec<Rule>); 4] = [
        (|| thing_value("drifted", Value::string("1")), Some("drifted"), vec![]),
        (|| Value::null(schema().implied_type()), None, vec![]),
        (|| thing_value("a", Value::unknown(Type::String)), Some("a"), vec![Rule::ReadResult]),
        (|| Value::string("x"), Some("a"), vec![Rule::Conformance]),
    ];
    for (result, expected, broken) in cases {
        let fake = FakeProvider {
            read: Box::new(move |_, response| ReadResourceResponse { new_state: result().into(), ..response }),
            ..FakeProvider::default()
        };
        let (step, _) = with_host(fake, async |resource| resource.refresh(&state("a", "1")).await).await;
        assert_eq!(violated_rules(&step.report), broken);
        let name = step.value.as_ref().and_then(|found| found.value.attribute("name")?.as_str());
        assert_eq!(name, expected);
    }
}

#[tokio::test]
async fn import_reads_object_immediately() {
    let imported = |value: Value| ImportResourceStateResponse {
        imported_resources: vec![ImportedResource {
            type_name: "fake_thing".into(),
            state: value.into(),
            ..ImportedResource::default()
        }],
        ..ImportResourceStateResponse::default()
    };
    let fake = FakeProvider { import: imported(thing_value("a", Value::string("7"))), ..FakeProvider::default() };
    let (step, requests) = with_host(fake, async |resource| resource.import("7").await).await;
    assert_eq!(step.value.unwrap().value, thing_value("a", Value::string("7")));
    assert_eq!(requests, ["import 7", r#"read "a""#]);

    let fake = FakeProvider {
        import: imported(thing_value("a", Value::string("7"))),
        read: Box::new(|_, response| ReadResourceResponse { new_state: Default::default(), ..response }),
        ..FakeProvider::default()
    };
    let (step, _) = with_host(fake, async |resource| resource.import("7").await).await;
    assert_eq!(step.report.diagnostics.errors().next().unwrap().summary, "Cannot import non-existent remote object");

    let (step, _) = with_host(FakeProvider::default(), async |resource| resource.import("7").await).await;
    assert_eq!(violated_rules(&step.report), [Rule::Import], "nothing was found");
}

#[tokio::test]
async fn round_trips_through_upgrade() {
    let original = ResourceState { tainted: true, ..state("a", "1") };
    let ((stored, loaded), requests) = with_host(FakeProvider::default(), async |resource| {
        let stored = resource.store(&original).unwrap();
        let json = serde_json::to_string(&stored).unwrap();
        let read: StoredState = serde_json::from_str(&json).unwrap();
        (json, resource.load(&read).await)
    })
    .await;
    assert_eq!(
        stored,
        r#"{"type":"fake_thing","schema_version":2,"attributes":{"id":"1","key":null,"name":"a","pin":null},"private":"cA==","tainted":true}"#
    );
    assert!(!loaded.report.failed(), "{:?}", loaded.report.diagnostics);
    assert_eq!(loaded.value, Some(original));
    assert_eq!(requests, ["upgrade from 2"], "core asks also at the same version");
}

#[tokio::test]
async fn rejects_other_types_and_newer_versions() {
    let (errors, requests) = with_host(FakeProvider::default(), async |resource| {
        let stored = resource.store(&state("a", "1")).unwrap();
        let newer = StoredState { schema_version: 3, ..stored.clone() };
        let other = StoredState { type_name: "fake_other".to_owned(), ..stored };
        let mut errors = Vec::new();
        for stored in [newer, other] {
            let step = resource.load(&stored).await;
            errors.push(step.report.diagnostics.errors().next().unwrap().detail.clone());
        }
        errors
    })
    .await;
    assert!(errors[0].contains("a newer provider wrote the state"), "{errors:?}");
    assert!(errors[1].contains("found resource type fake_other, expected fake_thing"), "{errors:?}");
    assert!(requests.is_empty());
}

#[tokio::test]
async fn checks_config_before_any_request() {
    let (errors, _) = with_host(FakeProvider::default(), async |resource| {
        let written = Value::object([("id", Value::string("mine")), ("nmae", Value::string("a"))]);
        resource.config(&written).unwrap_err()
    })
    .await;
    let summaries: Vec<_> = errors.iter().map(|error| error.summary.as_str()).collect();
    assert_eq!(summaries, ["Value for a read-only attribute", "Unsupported argument"]);
}
