//! What goes wrong inside the provider is an answer, and the process lives on.

use denobridge_core::cty::{Type, Value};
use denobridge_raw_client::{Client, PluginProcess, call_every_procedure, to_wire, with_timeout};
use denobridge_terraform::proto::tfplugin6 as pb;

use super::support::{PROGRAM, call_inputs, visible_text};

/// The procedures in which none of the provider's own code runs.
const FRAMEWORK_ONLY_PROCEDURES: [&str; 6] = [
    "GetMetadata",
    "GetProviderSchema",
    "GetResourceIdentitySchemas",
    "GetFunctions",
    "ValidateProviderConfig",
    "StopProvider",
];

/// Whether it is the second call of a procedure, which says in words what it is about.
fn is_repeat_call(name: &str) -> bool {
    name.contains(' ')
}

/// Over the wire: a panic in each procedure, before the framework can catch it.
#[tokio::test]
async fn procedure_panics_return_errors() {
    let plugin = PluginProcess::start_with(PROGRAM, &[("KINDS_FUSES", "1")]).await;
    // The schema's fuse goes first: every other procedure needs the schema.
    let schema = plugin.provider_client().await.get_provider_schema(pb::get_provider_schema::Request {}).await.unwrap();
    assert_eq!(schema.into_inner().diagnostics[0].summary, "The provider panicked");
    let results = call_every_procedure(&plugin, &call_inputs("x")).await;
    for (name, result) in &results {
        let result = result.as_ref().unwrap_or_else(|status| panic!("{name}: {status}"));
        let of_the_schema = ["GetProviderSchema", "GetResourceIdentitySchemas", "GetFunctions"].contains(name);
        assert_eq!(result.failed, !of_the_schema && !is_repeat_call(name), "{name}: {result:#?}");
    }
    let results = call_every_procedure(&plugin, &call_inputs("y")).await;
    let mut failed: Vec<_> = results.iter().filter(|(_, result)| result.as_ref().unwrap().failed).collect();
    // Configured once, however that went.
    failed.retain(|(name, _)| **name != "ConfigureProvider");
    assert!(failed.is_empty(), "{failed:#?}");
}

/// Over the wire: a panic in each method of each component.
#[tokio::test]
async fn component_panics_return_errors() {
    let plugin = PluginProcess::start(PROGRAM).await;
    let mut panicked = std::collections::BTreeSet::new();
    for word in ["panic", "panic in validation", "panic in planning", "later panic"] {
        let results = call_every_procedure(&plugin, &call_inputs(word)).await;
        for (name, result) in &results {
            let result = result.as_ref().unwrap_or_else(|status| panic!("{word}: {name}: {status}"));
            if result.failed
                && result.messages.iter().any(|message| message.contains("The provider panicked: deliberate"))
            {
                panicked.insert(*name);
            }
        }
    }
    panicked.extend(call_with_panicking_object(&mut plugin.provider_client().await).await);
    let mut expected: Vec<&str> = call_every_procedure(&plugin, &call_inputs("x")).await.into_keys().collect();
    expected.retain(|name| !FRAMEWORK_ONLY_PROCEDURES.contains(name) && !is_repeat_call(name));
    panicked.retain(|name| !is_repeat_call(name));
    // Configured once; a panic in it has its own test.
    expected.retain(|name| *name != "ConfigureProvider");
    assert_eq!(panicked.into_iter().collect::<Vec<_>>(), expected);
    assert!(
        visible_text(&call_every_procedure(&plugin, &call_inputs("x")).await).contains("Provider already configured")
    );
}

