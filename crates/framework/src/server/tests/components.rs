//! Tests the RPCs of each component kind.

use bytes::Bytes;
use denobridge_core::cty::{Type, Value};
use denobridge_core::provider::*;
use denobridge_core::{Call, DynamicValue, Provider};
use futures::StreamExt;

use super::fixtures::*;
use super::summaries;

const DEFERRAL_ALLOWED: ClientCapabilities = ClientCapabilities {
    deferral_allowed: true,
    write_only_attributes_allowed: true,
    store_planned_private: true,
    computed_blocks_allowed: true,
};

async fn read_data_source(
    does: &str,
    client_capabilities: ClientCapabilities,
    meta: DynamicValue,
) -> ReadDataSourceResponse {
    let request = ReadDataSourceRequest {
        type_name: "test_lookup".into(),
        config: config(does).into(),
        provider_meta: meta,
        client_capabilities,
    };
    provider().read_data_source(&Call::new(), request).await.unwrap()
}

fn decode_id(value: &DynamicValue) -> Option<String> {
    let value = value.decode(&schema().implied_type()).unwrap();
    value.attribute("id")?.as_str().map(str::to_owned)
}

#[tokio::test]
async fn data_source_read_validates_result() {
    let none = ClientCapabilities::default();
    assert_eq!(decode_id(&read_data_source("x", none, DynamicValue::Absent).await.state).as_deref(), Some("1"));
    for faulty in ["unknown", "null"] {
        let response = read_data_source(faulty, none, DynamicValue::Absent).await;
        assert!(response.state.is_null(), "{faulty}");
        assert_eq!(summaries(&response.diagnostics), ["Failed to read test_lookup"], "{faulty}");
    }
}

#[tokio::test]
async fn provider_meta_reaches_component() {
    let meta = Value::object([("team", Value::string("a-team"))]);
    for (meta, expected) in [(meta.into(), "a-team"), (DynamicValue::Absent, "none")] {
        let response = read_data_source("meta", ClientCapabilities::default(), meta).await;
        assert_eq!(decode_id(&response.state).as_deref(), Some(expected));
    }
}

#[tokio::test]
async fn deferral_requires_client_support() {
    let response = read_data_source("defer", DEFERRAL_ALLOWED, DynamicValue::Absent).await;
    assert_eq!(response.deferred, Some(Deferred::AbsentPrerequisite));
    assert!(!response.diagnostics.has_errors());
    let response = read_data_source("defer", ClientCapabilities::default(), DynamicValue::Absent).await;
    assert!(
        format_diagnostics(&response.diagnostics).contains("does not allow deferrals"),
        "{:?}",
        response.diagnostics
    );
}

async fn call_function(name: &str, arguments: Vec<DynamicValue>) -> Result<Value, FunctionError> {
    let request = CallFunctionRequest { name: name.into(), arguments };
    let response = provider().call_function(&Call::new(), request).await.unwrap();
    match response.error {
        Some(error) => Err(error),
        None => Ok(response.result.decode(&Type::String).unwrap()),
    }
}

fn string_arg(text: &str) -> DynamicValue {
    Value::string(text).into()
}

fn number_arg(number: i32) -> DynamicValue {
    Value::number(number).into()
}

#[tokio::test]
async fn sync_and_async_functions_work_unconfigured() {
    for name in ["repeat", "repeat_later"] {
        assert_eq!(
            call_function(name, vec![string_arg("ab"), number_arg(2), string_arg("rest")]).await,
            Ok(Value::string("abab"))
        );
    }
}

#[tokio::test]
async fn argument_errors_include_index() {
    let null = || DynamicValue::from(Value::null(Type::String));
    for (arguments, argument) in [
        (vec![string_arg("a")], None),
        (vec![string_arg("a"), string_arg("x")], Some(1)),
        (vec![string_arg("a"), DynamicValue::Json(Bytes::from_static(b"[]"))], Some(1)),
        (vec![null(), number_arg(1)], Some(0)),
        (vec![string_arg("a"), number_arg(1), string_arg("b"), null()], Some(3)),
        (vec![string_arg("wrong rest"), number_arg(1), string_arg("b"), string_arg("c")], Some(3)),
        (vec![string_arg("number"), number_arg(1)], None),
    ] {
        let shown = format!("{arguments:?}");
        assert_eq!(call_function("repeat", arguments).await.unwrap_err().argument, argument, "{shown}");
    }
}

