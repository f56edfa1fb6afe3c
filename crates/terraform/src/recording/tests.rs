use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use bytes::Bytes;
use denobridge_core::cty::{Marks, Type, Value};
use denobridge_core::provider::*;
use denobridge_core::recording::{self, Placeholders, Recorder};
use denobridge_core::schema::{Attribute, Block, ProviderSchema, Schema};
use denobridge_core::{Call, CallError, Diagnostic, Diagnostics, DynamicValue, Provider};
use futures::{StreamExt as _, stream};
use prost::Message as _;
use serde_json::{Value as Json, json};

use super::messages::{self, RedactionContext};
use super::value_schema::MessageContext;
use super::{Host, RecordedCall, RecordedResponse, Recording, Tape, recorded_schema, replay};
use crate::proto::tfplugin6 as pb;

/// Stores and echoes its inputs, and becomes unavailable for `gone`.
struct EchoProvider;

fn schema() -> ProviderSchema {
    let attribute = |name: &str, ty: Type, secret: bool| {
        let is_id = name == "id";
        Attribute { optional: !is_id, computed: is_id, sensitive: secret, ..Attribute::new(name, ty) }
    };
    let attributes = vec![
        attribute("id", Type::String, false),
        attribute("name", Type::String, false),
        attribute("pin", Type::Number, true),
        attribute("tags", Type::map(Type::String), false),
        attribute("token", Type::String, true),
    ];
    let entry = Schema { version: 0, block: Block { attributes, ..Block::default() } };
    let named = |name: &str| [(Arc::from(name), entry.clone())].into();
    ProviderSchema {
        provider: entry.clone(),
        resources: named("vault_entry"),
        actions: named("vault_open"),
        ..ProviderSchema::default()
    }
}

fn sample_state(id: Value, name: &str, note: Value) -> Value {
    Value::object([
        ("id", id),
        ("name", Value::string(name)),
        ("pin", Value::number(4711)),
        ("tags", Value::map(Type::String, [("note", note)])),
        ("token", Value::string("canary-by-schema")),
    ])
}

#[async_trait]
impl Provider for EchoProvider {
    async fn get_provider_schema(
        &self,
        _: &Call,
        _: GetProviderSchemaRequest,
    ) -> Result<GetProviderSchemaResponse, CallError> {
        Ok(GetProviderSchemaResponse { schema: Arc::new(schema()), ..GetProviderSchemaResponse::default() })
    }

    async fn configure_provider(
        &self,
        _: &Call,
        _: ConfigureProviderRequest,
    ) -> Result<ConfigureProviderResponse, CallError> {
        Ok(ConfigureProviderResponse::default())
    }

    async fn apply_resource_change(
        &self,
        _: &Call,
        request: ApplyResourceChangeRequest,
    ) -> Result<ApplyResourceChangeResponse, CallError> {
        let message = "stored canary-by-schema, canary-by-mark, Y2FuYXJ5LWJ5LXNjaGVtYQ==";
        Ok(ApplyResourceChangeResponse {
            new_state: request.config,
            private: Bytes::from_static(b"{\"key\":\"canary-in-private\"}"),
            diagnostics: Diagnostics::from(Diagnostic::warning("Told", message)),
            ..ApplyResourceChangeResponse::default()
        })
    }

    async fn read_resource(&self, _: &Call, _: ReadResourceRequest) -> Result<ReadResourceResponse, CallError> {
        Err(CallError::Unavailable { message: "gone with canary-by-schema".to_owned() })
    }

    async fn invoke_action(&self, _: &Call, _: InvokeActionRequest) -> Result<InvokeActionResponse, CallError> {
        let events = [
            InvokeActionEvent::Progress("opening with canary-by-schema".to_owned()),
            InvokeActionEvent::Completed(Diagnostics::new()),
        ];
        Ok(InvokeActionResponse { events: stream::iter(events).boxed() })
    }
}

/// Sends one request of each kind, with a secret that the schema does not declare.
async fn send_requests(provider: &dyn Provider, secret: Value) {
    let call = Call::new();
    let state = sample_state(Value::string("a1"), "visible", secret);
    let config = || state.clone().into();
    let type_name = || Arc::from("vault_entry");
    let configured = ConfigureProviderRequest { config: config(), ..ConfigureProviderRequest::default() };
    let applied = ApplyResourceChangeRequest {
        type_name: type_name(),
        config: config(),
        planned_state: config(),
        ..Default::default()
    };
    let read = ReadResourceRequest { type_name: type_name(), current_state: config(), ..Default::default() };
    let invoked = InvokeActionRequest { type_name: Arc::from("vault_open"), config: config(), ..Default::default() };
    provider.configure_provider(&call, configured).await.unwrap();
    provider.apply_resource_change(&call, applied).await.unwrap();
    provider.read_resource(&call, read).await.unwrap_err();
    assert_eq!(provider.invoke_action(&call, invoked).await.unwrap().events.count().await, 2);
}

