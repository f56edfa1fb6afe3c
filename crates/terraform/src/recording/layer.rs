//! A `Provider` layer that records each finished call. The `rpc` module converts the calls to messages.
//!
//! Values still carry their marks at the `Provider` trait, so the layer sees every secret known to the protocol server
//! or the schema. State store contents are not recorded, because they do not belong to this provider.

use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::provider::{GetProviderSchemaRequest, GetProviderSchemaResponse};
use denobridge_core::recording::{CallProtocol, CallStart, Exchange, MarkedState, Recorder, error_to_json};
use denobridge_core::{Call, CallError, DynamicValue, Provider};
use futures::StreamExt as _;
use prost::Message as _;
use prost_reflect::{MessageDescriptor, MethodDescriptor};
use serde_json::{Value as Json, json};
use tokio::sync::OnceCell;
use tokio_util::sync::CancellationToken;

use super::messages::{self, RedactionContext};
use super::value_schema::MessageContext;
use crate::proto::tfplugin6 as pb;
use crate::wire6::host::RequestTypes;
use crate::wire6::{self, ComponentCache, ComponentKind, ComponentTypes};

/// A provider wrapper that records all calls.
pub struct Recording {
    pub(super) inner: Arc<dyn Provider>,
    pub(super) recorder: Arc<Recorder>,
    pub(super) schema: OnceCell<Arc<CachedSchema>>,
}

/// The provider's cached schema information.
pub(super) struct CachedSchema {
    pub response: GetProviderSchemaResponse,
    pub components: ComponentCache,
}

pub(super) struct CallTarget<'a> {
    pub known: &'a CachedSchema,
    pub types: RequestTypes,
}

impl CallTarget<'_> {
    pub(super) fn component(&self) -> &ComponentTypes {
        &self.types.component
    }
}

/// A call that is being recorded.
pub(super) struct PendingCall {
    start: CallStart,
    procedure: &'static str,
    name: Option<String>,
    subject: Option<String>,
    pub request: Option<Vec<u8>>,
    /// The request values that contain marks.
    pub marked: Vec<Value>,
}

impl Recording {
    /// Wraps a provider.
    #[must_use]
    pub fn new(inner: Arc<dyn Provider>, recorder: Arc<Recorder>) -> Self {
        Self { inner, recorder, schema: OnceCell::new() }
    }

    /// Loads and records the schema on first use. Recording any other call requires it.
    pub(super) async fn load_schema(&self, call: &Call) -> Option<&Arc<CachedSchema>> {
        let load = async || {
            // One caller's cancellation must not abort the shared schema request.
            let call = call.clone().with_cancellation(CancellationToken::new());
            let response = self.inner.get_provider_schema(&call, GetProviderSchemaRequest {}).await?;
            Ok::<_, CallError>(self.record_schema(response))
        };
        self.schema.get_or_try_init(load).await.ok()
    }

    pub(super) fn record_schema(&self, response: GetProviderSchemaResponse) -> Arc<CachedSchema> {
        let identities = pb::get_resource_identity_schemas::Response {
            identity_schemas: wire6::encode_identity_schemas(&response.schema.identities),
            ..Default::default()
        };
        let messages = [
            ("GetProviderSchema", wire6::encode_provider_schema(&response).encode_to_vec()),
            ("GetResourceIdentitySchemas", identities.encode_to_vec()),
        ];

        for (procedure, message) in messages {
            let context = MessageContext { schema: &response.schema, procedure, name: "" };
            let json = messages::find_method(6, procedure)
                .and_then(|method| messages::to_json(&message, &method.output(), context, None));
            self.recorder.schema(procedure, json.unwrap_or_else(Json::String));
        }

        Arc::new(CachedSchema { response, components: ComponentCache::default() })
    }