#[tokio::test]
async fn unknown_argument_returns_unknown_result() {
    let unknown = DynamicValue::from(Value::unknown(Type::String));
    assert!(!call_function("repeat", vec![unknown, number_arg(1)]).await.unwrap().is_known());
}

async fn open(does: &str) -> OpenEphemeralResourceResponse {
    let request = OpenEphemeralResourceRequest {
        type_name: "test_token".into(),
        config: config(does).into(),
        ..Default::default()
    };
    provider().open_ephemeral_resource(&Call::new(), request).await.unwrap()
}

#[tokio::test]
async fn opens_renews_and_closes_ephemeral_resource() {
    let opened = open("x").await;
    assert_eq!(decode_id(&opened.result).as_deref(), Some("1"));
    assert!(opened.renew_at.is_some());
    let request = RenewEphemeralResourceRequest { type_name: "test_token".into(), private: opened.private.clone() };
    let renewed = provider().renew_ephemeral_resource(&Call::new(), request).await.unwrap();
    assert!(renewed.renew_at.is_none() && renewed.diagnostics.is_empty());
    assert_ne!(renewed.private, opened.private, "private data go on from one call to the next");
    let request = CloseEphemeralResourceRequest { type_name: "test_token".into(), private: renewed.private };
    let closed = provider().close_ephemeral_resource(&Call::new(), request).await.unwrap();
    assert!(closed.diagnostics.is_empty());
}

#[tokio::test]
async fn ephemeral_result_must_match_config() {
    let opened = open("other").await;
    assert!(opened.result.is_null());
    assert_eq!(summaries(&opened.diagnostics), ["Failed to open test_token"]);
}

async fn list(does: &str, limit: i64, include_resource_object: bool) -> Vec<ListResourceEvent> {
    let config = Value::object([("does", Value::string(does))]).into();
    let request = ListResourceRequest { type_name: "test_object".into(), config, include_resource_object, limit };
    provider().list_resource(&Call::new(), request).await.unwrap().events.collect().await
}

#[tokio::test]
async fn list_respects_limit() {
    let events = list("x", 3, false).await;
    let names: Vec<&str> = events.iter().map(|event| event.display_name.as_str()).collect();
    assert_eq!(names, ["thing 0", "thing 1", "thing 2"]);
    assert!(events.iter().all(|event| event.resource_object.is_none() && event.diagnostics.is_empty()));
    let events = list("x", 0, true).await;
    assert_eq!(events.len(), 5);
    assert_eq!(decode_id(events[4].resource_object.as_ref().unwrap()).as_deref(), Some("4"));
}

#[tokio::test]
async fn list_appends_diagnostics_and_checks_identities() {
    let events = list("fail", 10, false).await;
    assert_eq!(events.len(), 6);
    assert_eq!(summaries(&events[5].diagnostics), ["Failed to list test_object"]);
    assert!(list("no identity", 1, false).await[0].diagnostics.has_errors());
}

async fn invoke(does: &str) -> Vec<InvokeActionEvent> {
    let request =
        InvokeActionRequest { type_name: "test_reboot".into(), config: config(does).into(), ..Default::default() };
    provider().invoke_action(&Call::new(), request).await.unwrap().events.collect().await
}

#[tokio::test]
async fn plans_action_and_reports_progress() {
    for (does, client_capabilities, deferred, fails) in [
        ("x", DEFERRAL_ALLOWED, None, false),
        ("defer", DEFERRAL_ALLOWED, Some(Deferred::ProviderConfigUnknown), false),
        ("defer", ClientCapabilities::default(), Some(Deferred::ProviderConfigUnknown), true),
        ("defer wrongly", DEFERRAL_ALLOWED, Some(Deferred::AbsentPrerequisite), true),
    ] {
        let request =
            PlanActionRequest { type_name: "test_reboot".into(), config: config(does).into(), client_capabilities };
        let response = provider().plan_action(&Call::new(), request).await.unwrap();
        assert_eq!((response.deferred, response.diagnostics.has_errors()), (deferred, fails), "{does}");
    }
    let events = invoke("x").await;
    assert_eq!(events[0], InvokeActionEvent::Progress("one".to_owned()));
    assert_eq!(events[1], InvokeActionEvent::Progress("two (sensitive)".to_owned()), "F61: progress is masked too");
    assert_eq!(events[2], InvokeActionEvent::Completed(Default::default()));
    assert_eq!(events.len(), 3);
}

