//! The life of an object.

use denobridge_core::planning::Action;
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::{PackageFixture, state_json};

fn bucket_description() -> Json {
    json!({
        "kind": "resource",
        "props": {
            "type": "object",
            "properties": {
                "bucketName": { "type": "string", "x-replaces": true },
                "maxSize": { "type": "integer", "minimum": 1, "default": 10 },
                "class": { "enum": ["hot", "cold"] },
                "owner": { "type": ["string", "null"] },
                "rules": {
                    "type": "array",
                    "items": {
                        "type": "object",
                        "properties": { "fromPort": { "type": "integer", "maximum": 65535 }, "note": { "type": "string" } },
                        "required": ["fromPort"],
                    },
                },
                "source": { "anyOf": [{ "type": "string" }, { "type": "object", "properties": { "gitUrl": { "type": "string" } }, "required": ["gitUrl"] }] },
                "region": { "type": "string" },
            },
            "required": ["bucketName", "owner", "maxSize"],
        },
        "state": {
            "type": "object",
            "properties": { "etag": { "type": "string" }, "region": { "type": "string" }, "sizes": { "type": "array", "items": { "type": "number" } } },
            "required": ["etag", "region"],
        },
        "sensitiveState": { "type": "object", "properties": { "accessKey": { "type": "string" } } },
        "writeOnlyProps": { "type": "object", "properties": { "masterPassword": { "type": "string", "minLength": 3 } } },
    })
}

fn create_response() -> Json {
    json!({ "result": {
        "id": "b-1",
        "state": { "etag": "e1", "region": "eu", "sizes": [1, 2.5] },
        "sensitiveState": { "accessKey": "canary-key" },
    } })
}

