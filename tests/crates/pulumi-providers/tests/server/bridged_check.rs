//! Check, CheckConfig and Configure of a foreign provider.

use denobridge_pulumi::proto::pulumirpc::check_request::AutonamingOptions;
use denobridge_pulumi::proto::pulumirpc::check_request::autonaming_options::Mode;
use denobridge_pulumi::proto::pulumirpc::diff_response::DiffChanges;
use denobridge_pulumi::proto::pulumirpc::{CheckRequest, DiffRequest};
use serde_json::json;

use crate::bridged::{BridgedServer, provider_urn};
use crate::support::{UNKNOWN_SENTINEL, json_to_struct, secret};

#[tokio::test]
async fn generates_and_preserves_auto_name() {
    let mut server = BridgedServer::start_default().await;
    let (first, failures) = server.check(json!({ "note": "n" })).await;
    assert_eq!(failures, []);
    let name = first["name"].as_str().expect("a name").to_owned();
    let suffix = name.strip_prefix("t-").expect("the resource's name first");
    assert!(suffix.len() == 7 && suffix.bytes().all(|byte| byte.is_ascii_hexdigit()), "{name}");
    assert_eq!(server.check(json!({ "note": "n" })).await.0["name"], name, "the same seed makes the same name");
    let again = |olds| CheckRequest {
        olds: Some(json_to_struct(olds)),
        news: Some(json_to_struct(json!({}))),
        random_seed: b"other".to_vec(),
        ..CheckRequest::default()
    };
    assert_eq!(server.check_with(again(json!({ "name": name }))).await.0["name"], name);
    assert_ne!(server.check_with(again(json!({}))).await.0["name"], name, "a replacement has another name");
    assert_eq!(server.check(json!({ "name": "mine" })).await.0["name"], "mine");
}

#[tokio::test]
async fn respects_autonaming_options() {
    let mut server = BridgedServer::start_default().await;
    let wish = |mode: Mode, name: &str| CheckRequest {
        news: Some(json_to_struct(json!({}))),
        autonaming: Some(AutonamingOptions { proposed_name: name.to_owned(), mode: mode.into() }),
        ..CheckRequest::default()
    };
    assert_eq!(server.check_with(wish(Mode::Propose, "p")).await.0, json!({ "name": "p" }));
    assert_eq!(server.check_with(wish(Mode::Enforce, "e")).await.0, json!({ "name": "e" }));
    // The provider has a way of its own, since it does not require a name.
    assert_eq!(server.check_with(wish(Mode::Disable, "")).await, (json!({}), vec![]));
    assert_eq!(server.check_with(wish(Mode::Propose, &"x".repeat(256))).await, (json!({}), vec![]));
}

#[tokio::test]
async fn drops_conflicting_auto_name() {
    let mut server = BridgedServer::start_default().await;
    let (inputs, failures) = server.check(json!({ "namePrefix": "web-" })).await;
    assert_eq!((inputs, failures), (json!({ "namePrefix": "web-" }), vec![]));
    let (_, failures) = server.check(json!({ "namePrefix": "web-", "name": "web" })).await;
    let reason = "Conflicting configuration arguments: \"name\": conflicts with name_prefix";
    assert_eq!(failures, [("name".to_owned(), reason.to_owned())]);
    // What is wrong anyway is told once, and with the name.
    let (inputs, failures) = server.check(json!({ "sizeGb": "many" })).await;
    assert!(inputs["name"].is_string());
    assert_eq!(failures.len(), 1);
}

#[tokio::test]
async fn ignores_unknown_properties_with_warning() {
    let mut server = BridgedServer::start_default().await;
    let given = json!({ "name": "a", "nottes": "x", "disk": { "sizeGB": 1, "sizeGb": 2 }, "__internal": 1 });
    let (inputs, failures) = server.check(given.clone()).await;
    assert_eq!((inputs, failures), (given.clone(), vec![]));
    let line = server.server.wait_for_log("nottes").await;
    assert_eq!(line.message, "ignoring unknown property `nottes`\nhint: did you mean `note`?");
    let line = server.server.wait_for_log("sizeGB").await;
    assert_eq!(line.message, "ignoring unknown property `disk.sizeGB`\nhint: did you mean `sizeGb`?");
    server.create(given).await;
    assert_eq!(server.acme.last_request("apply").config["disk"], json!([{ "size_gb": 2 }]));
}