/// Records those requests and returns the lines.
async fn record_requests() -> Vec<Json> {
    let lines = Arc::new(Mutex::new(Vec::new()));
    let kept = Arc::clone(&lines);
    let recorder = Recorder::new("p1".to_owned(), move |line: &str| kept.lock().unwrap().push(line.to_owned()));
    let provider = Layered(Recording::new(Arc::new(EchoProvider), Arc::new(recorder)));
    send_requests(&provider, Value::string("canary-by-mark").with_marks(Marks::SECRET)).await;
    let lines = lines.lock().unwrap();
    lines.iter().map(|line| serde_json::from_str(line).unwrap()).collect()
}

fn parse_tape(lines: &[Json]) -> Arc<Tape> {
    let schema = |procedure: &str| {
        lines
            .iter()
            .find(|line| line["kind"] == "schema" && line["procedure"] == procedure)
            .map(|line| &line["response"])
    };
    let identities = schema("GetResourceIdentitySchemas");
    let schema = recorded_schema(schema("GetProviderSchema").unwrap(), identities).unwrap();
    let mut calls: Vec<&Json> = lines.iter().filter(|line| line["kind"] == "seam").collect();
    calls.sort_by_key(|line| line["call"].as_u64());
    let calls = calls.into_iter().map(|line| RecordedCall {
        procedure: line["procedure"].as_str().unwrap().to_owned(),
        resource: line["resource"].as_str().map(str::to_owned),
        request: line["request"].clone(),
        encoded: None,
        answer: match line.get("error") {
            Some(error) => RecordedResponse::Error(error.clone()),
            None => RecordedResponse::Readable(line["response"].clone()),
        },
    });
    Arc::new(Tape::new(schema, calls.collect()))
}

#[tokio::test]
async fn redacts_all_secrets() {
    let lines = record_requests().await;
    let text: String = lines.iter().map(Json::to_string).collect();
    for secret in ["canary", "Y2FuYXJ5", "4711"] {
        assert!(!text.contains(secret), "{secret} in {text}");
    }
    let applied = lines.iter().find(|line| line["procedure"] == "ApplyResourceChange").unwrap();
    assert_eq!(applied["response"]["new_state"]["name"], "visible", "what is no secret is readable");
    assert_eq!(applied["request"]["config"], applied["response"]["new_state"], "a secret is the same wherever it is");
    assert_eq!(lines.iter().filter(|line| line["kind"] == "seam").count(), 4);
}

#[tokio::test]
async fn replay_returns_recorded_responses() {
    let lines = record_requests().await;
    let tape = parse_tape(&lines);
    let provider = replay::provider("the vault", Arc::clone(&tape), None);
    // Replay only has the placeholders.
    let config = &lines.iter().find(|line| line["procedure"] == "ConfigureProvider").unwrap()["request"]["config"];
    let call = Call::new();
    let config: DynamicValue = recording::from_json(config, &schema().provider.implied_type()).unwrap().into();
    let read = ReadResourceRequest {
        type_name: Arc::from("vault_entry"),
        current_state: config.clone(),
        ..ReadResourceRequest::default()
    };
    let error = provider.read_resource(&call, read).await.unwrap_err();
    assert!(matches!(error, CallError::Unavailable { .. }), "{error:?}");
    let invoked = InvokeActionRequest { type_name: Arc::from("vault_open"), config, ..Default::default() };
    let events: Vec<_> = provider.invoke_action(&call, invoked).await.unwrap().events.collect().await;
    let played = format!("{error} {events:?}");
    assert!(played.starts_with("gone with denobridge-secret-"), "{played}");
    assert!(played.contains("opening with denobridge-secret-") && played.contains("Completed"), "{played}");
    assert!(tape.take_unknown().is_empty());
    assert_eq!(tape.unused(), 2);
}

#[tokio::test]
async fn host_replays_requests_through_server() {
    let tape = parse_tape(&record_requests().await);
    let host = Host::new(Arc::clone(&tape), replay::provider("the vault", Arc::clone(&tape), None));
    for call in tape.calls() {
        assert_eq!(host.ask(call).await, Ok(Some(Vec::new())), "{}", call.procedure);
    }
    assert_eq!((tape.unused(), tape.take_unknown().len()), (0, 0));

    // A response that differs from the recording is detected.
    let host = Host::new(Arc::clone(&tape), Arc::new(EchoProvider));
    let mut messages = Vec::new();
    for call in tape.calls() {
        let differences = host.ask(call).await.unwrap().unwrap();
        messages.extend(differences.iter().map(|difference| format!("{} {}", call.procedure, difference.path)));
    }
    let expected = [
        "ApplyResourceChange private.key",
        "ApplyResourceChange diagnostics[0].detail",
        "ReadResource error",
        "InvokeAction events[0].progress.message",
    ];
    assert_eq!(messages, expected);
}