async fn configure_store(does: &str, chunk_size: i64) -> (impl Provider, ConfigureStateStoreResponse) {
    let provider = provider();
    let config = config(does).into();
    let request = ConfigureStateStoreRequest { type_name: "test_store".into(), config, chunk_size };
    let response = provider.configure_state_store(&Call::new(), request).await.unwrap();
    (provider, response)
}

fn chunk(bytes: &'static str, start: i64, total_length: i64) -> StateChunk {
    let length = i64::try_from(bytes.len()).unwrap();
    StateChunk { bytes: Bytes::from_static(bytes.as_bytes()), total_length, start, end: start + length - 1 }
}

async fn write_state(provider: &impl Provider, chunks: Vec<StateChunk>) -> WriteStateBytesResponse {
    let chunks = futures::stream::iter(chunks).boxed();
    let request = WriteStateBytesRequest { type_name: "test_store".into(), state_id: "s".to_owned(), chunks };
    provider.write_state_bytes(&Call::new(), request).await.unwrap()
}

async fn read_state(provider: &impl Provider) -> Vec<StateChunk> {
    let request = ReadStateBytesRequest { type_name: "test_store".into(), state_id: "s".to_owned() };
    let response = provider.read_state_bytes(&Call::new(), request).await.unwrap();
    response.chunks.map(Result::unwrap).collect().await
}

#[tokio::test]
async fn state_uses_negotiated_chunk_size() {
    let (provider, response) = configure_store("x", 3).await;
    assert_eq!(response.chunk_size, 3);
    assert!(read_state(&provider).await.is_empty(), "there is no state yet");
    let written = write_state(&provider, vec![chunk("abc", 0, 5), chunk("de", 3, 5)]).await;
    assert!(written.diagnostics.is_empty());
    assert_eq!(read_state(&provider).await, [chunk("abc", 0, 5), chunk("de", 3, 5)]);
}

#[tokio::test]
async fn incomplete_write_keeps_stored_state() {
    let (provider, _) = configure_store("x", 100).await;
    write_state(&provider, vec![chunk("whole", 0, 5)]).await;
    for broken in [
        vec![chunk("ab", 0, 3)],
        vec![chunk("ab", 0, 3), chunk("c", 1, 3)],
        vec![chunk("abcd", 0, 3)],
        vec![chunk("abc", 0, i64::MAX)],
        vec![chunk("abc", 0, -1)],
    ] {
        assert!(write_state(&provider, broken.clone()).await.diagnostics.has_errors(), "{broken:?}");
        assert_eq!(read_state(&provider).await, [chunk("whole", 0, 5)]);
    }
}

#[tokio::test]
async fn locks_lists_and_deletes_states() {
    let (provider, _) = configure_store("x", 0).await;
    let (type_name, state_id) = (std::sync::Arc::<str>::from("test_store"), "s".to_owned());
    write_state(&provider, vec![chunk("a", 0, 1)]).await;
    let request =
        LockStateRequest { type_name: type_name.clone(), state_id: state_id.clone(), operation: "apply".to_owned() };
    let locked = provider.lock_state(&Call::new(), request).await.unwrap();
    assert_eq!(locked.lock_id, "s for apply");
    let unlock = |lock_id| UnlockStateRequest { type_name: type_name.clone(), state_id: state_id.clone(), lock_id };
    assert!(provider.unlock_state(&Call::new(), unlock(locked.lock_id)).await.unwrap().diagnostics.is_empty());
    assert!(provider.unlock_state(&Call::new(), unlock(String::new())).await.unwrap().diagnostics.has_errors());
    let names = async || provider.get_states(&Call::new(), GetStatesRequest { type_name: type_name.clone() }).await;
    assert_eq!(names().await.unwrap().state_ids, ["s"]);
    let request = DeleteStateRequest { type_name: type_name.clone(), state_id };
    assert!(provider.delete_state(&Call::new(), request).await.unwrap().diagnostics.is_empty());
    assert!(names().await.unwrap().state_ids.is_empty());
}
