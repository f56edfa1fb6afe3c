//! Calls every protocol 6.11 RPC over mutual TLS from two independent clients: a raw gRPC client, and a Go host built
//! on go-plugin and terraform-plugin-go.
#![allow(clippy::unwrap_used, clippy::panic)]
#![cfg(unix)]

use std::path::Path;

use denobridge_core::cty::Value;
use denobridge_raw_client::{CallInputs, CallResults, PluginProcess, call_every_procedure, go_host};
use denobridge_test_macros::needs;
use rusqlite::Connection;
use serde_json::{Value as Json, json};

const PROVIDER_BIN: &str = env!("CARGO_BIN_EXE_terraform-provider-sqlite");

/// A database with a table whose column `pin` holds a secret.
fn create_database(dir: &Path) -> Connection {
    let database = Connection::open(dir.join("library.db")).unwrap();
    database.execute_batch("CREATE TABLE books (id INTEGER PRIMARY KEY, title TEXT, pin TEXT)").unwrap();
    database
}

fn call_plan(dir: &Path) -> CallInputs {
    let path = |name: &str| dir.join(name).to_string_lossy().into_owned();
    let values = json!({ "type": ["object", { "title": "string" }], "value": { "title": "One" } });
    CallInputs {
        provider: json!({ "file": path("library.db"), "token_lifetime": 600 }),
        resource: Some(("sqlite_row", json!({ "table": "books", "values": values, "secrets": { "pin": "canary" } }))),
        import_id: "books/1:title",
        moved: None,
        data_source: Some(("sqlite_query", json!({ "sql": "SELECT title FROM books" }))),
        ephemeral_resource: Some(("sqlite_token", json!({ "purpose": "loan" }))),
        action: Some(("sqlite_backup", json!({ "to": path("copy.db"), "pages_per_step": 1 }))),
        list_resource: Some(("sqlite_row", json!({ "table": "books", "columns": ["title"] }))),
        state_store: Some(("sqlite_states", json!({}))),
        function: Some(("select", ["books", "title"].map(Value::string).to_vec())),
    }
}

/// Asserts that each RPC's response contains the given text.
fn assert_responses_contain(results: &CallResults, expected: &[(&str, &str)]) {
    for (name, part) in expected {
        let result = results[name].as_ref().unwrap();
        assert!(result.text.contains(part), "{name}: {result:?}");
    }
}