#[tokio::test]
async fn unrecorded_request_fails() {
    let tape = parse_tape(&record_requests().await);
    let provider = replay::provider("the vault", Arc::clone(&tape), None);
    let state = sample_state(Value::string("a1"), "other", Value::string("c"));
    let read = ReadResourceRequest {
        type_name: Arc::from("vault_entry"),
        current_state: state.into(),
        ..ReadResourceRequest::default()
    };
    provider.read_resource(&Call::new(), read).await.unwrap_err();
    let unknown = tape.take_unknown();
    let messages: Vec<_> = unknown[0].differences.iter().flatten().map(|difference| &difference.path).collect();
    assert_eq!(messages, ["current_state.name", "current_state.pin", "current_state.tags.note", "current_state.token"]);
}

/// Redaction preserves the type annotations of dynamic values in stored state.
#[test]
fn redaction_preserves_stored_state_structure() {
    let mut schema = schema();
    let entry = schema.resources.get_mut("vault_entry").unwrap();
    entry.block.attributes.push(Attribute { sensitive: true, ..Attribute::new("more", Type::Dynamic) });
    let recorded = |raw_state: pb::RawState| {
        let request = pb::upgrade_resource_state::Request {
            type_name: "vault_entry".to_owned(),
            raw_state: Some(raw_state),
            ..pb::upgrade_resource_state::Request::default()
        };
        let (procedure, placeholders) = ("UpgradeResourceState", Placeholders::default());
        let context = MessageContext { schema: &schema, procedure, name: "vault_entry" };
        let secrets = RedactionContext { placeholders: &placeholders, marked: &[] };
        let input = messages::find_method(6, procedure).unwrap().input();
        let mut json = messages::to_json(&request.encode_to_vec(), &input, context, Some(&secrets)).unwrap();
        placeholders.mask(&mut json, &[]);
        json["raw_state"].take()
    };
    let of_json = |state: Json| {
        recorded(pb::RawState { json: state.to_string().into_bytes().into(), ..pb::RawState::default() })["json"].take()
    };
    let stored =
        of_json(json!({"name": "visible", "token": "canary", "more": {"type": "string", "value": "canary-too"}}));
    let more = json!({"type": "string", "value": "denobridge-secret-1"});
    assert_eq!(stored, json!({"name": "visible", "token": "denobridge-secret-2", "more": more}));

    // The structure of older states is unknown.
    let older = of_json(json!({"name": ["visible"], "inner": [{"token": "canary", "pin": 4711, "kind": "visible"}]}));
    let inner = json!([{"token": "denobridge-secret-1", "pin": 900_000_001, "kind": "visible"}]);
    assert_eq!(older, json!({"name": ["visible"], "inner": inner}));
    let flatmap = [("name", "visible"), ("token", "canary"), ("inner.0.token", "canary")];
    let flatmap = flatmap.map(|(name, text)| (name.to_owned(), text.to_owned())).into();
    let oldest = recorded(pb::RawState { flatmap, ..pb::RawState::default() });
    let secret = "denobridge-secret-1";
    assert_eq!(oldest["flatmap"], json!({"name": "visible", "token": secret, "inner.0.token": secret}));
}

#[test]
fn redacts_short_marked_state_values() {
    let state = json!({"name": "7", "tags": {"note": "7"}}).to_string();
    let raw_state = Some(pb::RawState { json: state.into_bytes().into(), ..pb::RawState::default() });
    let request = pb::upgrade_resource_state::Request { raw_state, ..Default::default() };
    let marked = sample_state(Value::string("a1"), "7", Value::string("7").with_marks(Marks::SECRET));
    let secrets = RedactionContext { placeholders: &Placeholders::default(), marked: &[marked] };
    let context = MessageContext { schema: &schema(), procedure: "UpgradeResourceState", name: "vault_entry" };
    let input = messages::find_method(6, context.procedure).unwrap().input();
    let json = messages::to_json(&request.encode_to_vec(), &input, context, Some(&secrets)).unwrap();
    assert_eq!(json["raw_state"]["json"], json!({"name": "7", "tags": {"note": "denobridge-secret-1"}}));
}
