//! Every procedure is there and does its work.

use denobridge_raw_client::{CallInputs, PluginProcess, call_every_procedure};

use super::support::{PROGRAM, call_inputs, visible_text};

/// How many procedures protocol 6.11 has; three of them are called twice.
const CALL_COUNT: usize = 36 + 3;

/// Streams, actions, list resources and state stores included.
#[tokio::test]
async fn every_procedure_succeeds() {
    let plugin = PluginProcess::start(PROGRAM).await;
    let results = call_every_procedure(&plugin, &call_inputs("x")).await;
    assert_eq!(results.len(), CALL_COUNT, "{:?}", results.keys());
    for (name, result) in &results {
        let result = result.as_ref().unwrap_or_else(|status| panic!("{name}: {status}"));
        assert!(!result.failed, "{name}: {result:#?}");
    }
    for (name, part) in [
        ("GetProviderSchema", "kinds_store"),
        ("GetResourceIdentitySchemas", "kinds_thing"),
        ("GetMetadata", "kinds_reboot"),
        ("GetFunctions", "shout"),
        ("ImportResourceState", "kinds_thing"),
        ("CallFunction", "X"),
        ("ListResource", "thing 2"),
        ("InvokeAction", "Completed"),
        ("ReadStateBytes", r#"bytes: b"abcd""#),
        ("GetStates", "default"),
        ("LockState", "default for apply"),
    ] {
        assert!(results[name].as_ref().unwrap().text.contains(part), "{name}: {:?}", results[name]);
    }
}

/// Requests about nothing are answered as well, with diagnostics.
#[tokio::test]
async fn empty_requests_return_diagnostics() {
    let plugin = PluginProcess::start(PROGRAM).await;
    let results =
        call_every_procedure(&plugin, &CallInputs { provider: serde_json::json!({}), ..CallInputs::default() }).await;
    for (name, result) in &results {
        let result = result.as_ref().unwrap_or_else(|status| panic!("{name}: {status}"));
        let about_nothing =
            !["Get", "ValidateProvider", "ConfigureProvider", "Stop"].iter().any(|start| name.starts_with(start))
                || *name == "GetStates";
        assert_eq!(result.failed, about_nothing, "{name}: {result:#?}");
    }
    let message = visible_text(&results);
    assert!(
        message.contains("ReadStateBytes: Invalid request: The request does not specify the state store type."),
        "{message}"
    );
}