/// The procedures about objects that exist already, about one that makes the component panic.
async fn call_with_panicking_object(provider: &mut Client) -> Vec<&'static str> {
    let object = |does: &str| {
        let null = || Value::null(Type::String);
        let does = Value::string(does);
        Value::object([("does", does), ("secret", null()), ("id", null()), ("key", null()), ("password", null())])
    };
    let type_name = || "kinds_thing".to_owned();
    let raw = |json: &'static str| Some(pb::RawState { json: json.into(), ..Default::default() });
    let mut panicked = Vec::new();
    macro_rules! panics {
        ($name:literal, $procedure:ident { $($field:ident: $value:expr),* }) => {
            #[allow(clippy::needless_update)] // Some of these requests have more fields, some have not.
            let request = pb::$procedure::Request { $($field: $value,)* ..Default::default() };
            let said = provider.$procedure(request).await.unwrap().into_inner().diagnostics;
            if said.iter().any(|said| said.detail.contains("The provider panicked: deliberate")) {
                panicked.push($name);
            }
        };
    }
    panics!("ReadResource", read_resource { type_name: type_name(), current_state: to_wire(&object("panic")) });
    panics!(
        "GenerateResourceConfig",
        generate_resource_config { type_name: type_name(), state: to_wire(&object("panic")) }
    );
    panics!(
        "UpgradeResourceState",
        upgrade_resource_state { type_name: type_name(), version: 0, raw_state: raw(r#"{"does":"panic"}"#) }
    );
    panics!(
        "UpgradeResourceIdentity",
        upgrade_resource_identity { type_name: type_name(), version: 0, raw_identity: raw(r#"{"id":"panic"}"#) }
    );
    panicked
}

/// Over the wire: what the provider's own configuration does.
#[tokio::test]
async fn configure_panic_returns_error() {
    let plugin = PluginProcess::start(PROGRAM).await;
    let mut script = call_inputs("x");
    script.provider["does"] = "panic".into();
    let results = call_every_procedure(&plugin, &script).await;
    let configured = results["ConfigureProvider"].as_ref().unwrap();
    assert!(configured.messages[0].contains("The provider panicked: deliberate"), "{configured:?}");
    assert!(!results["ReadDataSource"].as_ref().unwrap().failed);
}

/// Over the wire: Stop ends an apply that waits, and what was made by then comes back; the server keeps serving.
#[tokio::test]
async fn stopped_apply_returns_partial_state() {
    let plugin = PluginProcess::start_with(PROGRAM, &[("TF_LOG", "INFO")]).await;
    let mut provider = plugin.provider_client().await;
    let null = || Value::null(Type::String);
    let unknown = || Value::unknown(Type::String);
    let text = Value::string;
    let config = [("does", text("slow")), ("secret", null()), ("id", null()), ("key", null()), ("password", null())];
    let planned =
        [("does", text("slow")), ("secret", null()), ("id", unknown()), ("key", unknown()), ("password", null())];
    let request = pb::apply_resource_change::Request {
        type_name: "kinds_thing".to_owned(),
        config: to_wire(&Value::object(config)),
        planned_state: to_wire(&Value::object(planned)),
        ..Default::default()
    };
    let mut applying = provider.clone();
    let applying = tokio::spawn(async move { applying.apply_resource_change(request).await });
    // The plugin says on standard error when the apply has got to where it waits.
    let mut plugin = plugin;
    with_timeout("the apply to wait", plugin.wait_for_stderr_line("waiting to be stopped")).await;
    assert!(!applying.is_finished());
    let stopped =
        with_timeout("Stop", provider.stop_provider(pb::stop_provider::Request {})).await.unwrap().into_inner();
    assert_eq!(stopped.error, "");
    let applied = with_timeout("the apply", applying).await.unwrap().unwrap().into_inner();
    assert_eq!(applied.diagnostics[0].summary, "stopped");
    let ty = Type::object(["does", "secret", "id", "key", "password"].map(|name| (name, Type::String)));
    let state = denobridge_raw_client::from_wire(applied.new_state, &ty);
    assert_eq!(state.attribute("id"), Some(&text("1")), "what was made is kept");
    let results = call_every_procedure(&plugin, &call_inputs("x")).await;
    assert!(!results["ApplyResourceChange"].as_ref().unwrap().failed, "the server keeps serving");
}