/// Every procedure does its work, but for the one that takes over objects of other resources, which only
/// tables do.
#[tokio::test]
async fn serves_component_rpcs() {
    let dir = tempfile::tempdir().unwrap();
    let database = create_database(dir.path());
    // For a row to be there still when rows are listed.
    database.execute_batch("INSERT INTO books (id, title, pin) VALUES (7, 'Seven', 'canary')").unwrap();
    let plugin = PluginProcess::start(PROVIDER_BIN).await;
    let script = CallInputs { import_id: "books/7:title", ..call_plan(dir.path()) };
    let results = call_every_procedure(&plugin, &script).await;
    for (name, result) in &results {
        let result = result.as_ref().unwrap_or_else(|status| panic!("{name}: {status}"));
        assert_eq!(result.failed, *name == "MoveResourceState", "{name}: {result:#?}");
        let shown = result.text.contains("canary");
        assert!(!shown || *name == "UpgradeResourceState from version 0", "{name} shows the secret: {result:#?}");
    }
    assert_responses_contain(
        &results,
        &[
            ("GetMetadata", "sqlite_backup"),
            ("GetProviderSchema", "author"),
            ("GetResourceIdentitySchemas", "number"),
            ("ApplyResourceChange", "books/8"),
            ("ImportResourceState", "Seven"),
            ("ReadDataSource", "Seven"),
            ("CallFunction", "SELECT"),
            ("ListResource", "books/7"),
            ("InvokeAction", "pages copied"),
            ("InvokeAction", "Completed"),
            ("ReadStateBytes", r#"bytes: b"abcd""#),
            ("GetStates", "default"),
        ],
    );
    let progress = &results["InvokeAction"].as_ref().unwrap().messages;
    assert!(progress.len() > 2 && progress[0].starts_with("1 of "), "{progress:?}");
    let copied: i64 = Connection::open(dir.path().join("copy.db"))
        .unwrap()
        .query_row("SELECT count(*) FROM books", [], |row| row.get(0))
        .unwrap();
    assert_eq!(copied, 1, "the other row is destroyed by then");
    for (left, table) in [(1, "books"), (0, "_tokens"), (0, "_states"), (0, "_locks")] {
        let count: i64 = database.query_row(&format!("SELECT count(*) FROM {table}"), [], |row| row.get(0)).unwrap();
        assert_eq!(count, left, "{table}");
    }
}

/// The same for a resource that takes over objects and has states of an older version.
#[tokio::test]
async fn serves_table_move_and_upgrade_rpcs() {
    let dir = tempfile::tempdir().unwrap();
    drop(create_database(dir.path()));
    let plugin = PluginProcess::start(PROVIDER_BIN).await;
    let column = json!({ "type": "text", "required": null, "default": null });
    let input = json!({ "type": "string", "value": "books" });
    let script = CallInputs {
        provider: call_plan(dir.path()).provider,
        resource: Some(("sqlite_table", json!({ "name": "others", "columns": { "title": column } }))),
        import_id: "books",
        moved: Some(("terraform_data", json!({ "id": "8a0e", "input": input }))),
        ..CallInputs::default()
    };
    let results = call_every_procedure(&plugin, &script).await;
    for name in [
        "ValidateResourceConfig",
        "PlanResourceChange",
        "ApplyResourceChange",
        "ReadResource",
        "UpgradeResourceState",
        "GenerateResourceConfig",
        "ImportResourceState",
        "MoveResourceState",
        "ApplyResourceChange of a deletion",
    ] {
        let result = results[name].as_ref().unwrap();
        assert!(!result.failed, "{name}: {result:#?}");
    }
    assert_responses_contain(&results, &[("ImportResourceState", "books"), ("MoveResourceState", "books")]);
}

/// Validates and replaces nondeterministic values.
fn normalize_responses(mut responses: Json) -> Json {
    let mut replace = |pointer: &str, is_right: fn(&str) -> bool| {
        let value = responses.pointer_mut(pointer).unwrap_or_else(|| panic!("no {pointer}"));
        let text = value.as_str().unwrap();
        assert!(is_right(text), "{pointer}: {text}");
        *value = json!("(another each time)");
    };
    let is_hexadecimal = |text: &str| text.len() >= 16 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    let is_moment = |text: &str| text.contains('T') && text.ends_with('Z');
    replace("/OpenEphemeralResource/result/value", is_hexadecimal);
    replace("/OpenEphemeralResource/renew_at", is_moment);
    replace("/RenewEphemeralResource/renew_at", is_moment);
    replace("/LockState/lock_id", is_hexadecimal);
    responses
}

/// The same test with Terraform's Go libraries and AutoMTLS. `cargo xtask generate go_host` updates the snapshot.
#[needs(go)]
#[tokio::test]
async fn go_host_responses_match_snapshot() {
    let dir = tempfile::tempdir().unwrap();
    drop(create_database(dir.path()));
    let build = Path::new(env!("CARGO_TARGET_TMPDIR")).join("go-host-of-sqlite");
    let arguments = ["-plugin", PROVIDER_BIN, "-provider", "sqlite", "-protocol", "6"];
    let responses = normalize_responses(go_host::collect_responses(&build, &arguments, dir.path()).await);
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/go_host_answers.json");
    if std::env::var_os("UPDATE_EXPECT").is_some() {
        std::fs::write(&file, serde_json::to_string_pretty(&responses).unwrap() + "\n").unwrap();
    }
    let expected = serde_json::from_str(&std::fs::read_to_string(file).unwrap()).unwrap();
    let differences = go_host::mismatched_procedures(&responses, &expected);
    assert!(differences.is_empty(), "{differences:#?}");
}
