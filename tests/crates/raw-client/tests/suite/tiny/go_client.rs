//! A host made of go-plugin and terraform-plugin-go calls every procedure: the tests that share no code with us.

use std::path::Path;

use denobridge_raw_client::go_host::{self, mismatched_procedures};
use denobridge_test_macros::needs;
use serde_json::Value as Json;

use super::support::PROGRAM;

/// Runs the host in a folder of its own, where the provider keeps its note.
async fn run_go_host(protocol: &str) -> Json {
    let dir = tempfile::tempdir().unwrap();
    let build = Path::new(env!("CARGO_TARGET_TMPDIR")).join("go-host-of-tiny");
    let arguments = ["-plugin", PROGRAM, "-provider", "tiny", "-protocol", protocol];
    let responses = go_host::collect_responses(&build, &arguments, dir.path()).await;
    assert_eq!(std::fs::read_to_string(dir.path().join("a.txt")).unwrap(), "one");
    responses
}

fn expected_v6_responses() -> Json {
    serde_json::from_str(include_str!("../../../go-client/answers.json")).unwrap()
}

/// With the host's own libraries: AutoMTLS, and an answer from every procedure.
#[needs(go)]
#[tokio::test]
async fn serves_every_protocol_6_procedure() {
    let differences = mismatched_procedures(&run_go_host("6").await, &expected_v6_responses());
    assert!(differences.is_empty(), "{differences:#?}");
}

/// Protocol 5 answers the same, but for state stores, the older names, and the configuration that it gives back.
#[needs(go)]
#[tokio::test]
async fn serves_every_protocol_5_procedure() {
    let mut expected = expected_v6_responses();
    let procedures = expected.as_object_mut().unwrap();
    for of_state_stores in [
        "ValidateStateStoreConfig",
        "ConfigureStateStore",
        "WriteStateBytes",
        "ReadStateBytes",
        "GetStates",
        "LockState",
        "UnlockState",
        "DeleteState",
    ] {
        assert!(procedures.remove(of_state_stores).is_some(), "{of_state_stores}");
    }
    for (of_6, of_5) in [
        ("ConfigureProvider", "Configure"),
        ("GetProviderSchema", "GetSchema"),
        ("StopProvider", "Stop"),
        ("ValidateDataResourceConfig", "ValidateDataSourceConfig"),
        ("ValidateProviderConfig", "PrepareProviderConfig"),
        ("ValidateResourceConfig", "ValidateResourceTypeConfig"),
    ] {
        let response = procedures.remove(of_6).unwrap();
        procedures.insert(of_5.to_owned(), response);
    }
    procedures["GetMetadata"].as_object_mut().unwrap().remove("state_stores").unwrap();
    procedures["GetSchema"].as_object_mut().unwrap().remove("state_store_schemas").unwrap();
    procedures["PrepareProviderConfig"] =
        serde_json::json!({ "prepared_config": { "endpoint": [{ "url": "http://localhost" }] } });
    let differences = mismatched_procedures(&run_go_host("5").await, &expected);
    assert!(differences.is_empty(), "{differences:#?}");
}