#[needs(deno)]
#[tokio::test]
async fn full_lifecycle_with_typed_attributes() {
    let fixture = PackageFixture::new(bucket_description()).await;
    fixture.set_responses(&json!({ "create": create_response() }));
    let given = json!({
        "bucket_name": "a", "class": "hot", "rules": [{ "from_port": 80 }, { "from_port": 443, "note": "tls" }],
        "source": { "gitUrl": "x" }, "master_password": "canary-password",
    });
    let state = fixture.apply_ok(&given, None).await;
    assert_eq!(
        state_json(&state),
        json!({
            "access_key": "canary-key", "bucket_name": "a", "class": "hot", "etag": "e1", "id": "b-1", "max_size": 10,
            "region": "eu", "rules": [{ "from_port": 80, "note": null }, { "from_port": 443, "note": "tls" }], "sizes": [1, 2.5],
            "source": { "gitUrl": "x" }, "write_only_props_version": 1,
        })
    );
    let props = r#"{"bucketName":"a","class":"hot","maxSize":10,"owner":null,"rules":[{"fromPort":80},{"fromPort":443,"note":"tls"}],"source":{"gitUrl":"x"}}"#;
    assert_eq!(
        fixture.take_calls().last().unwrap(),
        &format!(r#"create {{"props":{props},"writeOnlyProps":{{"masterPassword":"canary-password"}}}}"#)
    );
    let (read, diagnostics) = fixture.refresh(&state).await;
    assert!(diagnostics.is_empty(), "{diagnostics:#?}");
    assert_eq!(read.as_ref().map(|read| &read.value), Some(&state.value));
    let sent = fixture.take_calls().remove(0);
    assert!(sent.contains(&format!(r#""props":{props}"#)), "what was not given is not sent: {sent}");
    assert!(sent.contains(r#""state":{"etag":"e1","region":"eu","sizes":[1,2.5]}"#), "{sent}");
    assert!(sent.contains(r#""sensitiveState":{"accessKey":"canary-key"}"#), "{sent}");
    assert_eq!(fixture.plan_ok(&fixture.config(&given), read.as_ref()).await.action, Action::NoOp);
    fixture.take_calls();

    let mut changed = given.clone();
    changed["class"] = json!("cold");
    fixture.set_responses(&json!({ "update": { "result": { "state": { "etag": "e2", "region": "us" } } } }));
    let state = fixture.apply_ok(&changed, read.as_ref()).await;
    assert_eq!((&state_json(&state)["etag"], &state_json(&state)["region"]), (&json!("e2"), &json!("us")));
    let sent = fixture.take_calls().pop().unwrap();
    assert!(sent.contains(&format!(r#""currentProps":{props}"#)) && sent.contains(r#""class":"cold""#), "{sent}");

    let mut renamed = changed.clone();
    renamed["bucket_name"] = json!("b");
    assert_eq!(fixture.plan_ok(&fixture.config(&renamed), Some(&state)).await.action, Action::Replace);
    fixture.take_calls();
    let left = fixture.resource().destroy(&state).await;
    assert!(left.value.is_none() && left.report.diagnostics.is_empty());
    assert!(fixture.take_calls().pop().unwrap().starts_with(r#"delete {"id":"b-1","#));
}

#[needs(deno)]
#[tokio::test]
async fn write_only_change_triggers_update() {
    let fixture = PackageFixture::new(bucket_description()).await;
    fixture.set_responses(
        &json!({ "create": create_response(), "update": { "result": { "state": { "etag": "e2", "region": "eu" } } } }),
    );
    let state = fixture.apply_ok(&json!({ "bucket_name": "a", "master_password": "one-1" }), None).await;
    let config = fixture.config(&json!({ "bucket_name": "a", "master_password": "one-1" }));
    assert_eq!(fixture.plan_ok(&config, Some(&state)).await.action, Action::NoOp);
    let state = fixture.apply_ok(&json!({ "bucket_name": "a", "master_password": "two-2" }), Some(&state)).await;
    assert_eq!(state_json(&state)["write_only_props_version"], json!(2));
    assert!(fixture.take_calls().pop().unwrap().contains(r#""nextWriteOnlyProps":{"masterPassword":"two-2"}"#));
    assert!(!format!("{state:?}").contains("two-2"));
}

#[needs(deno)]
#[tokio::test]
async fn only_configured_version_triggers_update() {
    let fixture = PackageFixture::new(bucket_description()).await;
    fixture.set_responses(
        &json!({ "create": create_response(), "update": { "result": { "state": { "etag": "e2", "region": "eu" } } } }),
    );
    let config = |password: &str, version: u32| json!({ "bucket_name": "a", "master_password": password, "write_only_props_version": version });

    let state = fixture.apply_ok(&config("one-1", 7), None).await;
    assert_eq!(fixture.plan_ok(&fixture.config(&config("two-2", 7)), Some(&state)).await.action, Action::NoOp);

    let state = fixture.apply_ok(&config("two-2", 9), Some(&state)).await;
    assert_eq!(state_json(&state)["write_only_props_version"], json!(9));
    assert!(fixture.take_calls().pop().unwrap().contains(r#""writeOnlyChanged":true"#));
}

#[needs(deno)]
#[tokio::test]
async fn server_chosen_prop_is_not_sent_back() {
    let fixture = PackageFixture::new(bucket_description()).await;
    fixture.set_responses(
        &json!({ "create": create_response(), "update": { "result": { "state": { "etag": "e2", "region": "eu" } } } }),
    );
    let state = fixture.apply_ok(&json!({ "bucket_name": "a" }), None).await;
    assert_eq!(state_json(&state)["region"], json!("eu"));
    fixture.take_calls();
    let state = fixture.apply_ok(&json!({ "bucket_name": "a", "class": "hot" }), Some(&state)).await;
    let sent = fixture.take_calls().pop().unwrap();
    assert!(sent.contains(r#""nextProps":{"bucketName":"a","class":"hot","maxSize":10,"owner":null}"#), "{sent}");
    assert!(sent.contains(r#""currentProps":{"bucketName":"a","maxSize":10,"owner":null}"#), "{sent}");
    // Given by the program, it is the program's, whatever the script answers.
    let state = fixture.apply_ok(&json!({ "bucket_name": "a", "region": "us" }), Some(&state)).await;
    assert_eq!(state_json(&state)["region"], json!("us"));
    assert!(
        fixture
            .take_calls()
            .pop()
            .unwrap()
            .contains(r#""nextProps":{"bucketName":"a","maxSize":10,"owner":null,"region":"us"}"#)
    );
    let (state, _) = fixture.refresh(&state).await;
    assert_eq!(state_json(&state.unwrap())["region"], json!("us"));
}

#[needs(deno)]
#[tokio::test]
async fn invalid_response_fails_but_stores_object() {
    let fixture = PackageFixture::new(bucket_description()).await;
    fixture.set_responses(
        &json!({ "create": { "result": { "id": "b-1", "state": { "region": 5, "etag": "e", "extra": 1 } } } }),
    );
    let (state, diagnostics) = fixture.apply(&fixture.config(&json!({ "bucket_name": "a" })), None).await;
    insta::assert_snapshot!(fixture.render_diagnostics(&diagnostics), @r#"
    error at []: The response does not match the schema
    The response of script bucket.ts to "create" does not match its schema: `state.region` must be a string, not a number.

    The object was stored without the invalid values.

    hint: correct the returned value or the schema
    ---
    warning at []: Undeclared response fields ignored
    Script bucket.ts returned fields from "create" that its schema does not declare: `state.extra`. They are not stored.

    hint: add the fields to the schema, or remove them from the response
    "#);
    let state = state.unwrap();
    assert!(state.tainted);
    assert_eq!((&state_json(&state)["id"], &state_json(&state)["etag"]), (&json!("b-1"), &json!("e")));
}

#[needs(deno)]
#[tokio::test]
async fn reports_missing_state_fields() {
    let fixture = PackageFixture::new(bucket_description()).await;
    fixture.set_responses(&json!({ "create": create_response() }));
    let state = fixture.apply_ok(&json!({ "bucket_name": "a" }), None).await;
    fixture.set_responses(
        &json!({ "read": { "result": { "props": { "bucketName": "a" }, "state": { "region": "eu" } } } }),
    );
    let (kept, diagnostics) = fixture.refresh(&state).await;
    assert!(
        fixture.render_diagnostics(&diagnostics).contains("`state.etag` is missing (expected a string)."),
        "{diagnostics:#?}"
    );
    assert_eq!(state_json(&kept.unwrap())["etag"], "e1");
}

#[needs(deno)]
#[tokio::test]
async fn detects_drift_and_deletion() {
    let fixture = PackageFixture::new(bucket_description()).await;
    fixture.set_responses(&json!({ "create": create_response() }));
    let given = json!({ "bucket_name": "a", "class": "hot" });
    let state = fixture.apply_ok(&given, None).await;
    let found = json!({ "props": { "bucketName": "a", "class": "cold", "maxSize": 10 }, "state": { "etag": "e9", "region": "eu" } });
    fixture.set_responses(&json!({ "read": { "result": found } }));
    let (read, diagnostics) = fixture.refresh(&state).await;
    assert!(diagnostics.is_empty(), "{diagnostics:#?}");
    let read = read.unwrap();
    assert_eq!((&state_json(&read)["class"], &state_json(&read)["etag"]), (&json!("cold"), &json!("e9")));
    assert_eq!(fixture.plan_ok(&fixture.config(&given), Some(&read)).await.action, Action::Update);
    fixture.set_responses(&json!({ "read": { "result": { "exists": false } } }));
    assert!(fixture.refresh(&read).await.0.is_none());
}

#[needs(deno)]
#[tokio::test]
async fn imports_by_id() {
    let fixture = PackageFixture::new(bucket_description()).await;
    let found = json!({ "props": { "bucketName": "a", "maxSize": 10 }, "state": { "etag": "e1", "region": "eu" } });
    fixture.set_responses(&json!({ "read": { "result": found } }));
    let step = fixture.resource().import("b-1").await;
    assert!(!step.report.failed(), "{:#?}", step.report.diagnostics);
    let state = step.value.unwrap();
    assert_eq!(
        state_json(&state),
        json!({ "bucket_name": "a", "etag": "e1", "id": "b-1", "max_size": 10, "region": "eu" })
    );
    assert_eq!(fixture.take_calls(), [r#"read {"id":"b-1","props":null,"state":null,"sensitiveState":null}"#]);
    assert_eq!(
        fixture.plan_ok(&fixture.config(&json!({ "bucket_name": "a" })), Some(&state)).await.action,
        Action::NoOp
    );
    fixture.set_responses(&json!({}));
    fixture.refresh(&state).await;
    assert!(
        fixture.take_calls()[0].contains(r#""props":{"bucketName":"a","maxSize":10,"owner":null}"#),
        "the region is the script's"
    );
}

#[needs(deno)]
#[tokio::test]
async fn redacts_secrets_in_diagnostics() {
    let fixture = PackageFixture::new(bucket_description()).await;
    let message = "leaks canary-password and canary-key";
    fixture.set_responses(
        &json!({ "create": create_response(), "delete": { "error": { "code": 1, "message": message } } }),
    );
    let state = fixture.apply_ok(&json!({ "bucket_name": "a", "master_password": "canary-password" }), None).await;
    let diagnostics = fixture.resource().destroy(&state).await.report.diagnostics;
    assert!(
        diagnostics.has_errors() && !fixture.render_diagnostics(&diagnostics).contains("canary-key"),
        "{diagnostics:#?}"
    );
    fixture.set_responses(&json!({ "create": { "error": { "code": 1, "message": message } } }));
    let config = fixture.config(&json!({ "bucket_name": "a", "master_password": "canary-password" }));
    let (_, diagnostics) = fixture.apply(&config, None).await;
    assert!(
        diagnostics.has_errors() && !fixture.render_diagnostics(&diagnostics).contains("canary-password"),
        "{diagnostics:#?}"
    );
}