    pub(super) fn find_target<'k>(
        &self,
        known: &'k CachedSchema,
        kind: ComponentKind,
        name: &str,
    ) -> Option<CallTarget<'k>> {
        let schema = &known.response.schema;
        let component = known.components.find(schema, kind, name)?;
        let meta = schema.provider_meta.as_ref().map(|schema| schema.implied_type());
        Some(CallTarget { known, types: RequestTypes { component, meta } })
    }

    pub(super) fn begin(&self, call: &Call, procedure: &'static str, name: &str) -> PendingCall {
        let marked = match call.extension::<MarkedState>().as_deref() {
            Some(MarkedState(state)) => vec![state.clone()],
            None => Vec::new(),
        };

        PendingCall {
            start: self.recorder.begin(),
            procedure,
            name: if name.is_empty() { None } else { Some(name.to_owned()) },
            subject: call.subject().map(str::to_owned),
            request: None,
            marked,
        }
    }

    /// Records a finished call. `result` holds the encoded responses, of which a stream can have several.
    pub(super) fn end(
        &self,
        schema: Option<&Arc<CachedSchema>>,
        call: PendingCall,
        result: Result<Vec<Option<Vec<u8>>>, &CallError>,
    ) {
        let PendingCall { start, procedure, name, subject, request, marked } = call;
        let secrets = RedactionContext { placeholders: self.recorder.placeholders(), marked: &marked };

        // Decoding and redacting a message requires the schema. If that fails, record a placeholder, never raw bytes.
        let to_json = |message: Option<&Vec<u8>>, message_type: fn(&MethodDescriptor) -> MessageDescriptor| {
            let (Some(message), Some(cached)) = (message, schema) else { return messages::unreadable_placeholder() };

            let name = name.as_deref().unwrap_or_default();
            let context = MessageContext { schema: &cached.response.schema, procedure, name };
            messages::find_method(6, procedure)
                .and_then(|method| messages::to_json(message, &message_type(&method), context, Some(&secrets)))
                .unwrap_or_else(|error| json!({"$unreadable": error}))
        };

        let request = to_json(request.as_ref(), MethodDescriptor::input);
        let is_stream = matches!(procedure, "ListResource" | "InvokeAction");
        let answer = match result {
            Ok(events) if is_stream => {
                let events: Vec<_> =
                    events.iter().map(|event| to_json(event.as_ref(), MethodDescriptor::output)).collect();
                Ok(json!({"events": events}))
            }
            Ok(response) => Ok(to_json(response.first().and_then(Option::as_ref), MethodDescriptor::output)),
            Err(error) => Err(error_to_json(error)),
        };

        let procedure = procedure.to_owned();
        let exchange = Exchange { side: CallProtocol::Seam, procedure, resource: name, subject, request, answer };
        self.recorder.end(start, exchange);
    }
}

/// Adds `value` to `marked` if it contains marks. The marks are later copied to the other values of the same call.
pub(super) fn collect_marked(value: &DynamicValue, marked: &mut Vec<Value>) {
    if let DynamicValue::Value(value) = value
        && !value.marks_deep().is_empty()
    {
        marked.push(value.clone());
    }
}

/// Registers the marked parts of a function argument or result as secrets.
///
/// Function signatures cannot declare sensitive values, so only marks identify secrets.
pub(super) fn register_secrets(value: &DynamicValue, recorder: &Recorder) {
    if let DynamicValue::Value(value) = value {
        // Converting the value registers its marked parts as a side effect. The JSON itself is not needed.
        let _ = denobridge_core::recording::to_json(value, &value.ty(), recorder.placeholders());
    }
}

/// A stream whose events are recorded when it finishes or is dropped.
struct StreamRecorder {
    recording: Recording,
    known: Option<Arc<CachedSchema>>,
    running: Option<PendingCall>,
    messages: Vec<Option<Vec<u8>>>,
}

impl Drop for StreamRecorder {
    fn drop(&mut self) {
        if let Some(call) = self.running.take() {
            let messages = std::mem::take(&mut self.messages);
            self.recording.end(self.known.as_ref(), call, Ok(messages));
        }
    }
}

impl Recording {
    pub(super) fn record_stream<E: Send + 'static>(
        &self,
        events: futures::stream::BoxStream<'static, E>,
        known: Option<Arc<CachedSchema>>,
        running: PendingCall,
        message: impl Fn(&E) -> Option<Vec<u8>> + Send + 'static,
    ) -> futures::stream::BoxStream<'static, E> {
        let recording = Self::new(Arc::clone(&self.inner), Arc::clone(&self.recorder));
        let mut recorder = StreamRecorder { recording, known, running: Some(running), messages: Vec::new() };
        events.inspect(move |event| recorder.messages.push(message(event))).boxed()
    }
}