#[tokio::test]
async fn coerces_inputs_to_schema_types() {
    let mut server = BridgedServer::start_default().await;
    let given = json!({ "name": 7, "note": true, "sizeGb": "9007199254740993", "enabled": "true", "password": "p" });
    let (inputs, failures) = server.check(given.clone()).await;
    assert_eq!(failures, []);
    assert_eq!(inputs["password"], secret(json!("p")));
    let config = server.acme.last_request("validate").config;
    assert_eq!((&config["name"], &config["note"], &config["enabled"]), (&json!("7"), &json!("true"), &json!(true)));
    assert_eq!(config["size_gb"].to_string(), "9007199254740993");
    // Blocks that are absent are empty, not null, and a group is always there.
    for (block, expected) in [("disk", json!([])), ("rule", json!([])), ("label", json!([]))] {
        assert_eq!(config[block], expected, "{block}");
    }
    assert_eq!((&config["group"], &config["timeouts"]), (&json!({ "text": null }), &json!(null)));
    let (_, failures) = server.check(json!({ "sizeGb": "", "disk": UNKNOWN_SENTINEL, "tags": [null, ""] })).await;
    assert_eq!(failures, []);
    let config = server.acme.last_request("validate").config;
    assert_eq!((&config["size_gb"], &config["disk"]), (&json!(null), &json!([{ "size_gb": "(unknown)" }])));
    assert_eq!(config["tag"], json!([null, ""]));
}

#[tokio::test]
async fn failures_use_pulumi_property_names() {
    let mut server = BridgedServer::start_default().await;
    let (_, failures) = server.check(json!({ "note": "invalid", "password": "canary", "name": "a" })).await;
    let reasons: Vec<_> = failures.iter().map(|(property, reason)| format!("{property}: {reason}")).collect();
    assert_eq!(
        reasons,
        [
            ": Request failed: the API was called with \"(sensitive)\"",
            ": Wrong: \"namePrefix\" is wrong, `disk.0.sizeGb` too",
        ]
    );
}

#[tokio::test]
async fn settings_keep_their_original_encoding() {
    let mut acme = BridgedServer::start_default().await;
    let credentials = json!({ "innerText": "a", "flag": "true" });
    for form in [credentials.clone(), json!(credentials.to_string())] {
        let given = json!({ "version": "1.2.3", "endPoint": "e", "name": "own", "credentials": form });
        let (inputs, failures) = acme.check_config("default", given.clone()).await;
        assert_eq!((inputs, failures), (given.clone(), vec![]));
        acme.configure(given).await;
        let config = acme.acme.last_request("configure").config;
        assert_eq!(config["credentials"], json!({ "inner_text": "a", "flag": true }));
        assert_eq!(config["name"], "own");
    }
    let diff = |news| DiffRequest {
        urn: provider_urn("default"),
        old_inputs: Some(json_to_struct(json!({ "credentials": credentials.to_string() }))),
        news: Some(json_to_struct(json!({ "credentials": news }))),
        ..DiffRequest::default()
    };
    let same = acme.server.client.diff_config(diff(credentials.clone())).await.expect("diffs").into_inner();
    assert_eq!(same.changes(), DiffChanges::DiffNone);
    let other = acme.server.client.diff_config(diff(json!({ "flag": false }))).await.expect("diffs").into_inner();
    assert_eq!((other.changes(), other.replaces.len()), (DiffChanges::DiffSome, 0));
}

#[tokio::test]
async fn marks_nested_sensitive_settings_secret() {
    let mut acme = BridgedServer::start_default().await;
    let vault = json!({ "address": "a", "secretKey": "canary" });
    let given = json!({ "endPoint": "e", "apiKey": "canary", "vault": vault.to_string() });
    let (inputs, failures) = acme.check_config("default", given).await;
    assert_eq!(failures, []);
    assert_eq!((&inputs["apiKey"], &inputs["vault"]), (&secret(json!("canary")), &secret(json!(vault.to_string()))));
    let (inputs, _) = acme.check_config("default", json!({ "endPoint": "e", "vault": vault })).await;
    assert_eq!(inputs["vault"]["secretKey"], secret(json!("canary")));
    // As the engine sends it back, and with a secret that only the text knows of.
    let inside = json!({ "address": secret(json!("a")), "secretKey": "canary" }).to_string();
    for vault in [secret(json!(vault.to_string())), json!(inside)] {
        acme.configure(json!({ "endPoint": "e", "vault": vault })).await;
        assert_eq!(
            acme.acme.last_request("configure").config["vault"],
            json!([{ "address": "a", "secret_key": "canary" }])
        );
    }
}

#[tokio::test]
async fn reports_invalid_settings_at_their_source() {
    let mut acme = BridgedServer::start_default().await;
    let (_, failures) = acme.check_config("default", json!({ "endPoit": "bad" })).await;
    assert_eq!(failures[0].0, "endPoit");
    assert!(failures[0].1.starts_with("unknown property; did you mean `endPoint`?"), "{failures:?}");
    assert_eq!(
        failures[1].1,
        "missing required configuration value; set it with `pulumi config set acme:endPoint VALUE`"
    );
    let (_, failures) = acme.check_config("explicit", json!({})).await;
    assert_eq!(failures[0].1, "missing required configuration value; pass it to the provider's constructor");
    for (provider, location) in [
        ("default_1_2_3", "see `pulumi config get acme:endPoint`"),
        ("explicit", "argument `endPoint` of provider \"explicit\""),
    ] {
        let (_, failures) = acme.check_config(provider, json!({ "endPoint": "bad" })).await;
        let reason = format!("Bad endpoint: \"endPoint\" must be an address ({location})");
        assert_eq!(failures, [("endPoint".to_owned(), reason)]);
    }
    let (_, failures) = acme.check_config("default", json!({ "endPoint": "e", "credentials": "{" })).await;
    assert_eq!(failures[0].1, "expected valid JSON");
}

#[tokio::test]
async fn unknown_settings_skip_provider() {
    let mut acme = BridgedServer::start_default().await;
    let given = json!({ "endPoint": UNKNOWN_SENTINEL });
    assert_eq!(acme.check_config("explicit", given.clone()).await, (given.clone(), vec![]));
    acme.configure(given).await;
    assert_eq!(acme.acme.request_count("configure"), 0);
    let preview = acme.create_with(json!({ "name": "a" }), true, 0.0).await.expect("previews");
    let outputs = crate::support::struct_to_json(&preview.properties.expect("outputs"));
    assert_eq!((&outputs["name"], &outputs["serial"]), (&json!("a"), &json!(UNKNOWN_SENTINEL)));
    assert_eq!((preview.id.as_str(), acme.acme.request_count("plan")), ("", 0));
    let zone = acme.invoke("getZone:getZone", json!({ "zoneName": "z" }), true).await.expect("answers");
    assert_eq!(crate::support::struct_to_json(&zone.r#return.expect("result"))["records"], UNKNOWN_SENTINEL);
    let failure = acme.create_with(json!({ "name": "a" }), false, 0.0).await.expect_err("cannot");
    assert!(failure.message().contains("the provider configuration contains unknown values"), "{}", failure.message());
    // Functions need no settings.
    let joined = acme.invoke("join:join", json!({ "first": "a" }), true).await.expect("answers").r#return;
    assert_eq!(crate::support::struct_to_json(&joined.expect("result")), json!({ "result": "a" }));
    acme.configure(json!({ "endPoint": "e" })).await;
    acme.create(json!({ "name": "a" })).await;
}

#[tokio::test]
async fn warns_if_old_and_new_name_differ() {
    let mut table = BridgedServer::start("table:Table").await;
    let conflict = json!({ "next-hop": "a", "nextHop": "b" });

    // Equal values lose nothing, so the first warning is about the last element.
    let routes = json!([{ "next-hop": "a" }, { "next-hop": "a", "nextHop": "a" }, conflict]);
    assert_eq!(table.check(json!({ "routes": routes })).await.1, []);
    let warning = table.server.wait_for_log("ignoring").await.message;
    assert!(warning.contains("routes[2]") && warning.contains("its new name `nextHop`"), "{warning}");

    // The engine adds the old name of a property in `ignoreChanges` by itself.
    let mut table = BridgedServer::start("table:Table").await;
    let olds = json!({ "routes": [{ "next-hop": "a" }, { "next-hop": "a" }] });
    let news = json!({ "routes": [conflict, conflict] });
    let outputs = table.create(olds.clone()).await;

    let request = CheckRequest {
        olds: Some(json_to_struct(olds.clone())),
        news: Some(json_to_struct(news.clone())),
        ..CheckRequest::default()
    };
    table.check_with(request).await;
    table.diff(&outputs, olds, news, &["routes[0].next-hop"]).await;

    let warning = table.server.wait_for_log("ignoring").await.message;
    assert!(warning.contains("routes[1]"), "{warning}");
}
